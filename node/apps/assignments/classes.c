/* The index of assignments. It scans the store at startup, and then follows its notifications. An
 * assignment is parsed again when its digest changes, and its ledger (the table of attempts) is
 * recomputed when it is needed after any change. */
#include "node/apps/assignments/classes.h"

#include "node/apps/assignments/state.h"
#include "node/report/reviews.h"
#include "node/store/id_set.h"
#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

struct known {
    uint64_t id;           /* first, for byid.h */
    uint64_t *evaluations; /* sorted ids; some may have been deleted */
    size_t count, capacity;
    struct assignment assignment;
    struct ledger ledger;
    uint64_t review_digest; /* of the review that `weight` is from; 0 for none */
    struct criteria_weight weight;
    bool is_readable; /* `assignment` was parsed successfully */
    bool is_current;  /* `ledger` is up to date */
};

struct classes {
    struct known **all;
    size_t count, capacity;
    struct class_cache cache;
};

static struct classes *classes_of(const struct backend *backend)
{
    return assignments_state_of(backend)->classes;
}

/* ---- following the store --------------------------------------------------------------------- */

static struct known *invalidate_class(struct classes *self, uint64_t id)
{
    struct known *known = byid_find((void *)self->all, self->count, id);
    if (!known) {
        known = mem_new(sizeof *known);
        known->id = id;
        self->all =
            (struct known **)byid_add((void *)self->all, &self->count, &self->capacity, known);
    }
    known->is_current = false;
    return known;
}

static void add_evaluation(struct known *self, uint64_t id)
{
    size_t index =
        array_lower_bound(&id, self->evaluations, self->count, sizeof id, u64_compare_items);
    if (index < self->count && self->evaluations[index] == id)
        return;
    self->evaluations = mem_grow(self->evaluations, &self->capacity, self->count + 1, sizeof id);
    memmove(&self->evaluations[index + 1], &self->evaluations[index],
            (self->count - index) * sizeof id);
    self->evaluations[index] = id;
    self->count++;
}

static void on_change(void *arg, const struct doc *doc)
{
    if (doc->req && doc->req->hand_in.assignment)
        add_evaluation(invalidate_class(arg, doc->req->hand_in.assignment), doc->id);
    else if (assignment_is_one(doc))
        (void)invalidate_class(arg, doc->id);
}

static bool learn_facts(void *arg, const struct doc *doc)
{
    on_change(arg, doc);
    return true;
}

static bool collect_id(void *ids, const struct store_entry *entry)
{
    if (entry->marking.hand_in.assignment)
        id_set_add(ids, entry->id);
    return true;
}

void classes_notice(const struct backend *backend, uint64_t evaluation)
{
    struct store_entry entry;
    if (store_entry(backend->config.store, evaluation, &entry) && entry.marking.hand_in.assignment)
        add_evaluation(invalidate_class(classes_of(backend), entry.marking.hand_in.assignment),
                       entry.id);
}

void classes_refresh(const struct backend *backend)
{
    for (size_t i = 0; i < classes_of(backend)->count; i++)
        classes_of(backend)->all[i]->is_current = false;
}

void classes_open(struct backend *backend)
{
    const struct backend_config *config = &backend->config;
    struct classes *self = assignments_state_of(backend)->classes = mem_new(sizeof *self);
    if (config->is_worker)
        return;
    store_each_with_facts(config->store, learn_facts, self);
    owned_id_set ids = {0};
    store_each(config->store, UINT64_MAX, UINT64_MAX, collect_id, &ids);
    id_set_sort(&ids); /* In this order, add_evaluation() only appends. */
    for (size_t i = 0; i < ids.count; i++)
        classes_notice(backend, ids.ids[i]);
    host_on_change(config->host, on_change, self);
}

void classes_close(struct backend *backend)
{
    struct classes *self = classes_of(backend);
    host_on_change(backend->config.host, NULL, NULL);
    for (size_t i = 0; i < self->count; i++) {
        ledger_fini(&self->all[i]->ledger);
        assignment_fini(&self->all[i]->assignment);
        free(self->all[i]->evaluations);
        free(self->all[i]);
    }
    doc_free(self->cache.doc);
    free((void *)self->all);
    free(self);
}

/* ---- queries --------------------------------------------------------------------------------- */

uint64_t *classes_list(const struct backend *backend, size_t *count)
{
    const struct classes *self = classes_of(backend);
    uint64_t *ids = mem_new_array(self->count + 1, sizeof *ids);
    for (*count = 0; *count < self->count; ++*count)
        ids[*count] = self->all[*count]->id;
    return ids;
}

struct marking *classes_runs(const struct backend *backend, uint64_t id, size_t *count)
{
    struct known *known =
        byid_find((void *)classes_of(backend)->all, classes_of(backend)->count, id);
    struct marking *runs = mem_new_array((known ? known->count : 0) + 1, sizeof *runs);
    *count = 0;
    for (size_t i = 0; known && i < known->count; i++) {
        struct store_entry entry;
        if (!store_entry(backend->config.store, known->evaluations[i], &entry))
            continue;
        known->evaluations[*count] = entry.id;
        runs[(*count)++] = entry.marking;
    }
    if (known)
        known->count = *count;
    return runs;
}

static struct criteria_weight find_weight(struct known *self, const struct doc *review)
{
    if (self->review_digest != (review ? review->digest : 0)) {
        struct criteria criteria;
        (void)criteria_find(&criteria, review);
        self->weight = criteria.weight;
        self->review_digest = review ? review->digest : 0;
    }
    return self->weight;
}

/* Compares digests, because the store's notification comes only after the request that made a
 * change. */
const struct ledger *classes_find(const struct backend *backend, uint64_t id)
{
    struct classes *self = classes_of(backend);
    const struct doc *doc = store_find(backend->config.store, id, NULL);
    if (!assignment_is_one(doc))
        return NULL;
    struct known *known = byid_find((void *)self->all, self->count, id);
    if (!known || known->assignment.digest != doc->digest) {
        known = invalidate_class(self, id);
        ledger_fini(&known->ledger);
        assignment_fini(&known->assignment);
        known->is_readable = assignment_read(&known->assignment, doc);
    }
    if (known->is_readable && !known->is_current) {
        size_t count;
        owned_mem struct marking *runs = classes_runs(backend, id, &count);
        ledger_fini(&known->ledger);
        ledger_init(&known->ledger, &known->assignment, runs, count);
        known->is_current = true;
    }
    if (!known->is_readable)
        return NULL;
    ledger_weigh(&known->ledger, find_weight(known, reviews_find(backend, id)));
    return &known->ledger;
}

struct class_cache *classes_cache(const struct backend *backend)
{
    return &classes_of(backend)->cache;
}
