/* pending: what this node has asked its disk and other nodes for, and on whose behalf. changes.h
 * says what follows when it is done. */
#ifndef NODE_MESH_PENDING_H
#define NODE_MESH_PENDING_H

#include "node/mesh/state.h"

enum pending_purpose {
    PENDING_OWN,
    PENDING_SYNC,
    PENDING_RESULT, /* an executor's, to be confirmed */
    PENDING_END,    /* of an attempt here, to be told to its leader */
    PENDING_SHARE,  /* of one that another node has: see share.h */
    PENDING_CLONE,  /* a source that was found here */
    PENDING_ADOPT,  /* sources that another leader found, under our ballot */
    PENDING_NOTE,   /* facts that somebody waits for */
    PENDING_EDIT,   /* see edit.h */
    PENDING_NOBODY, /* nothing hangs on it */
};

struct pending_append {
    uint64_t token;
    enum pending_purpose purpose;
    uint64_t caller_token; /* OWN, SYNC: the machine's token; NOTE, EDIT: the event's */
    struct delta delta;    /* owned */
    struct hash secret;    /* of an evaluation that this deletes: its document will not say it */
    uint64_t peer;         /* RESULT: who told it */
    struct work_ending ending; /* of the attempt that left it */
    struct pending_append *next;
};

struct results_incoming;

struct pending_fetch {
    uint64_t token;
    uint64_t caller_token; /* own's token, if nothing below is set */
    struct work work;      /* of the chore that waits for its bundles */
    uint64_t offerer;      /* who sent the KEEP, whose rid is `inner`; see keeper.h */
    uint64_t kept_for;     /* and its evaluation */
    bool brings_files;     /* some of the offered files were absent */
    bool is_sought;        /* see refetch.h */
    bool is_unwanted;
    bool is_submission;                /* see home.h */
    bool is_clone;                     /* see clone.h */
    struct results_incoming *incoming; /* owned; see results.h */
    struct pending_fetch *next;
};

struct pending_blobs {
    const struct hash *blobs;
    const char *const *exts; /* as in struct mesh_effect */
    size_t count;
    bool has_secret;   /* the last one is */
    uint64_t kept_for; /* they are copies of this evaluation's files; or 0 */
    bool is_sought;    /* see refetch.h */
};

/* Each adds the effect, and returns what to fill in. The delta is copied. */
struct pending_append *pending_append(struct mesh *self, enum pending_purpose purpose,
                                      const struct delta *delta);
struct pending_fetch *pending_fetch(struct mesh *self, const struct pending_blobs *wanted,
                                    const uint64_t *sources, size_t source_count);

/* Each returns, owned, what has the token; NULL: nothing has. */
struct pending_append *pending_take_append(struct mesh *self, uint64_t token);
struct pending_fetch *pending_take_fetch(struct mesh *self, uint64_t token);

/* An attempt here is not wanted: it is told so, or not begun when its bundles have come. Its end
 * will be told all the same. */
void pending_stop(struct mesh *self, const struct work *work);

void pending_free_appends(struct mesh *self);

#endif
