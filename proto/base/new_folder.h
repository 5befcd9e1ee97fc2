/* new_folder: creates the data folder of a node, and removes it again if the node cannot start. */
#ifndef BASE_NEW_FOLDER_H
#define BASE_NEW_FOLDER_H

#include "proto/base/opt.h"

#include <sys/types.h>

/* A running node holds a flock() on this file in its data folder. */
#define DATA_LOCK_FILE "LOCK"

struct new_folder {
    struct opt_list created; /* the folders that did not exist, the outermost first */
    bool owns_content;       /* the data folder is the last of them; the caller may clear this */
};

/* Creates `path` and its missing parents. It reports no error, since the first use of the folder
 * then fails too. */
void new_folder_make(struct new_folder *out, const char *path, mode_t mode);

/* Removes the created folders that are empty. With `owns_content`, it first deletes the data
 * folder's content, unless a node is using it. Folders that existed before are never changed. */
void new_folder_undo(const struct new_folder *self);

void new_folder_fini(struct new_folder *self);

#endif
