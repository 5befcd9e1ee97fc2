/* id_set: a set of 64-bit numbers, such as ids of evaluations or short hashes of blobs. It is an
 * array that is first filled, then sorted, then searched. A zeroed struct is empty. */
#ifndef NODE_STORE_ID_SET_H
#define NODE_STORE_ID_SET_H

#include "proto/base/hash.h"

struct id_set {
    uint64_t *ids; /* owned */
    size_t count, capacity;
    bool is_unsorted;
};

void id_set_fini(struct id_set *self);
#define owned_id_set __attribute__((cleanup(id_set_fini))) struct id_set

void id_set_add(struct id_set *self, uint64_t id);

/* Adds the 64-bit short form of a hash. `self` is a struct id_set; it is untyped so that the
 * function can be a callback of doc_each_blob(). */
void id_set_add_hash(void *self, const struct hash *hash);

/* Sorts the set, removes duplicates and frees the spare capacity. */
void id_set_sort(struct id_set *self);

/* The set must be sorted. */
bool id_set_has(const struct id_set *self, uint64_t id);

#endif
