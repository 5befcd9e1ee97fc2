/* files: what a script left in its folder. */
#ifndef NODE_APPS_SCRIPTS_FILES_H
#define NODE_APPS_SCRIPTS_FILES_H

#include "proto/base/buf.h"

#include <stddef.h>
#include <stdint.h>

#define FILES_MAX       64
#define FILES_BYTES_MAX ((size_t)4 << 20) /* all together */

struct file {
    char *name; /* owned; below the folder, '/' separated; any bytes but zero */
    struct buf content;
};

struct files {
    struct file *list; /* owned */
    size_t count;
    uint32_t left_out; /* more there were, or larger ones, or they cannot be read */
};

/* Reads the regular files below `folder` (a descriptor; -1: none) by their names; `excluded` is
 * left out, a name in the folder itself, and so is byte code. Follows no link. Nobody else must
 * have the folder any more. */
void files_read(struct files *self, int folder, const char *excluded);
void files_fini(struct files *self);

#endif
