/* offers: the parcels (installed environments, compressed into blobs) that this node has for its
 * peers. A parcel is made when a peer first asks for it, and deleted when no peer has asked for
 * OFFER_KEEP_S seconds. */
#ifndef NODE_ENV_TRANSFER_OFFERS_H
#define NODE_ENV_TRANSFER_OFFERS_H

#include "node/store/store.h"
#include "proto/wire/message.h"
#include "runner/env/env.h"

#include <sys/queue.h>

#define OFFER_KEEP_S 600

struct offers {
    struct event_base *base; /* borrowed, as are `store` and `envs` */
    struct store *store;
    struct env_store *envs;
    LIST_HEAD(, offer) list;
};

/* Initialises `self`, and deletes the parcels that an earlier process has left. */
void offers_open(struct offers *self, struct event_base *base, struct store *store,
                 struct env_store *envs);

/* Frees all offers. Call it only after store_flush(), since pending writes refer to them. */
void offers_close(struct offers *self);

/* Returns the response to a peer that asks for the environment `name`: READY with the blob's hash,
 * COMING while it is being installed or compressed, or NONE. Starts the compression if needed. */
struct wire_parcel offers_answer(struct offers *self, const struct hash *name);

/* Offers a parcel that this node has itself fetched into the store. */
void offers_add(struct offers *self, const struct hash *name, const struct hash *blob);

#endif
