/* The command `testmesh eval`, which runs Python code from the command line in a node's sandbox. It
 * shares its options and its implementation with `testmesh exec`. */
#include "cli/commands/exec.h"
#include "proto/base/mem.h"

static const struct opt_row rows[] = {EXEC_ROWS};

static const struct opt_table table = {
    .program = "testmesh eval",
    .usage = "[options] CODE [ARGUMENT…]",
    .examples = "'print(2 ** 100)'\n",
    .about = "Runs a line of Python in the sandbox of a node, as `testmesh exec` runs a file.",
    .ends_at_operand = true,
    .rows = rows,
    .row_count = countof(rows),
};

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    owned_buf source = BUF_INIT;
    buf_puts(&source, operands->items[0]);
    return exec_source(options, &source, operands);
}

const struct cli_verb eval_verb = {.name = "eval",
                                   .summary = "Run a line of Python",
                                   .table = &table,
                                   .target_size = sizeof(struct exec_options),
                                   .operands_min = 1,
                                   .operands_max = 1000,
                                   .run = run};
