/* python_installed: the interpreters that are installed on this machine, one for each minor
 * version.
 *
 * Candidates are the programs python3.N on PATH, then the newest releases in the folders of uv and
 * pyenv. Their names give the minor version, so only one interpreter of each version is started,
 * and all versions are probed at the same time. Blocking: for start-up. */
#ifndef ENV_PYTHON_INSTALLED_H
#define ENV_PYTHON_INSTALLED_H

#include "proto/base/buf.h"
#include "runner/env/python.h"

/* Paths that no sandbox may see, in addition to the home folder. Each may be NULL. Borrowed. */
struct python_private {
    const char *data;
    const char *key_file;
    const char *token_file;
};

/* Returns whether a sandbox with this interpreter would see a private path. If so, appends the
 * reason to `why`, without a line end. */
bool python_exposes(const struct python *self, const struct python_private *paths, struct buf *why);

/* Returns whether the interpreter is in a folder that each sandbox covers with one of its own, such
 * as /tmp. If so, appends the reason to `why`, without a line end. */
bool python_is_covered(const struct python *self, struct buf *why);

/* Extends `*all` (owned, `*count` entries), which holds the default interpreter alone, by the other
 * minor versions, newest first. The default stays first unless it exposes a private path or is
 * covered; `*count` may then become 0. `needs_pip`: environments are built without uv. Appends one
 * line to `skipped` for each interpreter that is left out, with the reason. */
void python_add_installed(struct python **all, size_t *count, const struct python_private *paths,
                          bool needs_pip, struct buf *skipped);

/* For `doctor`: appends the versions that a node without --python would use to `found`, separated
 * by commas, and the lines of python_add_installed() to `skipped`. */
void python_list_installed(const char *data, const char *key_file, const char *token_file,
                           bool needs_pip, struct buf *found, struct buf *skipped);

#endif
