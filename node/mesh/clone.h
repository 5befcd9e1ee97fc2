/* clone: repositories are cloned by the leader of their evaluation, after it was acknowledged;
 * their bundles are kept by its replicas, and their secret by who might have to clone.
 *
 * What to do follows from the document alone, and is looked at again whenever something changed:
 *
 *   of a project    where this node leads                          where it is a replica
 *   not cloned      CLONE, under the present ballot                -
 *   cloned, its     FETCH from the replicas, then from all; in     FETCH, again and again
 *   bundle not here vain: CLONE, of the commit that was found
 *   cloned, here    appended under our ballot, if another leader   -
 *                   found it; then fed to the queue
 *
 * Why under our ballot: two leaders may have found two commits, and word of the other one may come
 * late. The larger ballot wins, so nobody's commit is taken from under what runs. */
#ifndef NODE_MESH_CLONE_H
#define NODE_MESH_CLONE_H

#include "node/mesh/pending.h"

/* Does and ends what a document asks for now, and looks at its secret: of all its projects, of one,
 * or of those of a delta that brought sources. Not for uploads: then nothing happens. */
void clone_look(struct mesh *self, uint64_t eval);
void clone_look_project(struct mesh *self, uint64_t eval, uint32_t p);
void clone_look_sources(struct mesh *self, const struct delta *delta);

/* What the host says of a CLONE. */
void clone_ended(struct mesh *self, const struct mesh_event *event);
void clone_progress(struct mesh *self, const struct mesh_event *event);

/* What was appended or fetched for a clone: is_ok says whether it is here now. */
void clone_appended(struct mesh *self, const struct work *work, bool is_ok);
void clone_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);

void clone_member(struct mesh *self); /* somebody came who may have what is missing */
void clone_tick(struct mesh *self);
uint64_t clone_deadline(const struct mesh *self);
void clone_free(struct mesh *self);

/* Of an evaluation that this node leads: fills at most `room`, returns how many there are. */
size_t clone_list(const struct mesh *self, uint64_t eval, struct mesh_clone *out, size_t room);

/* Says whether a repository could not be had at the first try, and this node lacks its token. */
bool clone_awaits_secret(const struct mesh *self, uint64_t eval);

#endif
