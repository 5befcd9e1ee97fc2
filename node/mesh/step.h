/* step: the event queue and the temporary memory of one mesh_step().
 *
 * An effect of one state machine is often an event for another. Such events are queued and handled
 * in order, so that no machine is re-entered while its effects are being applied. Data that an
 * event borrows must therefore live until the end of the step; step_hold(), step_scratch() and
 * step_copy() provide for that. Effects and temporary memory are available only within
 * mesh_step(). */
#ifndef NODE_MESH_STEP_H
#define NODE_MESH_STEP_H

#include "node/mesh/state.h"

enum step_kind {
    STEP_SWIM,
    STEP_OWN,
    STEP_QUEUE,
    STEP_AGENT,
    STEP_SYNC,
    STEP_MESSAGE, /* A message from this node to itself. */
};

struct step_event {
    enum step_kind kind;
    union {
        struct swim_event swim;
        struct own_event own;
        struct queue_event queue;
        struct agent_event agent;
        struct sync_event sync;
        const struct wire_msg *msg;
    };
};

/* A request to check which clones, project files and access token an evaluation still needs.
 * Rechecks run when the event queue is empty. */
struct step_recheck {
    uint64_t eval;
    uint32_t p;         /* A project's index, or WORK_CHORE for all projects. */
    struct hash secret; /* If set, only the access token with this hash is checked. */
};

struct step *step_new(void); /* returns owned */
void step_free(struct step *self_owned);

/* Begins a step whose effects go to `out`, and frees the memory of the previous step. */
void step_begin(struct mesh *self, struct mesh_out *out);

/* Takes ownership of `object`. When the next step begins, it calls `fini` and then free(). */
void step_hold(struct mesh *self, void *object, void (*fini)(void *object));

/* Returns memory that lives until the next step. */
void *step_scratch(struct mesh *self, size_t bytes);
void *step_copy(struct mesh *self, const void *bytes, size_t len);

/* Adds a zeroed effect of this kind for the host. The pointer is valid until the next one is
 * added. */
struct mesh_effect *step_effect(struct mesh *self, enum mesh_effect_kind kind);

/* Each queues an event, with the current time, for one machine: leadership (own), the local slots
 * (agent), the leader's work (queue), membership (swim) or replication (sync). */
void step_own(struct mesh *self, struct own_event event);
void step_agent(struct mesh *self, struct agent_event event);
void step_queue(struct mesh *self, struct queue_event event);
void step_swim(struct mesh *self, struct swim_event event);
void step_sync(struct mesh *self, struct sync_event event);

/* Sends a message to `peer`, or drops it if `peer` is no member. A message to this node itself is
 * queued as an event, so the data to which it points must live until the end of the step. */
void step_send(struct mesh *self, uint64_t peer, const struct wire_msg *msg);

/* Sends a message to a node that need not be a member yet. `peer` must not be this node. */
void step_send_to(struct mesh *self, uint64_t peer, const struct wire_addr *addr,
                  const struct wire_msg *msg);

/* Each queues a recheck, unless an equal one is already queued. */
void step_recheck(struct mesh *self, uint64_t eval, uint32_t p);
void step_recheck_secret(struct mesh *self, uint64_t eval, const struct hash *secret);

/* Each moves the oldest item of its queue to `out`, or returns false if the queue is empty. */
bool step_next_event(struct mesh *self, struct step_event *out);
bool step_next_recheck(struct mesh *self, struct step_recheck *out);

#endif
