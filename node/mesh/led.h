/* led: the evaluations that this node leads, and what its queue is fed of them. */
#ifndef NODE_MESH_LED_H
#define NODE_MESH_LED_H

#include "node/mesh/state.h"

struct led {
    uint64_t eval; /* first: see byid.h */
    struct ballot ballot;
    bool *fed;        /* owned: the projects that the queue was told to run */
    size_t fed_count; /* of all projects */
    bool is_adopting; /* see clone.c */
};

/* NULL: this node does not lead it. */
struct led *led_find(const struct mesh *self, uint64_t eval);

/* When own says that a majority has promised `ballot`; again with a higher one. */
void led_begin(struct mesh *self, uint64_t eval, struct ballot ballot);

/* When somebody else leads it, or nobody has to: what runs goes on unless it is over. */
void led_end(struct mesh *self, uint64_t eval);

/* After a source or a bundle of a project came: feeds the project, if it is cloned and settled. */
void led_feed_project(struct mesh *self, const struct doc *doc, struct led *led, uint32_t p);

/* After the append of plans or records, whoever made them: what is over, and what is new. */
void led_feed_changes(struct mesh *self, const struct delta *delta, unsigned changed);
void led_free(struct mesh *self);

/* Tells the queue the needs of project p, or of all projects where p decides for a class. To be
 * called when p gets a plan or a failure. Does nothing unless this node leads the evaluation. */
void led_update_needs(struct mesh *self, uint64_t eval, uint32_t p);

#endif
