/* marking: the state of one run of a student's attempt. Derived from its document, and kept in the
 * store's index, so that a class is listed without reading a file. Pure. */
#ifndef NODE_SCORE_MARKING_H
#define NODE_SCORE_MARKING_H

#include "node/score/symptoms.h"
#include "proto/base/json.h"

/* The index stores these numbers. Among the runs of one attempt, the smallest state counts. */
enum marking_state {
    MARKING_MARKED,
    MARKING_UNMARKED, /* the instructor's tests could not give a mark */
    MARKING_NO_FILES, /* the repository cannot be cloned, and the student can correct that */
    MARKING_RUNNING,
    MARKING_FAULT,      /* of the mesh */
    MARKING_WITHDRAWN,  /* cancelled: the mesh refused the hand-in, or staff discarded it */
    MARKING_NOT_CLONED, /* by a fault of the mesh */
    MARKING_STALLED,    /* only of an attempt (ledger.h): too many of its runs were faults */
    MARKING_STATES
};

/* All zero for an evaluation that belongs to no assignment. */
struct marking {
    uint64_t id; /* of the evaluation */
    uint64_t created_ms;
    struct doc_hand_in of;
    bool has_hidden;          /* tests, which a mark would reveal */
    enum marking_state state; /* this and the next fields need `of.student` */
    uint32_t nota_e5;         /* if MARKING_MARKED; without a deduction */
    uint32_t scale;
    unsigned caveats;         /* as in caveats.h, without CAVEAT_NO_SANDBOX */
    struct hash tree;         /* of the student's files; none while they are not cloned */
    struct symptoms symptoms; /* if MARKING_MARKED, and the tests are not trusted */
};

/* `summary` is that of `doc`. */
struct marking marking_of(const struct doc *doc, const struct summary *summary);

/* Writes fields of an open object in the index, and reads them again. Damage gives all zero. */
void marking_encode(const struct marking *self, struct json_out *json);
struct marking marking_decode(const json_t *entry);

#endif
