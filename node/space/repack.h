/* repack: replaces a base that only patches need with one that has only the files that they use.
 * The patches stay as they are, so any number of them costs one new bundle.
 *
 *     fetch the patches, and bases that peers have announced
 *       -> write the trimmed base -> make it durable -> add it to the documents (doc_base.h)
 *
 * Every node that has the old base does this by itself, and keeps that base until the end. So a
 * crash at any point loses no copy, and nodes need not agree; usually they write the same bytes. An
 * evaluation whose patch cannot be fetched is left to the nodes that have it. */
#ifndef NODE_SPACE_REPACK_H
#define NODE_SPACE_REPACK_H

#include "node/pool.h"
#include "node/space/census.h"
#include "node/space/sweep.h"

struct repack;

/* The verdict on the old base, as far as these users go. CENSUS_KEEP: they need all of it.
 * CENSUS_LATER: a failure, which is logged. The handle is invalid from here on. */
typedef void repack_done_fn(void *arg, enum census_verdict verdict);

struct repack_spec {
    const struct sweep_config *config; /* borrowed, as is the pool */
    struct pool *pool;
    struct hash base;
    struct census_users users; /* the repack takes them */
    repack_done_fn *done;      /* never called from within repack_start() */
    void *arg;
};

struct repack *repack_start(const struct repack_spec *spec);

/* Call it when the loop has ended. The repack goes on without the mesh, as pool and store are
 * flushed. */
void repack_go_offline(struct repack *self);

#endif
