/* gaps: the reasons why the marks that this node shows may be incomplete, such as lost or stale
 * data. Reports show them as warnings. They describe this node only, so they are not replicated.
 * Pure. */
#ifndef NODE_MARKS_GAPS_H
#define NODE_MARKS_GAPS_H

#include "node/doc/doc.h"
#include "node/store/loss.h"

enum gap {
    /* This node has lost the result of an evaluation. */
    GAP_EVALUATION,
    /* This node has lost records, which may have held assignments or adjusted marks. */
    GAP_RECORDS,
    /* This node could not compare its data with the other nodes. */
    GAP_STALE,
    /* Another node has lost data. */
    GAP_PEER,
    GAP_KINDS,
};

/* The effect of an assignment's review on one attempt's evaluation. One byte. */
enum __attribute__((packed)) gaps_review {
    GAPS_NO_REVIEW,
    GAPS_TESTS_ONLY, /* it has criteria, but the attempt does not count or is not published */
    GAPS_REVIEW,     /* its adjustments and points apply */
};

/* For an evaluation that is a student's attempt at an assignment: the effect of the deadline and of
 * the other attempts on its mark. All zero for any other evaluation. */
struct gaps_attempt {
    uint32_t late_days;
    uint32_t deduction_e5; /* for lateness, in 1/100,000 of a mark; may exceed the mark */
    bool is_withheld;      /* the marks of the whole class are withheld */
    bool is_pending;
    enum doc_counting counting;
    enum gaps_review review;
};

/* A zeroed value has no gaps. */
struct gaps {
    bool has[GAP_KINDS];
    struct gaps_attempt attempt;
};
static_assert(sizeof(struct gaps) == GAP_KINDS + 12, "tags would hash padding");

/* The data that a node lacks or may lack. */
struct gap_causes {
    const struct store_loss *losses; /* the unresolved losses; borrowed */
    size_t loss_count;
    bool is_stale;
    bool has_peer_lost; /* A live peer announces losses, which this node may never have had. */
};

/* Returns the gaps that may affect the assignment `id`, created at the wall time `created_ms`. */
struct gaps gaps_of_assignment(struct gap_causes causes, uint64_t id, uint64_t created_ms);

/* Returns the gaps that may affect an evaluation. `doc` may also be the combined document of an
 * assignment's class. */
struct gaps gaps_of_evaluation(struct gap_causes causes, const struct doc *doc);

/* Returns the gaps that may hide a whole assignment. */
struct gaps gaps_of_node(struct gap_causes causes);

/* Says whether the result of this evaluation is lost. */
bool gaps_is_lost(struct gap_causes causes, uint64_t eval);

/* Returns the `kind` and the text of a warning. Both are static, and students may read them. */
const char *gap_kind(enum gap gap);
const char *gap_why(enum gap gap);

#endif
