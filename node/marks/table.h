/* table: a hash table from 64-bit keys to 32-bit values, usually array indexes. It uses linear
 * probing and does not mix the keys, so they should be hashes. A zeroed table is empty. Pure. */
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

/* Returns a pointer to the key's value, valid until the next call. A missing key is inserted with
 * the value TABLE_NONE. */
uint32_t *table_at(struct table *self, uint64_t key);

void table_fini(struct table *self);
#define owned_table __attribute__((cleanup(table_fini))) struct table

#endif
