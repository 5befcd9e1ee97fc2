#include "node/marks/table.h"

#include "proto/base/mem.h"

#define INITIAL_CAPACITY 64

struct table_slot {
    uint64_t key;
    uint32_t value;
    uint32_t is_used;
};

static struct table_slot *find_slot(const struct table *self, uint64_t key)
{
    size_t at = key & (self->capacity - 1);
    while (self->slots[at].is_used && self->slots[at].key != key)
        at = (at + 1) & (self->capacity - 1);
    return &self->slots[at];
}

static void grow_table(struct table *self)
{
    struct table wider = {.capacity = self->capacity ? self->capacity * 2 : INITIAL_CAPACITY,
                          .count = self->count};
    wider.slots = mem_new_array(wider.capacity, sizeof *wider.slots);
    for (size_t i = 0; i < self->capacity; i++)
        if (self->slots[i].is_used)
            *find_slot(&wider, self->slots[i].key) = self->slots[i];
    free(self->slots);
    *self = wider;
}

uint32_t *table_at(struct table *self, uint64_t key)
{
    if (self->count * 2 >= self->capacity)
        grow_table(self);
    struct table_slot *slot = find_slot(self, key);
    if (!slot->is_used) {
        *slot = (struct table_slot){.key = key, .value = TABLE_NONE, .is_used = 1};
        self->count++;
    }
    return &slot->value;
}

void table_fini(struct table *self)
{
    free(self->slots);
    *self = (struct table){0};
}
