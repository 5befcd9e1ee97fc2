#include "runner/job/verdict_judge.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_function.h"
#include "runner/job/verdict_problem.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

/* pytest's exit statuses; it has no others of its own. */
enum { PYTEST_INTERRUPTED = 2, PYTEST_INTERNAL = 3, PYTEST_USAGE = 4 };

/* `message`: its first line. */
static void say(struct verdict_result *out, enum outcome outcome, enum blame blame,
                const char *message)
{
    out->outcome = outcome;
    out->blame = blame;
    snprintf(out->message, sizeof(out->message), "%.*s", (int)strcspn(message, "\n"), message);
}

static const struct verdict_problem *first_failure(const struct verdict *self)
{
    for (size_t i = 0; i < self->problem_count; i++) {
        if (self->problems[i].failed)
            return &self->problems[i];
    }
    return NULL;
}

static enum outcome outcome_of_limit(enum job_limit limit)
{
    switch (limit) {
    case JOB_LIMIT_MEMORY:
        return OUTCOME_OOM;
    case JOB_LIMIT_OUTPUT:
        return OUTCOME_OUTPUT_LIMIT;
    case JOB_LIMIT_NONE:
    case JOB_LIMIT_WALL:
    case JOB_LIMIT_CPU:
    case JOB_LIMIT_PROCESSES:
    case JOB_LIMIT_FILE:
    case JOB_LIMIT_TMP:
    case JOB_LIMIT_INODES:
        break;
    }
    return OUTCOME_TIMEOUT;
}

static const char *unit_of(enum job_limit limit)
{
    if (limit == JOB_LIMIT_WALL || limit == JOB_LIMIT_CPU)
        return " ms";
    return limit == JOB_LIMIT_PROCESSES || limit == JOB_LIMIT_INODES ? "" : " bytes";
}

/* The limit's option, as harness/cause.py words it; NULL if the kind of job sets the limit. */
static const char *option_of(enum job_kind kind, enum job_limit limit)
{
    static const char *const options[] = {
        [JOB_LIMIT_WALL] = "--module-timeout or timeout_s",
        [JOB_LIMIT_CPU] = "--module-cpu",
        [JOB_LIMIT_MEMORY] = "--module-memory",
        [JOB_LIMIT_PROCESSES] = "--module-processes",
        [JOB_LIMIT_FILE] = "--module-file-size",
        [JOB_LIMIT_TMP] = "--module-disk",
        [JOB_LIMIT_INODES] = "no option changes it",
        [JOB_LIMIT_OUTPUT] = "--module-output",
    };
    if (kind == JOB_SCRIPT)
        return limit == JOB_LIMIT_MEMORY ? "--call-memory" : NULL;
    bool is_of_time = limit == JOB_LIMIT_WALL || limit == JOB_LIMIT_CPU;
    return is_of_time && (kind == JOB_BUILD || kind == JOB_ROUNDS) ? NULL : options[limit];
}

static void describe_limit(const struct verdict *self, enum job_limit limit,
                           const struct job_end *end, char *text, size_t size)
{
    const char *option = option_of(self->kind, limit);
    /* The result belongs to a module, which may be innocent. Students get no names of files. */
    const char *file = buf_str(&self->importing);
    bool names_file = limit == end->struck && !self->given && str_ends_with(file, "conftest.py");
    snprintf(text, size, "%s limit reached%s%s: %llu of %llu%s%s%s%s",
             limit == JOB_LIMIT_WALL ? "time" : job_limit_name(limit),
             names_file ? " while importing " : "", names_file ? file : "",
             (unsigned long long)end->used, (unsigned long long)end->allowed, unit_of(limit),
             option ? " (" : "", option ? option : "", option ? ")" : "");
}

static void say_limit(const struct verdict *self, const struct job_end *end,
                      struct verdict_result *out)
{
    char text[VERDICT_MESSAGE];
    describe_limit(self, end->struck, end, text, sizeof(text));
    say(out, outcome_of_limit(end->struck), BLAME_TESTS, text);
}

/* What it met comes before what it came to. */
static void explain(const struct verdict *self, const struct job_end *end,
                    struct verdict_result *out)
{
    char before[VERDICT_MESSAGE];
    char text[160];
    bool is_good = out->outcome == OUTCOME_PASSED || out->outcome == OUTCOME_SKIPPED;
    if (end->met == JOB_LIMIT_NONE || end->struck != JOB_LIMIT_NONE || is_good)
        return;
    memcpy(before, out->message, sizeof(before));
    describe_limit(self, end->met, end, text, sizeof(text));
    if (strncmp(before, text, strcspn(text, ":")) != 0)
        snprintf(out->message, sizeof(out->message), "%s%s%.800s", text, before[0] ? ": " : "",
                 before);
}

static const char *failure_of(const struct verdict_case *test)
{
    return !test->removed && test->worst >= CASE_FAILED ? test->texts[CASE_MESSAGE] : NULL;
}

/* The harness names a limit that it sees in a test's exception. Where it saw none, as when a child
 * process was refused, any of the failed tests may be the one that met the limit. */
static void explain_cases(struct verdict *self, const struct job_end *end)
{
    char text[160];
    const char *option = option_of(self->kind, end->met);
    if (!option || end->struck != JOB_LIMIT_NONE)
        return;
    for (size_t i = 0; i < self->case_count; i++) {
        if (failure_of(&self->cases[i]) && strstr(failure_of(&self->cases[i]), option))
            return;
    }
    describe_limit(self, end->met, end, text, sizeof(text));
    for (size_t i = 0; i < self->case_count; i++) {
        char **message = &self->cases[i].texts[CASE_MESSAGE];
        if (!failure_of(&self->cases[i]))
            continue;
        owned_mem char *before = *message;
        *message = mem_printf("%s\nwhile this module ran: %s", before, text);
    }
}

/* Ends that the supervisor knows of and that no record can talk away. */
static bool judge_end(const struct verdict *self, const struct job_end *end,
                      struct verdict_result *out)
{
    if (end->cancelled)
        say(out, OUTCOME_CANCELLED, BLAME_NONE, "cancelled");
    else if (end->lost)
        say(out, OUTCOME_LOST, BLAME_CLUSTER, end->text ? end->text : "the runner failed");
    else if (end->setup_failed)
        say(out, OUTCOME_SETUP_FAILED, BLAME_PROJECT, end->text ? end->text : "set-up failed");
    else if (end->struck != JOB_LIMIT_NONE)
        say_limit(self, end, out);
    else if (!self->begun && !self->tampered && !end->foreign_record)
        say(out, OUTCOME_LOST, BLAME_CLUSTER, "the process ended before the tests started");
    else
        return false;
    return true;
}

/* Whose fault it is that pytest itself failed: a test that ran may have broken it. */
static enum blame blame_for_pytest(const struct verdict *self)
{
    for (size_t i = 0; i < self->case_count; i++) {
        if (self->cases[i].setup_passed)
            return BLAME_TESTS;
    }
    return BLAME_PROJECT;
}

static bool judge_records(const struct verdict *self, const struct job_end *end,
                          struct verdict_result *out)
{
    char text[VERDICT_MESSAGE];
    if (self->tampered && self->tampered == self->excess) {
        say(out, OUTCOME_ERROR, BLAME_PROJECT, self->excess);
        out->tampered = true;
        return true;
    }
    if (self->tampered || end->foreign_record) {
        snprintf(text, sizeof(text), "the results were manipulated: %s",
                 self->tampered ? self->tampered : "another process sent some of them");
        say(out, OUTCOME_ERROR, BLAME_TESTS, text);
        out->tampered = true;
        return true;
    }
    if (self->is_mismatch) {
        say(out, OUTCOME_SETUP_FAILED, BLAME_CLUSTER, buf_str(&self->internal));
        return true;
    }
    if (self->ended)
        return false;
    if (WIFSIGNALED(end->wait_status)) {
        int number = WTERMSIG(end->wait_status);
        const char *name = sigabbrev_np(number);
        snprintf(text, sizeof(text), "ended by SIG%s before pytest did", name ? name : "?");
        say(out, OUTCOME_CRASHED, BLAME_TESTS, text);
        return true;
    }
    if (self->internal.len > 0) {
        say(out, OUTCOME_ERROR, blame_for_pytest(self), buf_str(&self->internal));
        return true;
    }
    snprintf(text, sizeof(text), "the process ended with exit code %d before pytest did",
             WEXITSTATUS(end->wait_status));
    say(out, OUTCOME_ERROR, BLAME_TESTS, text);
    return true;
}

bool verdict_judge_end(const struct verdict *self, const struct job_end *end,
                       struct verdict_result *out)
{
    return judge_end(self, end, out) || judge_records(self, end, out);
}

static bool judge_pytest(const struct verdict *self, struct verdict_result *out)
{
    const struct verdict_problem *problem = first_failure(self);
    if (problem) {
        bool nothing = self->case_count == 0;
        say(out, OUTCOME_ERROR, nothing ? BLAME_PROJECT : BLAME_TESTS, problem->message);
        return true;
    }
    if (self->internal.len > 0) {
        say(out, OUTCOME_ERROR, blame_for_pytest(self), buf_str(&self->internal));
        return true;
    }
    if (self->exit_status == PYTEST_USAGE || self->exit_status == PYTEST_INTERNAL) {
        char text[VERDICT_MESSAGE];
        snprintf(text, sizeof(text), "pytest ended with exit code %d without a message",
                 (int)self->exit_status);
        say(out, OUTCOME_ERROR, BLAME_PROJECT, text);
        return true;
    }
    return false;
}

static const struct verdict_case *first_crash(const struct verdict *self)
{
    for (size_t i = 0; i < self->case_count; i++) {
        if (self->cases[i].has_crashed)
            return &self->cases[i];
    }
    return NULL;
}

static void judge_counts(const struct verdict *self, struct verdict_result *out)
{
    const struct job_counts *counts = &out->counts;
    uint32_t good = counts->passed + counts->xpassed + counts->xfailed;
    const struct verdict_case *crashed = first_crash(self);
    if (crashed)
        say(out, OUTCOME_CRASHED, BLAME_TESTS, crashed->texts[CASE_MESSAGE]);
    else if (counts->errors > 0)
        say(out, OUTCOME_ERROR, BLAME_TESTS, "");
    else if (counts->failed > 0)
        say(out, OUTCOME_FAILED, BLAME_TESTS,
            self->exit_status == 0 ? "the exit status of pytest was 0 although tests failed" : "");
    else if (good > 0)
        say(out, OUTCOME_PASSED, BLAME_NONE, "");
    else if (counts->skipped > 0)
        say(out, OUTCOME_SKIPPED, BLAME_NONE, "");
    else if (self->kind != JOB_RUN && (self->kind != JOB_DISCOVER || self->module_count > 0))
        say(out, OUTCOME_PASSED, BLAME_NONE, "");
    else
        say(out, OUTCOME_NO_TESTS, BLAME_NONE,
            out->deselected ? "all tests are deselected" : "it contains no test functions");
}

static void print_section(const char *rule, const char *title, const char *text, struct buf *out)
{
    if (text && *text)
        buf_printf(out, "%s %s %s\n%s%s", rule, title, rule, text,
                   str_ends_with(text, "\n") ? "" : "\n");
}

void verdict_print_failures(const struct verdict *self, struct buf *out)
{
    static const char *const heavy = "__________", *const light = "----------";
    for (size_t i = 0; i < self->problem_count; i++)
        if (self->problems[i].failed)
            print_section(heavy, self->problems[i].id, self->problems[i].longrepr, out);
    for (size_t i = 0; i < self->case_count; i++) {
        const struct verdict_case *test = &self->cases[i];
        if (!failure_of(test))
            continue;
        const char *longrepr = test->texts[CASE_LONGREPR];
        print_section(heavy, test->id, longrepr ? longrepr : failure_of(test), out);
        if (test->other >= CASE_FAILED)
            print_section(heavy, test->id, test->texts[CASE_OTHER_LONGREPR], out);
        print_section(light, "Captured stdout", test->texts[CASE_OUT], out);
        print_section(light, "Captured stderr", test->texts[CASE_ERR], out);
        print_section(light, "Captured log", test->texts[CASE_LOG], out);
    }
}

/* Why a test that was collected has no outcome. */
static const char *why_unreported(const struct verdict *self, const struct verdict_case *test,
                                  const struct verdict_result *out)
{
    if (!self->ended)
        return test->begun || test->called || test->setup_passed
                   ? CASE_CUT_OFF
                   : "the test did not run";
    if (out->tampered)
        return "its results cannot be trusted";
    return test->setup_passed ? "its result was not reported"
                              : "collected, but neither run nor deselected";
}

struct case_writer {
    struct buf *out;
    size_t left; /* bytes that texts may still take */
    size_t report_bytes; /* as written, with JSON's escapes */
    bool full;
};

static void write_case(struct case_writer *writer, const struct verdict_case *test)
{
    owned_buf whole = BUF_INIT;
    owned_buf bare = BUF_INIT;
    verdict_case_write(test, false, &bare);
    if (writer->left < bare.len) {
        writer->full = true;
        return;
    }
    verdict_case_write(test, true, &whole);
    const struct buf *line = whole.len <= writer->left ? &whole : &bare;
    writer->left -= line->len;
    buf_append(writer->out, line->data, line->len);
    if (writer->report_bytes < 2 * VERDICT_REPORTS_BYTES)
        writer->report_bytes += verdict_case_add_reports(test, writer->out);
}

#define BARE_MAX 256 /* of a line without its texts and its id */

#define TEXTS_MIN (1u << 20) /* bytes for tracebacks, even if very many tests follow them */

/* Room for the lines without texts of the tests behind `from`. */
static size_t room_for_rest(const struct verdict *self, size_t from)
{
    size_t bytes = 0;
    for (size_t i = from; i < self->case_count; i++)
        bytes += strlen(self->cases[i].id) + BARE_MAX;
    return bytes;
}

static void fail_unreported(const struct verdict *self, const struct job_end *end,
                            struct verdict_case *test, const struct verdict_result *out)
{
    bool is_struck = end->struck != JOB_LIMIT_NONE;
    owned_mem char *message = mem_printf("%s%s%s", why_unreported(self, test, out),
                                         is_struck ? ": " : "", is_struck ? out->message : "");
    verdict_case_fail(test, message);
}

static struct disturbance disturbance_of(const struct verdict_case *failed)
{
    struct disturbance found = failed->disturbance;
    if (found.kind == DISTURBANCE_FAILED && !disturbance_may_explain(failed->texts[CASE_MESSAGE]) &&
        !disturbance_may_explain(failed->texts[CASE_LONGREPR]))
        found.kind = DISTURBANCE_PLAIN;
    return found;
}

static void conclude_cases(struct verdict *self, const struct job_end *end,
                           struct case_writer *writer, struct verdict_result *out)
{
    size_t reserve = room_for_rest(self, 0);
    size_t all = writer->left;
    writer->left = all > reserve + TEXTS_MIN ? all - reserve : TEXTS_MIN;
    for (size_t i = 0; i < self->case_count; i++) {
        struct verdict_case *test = &self->cases[i];
        writer->left += strlen(test->id) + BARE_MAX;
        if (test->removed)
            continue;
        if (!verdict_case_is_complete(test))
            fail_unreported(self, end, test, out);
        verdict_case_count(test->worst, &out->counts);
        if (test->worst >= CASE_FAILED)
            disturbance_add(&out->disturbance, disturbance_of(test));
        out->only_alone += test->only == CASE_ONLY_ALONE;
        out->only_together += test->only == CASE_ONLY_TOGETHER;
        out->late_ms += test->late && !self->given ? test->duration_us / 1000 : 0;
        write_case(writer, test);
    }
}

static void conclude_problems(struct verdict *self, struct case_writer *writer,
                              struct verdict_result *out)
{
    for (size_t i = 0; i < self->problem_count; i++) {
        const struct verdict_problem *problem = &self->problems[i];
        if (problem->is_told || (!problem->failed && self->case_count > 0))
            continue; /* a class that skipped itself is no test */
        struct verdict_case test = {
            .id = problem->id,
            .texts = {problem->message, problem->longrepr},
            .worst = problem->failed ? CASE_ERROR : CASE_SKIPPED,
            .is_collector = true,
        };
        verdict_case_count(test.worst, &out->counts);
        write_case(writer, &test);
        out->skips_itself |= !problem->failed;
    }
}

/* A module of which nothing could be collected is one error, so that it cannot raise a mark. */
static void conclude_nothing(struct verdict *self, const char *output, struct case_writer *writer,
                             struct verdict_result *out)
{
    const char *detail = self->internal.len ? buf_str(&self->internal) : output;
    struct verdict_case test = {
        .id = mem_strdup(self->module ? self->module : "."),
        .texts = {mem_strdup(out->message), detail ? mem_strdup(detail) : NULL},
        .worst = CASE_ERROR,
        .is_collector = true,
    };
    verdict_case_count(CASE_ERROR, &out->counts);
    write_case(writer, &test);
    verdict_case_fini(&test);
}

static bool is_of_the_project(enum outcome outcome)
{
    return outcome == OUTCOME_ERROR || outcome == OUTCOME_SETUP_FAILED ||
           outcome == OUTCOME_TIMEOUT || outcome == OUTCOME_OOM ||
           outcome == OUTCOME_OUTPUT_LIMIT || outcome == OUTCOME_CRASHED;
}

static bool whole_counts(const struct job_counts *counts)
{
    return counts->passed || counts->failed || counts->errors || counts->skipped ||
           counts->xfailed || counts->xpassed;
}

/* Where nothing else names the trouble: the first test in error does. */
static void borrow_message(const struct verdict *self, struct verdict_result *out)
{
    for (size_t i = 0; i < self->case_count && out->message[0] == 0; i++) {
        const struct verdict_case *test = &self->cases[i];
        if (test->removed || test->worst < CASE_FAILED || !test->texts[CASE_MESSAGE])
            continue;
        if ((test->worst == CASE_ERROR) == (out->outcome == OUTCOME_ERROR))
            snprintf(out->message, sizeof(out->message), "%s", test->texts[CASE_MESSAGE]);
    }
    out->message[strcspn(out->message, "\n")] = 0;
}

/* A script is judged as a shell judges it. */
static void judge_script(const struct verdict *self, const struct job_end *end,
                         struct verdict_result *out)
{
    char text[VERDICT_MESSAGE];
    int status = end->wait_status;
    int number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
    if (!end->lost)
        out->exit_code = number ? 128 + number : WEXITSTATUS(status);
    if (judge_end(self, end, out))
        return;
    const char *name = sigabbrev_np(number);
    if (number)
        snprintf(text, sizeof(text), "ended by SIG%s", name ? name : "?");
    else
        snprintf(text, sizeof(text), "ended with exit code %d", out->exit_code);
    if (number)
        say(out, OUTCOME_CRASHED, BLAME_PROJECT, text);
    else if (out->exit_code)
        say(out, OUTCOME_FAILED, BLAME_PROJECT, text);
    else
        say(out, OUTCOME_PASSED, BLAME_NONE, "");
}

static bool has_failed_to_start(const struct verdict *self, const struct verdict_result *out)
{
    return (out->outcome == OUTCOME_ERROR || out->outcome == OUTCOME_CRASHED) &&
           !first_failure(self) && blame_for_pytest(self) == BLAME_PROJECT;
}

void verdict_conclude(struct verdict *self, const struct job_end *end, const char *output,
                      struct buf *cases, struct verdict_result *out)
{
    struct case_writer writer = {.out = cases, .left = VERDICT_CASES_BYTES};
    *out = (struct verdict_result){.deselected = self->deselected,
                                   .failures = verdict_digest_failures(self),
                                   .coverage = self->coverage,
                                   .slices = self->slices,
                                   .exit_code = self->ended ? (int)self->exit_status : -1};
    memcpy(out->notes, self->notes, sizeof out->notes);
    memcpy(out->codes, self->codes, sizeof out->codes);
    for (size_t i = 0; self->tampered && self->tampered == self->excess && i < self->case_count; i++)
        self->cases[i].removed |= !self->cases[i].finished; /* one error names the limit */
    if (self->kind == JOB_SCRIPT) {
        judge_script(self, end, out);
        explain(self, end, out);
        return;
    }
    bool judged = verdict_judge_end(self, end, out) || judge_pytest(self, out);
    out->may_be_node_fault = out->blame == BLAME_CLUSTER || has_failed_to_start(self, out);
    if (self->given)
        verdict_miss_functions(self, out->message, output);
    if (judged)
        out->disturbance = self->disturbance;
    explain_cases(self, end);
    conclude_cases(self, end, &writer, out);
    if (self->given)
        verdict_sum_functions(self);
    conclude_problems(self, &writer, out);
    if (judged && !whole_counts(&out->counts) && is_of_the_project(out->outcome))
        conclude_nothing(self, output, &writer, out);
    if (self->warned.len <= writer.left)
        buf_append(cases, self->warned.data, self->warned.len);
    if (!judged)
        judge_counts(self, out);
    borrow_message(self, out);
    explain(self, end, out);
}
