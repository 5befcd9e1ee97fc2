/* authorities: joins certificate authorities into one PEM bundle. uv, pip and libcurl take a
 * bundle instead of the machine's, but the operator's authorities are additional. Reads files. */
#ifndef EGRESS_AUTHORITIES_H
#define EGRESS_AUTHORITIES_H

#include "proto/base/buf.h"

#include <stdbool.h>

/* Appends the certificates that `bundle` lacks, and never a private key. `path` is a PEM file, or
 * a folder of such files. Returns false if it has no readable certificate. */
bool authorities_add(struct buf *bundle, const char *path);

/* The same for the machine's bundle, if there is one. */
void authorities_add_machine(struct buf *bundle);

#endif
