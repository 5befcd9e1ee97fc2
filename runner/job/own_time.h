/* own_time: the time that a job's limits count, and whether the machine disturbed a run. Pure.
 *
 * A limit counts the time in which the job computed or chose to wait. It does not count time in
 * which the job waited for a processor, or in which the node was paused. While one thread of the
 * job computes, the time counts, whatever its other threads do.
 *
 * The kernel reports how long each live thread has waited for a processor, but not who had the
 * processor. So there are three measures of waiting, and the more is at stake, the stricter the
 * measure:
 *
 *   not counted by a limit   the waiting of all threads, up to the time in which none computed
 *   a reason for a repeat    the waiting of all threads, up to the CPU time of other processes
 *   a reason for no mark     only waiting that the job's own threads cannot have caused */
#ifndef RUNNER_JOB_OWN_TIME_H
#define RUNNER_JOB_OWN_TIME_H

#include "runner/child/tree.h"
#include "runner/job/disturbance.h"

#include <stdint.h>

/* However long tests wait for a CPU, they time out after this multiple of their limit, not counting
 * pauses of the node. Otherwise a process could starve itself and never end. */
#define OWN_TIME_SLOWEST 40

/* Running totals, or the difference of two: a span of the job's life. */
struct own_span {
    uint64_t wall_us;
    uint64_t cpu_us; /* the CPU time of all the job's processes */
    uint64_t paused_us;
    uint64_t queued_us;  /* some thread waited for a processor */
    uint64_t waited_us;  /* the part of `queued_us` in which no thread computed */
    uint64_t proven_us;  /* the part of `waited_us` that the job cannot have caused */
    uint64_t machine_us; /* CPU time of the whole machine */
};

/* One measurement. All times are running totals. */
struct own_sample {
    uint64_t now_ms;
    uint64_t cpu_ms;     /* of the current process and its descendants, ended ones included */
    uint64_t paused_ms;  /* the time for which the node was paused */
    uint64_t machine_ms; /* CPU time of the whole machine */
    const struct tree_thread *threads; /* the live ones, by ascending id; borrowed */
    size_t thread_count;
    bool has_moved; /* the job changed its CPU affinity, so it may cause its own waiting */
};

/* The clock of one job. load.c feeds it samples, and job_time.c checks the limits against it. */
struct own_time {
    struct own_span total; /* at the last sample */
    uint64_t node_paused_ms;
    uint64_t earlier_cpu_us;     /* the CPU time of the job's earlier processes */
    struct tree_thread *threads; /* of the last sample; owned */
    size_t thread_count;
};

/* Starts at a sample without threads. */
void own_time_init(struct own_time *self, const struct own_sample *first);
void own_time_fini(struct own_time *self);

/* Call this when the job starts another process, whose `own_sample.cpu_ms` starts at 0 again. */
void own_time_begin(struct own_time *self);

/* Adds a sample, which must not be older than the last one. For a thread that has ended in between
 * only the CPU time is known; it is assumed to have waited in the same proportion as the live
 * ones. */
void own_time_add_sample(struct own_time *self, const struct own_sample *sample);

/* The totals at `now_ms`. Time since the last sample counts in full. */
struct own_span own_time_at(const struct own_time *self, uint64_t now_ms);

/* The span from `mark`, which own_time_at() returned, to `now_ms`. */
struct own_span own_time_since(const struct own_time *self, const struct own_span *mark,
                               uint64_t now_ms);

/* Moves `mark` on, so that spans from it leave out `span`, which must lie after it. */
void own_mark_skip(struct own_span *mark, const struct own_span *span);

/* Returns the part of a span that counts against a limit: its length without pauses and waiting.
 * The result is at least the CPU time (up to the length without pauses), and at least 1/`slowest`
 * of that length. `slowest` must be positive. */
uint64_t own_span_counted_ms(const struct own_span *span, unsigned slowest);

/* Has a span of tests used up `limit_ms`? A disturbed span that has not used the limit in CPU time
 * gets a margin for the error of measurement, so that an endless loop ends by its CPU time. */
bool own_span_is_over(const struct own_span *span, uint64_t limit_ms);

/* Decides whether the machine disturbed the span in which a test failed. `limit_ms` is the limit
 * that ended the test, or 0 if it failed by itself. */
struct disturbance own_span_judge(const struct own_span *span, uint64_t limit_ms);

#endif
