#include "cli/client.h"
#include "cli/datetime.h"
#include "cli/report.h"
#include "cli/tabular.h"
#include "cli/terminal.h"
#include "cli/tested.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/grade.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <stdio.h>
#include <string.h>

#define WIDE 110 /* columns of a screen that shows seconds */

struct ls_options {
    struct verb_shared shared;
    int64_t limit;
    char *status;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct ls_options),
    {.flag = "limit",
     .short_flag = 'l',
     .type = OPT_INT,
     .min = 1,
     .max = 1000,
     .fallback = "20",
     .help = "Number of evaluations to list",
     .offset = offsetof(struct ls_options, limit)},
    {.flag = "status",
     .type = OPT_STRING,
     .metavar = "WORD",
     .help = "Only evaluations with this status: submitted, preparing, running, done, cancelled or "
             "failed",
     .offset = offsetof(struct ls_options, status)},
    VERB_CSV_ROW(struct ls_options, "Print the list as comma-separated values"),
    VERB_JSON_ROW(struct ls_options, "Print the list as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh ls",
    .usage = "[options]",
    .examples = "\n"
                "--status running\n",
    .about = "Lists evaluations, newest first, each with the mean mark of its projects. The mean "
             "ignores points by hand, so with criteria it is labelled \"tests:\".",
    .rows = rows,
    .row_count = countof(rows),
};

/* Returns the mean of the projects' marks as a JSON number, or NULL if there is none. */
static const json_t *find_mark(const json_t *item)
{
    const json_t *mean = json_object_get(item, "mean_nota");
    const json_t *mark = mean != NULL ? mean : json_object_get(item, "nota");
    bool is_done = strcmp(json_in_str(item, "status", ""), "done") == 0;
    return is_done && json_is_number(mark) ? mark : NULL;
}

static void add_mark(struct tabular *list, const json_t *item)
{
    double scale = json_in_real(item, "scale", RESULT_SCALE);
    owned_buf mark = BUF_INIT;
    if (find_mark(item) != NULL && json_in_bool(item, "has_criteria", false))
        buf_puts(&mark, "tests:");
    if (find_mark(item) != NULL)
        text_mark(json_number_value(find_mark(item)), &mark);
    if (mark.len > 0 && scale != RESULT_SCALE) /* other than the heading says */
        buf_printf(&mark, "/%g", scale);
    tabular_add(list, TEXT_PLAIN, "%s", mark.len > 0 ? buf_str(&mark) : "-");
}

/* Adds the verdict and its counts, in which errors are failed tests. */
static void add_verdict(struct tabular *list, const json_t *item)
{
    const double counts[] = {json_in_real(item, "passed", 0),
                             json_in_real(item, "failed", 0) + json_in_real(item, "errors", 0)};
    report_add_verdict(list, item);
    for (size_t i = 0; i < countof(counts); i++)
        if (json_object_get(item, "verdict") != NULL)
            tabular_add(list, TEXT_PLAIN, "%.0f", counts[i]);
        else
            tabular_add(list, TEXT_PLAIN, "-");
}

static bool has_verdicts(const json_t *items)
{
    for (size_t i = 0; i < json_array_size(items); i++)
        if (json_object_get(json_array_get(items, i), "verdict") != NULL)
            return true;
    return false;
}

/* An evaluation that is not the staff's starts with its owner, so that it cannot pass for one.
 * Without a screen (`width` 0) the status stays one word, which scripts read. */
static void add_item(struct tabular *list, const json_t *item, size_t width)
{
    owned_mem char *name = tested_run_name(item);
    const char *attention = width > 0 ? json_in_str(item, "attention", NULL) : NULL;
    owned_buf time = BUF_INIT;
    datetime_put_local(json_object_get(item, "submitted_at"), width == 0 || width >= WIDE, &time);
    tabular_add(list, TEXT_PLAIN, "%s", json_in_str(item, "id", ""));
    add_verdict(list, item);
    if (attention)
        tabular_add(list, TEXT_ODD, "%s", attention);
    else
        tabular_add(list, TEXT_PLAIN, "%s", json_in_str(item, "status", ""));
    tabular_add(list, TEXT_PLAIN, "%s", buf_str(&time));
    tabular_add(list, TEXT_PLAIN, "%lld", (long long)json_in_int(item, "projects", 0));
    tabular_add(list, TEXT_PLAIN, "%lld", (long long)json_in_int(item, "modules", 0));
    add_mark(list, item);
    if (json_in_bool(item, "by_staff", true))
        tabular_add(list, TEXT_PLAIN, "%s", name);
    else
        tabular_add(list, TEXT_PLAIN, "[%s] %s", json_in_str(item, "owner", "?"), name);
    tabular_add(list, TEXT_DIM, "%s", json_in_str(item, "message", ""));
}

static void put_table(const json_t *items, struct buf *out)
{
    struct terminal terminal;
    terminal_init(&terminal, stdout);
    size_t width = verb_width();
    bool omits = width == 0 || !has_verdicts(items);
    const struct tabular_column columns[] = {
        {.title = "id", .min_width = 16},
        {.title = "verdict", .is_omitted = omits},
        {.title = "passed", .kind = TABULAR_NUMBER, .drop_rank = 3, .is_omitted = omits},
        {.title = "failed", .kind = TABULAR_NUMBER, .drop_rank = 4, .is_omitted = omits},
        {.title = "status", .min_width = 10},
        {.title = "submitted", .min_width = 19},
        {.title = "projects", .kind = TABULAR_NUMBER, .drop_rank = 2},
        {.title = "modules", .kind = TABULAR_NUMBER, .drop_rank = 1},
        {.title = "mark/20", .kind = TABULAR_NUMBER},
        {.title = "name", .kind = TABULAR_NAME},
        {.title = "", .kind = TABULAR_NOTE, .is_omitted = omits},
    };
    owned_tabular list = {.columns = columns, .column_count = countof(columns)};
    for (size_t i = 0; i < json_array_size(items); i++)
        add_item(&list, json_array_get(items, i), width);
    if (list.count > 0)
        tabular_put(&list, width, terminal.colour && !omits, out);
    else
        buf_puts(out, "no evaluations yet: start one with `testmesh run FOLDER`\n");
}

static void put_csv(const json_t *items, struct buf *out)
{
    static const char *const keys[] = {"id",      "status", "submitted_at", "projects",
                                       "modules", "nota",   "scale",        "name"};
    size_t i;
    json_t *item;
    text_csv_row(NULL, keys, countof(keys), out);
    json_array_foreach(items, i, item)
    {
        owned_buf mark = BUF_INIT; /* the column "nota" has the mark of the table */
        if (find_mark(item) != NULL)
            grade_put_short(grade_round(grade_from_real(json_number_value(find_mark(item)))), &mark);
        json_object_set_new(item, "nota", json_string(buf_str(&mark)));
        text_csv_row(item, keys, countof(keys), out);
    }
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)operands;
    (void)parts;
    const struct ls_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    if (http == NULL)
        return verb_fail(&err);
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation?limit=%lld&all=1", (long long)self->limit);
    if (self->status != NULL) {
        buf_puts(&path, "&status=");
        percent_encode(self->status, "", &path);
    }
    owned_json *list = client_get_json(http, buf_str(&path), &err);
    if (list == NULL)
        return verb_fail(&err);
    if (self->shared.json) {
        verb_print_json(list);
        return CLI_PASSED;
    }
    owned_buf out = BUF_INIT;
    const json_t *items = json_object_get(list, "items");
    if (self->shared.csv)
        put_csv(items, &out);
    else
        put_table(items, &out);
    verb_print(&out);
    return CLI_PASSED;
}

const struct cli_verb ls_verb = {.name = "ls",
                                 .summary = "List evaluations",
                                 .table = &table,
                                 .target_size = sizeof(struct ls_options),
                                 .without_node = TEMPORARY_NODE_READS,
                                 .run = run};
