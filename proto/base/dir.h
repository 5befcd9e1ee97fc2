/* dir: a loop over the entries of a folder, which is closed at the end of the scope.
 *
 *     owned_dir DIR *dir = opendir(path);
 *     for (const char *name; (name = dir_next_name(dir));)
 *         ...
 */
#ifndef BASE_DIR_H
#define BASE_DIR_H

#include <dirent.h>
#include <string.h>

static inline void dir_close_at(DIR **dir)
{
    if (*dir)
        (void)closedir(*dir);
    *dir = NULL;
}

#define owned_dir __attribute__((cleanup(dir_close_at)))

/* Returns the next name other than "." and "..", which is valid until the next call. Returns NULL
 * at the end, after a read error (which sets errno), and if `dir` is NULL. */
static inline const char *dir_next_name(DIR *dir)
{
    for (const struct dirent *entry; dir && (entry = readdir(dir));)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            return entry->d_name;
    return NULL;
}

#endif
