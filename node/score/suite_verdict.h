/* suite_verdict: says in one word how a project's own tests went, or those of a whole evaluation.
 * An evaluation with an instructor's tests has marks instead. Does no I/O. */
#ifndef NODE_SCORE_SUITE_VERDICT_H
#define NODE_SCORE_SUITE_VERDICT_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* An evaluation gets the largest verdict of its projects. The store's index holds these numbers. */
enum suite_verdict {
    SUITE_NO_VERDICT, /* the evaluation has an instructor's tests, or is a stress test */
    SUITE_UNFINISHED,
    SUITE_PASSED,
    SUITE_NO_TESTS,
    SUITE_CANCELLED,
    SUITE_INCOMPLETE, /* nothing failed, but the mesh lacks results or a part of the set-up */
    SUITE_FAILED,     /* a test, the set-up or something outside of the tests failed */
    SUITE_VERDICTS
};

/* `req` is the request of the summarised evaluation. NULL gives SUITE_NO_VERDICT. */
enum suite_verdict suite_verdict_of(const struct doc_req *req, const struct summary *summary);
enum suite_verdict suite_verdict_of_project(const struct doc_req *req,
                                            const struct summary_project *project);

/* Returns a static word, or NULL for SUITE_NO_VERDICT and SUITE_UNFINISHED. */
const char *suite_verdict_name(enum suite_verdict verdict);

/* Writes the field "verdict": null for SUITE_UNFINISHED, and no field for SUITE_NO_VERDICT. */
void suite_verdict_put(struct json_out *out, enum suite_verdict verdict);

#endif
