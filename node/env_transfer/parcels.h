/* parcels: passes installed environments between the nodes of a mesh, so that the packages of a
 * class are downloaded and compiled once. A parcel is a compressed environment
 * (runner/env/parcel.h), and travels as a blob. Before a node builds an environment, it asks its
 * peers for the parcel. After any failure, it installs the packages itself. */
#ifndef NODE_ENV_TRANSFER_PARCELS_H
#define NODE_ENV_TRANSFER_PARCELS_H

#include "node/host/host.h"
#include "runner/env/env.h"

struct parcels;

struct parcels_config {
    struct event_base *base; /* borrowed, as are the other pointers */
    struct host *host;
    struct store *store;
    struct env_store *envs;
    uint64_t patience_ms; /* the timeout for a peer's installation and the transfer together */
};

/* Makes the builds of `envs` ask the peers first, and starts to answer the peers. Returns owned. */
struct parcels *parcels_new(const struct parcels_config *config);

/* Call it after store_flush(), and before the host and the environments are freed. Waiting builds
 * get no callback. NULL is allowed. */
void parcels_free(struct parcels *self_owned);

#endif
