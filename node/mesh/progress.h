/* progress: how far modules have got, as their executors said last. */
#ifndef NODE_MESH_PROGRESS_H
#define NODE_MESH_PROGRESS_H

#include "node/mesh/state.h"

/* The tests of a module have begun: told by the runner (`peer` 0), or by an executor. The leader
 * hears it at once: what may have ended a node depends on it. */
void progress_begun(struct mesh *self, uint64_t peer, const struct work *work);

/* From the runner (`peer` 0), or from an executor of an evaluation that is led here. The leader of
 * what runs here is told now and then. */
void progress_update(struct mesh *self, uint64_t peer, const struct work *work,
                     const struct doc_tally *tally);

/* Zero where nothing was said. */
struct doc_tally progress_tally(const struct mesh *self, const struct work *work);

/* Of a module that has ended, or (m: WORK_CHORE) of a whole evaluation. */
void progress_forget(struct mesh *self, uint64_t eval, uint32_t p, uint32_t m);
/* A module that runs here may outlast its deadline by `extra_ms`: tells its leader. */
void progress_extend(struct mesh *self, const struct work *work, uint32_t extra_ms);

/* The start of the session of a module that runs here has cost `start_ms`: tells its leader. */
void progress_report_startup(struct mesh *self, const struct work *work, uint32_t start_ms);

void progress_free(struct mesh *self);

#endif
