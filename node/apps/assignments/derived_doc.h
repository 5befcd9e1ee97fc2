/* derived_doc: derives the document of an evaluation from parts of other documents. Pure.
 *
 * An assignment keeps its tests in a "check": an evaluation that has only the control runs, on an
 * empty project and on the solution. A run of an attempt combines the check with a student's files.
 * Results are deltas (partial documents), which the caller frees with delta_fini(). */
#ifndef NODE_APPS_ASSIGNMENTS_DERIVED_DOC_H
#define NODE_APPS_ASSIGNMENTS_DERIVED_DOC_H

#include "node/apps/assignments/ledger.h"

/* Copies the module lists and results of `count` projects of `from`, beginning with `first`, and
 * renumbers them to begin with `to`. Borrows their texts. `is_kept` marks the results as reused. */
void derived_doc_work(const struct doc *from, uint32_t first, uint32_t count, uint32_t to,
                      bool is_kept, struct delta *out);

/* Makes the draft of a run under the current tests: a request that says whose attempt it is.
 * `files` is NULL if they have yet to be unpacked or cloned. `earlier` is the request of an earlier
 * run of the attempt, or NULL. A first run with `files` comes from a course platform's download,
 * and so counts as added by the staff. */
void derived_doc_draft(const struct assignment *assignment, const struct assignee *student,
                       struct ledger_place place, const struct doc_project *files,
                       const struct doc_req *earlier, struct delta *out);

/* Returns the project `student` with the files of the project `files`. Borrows from both. */
struct doc_project derived_doc_files(const struct doc_project *student,
                                     const struct doc_project *files);

/* Fills `out` (delta_fini) with the submission of one run of an attempt. The tests, the options,
 * the seed and the controls with their results are those of `check`. `sent` has exactly one
 * project, and says who sent it and when. The caller gives the delta its id. */
void derived_doc_attempt(const struct doc *check, const struct doc_req *sent, struct delta *out);

/* Says whether `doc`, which may be NULL, is a check of this assignment's tests. */
bool derived_doc_is_check(const struct doc *doc, uint64_t assignment);

#endif
