/* view: caches the running modules and clones of evaluations that other nodes lead. Documents do
 * not contain this state. The leader sends it in a LIVE message to each node that reads the
 * evaluation, and running.c serves it to the API. */
#ifndef NODE_MESH_VIEW_H
#define NODE_MESH_VIEW_H

#include "node/mesh/state.h"

struct view {
    uint64_t eval;
    struct ballot ballot;
    uint64_t received_ms;
    struct work_slots slots;
    struct work_preparation preparation;
    bool is_preparing;
    enum work_step step;
    struct periods periods;
    struct mesh_running *running;
    size_t count;
    struct mesh_clone *clones;
    size_t clone_count;
    struct view *next;
};

/* Stores a report, unless `peer` is not the leader that it names or this node leads the
 * evaluation. */
void view_on_live(struct mesh *self, uint64_t peer, const struct wire_live *live);

/* Returns the current leader's report (borrowed), or NULL if there is none from the last 30 s. */
const struct view *view_find(const struct mesh *self, uint64_t eval);
/* Frees the view of an evaluation, or all views if `eval` is 0. */
void view_forget(struct mesh *self, uint64_t eval);

#endif
