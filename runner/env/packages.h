/* packages: lists the packages of an installed environment, as requirements that would install the
 * same versions again. */
#ifndef ENV_PACKAGES_H
#define ENV_PACKAGES_H

#include "proto/base/buf.h"
#include "runner/env/env.h"

/* Appends a comment with the Python version, and then "name==version" lines sorted by name. Appends
 * nothing if site-packages cannot be read. */
void packages_list(const struct env *env, struct buf *out);

/* Like packages_list(), but with normalised lines (requirements.h) and without the comment. */
void packages_list_pins(const struct env *env, struct buf *out);

/* Appends the environment's graph (graph.h). Blocks while it reads at most 16 MiB, so ask
 * env_store_read_graph(), which keeps the result. */
void packages_list_graph(const struct env *env, struct buf *out);

/* Appends "name==version" for a folder name such as "six-1.16.0.dist-info", and nothing for any
 * other name. No I/O. */
void packages_put(const char *folder, struct buf *out);

/* Appends a line with each PACKAGE of the lines "PACKAGE MODULE…" whose modules `env` has already.
 * Accepts any text. Blocks for some calls of stat(). */
void packages_list_needless(const struct env *env, const char *supplies, struct buf *out);

#endif
