/* marking: the state and mark of one run of an attempt, which is a student's hand-in to an
 * assignment. It is derived from the run's evaluation and kept in the store's index, so that a
 * class can be listed without reading any evaluation. Does no I/O. */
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
    MARKING_FAULT,      /* the mesh failed to run the tests */
    MARKING_WITHDRAWN,  /* cancelled: the mesh refused the hand-in, or staff discarded it */
    MARKING_NOT_CLONED, /* a fault of the mesh prevented the clone */
    MARKING_STALLED,    /* of a whole attempt, never of a run: too many of its runs were faults */
    MARKING_STATES
};

/* All zero for an evaluation that belongs to no assignment. */
struct marking {
    uint64_t id; /* the evaluation's id */
    uint64_t created_ms;
    struct doc_hand_in hand_in;
    bool has_hidden; /* there are hidden tests, whose results a mark would reveal */
    bool confirms;   /* a student's run with RULE_CONFIRMED_ATTEMPTS */
    enum marking_state
        state;         /* this and the following fields are set only if `hand_in.student` is */
    bool awaits_tests; /* MARKING_UNMARKED until the staff send the tests again */
    uint32_t nota_e5;  /* the mark times 100,000, before any deduction; 0 unless marked */
    uint32_t scale;    /* the maximum mark, such as 20 */
    unsigned
        disclaimers;  /* warnings on the result (DISCLAIMER_BIT), without DISCLAIMER_NO_SANDBOX */
    uint64_t request; /* marking_request(), if the evaluation has `doc_req.key_hash`; else 0 */
    struct hash tree; /* the hash of the student's files; zero until they are cloned */
    /* Signs of faulty tests. Set only if the run is marked, and not with --trust-tests. */
    struct symptoms symptoms;
};

/* Identifies a student's hand-in and its retries by the Idempotency-Key and the hash of the body.
 * Returns 0 only if `key` is NULL. */
uint64_t marking_request(const char *key, const struct hash *body);

/* Derives the marking from an evaluation's document and its summary. */
struct marking marking_of(const struct doc *doc, const struct summary *summary);

/* marking_encode() adds the marking to an open JSON object of the index, and marking_decode() reads
 * it back. A damaged entry decodes as all zero. */
void marking_encode(const struct marking *self, struct json_out *json);
struct marking marking_decode(const json_t *entry);

#endif
