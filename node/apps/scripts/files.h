/* files: collects the files that a script has written, for the response of POST /execute. */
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
    uint32_t left_out; /* the entries that exceeded a limit or could not be read */
};

/* Reads the regular files below the descriptor `folder` (-1 for none), in order of name. Skips the
 * top-level name `excluded`, bytecode and symbolic links. No other process may still use the
 * folder. */
void files_read(struct files *self, int folder, const char *excluded);
void files_fini(struct files *self);

#endif
