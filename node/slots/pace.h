/* pace: how many modules a node runs at a time, from what those that run hold of the machine.
 *
 * A module that sleeps or waits holds no core, so more are started beside it:
 *
 *    cores not held   +1 for each, at once
 *    more wanted      back by a quarter of what is above `least`, every PACE_BACK_MS
 *    little memory    no more are added; with hardly any left, one less for each that ends
 *
 * What runs is never stopped: a lower number only means that the next one is not begun. Without
 * work it is `least`, so that a burst of busy suites finds no more slots than cores. Strangers'
 * processes take no slots away: a module that waits for a core behind them counts as holding one.
 *
 * Pure: measurements come in, a number comes out. */
#ifndef NODE_SLOTS_PACE_H
#define NODE_SLOTS_PACE_H

#include <stdint.h>

#define PACE_EVERY_MS 100 /* how often it wants a sample while modules run */
#define PACE_BACK_MS  300

#define PACE_CORE 1000 /* cores are counted in thousandths */

struct pace {
    unsigned least; /* ≥ 1; so many may run however much they compute */
    unsigned most;
    unsigned cores;
    unsigned slots;           /* the number now; `least` at first */
    unsigned held;            /* thousandths of cores, smoothed */
    uint64_t overloaded_ms;   /* for so long they wanted more than there are */
    uint64_t busy_ms;         /* of work since the last rest */
    uint64_t peak_free_bytes; /* free when it began */
    uint64_t job_bytes;       /* the largest module of late */
};

struct pace_sample {
    uint32_t elapsed_ms; /* since the last */
    unsigned busy;       /* slots in use */
    unsigned held;       /* thousandths of cores that modules work on or wait for */
    uint64_t memory_bytes;
    uint64_t free_bytes; /* of those, to be had without swapping */
    uint64_t job_bytes;  /* what the largest module takes now */
};

/* Returns the number of slots from now on, from `least` to `most`; below `least` only for want of
 * memory, and never 0. */
unsigned pace_step(struct pace *self, const struct pace_sample *sample);

/* Nothing runs: it is as at first. */
void pace_reset(struct pace *self);

#endif
