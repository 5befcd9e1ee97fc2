#include "node/host/host_inner.h"

#include "node/store/store_docs.h"
#include "node/store/blob_check.h"
#include "node/store/losses.h"
#include "proto/base/byid.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <event2/event.h>
#include <inttypes.h>
#include <string.h>

#define RESOLVE_S 30
#define MEASURE_S 60
#define WATCH_S   1

#define SWEEP_EVERY_S 600

/* ---- steps ----------------------------------------------------------------------------------- */

static void arm(struct host *self, uint64_t now_ms)
{
    uint64_t at_ms = mesh_deadline(self->mesh);
    if (at_ms == UINT64_MAX) {
        event_del(self->timer);
        return;
    }
    uint64_t wait_ms = at_ms > now_ms ? at_ms - now_ms : 0;
    struct timeval wait = {.tv_sec = (time_t)(wait_ms / 1000),
                           .tv_usec = (suseconds_t)(wait_ms % 1000) * 1000};
    event_add(self->timer, &wait);
}

void host_feed(struct host *self, struct mesh_event event)
{
    if (!self->mesh || self->is_gone)
        return;
    event.now_ms = clock_mono_ms();
    event.wall_ms = clock_wall_ms();
    self->is_stepping = true;
    mesh_step(self->mesh, &event, &self->out);
    for (size_t i = 0; i < self->out.count; i++)
        host_do(self, &self->out.effects[i]);
    self->is_stepping = false;
    arm(self, event.now_ms);
    host_tell_answers(self);
}

void host_feed_later(struct host *self, struct mesh_event event)
{
    struct later *later = mem_new(sizeof *later);
    later->event = event;
    *self->laters_end = later;
    self->laters_end = &later->next;
    event_active(self->take_laters, 0, 0);
}

static struct later *take_later(struct host *self)
{
    struct later *later = self->laters;
    self->laters = later->next;
    if (!self->laters)
        self->laters_end = &self->laters;
    return later;
}

static void on_take_laters(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct host *self = arg;
    while (self->laters) {
        owned_mem struct later *later = take_later(self);
        host_feed(self, later->event);
    }
    host_tell_refreshed(self);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    host_feed(arg, (struct mesh_event){.kind = MESH_TICK});
}

/* ---- the network's events -------------------------------------------------------------------- */

static void on_datagram(void *arg, const struct net_from *from, const uint8_t *body, size_t len)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_DATAGRAM,
                                       .addr = from->addr,
                                       .peer = from->nid,
                                       .boot = from->boot,
                                       .bytes = body,
                                       .len = len});
}

static void on_unreachable(void *arg, const struct wire_addr *addr)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_UNREACHABLE, .addr = *addr});
}

static void on_frame(void *arg, uint64_t nid, const uint8_t *frame, size_t len)
{
    if (host_hear_talk(arg, nid, frame, len))
        return;
    host_feed(arg,
              (struct mesh_event){.kind = MESH_FRAME, .peer = nid, .bytes = frame, .len = len});
}

static void on_moves(void *arg, uint64_t nid)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_MOVES, .peer = nid});
}

static void on_link_down(void *arg, uint64_t nid, enum net_down how)
{
    struct host *self = arg;
    struct swim_view view;
    log_debug("link_down", "node=%016" PRIx64 " how=%s", nid, net_down_name(how));
    if (how == NET_DOWN_REFUSED && self->mesh && swim_member(mesh_members(self->mesh), nid, &view))
        host_feed(self, (struct mesh_event){.kind = MESH_UNREACHABLE, .addr = view.member.addr});
    enum mesh_link_end end = how == NET_DOWN_BYE    ? MESH_LINK_BYE
                             : how == NET_DOWN_LOST ? MESH_LINK_LOST
                                                    : MESH_LINK_FAILED;
    host_feed(self, (struct mesh_event){.kind = MESH_LINK_DOWN, .peer = nid, .link_end = end});
    if (how != NET_DOWN_BYE)
        host_lose_talk(self, nid);
}

/* That something took a connection proves little: a stopped process has a kernel that does. Only
 * that nobody listens is evidence. */
static void on_probed(void *arg, uint32_t seq, enum net_probed how)
{
    if (how == NET_PROBE_REFUSED)
        host_feed(arg, (struct mesh_event){.kind = MESH_PROBED, .token = seq});
}

static const struct net_events net_events = {.datagram = on_datagram,
                                             .echo = on_datagram,
                                             .port_closed = on_unreachable,
                                             .frame = on_frame,
                                             .link_down = on_link_down,
                                             .probed = on_probed};

/* ---- the executor's events ------------------------------------------------------------------- */

static void on_wants_slot(void *arg, const struct work *work)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_WANTS_SLOT, .work = *work});
}

/* It may be told from within a step. */
static void on_begun(void *arg, const struct work *work)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_BEGUN, .work = *work});
}

static void on_waits(void *arg, const struct work *work)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_WAITS, .work = *work});
}

static void on_long(void *arg, const struct work *work)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_LONG, .work = *work});
}

static void on_progress(void *arg, const struct work *work, const struct doc_tally *tally)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_PROGRESS, .work = *work, .tally = *tally});
}

static void on_extended(void *arg, const struct work *work, uint32_t extra_ms)
{
    host_feed_later(arg, (struct mesh_event){.kind = MESH_EXTENDED, .work = *work, .extra_ms = extra_ms});
}

static void on_starts(void *arg, const struct work *work, uint32_t start_ms)
{
    host_feed_later(arg,
                    (struct mesh_event){.kind = MESH_STARTS, .work = *work, .start_ms = start_ms});
}

static void on_activity(void *arg, const struct work *work, const struct work_activity *activity)
{
    host_feed_later(
        arg, (struct mesh_event){.kind = MESH_ACTIVITY, .work = *work, .activity = *activity});
}

static void on_health(void *arg, bool is_sound)
{
    host_feed(arg, (struct mesh_event){.kind = MESH_HEALTH, .is_ok = is_sound});
}

static bool is_slot_wanted(void *arg, unsigned slot)
{
    const struct host *self = arg;
    return mesh_is_slot_wanted(self->mesh, slot);
}

static size_t count_slots(void *arg)
{
    const struct swim *swim = host_members(arg);
    size_t count, slots = 0;
    const uint64_t *nodes = swim_alive(swim, &count);
    for (size_t i = 0; i < count; i++) {
        struct swim_view view;
        if (swim_member(swim, nodes[i], &view) && view.is_compatible &&
            !(view.member.flags & WIRE_FLAG_DRAINING))
            slots += view.member.caps.slots;
    }
    return slots;
}

static char *name_node(void *arg, uint64_t node)
{
    struct swim_view view;
    return swim_member(host_members(arg), node, &view) ? mem_strdup(view.member.name) : NULL;
}

static const struct executor_events executor_events = {.wants_slot = on_wants_slot,
                                                       .begun = on_begun,
                                                       .waits = on_waits,
                                                       .runs_long = on_long,
                                                       .progress = on_progress,
                                                       .extended = on_extended,
                                                       .activity = on_activity,
                                                       .starts = on_starts,
                                                       .is_wanted = is_slot_wanted,
                                                       .health = on_health,
                                                       .slots = count_slots,
                                                       .name = name_node,
                                                       .ended = host_ended};

/* ---- life ------------------------------------------------------------------------------------ */

static bool locate(void *arg, uint64_t nid, struct wire_addr *out)
{
    struct host *self = arg;
    struct swim_view view;
    if (!self->mesh || !swim_member(mesh_members(self->mesh), nid, &view) ||
        view.member.st > WIRE_STATE_SUSPECT || !view.is_compatible)
        return false;
    *out = view.member.addr;
    return true;
}

static void on_resolve(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    host_resolve_joins(arg);
}

static void on_measure(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    host_feed(arg, (struct mesh_event){.kind = MESH_FREE, .free_mib = host_measure_disk(arg)});
}

/* A node that cannot store anything would keep its evaluations and keys, and never get on with them.
 * If it is silent, its peers take over. */
static void watch_disk(struct host *self)
{
    if (store_is_hung(self->config.store) == self->is_hung)
        return;
    self->is_hung = !self->is_hung;
    net_mute(self->net, self->is_hung);
    if (self->is_hung)
        log_error("disk_hung",
                  "a sync of the disk has lasted for more than %d s: this node is silent to its "
                  "peers until it returns",
                  STORE_HUNG_S);
    else
        log_info("disk_back", "the sync of the disk has returned");
}

static void on_watch(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct host *self = arg;
    size_t losses;
    (void)store_losses(self->config.store, &losses);
    host_feed(self, (struct mesh_event){.kind = MESH_LOSSES, .losses = (uint32_t)losses});
    watch_disk(self);
    host_tell_refusals(self);
    host_tell_staleness(self);
    if (host_catch_up(self) == CATCH_UP_WAITING) /* the name of a new container appears late */
        host_resolve_joins(self);
    self->watched++;
    host_warn_of_joins(self);
    if (self->watched < SWEEP_EVERY_S)
        return;
    self->watched = 0;
    host_sweep_secrets(self, false);
    executor_sweep_env(self->executor);
}

static int open_net(struct host *self, struct err *err)
{
    const struct store_identity *me = store_identity(self->config.store);
    self->net = net_new(self->config.base,
                        &(struct net_config){.nid = me->nid,
                                             .gen = me->gen,
                                             .boot = self->boot,
                                             .cluster = self->config.cluster,
                                             .name = self->config.name,
                                             .version = WIRE_VERSION,
                                             .key_file = self->config.key_file,
                                             .forbids_peers = self->config.forbids_peers,
                                             .events = &net_events,
                                             .arg = self},
                        err);
    if (!self->net)
        return err->code;
    self->blobs = blobs_new(&(struct blobs_config){.base = self->config.base,
                                                   .net = self->net,
                                                   .store = self->config.store,
                                                   .locate = locate,
                                                   .moves = on_moves,
                                                   .arg = self});
    return 0;
}

struct host *host_new(const struct host_config *config, struct err *err)
{
    struct host *self = mem_new(sizeof *self);
    self->config = *config;
    self->self = store_identity(config->store)->nid_short;
    self->revision = store_identity(config->store)->gen << 32;
    self->answers_end = &self->answers;
    self->laters_end = &self->laters;
    self->copies_end = &self->copies;
    rand_system(&self->boot, sizeof self->boot);
    self->timer = evtimer_new(config->base, on_timer, self);
    self->take_laters = event_new(config->base, -1, 0, on_take_laters, self);
    self->resolve = event_new(config->base, -1, EV_PERSIST, on_resolve, self);
    self->watch = event_new(config->base, -1, EV_PERSIST, on_watch, self);
    self->measure = event_new(config->base, -1, EV_PERSIST, on_measure, self);
    self->config.executor.base = config->base;
    self->config.executor.events = &executor_events;
    self->config.executor.arg = self;
    self->executor = executor_new(&self->config.executor);
    store_docs(config->store, &self->docs);
    if (open_net(self, err)) {
        host_free(self);
        return NULL;
    }
    host_open_clones(self);
    host_open_statuses(self);
    return self;
}

int host_listen(struct host *self, const char *address, bool links, uint16_t *port, struct err *err)
{
    return net_listen(self->net, address, links, port, err);
}

void host_adopt(int fd_owned, const void *first, size_t len, void *host)
{
    net_adopt(fd_owned, first, len, ((struct host *)host)->net);
}

static void on_document(void *arg, const struct doc *doc, unsigned changed)
{
    const struct host *self = arg;
    if (self->on_change)
        self->on_change(self->on_change_arg, doc);
    if (doc->fact_count == 0) {
        host_copy_blobs(arg, doc, changed);
        host_note_statuses(arg, doc);
    } else if (self->on_facts) {
        self->on_facts(self->on_facts_arg, doc);
    }
}

static struct mesh *make_mesh(struct host *self, const struct wire_addr *addr, uint16_t http_port,
                              const struct buf *peers, const struct catch_up_config *catch_up)
{
    const struct store_identity *me = store_identity(self->config.store);
    bool is_worker = self->config.is_worker;
    uint64_t seed;
    rand_system(&seed, sizeof seed);
    return mesh_new(
        &(struct mesh_config){.self = {.node = me->nid,
                                       .gen = me->gen,
                                       .addr = *addr,
                                       .http = http_port,
                                       .version = WIRE_VERSION,
                                       .flags = is_worker ? WIRE_FLAG_WORKER : 0,
                                       .caps = host_own_caps(self),
                                       .name = self->config.name,
                                       .address = self->address},
                              .boot = self->boot,
                              .seed = seed,
                              .now_ms = clock_mono_ms(),
                              .wall_ms = clock_wall_ms(),
                              .timing = SWIM_TIMING,
                              .docs = &self->docs,
                              .estimate = executor_estimate,
                              .recall = executor_recall,
                              .estimate_arg = self->executor,
                              .slots = self->config.slots,
                              .chores = self->config.chores,
                              .module_timeout_ms = (uint32_t)self->config.executor.limits.wall_ms,
                              .prepare_timeout_ms = self->config.prepare_timeout_ms,
                              .allow_single = self->config.allow_single,
                              .join_count = is_worker ? 0 : self->config.join_count,
                              .catch_up = *catch_up,
                              .member_list = buf_str(peers),
                              .has_joins = peers->len > 0 || self->config.join_count > 0});
}

int host_start(struct host *self, const char *address, const struct wire_addr *mesh,
               uint16_t http_port, struct host_digests digests, struct err *err)
{
    owned_buf peers = BUF_INIT;
    struct catch_up_config catch_up;
    self->address = mem_strdup(address);
    self->digests = digests;
    for (size_t i = 0; i < self->config.join_count; i++)
        if (host_join(self, self->config.join[i], err))
            return err_wrap(err, "--join %s", self->config.join[i]);
    store_read_peers(self->config.store, &peers);
    if (host_plan_catch_up(self, peers.len > 0, &catch_up, err))
        return err->code;
    self->mesh = make_mesh(self, mesh, http_port, &peers, &catch_up);
    host_join_nameless_peers(self, &peers);
    store_watch(self->config.store, on_document, self);
    blob_check_watch(self->config.store, host_blob_damaged, self);
    host_sweep_secrets(self, true);
    event_add(self->resolve, &(struct timeval){.tv_sec = RESOLVE_S});
    event_add(self->watch, &(struct timeval){.tv_sec = WATCH_S});
    event_add(self->measure, &(struct timeval){.tv_sec = MEASURE_S});
    host_feed(self, (struct mesh_event){.kind = MESH_TICK});
    return 0;
}

void host_stop(struct host *self) { self->is_gone = true; }

void host_free(struct host *self)
{
    if (!self)
        return;
    store_watch(self->config.store, NULL, NULL);
    blob_check_watch(self->config.store, NULL, NULL);
    clones_free(self->clones);
    host_free_statuses(self);
    pauses_fini(&self->git_pauses);
    blobs_free(self->blobs);
    net_free(self->net);
    executor_free(self->executor);
    mesh_free(self->mesh);
    mesh_out_fini(&self->out);
    host_free_answers(self);
    host_free_copies(self);
    host_free_wishes(self);
    host_free_peeks(self);
    host_free_joins(self);
    while (self->laters)
        free(take_later(self));
    event_free(self->timer);
    event_free(self->take_laters);
    event_free(self->resolve);
    event_free(self->watch);
    event_free(self->measure);
    free(self->address);
    free(self);
}

/* ---- questions ------------------------------------------------------------------------------- */

struct mesh_load host_load(const struct host *self) { return mesh_load(self->mesh); }

enum mesh_standing host_standing(const struct host *self, uint64_t id, unsigned *replicas)
{
    return mesh_standing(self->mesh, id, replicas);
}

struct wire_found host_find_key(const struct host *self, uint64_t key_hash)
{
    return mesh_find_key(self->mesh, key_hash);
}

bool host_needs_secret(const struct host *self, uint64_t id, const struct hash *secret)
{
    return mesh_needs_secret(self->mesh, id, secret);
}

const struct swim *host_members(const struct host *self) { return mesh_members(self->mesh); }

bool host_is_sick(const struct host *self) { return executor_is_sick(self->executor); }

bool host_has_key(const struct host *self) { return self->config.key_file != NULL; }

bool host_forbids_peers(const struct host *self) { return self->config.forbids_peers; }

bool host_is_cut(const struct host *self, uint64_t peer) { return mesh_is_cut(self->mesh, peer); }

const struct executor_stats *host_executor_stats(const struct host *self)
{
    return executor_stats(self->executor);
}

uint64_t host_self(const struct host *self) { return self->self; }

struct clones_stats host_clones_stats(const struct host *self)
{
    return clones_stats(self->clones);
}

struct secret_place host_secrets(const struct host *self)
{
    return (struct secret_place){
        .keys = net_keys(self->net), .cluster = self->config.cluster, .store = self->config.store};
}

struct counting {
    mesh_counter_fn *fn;
    void *arg;
};

static void on_net_counter(void *arg, const char *name, uint64_t value)
{
    const struct counting *counting = arg;
    counting->fn(counting->arg, "net", name, value);
}

static void on_status_counter(void *arg, const char *name, uint64_t value)
{
    const struct counting *counting = arg;
    counting->fn(counting->arg, "statuses", name, value);
}

void host_each_counter(const struct host *self, mesh_counter_fn *fn, void *arg)
{
    struct counting counting = {.fn = fn, .arg = arg};
    net_each_stat(self->net, on_net_counter, &counting);
    mesh_each_counter(self->mesh, fn, arg);
    statuses_each_counter(self->statuses, on_status_counter, &counting);
    on_status_counter(&counting, "waiting", statuses_waiting(self->statuses));
}

void host_on_facts(struct host *self, host_facts_fn *fn, void *arg)
{
    self->on_facts = fn;
    self->on_facts_arg = arg;
}

void host_on_change(struct host *self, host_facts_fn *fn, void *arg)
{
    self->on_change = fn;
    self->on_change_arg = arg;
}

void host_on_final(struct host *self, host_final_fn *fn, void *arg)
{
    self->on_final = fn;
    self->on_final_arg = arg;
}

void host_on_exit(struct host *self, host_exit_fn *fn, void *arg)
{
    self->on_exit = fn;
    self->on_exit_arg = arg;
}

void host_set_slots(struct host *self, unsigned slots, unsigned capacity)
{
    host_feed(self, (struct mesh_event){.kind = MESH_SLOTS, .slots = slots, .capacity = capacity});
}

void host_set_room(struct host *self, bool has_room)
{
    host_feed(self, (struct mesh_event){.kind = MESH_ROOM, .is_ok = has_room});
}

void host_drain(struct host *self) { host_feed(self, (struct mesh_event){.kind = MESH_DRAIN}); }

void host_prepare_leave(struct host *self, bool must_verify, host_done_fn *done, void *arg)
{
    self->on_handed_over = done;
    self->leave_arg = arg;
    executor_hurry(self->executor);
    if (self->is_drained && !must_verify)
        host_await_statuses(self);
    else
        host_feed(self, (struct mesh_event){.kind = must_verify ? MESH_VERIFY : MESH_DRAIN});
}

void host_leave(struct host *self, host_done_fn *done, void *arg)
{
    self->on_left = done;
    self->leave_arg = arg;
    host_feed(self, (struct mesh_event){.kind = MESH_LEAVE});
}

/* Returns owned. */
static char *address_of(const struct host *self, uint64_t peer)
{
    struct swim_view view;
    if (peer == self->self)
        return mem_strdup(self->address);
    return swim_member(mesh_members(self->mesh), peer, &view) ? mem_strdup(view.member.address)
                                                              : NULL;
}

void host_live(const struct host *self, uint64_t id, struct host_live *out)
{
    owned_mem struct mesh_running *running = NULL;
    uint64_t now_ms = clock_mono_ms();
    size_t count = mesh_running(self->mesh, id, &running);
    *out = (struct host_live){.live = {.now_ms = clock_wall_ms(), .running_count = count}};
    const struct revision *at = byid_find(self->revisions, self->revision_count, id);
    out->revision = at ? at->count : 0;
    out->running = mem_new_array(count + 1, sizeof *out->running);
    for (size_t i = 0; i < count; i++)
        out->running[i] =
            (struct summary_running){.p = running[i].work.p,
                                     .m = running[i].work.m,
                                     .n = running[i].work.n,
                                     .repeats = running[i].work.repeats.kinds,
                                     .node = running[i].peer,
                                     .addr = address_of(self, running[i].peer),
                                     .start_ms = out->live.now_ms - (now_ms - running[i].since_ms),
                                     .tally = running[i].tally};
    out->live.running = out->running;
    out->live.periods = mesh_periods(self->mesh, id);
    out->live.preparing = mesh_is_preparing(self->mesh, id);
    out->step = mesh_preparation_step(self->mesh, id);
    out->slots = mesh_awaited_slots(self->mesh, id);
    out->preparation = mesh_preparation(self->mesh, id);
    struct swim_view view;
    if (out->preparation.node &&
        swim_member(mesh_members(self->mesh), out->preparation.node, &view))
        out->slow_node = mem_strdup(view.member.name);
    out->clone_count = mesh_cloning(self->mesh, id, &out->clones);
}

void host_live_fini(struct host_live *self)
{
    for (size_t i = 0; i < self->live.running_count; i++)
        free((char *)(uintptr_t)self->running[i].addr);
    free(self->running);
    free(self->clones);
    free(self->slow_node);
}
