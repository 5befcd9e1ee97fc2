/* moves: the people who join or leave a link between two rosters of one assignment. Such a person's
 * mark can change although no row of the ledger does. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_MOVES_H
#define NODE_APPS_ASSIGNMENTS_MOVES_H

#include "node/apps/assignments/assignment.h"

/* Borrows from the two assignments. */
struct move {
    const char *name;
    const struct assignee *from; /* before; NULL: the person is new */
    const struct assignee *to;   /* afterwards; NULL: the person has no link left */
    bool leaves;                 /* else the person keeps the link of `from`, too */
};

/* Returns an owned array: for each student of `after`, the same student of `before`, or NULL. */
const struct assignee **moves_origins(const struct assignment *before,
                                      const struct assignment *after);

/* Returns an owned array. A new person with a new link has not moved. */
struct move *moves_find(const struct assignment *before, const struct assignment *after,
                        size_t *count);

#endif
