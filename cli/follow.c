#include "cli/follow.h"

#include "cli/cli.h"
#include "cli/client.h"
#include "cli/events.h"
#include "cli/failures.h"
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
#include "proto/base/percent.h"

#include <signal.h>
#include <string.h>
#include <time.h>

#define PAUSE_MS           300   /* between questions to a node that does not hold */
#define FAULTS_SHOWN       20    /* of a class, at the end */
#define REAL_DIGITS        12    /* a node writes 5 behind the point */
#define STEP_QUIET_MS      10000 /* without news, before a log names the step of a preparation */
#define TEXT_SHOWN         200
#define FLAKY_SHOWN        5
#define RETRY_AFTER_MAX_S  600   /* of one pause, and of all in a row */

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
    uint64_t logged_ms; /* when a log last got a line on a slow step; or 0 */
    uint64_t heard_ms;    /* when the node last answered */
    uint64_t answered_ms; /* the same, plus the pauses that it has asked for since */
    unsigned ticks;
    size_t idle_repeats; /* modules whose repeats changed no outcome */
    struct seen seen; /* modules, fetches and steps that have been told of */
    struct failures failures;
    json_t *long_turns; /* the data of the `turn` events of tests that have run for long, and go on */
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

/* A log has no status line, so it gets one line for each step that takes long, and for each kind of
 * wait. A slow step gets a further one when it has something new to say, but not too often. A slow
 * import gets its line on a terminal too, because the final report may not name the file. */
static void log_long_step(struct follow *self)
{
    const struct result *result = &self->result;
    const json_t *slow = result->is_slow ? json_object_get(result->json, "preparation") : NULL;
    const char *import = json_in_str(slow, "importing", NULL);
    uint64_t now_ms = clock_mono_ms();
    uint64_t quiet_since_ms = slow != NULL ? self->logged_ms : self->told_ms;
    owned_buf words = BUF_INIT;
    bool is_due = result->wait != NULL || now_ms - quiet_since_ms >= STEP_QUIET_MS;
    if ((import == NULL && (self->terminal.live || !is_due)) || !report_step(result, &words))
        return;
    owned_mem char *key = result->wait != NULL
                              ? mem_strdup(result->wait_code)
                              : mem_printf("%s: %s", result->step ? result->step : "",
                                           import ? import : json_in_str(slow, "line", ""));
    if (!seen_add(&self->seen, "/step", key))
        return;
    self->logged_ms = slow != NULL ? now_ms : self->logged_ms;
    terminal_printf(&self->terminal, "%s%s\n",
                    result->wait || import ? "" : "preparing: ", buf_str(&words));
}

static bool is_quiet(const struct follow *self) { return self->options->json && !self->terminal.live; }

/* Returns the test of an item of `long_turns`. Returns NULL if its module is done, because a node
 * that dies reports no end. */
static const char *find_long_test(const struct follow *self, size_t index)
{
    const json_t *turn = json_array_get(self->long_turns, index);
    const json_t *module = result_find_module(&self->result, json_in_str(turn, "module", ""));
    return json_in_str(module, "outcome", NULL) ? NULL : json_in_str(turn, "test", NULL);
}

static void log_long_tests(struct follow *self)
{
    for (size_t i = 0; i < json_array_size(self->long_turns); i++) {
        const char *test = find_long_test(self, i);
        owned_buf name = BUF_INIT;
        if (test == NULL || !seen_add(&self->seen, "/long", test))
            continue;
        text_safe(test, TEXT_SHOWN, &name);
        terminal_printf(&self->terminal, "%-12s %s, for over 10 s\n", "running", buf_str(&name));
    }
}

static void show_status(struct follow *self)
{
    if (!self->options->json)
        log_long_step(self);
    if (!self->terminal.live && !self->options->json)
        log_long_tests(self);
    const char *long_test = NULL;
    for (size_t i = 0; long_test == NULL && i < json_array_size(self->long_turns); i++)
        long_test = find_long_test(self, i);
    if (long_test != NULL && !is_quiet(self) && seen_add(&self->seen, "/hang", ""))
        terminal_printf(&self->terminal,
                        "hint: if a test hangs, `testmesh run --test-timeout 10s` shows where\n");
    if (!self->terminal.live || self->result.id == NULL)
        return;
    owned_buf line = BUF_INIT;
    double elapsed_s = (double)(clock_mono_ms() - self->start_ms) / 1000;
    double age_s = (double)(clock_mono_ms() - self->told_ms) / 1000;
    size_t width = terminal_width(&self->terminal) - 1;
    if (long_test != NULL)
        report_long_test(&self->result, long_test, elapsed_s, width, &line);
    else
        report_status(&self->result, elapsed_s, time_left_seconds(&self->result, age_s),
                      self->ticks++, width, &line);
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

/* Prints how each fetch ended. */
static void show_fetches(struct follow *self)
{
    for (size_t i = 0; i < self->result.project_count; i++) {
        const struct result_project *project = &self->result.projects[i];
        const struct result_fetch *fetch = &project->fetch;
        if (fetch->phase == NULL || result_is_fetching(fetch))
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

/* Explains the repeats of a module that is done, and returns true, if they may have changed an
 * outcome. Only for a lone project: in a class, the lines would bury the results. */
static bool show_repeats(struct follow *self, const struct result_module *module)
{
    const json_t *json = result_find_module(&self->result, module->path);
    json_t *repeats = json_object_get(json, "repeats"), *why;
    const char *code;
    if (!json_in_bool(json, "repeat_changed", true)) {
        self->idle_repeats++;
        return false;
    }
    json_object_foreach(repeats, code, why)
    {
        owned_buf line = BUF_INIT;
        text_safe(module->path, TEXT_SHOWN, &line);
        buf_putc(&line, ' ');
        text_safe(json_is_string(why) ? json_string_value(why) : code, TEXT_SHOWN, &line);
        terminal_printf(&self->terminal, "%-12s %s\n", "again", buf_str(&line));
    }
    return repeats != NULL;
}

static void show_news(struct follow *self)
{
    if (is_quiet(self))
        return;
    show_fetches(self);
    failures_show_early(&self->failures, NULL);
    for (size_t i = 0; i < self->result.module_count; i++) {
        const struct result_module *module = &self->result.modules[i];
        const char *project = self->result.projects[module->project].name;
        if (module->state != RESULT_DONE || !seen_add(&self->seen, project, module->path))
            continue;
        bool was_repeated = show_repeats(self, module);
        if (result_is_lone_suite(&self->result) && failures_show_uncollected(&self->failures, module))
            continue;
        bool bad = module->counts.failed + module->counts.errors > 0;
        bool is_empty = strcmp(module->outcome, "no_tests") == 0;
        if (bad || was_repeated || (!self->terminal.live && !is_empty)) {
            owned_buf line = BUF_INIT;
            report_module(&self->result, module, self->terminal.colour, &line);
            terminal_print(&self->terminal, &line);
        }
        if (self->result.project_count == 1)
            failures_show_module(&self->failures, module);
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

static void take_turn(struct follow *self, json_t *turn)
{
    if (!json_in_bool(turn, "is_long", false))
        return;
    if (json_in_bool(turn, "is_running", false)) {
        json_array_append(self->long_turns, turn);
        return;
    }
    size_t at = 0;
    while (at < json_array_size(self->long_turns) &&
           !json_equal(json_object_get(json_array_get(self->long_turns, at), "test"),
                       json_object_get(turn, "test")))
        at++;
    json_array_remove(self->long_turns, at);
}

static bool take_event(void *arg, const char *name, const char *id, const struct buf *data)
{
    struct follow *self = arg;
    struct result result = {0};
    struct err err = ERR_INIT;
    self->heard_ms = self->answered_ms = clock_mono_ms();
    self->is_streamed = true;
    if (strcmp(name, "test") == 0 || strcmp(name, "turn") == 0) {
        owned_json *event = json_in_parse(buf_str(data), data->len, NULL);
        take_turn(self, json_object_get(event, "turn"));
        if (!is_quiet(self))
            failures_show_early(&self->failures, event);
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
    buf_printf(&path, "/evaluation/%s/events?early=1&turns=1", self->options->id);
    if (self->event_id[0] != '\0') {
        buf_puts(&path, "&after=");
        percent_encode(self->event_id, "", &path);
    }
    self->is_streamed = false;
    json_array_clear(self->long_turns); /* each stream reports them anew */
    struct http_request request = {
        .path = buf_str(&path), .take = take_bytes, .take_arg = self};
    int rc = http_send(self->stream, &request, &answer, err);
    events_fini(&self->events);
    self->events = (struct events){0};
    if (self->has_ended)
        return 0;
    if (rc == 0 && !self->is_streamed) {
        /* A busy node has no room now for one more who watches. */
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

static void put_idle_repeats(const struct follow *self, struct buf *out)
{
    if (self->idle_repeats > 0)
        buf_printf(out, "repeats: %zu module%s ran again, which changed no outcome\n",
                   self->idle_repeats, self->idle_repeats > 1 ? "s" : "");
}

static void put_link(const struct follow *self, struct buf *out)
{
    const char *page = json_in_str(json_object_get(self->result.json, "links"), "page", NULL);
    const struct temporary_node *own = self->options->own;
    if (page == NULL || terminal_width(&self->terminal) == 0 ||
        (own != NULL && temporary_node_is_started(own)))
        return;
    buf_puts(out, http_url(self->http));
    text_safe(page, TEXT_SHOWN, out);
    buf_putc(out, '\n');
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
    if (self->result.project_count > 1 || self->failures.has_equal_errors) {
        show_faults(self);
    } else {
        failures_show_again(&self->failures);
        failures_show_alike(&self->failures);
    }
    show_flaky(self);
    owned_buf table = BUF_INIT;
    notes_put_repairs(&self->result, &table);
    report_faults(&self->result, self->terminal.colour, &table);
    slowest_put(&self->result, &table);
    client_put_bottleneck(self->http, &self->result, &table);
    buf_putc(&table, '\n');
    report_losses(&self->result, &table);
    put_idle_repeats(self, &table);
    recipes_put(&self->result, &table);
    size_t width = terminal_width(&self->terminal), head_len = table.len;
    bool has_summary = width > 0 && self->result.final && result_is_lone_suite(&self->result);
    if (!has_summary)
        report_table(&self->result, width, self->terminal.colour, &table);
    notes_put(&self->result, false, &table);
    buf_puts(&table, width > 0 && table.len > head_len ? "\n" : "");
    put_link(self, &table);
    if (has_summary)
        report_summary(&self->result, self->failures.uncollected, self->terminal.colour, &table);
    terminal_print(&self->terminal, &table);
}

static bool may_need_token(const struct result *result)
{
    static const char *const reasons[] = {"(repo-not-found)", "(repo-forbidden)", "(repo-redirect)",
                                          "(repo-rate-limit)", "(repo-refused)"};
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
    failures_fini(&self->failures);
    json_decref(self->long_turns);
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
    self->failures =
        (struct failures){.http = self->http, .terminal = &self->terminal, .result = &self->result};
    self->long_turns = json_array();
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
