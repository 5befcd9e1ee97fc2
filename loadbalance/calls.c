#include "loadbalance/calls.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <string.h>

enum place { WAITS, HERE, AWAY };

struct calls_entry {
    uint64_t id;
    enum place place;
    unsigned slot;   /* HERE */
    uint64_t peer;   /* AWAY: where; HERE: for whom, 0 for a client of ours */
    uint64_t due_ms; /* AWAY: it is taken to be lost then */
    uint32_t limit_ms;
    bool was_lost;
};

/* What is known of a peer. */
struct calls_away {
    uint64_t node;
    unsigned count;   /* calls of ours there */
    uint64_t busy_ms; /* it was full: asked again then, or when a call of ours ends there; 0: no */
};

/* ---- what there is --------------------------------------------------------------------------- */

static void add_effect(struct calls_out *out, struct calls_effect effect)
{
    array_append(out->effects, out->count, out->capacity, effect);
}

static struct calls_entry *find(const struct calls *self, uint64_t id)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].id == id)
            return &self->entries[i];
    return NULL;
}

static struct calls_away *find_away(const struct calls *self, uint64_t node)
{
    for (size_t i = 0; i < self->away_count; i++)
        if (self->aways[i].node == node)
            return &self->aways[i];
    return NULL;
}

static struct calls_away *away_of(struct calls *self, uint64_t node)
{
    struct calls_away *away = find_away(self, node);
    if (away)
        return away;
    self->aways =
        mem_grow(self->aways, &self->away_capacity, self->away_count + 1, sizeof *self->aways);
    away = &self->aways[self->away_count++];
    *away = (struct calls_away){.node = node};
    return away;
}

static struct calls_entry *add(struct calls *self, const struct calls_event *event)
{
    self->entries =
        mem_grow(self->entries, &self->capacity, self->count + 1, sizeof *self->entries);
    struct calls_entry *entry = &self->entries[self->count++];
    *entry = (struct calls_entry){.id = event->id, .limit_ms = event->limit_ms};
    return entry;
}

/* Gives back what it holds, here or at a peer. */
static void let_go(struct calls *self, const struct calls_entry *entry)
{
    if (entry->place == HERE)
        self->busy[entry->slot] = false;
    if (entry->place == AWAY)
        away_of(self, entry->peer)->count--;
}

static void drop(struct calls *self, struct calls_entry *entry)
{
    size_t behind = self->count - (size_t)(entry - self->entries) - 1;
    let_go(self, entry);
    memmove(entry, entry + 1, behind * sizeof *entry);
    self->count--;
}

static void wait_again(struct calls *self, struct calls_entry *entry)
{
    let_go(self, entry);
    entry->place = WAITS;
    entry->peer = 0;
}

static unsigned count_in(const struct calls *self, enum place place)
{
    unsigned count = 0;
    for (size_t i = 0; i < self->count; i++)
        count += self->entries[i].place == place;
    return count;
}

unsigned calls_running(const struct calls *self) { return count_in(self, HERE); }
unsigned calls_waiting(const struct calls *self) { return count_in(self, WAITS); }

/* ---- who gets the next one ------------------------------------------------------------------- */

static bool run_here(struct calls *self, struct calls_entry *entry, struct calls_out *out)
{
    unsigned slot = 0;
    while (slot < self->slots && self->busy[slot])
        slot++;
    if (slot == self->slots)
        return false;
    self->busy[slot] = true;
    entry->place = HERE;
    entry->slot = slot;
    add_effect(out, (struct calls_effect){.kind = CALLS_RUN, .id = entry->id, .slot = slot});
    return true;
}

static bool may_have_room(const struct calls *self, const struct calls_peer *peer, uint64_t now_ms)
{
    const struct calls_away *away = find_away(self, peer->node);
    return !away || (away->count < peer->slots && now_ms >= away->busy_ms);
}

/* Two at random, and of those the one with fewer calls of ours: nearly as even as asking all, and
 * nodes that choose at once do not all choose the same (Mitzenmacher: "The power of two choices in
 * randomized load balancing", 2001). */
static uint64_t choose_peer(struct calls *self, const struct calls_event *event)
{
    uint64_t chosen = 0;
    unsigned fewest = 0;
    size_t left = 0;
    for (size_t i = 0; i < event->peer_count; i++)
        left += may_have_room(self, &event->peers[i], event->now_ms);
    unsigned draws = left < 2 ? (unsigned)left : 2;
    for (size_t i = 0; i < event->peer_count && draws > 0; i++) {
        const struct calls_peer *peer = &event->peers[i];
        if (!may_have_room(self, peer, event->now_ms) || rand_below(&self->rand, left--) >= draws)
            continue;
        draws--;
        const struct calls_away *away = find_away(self, peer->node);
        unsigned count = away ? away->count : 0;
        if (!chosen || count < fewest)
            chosen = peer->node;
        fewest = chosen == peer->node ? count : fewest;
    }
    return chosen;
}

static bool send_away(struct calls *self, struct calls_entry *entry,
                      const struct calls_event *event, struct calls_out *out)
{
    uint64_t peer = choose_peer(self, event);
    if (!peer)
        return false;
    struct calls_away *away = away_of(self, peer);
    away->count++;
    away->busy_ms = 0;
    entry->place = AWAY;
    entry->peer = peer;
    entry->due_ms = event->now_ms + entry->limit_ms + CALLS_SLACK_MS;
    add_effect(out, (struct calls_effect){.kind = CALLS_SEND, .id = entry->id, .peer = peer});
    return true;
}

static void start_waiting(struct calls *self, const struct calls_event *event,
                          struct calls_out *out)
{
    for (size_t i = 0; i < self->count; i++) {
        struct calls_entry *entry = &self->entries[i];
        if (entry->place == WAITS && !run_here(self, entry, out) &&
            !send_away(self, entry, event, out))
            return;
    }
}

/* ---- events ---------------------------------------------------------------------------------- */

static void take_new(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    struct calls_entry *entry = add(self, event);
    start_waiting(self, event, out);
    if (entry->place != WAITS || calls_waiting(self) <= self->waiting_max)
        return;
    add_effect(out, (struct calls_effect){.kind = CALLS_REFUSE, .id = event->id});
    drop(self, entry);
}

static void take_asked(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    struct calls_entry *entry = add(self, event);
    if (run_here(self, entry, out)) {
        entry->peer = event->peer;
        return;
    }
    add_effect(out, (struct calls_effect){.kind = CALLS_REFUSE, .id = event->id});
    drop(self, entry);
}

/* Returns false when it is no more. */
static bool lose(struct calls *self, struct calls_entry *entry, struct calls_out *out)
{
    if (entry->was_lost) {
        add_effect(out, (struct calls_effect){.kind = CALLS_FAIL, .id = entry->id});
        drop(self, entry);
        return false;
    }
    wait_again(self, entry);
    entry->was_lost = true;
    return true;
}

static void take_end(struct calls *self, const struct calls_event *event, enum place place,
                     struct calls_out *out)
{
    struct calls_entry *entry = find(self, event->id);
    if (!entry || entry->place != place)
        return;
    if (place == AWAY)
        away_of(self, entry->peer)->busy_ms =
            event->how == CALLS_DONE ? 0 : event->now_ms + CALLS_BUSY_MS;
    bool is_ours = place == AWAY || !entry->peer;
    if (event->how == CALLS_BUSY)
        wait_again(self, entry);
    else if (event->how == CALLS_FAILED && is_ours)
        (void)lose(self, entry, out);
    else
        drop(self, entry);
}

static void take_gone(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    struct calls_entry *entry = find(self, event->id);
    if (!entry)
        return;
    /* What runs here holds its slot until it has ended. */
    if (entry->place != WAITS)
        add_effect(out, (struct calls_effect){.kind = CALLS_STOP,
                                              .id = entry->id,
                                              .peer = entry->place == AWAY ? entry->peer : 0});
    if (entry->place != HERE)
        drop(self, entry);
}

static void take_lost(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    for (size_t i = 0; i < self->count;) {
        struct calls_entry *entry = &self->entries[i];
        bool is_of_peer = entry->peer == event->peer;
        if (entry->place == HERE && is_of_peer)
            add_effect(out, (struct calls_effect){.kind = CALLS_STOP, .id = entry->id});
        if (entry->place != AWAY || !is_of_peer || lose(self, entry, out))
            i++;
    }
    away_of(self, event->peer)->busy_ms = event->now_ms + CALLS_LOST_MS;
}

static void lose_late(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    for (size_t i = 0; i < self->count;) {
        struct calls_entry *entry = &self->entries[i];
        bool is_late = entry->place == AWAY && event->now_ms >= entry->due_ms;
        if (is_late)
            add_effect(out, (struct calls_effect){
                                .kind = CALLS_STOP, .id = entry->id, .peer = entry->peer});
        if (!is_late || lose(self, entry, out))
            i++;
    }
}

/* Forgets who was busy, and whoever there is nothing more to know of. */
static void ask_busy_again(struct calls *self, uint64_t now_ms)
{
    for (size_t i = 0; i < self->away_count;) {
        struct calls_away *away = &self->aways[i];
        if (now_ms >= away->busy_ms)
            away->busy_ms = 0;
        if (away->count == 0 && away->busy_ms == 0)
            *away = self->aways[--self->away_count];
        else
            i++;
    }
}

void calls_step(struct calls *self, const struct calls_event *event, struct calls_out *out)
{
    ask_busy_again(self, event->now_ms);
    switch (event->kind) {
    case CALLS_NEW:
        take_new(self, event, out);
        return;
    case CALLS_ASKED:
        take_asked(self, event, out);
        return;
    case CALLS_ENDED:
        take_end(self, event, HERE, out);
        break;
    case CALLS_RETURNED:
        take_end(self, event, AWAY, out);
        break;
    case CALLS_GONE:
        take_gone(self, event, out);
        break;
    case CALLS_LOST:
        take_lost(self, event, out);
        break;
    case CALLS_TICK:
        lose_late(self, event, out);
        break;
    }
    start_waiting(self, event, out);
}

uint64_t calls_deadline(const struct calls *self)
{
    uint64_t deadline = UINT64_MAX;
    bool has_waiting = calls_waiting(self) > 0;
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].place == AWAY && self->entries[i].due_ms < deadline)
            deadline = self->entries[i].due_ms;
    for (size_t i = 0; has_waiting && i < self->away_count; i++)
        if (self->aways[i].busy_ms && self->aways[i].busy_ms < deadline)
            deadline = self->aways[i].busy_ms;
    return deadline;
}

/* ---- life ------------------------------------------------------------------------------------ */

void calls_init(struct calls *self, unsigned slots, unsigned waiting_max, uint64_t seed)
{
    *self = (struct calls){.slots = slots, .waiting_max = waiting_max};
    self->busy = mem_new_array(slots + 1, sizeof *self->busy);
    rand_init(&self->rand, seed);
}

void calls_fini(struct calls *self)
{
    free(self->entries);
    free(self->aways);
    free(self->busy);
    *self = (struct calls){0};
}

void calls_out_fini(struct calls_out *self)
{
    free(self->effects);
    *self = (struct calls_out){0};
}
