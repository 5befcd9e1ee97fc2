/* submission: a request under an Idempotency-Key, and who waits for its answer: see submit.h. */
#ifndef NODE_MESH_SUBMISSION_H
#define NODE_MESH_SUBMISSION_H

#include "node/mesh/state.h"

#define SUBMISSION_RETRY_S   2
#define SUBMISSION_WAITS_MAX 64
#define SUBMISSION_GONE_MAX  8

enum submission_stage {
    SUBMISSION_ASKS,
    SUBMISSION_FETCHES,
    SUBMISSION_OFFERED,
    SUBMISSION_KNOWN,
    SUBMISSION_CONFIRMS,
    SUBMISSION_SENT,
};

struct submission_waiter { /* for the answer: a client here (no peer), or a node that has one */
    uint64_t peer;
    uint64_t token; /* the client's, or the node's rid */
};

struct submission {
    uint64_t eval;
    struct delta delta; /* owned: the request */
    enum submission_stage stage;
    struct submission_waiter waits[SUBMISSION_WAITS_MAX];
    size_t wait_count;
    uint64_t asked;  /* token of the question or fetch that goes on */
    uint64_t ask_ms; /* KNOWN: ask again then; CONFIRMS: send again, or be content */
    uint64_t until_ms;
    uint64_t sent_ms; /* SENT */
    uint64_t home;    /* SENT */
    uint32_t rid;     /* SENT, CONFIRMS */
    uint32_t acked;   /* CONFIRMS: a bit a replica */
    uint64_t gone[SUBMISSION_GONE_MAX];
    size_t gone_count;
    struct submission *next;
};

/* Adds one who waits. Copies the delta. Returns NULL when there is nothing left to do: it was
 * answered, or waits with another one. */
struct submission *submission_add(struct mesh *self, const struct delta *delta,
                                  const struct submission_waiter *from);
struct submission *submission_find(const struct mesh *self, uint64_t eval);
bool submission_has_body(const struct submission *self, const struct doc_req *req);

/* Says whether one waits whose request names that secret. */
bool submission_needs(const struct mesh *self, uint64_t eval, const struct hash *secret);

/* Each answers all who wait, and ends it. */
void submission_respond(struct mesh *self, struct submission *submission,
                        struct wire_submitted response);
void submission_accept(struct mesh *self, struct submission *submission, unsigned replicas);
void submission_refuse(struct mesh *self, struct submission *submission,
                       enum wire_why_submitted why);
void submission_free(struct mesh *self);

#endif
