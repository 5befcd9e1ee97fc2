#include "node/submit/unpack_queue.h"

#include "proto/base/places.h"
#include "proto/base/u64.h"

#include <stddef.h>

static bool is_large(const struct unpack_entry *entry)
{
    return entry->bytes >= UNPACK_LARGE_BYTES;
}

static void unlink_at(struct unpack_queue *self, struct unpack_entry **at)
{
    struct unpack_entry *entry = *at;
    *at = entry->next;
    entry->next = NULL;
    entry->state = UNPACK_NONE;
    self->waiting--;
}

static void unlink_holder(struct unpack_queue *self, struct unpack_entry *entry)
{
    struct unpack_entry **at = &self->holders;
    while (*at != entry)
        at = &(*at)->next;
    *at = entry->next;
}

/* Large entries leave one place free for small ones. */
static enum places_turn find_turn(const struct unpack_queue *self, const struct unpack_entry *entry)
{
    bool holds_any = false;
    for (const struct unpack_entry *at = self->holders; at; at = at->next)
        holds_any |= at->submitter == entry->submitter;
    uint64_t who = entry->submitter;
    uint64_t turn =
        u64_min(places_turn(self->limit, self->unpacking, who, holds_any),
                places_turn(UNPACK_AHEAD, self->unpacking + self->ahead, who, holds_any));
    if (is_large(entry))
        turn = u64_min(turn, places_turn(self->limit - 1, self->large, who, holds_any));
    return (enum places_turn)turn;
}

/* Returns the link to the waiting entry that may start now, or NULL. */
static struct unpack_entry **find_next(struct unpack_queue *self)
{
    struct unpack_entry **best = NULL;
    enum places_turn best_turn = PLACES_WAIT;
    for (struct unpack_entry **at = &self->first; self->limit > 0 && *at; at = &(*at)->next) {
        enum places_turn turn = find_turn(self, *at);
        if (turn > best_turn) {
            best = at;
            best_turn = turn;
        }
    }
    return best;
}

static void add_holder(struct unpack_queue *self, struct unpack_entry *entry)
{
    entry->next = self->holders;
    self->holders = entry;
}

static void start_waiting(struct unpack_queue *self)
{
    struct unpack_entry **at;
    while ((at = find_next(self))) {
        struct unpack_entry *entry = *at;
        unlink_at(self, at);
        add_holder(self, entry);
        entry->state = UNPACK_RUNNING;
        self->unpacking++;
        self->large += is_large(entry);
        entry->begin(entry->arg);
    }
}

/* Removes an entry from the waiting list or from the counters, according to its state. */
static void remove_entry(struct unpack_queue *self, struct unpack_entry *entry)
{
    struct unpack_entry **at = &self->first;
    switch (entry->state) {
    case UNPACK_NONE:
        return;
    case UNPACK_WAITING:
        while (*at != entry)
            at = &(*at)->next;
        unlink_at(self, at);
        return;
    case UNPACK_RUNNING:
        self->unpacking--;
        self->large -= is_large(entry);
        break;
    case UNPACK_FINISHED:
        self->ahead--;
        break;
    }
    unlink_holder(self, entry);
    entry->state = UNPACK_NONE;
}

void unpack_queue_enter(struct unpack_queue *self, struct unpack_entry *entry)
{
    remove_entry(self, entry);
    struct unpack_entry **at = &self->first;
    while (*at)
        at = &(*at)->next;
    *at = entry;
    entry->next = NULL;
    entry->state = UNPACK_WAITING;
    self->waiting++;
    start_waiting(self);
}

void unpack_queue_finish(struct unpack_queue *self, struct unpack_entry *entry)
{
    remove_entry(self, entry);
    add_holder(self, entry);
    entry->state = UNPACK_FINISHED;
    self->ahead++;
    start_waiting(self);
}

void unpack_queue_leave(struct unpack_queue *self, struct unpack_entry *entry)
{
    remove_entry(self, entry);
    start_waiting(self);
}
