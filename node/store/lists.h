/* lists: finds evaluations by a property, without visiting the others.
 *
 * Each property (facet) has a fixed number of lists, and its value chooses one by its hash. So a
 * list may also have evaluations with other values, and the reader must still filter. Only final
 * evaluations are filed by their properties, because those of the others change. Deleted ones,
 * searches and the evaluations of assignments are in no list once they are final. */
#ifndef NODE_STORE_LISTS_H
#define NODE_STORE_LISTS_H

#include "node/store/store.h"

enum list_facet {
    LIST_OPEN,    /* not yet in a file of its own; the value is 0 */
    LIST_FACTS,   /* a document of facts, which is no evaluation; the value is 0 */
    LIST_LIMITED, /* by `user.is_limited` */
    LIST_USER,    /* by `user.id` */
    LIST_STATUS,
    LIST_NAME,   /* by the name in the request */
    LIST_REVIEW, /* by review_id() of the origin */
    LIST_BY,
    LIST_SUBJECT, /* by `url`; an evaluation of several projects by its name */
    LIST_FACETS
};

/* A union of lists, which borrows from the store. Set `store`, and zero the rest. */
struct list_union {
    struct store *store;
    const struct list **lists; /* the array is owned */
    size_t count, capacity;
    size_t length; /* the sum of the lengths of the lists */
};

void list_union_fini(struct list_union *self); /* leaves it empty */
#define owned_list_union __attribute__((cleanup(list_union_fini))) struct list_union

void list_union_add(struct list_union *self, enum list_facet facet, uint64_t value);

/* Returns the value of a text, for LIST_NAME and LIST_BY. */
uint64_t list_hash_text(const char *text);

/* Returns the value of a URL, for LIST_SUBJECT. All versions of a repository have the same. */
uint64_t list_hash_repository(const char *url);

/* As store_each(), for the evaluations in the union. Each is visited once. */
void list_union_each(const struct list_union *self, uint64_t before_ms, uint64_t before_id,
                     store_each_fn *fn, void *arg);

#endif
