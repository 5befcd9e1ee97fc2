/* treename: whether a name from a repository's tree may become a file's. */
#ifndef GIT_TREENAME_H
#define GIT_TREENAME_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stddef.h>

/* Whether a zip could have this name unchanged (name.h). `folder` is an acceptable path, or "". */
bool git_treename_is_acceptable(const char *folder, const char *name);

/* Appends an acceptable path that stands for any name in a remark: "docs/Icon%0D". */
void git_treename_show(const char *folder, const char *name, struct buf *out);

/* Whether one part is ".git" to some file system: in any letter case, "git~1", with blanks, dots or
 * a stream behind it (NTFS), with characters in it that are not there (HFS+). */
bool git_treename_is_dot_git(const char *part, size_t len);

#endif
