/* no_mark_text: the messages that tell a student why an attempt has no mark, and the warnings that
 * tell the staff why marks are missing or doubtful. They appear in an assignment's JSON. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_NO_MARK_TEXT_H
#define NODE_APPS_ASSIGNMENTS_NO_MARK_TEXT_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"

#define NO_MARK_TEXT_LOST_TESTS                                                                    \
    "This node has lost the tests of the assignment; restore them or upload them again"

/* Says whose fault it is, and what the student can do. Static; NULL if nothing is wrong. */
const char *no_mark_text_of_attempt(const struct ledger_attempt *attempt);

/* Adds a warning to `out` for each kind of trouble that the staff must know of. */
void no_mark_text_of_class(const struct ledger *ledger, struct opt_list *out);

/* Adds warnings about lost or stale data, and names the attempts and tests that this node has
 * lost. */
void no_mark_text_of_node(const struct ledger *ledger, struct gap_causes causes,
                          struct opt_list *out);

/* Returns a static warning if an older release has stored the tests, or NULL. `check` is the
 * evaluation that holds them, and may be NULL. */
const char *no_mark_text_of_tests(const struct doc *check);

#endif
