/* moves: finds the people who change groups between two rosters of one assignment, for the list of
 * changed marks. Each student or group has one hand-in link and one mark, so a person who moves to
 * another link can get another mark although no attempt changes. Pure. */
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
