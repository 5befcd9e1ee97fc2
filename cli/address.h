/* address: normalises the value of --node before a command runs. Users may type the address of a
 * node, or paste the link to a web page of an evaluation. Does no I/O. */
#ifndef CLI_ADDRESS_H
#define CLI_ADDRESS_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

/* Parses `text`, a comma-separated list of addresses, and appends the list to `nodes`. The part of
 * a pasted link that names an evaluation or an assignment is removed, and the first such id is
 * appended to `id`, which must be empty. Errors: ERR_INVALID for a bare number, "auto" and
 * "logical", which are values of pytest-xdist's -n. */
int address_read(const char *text, struct buf *nodes, struct buf *id, struct err *err) ERR_CHECKED;

#endif
