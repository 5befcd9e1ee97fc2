/* pace: adapts the number of slots, that is, of test modules that a node runs at a time, to their
 * use of CPU and memory. Pure: slots.c supplies samples and applies the result.
 *
 * A module holds a core while it runs or is runnable. A sleeping module holds none, so more can be
 * started beside it:
 *
 *    idle cores       one more slot for each, at once
 *    overload         a quarter of the slots above `least` are removed every PACE_BACK_MS
 *    little memory    no slots are added; with hardly any left, ending modules are not replaced
 *
 * A lower number never stops a module; it only delays the next. An idle node has `least` slots, so
 * that a burst of busy suites finds no more slots than cores. Other programs take no slots away: a
 * module that waits for a core behind them counts as holding one. */
#ifndef NODE_SLOTS_PACE_H
#define NODE_SLOTS_PACE_H

#include <stdint.h>

#define PACE_EVERY_MS 100 /* the interval between samples while modules run */
#define PACE_BACK_MS  300

#define PACE_CORE 1000 /* cores are counted in thousandths */

struct pace {
    unsigned least; /* the minimum of slots, whatever the CPU load; at least 1 */
    unsigned most;
    unsigned cores;
    unsigned slots;           /* the number now; `least` at first */
    unsigned fitting;         /* the modules for which the memory suffices; 0 without a sample */
    unsigned held;            /* the cores that modules hold, in thousandths, smoothed */
    uint64_t overloaded_ms;   /* how long the modules have wanted more cores than exist */
    uint64_t busy_ms;         /* the time since the node was last idle */
    uint64_t peak_free_bytes; /* the most free memory seen in that time */
    uint64_t job_bytes;       /* the memory of the largest recent module; decays */
};

struct pace_sample {
    uint32_t elapsed_ms; /* since the previous sample */
    unsigned busy;       /* slots in use */
    unsigned held;       /* thousandths of cores that modules work on or wait for */
    uint64_t memory_bytes;
    uint64_t free_bytes; /* the memory that is available without swapping */
    uint64_t job_bytes;  /* the memory that the largest module uses now */
};

/* Returns the new number of slots, from `least` to `most`. It is below `least` only if memory is
 * short, and never 0. */
unsigned pace_step(struct pace *self, const struct pace_sample *sample);

/* Forgets all measurements and returns to `least` slots. Call it when no module runs. */
void pace_reset(struct pace *self);

#endif
