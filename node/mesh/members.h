/* members: connects the membership protocol (SWIM, node/swim/) with the mesh. It informs the other
 * state machines when nodes join, change or die, and announces this node's state by gossip. */
#ifndef NODE_MESH_MEMBERS_H
#define NODE_MESH_MEMBERS_H

#include "node/mesh/state.h"

/* Passes an event to SWIM, and applies its effects. */
void members_step(struct mesh *self, const struct swim_event *event);
/* Handles MESH_LINK_DOWN: the link to a peer has closed or could not be opened. */
void members_link_down(struct mesh *self, const struct mesh_event *event);

/* Passes the load of every member to the leader's queue. Called every MEMBERS_LOAD_MS while this
 * node leads an evaluation. */
#define MEMBERS_LOAD_MS 1000
void members_update_loads(struct mesh *self);

/* Announces this node's load if it has changed. A new number of slots is announced at most every
 * MEMBERS_SLOTS_MS, because it may fluctuate with the machine's load. */
#define MEMBERS_SLOTS_MS 1000
void members_announce_load(struct mesh *self);

/* Returns when a delayed number of slots is to be announced, in monotonic ms, or UINT64_MAX. */
uint64_t members_deadline(const struct mesh *self);

/* Announces this node's current state, such as its slots and whether it drains. */
void members_announce_self(struct mesh *self);

/* Announces the free space of the disk if it differs from the announced one by more than a tenth:
 * each announcement is a rumor for the whole mesh. */
void members_announce_free(struct mesh *self, uint32_t free_mib);

/* Announces how many items this node's store has lost, if that number has changed. */
void members_announce_losses(struct mesh *self, uint32_t losses);

#endif
