#include "node/submit/unpack_queue.h"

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

/* Returns the link to the first waiting entry that may start now, or NULL. Large entries leave one
 * place free for small ones. */
static struct unpack_entry **find_next(struct unpack_queue *self)
{
    if (self->unpacking >= self->limit || self->unpacking + self->ahead >= UNPACK_AHEAD)
        return NULL;
    struct unpack_entry **at = &self->first;
    while (*at && is_large(*at) && self->large + 1 >= self->limit)
        at = &(*at)->next;
    return *at ? at : NULL;
}

static void start_waiting(struct unpack_queue *self)
{
    struct unpack_entry **at;
    while ((at = find_next(self))) {
        struct unpack_entry *entry = *at;
        unlink_at(self, at);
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
    entry->state = UNPACK_FINISHED;
    self->ahead++;
    start_waiting(self);
}

void unpack_queue_leave(struct unpack_queue *self, struct unpack_entry *entry)
{
    remove_entry(self, entry);
    start_waiting(self);
}
