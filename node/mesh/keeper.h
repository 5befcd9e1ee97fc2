/* keeper: the files of an evaluation as KEEP lists them, and the node that is offered them
 * (copies.h). */
#ifndef NODE_MESH_KEEPER_H
#define NODE_MESH_KEEPER_H

#include "node/mesh/pending.h"

#define KEEPER_FETCHES_MAX 16   /* offers at a time; the sender of another one tries again */
#define KEEPER_STEP_FILES  1024 /* a step that has listed so many files reads no more documents */

/* Lists the files that count in a document, each once, sources first. Never the secret. Returns
 * their number; `*out_owned` is for free(). */
size_t keeper_list_files(const struct doc *doc, struct wire_file **out_owned);

/* Describes files of an evaluation for pending_fetch(). The result lives until the next step. */
struct pending_blobs keeper_blobs(struct mesh *self, uint64_t eval, const struct wire_file *files,
                                  size_t count);

/* Says whether this node would only delete the files of an evaluation again. */
bool keeper_is_unwanted(const struct mesh *self, const struct docs_info *info);

/* Fetches the offered files that are missing here, and answers KEPT. Files that this node would
 * only delete again are confirmed without being fetched. */
void keeper_on_keep(struct mesh *self, uint64_t peer, const struct wire_keep *keep);
void keeper_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);

#endif
