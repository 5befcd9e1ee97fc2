/* submission: an undecided request with an Idempotency-Key, and the clients that wait for it.
 *
 * One node, the home of the key, decides on such a request (home.c). Other nodes
 * forward it there (submit.c). Both keep their state in this record. */
#ifndef NODE_MESH_SUBMISSION_H
#define NODE_MESH_SUBMISSION_H

#include "node/mesh/state.h"

#define SUBMISSION_RETRY_S   2
#define SUBMISSION_WAITS_MAX 64
#define SUBMISSION_GONE_MAX  8

enum submission_stage {
    /* Asks the peers whether the evaluation exists. */
    SUBMISSION_ASKS,
    /* Fetches the sources from the forwarding node. */
    SUBMISSION_FETCHES,
    /* Waits for the replicas to store the new evaluation. */
    SUBMISSION_OFFERED,
    /* The evaluation exists; waits until it has a leader. */
    SUBMISSION_KNOWN,
    /* Makes sure that the replicas of the existing evaluation have its sources. Like KNOWN, it is
     * only for an evaluation whose id is the hash of its key. */
    SUBMISSION_CONFIRMS,
    /* Was forwarded to its home. */
    SUBMISSION_SENT,
};

/* A local client (`peer` is 0), or a node that has forwarded its client's request. */
struct submission_waiter {
    uint64_t peer;
    uint64_t token; /* The client's token, or the node's request id. */
};

struct submission {
    uint64_t eval;      /* The key's hash. Without `doc_req.key_hash`, also the evaluation's id. */
    uint64_t offered;   /* OFFERED: the id of the new evaluation. */
    struct delta delta; /* Owned. Holds the request. */
    enum submission_stage stage;
    struct submission_waiter waits[SUBMISSION_WAITS_MAX];
    size_t wait_count;
    uint64_t asked;  /* The token of the running read or fetch. */
    uint64_t ask_ms; /* KNOWN: when to read again. CONFIRMS: when to resend or to stop waiting. */
    uint64_t until_ms;
    uint64_t sent_ms; /* SENT: when the request was forwarded. */
    uint64_t home;    /* SENT: the node that decides. */
    uint32_t rid;     /* SENT, CONFIRMS: the request id of the message. */
    uint32_t acked;   /* CONFIRMS: one bit for each replica that has confirmed. */
    /* Homes that have failed, and are not tried again. */
    uint64_t gone[SUBMISSION_GONE_MAX];
    size_t gone_count;
    struct submission *next;
};

/* Registers a request, and copies `delta`. Returns the new submission (borrowed), which the caller
 * must start. Returns NULL if the request has joined an existing submission, or was refused because
 * its body differs or a limit is reached. */
struct submission *submission_add(struct mesh *self, const struct delta *delta,
                                  const struct submission_waiter *from);
struct submission *submission_find(const struct mesh *self, uint64_t eval);
bool submission_has_body(const struct submission *self, const struct hash *body);

/* Returns whether a waiting submission names the repository access token with this hash. */
bool submission_needs(const struct mesh *self, const struct hash *secret);

/* Each responds to all waiters, and removes the submission. */
void submission_respond(struct mesh *self, struct submission *submission,
                        struct wire_submitted response);
void submission_accept(struct mesh *self, struct submission *submission, uint64_t eval,
                       unsigned replicas);
void submission_refuse(struct mesh *self, struct submission *submission,
                       enum wire_why_submitted why);
void submission_free(struct mesh *self);

#endif
