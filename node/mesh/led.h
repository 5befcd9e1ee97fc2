/* led: the table of the evaluations that this node leads. Its functions feed the queue, which hands
 * out work, with the projects and modules that their documents show as unfinished. owning.c calls
 * them when leadership changes, and changes.c when a document does. */
#ifndef NODE_MESH_LED_H
#define NODE_MESH_LED_H

#include "node/mesh/state.h"

/* See minority.h. */
enum led_hold { LED_NOT_HOLDING, LED_HOLDING, LED_HOLD_EXPIRED };

struct led {
    uint64_t eval; /* The evaluation's id. Must be first: the key for byid_find(). */
    struct ballot ballot;
    bool *fed;        /* Owned. For each project, whether it was added to the queue. */
    uint64_t *plans;  /* Owned. The hash of the plan that each was last fed with; or 0. */
    size_t fed_count; /* The length of both: the number of projects. */
    bool is_adopting; /* An append is recording an earlier leader's clones under `ballot`. */
    enum led_hold hold;
    uint64_t hold_until_ms; /* The end of LED_HOLDING. */
    bool was_stranded;      /* It has waited for its replicas before this node took the lead. */
    enum work_step wait;    /* As running_review_waits() last saw it, like the next. */
    struct work_slots slots;
    struct work_preparation slow; /* The activity that users are shown. It has no counts. */
    struct work slow_work;        /* The attempt that has reported it. */
    uint64_t slow_until_ms;       /* It is forgotten then, unless its node reports again. */
};

/* Returns the entry (borrowed), or NULL if this node does not lead the evaluation. */
struct led *led_find(const struct mesh *self, uint64_t eval);

/* Starts to hand out work under `ballot`, the term that this node has won. May be called again with
 * a higher ballot. */
void led_begin(struct mesh *self, uint64_t eval, struct ballot ballot);

/* Removes the evaluation from the queue. Running attempts are stopped only if it is cancelled or
 * final. Does nothing if this node does not lead it. */
void led_end(struct mesh *self, uint64_t eval);

/* Adds project `p` to the queue, unless its clone is missing or may still be replaced. Call when
 * its commit or its files have arrived. */
void led_feed_project(struct mesh *self, const struct doc *doc, struct led *led, uint32_t p);

/* Passes new plans (lists of modules) and results to the queue. Call after `delta` was appended;
 * `changed` is a mask of enum doc_change. */
void led_feed_changes(struct mesh *self, const struct delta *delta, unsigned changed);
void led_free(struct mesh *self);

/* Updates the Python version and the services that the queue requires for project `p`. If `p` is
 * the empty control project, whose needs are the default of a class, all projects are updated. Call
 * when `p` gets a plan or fails to prepare. Does nothing unless this node leads the evaluation. */
void led_update_needs(struct mesh *self, uint64_t eval, uint32_t p);

#endif
