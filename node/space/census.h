/* census: decides which blobs (stored files) and trees (unpacked projects) are garbage, because no
 * document refers to them. The collector calls it and deletes the files. Pure.
 *
 * Final documents are not kept in memory, so the census has a row for each, with the names of the
 * files that it refers to and the digest that it had. Every verdict compares these digests with the
 * store's, and reads the unfinished (open) documents anew. It is thus right at the moment of the
 * call, whatever has happened since the files were found. A name is a 64-bit short hash; if two
 * collide, both files stay.
 *
 * A base is a project's archive that later uploads are patches to. Its users are the evaluations
 * with such a patch. */
#ifndef NODE_SPACE_CENSUS_H
#define NODE_SPACE_CENSUS_H

#include "node/doc/docs.h"
#include "node/store/id_set.h"
#include "node/store/unnamed.h"

/* Younger blobs are kept, because their document may still be on other nodes only. */
#define CENSUS_GRACE_S 86400

struct census_row;

/* A zeroed struct is empty. */
struct census {
    struct census_row **rows; /* sorted by the document's id; owned */
    size_t count, capacity;
};

void census_fini(struct census *self); /* leaves it empty */

/* Collects the names in a document, in any thread. Returns owned. */
struct census_row *census_row_new(const struct doc *doc);
/* Adds a row, replacing any earlier row of the same document. */
void census_add(struct census *self, struct census_row *row_owned);

/* Adds the ids of the final documents that need a new row to `out`. */
void census_list_unread(const struct census *self, const struct docs *docs, struct id_set *out);

enum census_kind {
    CENSUS_BLOB,         /* found on the disk */
    CENSUS_DELETED_BLOB, /* named by a deleted evaluation */
    CENSUS_TREE,
};

enum census_verdict {
    CENSUS_KEEP,
    CENSUS_LATER, /* it is in use, or the base of an open document */
    CENSUS_REMOVE,
    CENSUS_REPACK, /* only needed as a base of final documents: trim it to the files they use */
};

struct census_file {
    enum census_kind kind;
    struct hash hash;
    const char *ext;      /* the extension of a CENSUS_BLOB; static */
    int64_t written_s;    /* the Unix time at which a CENSUS_BLOB was written */
    void *arg;            /* for the caller's own use */
    uint64_t released_by; /* `census_users.digest` of users that no longer need this base; or 0 */
    enum census_verdict verdict;
};

/* The state of the node at the time of a verdict; all borrowed. */
struct census_node {
    const struct docs *docs;
    bool has_all_documents; /* the node has caught up with its peers, and has lost no document */
    const struct id_set *in_use; /* blobs and trees; sorted */
    const struct unnamed *unnamed;
    int64_t now_s;
};

/* Sets the verdict of each file. Returns false, with CENSUS_KEEP for all, unless the names in every
 * document are known. Each call visits all of these names, so pass hundreds of files at once. */
bool census_judge(const struct census *self, const struct census_node *node,
                  struct census_file *files, size_t count);

/* An evaluation that has a patch. */
struct census_user {
    uint64_t id;
    struct hash patch;
    struct doc_base base; /* the base that the patch currently applies to */
};

struct census_users {
    struct census_user *items; /* owned */
    size_t count, capacity;
    uint64_t digest; /* a hash of the users' ids */
};

/* Returns the users of a blob that has just got CENSUS_REPACK. */
struct census_users census_find_users(const struct census *self, const struct docs *docs,
                                      const struct hash *base);

#endif
