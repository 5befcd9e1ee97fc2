/* orphans: lets a program that is about to exit wait for the descendants of its children.
 *
 * The processes of a jail end some time after the child that stands for it. Until then they use the
 * folders that they have mounted. */
#ifndef RUNNER_CHILD_ORPHANS_H
#define RUNNER_CHILD_ORPHANS_H

#include <stdint.h>

/* From now on, a descendant that loses its parent becomes a child of this process. Call it before
 * the children are killed. */
void orphans_adopt(void);

/* Blocks until this process has no child, or `limit_ms` are over. It kills nothing, and reaps every
 * child that ends, so no `struct child` may be in use. Ends the adoption. */
void orphans_await(uint64_t limit_ms);

#endif
