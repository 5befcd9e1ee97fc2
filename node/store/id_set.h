/* id_set: a set of numbers that is first filled, then sorted, then searched. Zero is empty. */
#ifndef NODE_STORE_ID_SET_H
#define NODE_STORE_ID_SET_H

#include "proto/base/hash.h"

#include <stdbool.h>

struct id_set {
    uint64_t *ids; /* owned */
    size_t count, capacity;
    bool is_unsorted;
};

void id_set_fini(struct id_set *self);
#define owned_id_set __attribute__((cleanup(id_set_fini))) struct id_set

void id_set_add(struct id_set *self, uint64_t id);

/* Adds hash_short(); this is a doc_blob_fn. */
void id_set_add_hash(void *self, const struct hash *hash);

/* Also removes duplicates and frees the spare room. */
void id_set_sort(struct id_set *self);

/* The set must be sorted. */
bool id_set_has(const struct id_set *self, uint64_t id);

#endif
