/* graph: says which packages of an environment supply a module, and which packages they need. Pure.
 *
 * The graph is a text with a line for each edge. It holds only checked names:
 *
 *     .yaml pyyaml          the package supplies this top-level module
 *     flask werkzeug        the first package needs the second, apart from its extras */
#ifndef ENV_GRAPH_H
#define ENV_GRAPH_H

#include "proto/base/buf.h"

#define GRAPH_MAX_BYTES ((size_t)256 << 10) /* Further edges are left out. */

/* Appends the edges of the package `name`, which is normalised. `metadata` and `record` are the
 * untrusted texts of the files METADATA and RECORD in its .dist-info folder. */
void graph_put_package(const char *name, const char *metadata, const char *record,
                       struct buf *graph);

/* Appends a line for each package that supplies one of the lines `modules`. */
void graph_put_suppliers(const char *graph, const char *modules, struct buf *packages);

/* Extends the lines `packages` by all packages that they need, directly or not. It does not follow
 * the needs of a package that the requirements `ends` name. */
void graph_follow(const char *graph, const char *ends, struct buf *packages);

#endif
