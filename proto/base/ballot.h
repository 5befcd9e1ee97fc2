/* ballot: identifies the term of an evaluation's leader, as a ballot number does in Paxos. If two
 * nodes claim to lead, the larger epoch wins, then the larger node id. Epoch 0 means that there is
 * no leader. */
#ifndef PROTO_BASE_BALLOT_H
#define PROTO_BASE_BALLOT_H

#include <stdint.h>

struct ballot {
    uint32_t epoch;
    uint64_t owner; /* the leader's node id, shortened by id_node_short() */
};

/* Returns a negative number, 0 or a positive number if `a` is lower than, equal to or higher than
 * `b`. */
static inline int ballot_compare(struct ballot a, struct ballot b)
{
    if (a.epoch != b.epoch)
        return a.epoch < b.epoch ? -1 : 1;
    return (a.owner > b.owner) - (a.owner < b.owner);
}

#endif
