/* calls: decides on which node each call runs. A call is one run of a script for a waiting client.
 *
 * A new call runs in a free local slot, or is sent to a peer that may have one, or else waits. The
 * submitter with the fewest running calls goes first, and each submitter's calls keep their order.
 * A busy peer returns the call, which then waits again. A call from a peer runs at once or is
 * refused; it is never forwarded.
 *
 * A script has no lasting effects, so it is retried if its node fails. There is only one retry,
 * because the script may have caused the failure.
 *
 * This is a state machine without I/O. The daemon's code for scripts chooses the ids of calls,
 * passes events with the time, and carries out the effects. */
#ifndef LOADBALANCE_CALLS_H
#define LOADBALANCE_CALLS_H

#include "proto/base/rand.h"

#include <stddef.h>
#include <stdint.h>

#define CALLS_BUSY_MS  200   /* The backoff from a busy peer, unless it finishes a call earlier. */
#define CALLS_LOST_MS  10000 /* The backoff from a peer after CALLS_LOST. */
#define CALLS_SLACK_MS 10000 /* Added to a call's time limit before a peer counts as late. */

enum calls_event_kind {
    CALLS_NEW,       /* id, limit_ms, submitter: a local client submits a call. */
    CALLS_FROM_PEER, /* id, peer: a peer asks this node to run a call. */
    CALLS_ENDED,     /* id, how: a call has ended on this node. */
    CALLS_RETURNED,  /* id, how: the peer has responded to a call. */
    CALLS_ABANDONED, /* id: the requester no longer waits. */
    CALLS_LOST,      /* peer: messages to or from this peer may have been lost. */
    CALLS_TICK,      /* The deadline has come, or the list of peers has changed. */
};

enum calls_outcome {
    CALLS_DONE,
    CALLS_BUSY,   /* The peer had no free slot. */
    CALLS_FAILED, /* The node failed, not the script. */
};

/* A peer that accepts calls, and the number of calls that it is assumed to run at a time. */
struct calls_peer {
    uint64_t node;
    unsigned slots;
};

struct calls_event {
    enum calls_event_kind kind;
    uint64_t now_ms;
    uint64_t id;
    uint64_t peer;
    uint64_t submitter;
    uint32_t limit_ms;
    enum calls_outcome how;
    const struct calls_peer *peers; /* All current peers; borrowed. */
    size_t peer_count;
};

enum calls_effect_kind {
    CALLS_RUN,    /* id, slot: run the call on this node. */
    CALLS_SEND,   /* id, peer: send the call to the peer. */
    CALLS_STOP,   /* id, peer: stop the call at the peer, or here if `peer` is 0. */
    CALLS_REFUSE, /* id: the queue is full or, for a peer's call, no slot is free. */
    CALLS_FAIL,   /* id: the retry was lost too. */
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
    unsigned slots; /* The number of local slots. */
    unsigned waiting_max;
    uint64_t turn;               /* Counts arrivals, starts and ends, to order the submitters. */
    struct calls_entry *entries; /* In the order of their arrival. */
    size_t count;
    size_t capacity;
    struct calls_peer_load *loads; /* The peers that run this node's calls or have a backoff. */
    size_t load_count;
    size_t load_capacity;
    bool *busy; /* For each slot, whether it is taken. */
};

void calls_init(struct calls *self, unsigned slots, unsigned waiting_max, uint64_t seed);
void calls_fini(struct calls *self);

/* Handles one event, and appends its effects to `out`. Unknown ids are ignored. */
void calls_step(struct calls *self, const struct calls_event *event, struct calls_out *out);

/* Returns the time of the next CALLS_TICK in ms, or UINT64_MAX if none is needed. */
uint64_t calls_deadline(const struct calls *self);

/* Return the number of calls that run here, including those of peers, and the number in the
 * queue. */
unsigned calls_running(const struct calls *self);
unsigned calls_waiting(const struct calls *self);

void calls_out_fini(struct calls_out *self);

#endif
