/* reviews: finds reviews in this node's store. A review (node/marks/review.h) is a separate
 * document with an instructor's adjusted marks and comments. Its subject is the id of an
 * assignment, or of an evaluation whose reruns share it. Call these functions only on the event
 * loop. */
#ifndef NODE_REPORT_REVIEWS_H
#define NODE_REPORT_REVIEWS_H

#include "node/marks/review.h"
#include "node/request/backend.h"

/* Returns the review of a subject, borrowed as from store_find(); NULL if there is none. */
const struct doc *reviews_find(const struct backend *backend, uint64_t subject);

/* Like reviews_find(), for the review that applies to `evaluation`. `gaps` comes from
 * apps_gaps_of(), and says whether that is the review of an assignment. */
const struct doc *reviews_of(const struct backend *backend, const struct doc *evaluation,
                             struct gaps gaps);

struct list_union;

/* Adds the lists (node/store/lists.h) with the evaluations that were renamed to `name`. */
void reviews_add_renamed(struct list_union *to, const char *name);

/* Returns a snapshot that any thread may read, or NULL if `review` is NULL. Free it with
 * doc_view_free(). */
const struct doc *reviews_snapshot(const struct doc *review);

/* Returns the delta that erases the review of a subject that is being deleted. It borrows from
 * `change`, which starts empty. */
struct delta reviews_erasure(const struct backend *backend, uint64_t subject,
                             struct review_change *change);

#endif
