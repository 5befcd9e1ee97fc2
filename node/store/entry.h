/* entry: one document as the store keeps it in memory, and the table of all. */
#ifndef NODE_STORE_ENTRY_H
#define NODE_STORE_ENTRY_H

#include "node/store/lists.h"
#include "node/store/store.h"
#include "proto/base/buf.h"

struct entry {
    struct store_entry shown; /* derived; shown.name is owned through `name`, by through `by` */
    struct share share;       /* derived */
    uint64_t *sources;        /* hash_short() of the blobs that a run of it needs; derived, owned */
    size_t source_count;
    uint64_t patch, base; /* two of the sources, if a project is a patch; else 0 */
    bool derived; /* `shown`, `share` and `sources` belong to shown.digest */
    char *name;               /* owned */
    char *by;                 /* owned, as shown.by */
    char *user_name;          /* owned, as shown.user.name */
    char *repository, *url;   /* owned, as in `shown` */
    char *first_names, *message; /* likewise */
    uint64_t *unmarked;       /* owned, as shown.unmarked */
    bool is_outdated;         /* an earlier release wrote its line of the index */
    struct doc *doc;          /* owned; NULL: only in its file */
    char *file;               /* owned, "2026-11/<id>.<digest>.json"; NULL: none */
    char *stale;              /* owned, another file that the next one replaces; or NULL */
    uint64_t bytes;           /* of the file */
    bool final;               /* the file holds this very document */
    bool is_gone;             /* only its past is here (doc_past.h): it is shown nowhere, */
    bool is_purged;           /* and counts nowhere */
    bool is_summed;           /* its share is in the store's totals */
    bool is_unseen;           /* at the start: the index has it, and no file was found yet */
    bool sealing;             /* the file is being written */
    bool lost;                /* the file did not check */
    bool has_two_requests;    /* DOC_TWO_REQUESTS; derived */
    uint64_t counted;         /* its digest, as it is in the store's buckets */
    struct list *lists[LIST_FACETS]; /* those that it is in, or NULL */
    uint64_t listed_ms;              /* its order_ms in them */
    uint64_t inventory_offset;       /* of its record (inventories.c) */
    size_t inventory_bytes;          /* 0: it has none */
};

struct entry *entry_new(uint64_t id);
void entry_free(struct entry *self_owned);

/* Says whether it is no evaluation, but has facts: then it is always in memory. */
static inline bool entry_has_facts(const struct entry *self)
{
    return self->doc && self->doc->fact_count > 0;
}

/* Says whether it is among the evaluations that people see. */
static inline bool entry_is_shown(const struct entry *self)
{
    return !entry_has_facts(self) && !self->is_gone;
}

/* Says whether a derived entry belongs to an assignment, so that neither it nor its files expire.
 * Its `sources` then name all of its blobs. */
static inline bool entry_is_kept(const struct entry *self)
{
    return self->shown.marking.hand_in.assignment != 0;
}

/* Returns `store_entry.order_ms` for a request; 0 for NULL. */
static inline uint64_t entry_order_ms(const struct doc_req *req)
{
    return !req ? 0 : req->order_ms ? req->order_ms : req->created_ms;
}

/* What an evaluation leaves when it is let go (doc_past.h). Appends text. */
void entry_summarize(const struct entry *self, struct buf *out);

/* Brings `shown` and `share` up to date with the document, if it is in memory. */
void entry_derive(struct entry *self);

/* The file's name by the document's digest and month. Returns owned. */
char *entry_file_name(const struct doc *doc);

/* Reads such a name without its folder. */
bool entry_file_parse(const char *name, uint64_t *id, uint64_t *digest);

/* A line of the index and back; only derived entries with a file have one. entry_decode() fills an
 * entry whose file is the one that the line names; false if the line is about another or damaged.
 */
void entry_encode(const struct entry *self, struct buf *out);
struct entry *entry_decode(const char *json, size_t len);

struct entries {
    struct entry **slots; /* hash table by id */
    size_t room;
    struct entry **order; /* by (order_ms, id), ascending; owns */
    size_t order_room;
    size_t count;
    bool is_unsorted; /* entries_add() appends, until entries_sort() */
};

void entries_fini(struct entries *self);
struct entry *entries_find(const struct entries *self, uint64_t id);

/* Calls `fn` with all entries that have the id_family() of `id`, and with a few others. */
typedef void entries_fn(void *arg, const struct entry *entry);
void entries_each_near(const struct entries *self, uint64_t id, entries_fn *fn, void *arg);

/* Takes an entry whose id is new. */
void entries_add(struct entries *self, struct entry *entry_owned);

/* Restores the order after many entries were added with `is_unsorted`. */
void entries_sort(struct entries *self);

/* Takes an entry out of the table, and frees it. */
void entries_remove(struct entries *self, struct entry *entry);

/* Puts an entry where its new order_ms belongs. */
void entries_move(struct entries *self, struct entry *entry, uint64_t order_ms);

/* Returns the index in `order` of the first entry that is not older than (order_ms, id). */
size_t entries_place(const struct entries *self, uint64_t order_ms, uint64_t id);

#endif
