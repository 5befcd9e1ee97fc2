/* arena: memory that is freed all at once; what a document's part or a read delta consists of. */
#ifndef NODE_DOC_ARENA_H
#define NODE_DOC_ARENA_H

#include <stddef.h>

struct arena;

/* Makes an arena whose first block holds about `bytes`. Returns owned. */
struct arena *arena_new(size_t bytes);
void arena_free(struct arena *self_owned);

/* While a thread holds, what it frees stays readable, for another thread that still reads what was
 * there when it began to. Holds may end in any order. Embedded; private. */
struct arena_hold {
    struct arena_hold *before;
    struct arena_hold *after;
    struct arena *freed; /* while this was the youngest hold, or one that has ended since was */
};
void arena_hold_begin(struct arena_hold *self);
void arena_hold_end(struct arena_hold *self); /* in the thread that began it */

/* Returns zeroed memory, aligned for anything, that lives as long as the arena. */
void *arena_take(struct arena *self, size_t bytes);
void *arena_take_array(struct arena *self, size_t count, size_t size);

/* Copies text that may be no UTF-8, repaired and cut at `max` bytes. NULL stays NULL. */
const char *arena_text(struct arena *self, const char *text, size_t max);

/* Copies `count` texts as arena_text() does; NULL becomes "". */
const char *const *arena_texts(struct arena *self, const char *const *texts, size_t count,
                               size_t max);

#endif
