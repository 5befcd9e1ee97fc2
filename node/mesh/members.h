/* members: what swim does, and what the other machines hear of members. */
#ifndef NODE_MESH_MEMBERS_H
#define NODE_MESH_MEMBERS_H

#include "node/mesh/state.h"

void members_step(struct mesh *self, const struct swim_event *event);
void members_link_down(struct mesh *self, const struct mesh_event *event);

/* Tells the queue of everybody's load: each MEMBERS_LOAD_MS while there is something to give out.
 */
#define MEMBERS_LOAD_MS 1000
void members_update_loads(struct mesh *self);

/* Tells the others of this node's, if it has changed; a new number of slots each MEMBERS_SLOTS_MS
 * at most, for it may follow the machine's load. */
#define MEMBERS_SLOTS_MS 1000
void members_announce_load(struct mesh *self);

/* When it has a number of slots to tell; UINT64_MAX: it has none. */
uint64_t members_deadline(const struct mesh *self);

/* Tells the others what this node is now: its slots, and whether it drains. */
void members_announce_self(struct mesh *self);

/* Announces the free space of the disk if it differs from the announced one by more than a tenth:
 * each announcement is a rumor for the whole mesh. */
void members_announce_free(struct mesh *self, uint32_t free_mib);

/* Announces the number of losses if it has changed. */
void members_announce_losses(struct mesh *self, uint32_t losses);

#endif
