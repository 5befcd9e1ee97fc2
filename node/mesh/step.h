/* step: what lives for one step of the mesh, and what its machines say to each other in it.
 *
 * An effect of one machine often is an event of another. It is not given to it at once, from within
 * the first one's list, but kept, and taken in its turn: so no machine is stepped while what it
 * said is being acted upon. What an event borrows must live to the end of the step: step_hold(),
 * step_scratch(), step_copy(). All of this is for use within mesh_step() only. */
#ifndef NODE_MESH_STEP_H
#define NODE_MESH_STEP_H

#include "node/mesh/state.h"

enum step_kind {
    STEP_SWIM,
    STEP_OWN,
    STEP_QUEUE,
    STEP_AGENT,
    STEP_SYNC,
    STEP_MESSAGE, /* of this node to itself */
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

/* Something of an evaluation to be looked at again, once the machines have nothing left to say. */
struct step_recheck {
    uint64_t eval;
    uint32_t p;         /* a project, or WORK_CHORE for all of them */
    struct hash secret; /* if set: only whether this one is still needed */
};

struct step *step_new(void); /* returns owned */
void step_free(struct step *self_owned);

/* Begins a step whose effects go to `out`; frees what the last one held. */
void step_begin(struct mesh *self, struct mesh_out *out);

/* Owns `what` until the next step, then calls `fini` and frees it. */
void step_hold(struct mesh *self, void *object, void (*fini)(void *object));

/* Returns memory that lives until the next step. */
void *step_scratch(struct mesh *self, size_t bytes);
void *step_copy(struct mesh *self, const void *bytes, size_t len);

/* Adds an effect that is zero but for its kind, to be filled in before the next one is added. */
struct mesh_effect *step_effect(struct mesh *self, enum mesh_effect_kind kind);

/* Each keeps an event for a machine; the time is filled in. */
void step_own(struct mesh *self, struct own_event event);
void step_agent(struct mesh *self, struct agent_event event);
void step_queue(struct mesh *self, struct queue_event event);
void step_swim(struct mesh *self, struct swim_event event);
void step_sync(struct mesh *self, struct sync_event event);

/* Sends a message over the link with `peer`, if that is a member. This node gets its own messages
 * as events, and what they point to must live as theirs does. */
void step_send(struct mesh *self, uint64_t peer, const struct wire_msg *msg);

/* The same to one who need not be a member yet, never this node. */
void step_send_to(struct mesh *self, uint64_t peer, const struct wire_addr *addr,
                  const struct wire_msg *msg);

/* Has clones, bundles and secret of an evaluation, or of one project, looked at (clone.h). */
void step_recheck(struct mesh *self, uint64_t eval, uint32_t p);
void step_recheck_secret(struct mesh *self, uint64_t eval, const struct hash *secret);

/* Take out the oldest one; false: there is none. */
bool step_next_event(struct mesh *self, struct step_event *out);
bool step_next_recheck(struct mesh *self, struct step_recheck *out);

#endif
