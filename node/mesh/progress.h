/* progress: tracks how many tests of each running module have finished, for live status, and
 * reports the progress of local modules to their leader. The counts are kept only in memory. */
#ifndef NODE_MESH_PROGRESS_H
#define NODE_MESH_PROGRESS_H

#include "node/mesh/state.h"

/* Records that the tests of a module have begun on `peer`, or on this node if `peer` is 0. The
 * leader is informed at once, because it must know which modules were running if the node dies. */
void progress_begun(struct mesh *self, uint64_t peer, const struct work *work);

/* Records a module's test counts from `peer`, or from the local runner if `peer` is 0. Local counts
 * are sent to the leader at most twice a second. */
void progress_update(struct mesh *self, uint64_t peer, const struct work *work,
                     const struct doc_tally *tally);

/* Returns the latest counts of an attempt, or zeros if none were reported. */
struct doc_tally progress_tally(const struct mesh *self, const struct work *work);

/* Frees the counts of module `m` of project `p`, or of the whole evaluation if `m` is
 * WORK_CHORE. */
void progress_forget(struct mesh *self, uint64_t eval, uint32_t p, uint32_t m);
/* Informs the leader that a local module may exceed its deadline by `extra_ms`. */
void progress_extend(struct mesh *self, const struct work *work, uint32_t extra_ms);

/* Informs the leader that the pytest session of a local module took `start_ms` to start. */
void progress_report_startup(struct mesh *self, const struct work *work, uint32_t start_ms);

/* Informs the leader that the tests of a local module's session have run for `work->divide_ms`. */
void progress_report_long(struct mesh *self, const struct work *work);

/* Informs the leader what a local preparation or session is doing. */
void progress_report_activity(struct mesh *self, const struct work *work,
                              const struct work_activity *activity);

/* Informs the leader that a local preparation has got a slot, and so waits for no other work. */
void progress_report_slot(struct mesh *self, const struct work *work);

void progress_free(struct mesh *self);

#endif
