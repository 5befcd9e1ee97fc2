/* doc_hand_in: the part of a request that links an evaluation to an assignment.
 *
 * Each attempt that a student hands in runs as an evaluation, and may run again when the tests
 * change. The instructor's tests are checked in an evaluation of their own, the "check". The code
 * for assignments uses these fields to find and order each student's attempts. */
#ifndef NODE_DOC_DOC_HAND_IN_H
#define NODE_DOC_DOC_HAND_IN_H

#include <stdint.h>

struct json_out;
struct take;

/* Numbers are at most ID_EVAL_MAX. All runs of one attempt have the same `student` and `at_ms`. */
struct doc_hand_in {
    uint64_t assignment; /* the assignment's id, or 0 if the evaluation belongs to none */
    /* The student's id. This and the following members are 0 in a check, and in the document that
     * represents the whole class. */
    uint64_t student;
    uint64_t at_ms;     /* the wall-clock time at which the upload's last byte arrived */
    uint64_t order_ms;  /* if not 0, replaces `at_ms` when attempts are sorted */
    uint64_t tests;     /* the id of the check whose tests this evaluation runs */
    uint64_t max_bytes; /* the size limit of a repository that is yet to be cloned, or 0 */
    bool needs_code;    /* that repository fails if it has only documents and no code */
    bool by_staff;      /* the staff uploaded it, in a download from a course platform */
};

/* Whether the result of a single attempt's evaluation gives the student's mark. One byte. */
enum __attribute__((packed)) doc_counting {
    DOC_COUNTED, /* or the viewer may not know */
    DOC_UNCOUNTED,
    DOC_OUTDATED, /* the assignment's tests have been replaced since this evaluation */
};

/* A student's mark after the assignment's rules, such as deductions for lateness, are applied. It
 * is attached to a project for reports, and never stored. "Nota" is the API's word for a mark, and
 * the suffix _e5 means times 100,000. */
struct doc_standing {
    bool is_set;
    bool has_nota;
    bool is_provisional;
    bool is_pending;            /* the attempt waits for a run */
    bool awaits_tests;          /* its run has `doc_grading.is_unmarked` */
    enum doc_counting counting; /* set only in a single attempt's evaluation */
    uint32_t nota_e5;           /* the mark after the deduction */
    uint32_t deducted_e5;       /* from the tests' mark, and at most that mark */
    uint32_t deduction_e5;      /* the whole cost of the lateness, which may exceed the mark */
    uint32_t late_days;
    uint32_t attempt;    /* its number; 0 without one, and in a single attempt's evaluation */
    uint64_t attempt_ms; /* its `doc_hand_in.at_ms` */
};

/* These write and read the key "hand_in" of a JSON object. Without an assignment, nothing is
 * written, and reading returns zeros. `req_json` is a json_t. An invalid value sets `in->err`. */
void put_hand_in(struct json_out *json, const struct doc_hand_in *self);
struct doc_hand_in take_hand_in(struct take *in, const void *req_json);

#endif
