/* secrets: the variables of `--env NAME[=VALUE]`, as the form field `env` has them. */
#ifndef CLI_SECRETS_H
#define CLI_SECRETS_H

#include "cli/http.h"
#include "proto/base/opt.h"

#define SECRETS_ROW(options)                                                                       \
    {                                                                                              \
        .flag = "env", .type = OPT_LIST, .metavar = "NAME[=VALUE]",                                \
        .help = "A secret environment variable for the tests; without a value, that of this "      \
                "shell",                                                                           \
        .offset = offsetof(options, env)                                                           \
    }

/* Appends the JSON, or nothing for an empty list, and warns on standard error if it would travel to
 * `http` in plain text. Errors: ERR_INVALID for a name that is not set here. */
int secrets_put(const struct opt_list *variables, const struct http_client *http, struct buf *out,
                struct err *err) ERR_CHECKED;

#endif
