/* indexes: the additional package indexes that the operator allows with --allow-index. No I/O.
 *
 * A build uses such an index only if the project names it. list_policy_apply() then adds a line
 * "--index URL" to the requirements, and env_acquire() removes it again. The URL becomes part of
 * the environment's cache key, and reaches uv in a configuration file. */
#ifndef ENV_INDEXES_H
#define ENV_INDEXES_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/opt.h"

#define INDEXES_LINE   "--index "
#define INDEXES_PUBLIC "https://pypi.org/simple"

/* In all functions, `allowed` is the operator's list of URLs; NULL is an empty list. */

/* Validates the operator's list. Errors: ERR_INVALID for a URL that is not http(s), or has a user,
 * a query or a percent escape. */
int indexes_check(const struct opt_list *allowed, struct err *err) ERR_CHECKED;

/* Whether `url`, which may be any text, is an allowed one or lies below it. */
bool indexes_allow(const struct opt_list *allowed, const char *url);

/* Appends the allowed URLs of the index lines of `text` to `urls`, once each and one on each line,
 * and all other lines to `rest`. */
void indexes_split(const struct opt_list *allowed, const char *text, struct buf *urls,
                   struct buf *rest);

/* Whether the first URL of a text has a user. A 403 from such an index refuses its password. From
 * any other additional index it means "not found", as on object stores. */
bool indexes_has_user(const char *url);

/* Appends the tables of a uv.toml for `urls`, which are separated by whitespace. */
void indexes_put_uv(const char *urls, struct buf *out);

#endif
