/* unit_name: computes the name of a unit, the folder in data/cache that holds a project's unpacked
 * files and everything derived from them. Preparation uses it to find the folder, and the garbage
 * collector to tell which folders are needed. Pure. */
#ifndef NODE_PREPARE_UNIT_NAME_H
#define NODE_PREPARE_UNIT_NAME_H

#include "node/doc/doc.h"

/* `tree` is the hash of the project's files. `overlay` is the hash of the instructor's tests, or
 * NULL for the project's files alone. `grading` may be NULL. */
struct hash unit_name(const struct hash *tree, const struct hash *overlay,
                      const struct doc_grading *grading);

#endif
