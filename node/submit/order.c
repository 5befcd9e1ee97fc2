#include "node/submit/order.h"

#include "node/marks/points.h"
#include "node/marks/review.h"
#include "node/report/reviews.h"
#include "node/store/lists.h"

#include <string.h>

#define MARKED_VISITS_MAX 4096 /* a project's CI may have far more evaluations of one name */

struct order_search {
    const struct backend *backend;
    const char *name;
    uint64_t created_ms, order_ms;
};

/* Looks for the latest evaluation of the same name that is not older than the new one. Entries come
 * newest first, so with correct clocks the first entry ends the walk. */
static bool visit_entry(void *arg, const struct store_entry *entry)
{
    struct order_search *self = arg;
    if (entry->order_ms < self->created_ms)
        return false;
    const char *name = review_name(reviews_find(self->backend, entry->origin), entry->name);
    if (strcmp(name, self->name) == 0)
        self->order_ms = entry->order_ms + 1;
    return self->order_ms == 0;
}

uint64_t order_find(const void *backend, const struct doc_req *req)
{
    struct order_search self = {
        .backend = backend, .name = req->name, .created_ms = req->created_ms};
    if (req->rerun_of)
        self.name = review_name(reviews_find(backend, req->origin ? req->origin : req->rerun_of),
                                req->name);
    store_each(self.backend->config.store, UINT64_MAX, UINT64_MAX, visit_entry, &self);
    return self.order_ms;
}

struct series_search {
    uint64_t origin;
    uint64_t ids[SERIES_MAX];
    size_t count;
};

static bool add_if_in_series(void *arg, const struct store_entry *entry)
{
    struct series_search *self = arg;
    if (entry->origin == self->origin)
        self->ids[self->count++] = entry->id;
    return self->count < SERIES_MAX;
}

size_t order_list_series(const void *backend, uint64_t origin, uint64_t out[SERIES_MAX])
{
    struct series_search self = {.origin = origin};
    owned_list_union lists = {.store = ((const struct backend *)backend)->config.store};
    list_union_add(&lists, LIST_REVIEW, review_id(origin));
    list_union_add(&lists, LIST_OPEN, 0);
    list_union_each(&lists, UINT64_MAX, UINT64_MAX, add_if_in_series, &self);
    memcpy(out, self.ids, sizeof self.ids);
    return self.count;
}

struct marked_search {
    const struct backend *backend;
    const struct viewer *viewer;
    const char *name;
    struct submit_marked *found;
    size_t visits;
};

static bool is_new_marked_class(const struct marked_search *self, const struct store_entry *entry)
{
    for (size_t i = 0; i < self->found->count; i++)
        if (self->found->items[i].first == entry->origin)
            return false;
    const struct doc *review = reviews_find(self->backend, entry->origin);
    return review && strcmp(review_name(review, entry->name), self->name) == 0 &&
           access_allows(self->viewer, ACCESS_READ,
                         &(struct access_subject){.user = entry->user.id}) &&
           access_trusts(self->viewer, &entry->user) &&
           (review_count_marks(review) > 0 || points_exist(review, NULL));
}

static bool add_if_marked(void *arg, const struct store_entry *entry)
{
    struct marked_search *self = arg;
    struct submit_marked *found = self->found;
    if (is_new_marked_class(self, entry)) {
        found->items[found->count].first = entry->origin;
        found->items[found->count++].latest = entry->id;
    }
    return found->count < SUBMIT_MARKED_MAX && ++self->visits < MARKED_VISITS_MAX;
}

void order_list_marked(const void *backend, const struct viewer *viewer, const char *name,
                       struct submit_marked *out)
{
    struct marked_search self = {.backend = backend, .viewer = viewer, .name = name, .found = out};
    owned_list_union lists = {.store = self.backend->config.store};
    reviews_add_renamed(&lists, name);
    list_union_add(&lists, LIST_NAME, list_hash_text(name));
    list_union_add(&lists, LIST_OPEN, 0);
    out->count = 0;
    list_union_each(&lists, UINT64_MAX, UINT64_MAX, add_if_marked, &self);
}
