/* tree: remembers for which commit (its tree of files) each git project was prepared on this node.
 *
 * Two successive leaders may clone different commits of one repository, and the modules of one
 * commit must not run in the files of the other. The mesh checks that here whenever a preparation
 * (a "chore") or a module starts. Uploaded projects never change, and are not tracked. */
#ifndef NODE_MESH_TREE_H
#define NODE_MESH_TREE_H

#include "node/mesh/state.h"

/* Records that a preparation begins for the project's current tree. */
void tree_begins(struct mesh *self, const struct doc *doc, const struct work *chore);

/* Returns whether the preparation's tree has been replaced, or `plan`, its outcome, belongs to
 * another tree. `plan` may be NULL. */
bool tree_is_old(const struct mesh *self, const struct work *chore, const struct doc_plan *plan);
void tree_ended(struct mesh *self, const struct work *chore, enum work_end end);

/* Returns whether the module's project is prepared for another tree than its plan names. */
bool tree_is_other(const struct mesh *self, const struct work *module);

/* Call when the commit of project `p` has changed. Invalidates a preparation of another tree. */
void tree_changed(struct mesh *self, const struct doc *doc, uint32_t p);
/* Frees the records of an evaluation, or all records if `eval` is 0. */
void tree_forget(struct mesh *self, uint64_t eval);

#endif
