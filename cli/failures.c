#include "cli/failures.h"

#include "cli/captured.h"
#include "cli/client.h"
#include "cli/failure_text.h"
#include "cli/notes.h"
#include "cli/report.h"
#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

#define WHOLE_FAILURES 3 /* the first ones get WHOLE_LINES, and the others BRIEF_LINES */
#define WHOLE_LINES    40
#define BRIEF_LINES    3
#define FAILING_MAX    20
#define PER_MODULE_MAX 20
#define SUMMARY_MAX    100
#define LINES_IN_VIEW  15 /* other lines between the first failure and the marks */
#define NAME_SHOWN     512
#define REASONS_MAX    5
#define ALIKE_SHOWN    3

void failures_fini(struct failures *self)
{
    json_decref(self->alike);
    json_decref(self->waiting);
    json_decref(self->failing);
    seen_fini(&self->seen);
    buf_fini(&self->summary);
}

static bool has_outcome(const json_t *test, const char *outcome)
{
    return strcmp(json_in_str(test, "outcome", ""), outcome) == 0;
}

static bool is_failure(const json_t *test)
{
    return has_outcome(test, "failed") || has_outcome(test, "error");
}

/* Appends the changed requirements, because they may be the cause of every failure. */
static void put_reasons(const struct result_project *project, struct buf *out)
{
    for (size_t i = 0, count = 0; i < project->note_count && count < REASONS_MAX; i++) {
        if (project->note_messages[i] != MESSAGE_CHANGED_REQUIREMENT)
            continue;
        buf_printf(out, "%-12s ", "note");
        text_safe(project->notes[i], NAME_SHOWN, out);
        buf_putc(out, '\n');
        count++;
    }
}

static void print_failure(struct failures *self, const struct buf *lines)
{
    owned_buf text = BUF_INIT;
    size_t before = self->terminal->lines;
    if (self->own_lines == 0) {
        self->first_line = before;
        put_reasons(&self->result->projects[0], &text);
    }
    buf_puts(&text, buf_str(lines));
    terminal_print(self->terminal, &text);
    self->own_lines += self->terminal->lines - before;
}

/* Returns whether the message is whole. */
static bool put_phase(struct failures *self, const json_t *test, size_t lines_max, struct buf *out)
{
    owned_mem char *message = notes_replace_quoted(self->result, json_in_str(test, "message", ""));
    self->advises_verbosity |= strstr(message, "Use -v to get") ||
                               strstr(message, "-vv' to show") || strstr(message, "-vv to show");
    return failure_text_put(message, json_in_str(test, "longrepr", ""), lines_max, out);
}

/* Returns `test` if its log and output are to be shown, or NULL. They are shown only for a
 * project's own tests. A test that has ended its process has pytest's output instead of its own. */
static const json_t *find_captured(const struct failures *self, const json_t *test)
{
    const char *traceback = json_in_str(test, "longrepr", "");
    bool has_ended =
        !*traceback || failure_text_has_stacks(json_in_str(test, "message", ""), traceback);
    return result_is_lone_suite(self->result) && !has_ended ? test : NULL;
}

/* `number` counts the failures before this one. An error in a teardown has the test's own failure
 * in "other". The log and the output get up to half of the lines. */
static void put_cause(struct failures *self, const json_t *test, size_t number, struct buf *out)
{
    const json_t *other = json_object_get(test, "other");
    const json_t *captured = find_captured(self, test);
    bool is_brief = number >= WHOLE_FAILURES, is_whole = true;
    size_t captured_max = is_brief ? 0 : u64_min(captured_count_lines(captured), WHOLE_LINES / 2);
    size_t lines_max = is_brief ? BRIEF_LINES : WHOLE_LINES - captured_max;
    if (is_failure(other))
        is_whole = put_phase(self, other, lines_max, out);
    is_whole &= put_phase(self, test, lines_max, out);
    is_whole &= captured_put(captured, captured_max, out);
    if (!is_whole)
        buf_printf(out, FAILURE_TEXT_INDENT "… the rest: testmesh tests %s --failed --detail\n",
                   self->result->id);
}

/* Returns false if the test has been shown with this cause and at this length. The text of its
 * output does not count, because it often differs in each run. */
static bool is_new_cause(struct failures *self, const json_t *test, size_t number)
{
    size_t lines_max = number < WHOLE_FAILURES ? WHOLE_LINES : BRIEF_LINES;
    owned_buf cause = BUF_INIT;
    (void)put_phase(self, json_object_get(test, "other"), lines_max, &cause);
    (void)put_phase(self, test, lines_max, &cause);
    if (number < WHOLE_FAILURES && captured_count_lines(find_captured(self, test)) > 0)
        buf_puts(&cause, "with its output");
    return seen_add(&self->seen, json_in_str(test, "test", ""), buf_str(&cause));
}

/* Returns the message, owned, without its " at test_a.py:1" if the whole module is the error. */
static char *identify_error(const json_t *test)
{
    const char *message = json_in_str(test, "message", "");
    owned_mem char *place = mem_printf(" at %s:", json_in_str(test, "test", ""));
    const char *found = strstr(message, place);
    if (!found)
        return mem_strdup(message);
    const char *line = found + strlen(place);
    return mem_printf("%.*s%s", (int)(found - message), message, line + strspn(line, "0123456789"));
}

/* One broken fixture or import is an error of many tests. Equal failures, such as "assert False",
 * may have different causes. `stage` keeps early reports and results apart. */
static bool is_equal_error(struct failures *self, const char *stage, const json_t *test)
{
    owned_mem char *error = identify_error(test);
    return has_outcome(test, "error") && !seen_add(&self->seen, stage, error);
}

/* Adds a module to those with its error, and returns whether it is the first. The first to have
 * been "failing" stays the first, because its error is on the screen. */
static bool add_alike(struct failures *self, const json_t *test)
{
    owned_mem char *message = identify_error(test);
    const char *path = json_in_str(test, "test", "");
    self->alike = self->alike ? self->alike : json_object();
    if (!json_object_get(self->alike, message))
        json_object_set_new(self->alike, message, json_object());
    json_t *paths = json_object_get(self->alike, message);
    json_object_set_new(paths, path, json_true());
    return strcmp(json_object_iter_key(json_object_iter(paths)), path) == 0;
}

/* ---- before a module has its result ---------------------------------------------------------- */

static void show_failing(struct failures *self, const json_t *event)
{
    const json_t *test = json_object_get(event, "result");
    const char *name = json_in_str(test, "test", ""), *path = json_in_str(event, "module", "");
    if (self->failing_count == FAILING_MAX ||
        json_in_str(result_find_module(self->result, path), "outcome", NULL) ||
        json_object_get(self->failing, name) || is_equal_error(self, "/failing", test))
        return;
    json_object_set_new(self->failing, name, json_string(path));
    if (strcmp(name, path) == 0)
        (void)add_alike(self, test);
    owned_buf cause = BUF_INIT;
    owned_buf lines = BUF_INIT;
    put_cause(self, test, self->failing_count, &cause);
    (void)is_new_cause(self, test, self->failing_count++);
    text_styled(TEXT_BAD, "failing      ", self->terminal->colour, &lines);
    text_safe(name, NAME_SHOWN, &lines);
    buf_printf(&lines, "\n%s", buf_str(&cause));
    if (self->failing_count == FAILING_MAX)
        buf_puts(&lines, "further failures come with their modules\n");
    print_failure(self, &lines);
}

/* An event may overtake the plan, whose notes must come first. */
void failures_show_early(struct failures *self, json_t *event)
{
    if (!self->waiting) {
        self->waiting = json_array();
        self->failing = json_object();
    }
    if (is_failure(json_object_get(event, "result")))
        json_array_append(self->waiting, event);
    if (self->result->project_count != 1 || self->result->module_count == 0)
        return;
    for (size_t i = 0; i < json_array_size(self->waiting); i++)
        show_failing(self, json_array_get(self->waiting, i));
    json_array_clear(self->waiting);
}

/* ---- with its result ------------------------------------------------------------------------- */

/* Prints the line `head` of a failed test, and its cause unless that was shown when it was
 * "failing". Then `skips_head` leaves out the line too. Both are kept for failures_show_again(). */
static void show_with_cause(struct failures *self, const json_t *test, struct buf *head,
                            bool skips_head)
{
    owned_buf cause = BUF_INIT;
    size_t number = self->failed_count++;
    put_cause(self, test, number, &cause);
    if (number < SUMMARY_MAX)
        buf_printf(&self->summary, "%s%s", buf_str(head), buf_str(&cause));
    if (is_new_cause(self, test, number))
        buf_puts(head, buf_str(&cause));
    else if (skips_head)
        return;
    print_failure(self, head);
}

static bool show_failed(void *arg, const json_t *test)
{
    struct failures *self = arg;
    const char *name = json_in_str(test, "test", "");
    json_object_del(self->failing, name);
    if (self->module_count++ == PER_MODULE_MAX) {
        terminal_printf(self->terminal, "  … and more: testmesh tests %s --failed\n",
                        self->result->id);
        return false;
    }
    if (is_equal_error(self, "/failed", test)) {
        self->has_equal_errors = true;
        return true;
    }
    owned_buf lines = BUF_INIT;
    buf_puts(&lines, "  ");
    text_styled(TEXT_BAD, has_outcome(test, "error") ? "error" : "failed", self->terminal->colour,
                &lines);
    buf_putc(&lines, ' ');
    text_safe(self->result->projects[0].label, NAME_SHOWN, &lines);
    buf_puts(&lines, "  ");
    text_safe(name, NAME_SHOWN, &lines);
    buf_putc(&lines, '\n');
    show_with_cause(self, test, &lines, false);
    return true;
}

static bool copy_test(void *arg, const json_t *test)
{
    *(json_t **)arg = json_deep_copy(test);
    return false;
}

/* Says so if the test of `query`, which was "failing", has not failed in the end. */
static void show_if_not_failed(struct failures *self, const struct client_test_query *query,
                               bool is_module_red)
{
    struct err err = ERR_INIT;
    owned_json *test = NULL;
    if (client_each_test(self->http, query, copy_test, &test, &err) != 0 && is_module_red)
        return;
    if (is_failure(test))
        return;
    owned_buf line = BUF_INIT;
    text_styled(TEXT_ODD, "not failed   ", self->terminal->colour, &line);
    text_safe(query->test, NAME_SHOWN, &line);
    buf_puts(&line, has_outcome(test, "passed") ? " passed when its module ran again\n"
                                                : " did not fail in the run that counts\n");
    terminal_print(self->terminal, &line);
}

static struct client_test_query query_module(const struct failures *self,
                                             const struct result_module *module)
{
    return (struct client_test_query){.id = self->result->id,
                                      .project = self->result->projects[0].name,
                                      .module = module->path,
                                      .detail = true,
                                      .limit = PER_MODULE_MAX + 1};
}

bool failures_show_uncollected(struct failures *self, const struct result_module *module)
{
    const struct result_counts *counts = &module->counts;
    struct client_test_query query = query_module(self, module);
    struct err err = ERR_INIT;
    owned_json *test = NULL;
    query.test = module->path;
    if (counts->errors != 1 || counts->passed + counts->failed + counts->skipped > 0 ||
        client_each_test(self->http, &query, copy_test, &test, &err) != 0 || !is_failure(test) ||
        strcmp(json_in_str(test, "phase", ""), "session") == 0)
        return false;
    self->uncollected++;
    json_object_del(self->failing, module->path);
    owned_buf lines = BUF_INIT;
    report_module(self->result, module, self->terminal->colour, &lines);
    if (add_alike(self, test))
        show_with_cause(self, test, &lines, self->terminal->live);
    else if (!self->terminal->live) /* a log has a line for each module */
        print_failure(self, &lines);
    return true;
}

void failures_show_alike(struct failures *self)
{
    const char *message, *path;
    json_t *paths, *unused;
    json_object_foreach(self->alike, message, paths)
    {
        size_t count = json_object_size(paths), number = 0;
        owned_buf line = BUF_INIT;
        text_styled(TEXT_BAD, "error        ", self->terminal->colour, &line);
        json_object_foreach(paths, path, unused)
        {
            buf_puts(&line, number == 0 ? "the same error stops " : ", ");
            text_safe(path, NAME_SHOWN, &line);
            if (number++ == ALIKE_SHOWN)
                break;
        }
        if (count > number)
            buf_printf(&line, " and %zu more", count - number);
        buf_putc(&line, '\n');
        if (count > 1)
            print_failure(self, &line);
    }
}

/* If the node cannot give the details, the module's counts are still right. */
void failures_show_module(struct failures *self, const struct result_module *module)
{
    static const char *const outcomes[] = {"failed", "error"};
    const uint64_t counts[] = {module->counts.failed, module->counts.errors};
    struct client_test_query query = query_module(self, module);
    self->module_count = 0;
    for (size_t i = 0; i < countof(outcomes); i++) {
        struct err err = ERR_INIT;
        query.outcome = outcomes[i];
        if (counts[i] > 0 && self->module_count <= PER_MODULE_MAX &&
            client_each_test(self->http, &query, show_failed, self, &err) != 0)
            terminal_printf(self->terminal, "  (no details: %s)\n", err.text);
    }
    if (strcmp(module->outcome, "cancelled") == 0 || strcmp(module->blame, "cluster") == 0)
        return;
    json_t *path;
    query.outcome = NULL;
    json_object_foreach(self->failing, query.test, path)
    {
        if (strcmp(json_string_value(path), module->path) == 0)
            show_if_not_failed(self, &query, counts[0] + counts[1] > 0);
    }
}

void failures_show_again(struct failures *self)
{
    if (self->failed_count > 0 && self->advises_verbosity)
        terminal_printf(self->terminal,
                        "  to give pytest -vv, run with --env PYTEST_ADDOPTS=-vv\n");
    if (self->failed_count == 0 ||
        self->terminal->lines - self->first_line - self->own_lines <= LINES_IN_VIEW)
        return;
    owned_buf lines = BUF_INIT;
    buf_puts(&lines, "\nFailures:\n");
    put_reasons(&self->result->projects[0], &lines);
    buf_puts(&lines, buf_str(&self->summary));
    if (self->failed_count > SUMMARY_MAX)
        buf_printf(&lines, "  … and %zu more: testmesh tests %s --failed\n",
                   self->failed_count - SUMMARY_MAX, self->result->id);
    terminal_print(self->terminal, &lines);
}
