/* Schedules calls, which are runs of single scripts. All calls are in one array in the order of
 * their arrival. After each event, the queued calls in turn get a local slot or else a peer, until
 * one finds neither. Peers do not report their load: this node counts the calls that it has sent to
 * each, and backs off from a peer that was busy or lost. */
#include "loadbalance/calls.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <string.h>

enum location { QUEUED, LOCAL, REMOTE };

struct calls_entry {
    uint64_t id;
    enum location location;
    unsigned slot; /* LOCAL: the slot in which it runs. */
    /* REMOTE: the node that runs it. LOCAL: the requesting peer, or 0 for a client. */
    uint64_t peer;
    uint64_t due_ms; /* REMOTE: when the call counts as lost. */
    uint32_t limit_ms;
    bool was_lost;
    /* The next three are equal in all calls of a submitter. */
    uint64_t submitter;
    unsigned held; /* The number of its calls that run, here or at peers. */
    uint64_t turn; /* The value of `calls.turn` when it came, or when that number last changed. */
};

/* This node's estimate of a peer's load. */
struct calls_peer_load {
    uint64_t node;
    unsigned count; /* The number of this node's calls that run there. */
    /* The peer gets no call until then, or until it finishes one; 0 without a backoff. */
    uint64_t backoff_until_ms;
};

/* ---- the tables of calls and peers ----------------------------------------------------------- */

static void add_effect(struct calls_out *out, struct calls_effect effect)
{
    array_append(out->effects, out->count, out->capacity, effect);
}

static struct calls_entry *find_call(const struct calls *self, uint64_t id)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].id == id)
            return &self->entries[i];
    return NULL;
}

static struct calls_peer_load *find_peer_load(const struct calls *self, uint64_t node)
{
    for (size_t i = 0; i < self->load_count; i++)
        if (self->loads[i].node == node)
            return &self->loads[i];
    return NULL;
}

static struct calls_peer_load *get_peer_load(struct calls *self, uint64_t node)
{
    struct calls_peer_load *load = find_peer_load(self, node);
    if (load)
        return load;
    self->loads =
        mem_grow(self->loads, &self->load_capacity, self->load_count + 1, sizeof *self->loads);
    load = &self->loads[self->load_count++];
    *load = (struct calls_peer_load){.node = node};
    return load;
}

static struct calls_entry *add_call(struct calls *self, const struct calls_event *event)
{
    self->entries =
        mem_grow(self->entries, &self->capacity, self->count + 1, sizeof *self->entries);
    struct calls_entry *entry = &self->entries[self->count++];
    *entry = (struct calls_entry){.id = event->id,
                                  .limit_ms = event->limit_ms,
                                  .submitter = event->submitter,
                                  .turn = ++self->turn};
    const struct calls_entry *oldest = self->entries;
    while (oldest->submitter != entry->submitter)
        oldest++;
    entry->held = oldest->held;
    entry->turn = oldest->turn;
    return entry;
}

static void set_held(struct calls *self, const struct calls_entry *entry, unsigned held)
{
    self->turn++;
    for (size_t i = 0; i < self->count; i++) {
        if (self->entries[i].submitter != entry->submitter)
            continue;
        self->entries[i].held = held;
        self->entries[i].turn = self->turn;
    }
}

/* Frees the slot that the call occupies, here or at a peer. */
static void release_slot(struct calls *self, const struct calls_entry *entry)
{
    if (entry->location == LOCAL)
        self->busy[entry->slot] = false;
    if (entry->location == REMOTE)
        get_peer_load(self, entry->peer)->count--;
    if (entry->location != QUEUED)
        set_held(self, entry, entry->held - 1);
}

static void remove_call(struct calls *self, struct calls_entry *entry)
{
    size_t behind = self->count - (size_t)(entry - self->entries) - 1;
    release_slot(self, entry);
    memmove(entry, entry + 1, behind * sizeof *entry);
    self->count--;
}

static void requeue_call(struct calls *self, struct calls_entry *entry)
{
    release_slot(self, entry);
    entry->location = QUEUED;
    entry->peer = 0;
}

static unsigned count_calls(const struct calls *self, enum location location)
{
    unsigned count = 0;
    for (size_t i = 0; i < self->count; i++)
        count += self->entries[i].location == location;
    return count;
}

unsigned calls_running(const struct calls *self) { return count_calls(self, LOCAL); }
unsigned calls_waiting(const struct calls *self) { return count_calls(self, QUEUED); }

/* ---- placing calls --------------------------------------------------------------------------- */

static bool run_here(struct calls *self, struct calls_entry *entry, struct calls_out *out)
{
    unsigned slot = 0;
    while (slot < self->slots && self->busy[slot])
        slot++;
    if (slot == self->slots)
        return false;
    self->busy[slot] = true;
    set_held(self, entry, entry->held + 1);
    entry->location = LOCAL;
    entry->slot = slot;
    add_effect(out, (struct calls_effect){.kind = CALLS_RUN, .id = entry->id, .slot = slot});
    return true;
}

static bool may_have_free_slot(const struct calls *self, const struct calls_peer *peer,
                               uint64_t now_ms)
{
    const struct calls_peer_load *load = find_peer_load(self, peer->node);
    return !load || (load->count < peer->slots && now_ms >= load->backoff_until_ms);
}

/* Draws two peers at random, and returns the one with fewer of this node's calls, or 0 if all are
 * full. That balances nearly as well as comparing all peers, and nodes that choose at the same time
 * do not all pick the same one (Mitzenmacher: "The power of two choices in randomized load
 * balancing", 2001). */
static uint64_t choose_peer(struct calls *self, const struct calls_event *event)
{
    uint64_t chosen = 0;
    unsigned fewest = 0;
    size_t left = 0;
    for (size_t i = 0; i < event->peer_count; i++)
        left += may_have_free_slot(self, &event->peers[i], event->now_ms);
    unsigned draws = left < 2 ? (unsigned)left : 2;
    for (size_t i = 0; i < event->peer_count && draws > 0; i++) {
        const struct calls_peer *peer = &event->peers[i];
        if (!may_have_free_slot(self, peer, event->now_ms) ||
            rand_below(&self->rand, left--) >= draws)
            continue;
        draws--;
        const struct calls_peer_load *load = find_peer_load(self, peer->node);
        unsigned count = load ? load->count : 0;
        if (!chosen || count < fewest)
            chosen = peer->node;
        fewest = chosen == peer->node ? count : fewest;
    }
    return chosen;
}

static bool send_to_peer(struct calls *self, struct calls_entry *entry,
                         const struct calls_event *event, struct calls_out *out)
{
    uint64_t peer = choose_peer(self, event);
    if (!peer)
        return false;
    struct calls_peer_load *load = get_peer_load(self, peer);
    load->count++;
    load->backoff_until_ms = 0;
    set_held(self, entry, entry->held + 1);
    entry->location = REMOTE;
    entry->peer = peer;
    entry->due_ms = event->now_ms + entry->limit_ms + CALLS_SLACK_MS;
    add_effect(out, (struct calls_effect){.kind = CALLS_SEND, .id = entry->id, .peer = peer});
    return true;
}

static bool is_before(const struct calls_entry *a, const struct calls_entry *b)
{
    return a->held != b->held ? a->held < b->held : a->turn < b->turn;
}

/* Returns the oldest queued call of the submitter whose turn it is, or NULL. */
static struct calls_entry *find_next_call(const struct calls *self)
{
    struct calls_entry *next = NULL;
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].location == QUEUED && (!next || is_before(&self->entries[i], next)))
            next = &self->entries[i];
    return next;
}

static void start_waiting(struct calls *self, const struct calls_event *event,
                          struct calls_out *out)
{
    for (struct calls_entry *entry; (entry = find_next_call(self));)
        if (!run_here(self, entry, out) && !send_to_peer(self, entry, event, out))
            return;
}

/* ---- events ---------------------------------------------------------------------------------- */

static void handle_client_call(struct calls *self, const struct calls_event *event,
                               struct calls_out *out)
{
    struct calls_entry *entry = add_call(self, event);
    start_waiting(self, event, out);
    if (entry->location != QUEUED || calls_waiting(self) <= self->waiting_max)
        return;
    add_effect(out, (struct calls_effect){.kind = CALLS_REFUSE, .id = event->id});
    remove_call(self, entry);
}

static void handle_peer_call(struct calls *self, const struct calls_event *event,
                             struct calls_out *out)
{
    struct calls_entry *entry = add_call(self, event);
    if (run_here(self, entry, out)) {
        entry->peer = event->peer;
        return;
    }
    add_effect(out, (struct calls_effect){.kind = CALLS_REFUSE, .id = event->id});
    remove_call(self, entry);
}

/* Queues a lost call again. After its second loss, it fails and removes the call, and returns
 * false. */
static bool retry_or_fail_call(struct calls *self, struct calls_entry *entry, struct calls_out *out)
{
    if (entry->was_lost) {
        add_effect(out, (struct calls_effect){.kind = CALLS_FAIL, .id = entry->id});
        remove_call(self, entry);
        return false;
    }
    requeue_call(self, entry);
    entry->was_lost = true;
    return true;
}

static void handle_end(struct calls *self, const struct calls_event *event, enum location location,
                       struct calls_out *out)
{
    struct calls_entry *entry = find_call(self, event->id);
    if (!entry || entry->location != location)
        return;
    if (location == REMOTE)
        get_peer_load(self, entry->peer)->backoff_until_ms =
            event->how == CALLS_DONE ? 0 : event->now_ms + CALLS_BUSY_MS;
    bool is_ours = location == REMOTE || !entry->peer;
    if (event->how == CALLS_BUSY)
        requeue_call(self, entry);
    else if (event->how == CALLS_FAILED && is_ours)
        (void)retry_or_fail_call(self, entry, out);
    else
        remove_call(self, entry);
}

static void handle_abandoned(struct calls *self, const struct calls_event *event,
                             struct calls_out *out)
{
    struct calls_entry *entry = find_call(self, event->id);
    if (!entry)
        return;
    /* A local call keeps its slot until CALLS_ENDED arrives. */
    if (entry->location != QUEUED)
        add_effect(out, (struct calls_effect){.kind = CALLS_STOP,
                                              .id = entry->id,
                                              .peer = entry->location == REMOTE ? entry->peer : 0});
    if (entry->location != LOCAL)
        remove_call(self, entry);
}

static void handle_lost_peer(struct calls *self, const struct calls_event *event,
                             struct calls_out *out)
{
    for (size_t i = 0; i < self->count;) {
        struct calls_entry *entry = &self->entries[i];
        bool is_of_peer = entry->peer == event->peer;
        if (entry->location == LOCAL && is_of_peer)
            add_effect(out, (struct calls_effect){.kind = CALLS_STOP, .id = entry->id});
        if (entry->location != REMOTE || !is_of_peer || retry_or_fail_call(self, entry, out))
            i++;
    }
    get_peer_load(self, event->peer)->backoff_until_ms = event->now_ms + CALLS_LOST_MS;
}

static void time_out_calls(struct calls *self, const struct calls_event *event,
                           struct calls_out *out)
{
    for (size_t i = 0; i < self->count;) {
        struct calls_entry *entry = &self->entries[i];
        bool is_late = entry->location == REMOTE && event->now_ms >= entry->due_ms;
        if (is_late)
            add_effect(out, (struct calls_effect){
                                .kind = CALLS_STOP, .id = entry->id, .peer = entry->peer});
        if (!is_late || retry_or_fail_call(self, entry, out))
            i++;
    }
}

/* Ends the backoffs that have expired, and removes peers with neither a backoff nor calls. */
static void expire_backoffs(struct calls *self, uint64_t now_ms)
{
    for (size_t i = 0; i < self->load_count;) {
        struct calls_peer_load *load = &self->loads[i];
        if (now_ms >= load->backoff_until_ms)
            load->backoff_until_ms = 0;
        if (load->count == 0 && load->backoff_until_ms == 0)
            *load = self->loads[--self->load_count];
        else
            i++;
    }
}

void calls_step(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    expire_backoffs(self, event->now_ms);
    switch (event->kind) {
    case CALLS_NEW:
        handle_client_call(self, event, out);
        return;
    case CALLS_FROM_PEER:
        handle_peer_call(self, event, out);
        return;
    case CALLS_ENDED:
        handle_end(self, event, LOCAL, out);
        break;
    case CALLS_RETURNED:
        handle_end(self, event, REMOTE, out);
        break;
    case CALLS_ABANDONED:
        handle_abandoned(self, event, out);
        break;
    case CALLS_LOST:
        handle_lost_peer(self, event, out);
        break;
    case CALLS_TICK:
        time_out_calls(self, event, out);
        break;
    }
    start_waiting(self, event, out);
}

uint64_t calls_deadline(const struct calls *self)
{
    uint64_t deadline = UINT64_MAX;
    bool has_waiting = calls_waiting(self) > 0;
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].location == REMOTE && self->entries[i].due_ms < deadline)
            deadline = self->entries[i].due_ms;
    for (size_t i = 0; has_waiting && i < self->load_count; i++)
        if (self->loads[i].backoff_until_ms && self->loads[i].backoff_until_ms < deadline)
            deadline = self->loads[i].backoff_until_ms;
    return deadline;
}

/* ---- creation and destruction ---------------------------------------------------------------- */

void calls_init(struct calls *self, unsigned slots, unsigned waiting_max, uint64_t seed)
{
    *self = (struct calls){.slots = slots, .waiting_max = waiting_max};
    self->busy = mem_new_array(slots + 1, sizeof *self->busy);
    rand_init(&self->rand, seed);
}

void calls_fini(struct calls *self)
{
    free(self->entries);
    free(self->loads);
    free(self->busy);
    *self = (struct calls){0};
}

void calls_out_fini(struct calls_out *self)
{
    free(self->effects);
    *self = (struct calls_out){0};
}
