#include "cli/client.h"
#include "cli/flaky.h"
#include "cli/grid.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/resolve.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <stdio.h>
#include <string.h>

#define PAGE_SIZE    200
#define NAME_SHOWN   2000
#define DETAIL_SHOWN 65536

struct tests_options {
    struct verb_shared shared;
    bool failed;
    bool detail;
    bool for_students;
    bool flaky;
    char *project;
    char *module;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct tests_options),
    {.flag = "failed",
     .short_flag = 'f',
     .type = OPT_BOOL,
     .help = "Only tests with a failure or an error, with their messages",
     .offset = offsetof(struct tests_options, failed)},
    {.flag = "detail",
     .short_flag = 'd',
     .type = OPT_BOOL,
     .help = "With tracebacks, captured logs and output",
     .offset = offsetof(struct tests_options, detail)},
    {.flag = "for-students",
     .type = OPT_BOOL,
     .help = "Show hidden tests as students see them, without their messages",
     .offset = offsetof(struct tests_options, for_students)},
    {.flag = "flaky",
     .type = OPT_BOOL,
     .help = "Only tests that passed and failed with the same files",
     .offset = offsetof(struct tests_options, flaky)},
    {.flag = "project",
     .short_flag = 'p',
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Only this project",
     .offset = offsetof(struct tests_options, project)},
    {.flag = "module",
     .short_flag = 'm',
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "Only this module",
     .offset = offsetof(struct tests_options, module)},
    VERB_CSV_ROW(struct tests_options, "Print a table of comma-separated values"),
    VERB_JSON_ROW(struct tests_options, "Print one JSON object per line"),
};

static const struct opt_table table = {
    .program = "testmesh tests",
    .usage = "[options] [ID | NAME]",
    .examples = "--failed\n"
                "week-3 --project 'Ana Silva' --failed --detail\n",
    .about = "Lists the tests of an evaluation, or of the latest, with their outcomes.",
    .rows = rows,
    .row_count = countof(rows),
};

struct listing {
    const struct tests_options *options;
    struct terminal terminal;
    size_t count;
    bool has_own_tests; /* the evaluation has no tests of an instructor */
    bool has_points; /* all tests of an evaluation have them, or none */
};

static void put_block(const json_t *item, const char *key, const char *title, struct buf *out)
{
    const char *text = json_in_str(item, key, "");
    if (*text == '\0')
        return;
    buf_printf(out, "    --- %s\n", title);
    owned_buf safe = BUF_INIT;
    text_safe_lines(text, DETAIL_SHOWN, &safe);
    for (const char *line = buf_str(&safe); *line != '\0';) {
        size_t len = strcspn(line, "\n");
        buf_puts(out, "    ");
        buf_append(out, line, len);
        buf_putc(out, '\n');
        line += len + (line[len] == '\n');
    }
}

static bool has_failed(const json_t *item)
{
    const char *outcome = json_in_str(item, "outcome", "");
    return strcmp(outcome, "failed") == 0 || strcmp(outcome, "error") == 0 ||
           json_in_bool(item, "counts_as_failed", false);
}

static void put_title(const json_t *item, struct buf *out)
{
    static const char *const keys[] = {"number", "title"};
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(item, keys[i], NULL);
        if (text == NULL || (i > 0 && strstr(json_in_str(item, "test", ""), text) != NULL))
            continue;
        buf_puts(out, "  ");
        text_safe(text, NAME_SHOWN, out);
    }
}

static void put_item(const struct listing *self, const json_t *item, struct buf *out)
{
    const char *outcome = json_in_str(item, "outcome", "");
    bool bad = has_failed(item);
    bool good = strcmp(outcome, "passed") == 0;
    owned_buf cell = BUF_INIT;
    owned_buf safe = BUF_INIT;
    text_safe(outcome, 10, &safe);
    text_cell(buf_str(&safe), 8, true, &cell);
    text_styled(bad    ? TEXT_BAD
                : good ? TEXT_GOOD
                       : TEXT_ODD,
                buf_str(&cell), self->terminal.colour, out);
    buf_putc(out, ' ');
    text_safe(json_in_str(item, "display_name", json_in_str(item, "project", "")), NAME_SHOWN, out);
    buf_puts(out, "  ");
    text_safe(json_in_str(item, "test", ""), NAME_SHOWN, out);
    put_title(item, out);
    buf_puts(out, "  ");
    text_duration(json_in_real(item, "time", 0), out);
    if (json_object_get(item, "earned") != NULL) {
        buf_puts(out, "  ");
        grid_put_credit((struct grid_credit){json_in_real(item, "earned", 0), json_in_real(item, "points", 0)}, out);
    }
    if (json_in_bool(item, "counts_as_failed", false))
        buf_puts(out, "  (counts as failed)");
    const char *only = json_in_str(item, "passes_only", "");
    if (strcmp(only, "alone") == 0)
        buf_puts(out, "  (passes only when its module runs alone)");
    else if (strcmp(only, "together") == 0)
        buf_puts(out, "  (passes only together with other modules)");
    buf_putc(out, '\n');
    if ((bad || self->options->detail) && json_in_str(item, "message", NULL) != NULL) {
        buf_puts(out, "         ");
        const char *message = json_in_str(item, "message", "");
        text_safe(message, self->options->detail ? DETAIL_SHOWN : NAME_SHOWN, out);
        if (!self->options->detail && strlen(message) > NAME_SHOWN)
            buf_puts(out, " (--detail shows the rest)");
        buf_putc(out, '\n');
    }
}

/* Tracebacks and output keep their lines. */
static void put_test(const struct listing *self, const json_t *item, struct buf *out)
{
    owned_buf lines = BUF_INIT;
    put_item(self, item, &lines);
    terminal_fold(&self->terminal, &lines, out);
    if (!self->options->detail)
        return;
    put_block(json_object_get(item, "other"), "longrepr", "traceback", out);
    put_block(item, "longrepr", has_failed(item) ? "traceback" : "details", out);
    put_block(self->has_own_tests ? item : NULL, "log", "log", out);
    put_block(item, "stdout", "stdout", out);
    put_block(item, "stderr", "stderr", out);
}

static const char *const columns[] = {"project", "module", "test", "outcome", "time", "message", "earned", "points"};
#define CREDIT_COLUMNS 2

static bool take_item(void *arg, const json_t *item)
{
    struct listing *self = arg;
    owned_buf out = BUF_INIT;
    if (self->options->failed && !has_failed(item))
        return true;
    self->count++;
    if (self->options->shared.json) {
        struct json_out json;
        json_out_init(&json, &out);
        json_out_value(&json, item);
        buf_putc(&out, '\n');
    } else if (self->options->shared.csv) {
        if (self->count == 1)
            self->has_points = json_object_get(item, "points") != NULL;
        size_t count = countof(columns) - (self->has_points ? 0 : CREDIT_COLUMNS);
        if (self->count == 1)
            text_csv_row(NULL, columns, count, &out);
        text_csv_row(item, columns, count, &out);
    } else {
        put_test(self, item, &out);
    }
    verb_print(&out);
    return true;
}

/* Returns the name of the project that the user means, owned. */
static char *find_project(struct http_client *http, const char *id, const char *text,
                          struct err *err)
{
    owned_mem char *wanted = resolve_project(http, id, text, err);
    if (wanted == NULL)
        return NULL;
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s?must_match=1&project=", id);
    percent_encode(wanted, "", &path);
    owned_json *document = client_get_json(http, buf_str(&path), err);
    if (document == NULL)
        return NULL;
    void *first = json_object_iter(json_object_get(document, "projects"));
    if (first != NULL)
        return mem_strdup(json_object_iter_key(first));
    err_set(err, ERR_NOT_FOUND, "evaluation %s has no project \"%.200s\"", id, wanted);
    return NULL;
}

/* Returns the items of a project, or for NULL all of them; owned. */
static json_t *items_of(const json_t *items, const char *project)
{
    json_t *kept = json_array();
    for (size_t i = 0; i < json_array_size(items); i++) {
        json_t *item = json_array_get(items, i);
        if (project == NULL || strcmp(json_in_str(item, "project", ""), project) == 0)
            json_array_append(kept, item);
    }
    return kept;
}

static int list_flaky(struct listing *self, struct http_client *http, const char *id,
                      const char *project)
{
    struct err err = ERR_INIT;
    owned_json *answer = flaky_get(http, id, &err);
    if (answer == NULL)
        return verb_fail(&err);
    owned_json *items = items_of(json_object_get(answer, "items"), project);
    owned_json *modules = items_of(json_object_get(answer, "passed_in_repeat"), project);
    bool is_for_programs = self->options->shared.json || self->options->shared.csv;
    for (size_t i = 0; is_for_programs && i < json_array_size(items); i++)
        (void)take_item(self, json_array_get(items, i));
    if (is_for_programs)
        return CLI_PASSED;
    owned_buf lines = BUF_INIT;
    flaky_put(items, SIZE_MAX, &lines);
    flaky_put_modules(modules, &lines);
    if (lines.len == 0)
        buf_puts(&lines, "no test is flaky\n");
    verb_say(&lines);
    return CLI_PASSED;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    struct listing self = {.options = options};
    struct err err = ERR_INIT;
    terminal_init(&self.terminal, stdout);
    owned_http *http = verb_connect(&self.options->shared, &err);
    owned_mem char *id = resolve_evaluation(http, &self.options->shared, opt_list_at(operands, 0), &err);
    if (id == NULL)
        return verb_fail(&err);
    const char *wanted = self.options->project;
    owned_mem char *project = wanted != NULL ? find_project(http, id, wanted, &err) : NULL;
    if (wanted != NULL && project == NULL)
        return verb_fail(&err);
    if (self.options->flaky)
        return list_flaky(&self, http, id, project);
    static const char *const bad[] = {"failed", "error", "skipped", "xfailed"};
    struct client_test_query query = {.id = id,
                                      .project = project,
                                      .module = self.options->module,
                                      .detail = self.options->detail || self.options->failed,
                                      .for_students = self.options->for_students,
                                      .limit = PAGE_SIZE};
    owned_mem char *path = mem_printf("/evaluation/%s?project=/", id); /* without any project */
    owned_json *document = client_get_json(http, path, &err);
    if (document == NULL)
        return verb_fail(&err);
    self.has_own_tests = json_object_get(document, "verdict") != NULL;
    size_t rounds = self.options->failed ? countof(bad) : 1;
    for (size_t i = 0; i < rounds; i++) {
        query.outcome = self.options->failed ? bad[i] : NULL;
        if (client_each_test(http, &query, take_item, &self, &err) != 0)
            return verb_fail(&err);
    }
    bool is_unfinished = client_note_unfinished(http, document);
    if (self.count > 0 || self.options->shared.json)
        return CLI_PASSED;
    if (self.options->failed)
        puts(is_unfinished ? "no test failed in the finished modules" : "no test failed");
    else if (is_unfinished)
        puts("no tests so far");
    else
        printf("no tests; testmesh show %s shows the reason\n", query.id);
    return CLI_PASSED;
}

const struct cli_verb tests_verb = {.name = "tests",
                                    .summary = "List the tests of an evaluation",
                                    .table = &table,
                                    .target_size = sizeof(struct tests_options),
                                    .operands_max = 1,
                                    .without_node = TEMPORARY_NODE_READS,
                                    .run = run};
