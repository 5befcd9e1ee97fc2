#include "cli/follow.h"

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/events.h"
#include "cli/flaky.h"
#include "cli/labels.h"
#include "cli/time_left.h"
#include "cli/merge.h"
#include "cli/notes.h"
#include "cli/recipes.h"
#include "cli/report.h"
#include "cli/seen.h"
#include "cli/slowest.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <signal.h>
#include <string.h>
#include <time.h>

#define PAUSE_MS           300   /* between questions to a node that does not hold */
#define FAILURES_PER_GROUP 20    /* of one module, shown when they happen */
#define FAILURES_KEPT      100   /* shown again at the end */
#define LINES_IN_VIEW      15    /* between the first failure and the marks */
#define FAULTS_SHOWN       20    /* of a class, at the end */
#define REAL_DIGITS        12    /* a node writes 5 behind the point */
#define STEP_QUIET_MS      10000 /* without news, before a log names the step of a preparation */
#define EARLY_SHOWN        20    /* failures, before their modules have results */
#define TEXT_SHOWN         200
#define FLAKY_SHOWN        5
#define RETRY_AFTER_MAX_S  600   /* of one pause, and of all in a row */

struct failure {
    char *project, *test, *outcome, *message;
};

struct follow {
    struct http_client *http;
    const struct follow_options *options;
    struct terminal terminal;
    struct http_client *stream; /* beside `http`, which asks for details meanwhile */
    struct events events;
    json_t *document; /* by all events so far */
    char event_id[HTTP_ETAG_MAX];
    bool is_streamed; /* an event came of the request under way */
    bool has_ended;   /* there will be no more events: ask() has the rest */
    struct result result; /* the last one */
    struct buf body;
    char etag[HTTP_ETAG_MAX];
    uint64_t start_ms, told_ms;
    uint64_t heard_ms;    /* when the node last answered */
    uint64_t answered_ms; /* the same, plus the pauses that it has asked for since */
    unsigned ticks;
    struct seen seen; /* modules, fetches and errors that have been told of */
    struct failure *failures;
    size_t failure_count, failure_capacity;
    size_t failures_more; /* that were not kept */
    size_t failures_line; /* of the terminal, where the first one stands */
    size_t group;         /* failures told of the module at hand */
    size_t early_count;   /* failures told before their modules had results */
    bool has_repeats;     /* errors were not shown because an earlier one had their message */
};

static volatile sig_atomic_t interrupted;

static void note_signal(int number)
{
    (void)number;
    interrupted = 1;
}

bool follow_interrupted(void) { return interrupted != 0; }

/* A second signal finds the default action: whoever is in a hurry is not held up. */
void follow_catch_signals(void)
{
    struct sigaction action = {.sa_handler = note_signal, .sa_flags = (int)SA_RESETHAND};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

static bool is_over(const struct follow *self)
{
    uint64_t limit_ms = self->options->timeout_ms;
    return limit_ms != 0 && clock_mono_ms() - self->start_ms >= limit_ms;
}

/* A log has no status line, so it gets one line for each step that takes long. */
static void log_long_step(struct follow *self)
{
    const char *step = self->result.step;
    if (step == NULL || clock_mono_ms() - self->told_ms < STEP_QUIET_MS ||
        !seen_add(&self->seen, "/step", step))
        return;
    owned_buf word = BUF_INIT;
    text_safe(step, 20, &word);
    terminal_printf(&self->terminal, "preparing: %s\n", buf_str(&word));
}

static void show_status(struct follow *self)
{
    if (!self->terminal.live && !self->options->json)
        log_long_step(self);
    if (!self->terminal.live || self->result.id == NULL)
        return;
    owned_buf line = BUF_INIT;
    double elapsed_s = (double)(clock_mono_ms() - self->start_ms) / 1000;
    double age_s = (double)(clock_mono_ms() - self->told_ms) / 1000;
    report_status(&self->result, elapsed_s, time_left_seconds(&self->result, age_s), self->ticks++,
                  terminal_width(&self->terminal) - 1, &line);
    terminal_status(&self->terminal, buf_str(&line));
}

static bool on_tick(void *arg, uint64_t sent, uint64_t to_send)
{
    struct follow *self = arg;
    (void)sent;
    (void)to_send;
    show_status(self);
    return follow_interrupted() || is_over(self);
}

static bool keep_failure(void *arg, const json_t *item)
{
    struct follow *self = arg;
    owned_mem char *message = notes_replace_quoted(&self->result, json_in_str(item, "message", ""));
    const struct report_failure failure = {
        .project = labels_of(self->result.labels, json_in_str(item, "project", "")),
        .test = json_in_str(item, "test", ""),
        .outcome = json_in_str(item, "outcome", "failed"),
        .message = message,
        .traceback = json_in_str(item, "longrepr", NULL),
    };
    if (self->group++ == FAILURES_PER_GROUP) {
        terminal_printf(&self->terminal, "  … and more: testmesh tests %s --failed\n",
                        self->options->id);
        return false;
    }
    /* One broken fixture or import is an error of many tests. Equal failures, such as "assert
     * False", may have different causes. */
    if (strcmp(failure.outcome, "error") == 0 && !seen_add(&self->seen, "", message)) {
        self->has_repeats = true;
        return true;
    }
    owned_buf lines = BUF_INIT;
    report_failure(&failure, self->terminal.colour, &lines);
    if (self->failure_count == 0)
        self->failures_line = self->terminal.lines;
    if (!self->options->json || self->terminal.live)
        terminal_print(&self->terminal, &lines);
    if (self->failure_count == FAILURES_KEPT) {
        self->failures_more++;
        return true;
    }
    self->failures = mem_grow(self->failures, &self->failure_capacity, self->failure_count + 1,
                              sizeof(*self->failures));
    self->failures[self->failure_count++] = (struct failure){
        .project = mem_strdup(failure.project),
        .test = mem_strdup(failure.test),
        .outcome = mem_strdup(failure.outcome),
        .message = steal_ptr(&message),
    };
    return true;
}

/* Details are a comfort: where the node does not give them the counts still tell the truth. */
static void show_failures(struct follow *self, const struct result_module *module)
{
    static const char *const outcomes[] = {"failed", "error"};
    const uint64_t counts[] = {module->counts.failed, module->counts.errors};
    self->group = 0;
    for (size_t i = 0; i < countof(outcomes); i++) {
        struct err err = ERR_INIT;
        const struct client_test_query query = {
            .id = self->options->id,
            .project = self->result.projects[module->project].name,
            .module = module->path,
            .outcome = outcomes[i],
            .detail = true,
            .limit = FAILURES_PER_GROUP + 1,
        };
        if (counts[i] > 0 && self->group <= FAILURES_PER_GROUP &&
            client_each_test(self->http, &query, keep_failure, self, &err) != 0)
            terminal_printf(&self->terminal, "  (no details: %s)\n", err.text);
    }
}

/* How a fetch ended, and each time that it has to begin anew. */
static void show_fetches(struct follow *self)
{
    for (size_t i = 0; i < self->result.project_count; i++) {
        const struct result_project *project = &self->result.projects[i];
        const struct result_fetch *fetch = &project->fetch;
        if (fetch->phase == NULL || (result_is_fetching(fetch) && !fetch->has_next_try))
            continue;
        owned_mem char *what =
            mem_printf("fetch %s %llu", fetch->phase, (unsigned long long)fetch->tries);
        bool is_bad = strcmp(fetch->phase, "done") != 0;
        if (!seen_add(&self->seen, project->name, what) || (self->terminal.live && !is_bad))
            continue;
        owned_buf line = BUF_INIT;
        report_fetch(project, self->terminal.colour, &line);
        terminal_print(&self->terminal, &line);
    }
}

static const json_t *find_module(const struct result *result, const char *path)
{
    const json_t *all = json_object_get(result->json, "module_results");
    return result->project_count == 1 ? json_object_get(json_object_get(all, result->projects[0].name), path) : NULL;
}

/* Only of a lone project: in a class, the lines would bury the results. */
static void show_repeats(struct follow *self, const struct result_module *module)
{
    const char *code;
    json_t *why;
    json_object_foreach(json_object_get(find_module(&self->result, module->path), "repeats"), code, why)
    {
        owned_mem char *key = mem_printf("/repeat/%s", code);
        if (!json_is_string(why) || !seen_add(&self->seen, key, module->path))
            continue;
        owned_buf line = BUF_INIT;
        text_safe(module->path, TEXT_SHOWN, &line);
        buf_putc(&line, ' ');
        text_safe(json_string_value(why), TEXT_SHOWN, &line);
        terminal_printf(&self->terminal, "%-12s %s\n", "again", buf_str(&line));
    }
}

/* One line for a failure that no run alone will take back. The details come with its module. */
static void show_early_failure(struct follow *self, const struct buf *data)
{
    owned_json *event = json_in_parse(buf_str(data), data->len, NULL);
    const json_t *test = json_object_get(event, "result");
    const char *name = json_in_str(test, "test", ""), *outcome = json_in_str(test, "outcome", "");
    const json_t *module = find_module(&self->result, json_in_str(event, "module", ""));
    bool is_failure = strcmp(outcome, "failed") == 0 || strcmp(outcome, "error") == 0;
    if (!is_failure || !json_in_bool(event, "strict", false) || json_in_str(module, "outcome", NULL) ||
        (self->options->json && !self->terminal.live) || self->early_count == EARLY_SHOWN ||
        !seen_add(&self->seen, "/early", name))
        return;
    const char *message = json_in_str(test, "message", "");
    owned_mem char *first_line = mem_strndup(message, strcspn(message, "\n"));
    owned_buf line = BUF_INIT;
    text_safe(name, TEXT_SHOWN, &line);
    buf_puts(&line, *first_line ? "  " : "");
    text_safe(first_line, TEXT_SHOWN, &line);
    terminal_printf(&self->terminal, "%-12s %s\n", "failing", buf_str(&line));
    if (++self->early_count == EARLY_SHOWN)
        terminal_printf(&self->terminal, "further failures come with their modules\n");
}

static void show_news(struct follow *self)
{
    bool quiet = self->options->json && !self->terminal.live;
    if (!quiet)
        show_fetches(self);
    for (size_t i = 0; i < self->result.module_count; i++) {
        const struct result_module *module = &self->result.modules[i];
        const char *project = self->result.projects[module->project].name;
        if (!quiet)
            show_repeats(self, module);
        if (module->state != RESULT_DONE || !seen_add(&self->seen, project, module->path))
            continue;
        bool bad = module->counts.failed + module->counts.errors > 0;
        bool is_empty = strcmp(module->outcome, "no_tests") == 0;
        bool was_repeated = json_object_get(find_module(&self->result, module->path), "repeats") != NULL;
        if (!quiet && (bad || was_repeated || (!self->terminal.live && !is_empty))) {
            owned_buf line = BUF_INIT;
            report_module(&self->result, module, self->terminal.colour, &line);
            terminal_print(&self->terminal, &line);
        }
        if (bad && !quiet && self->result.project_count == 1)
            show_failures(self, module);
    }
}

/* A node that has just taken over may know less than another has told: what was shown stays until
 * it has caught up. */
static void take_result(struct follow *self, struct result *result_owned)
{
    if (!result_owned->final && result_owned->executed < self->result.executed) {
        result_fini(result_owned);
        return;
    }
    result_fini(&self->result);
    self->result = *result_owned;
    self->told_ms = clock_mono_ms();
    show_news(self);
}

static int take_answer(struct follow *self, struct http_answer *answer, struct err *err)
{
    struct result result = {0};
    int rc = result_read_answer(&result, buf_str(&answer->body), answer->body.len, err);
    if (rc != 0)
        return rc;
    memcpy(self->etag, answer->etag, sizeof(self->etag));
    buf_fini(&self->body);
    self->body = answer->body;
    answer->body = (struct buf)BUF_INIT;
    take_result(self, &result);
    return 0;
}

static void pause_ms(uint64_t ms)
{
    struct timespec time = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    nanosleep(&time, NULL);
}

/* A node that has never answered is taken to be a wrong address. */
static bool gives_hope(const struct follow *self, const struct http_answer *answer,
                       const struct err *err)
{
    bool was_there = self->result.id != NULL || answer->status != 0 || self->options->is_accepted;
    return was_there && client_may_return(err, self->answered_ms);
}

/* Waits as long as the response asks for, at least `least_ms`. The patience does not run out
 * meanwhile. */
static void pause_after(struct follow *self, const struct http_answer *answer, uint64_t least_ms)
{
    uint64_t asked_ms = answer->retry_after_s > 0 && answer->retry_after_s <= RETRY_AFTER_MAX_S
                            ? (uint64_t)answer->retry_after_s * 1000
                            : 0;
    uint64_t until_ms = clock_mono_ms() + (asked_ms > least_ms ? asked_ms : least_ms);
    terminal_status(&self->terminal, "the node does not answer; retrying");
    while (clock_mono_ms() < until_ms && !follow_interrupted() && !is_over(self))
        pause_ms(PAUSE_MS / 3);
    if (clock_mono_ms() - self->heard_ms < RETRY_AFTER_MAX_S * 1000)
        self->answered_ms += asked_ms;
}

/* A reverse proxy says so while its node restarts. */
static bool is_away(const struct http_answer *answer)
{
    return answer->status == 429 || (answer->status >= 502 && answer->status <= 504);
}

/* Asks once for news; the node holds its answer for a second, or until all is done. Returns 0 also
 * where the node is away for a moment. */
static int ask(struct follow *self, struct err *err)
{
    owned_answer answer = {0};
    bool is_first = self->result.id == NULL; /* what is known already is shown at once */
    owned_mem char *path =
        mem_printf("/evaluation/%s%s", self->options->id, is_first ? "" : "?wait=1");
    struct http_request request = {.path = path, .if_none_match = self->etag};
    uint64_t asked_ms = clock_mono_ms();
    int rc = http_expect(self->http, &request, &answer, err);
    if (rc != 0 && is_away(&answer))
        rc = err->code = ERR_UNAVAILABLE;
    if (rc != 0 && gives_hope(self, &answer, err)) {
        pause_after(self, &answer, PAUSE_MS * 3);
        return 0;
    }
    if (rc != 0)
        return rc;
    self->heard_ms = self->answered_ms = clock_mono_ms();
    if (answer.status != 304)
        rc = take_answer(self, &answer, err);
    show_status(self);
    if (rc == 0 && !is_first && !self->result.final && self->answered_ms - asked_ms < PAUSE_MS)
        pause_ms(PAUSE_MS - (self->answered_ms - asked_ms));
    return rc;
}

/* ---- as it happens --------------------------------------------------------------------------- */

static bool take_event(void *arg, const char *name, const char *id, const struct buf *data)
{
    struct follow *self = arg;
    struct result result = {0};
    struct err err = ERR_INIT;
    self->heard_ms = self->answered_ms = clock_mono_ms();
    self->is_streamed = true;
    if (strcmp(name, "test") == 0) {
        show_early_failure(self, data);
        return true;
    }
    snprintf(self->event_id, sizeof(self->event_id), "%s", id);
    self->document =
        merge_event(self->document, name, json_in_parse(buf_str(data), data->len, &err));
    buf_clear(&self->body); /* what a node wrote before is old now */
    self->etag[0] = '\0';
    if (self->document != NULL && result_read(&result, self->document, &err) == 0) {
        self->has_ended = result.final;
        take_result(self, &result);
    }
    show_status(self);
    return !self->has_ended;
}

static bool take_bytes(void *arg, const char *bytes, size_t len)
{
    struct follow *self = arg;
    return events_feed(&self->events, bytes, len, HTTP_ANSWER_MAX, take_event, self);
}

/* Follows the stream of events until it ends or breaks. Returns 0 where there is hope. The final
 * document, and what is wrong for good, is left to ask(). */
static int listen(struct follow *self, struct err *err)
{
    owned_answer answer = {0};
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s/events?early=1", self->options->id);
    if (self->event_id[0] != '\0') {
        buf_puts(&path, "&after=");
        http_escape(self->event_id, "", &path);
    }
    self->is_streamed = false;
    struct http_request request = {
        .path = buf_str(&path), .take = take_bytes, .take_arg = self};
    int rc = http_send(self->stream, &request, &answer, err);
    events_fini(&self->events);
    self->events = (struct events){0};
    if (self->has_ended)
        return 0;
    if (rc == 0 && !self->is_streamed) {
        /* A busy node has no room now for one more who watches; an earlier release has no events. */
        self->has_ended = answer.status < 500;
        if (answer.status >= 500)
            pause_after(self, &answer, 0);
        return ask(self, err);
    }
    if (rc != 0 && !gives_hope(self, &answer, err))
        return rc;
    http_turn(self->stream);
    pause_after(self, &answer, PAUSE_MS);
    return 0;
}

/* ---- the end --------------------------------------------------------------------------------- */

/* What a glance finds above is not said twice. */
static void show_failures_again(struct follow *self)
{
    if (self->failure_count == 0 || self->terminal.lines - self->failures_line <= LINES_IN_VIEW)
        return;
    owned_buf lines = BUF_INIT;
    buf_puts(&lines, "\nFailures:\n");
    for (size_t i = 0; i < self->failure_count; i++) {
        const struct failure *failure = &self->failures[i];
        report_failure(&(struct report_failure){.project = failure->project,
                                                .test = failure->test,
                                                .outcome = failure->outcome,
                                                .message = failure->message},
                       self->terminal.colour, &lines);
    }
    if (self->failures_more > 0)
        buf_printf(&lines, "  … and %zu more: testmesh tests %s --failed\n", self->failures_more,
                   self->options->id);
    terminal_print(&self->terminal, &lines);
}

/* What one test says of sixteen projects is said once. */
static void show_faults(struct follow *self)
{
    struct err err = ERR_INIT;
    owned_grid grid = {0};
    owned_buf body = BUF_INIT;
    owned_buf lines = BUF_INIT;
    if (self->result.counts.failed + self->result.counts.errors == 0)
        return;
    buf_puts(&lines, "\nFailures:\n");
    if (client_get_grid(self->http, self->options->id, &grid, &body, &err) != 0)
        buf_printf(&lines, "  testmesh tests %s --failed\n", self->options->id);
    grid.labels = self->result.labels;
    char *messages[FAULTS_SHOWN] = {0};
    for (size_t i = 0; i < grid.failure_count && i < FAULTS_SHOWN; i++) {
        messages[i] = notes_replace_quoted(&self->result, grid.failures[i].message);
        grid.failures[i].message = messages[i];
    }
    grid_put_failures(&grid, FAULTS_SHOWN, terminal_width(&self->terminal), self->terminal.colour,
                      &lines);
    for (size_t i = 0; i < FAULTS_SHOWN; i++)
        free(messages[i]);
    if (grid.failure_count > 0)
        buf_printf(&lines, "  failures by test: testmesh matrix %s\n", self->options->id);
    terminal_print(&self->terminal, &lines);
}

/* A node of an earlier release knows nothing of these. */
static void show_flaky(struct follow *self)
{
    struct err err = ERR_INIT;
    owned_json *answer = flaky_get(self->http, self->options->id, &err);
    const json_t *items = json_object_get(answer, "items");
    if (json_array_size(items) == 0)
        return;
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        const char *label = labels_of(self->result.labels, json_in_str(item, "project", ""));
        json_object_set_new(item, "project", json_string(label));
    }
    owned_buf lines = BUF_INIT;
    buf_puts(&lines, "\nFlaky tests, which passed and failed with the same files:\n");
    flaky_put(items, FLAKY_SHOWN, &lines);
    terminal_print(&self->terminal, &lines);
}

/* Warnings may come and go while projects end, so they head the final report. */
static void show_warnings(struct follow *self)
{
    owned_buf lines = BUF_INIT;
    if (!self->options->json)
        buf_putc(&lines, '\n');
    if (warnings_put(self->result.json, self->terminal.colour, &lines) > 0)
        terminal_print(&self->terminal, &lines);
}

static void show_end(struct follow *self)
{
    terminal_clear(&self->terminal);
    show_warnings(self);
    if (self->options->json) {
        if (self->body.len == 0) { /* the user does not wait for the end */
            owned_mem char *text =
                json_dumps(self->document, JSON_COMPACT | JSON_REAL_PRECISION(REAL_DIGITS));
            buf_puts(&self->body, text != NULL ? text : "null");
        }
        buf_putc(&self->body, '\n');
        verb_print(&self->body);
        return;
    }
    if (self->result.project_count > 1 || self->has_repeats)
        show_faults(self);
    else
        show_failures_again(self);
    show_flaky(self);
    owned_buf table = BUF_INIT;
    report_faults(&self->result, self->terminal.colour, &table);
    slowest_put(&self->result, &table);
    client_put_bottleneck(self->http, &self->result, &table);
    buf_putc(&table, '\n');
    report_losses(&self->result, &table);
    recipes_put(&self->result, &table);
    report_table(&self->result, terminal_width(&self->terminal), self->terminal.colour, &table);
    notes_put(&self->result, false, &table);
    terminal_print(&self->terminal, &table);
}

static bool may_need_token(const struct result *result)
{
    static const char *const reasons[] = {"(repo-not-found)", "(repo-forbidden)", "(repo-redirect)",
                                          "(repo-rate-limit)"};
    for (size_t p = 0; p < result->project_count; p++)
        for (size_t i = 0; i < countof(reasons); i++)
            if (strstr(result->projects[p].note, reasons[i]) != NULL)
                return true;
    return false;
}

static int finish(struct follow *self)
{
    if (self->result.final) {
        show_end(self);
        if (self->options->token_hint != NULL && may_need_token(&self->result))
            fprintf(stderr, "testmesh: hint: %s\n", self->options->token_hint);
        return result_exit_code(&self->result, self->options->fail_under);
    }
    if (self->result.id != NULL)
        show_end(self);
    const char *why = follow_interrupted() ? "interrupted" : "timed out";
    fprintf(stderr,
            "testmesh: %s; evaluation %s continues\n  testmesh watch %s     to follow it again\n  "
            "testmesh cancel %s    to stop it\n",
            why, self->options->id, self->options->id, self->options->id);
    return follow_interrupted() ? CLI_INTERRUPTED : CLI_TIME;
}

static void follow_fini(struct follow *self)
{
    for (size_t i = 0; i < self->failure_count; i++) {
        free(self->failures[i].project);
        free(self->failures[i].test);
        free(self->failures[i].outcome);
        free(self->failures[i].message);
    }
    free(self->failures);
    http_close(self->stream);
    events_fini(&self->events);
    json_decref(self->document);
    seen_fini(&self->seen);
    result_fini(&self->result);
    buf_fini(&self->body);
}

/* Whether the last document is here as the node writes it. */
static bool is_final(const struct follow *self)
{
    return self->result.final && self->body.len > 0;
}

/* Returns CLI_PASSED when the evaluation is final, the time is over or the user interrupts; else
 * reports the error and returns its exit code. */
static int follow_run(struct follow *self)
{
    struct err err = ERR_INIT;
    self->heard_ms = self->answered_ms = self->start_ms = clock_mono_ms();
    terminal_init(&self->terminal, self->options->json ? stderr : stdout);
    follow_catch_signals();
    http_on_tick(self->http, on_tick, self);
    int rc = 0;
    self->stream = http_again(self->http);
    http_on_tick(self->stream, on_tick, self);
    while (rc == 0 && !is_final(self) && !follow_interrupted() && !is_over(self))
        rc = self->has_ended ? ask(self, &err) : listen(self, &err);
    http_on_tick(self->http, NULL, NULL);
    terminal_clear(&self->terminal);
    return rc != 0 && err.code != ERR_CANCELLED ? verb_fail(&err) : CLI_PASSED;
}

int follow_evaluation(struct http_client *http, const struct follow_options *options)
{
    struct follow self = {.http = http, .options = options};
    int code = follow_run(&self);
    if (code == CLI_PASSED)
        code = finish(&self);
    follow_fini(&self);
    return code;
}

int follow_wait(struct http_client *http, const struct follow_options *options, struct result *out)
{
    struct follow self = {.http = http, .options = options};
    int code = follow_run(&self);
    if (code == CLI_PASSED && self.result.final) {
        *out = self.result;
        self.result = (struct result){0};
    } else if (code == CLI_PASSED) {
        fprintf(stderr, "testmesh: %s\n", follow_interrupted() ? "interrupted" : "timed out");
        code = follow_interrupted() ? CLI_INTERRUPTED : CLI_TIME;
    }
    follow_fini(&self);
    return code;
}
