#include "node/submit/order.h"

#include "node/marks/review.h"
#include "node/report/reviews.h"
#include "node/store/lists.h"

#include <string.h>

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
