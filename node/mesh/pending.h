/* pending: the appends to documents and the fetches of blobs that are under way.
 *
 * The mesh does no I/O. It emits an effect with a token, and the host later reports the outcome
 * with the same token. The records here remember the purpose of each operation, so that changes.c
 * can resume the part that started it. */
#ifndef NODE_MESH_PENDING_H
#define NODE_MESH_PENDING_H

#include "node/mesh/state.h"

enum pending_purpose {
    /* Requested by the machine for leadership (OWN) or for replication (SYNC). */
    PENDING_OWN,
    PENDING_SYNC,
    PENDING_RESULT, /* A result from another node, which gets a confirmation. */
    PENDING_END,    /* The outcome of a local attempt, to be reported to its leader. */
    PENDING_SHARE,  /* A result that has waited for its second copy (share.h). */
    PENDING_CLONE,  /* The outcome of a local clone of a repository. */
    PENDING_ADOPT,  /* An earlier leader's clones, recorded under this node's ballot. */
    PENDING_NOTE,   /* A change from MESH_NOTE; the host waits for MESH_NOTED. */
    PENDING_EDIT,   /* A user's edit, which is then copied to a second node. */
    PENDING_NOBODY, /* No part waits for the outcome. */
};

/* An access token that is kept while an operation is under way, and checked again when it ends. The
 * document may not name the token yet, or not any more. */
struct pending_secret {
    uint64_t eval;
    struct hash hash; /* unset if there is none */
};

struct pending_append {
    uint64_t token;
    enum pending_purpose purpose;
    uint64_t caller_token; /* OWN, SYNC: the machine's token. NOTE, EDIT: the host's token. */
    struct delta delta;    /* owned */
    /* The token of the request that the append adds or deletes. */
    struct pending_secret held;
    uint64_t peer;             /* RESULT: the sender. */
    struct work_ending ending; /* The attempt that produced the delta. */
    struct pending_append *next;
};

struct results_incoming;

struct pending_fetch {
    uint64_t token;
    uint64_t caller_token; /* The token of node/own, if no member below is set. */
    struct work work;      /* The preparation or clone that waits for the blobs. */
    /* The node that offered these copies with KEEP; `caller_token` is its request id. */
    uint64_t offerer;
    uint64_t kept_for; /* The evaluation to which the copies belong. */
    bool brings_files; /* Some of the offered files were absent. */
    bool is_sought;    /* The fetch replaces damaged or missing files (refetch.h). */
    bool is_unwanted;
    bool is_submission;                /* It fetches the sources of a forwarded submission. */
    bool is_clone;                     /* It fetches a repository's files or access token. */
    struct results_incoming *incoming; /* Owned. The result whose details are fetched. */
    struct pending_secret held;        /* The token of the request whose blobs are fetched. */
    struct pending_fetch *next;
};

struct pending_blobs {
    const struct hash *blobs;
    const char *const *exts; /* The file extension of each blob; NULL if all are project bundles. */
    size_t count;
    bool has_secret;   /* The last blob is an access token for repositories. */
    uint64_t kept_for; /* The evaluation whose files are copied for redundancy, or 0. */
    bool is_sought;    /* A blob that no source has is recorded as lost. */
};

/* Emit MESH_APPEND or MESH_FETCH, and return the new record (borrowed) for the caller to complete.
 * All arguments are copied. `sources` are the ids of the nodes to ask. */
struct pending_append *pending_append(struct mesh *self, enum pending_purpose purpose,
                                      const struct delta *delta);
struct pending_fetch *pending_fetch(struct mesh *self, const struct pending_blobs *wanted,
                                    const uint64_t *sources, size_t source_count);

/* Remove the record with this token and return it (owned), or return NULL. */
struct pending_append *pending_take_append(struct mesh *self, uint64_t token);
struct pending_fetch *pending_take_fetch(struct mesh *self, uint64_t token);

/* Says whether an append or a fetch that is under way holds this token. */
bool pending_holds_secret(const struct mesh *self, const struct hash *secret);

/* Stops a local attempt. If it still waits for its files, its fetch is marked as unwanted and it
 * never starts. In both cases its end is reported as usual. */
void pending_stop(struct mesh *self, const struct work *work);

void pending_free_appends(struct mesh *self);

#endif
