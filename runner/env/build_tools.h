/* build_tools: finds out whether this machine can compile extension modules, which takes the C and
 * C++ compilers and the headers of the interpreter. Only files are examined, never the output of a
 * build, which a project can forge. Each call looks at the disk again. */
#ifndef ENV_BUILD_TOOLS_H
#define ENV_BUILD_TOOLS_H

#include "runner/env/python.h"

/* Returns the tools that any of the `count` interpreters lacks, with their Debian packages, as in
 * "the compiler gcc (package gcc), the headers of Python 3.11.2 (package python3-dev)". Returns
 * owned; NULL if nothing is missing. */
char *build_tools_find_missing(const struct python *pythons, size_t count);

/* For `doctor`: the same for the interpreter `name`, or for all that a node finds if it is NULL.
 * Blocks while it starts them. */
char *build_tools_check(const char *name);

#endif
