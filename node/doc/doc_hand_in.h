/* doc_hand_in: the place of an evaluation in an assignment. Part of a request (doc.h).
 * node/apps/assignments/ has the meaning. */
#ifndef NODE_DOC_DOC_HAND_IN_H
#define NODE_DOC_DOC_HAND_IN_H

#include <stdbool.h>
#include <stdint.h>

struct json_out;
struct take;

/* Numbers are at most ID_EVAL_MAX. All runs of one attempt have the same `student` and `at_ms`. */
struct doc_hand_in {
    uint64_t assignment; /* 0: the evaluation belongs to none */
    uint64_t student;    /* 0, as are the next fields: the check of the tests, or the whole class */
    uint64_t at_ms;      /* wall clock: the arrival of the last byte */
    uint64_t order_ms;   /* replaces `at_ms` in the order of attempts; 0 if the clock sufficed */
    uint64_t tests;      /* the check that has its tests */
    uint64_t max_bytes;  /* of the files of a repository that is yet to be cloned; 0: no limit */
    bool needs_code;     /* such a repository fails if it has only documents */
    bool by_staff;       /* from a platform's download */
};

/* The mark of a student as the ledger has it (node/apps/assignments/standing.h). Never stored. */
struct doc_standing {
    bool is_set;
    bool has_nota;
    bool is_provisional;
    bool is_pending;   /* the attempt waits for a run */
    bool is_uncounted; /* only in the evaluation of one attempt */
    uint32_t nota_e5;  /* after the deduction */
    uint32_t deducted_e5;
    uint32_t late_days;
};

/* For the files that write and read documents. */
void put_hand_in(struct json_out *json, const struct doc_hand_in *self);
struct doc_hand_in take_hand_in(struct take *in, const void *req_json);

#endif
