/* reviews: the reviews (node/marks/review.h) that this node has. For the loop's thread. */
#ifndef NODE_REPORT_REVIEWS_H
#define NODE_REPORT_REVIEWS_H

#include "node/marks/review.h"
#include "node/request/backend.h"

/* Returns the review of a subject, borrowed as from store_find(); NULL if there is none. */
const struct doc *reviews_find(const struct backend *backend, uint64_t subject);

/* Returns the review that applies to an evaluation with these apps_gaps_of(), as reviews_find(). */
const struct doc *reviews_of(const struct backend *backend, const struct doc *evaluation,
                             struct gaps gaps);

/* Returns a review as it is now, for any thread: owned (doc_view_free). NULL gives NULL. */
const struct doc *reviews_snapshot(const struct doc *review);

/* Returns the delta that erases the review of a subject that is being deleted. It borrows from
 * `change`, which starts empty. */
struct delta reviews_erasure(const struct backend *backend, uint64_t subject,
                             struct review_change *change);

#endif
