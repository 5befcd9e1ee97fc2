/* address: the value of --node, as people type or paste it. Pure. */
#ifndef CLI_ADDRESS_H
#define CLI_ADDRESS_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

/* `text` is one or more addresses with commas between them. Appends them to `nodes`, each without
 * the part of a pasted link that names an evaluation or an assignment; appends the first such id to
 * `id`, which is empty before. Errors: ERR_INVALID for a bare number, and for the other values of
 * pytest-xdist's -n. */
int address_read(const char *text, struct buf *nodes, struct buf *id, struct err *err) ERR_CHECKED;

#endif
