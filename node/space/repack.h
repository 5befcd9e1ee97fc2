/* repack: removes unused files from a base, the archive (bundle) of a project that later uploads
 * are patches to. The collector starts a repack when only patches still need the base. The
 * evaluations with these patches are its users. The patches stay as they are, so any number of them
 * costs one new bundle.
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

/* Receives the verdict on the old base. CENSUS_REMOVE: these users no longer need it. CENSUS_KEEP:
 * they need all of it. CENSUS_LATER: the repack has failed, which is logged. The handle is invalid
 * from here on. */
typedef void repack_done_fn(void *arg, enum census_verdict verdict);

struct repack_spec {
    const struct sweep_config *config; /* borrowed, as is the pool */
    struct pool *pool;
    struct hash base;
    struct census_users users; /* ownership passes to the repack */
    repack_done_fn *done;      /* never called from within repack_start() */
    void *arg;
};

/* Starts a repack, which frees itself after `done`. */
struct repack *repack_start(const struct repack_spec *spec);

/* Call it when the event loop has ended. The repack then continues without the mesh, driven by
 * flushes of the pool and the store. */
void repack_go_offline(struct repack *self);

#endif
