/* duplicates: finds the hand-ins that the mesh has accepted more than once. After a fault, a retry
 * may get an evaluation of its own, with a later time of arrival. Such copies have the same student
 * and `marking.request`, and are one attempt. The earliest copy that has files stands for it. Pure.
 */
#ifndef NODE_APPS_ASSIGNMENTS_DUPLICATES_H
#define NODE_APPS_ASSIGNMENTS_DUPLICATES_H

#include "node/score/marking.h"

/* A copy that does not stand for its attempt. */
struct duplicate {
    struct doc_hand_in hand_in;
    uint64_t attempt_ms; /* `at_ms` of the copy that does */
};

struct duplicates {
    struct duplicate *items; /* owned (free); sorted by student and `at_ms` */
    size_t count;
};

/* Fills `out`, and removes all runs of those copies from `runs`. The other runs keep their order.
 * Returns how many are left. */
size_t duplicates_remove(struct duplicates *out, struct marking *runs, size_t count);

/* Returns the `at_ms` of the attempt to which a hand-in belongs: its own, unless it is a duplicate.
 */
uint64_t duplicates_resolve(const struct duplicates *self, const struct doc_hand_in *hand_in);

/* Returns the next duplicate of the attempt `attempt` after `previous`, or the first for NULL.
 * Returns NULL at the end. */
const struct duplicate *duplicates_next(const struct duplicates *self,
                                        const struct doc_hand_in *attempt,
                                        const struct duplicate *previous);

#endif
