/* share: what ended on this node is on another one, too, before it is written here.
 *
 *   ended here -> SHARED - RESULT -> its leader; where this node leads, another replica:
 *                  ^                   fetches the evidence (what the tests said, what was printed,
 *                  | each second,      the set-up's log), appends the record
 *                  | a new leader <- RESULT_OK
 *                  +- (the agent)  then it is appended here
 *
 * A record is seen by readers once it is in a document, and goes from there to all nodes. So
 * whatever is seen has its evidence on two nodes, and outlives either of them; and what was on one
 * node alone was never seen: when that node dies the module runs again. A node that sees no other
 * one writes at once; so does one that finds nobody for SHARE_ALONE_MS.
 *
 * A worker is no such node. The leader shares a worker's result as if it had run the module itself,
 * and confirms it to the worker after that. */
#ifndef NODE_MESH_SHARE_H
#define NODE_MESH_SHARE_H

#include "node/mesh/state.h"

#define SHARE_ALONE_MS 30000

/* Keeps a result, of one record or plan, until the agent's next words about it. Copies. */
void share_begin(struct mesh *self, const struct delta *delta, const struct work_ending *ending);

/* The agent wants the leader to hear of an attempt. False: nothing is shared of it. */
bool share_send(struct mesh *self, uint64_t leader, const struct work *work);

/* On the leader: a worker has sent a result, perhaps again, and its evidence is here. Copies. */
void share_relay(struct mesh *self, uint64_t worker, const struct delta *delta,
                 const struct work_ending *ending);

/* The agent has heard of its end, and may not care: then nobody does. */
void share_drop_unsent(struct mesh *self, const struct work *work);

/* `peer` has it. False: nothing is shared of it. */
bool share_confirmed(struct mesh *self, uint64_t peer, const struct work *work);

/* It is written here, too; or could not be, as its end says. */
void share_written(struct mesh *self, const struct work_ending *ending);
void share_forget(struct mesh *self, uint64_t eval); /* 0: of all */

#endif
