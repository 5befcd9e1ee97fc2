/* docs: what the machines read of this node's documents.
 *
 * The real store gives it (node/store/store_docs.h), and so does the simulator's. Everything here
 * is durable: what was asked to be appended and is not on disk yet cannot be seen. Nothing changes
 * during a machine's step.
 *
 * The digest of all is the xor of the documents' digests, kept up to date at each join: equal roots
 * mean equal stores. It is kept in 256 buckets by id, so that two stores find out cheaply where
 * they differ. */
#ifndef NODE_DOC_DOCS_H
#define NODE_DOC_DOCS_H

#include "node/doc/doc.h"

#define DOCS_BUCKETS 256

/* The most documents of a mesh, deleted ones included. With many more, the digests of one bucket
 * no longer fit in a message, and a comparison of two stores never ends. */
#define DOCS_MAX 900000

struct inventory;

/* What is known of a document without reading its file. */
struct docs_info {
    uint64_t id;
    uint64_t digest;
    uint64_t created_ms; /* wall clock of who accepted it; 0 while its request is not known */
    bool is_final;       /* sealed and committed, or past */
    bool is_past;        /* it takes nothing in (doc_past.h) */
    bool is_gone;        /* only its past is here */
    bool is_kept;        /* its files are never evicted (entry_is_kept()) */
};

/* The part of a document that this node may have lost to a damaged disk, from least to most. */
enum docs_loss {
    DOCS_LOST_NOTHING,
    DOCS_LOST_RECORDS, /* any records from before the start of this process */
    DOCS_LOST_RESULT,  /* it was final here */
    DOCS_LOST_FOR_GOOD, /* likewise, and the operator has acknowledged the loss */
};

typedef void docs_info_fn(void *arg, const struct docs_info *info);
typedef void docs_doc_fn(void *arg, const struct doc *doc);

struct docs {
    /* Returns the document, or NULL. Borrowed until the end of the step, a final one only until the
     * next find(): those are read from files, which costs some ms. */
    const struct doc *(*find)(void *arg, uint64_t id);

    /* False when there is no such document. Never reads a file. */
    bool (*info)(void *arg, uint64_t id, struct docs_info *out);

    /* Calls `fn` with each evaluation that is not final; in the order of creation. */
    void (*each_open)(void *arg, docs_doc_fn *fn, void *fn_arg);

    /* Calls `fn` with every document, final or not; in any order that is the same for the same
     * history. */
    void (*each)(void *arg, docs_info_fn *fn, void *fn_arg);

    /* A shortcut for each(), which may skip documents outside the family of `id`. May be NULL. */
    void (*each_of_family)(void *arg, uint64_t id, docs_info_fn *fn, void *fn_arg);

    /* The digests of the DOCS_BUCKETS buckets; borrowed until the end of the step. */
    const uint64_t *(*buckets)(void *arg);

    bool (*has_blob)(void *arg, const struct hash *blob);

    /* Like has_blob(), but looks only for the extension `ext`. May be NULL. */
    bool (*has_blob_as)(void *arg, const struct hash *blob, const char *ext);

    /* A shortcut for find() and inventory_init(), which the caller uses if this returns false. `out`
     * must be zeroed. May be NULL. */
    bool (*inventory)(void *arg, uint64_t id, struct inventory *out);

    /* This node has evicted files of evaluations that were created before this time of the wall
     * clock; 0: of none. May be NULL. */
    uint64_t (*evicted_ms)(void *arg);

    /* Says whether the evaluation is a class whose files this node does not evict. Unlike with
     * `is_kept`, they may have been evicted earlier, so their absence is no loss. May be NULL. */
    bool (*keeps_class)(void *arg, uint64_t id);

    /* Of a document that is absent or not final; `created_ms` is 0 if unknown. May be NULL. */
    enum docs_loss (*loss)(void *arg, uint64_t id, uint64_t created_ms);

    void *arg;
};

/* Which bucket a document is in; the same on all nodes. */
unsigned docs_bucket(uint64_t id);

/* The digests that docs.buckets() gives, for who keeps documents. */
struct docs_digests {
    uint64_t buckets[DOCS_BUCKETS];
};

/* Adds a document's digest, or takes it out again. */
void docs_count(struct docs_digests *self, uint64_t id, uint64_t digest);

/* The xor of the buckets. Its low 32 bits are `shash` in datagrams. */
uint64_t docs_root(const struct docs *self);

/* Lists the documents with the id_family() of `id`, except those that are gone, in an owned array.
 * Returns how many there are. */
size_t docs_find_family(const struct docs *self, uint64_t id, uint64_t **out_owned);

/* Returns the number by which rendezvous hashing chooses the nodes for a document. All evaluations
 * of one Idempotency-Key get the same nodes. */
static inline uint64_t docs_placement(uint64_t id) { return id_family(id); }

/* Says whether a node that leads the evaluation could need the repositories' secret: something is
 * not cloned, a bundle is not here, or the present owner has not said that it goes on from these
 * very commits (until then another one may come to count, whose bundle is nowhere); or statuses are
 * to be told. False where there is no secret. */
bool docs_needs_secret(const struct docs *self, const struct doc *doc);

/* Says whether this node, which is no replica, could go on from what it has: the bundles are here,
 * or can be had from repositories that are open to all. A secret is for replicas alone. An uploaded
 * project that is complete needs no bundle: a rerun does not fetch it. */
bool docs_can_lead(const struct docs *self, const struct doc *doc);

#endif
