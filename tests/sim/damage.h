/* damage: makes simulated disks lose records and blobs that they had synced. Random faults and
 * scenarios use it to test the mesh's repairs, and always leave one copy. */
#ifndef TESTS_SIM_DAMAGE_H
#define TESTS_SIM_DAMAGE_H

#include "tests/sim/sim.h"

/* Draws a document of one node. Some or all other nodes lose its records, or one of its files. */
void damage_strike(struct sim *self);

/* The node loses a final document, or the results in an unfinished one. For the latter it must be
 * down, because a log is read only at the start. */
void damage_records(struct sim *self, struct sim_node *node, uint64_t eval);

/* A node that is down loses a document with its votes, and does not know that it had it. */
void damage_log(struct sim *self, struct sim_node *node, uint64_t eval);

/* The node loses a file of a final evaluation. With `is_noticed` it must be up, and gets
 * MESH_DAMAGED. */
void damage_blob(struct sim *self, struct sim_node *node, uint64_t eval, const struct hash *blob,
                 bool is_noticed);

/* Checks rule L7. Returns false, with a description in `why`, while a loss is not repaired. */
bool damage_is_repaired(struct sim *self, struct buf *why);

#endif
