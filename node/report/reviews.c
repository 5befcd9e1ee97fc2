#include "node/report/reviews.h"

#include "node/doc/doc_view.h"
#include "node/marks/review.h"
#include "proto/base/clock.h"

const struct doc *reviews_find(const struct backend *backend, uint64_t subject)
{
    return store_find(backend->config.store, review_id(subject), NULL);
}

const struct doc *reviews_of(const struct backend *backend, const struct doc *evaluation,
                             struct gaps gaps)
{
    return reviews_find(backend, gaps.attempt.has_review ? evaluation->req->hand_in.assignment
                                                         : doc_origin(evaluation));
}

const struct doc *reviews_snapshot(const struct doc *review)
{
    return review ? doc_view_new(review) : NULL;
}

/* A store that cannot write refuses the deletion itself, too. */
static void on_erased(void *arg, bool is_stored)
{
    (void)arg;
    (void)is_stored;
}

void reviews_erase(const struct backend *backend, uint64_t subject)
{
    owned_review_change change = {0};
    review_erase(reviews_find(backend, subject), clock_wall_ms(), &change);
    for (size_t at = 0; at < change.count; at += DOC_FACTS_MAX) {
        size_t left = change.count - at;
        host_note(backend->config.host,
                  &(struct delta){.id = review_id(subject),
                                  .facts = change.facts + at,
                                  .fact_count = left < DOC_FACTS_MAX ? left : DOC_FACTS_MAX},
                  on_erased, NULL);
    }
}
