/* Compresses installed environments into blobs (parcels) when peers ask for them. An offer is
 * COMING while its file is written and moved into the store, and then READY. Each request for a
 * ready parcel restarts the timer that deletes it. */
#include "node/env_transfer/offers.h"

#include "node/store/ext.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <string.h>

struct offer {
    struct offers *offers;
    struct wire_parcel parcel;   /* in the state NONE, packing has failed; no retry until expiry */
    struct env_packing *packing; /* the running compression; or NULL */
    char *path;                  /* the temporary file, until the store has adopted it */
    struct event *expiry;        /* not pending while the state is COMING */
    LIST_ENTRY(offer) link;
};

static void offer_free(struct offer *self)
{
    LIST_REMOVE(self, link);
    if (self->packing)
        env_pack_cancel(self->packing);
    event_free(self->expiry);
    free(self->path);
    free(self);
}

static void on_expiry(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct offer *self = arg;
    if (self->parcel.state == WIRE_PARCEL_READY)
        store_remove_blob(self->offers->store, &self->parcel.blob, STORE_EXT_PARCEL);
    offer_free(self);
}

static struct offer *offer_new(struct offers *offers, const struct hash *name)
{
    struct offer *self = mem_new(sizeof *self);
    *self = (struct offer){.offers = offers,
                           .parcel = {.name = *name, .state = WIRE_PARCEL_COMING},
                           .expiry = evtimer_new(offers->base, on_expiry, self)};
    LIST_INSERT_HEAD(&offers->list, self, link);
    return self;
}

static void renew_offer(struct offer *self, enum wire_parcel_state state)
{
    self->parcel.state = (uint8_t)state;
    evtimer_add(self->expiry, &(struct timeval){.tv_sec = OFFER_KEEP_S});
}

static void fail_offer(struct offer *self, const struct err *why)
{
    log_warn("env_not_packed", "%s", why->text);
    store_remove_tmp(self->offers->store, self->path);
    renew_offer(self, WIRE_PARCEL_NONE);
}

static void on_adopted(void *arg, const struct err *err, const struct hash *blob)
{
    struct offer *self = arg;
    if (err && err->code != ERR_NONE) {
        fail_offer(self, err);
        return;
    }
    store_name_blob(self->offers->store, blob); /* allows its eviction if the disk fills up */
    self->parcel.blob = *blob;
    renew_offer(self, WIRE_PARCEL_READY);
}

static void on_packed(void *arg, const struct hash *blob, const struct err *err)
{
    struct offer *self = arg;
    self->packing = NULL;
    if (blob)
        store_adopt_blob(self->offers->store, self->path, blob, STORE_EXT_PARCEL, on_adopted, self);
    else
        fail_offer(self, err);
}

static struct offer *start_packing(struct offers *offers, const struct hash *name)
{
    char hex[HASH_HEX];
    struct err err = ERR_INIT;
    struct offer *self = offer_new(offers, name);
    self->path = mem_printf("%s/parcel-%s", store_tmp_dir(offers->store), hash_hex(name, hex));
    self->packing = env_pack_start(offers->envs, name, self->path, on_packed, self, &err);
    if (!self->packing)
        fail_offer(self, &err);
    return self;
}

static struct offer *find_offer(const struct offers *self, const struct hash *name)
{
    struct offer *offer = LIST_FIRST(&self->list);
    while (offer && memcmp(&offer->parcel.name, name, sizeof *name) != 0)
        offer = LIST_NEXT(offer, link);
    return offer;
}

struct wire_parcel offers_answer(struct offers *self, const struct hash *name)
{
    struct offer *offer = find_offer(self, name);
    if (offer && offer->parcel.state == WIRE_PARCEL_READY) {
        if (store_has_blob(self->store, &offer->parcel.blob, STORE_EXT_PARCEL))
            renew_offer(offer, WIRE_PARCEL_READY);
        else
            offer_free(steal_ptr(&offer));
    }
    if (offer)
        return offer->parcel;
    enum env_presence presence = env_store_presence(self->envs, name);
    if (presence == ENV_PRESENT)
        return start_packing(self, name)->parcel;
    return (struct wire_parcel){
        .name = *name, .state = presence == ENV_COMING ? WIRE_PARCEL_COMING : WIRE_PARCEL_NONE};
}

void offers_add(struct offers *self, const struct hash *name, const struct hash *blob)
{
    struct offer *offer = offer_new(self, name);
    offer->parcel.blob = *blob;
    renew_offer(offer, WIRE_PARCEL_READY);
}

void offers_open(struct offers *self, struct event_base *base, struct store *store,
                 struct env_store *envs)
{
    *self = (struct offers){.base = base, .store = store, .envs = envs};
    store_sweep_blobs(store, STORE_EXT_PARCEL, NULL, 0, 0);
}

void offers_close(struct offers *self)
{
    for (struct offer *offer = LIST_FIRST(&self->list), *next; offer; offer = next) {
        next = LIST_NEXT(offer, link);
        offer_free(offer);
    }
}
