/* packages: what an environment holds, as a list that installs the same again. */
#ifndef ENV_PACKAGES_H
#define ENV_PACKAGES_H

#include "proto/base/buf.h"
#include "runner/env/env.h"

/* Appends "name==version" lines in order of names, below a comment with the version of Python.
 * Reads one folder; nothing where that fails. */
void packages_list(const struct env *env, struct buf *out);

/* The same in the plain form of requirements.h, without the comment. */
void packages_list_pins(const struct env *env, struct buf *out);

/* Appends the line of a package whose metadata are in a folder of this name; nothing for any other
 * name. Pure. */
void packages_put(const char *folder, struct buf *out);

#endif
