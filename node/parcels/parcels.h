/* parcels: nodes of a mesh give each other what they have installed, so that the packages of a
 * class are downloaded and compiled once. A parcel is a packed environment (runner/env/parcel.h),
 * and travels as a blob. seek.h decides who installs; whatever goes wrong, a node installs itself.
 */
#ifndef NODE_PARCELS_PARCELS_H
#define NODE_PARCELS_PARCELS_H

#include "node/host/host.h"
#include "runner/env/env.h"

struct parcels;

struct parcels_config {
    struct event_base *base; /* borrowed, as is all below */
    struct host *host;
    struct store *store;
    struct env_store *envs;
    uint64_t patience_ms; /* for a peer's installation and the transfer together */
};

/* From now on the builds of `envs` ask the peers, and peers get answers. Returns owned. */
struct parcels *parcels_new(const struct parcels_config *config);

/* After store_flush(), before host and environments are freed. Builds that wait get no answer.
 * NULL is fine. */
void parcels_free(struct parcels *self_owned);

#endif
