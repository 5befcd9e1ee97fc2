/* path: what a path says by its text alone; nothing here looks at a disk. */
#ifndef BASE_PATH_H
#define BASE_PATH_H

#include <stdbool.h>

/* Does a relative path lead to something below its folder? It has no part that is empty, "." or
 * "..". */
bool path_is_below(const char *path);

/* Is `path` the file or folder `place`, or in it? Both are as path_is_below() wants them. */
bool path_is_in(const char *path, const char *prefix);

/* Returns the part of `path` after its last slash, or all of it if it has none. Borrowed. */
const char *path_base_name(const char *path);

#endif
