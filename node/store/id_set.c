#include "node/store/id_set.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>

void id_set_fini(struct id_set *self)
{
    free(self->ids);
    *self = (struct id_set){0};
}

void id_set_add(struct id_set *self, uint64_t id)
{
    array_append(self->ids, self->count, self->capacity, id);
    self->is_unsorted = true;
}

void id_set_add_hash(void *self, const struct hash *hash) { id_set_add(self, hash_short(hash)); }

void id_set_sort(struct id_set *self)
{
    if (!self->is_unsorted)
        return;
    qsort(self->ids, self->count, sizeof *self->ids, u64_compare_items);
    size_t kept = 1;
    for (size_t i = 1; i < self->count; i++)
        if (self->ids[i] != self->ids[kept - 1])
            self->ids[kept++] = self->ids[i];
    self->ids = mem_resize(self->ids, kept, sizeof *self->ids);
    self->count = self->capacity = kept;
    self->is_unsorted = false;
}

bool id_set_has(const struct id_set *self, uint64_t id)
{
    assert(!self->is_unsorted);
    return self->count > 0 && bsearch(&id, self->ids, self->count, sizeof id, u64_compare_items);
}
