/* invariants: the conditions that the leadership machine (own.h) maintains between its steps.
 *
 * The simulator checks them after every step of a node, so that it reports a bug at the step that
 * causes it. The daemon does not link this code. Rules that span several nodes, such as "an
 * evaluation has one final result", are in tests/sim/. */
#ifndef NODE_OWN_INVARIANTS_H
#define NODE_OWN_INVARIANTS_H

#include "node/own/own.h"

/* Returns a static description of the first broken invariant, or NULL if all hold. The machine must
 * have received OWN_CHANGED for every change of a document. */
const char *own_find_violation(const struct own *self);

#endif
