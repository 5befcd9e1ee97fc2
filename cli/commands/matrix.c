/* The command `testmesh matrix`, which prints the outcome of every test in every project as a table
 * of letters (a grid), followed by the failures that projects share. */
#include "cli/client.h"
#include "cli/grid.h"
#include "cli/labels.h"
#include "cli/resolve.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdio.h>

struct matrix_options {
    struct verb_shared shared;
    bool all;
    bool failures;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct matrix_options),
    {.flag = "all",
     .short_flag = 'a',
     .type = OPT_BOOL,
     .help = "With more than 100 tests: also those that nobody fails",
     .offset = offsetof(struct matrix_options, all)},
    {.flag = "failures",
     .short_flag = 'f',
     .type = OPT_BOOL,
     .help = "Only the failures, equal ones together",
     .offset = offsetof(struct matrix_options, failures)},
    VERB_JSON_ROW(struct matrix_options, "Print the matrix as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh matrix",
    .usage = "[options] [ID | NAME]",
    .examples = "week-3\n",
    .about = "Shows which project fails which test, how many fail each, and what they have in "
             "common. Letters are pytest's: `.` passed, `F` failed, `E` error, `s` skipped, `x` "
             "expected failure, `X` unexpected success; `p` stands for partial credit, `+` for "
             "extra points and `-` for no result.",
    .rows = rows,
    .row_count = countof(rows),
};

static void print_matrix(const struct grid *grid, const struct matrix_options *options)
{
    struct terminal terminal;
    owned_buf out = BUF_INIT;
    terminal_init(&terminal, stdout);
    size_t width = terminal_width(&terminal);
    if (!options->failures && grid->test_count > 0)
        grid_put_letters(grid, options->all, width, terminal.colour, &out);
    if (grid->failure_count > 0) {
        buf_puts(&out, options->failures ? "" : "\nFailures:\n");
        grid_put_failures(grid, SIZE_MAX, width, terminal.colour, &out);
    } else {
        buf_puts(&out, grid->test_count > 0 ? "no test failed\n" : "no test has ended\n");
    }
    verb_say(&out);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct matrix_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    owned_buf answer = BUF_INIT;
    owned_grid grid = {0};
    owned_mem char *id = resolve_evaluation(http, &self->shared, opt_list_at(operands, 0), &err);
    if (id == NULL || client_get_grid(http, id, &grid, &answer, &err) != 0)
        return verb_fail(&err);
    if (self->shared.json) {
        verb_print(&answer);
    } else {
        owned_mem char *path = mem_printf("/evaluation/%s", id);
        owned_json *document = client_get_json(http, path, &err);
        if (document == NULL)
            return verb_fail(&err);
        owned_json *labels = labels_new(json_object_get(document, "projects"));
        grid.labels = labels;
        print_matrix(&grid, self);
    }
    if (grid.waiting > 0)
        fprintf(stderr,
                "testmesh: the tests of %zu module%s are missing: no reachable node has them\n",
                grid.waiting, grid.waiting == 1 ? "" : "s");
    return CLI_PASSED;
}

const struct cli_verb matrix_verb = {.name = "matrix",
                                     .summary = "Show which project fails which test",
                                     .table = &table,
                                     .target_size = sizeof(struct matrix_options),
                                     .operands_max = 1,
                                     .without_node = TEMPORARY_NODE_READS,
                                     .run = run};
