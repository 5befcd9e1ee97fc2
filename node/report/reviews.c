#include "node/report/reviews.h"

#include "node/doc/doc_view.h"
#include "node/store/lists.h"
#include "proto/base/clock.h"

const struct doc *reviews_find(const struct backend *backend, uint64_t subject)
{
    return store_find(backend->config.store, review_id(subject), NULL);
}

const struct doc *reviews_of(const struct backend *backend, const struct doc *evaluation,
                             struct gaps gaps)
{
    return reviews_find(backend, gaps.attempt.review == GAPS_REVIEW
                                     ? evaluation->req->hand_in.assignment
                                     : doc_origin(evaluation));
}

struct renamed_search {
    const char *name;
    struct list_union *found;
};

static bool add_if_renamed(void *arg, const struct doc *facts)
{
    const struct renamed_search *self = arg;
    const char *name = review_name(facts, NULL);
    if (name && strcmp(name, self->name) == 0)
        list_union_add(self->found, LIST_REVIEW, facts->id);
    return true;
}

void reviews_add_renamed(struct list_union *to, const char *name)
{
    store_each_with_facts(to->store, add_if_renamed, &(struct renamed_search){name, to});
}

const struct doc *reviews_snapshot(const struct doc *review)
{
    return review ? doc_view_new(review) : NULL;
}

struct delta reviews_erasure(const struct backend *backend, uint64_t subject,
                             struct review_change *change)
{
    review_erase(reviews_find(backend, subject), clock_wall_ms(), change);
    return (struct delta){
        .id = review_id(subject), .facts = change->facts, .fact_count = change->count};
}
