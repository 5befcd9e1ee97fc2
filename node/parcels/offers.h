/* offers: the parcels that this node has for its peers. One is packed when a peer first asks for
 * it, and deleted when nobody has asked for a while. */
#ifndef NODE_PARCELS_OFFERS_H
#define NODE_PARCELS_OFFERS_H

#include "node/store/store.h"
#include "proto/wire/message.h"
#include "runner/env/env.h"

#include <sys/queue.h>

#define OFFER_KEEP_S 600

struct offers {
    struct event_base *base; /* borrowed, as both below */
    struct store *store;
    struct env_store *envs;
    LIST_HEAD(, offer) list;
};

/* Deletes the parcels that an earlier process has left. */
void offers_open(struct offers *self, struct event_base *base, struct store *store,
                 struct env_store *envs);

/* Only after store_flush(). */
void offers_close(struct offers *self);

/* The answer to a peer that seeks `name`: NONE, COMING or READY. */
struct wire_parcel offers_answer(struct offers *self, const struct hash *name);

/* Takes a parcel that was fetched into the store, and offers it in turn. */
void offers_add(struct offers *self, const struct hash *name, const struct hash *blob);

#endif
