/* troubles: messages that tell students and staff why an attempt has no mark. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_TROUBLES_H
#define NODE_APPS_ASSIGNMENTS_TROUBLES_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"

#define TROUBLES_LOST_TESTS                                                                        \
    "This node has lost the tests of the assignment; restore them or upload them again"

/* Says whose fault it is, and what the student can do. Static; NULL if nothing is wrong. */
const char *troubles_of_attempt(const struct ledger_attempt *attempt);

/* Adds a warning to `out` for each kind of trouble that the staff must know of. */
void troubles_of_class(const struct ledger *ledger, struct opt_list *out);

/* Adds the warnings of gaps.h, and names the lost parts of the assignment for the staff. */
void troubles_of_node(const struct ledger *ledger, struct gap_causes causes, struct opt_list *out);

/* Warns if the member at the address `older` cannot apply the assignment's rules. NULL: all can. */
void troubles_of_release(const struct ledger *ledger, const char *older, struct opt_list *out);

#endif
