/* private: checks the owner and mode of a file with keys or tokens before it is read. */
#ifndef BASE_PRIVATE_H
#define BASE_PRIVATE_H

#include <sys/stat.h>

/* The end of a message about a file that is not private. */
#define PRIVATE_HINT_FOR_SECRETS "(for a Kubernetes Secret, set defaultMode: 0440 and an fsGroup)"

/* True if only the file's owner has access to it, or if root has handed it to `user`, who is not
 * root, through a group that may only read. Kubernetes mounts a Secret in the second way. */
static inline bool private_to(const struct stat *file, uid_t user)
{
    mode_t allowed = file->st_uid == 0 && user != 0 ? S_IRGRP : 0;
    return (file->st_mode & (S_IRWXG | S_IRWXO) & ~allowed) == 0;
}

#endif
