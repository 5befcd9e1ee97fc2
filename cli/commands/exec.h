/* exec: runs a Python script in a node's sandbox. These options and this function are shared by
 * `testmesh exec` and `testmesh eval`. */
#ifndef CLI_COMMANDS_EXEC_H
#define CLI_COMMANDS_EXEC_H

#include "cli/verb.h"
#include "proto/base/buf.h"

struct exec_options {
    struct verb_shared shared;
    char *out; /* the folder for the files that the script writes; NULL discards them */
    uint64_t limit_ms;
};

#define EXEC_ROWS                                                                                  \
    VERB_NODE_ROW(struct exec_options),                                                            \
        {.flag = "out",                                                                            \
         .short_flag = 'o',                                                                        \
         .type = OPT_STRING,                                                                       \
         .metavar = "FOLDER",                                                                      \
         .help = "Folder for the files that the script writes",                                    \
         .offset = offsetof(struct exec_options, out)},                                            \
        {.flag = "time-limit",                                                                     \
         .type = OPT_DURATION,                                                                     \
         .fallback = "10s",                                                                        \
         .min = 100,                                                                               \
         .max = 60000,                                                                             \
         .help = "Time limit of the script",                                                       \
         .offset = offsetof(struct exec_options, limit_ms)},                                       \
        VERB_JSON_ROW(struct exec_options, "Print the result as JSON")

/* Runs `source` on a node with this process's standard input, and prints its output. The operands
 * after the first become its arguments. Returns CLI_PASSED, CLI_FAILED, or the exit code for an
 * error. */
int exec_source(const struct exec_options *options, const struct buf *source,
                const struct opt_list *operands);

#endif
