/* authorities: joins the certificates of certificate authorities into one PEM bundle for outgoing
 * TLS connections. A bundle given to uv, pip or libcurl replaces the machine's, so the operator's
 * additional authorities must be merged with that. The functions read files and block. */
#ifndef EGRESS_AUTHORITIES_H
#define EGRESS_AUTHORITIES_H

#include "proto/base/buf.h"

/* Appends the certificates that `bundle` lacks, and never a private key. `path` is a PEM file, or
 * a folder of such files. Returns false if it has no readable certificate. */
bool authorities_add(struct buf *bundle, const char *path);

/* Appends the certificates of the machine's own bundle, if there is one. */
void authorities_add_machine(struct buf *bundle);

#endif
