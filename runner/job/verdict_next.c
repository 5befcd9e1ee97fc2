/* Decides whether a test module continues in a new process after its process has died, and prepares
 * its verdict (the results so far) for that.
 *
 * The test that was running is blamed, unless it was a replay, whose result is in another module.
 * The next process gets the list of known tests and skips those that are done. The numbers of
 * processes and of known tests are limited; beyond them the remaining tests become errors. `given`
 * is set for an instructor's tests. */
#include "proto/base/hash.h"
#include "runner/job/engine.h"
#include "runner/job/together.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_judge.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

static bool is_done(const struct verdict_case *test)
{
    return test->begun || test->called || test->removed;
}

static bool has_remaining_tests(const struct verdict *self)
{
    for (size_t i = 0; i < self->case_count; i++) {
        if (!is_done(&self->cases[i]))
            return true;
    }
    return false;
}

static const char *name_time_limit(const struct verdict *self, const struct job_end *end)
{
    if (!end->is_marker)
        return self->given ? "test_timeout" : "--test-timeout";
    /* A format turns the limits in its files into markers. */
    return self->given && self->given->has_credit ? "the test's own limit" : "@pytest.mark.timeout";
}

void verdict_explain_end(const struct verdict *self, const struct job_end *end, char *text,
                         size_t size)
{
    struct verdict_result of_module = {0};
    (void)verdict_judge_end(self, end, &of_module);
    int status = end->wait_status;
    const char *name = WIFSIGNALED(status) ? sigabbrev_np(WTERMSIG(status)) : NULL;
    if (end->late_ms)
        snprintf(text, size, "did not finish within %g s (%s)", end->late_ms / 1000.0,
                 name_time_limit(self, end));
    else if (self->ended)
        snprintf(text, size, "it ended the whole run");
    else if (end->struck != JOB_LIMIT_NONE)
        snprintf(text, size, "%s%.900s", self->given ? "" : CASE_CUT_OFF ": ", of_module.message);
    else if (WIFSIGNALED(status))
        snprintf(text, size, "it ended the process by SIG%s", name ? name : "?");
    else
        snprintf(text, size, "it ended the process with exit code %d", WEXITSTATUS(status));
}

/* Gives the running test an error with the cause of the end. A test that timed out counts as
 * failed, whatever its outcome so far. */
static void blame_running_test(struct verdict *self, const struct job_end *end)
{
    struct verdict_case *test = &self->cases[self->running - 1];
    char text[VERDICT_MESSAGE];
    bool was_finished = test->finished;
    bool is_in_teardown = test->has_phase[RECORD_CALL] && test->worst < CASE_FAILED;
    verdict_explain_end(self, end, text, sizeof(text));
    verdict_case_fail(test, text);
    if (is_in_teardown && !end->late_ms)
        test->worst_when = RECORD_TEARDOWN;
    if (end->late_ms) {
        test->worst = CASE_FAILED;
        if (!test->stacks) /* else it has been measured */
            test->duration_us = (uint64_t)end->late_ms * 1000;
    }
    test->late = end->late_ms > 0 && !end->is_marker;
    test->has_crashed =
        !self->given && !self->ended && !end->late_ms && WIFSIGNALED(end->wait_status);
    test->called = test->finished = true;
    test->removed = false;
    if (!was_finished) {
        self->finished++;
        verdict_case_count(test->worst, &self->counts);
    }
}

/* Whether this end stops the whole module, whichever test was running. A project's own module stops
 * at any limit. */
static bool ends_module(const struct verdict *self, const struct job_end *end)
{
    bool is_time_limit = end->struck == JOB_LIMIT_WALL || end->struck == JOB_LIMIT_CPU;
    return end->cancelled || end->lost || end->setup_failed || end->foreign_record ||
           self->tampered || is_time_limit || (!self->given && end->struck != JOB_LIMIT_NONE);
}

static void begin_next_process(struct verdict *self)
{
    record_order_init(&self->order);
    self->processes++;
    self->running = 0;
    self->marker_ms = 0;
    self->turns = 0;
    self->begun = false;
    self->is_counted = false;
    self->ended = false;
    buf_clear(&self->internal);
}

/* Fails the tests that have not run, when the module cannot continue. Returns whether there were
 * any. */
static bool fail_remaining_tests(struct verdict *self)
{
    char text[VERDICT_MESSAGE];
    bool found = false;
    if (self->case_count > VERDICT_KNOWN_MAX && has_remaining_tests(self))
        self->excess = "a test ended the process, and only a module of at most 16384 tests "
                       "continues in a new one";
    if (self->case_count > VERDICT_KNOWN_MAX)
        snprintf(text, sizeof(text),
                 "the test did not run: an earlier test ended the process, and a module of more "
                 "than %d tests does not continue in a new one",
                 VERDICT_KNOWN_MAX);
    else
        snprintf(text, sizeof(text),
                 "the test did not run: earlier tests ended %d processes, which is the limit of a "
                 "module",
                 VERDICT_PROCESSES_MAX);
    for (size_t i = 0; i < self->case_count; i++) {
        struct verdict_case *test = &self->cases[i];
        if (is_done(test))
            continue;
        verdict_case_fail(test, text);
        test->called = test->finished = found = true;
    }
    return found;
}

bool verdict_next(struct verdict *self, struct job_end *end)
{
    struct verdict_result why = {0};
    if (self->kind != JOB_RUN || ends_module(self, end) || self->turns == 0)
        return false;
    bool has_died = verdict_judge_end(self, end, &why);
    bool has_blamed = self->running > 0 && !self->is_replaying;
    if (has_blamed)
        blame_running_test(self, end);
    else if (!has_died && self->running == 0)
        return false;
    if (has_remaining_tests(self) && self->processes + 1 < VERDICT_PROCESSES_MAX &&
        self->case_count <= VERDICT_KNOWN_MAX) {
        begin_next_process(self);
        return true;
    }
    if (fail_remaining_tests(self) || has_blamed) {
        *end = (struct job_end){0};
        self->ended = true;
        self->exit_status = 1;
        buf_clear(&self->internal);
    }
    return false;
}

/* Prepares an unfinished module for the next shared process. That will report only its own time, so
 * the durations of the tests so far are summed here. */
static void carry_module_over(struct together_module *module)
{
    module->verdict.processes = 1;
    module->verdict.running = 0;
    module->verdict.ended = false;
    module->us = 0;
    for (size_t i = 0; i < module->verdict.case_count; i++)
        module->us += module->verdict.cases[i].duration_us;
}

bool verdict_next_together(struct verdict *self, const struct job_end *end)
{
    struct together *together = self->together;
    size_t tests = 0;
    for (size_t i = 0; i < together->count; i++)
        tests += together->modules[i].verdict.case_count;
    if (together->now == 0 || self->tampered || tests > VERDICT_KNOWN_MAX ||
        self->processes + 1 >= VERDICT_PROCESSES_MAX)
        return false;
    struct verdict *module = &together->modules[together->now - 1].verdict;
    if (module->running == 0 || ends_module(module, end))
        return false;
    module->ended = self->ended;
    blame_running_test(module, end);
    for (size_t i = 0; i < together->count; i++)
        if (together->modules[i].state != TOGETHER_OVER)
            carry_module_over(&together->modules[i]);
    begin_next_process(self);
    return true;
}

/* Writes nine bytes per test for the next process: the hash of its id, little-endian, and whether
 * it is done. */
void verdict_write_known(const struct verdict *self, struct buf *out)
{
    for (size_t i = 0; i < self->case_count; i++) {
        uint64_t key = hash_u64(self->cases[i].id, strlen(self->cases[i].id));
        for (unsigned byte = 0; byte < sizeof(key); byte++)
            buf_putc(out, (char)(key >> 8 * byte & 0xff));
        buf_putc(out, is_done(&self->cases[i]));
    }
}
