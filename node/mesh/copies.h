/* copies: keeps the files of every evaluation on COPIES_WANTED nodes, its keepers. This is the
 * sending side, which the mesh informs of changes of members and documents; keeper.h receives.
 *
 * The keepers are the evaluation's live replicas, then other full nodes (not workers) by rendezvous
 * hashing. Every node offers its files to the keepers (KEEP), which fetch the missing ones and
 * confirm (KEPT). It does so when an evaluation becomes final, when its keepers change, and once
 * after the start. A draining node is no keeper, so the same rule hands its files over. A
 * confirmation lasts for COPIES_RENEW_MS, or until the keeper restarts.
 *
 * One batch is under way at a time, with a KEEP for each of several evaluations. Unless the node
 * drains, it then pauses for as long as the batch took, or for an eighth of that if batches are
 * large and quick. Workers take no part. */
#ifndef NODE_MESH_COPIES_H
#define NODE_MESH_COPIES_H

#include "node/mesh/state.h"

#define COPIES_WANTED   3
#define COPIES_HASH_MS  5000
#define COPIES_RENEW_MS (UINT64_C(24) * 3600 * 1000)

/* Sets self->copies, which stays NULL on a node that takes no part. */
void copies_init(struct mesh *self);
void copies_free(struct mesh *self);

/* Says whether this node, which must take part, is now a keeper of the evaluation. */
bool copies_is_keeper(const struct mesh *self, const struct inventory *inventory);

/* Call when a full node other than this one has come, gone or changed. */
void copies_member(struct mesh *self, const struct swim_view *view);

/* Call when the link to `peer` has closed; its open offers fail. `is_broken` means that the link
 * was not closed in order, so the last messages may be lost. */
void copies_link_down(struct mesh *self, uint64_t peer, bool is_broken);

/* Call when a document has changed. `changed` is a mask of enum doc_change. */
void copies_changed(struct mesh *self, uint64_t eval, unsigned changed);

/* Call when files of an evaluation have arrived. This node offers them in turn, because their
 * sender may die, or may not reach the other keepers. */
void copies_got_files(struct mesh *self, uint64_t eval);

/* Call for each submission, and again with the id under which it is accepted. A repeated one may
 * bring sources of a final evaluation that the keepers have never had. */
void copies_submitted(struct mesh *self, uint64_t eval);

/* Handle a keeper's response, and a peer's report of evaluations with too few copies. */
void copies_on_kept(struct mesh *self, uint64_t peer, const struct wire_kept *kept);
void copies_on_scarce(struct mesh *self, uint64_t peer, const struct wire_scarce *scarce);

/* Call when this node has begun to drain, and so has stopped being a keeper. */
void copies_drain(struct mesh *self);

/* Call when `must_verify` has lifted the limit of COPIES_HASH_MS. Hashing begins again. */
void copies_verify(struct mesh *self);

/* For a draining node that will store no more results. The first call offers the unfinished
 * evaluations once more. When no copy is missing, the keepers hash their copies of this node's
 * files, for at most COPIES_HASH_MS. Returns whether that has ended, too. */
bool copies_finish(struct mesh *self);

/* The tick sends the batches and reports that are due; it runs in every step. The deadline is the
 * time of the next of these in monotonic ms, or UINT64_MAX. */
void copies_tick(struct mesh *self);
uint64_t copies_deadline(const struct mesh *self);

#endif
