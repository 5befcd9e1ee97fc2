/* table: numbers found by what they stand for: a 64-bit hash (hash_u64()) leads to an index. Pure.
 */
#ifndef NODE_MARKS_TABLE_H
#define NODE_MARKS_TABLE_H

#include <stddef.h>
#include <stdint.h>

#define TABLE_NONE UINT32_MAX

struct table {
    struct table_slot *slots;
    size_t capacity; /* a power of two, or 0 */
    size_t count;
};

/* Returns the place of the key's number, made with TABLE_NONE if need be. Valid until the next
 * call. */
uint32_t *table_at(struct table *self, uint64_t key);

void table_fini(struct table *self);
#define owned_table __attribute__((cleanup(table_fini))) struct table

#endif
