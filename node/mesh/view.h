/* view: what runs of evaluations that others lead. It is in no document: the leader tells whoever
 * reads one (LIVE), and that is kept here for as long as it may be true. */
#ifndef NODE_MESH_VIEW_H
#define NODE_MESH_VIEW_H

#include "node/mesh/state.h"

struct view {
    uint64_t eval;
    struct ballot ballot;
    uint64_t received_ms;
    bool is_preparing;
    struct mesh_running *running;
    size_t count;
    struct mesh_clone *clones;
    size_t clone_count;
    struct view *next;
};

void view_on_live(struct mesh *self, uint64_t peer, const struct wire_live *live);

/* What the leader under the present fence said lately, or NULL. */
const struct view *view_find(const struct mesh *self, uint64_t eval);
void view_forget(struct mesh *self, uint64_t eval); /* 0: of all */

#endif
