/* secrets: turns the options `--env NAME[=VALUE]`, the secret environment variables for tests, into
 * the JSON object of an upload's form field "env". */
#ifndef CLI_SECRETS_H
#define CLI_SECRETS_H

#include "cli/http.h"
#include "proto/base/opt.h"

#define SECRETS_ROW(options)                                                                       \
    {.flag = "env",                                                                                \
     .type = OPT_LIST,                                                                             \
     .metavar = "NAME[=VALUE]",                                                                    \
     .help = "A secret environment variable for the tests; without a value, that of this "         \
             "shell",                                                                              \
     .offset = offsetof(options, env)}

/* Appends the JSON, or nothing for an empty list. Warns on standard error if `http` would send it
 * to another machine unencrypted. Errors: ERR_INVALID for a NAME without a value that is not set in
 * this process. */
int secrets_put(const struct opt_list *variables, const struct http_client *http, struct buf *out,
                struct err *err) ERR_CHECKED;

#endif
