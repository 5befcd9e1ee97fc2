/* Only the first run of a copy has a `request`; its repeats have its time of arrival. So the first
 * runs are sorted by request to find the copies, and all runs are then removed by time. */
#include "node/apps/assignments/duplicates.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

/* A copy that is still being cloned may yet get files. */
static unsigned rank_files(const struct marking *run)
{
    if (doc_hash_is_set(&run->tree))
        return 0;
    return run->state == MARKING_RUNNING ? 1 : 2;
}

static int by_request(const void *a, const void *b)
{
    const struct marking *left = *(const struct marking *const *)a;
    const struct marking *right = *(const struct marking *const *)b;
    int order = u64_compare(left->hand_in.student, right->hand_in.student);
    order = order ? order : u64_compare(left->request, right->request);
    order = order ? order : u64_compare(rank_files(left), rank_files(right));
    return order ? order : u64_compare(left->hand_in.at_ms, right->hand_in.at_ms);
}

static int by_arrival(const void *a, const void *b)
{
    const struct duplicate *left = a, *right = b;
    int order = u64_compare(left->hand_in.student, right->hand_in.student);
    return order ? order : u64_compare(left->hand_in.at_ms, right->hand_in.at_ms);
}

static void find_duplicates(struct duplicates *out, const struct marking *runs, size_t count)
{
    owned_mem const struct marking **keyed = mem_new_array(count + 1, sizeof(void *));
    size_t keyed_count = 0, capacity = 0;
    *out = (struct duplicates){0};
    for (size_t i = 0; i < count; i++)
        if (runs[i].request)
            keyed[keyed_count++] = &runs[i];
    qsort(keyed, keyed_count, sizeof(void *), by_request);
    for (size_t i = 1, first = 0; i < keyed_count; i++) {
        const struct doc_hand_in *attempt = &keyed[first]->hand_in, *copy = &keyed[i]->hand_in;
        if (copy->student != attempt->student || keyed[i]->request != keyed[first]->request)
            first = i;
        else if (copy->at_ms != attempt->at_ms)
            array_append(out->items, out->count, capacity,
                         (struct duplicate){.hand_in = *copy, .attempt_ms = attempt->at_ms});
    }
    if (out->count > 0)
        qsort(out->items, out->count, sizeof *out->items, by_arrival);
}

size_t duplicates_remove(struct duplicates *out, struct marking *runs, size_t count)
{
    size_t kept = 0;
    find_duplicates(out, runs, count);
    if (out->count == 0)
        return count;
    for (size_t i = 0; i < count; i++)
        if (duplicates_resolve(out, &runs[i].hand_in) == runs[i].hand_in.at_ms)
            runs[kept++] = runs[i];
    return kept;
}

uint64_t duplicates_resolve(const struct duplicates *self, const struct doc_hand_in *hand_in)
{
    const struct duplicate sought = {.hand_in = *hand_in};
    const struct duplicate *found =
        self->count > 0 ? bsearch(&sought, self->items, self->count, sizeof sought, by_arrival)
                        : NULL;
    return found ? found->attempt_ms : hand_in->at_ms;
}

const struct duplicate *duplicates_next(const struct duplicates *self,
                                        const struct doc_hand_in *attempt,
                                        const struct duplicate *previous)
{
    for (size_t i = previous ? (size_t)(previous - self->items) + 1 : 0; i < self->count; i++)
        if (self->items[i].hand_in.student == attempt->student &&
            self->items[i].attempt_ms == attempt->at_ms)
            return &self->items[i];
    return NULL;
}
