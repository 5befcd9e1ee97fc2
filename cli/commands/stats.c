/* stats: prints GET /stats, once or whenever it changes. */
#include "cli/client.h"
#include "cli/tabular.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <string.h>
#include <unistd.h>

#define CLEAR_SCREEN "\x1b[H\x1b[2J"
#define WATCH_S      1

struct stats_options {
    struct verb_shared shared;
    bool watches;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct stats_options),
    {.flag = "watch",
     .short_flag = 'w',
     .type = OPT_BOOL,
     .help = "Print each change until Ctrl-C",
     .offset = offsetof(struct stats_options, watches)},
    VERB_JSON_ROW(struct stats_options, "Print the statistics as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh stats",
    .usage = "[options]",
    .examples = "\n"
                "--watch\n",
    .about = "Shows the load and the totals of the mesh and of each node. A dash is an unknown "
             "value.",
    .rows = rows,
    .row_count = countof(rows),
};

/* Appends a line such as "load: running 3, slots 8". */
static void put_counts(const json_t *stats, const char *part, struct buf *out)
{
    const char *key, *separator = ": ";
    json_t *count, *counts = json_object_get(stats, part);
    buf_puts(out, part);
    json_object_foreach(counts, key, count)
    {
        buf_puts(out, separator);
        text_safe(key, strlen(key), out);
        if (json_is_integer(count))
            buf_printf(out, " %" JSON_INTEGER_FORMAT, json_integer_value(count));
        else
            buf_puts(out, " -");
        separator = ", ";
    }
    buf_putc(out, '\n');
}

/* The titles are the keys of the JSON. */
static void add_nodes(struct tabular *list, const json_t *nodes, enum text_style style)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        for (size_t k = 0; k < list->column_count; k++) {
            const struct tabular_column *column = &list->columns[k];
            if (column->kind == TABULAR_NUMBER)
                tabular_add_count(list, json_object_get(node, column->title));
            else
                tabular_add(list, style, "%s", json_in_str(node, column->title, "-"));
        }
    }
}

static void print_stats(const json_t *stats, const struct stats_options *options)
{
    static const struct tabular_column columns[] = {
        {.title = "name", .kind = TABULAR_NAME},
        {.title = "state"},
        {.title = "running", .kind = TABULAR_NUMBER},
        {.title = "slots", .kind = TABULAR_NUMBER},
        {.title = "modules", .kind = TABULAR_NUMBER, .drop_rank = 2},
        {.title = "passed", .kind = TABULAR_NUMBER},
        {.title = "failed", .kind = TABULAR_NUMBER},
        {.title = "address", .drop_rank = 1},
    };
    owned_tabular list = {.columns = columns, .column_count = countof(columns)};
    owned_buf out = BUF_INIT;
    struct terminal terminal;
    if (options->shared.json) {
        verb_print_json(stats);
        return;
    }
    terminal_init(&terminal, stdout);
    if (options->watches)
        buf_puts(&out, terminal.live ? CLEAR_SCREEN : "\n");
    add_nodes(&list, json_object_get(stats, "nodes"), TEXT_PLAIN);
    add_nodes(&list, json_object_get(stats, "down"), TEXT_BAD);
    tabular_put(&list, terminal_width(&terminal), terminal.colour, &out);
    put_counts(stats, "all", &out); /* last, so that they stay on the screen of a large mesh */
    put_counts(stats, "load", &out);
    verb_print(&out);
}

/* The table does not need the ids of all evaluations, which grow to megabytes. */
static json_t *get_stats(struct http_client *http, const struct stats_options *options,
                         struct err *err)
{
    return client_get_json(http, options->shared.json ? "/stats" : "/stats?ids=0", err);
}

/* Prints the statistics if they differ from `*shown`, which is owned, or NULL during an outage. */
static void print_change(struct http_client *http, json_t **shown,
                         const struct stats_options *options)
{
    struct err err = ERR_INIT;
    json_t *stats = get_stats(http, options, &err);
    if (stats == NULL && *shown != NULL)
        (void)verb_fail(&err);
    if (stats != NULL && !json_equal(stats, *shown))
        print_stats(stats, options);
    json_decref(*shown);
    *shown = stats;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)operands;
    (void)parts;
    const struct stats_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = http_open(self->shared.node, &err);
    owned_json *stats = http != NULL ? get_stats(http, self, &err) : NULL;
    if (stats == NULL)
        return verb_fail(&err);
    print_stats(stats, self);
    while (self->watches && sleep(WATCH_S) == 0)
        print_change(http, &stats, self);
    return CLI_PASSED;
}

const struct cli_verb stats_verb = {.name = "stats",
                                    .summary = "Show the load and the totals of the mesh",
                                    .table = &table,
                                    .target_size = sizeof(struct stats_options),
                                    .run = run};
