/* names: validates the branch, tag and folder names in repository URLs. No I/O. */
#ifndef GIT_NAMES_H
#define GIT_NAMES_H

#include <stddef.h>

#define GIT_BRANCH_MAX 255 /* bytes */

/* Whether this is a branch's name that git allows (git-check-ref-format(1)). */
bool git_branch_is_valid(const char *name);

/* Whether `path` is empty or a relative path such as "a/b", without control characters and without
 * segments that are empty, "." or "..". */
bool git_folder_is_valid(const char *path);

/* Whether `name` can be a branch followed by a folder, as in "main/hw1": it is a valid path, and
 * its first segment is a valid branch name. */
bool git_name_is_valid(const char *name);

/* Returns the number of hexadecimal digits at the start of `text`. */
size_t git_count_hex(const char *text);

#endif
