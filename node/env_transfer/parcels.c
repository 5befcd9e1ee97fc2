/* Fetches compressed environments (parcels) from peers, and answers their requests.
 *
 * For each environment that this node is about to build, it sends SEEK to some peers. Their PARCEL
 * responses and a periodic tick drive the state machine of seek.h, which decides to wait, ask
 * again, fetch the parcel or install locally. A peer's own SEEK counts as the response SOUGHT, so
 * that nodes that need the same environment agree on one installer. */
#include "node/env_transfer/parcels.h"

#include "node/env_transfer/offers.h"
#include "node/env_transfer/seek.h"
#include "node/store/ext.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <string.h>

/* A build that waits for a parcel. */
struct request {
    struct parcels *parcels;
    struct hash name;
    struct seek seek;
    bool is_fetching;
    struct hash blob; /* the blob that is being fetched */
    uint64_t until_ms;
    struct event *tick;
    env_parcel_fn *done;
    void *build;
    LIST_ENTRY(request) link;
};

struct parcels {
    struct parcels_config config;
    struct env_peers peers;
    struct offers offers;
    LIST_HEAD(, request) requests;
};

/* ---- peers ---- */

/* Chooses the peers to ask by rendezvous hashing, so that in a large mesh all nodes ask the same
 * few about one environment. Returns their number. */
static size_t list_peers(const struct parcels *self, uint64_t name, uint64_t out[SEEK_PEERS_MAX])
{
    const struct swim *swim = host_members(self->config.host);
    size_t count = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        if (!host_peer_is_ready(&view))
            continue;
        uint64_t node = id_node_short(&view.member.node);
        for (size_t at = 0; at < count; at++) {
            uint64_t other = out[at];
            if (hash_weight(name, node) > hash_weight(name, other)) {
                out[at] = node;
                node = other;
            }
        }
        if (count < SEEK_PEERS_MAX)
            out[count++] = node;
    }
    return count;
}

/* Errors are ignored: the waiting side treats a lost message like a silent peer. */
static void send_message(const struct parcels *self, uint64_t peer, const struct wire_msg *msg)
{
    (void)!host_send(self->config.host, peer, msg);
}

/* ---- one request ---- */

static void query_peers(const struct request *self)
{
    for (size_t i = 0; i < self->seek.peer_count; i++)
        send_message(self->parcels, self->seek.peers[i],
                     &(struct wire_msg){.kind = WIRE_SEEK, .seek = {.name = self->name}});
}

static void request_free(struct request *self)
{
    LIST_REMOVE(self, link);
    host_forget(self->parcels->config.host, self);
    event_free(self->tick);
    free(self);
}

/* Frees the request and resumes its build, which installs locally if `parcel` is NULL. */
static void finish_request(struct request *self, const struct env_parcel *parcel)
{
    env_parcel_fn *done = self->done;
    void *build = self->build;
    request_free(self);
    done(build, parcel);
}

static void on_fetched(void *arg, struct blob_checked *result)
{
    struct request *self = arg;
    if (!result->path) {
        finish_request(self, NULL);
        return;
    }
    struct parcels *parcels = self->parcels;
    char hex[HASH_HEX];
    log_info("env_fetched", "parcel=%.12s", hash_hex(&self->name, hex));
    offers_add(&parcels->offers, &self->name, &self->blob);
    finish_request(self, &(struct env_parcel){.path = result->path, .hash = self->blob});
}

/* Feeds a response, or a tick if `peer` is 0, to the state machine and acts on it. May free
 * `self`. */
static void advance_request(struct request *self, uint64_t peer, const struct wire_parcel *response)
{
    struct seek_event event = {.now_ms = clock_mono_ms(), .peer = peer, .state = response->state};
    if (self->is_fetching)
        return;
    switch (seek_step(&self->seek, &event)) {
    case SEEK_WAIT:
        break;
    case SEEK_ASK:
        query_peers(self);
        break;
    case SEEK_FETCH:
        self->is_fetching = true;
        self->blob = response->blob;
        host_blob(
            self->parcels->config.host,
            &(struct host_wanted){.executor = peer, .hash = &self->blob, .ext = STORE_EXT_PARCEL},
            on_fetched, self);
        break;
    case SEEK_INSTALL:
        finish_request(self, NULL);
        break;
    }
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct request *self = arg;
    if (clock_mono_ms() >= self->until_ms)
        finish_request(self, NULL);
    else
        advance_request(self, 0, &(struct wire_parcel){.state = WIRE_PARCEL_NONE});
}

/* ---- messages from peers ---- */

/* Returns the newest request for `name`. If two builds want the same parcel, the older gets no
 * responses and installs locally. */
static struct request *find_request(const struct parcels *self, const struct hash *name)
{
    struct request *request = LIST_FIRST(&self->requests);
    while (request && memcmp(&request->name, name, sizeof *name) != 0)
        request = LIST_NEXT(request, link);
    return request;
}

static void answer_seek(struct parcels *self, uint64_t peer, const struct hash *name)
{
    struct request *request = find_request(self, name);
    struct wire_msg msg = {.kind = WIRE_PARCEL, .parcel = offers_answer(&self->offers, name)};
    if (request && msg.parcel.state == WIRE_PARCEL_NONE)
        msg.parcel.state = request->is_fetching ? WIRE_PARCEL_COMING : WIRE_PARCEL_SOUGHT;
    send_message(self, peer, &msg);
    if (request)
        advance_request(request, peer, &(struct wire_parcel){.state = WIRE_PARCEL_SOUGHT});
}

static void on_message(void *arg, uint64_t peer, const struct wire_msg *msg)
{
    if (msg->kind == WIRE_SEEK) {
        answer_seek(arg, peer, &msg->seek.name);
        return;
    }
    struct request *request = find_request(arg, &msg->parcel.name);
    if (request)
        advance_request(request, peer, &msg->parcel);
}

/* ---- callbacks for the store of environments ---- */

static bool has_peers(void *arg)
{
    uint64_t peers[SEEK_PEERS_MAX];
    return list_peers(arg, 0, peers) > 0;
}

static void seek_parcel(void *arg, const struct hash *name, env_parcel_fn *done, void *build)
{
    struct parcels *self = arg;
    uint64_t peers[SEEK_PEERS_MAX];
    size_t count = list_peers(self, hash_short(name), peers);
    uint64_t now_ms = clock_mono_ms();
    struct request *request = mem_new(sizeof *request);
    *request =
        (struct request){.parcels = self,
                         .name = *name,
                         .until_ms = now_ms + self->config.patience_ms,
                         .tick = event_new(self->config.base, -1, EV_PERSIST, on_tick, request),
                         .done = done,
                         .build = build};
    LIST_INSERT_HEAD(&self->requests, request, link);
    event_add(request->tick, &(struct timeval){.tv_usec = SEEK_TICK_MS * 1000L});
    seek_init(&request->seek, host_self(self->config.host), peers, count, now_ms);
    query_peers(request);
}

/* Drops the requests of `build`, or all requests if it is NULL, without callbacks. */
static void cancel_requests(void *arg, const void *build)
{
    struct parcels *self = arg;
    for (struct request *request = LIST_FIRST(&self->requests), *next; request; request = next) {
        next = LIST_NEXT(request, link);
        if (!build || request->build == build)
            request_free(request);
    }
}

struct parcels *parcels_new(const struct parcels_config *config)
{
    static const struct host_talk handlers = {.hear = on_message};
    struct parcels *self = mem_new(sizeof *self);
    *self = (struct parcels){
        .config = *config,
        .peers = {.exist = has_peers, .seek = seek_parcel, .forget = cancel_requests, .arg = self}};
    offers_open(&self->offers, config->base, config->store, config->envs);
    host_on_talk(config->host, HOST_PARCELS, &handlers, self);
    env_store_set_peers(config->envs, &self->peers);
    return self;
}

void parcels_free(struct parcels *self_owned)
{
    if (!self_owned)
        return;
    env_store_set_peers(self_owned->config.envs, NULL);
    host_on_talk(self_owned->config.host, HOST_PARCELS, NULL, NULL);
    cancel_requests(self_owned, NULL);
    offers_close(&self_owned->offers);
    free(self_owned);
}
