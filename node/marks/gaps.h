/* gaps: the reasons why the marks that one node shows may differ from the stored ones. They belong
 * to the node, so no document or digest includes them. Pure. */
#ifndef NODE_MARKS_GAPS_H
#define NODE_MARKS_GAPS_H

#include "node/doc/doc.h"
#include "node/store/loss.h"

enum gap {
    GAP_EVALUATION,
    GAP_RECORDS,
    GAP_STALE,
    GAP_PEER,
    GAP_KINDS,
};

/* The ledger's part in the evaluation of an attempt. Zero for any other evaluation. */
struct gaps_attempt {
    uint32_t late_days;
    uint32_t deduction_e5; /* may exceed the mark */
    bool is_withheld;      /* the other attempts here withhold the class's marks */
    bool is_pending;
    bool is_uncounted;
    bool has_review; /* the assignment's adjustments apply */
};

/* A zeroed value has no gaps. */
struct gaps {
    bool has[GAP_KINDS];
    struct gaps_attempt attempt;
};
_Static_assert(sizeof(struct gaps) == GAP_KINDS + 12, "tags would hash padding");

/* The data that a node lacks or may lack. */
struct gap_causes {
    const struct store_loss *losses; /* the open ones; borrowed */
    size_t loss_count;
    bool is_stale;
    bool has_peer_lost; /* A live peer announces losses, which this node may never have had. */
};

/* `created_ms` is wall time. */
struct gaps gaps_of_assignment(struct gap_causes causes, uint64_t id, uint64_t created_ms);

/* `doc` may also be the document of a class (class_doc.h). */
struct gaps gaps_of_evaluation(struct gap_causes causes, const struct doc *doc);

/* Returns the gaps that may hide a whole assignment. */
struct gaps gaps_of_node(struct gap_causes causes);

/* Says whether the result of this evaluation is lost. */
bool gaps_is_lost(struct gap_causes causes, uint64_t eval);

/* Returns the `kind` and the text of a warning. Both are static, and students may read them. */
const char *gap_kind(enum gap gap);
const char *gap_why(enum gap gap);

#endif
