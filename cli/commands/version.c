#include "cli/verb.h"

#include <stdio.h>

struct version_options {
    char unused;
};

static const struct opt_table table = {
    .program = "testmesh version",
    .usage = "",
    .examples = "\n",
    .about = "Prints the version of this program, its data format, protocol version and commit.",
};

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)options;
    (void)operands;
    fputs(parts->release ? parts->release : "testmesh " TESTMESH_VERSION "\n", stdout);
    return CLI_PASSED;
}

const struct cli_verb version_verb = {.name = "version",
                                      .summary = "Print the version",
                                      .table = &table,
                                      .target_size = sizeof(struct version_options),
                                      .run = run};
