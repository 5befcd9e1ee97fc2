/* exec: runs a script at a node, for the verbs that do. */
#ifndef CLI_EXEC_H
#define CLI_EXEC_H

#include "cli/verb.h"
#include "proto/base/buf.h"

struct exec_options {
    struct verb_shared shared;
    char *out; /* where the files go that it writes; NULL: nowhere */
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

/* Sends `source` with what is on our standard input and `args`, prints what it prints, and returns
 * the exit code: CLI_PASSED, CLI_FAILED, or that of an error. */
int exec_source(const struct exec_options *options, const struct buf *source,
                const struct opt_list *operands);

#endif
