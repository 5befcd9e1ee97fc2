/* unit_name: the name of a project's folder in data/cache. Pure. */
#ifndef NODE_PREPARE_UNIT_NAME_H
#define NODE_PREPARE_UNIT_NAME_H

#include "node/doc/doc.h"

/* `overlay` is NULL for the project's files alone. `grading` may be NULL. */
struct hash unit_name(const struct hash *tree, const struct hash *overlay,
                      const struct doc_grading *grading);

#endif
