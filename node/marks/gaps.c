#include "node/marks/gaps.h"

#include <assert.h>

static const struct {
    const char *kind, *why;
} warnings[GAP_KINDS] = {
    [GAP_EVALUATION] = {"lost-evaluation",
                        "This node has lost a stored result, so a mark may be missing or come from "
                        "another attempt. Ask the operator to restore it."},
    [GAP_RECORDS] = {"lost-records",
                     "This node has lost stored records, so assignments, attempts or adjusted "
                     "marks may be missing. Ask the operator to restore them."},
    [GAP_STALE] = {"stale", "This node could not compare its data with the other nodes, so "
                            "assignments, attempts or adjusted marks may be missing."},
    [GAP_PEER] = {"lost-elsewhere", "Another node has lost stored data. If it had the only copy, "
                                    "attempts or adjusted marks may be missing."},
};

/* A loss of unknown content cannot belong to anything that was created after it was found. */
static struct gaps find_gaps(struct gap_causes causes, uint64_t assignment, uint64_t created_ms)
{
    struct gaps gaps = {.has[GAP_STALE] = causes.is_stale,
                        .has[GAP_PEER] = causes.has_peer_lost && assignment};
    for (size_t i = 0; i < causes.loss_count; i++) {
        const struct store_loss *loss = &causes.losses[i];
        bool may_belong = loss->assignment == LOSS_ANY_ASSIGNMENT ? created_ms <= loss->found_ms
                                                                  : loss->assignment == assignment;
        gaps.has[GAP_RECORDS] |= may_belong && loss->kind == LOSS_OF_RECORDS;
        gaps.has[GAP_EVALUATION] |= may_belong && loss->kind == LOSS_OF_EVALUATION && assignment;
    }
    return gaps;
}

struct gaps gaps_of_assignment(struct gap_causes causes, uint64_t id, uint64_t created_ms)
{
    assert(id != 0);
    return find_gaps(causes, id, created_ms);
}

/* A rerun shares the adjusted marks of its origin, whose age is unknown here. */
struct gaps gaps_of_evaluation(struct gap_causes causes, const struct doc *doc)
{
    if (!doc->req || doc_origin(doc) != doc->id)
        return gaps_of_node(causes);
    bool is_class = doc->req->hand_in.assignment == doc->id;
    return find_gaps(causes, is_class ? doc->id : 0, doc->req->created_ms);
}

struct gaps gaps_of_node(struct gap_causes causes) { return find_gaps(causes, 0, 0); }

bool gaps_is_lost(struct gap_causes causes, uint64_t eval)
{
    for (size_t i = 0; i < causes.loss_count; i++)
        if (causes.losses[i].kind == LOSS_OF_EVALUATION && causes.losses[i].eval == eval)
            return true;
    return false;
}

const char *gap_kind(enum gap gap)
{
    assert(gap < GAP_KINDS);
    return warnings[gap].kind;
}

const char *gap_why(enum gap gap)
{
    assert(gap < GAP_KINDS);
    return warnings[gap].why;
}
