/* Counts, for each newly stored blob, the references from documents that are still expected.
 * unnamed_put() adds one and unnamed_name() removes one. A blob in this table is not evicted. */
#include "node/store/unnamed.h"

#include "proto/base/byid.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

struct unnamed_blob {
    /* The blob's short hash, which byid_find() needs as the first field. A collision only keeps
     * both blobs for longer. */
    uint64_t id;
    int64_t put_s;
    uint32_t put_count;
    uint32_t copies; /* how many of `put_count` were copies from other nodes */
};

void unnamed_fini(struct unnamed *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->blobs[i]);
    free(self->blobs);
    *self = (struct unnamed){0};
}

void unnamed_put(struct unnamed *self, const struct hash *blob, int64_t now_s)
{
    struct unnamed_blob *entry = byid_find(self->blobs, self->count, hash_short(blob));
    if (!entry) {
        entry = mem_new(sizeof *entry);
        entry->id = hash_short(blob);
        self->blobs = byid_add(self->blobs, &self->count, &self->capacity, entry);
    }
    entry->put_s = now_s;
    entry->put_count++;
}

void unnamed_mark_copy(struct unnamed *self, const struct hash *blob)
{
    struct unnamed_blob *entry = byid_find(self->blobs, self->count, hash_short(blob));
    assert(entry && entry->copies < entry->put_count);
    entry->copies++;
}

void unnamed_name(struct unnamed *self, const struct hash *blob)
{
    struct unnamed_blob *entry = byid_find(self->blobs, self->count, hash_short(blob));
    if (!entry)
        return;
    if (entry->copies == entry->put_count)
        entry->copies--;
    if (--entry->put_count > 0)
        return;
    byid_remove(self->blobs, &self->count, entry->id);
    free(entry);
}

void unnamed_expire(struct unnamed *self, int64_t now_s)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->count; i++) {
        if (self->blobs[i]->put_s > now_s - UNNAMED_FOR_S)
            self->blobs[kept++] = self->blobs[i];
        else
            free(self->blobs[i]);
    }
    self->count = kept;
}

bool unnamed_has(const struct unnamed *self, const struct hash *blob)
{
    return byid_find(self->blobs, self->count, hash_short(blob)) != NULL;
}

bool unnamed_has_original(const struct unnamed *self, const struct hash *blob)
{
    const struct unnamed_blob *entry = byid_find(self->blobs, self->count, hash_short(blob));
    return entry && entry->put_count > entry->copies;
}
