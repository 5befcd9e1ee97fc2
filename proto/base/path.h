/* path: lexical operations on file paths. They never access the file system, and so do not see
 * symbolic links. */
#ifndef BASE_PATH_H
#define BASE_PATH_H

/* Returns whether `path` is relative and stays below its starting folder: no component is empty,
 * "." or "..". */
bool path_is_below(const char *path);

/* Returns whether `path` equals `prefix`, or lies in the folder `prefix`. Both must satisfy
 * path_is_below(). */
bool path_is_in(const char *path, const char *prefix);

/* Returns the part of `path` after its last slash, or all of it if it has none. Borrowed. */
const char *path_base_name(const char *path);

#endif
