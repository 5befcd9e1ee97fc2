/* calls: where each script runs that somebody waits for.
 *
 *                ┌ a slot is free here ──> RUN ── ENDED
 *   NEW ─ waits ─┤ a peer may have one ──> SEND ── RETURNED: it ended, or was busy: it waits again
 *                └ neither: in order; each end starts the next one
 *
 * A script leaves nothing behind, so it may run again: one whose node is lost, or has failed it,
 * does so once. (It may be what the node died of.) What a peer asks for runs at once or not at all:
 * nothing is sent on.
 *
 * Calls are named by numbers of the caller's. Pure: time comes with the events. */
#ifndef LOADBALANCE_CALLS_H
#define LOADBALANCE_CALLS_H

#include "proto/base/rand.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CALLS_BUSY_MS  200   /* a peer that is full is asked again after so long, if nothing ends */
#define CALLS_LOST_MS  10000 /* one that was lost, unless it is known to be dead before */
#define CALLS_SLACK_MS 10000 /* what a peer may need beside a call's own time */

enum calls_event_kind {
    CALLS_NEW,      /* id, limit_ms: a client of ours waits for it */
    CALLS_ASKED,    /* id, peer: a peer wants it */
    CALLS_ENDED,    /* id, how: here */
    CALLS_RETURNED, /* id, how: at its peer */
    CALLS_GONE,     /* id: nobody waits for it any more */
    CALLS_LOST,     /* peer: what was under way between us may be lost */
    CALLS_TICK,     /* time has passed, or other peers are there */
};

enum calls_how {
    CALLS_DONE,
    CALLS_BUSY,   /* no slot was free there */
    CALLS_FAILED, /* by the node's fault */
};

/* A member that may take calls; `slots`: as many as it may have, by what is known. */
struct calls_peer {
    uint64_t node;
    unsigned slots;
};

struct calls_event {
    enum calls_event_kind kind;
    uint64_t now_ms;
    uint64_t id;
    uint64_t peer;
    uint32_t limit_ms;
    enum calls_how how;
    const struct calls_peer *peers; /* all that there are now; borrowed */
    size_t peer_count;
};

enum calls_effect_kind {
    CALLS_RUN,    /* id, slot: here */
    CALLS_SEND,   /* id, peer */
    CALLS_STOP,   /* id; peer: there, 0: here. Nothing follows of it */
    CALLS_REFUSE, /* id: too many wait; of a peer's: no slot is free */
    CALLS_FAIL,   /* id: it had its second chance */
};

struct calls_effect {
    enum calls_effect_kind kind;
    uint64_t id;
    uint64_t peer;
    unsigned slot;
};

struct calls_out {
    struct calls_effect *effects;
    size_t count;
    size_t capacity;
};

struct calls_entry;
struct calls_peer_load;

struct calls {
    struct rand rand;
    unsigned slots; /* here */
    unsigned waiting_max;
    struct calls_entry *entries; /* in the order in which they came */
    size_t count;
    size_t capacity;
    struct calls_peer_load *loads; /* peers that have calls of ours, or were busy */
    size_t load_count;
    size_t load_capacity;
    bool *busy; /* slots */
};

void calls_init(struct calls *self, unsigned slots, unsigned waiting_max, uint64_t seed);
void calls_fini(struct calls *self);

/* Takes one event and appends what is to be done. Numbers that are not known are ignored. */
void calls_step(struct calls *self, const struct calls_event *event, struct calls_out *out);

/* Returns when it wants its next CALLS_TICK; UINT64_MAX: never. */
uint64_t calls_deadline(const struct calls *self);

/* Calls that run here, for whomever, and that wait. */
unsigned calls_running(const struct calls *self);
unsigned calls_waiting(const struct calls *self);

void calls_out_fini(struct calls_out *self);

#endif
