/* clone_get: obtains the files of one git project that this node lacks. clone.c decides which
 * projects are needed, and calls these functions.
 *
 * If some node has cloned the repository already, its bundle (the archive of the project's files)
 * is fetched from peers. Otherwise, or if that fails, the leader clones it. A private repository
 * needs the evaluation's secret, an access token that only the replicas have. */
#ifndef NODE_MESH_CLONE_GET_H
#define NODE_MESH_CLONE_GET_H

#include "node/mesh/led.h"

#define CLONE_RETRY_MS 2000 /* The first delay before a retry; it doubles with each failure. */

enum clone_stage {
    /* Waits for the next try. */
    CLONE_RESTS,
    CLONE_FETCHES, /* Fetches the bundle or the secret from peers. */
    CLONE_RUNS,    /* The host runs git (MESH_CLONE). */
    CLONE_WRITES,  /* Appends the outcome to the document. */
};

struct clone {
    struct work work; /* `n` counts the clones that were started; `ballot` is that of the latest. */
    enum clone_stage stage;
    struct hash bundle;    /* The bundle that the document names, or zeros. */
    bool has_fetch_failed; /* No peer supplied the bundle in this try. */
    bool is_for_secret;    /* CLONE_FETCHES: the secret is fetched, not the bundle. */
    uint64_t fetch;        /* CLONE_FETCHES: the token of the fetch. */
    uint64_t since_ms;     /* Since when the leader has lacked the files. */
    uint64_t at_ms;        /* CLONE_RESTS: the time of the next try. */
    uint32_t wait_ms;
    uint32_t fetches;
    struct mesh_clone progress;
    struct clone *next;
};

/* Schedules the next try after `wait_ms`, and doubles that delay up to a limit. */
void clone_back_off(struct mesh *self, struct clone *clone);

/* Appends the outcome of the clone, a commit or a failure, under the ballot of `clone->work`. */
void clone_write(struct mesh *self, struct clone *clone, const struct doc_source *found);

/* Takes the next step for a waiting project: fetches it, clones it, records it as lost, or backs
 * off again. `led` is NULL if this node does not lead the evaluation. */
void clone_advance(struct mesh *self, const struct doc *doc, const struct led *led,
                   struct clone *clone);

#endif
