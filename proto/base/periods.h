/* periods: how an evaluation has spent its time, as its leader saw it. The leader keeps them in
 * memory, sends them to readers in LIVE, and stores them with the final result. Does no I/O. */
#ifndef BASE_PERIODS_H
#define BASE_PERIODS_H

#include <stddef.h>
#include <stdint.h>

#define PERIODS_MAX   64
#define PERIOD_MIN_MS 100 /* a shorter pause in the running is only the handing out of work */

/* These numbers are stored and sent. */
enum period_kind {
    PERIOD_UNKNOWN,           /* another node was the leader, or none */
    PERIOD_PREPARING,         /* no module has a slot, and a project is not ready */
    PERIOD_AWAITING_SLOT,     /* nothing can go on without a slot */
    PERIOD_AWAITING_REPLICAS, /* nothing can go on without missing replicas */
    PERIOD_RUNNING,           /* a module has a slot, whether or not its result will count */
    PERIOD_KINDS
};

/* It lasts until the next period begins, or else until the evaluation's end. */
struct period {
    uint32_t from_ms; /* since the submission */
    uint8_t kind;     /* enum period_kind, or one of a later release */
};

/* In the order of time. All zero if nothing is recorded. */
struct periods {
    struct period items[PERIODS_MAX];
    size_t count;
};

/* Copies at most PERIODS_MAX items. */
struct periods periods_of(const struct period *items, size_t count);

/* Records that `kind` holds from `at_ms` on, which must not be before the last period. If there is
 * no room, the shortest period becomes a part of the one before it. */
void periods_note(struct periods *self, enum period_kind kind, uint64_t at_ms);

/* Lets the last period end at `at_ms`. If it is then a pause below PERIOD_MIN_MS, it becomes a part
 * of the one before it. */
void periods_end(struct periods *self, uint64_t at_ms);

#endif
