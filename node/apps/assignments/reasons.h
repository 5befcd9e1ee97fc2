/* reasons: explains to the staff why an edit changes a student's automatic mark. It compares the
 * student's row in two ledgers (tables of attempts), from before and after the edit. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_REASONS_H
#define NODE_APPS_ASSIGNMENTS_REASONS_H

#include "node/apps/assignments/ledger.h"

struct reasons_side {
    const struct ledger *ledger;
    const struct ledger_row *row; /* an empty one if the roster lacks the student */
};

/* Appends sentences, each with a space before it. Appends nothing if both sides must give the same
 * mark, whatever the results of their pending runs. */
void reasons_put(struct reasons_side before, struct reasons_side after, struct buf *out);

/* Counts the attempts that were permitted, and are now refused for being late. */
size_t reasons_count_refused(struct reasons_side before, struct reasons_side after);

#endif
