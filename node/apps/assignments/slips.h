/* slips: finds the edits of an assignment that would let a student see or change too much. They are
 * refused unless the request is forced. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_SLIPS_H
#define NODE_APPS_ASSIGNMENTS_SLIPS_H

#include "node/apps/assignments/edits.h"

/* Checks the edit that turns `before` into `after`. Errors: ERR_CONFLICT slip, if it publishes
 * hidden tests to a student who can still hand in at `now_ms`, or takes a student out of a group.
 */
int slips_check(const struct ledger *before, const struct ledger *after, uint64_t now_ms,
                struct err *err) ERR_CHECKED;

/* Completes a forced edit of `doc`: each group that loses a member gets a new link, and the notes
 * say who needs one. */
void slips_replace_links(const struct assignment *before, const struct assignment *after,
                         const struct doc *doc, struct edits *edits);

#endif
