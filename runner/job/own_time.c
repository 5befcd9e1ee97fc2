/* Keeps a job's "own time": elapsed time without pauses of the node and without waiting for a CPU,
 * so that load does not make tests time out.
 *
 * Each sample has the kernel's totals of running and waiting for every thread. The differences from
 * the previous sample give three nested measures: `queued_us`, in which some thread waited;
 * `waited_us`, in which no thread of the job ran meanwhile; and `proven_us`, which the job's own
 * threads cannot have caused. Only `waited_us` and pauses are deducted from limits. */
#include "runner/job/own_time.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

#define DISTURBED_PARTS 5 /* a span is disturbed if more than 1/5 of it was lost */
/* A disturbed span may exceed its limit by a quarter, plus MARGIN_MS. */
#define MARGIN_PARTS 4
#define MARGIN_MS    250
#define SAMPLE_US    50000 /* how long taking a sample may last */

static uint64_t subtract_or_zero(uint64_t a, uint64_t b) { return a > b ? a - b : 0; }

void own_time_init(struct own_time *self, const struct own_sample *first)
{
    *self = (struct own_time){
        .total = {.wall_us = first->now_ms * 1000, .machine_us = first->machine_ms * 1000},
        .node_paused_ms = first->paused_ms};
}

void own_time_fini(struct own_time *self) { free(self->threads); }

void own_time_begin(struct own_time *self)
{
    self->earlier_cpu_us = self->total.cpu_us;
    self->thread_count = 0;
}

/* The activity of the live threads between two samples. */
struct activity {
    uint64_t worked_us;
    uint64_t waited_us;
    uint64_t longest_us; /* the largest sum of work and waiting of one thread */
    bool is_steady;      /* no thread began or ended */
};

static struct activity measure_activity(const struct own_time *self,
                                        const struct own_sample *sample, uint64_t elapsed_us)
{
    struct activity sum = {.is_steady = self->thread_count == sample->thread_count};
    size_t at = 0;
    for (size_t i = 0; i < sample->thread_count; i++) {
        const struct tree_thread *now = &sample->threads[i];
        while (at < self->thread_count && self->threads[at].id < now->id)
            at++;
        bool is_known = at < self->thread_count && self->threads[at].id == now->id;
        uint64_t worked_us =
            subtract_or_zero(now->worked_us, is_known ? self->threads[at].worked_us : 0);
        uint64_t waited_us =
            subtract_or_zero(now->waited_us, is_known ? self->threads[at].waited_us : 0);
        sum.is_steady &= is_known;
        if (!is_known && worked_us + waited_us > elapsed_us + SAMPLE_US)
            continue; /* it is not new: the last sample raced with a fork and missed it */
        sum.worked_us += worked_us;
        sum.waited_us += waited_us;
        sum.longest_us = u64_max(sum.longest_us, worked_us + waited_us);
    }
    return sum;
}

/* Assumes that the threads which have ended waited in the same proportion as the live ones. */
static uint64_t estimate_total_wait(const struct activity *live, uint64_t worked_us)
{
    if (live->worked_us == 0)
        return live->waited_us;
    double share = (double)live->waited_us / (double)live->worked_us;
    return live->waited_us + (uint64_t)(share * (double)(worked_us - live->worked_us));
}

static void save_threads(struct own_time *self, const struct own_sample *sample)
{
    self->thread_count = sample->thread_count;
    if (self->thread_count == 0)
        return;
    self->threads = mem_resize(self->threads, self->thread_count, sizeof *self->threads);
    memcpy(self->threads, sample->threads, self->thread_count * sizeof *self->threads);
}

void own_time_add_sample(struct own_time *self, const struct own_sample *sample)
{
    struct own_span *total = &self->total;
    assert(sample->now_ms * 1000 >= total->wall_us);
    uint64_t elapsed_us = sample->now_ms * 1000 - total->wall_us;
    struct activity live = measure_activity(self, sample, elapsed_us);
    uint64_t worked_us =
        u64_max(live.worked_us,
                subtract_or_zero(self->earlier_cpu_us + sample->cpu_ms * 1000, total->cpu_us));
    uint64_t paused_us = u64_min((sample->paused_ms - self->node_paused_ms) * 1000,
                                 subtract_or_zero(elapsed_us, worked_us));
    /* The kernel reports a wait when it is over, so it may reach back before the last sample. */
    uint64_t awake_us = subtract_or_zero(u64_max(elapsed_us, live.longest_us), paused_us);
    uint64_t queued_us = u64_min(awake_us, estimate_total_wait(&live, worked_us));
    uint64_t waited_us = u64_min(queued_us, subtract_or_zero(awake_us, worked_us));
    /* Threads that come and go may use CPU time that nobody reports. */
    if (live.is_steady && !sample->has_moved)
        total->proven_us += u64_min(waited_us, subtract_or_zero(live.longest_us, worked_us));
    total->wall_us += elapsed_us;
    total->cpu_us += worked_us;
    total->paused_us += paused_us;
    total->queued_us += queued_us;
    total->waited_us += waited_us;
    total->machine_us = sample->machine_ms * 1000;
    self->node_paused_ms = sample->paused_ms;
    save_threads(self, sample);
}

struct own_span own_time_at(const struct own_time *self, uint64_t now_ms)
{
    struct own_span total = self->total;
    total.wall_us = now_ms * 1000;
    return total;
}

struct own_span own_time_since(const struct own_time *self, const struct own_span *mark,
                               uint64_t now_ms)
{
    const struct own_span *total = &self->total;
    return (struct own_span){.wall_us = subtract_or_zero(now_ms * 1000, mark->wall_us),
                             .cpu_us = total->cpu_us - mark->cpu_us,
                             .paused_us = total->paused_us - mark->paused_us,
                             .queued_us = total->queued_us - mark->queued_us,
                             .waited_us = total->waited_us - mark->waited_us,
                             .proven_us = total->proven_us - mark->proven_us,
                             .machine_us = subtract_or_zero(total->machine_us, mark->machine_us)};
}

void own_mark_skip(struct own_span *mark, const struct own_span *span)
{
    mark->wall_us += span->wall_us;
    mark->cpu_us += span->cpu_us;
    mark->paused_us += span->paused_us;
    mark->queued_us += span->queued_us;
    mark->waited_us += span->waited_us;
    mark->proven_us += span->proven_us;
    mark->machine_us += span->machine_us;
}

uint64_t own_span_counted_ms(const struct own_span *span, unsigned slowest)
{
    assert(slowest > 0);
    uint64_t awake_us = subtract_or_zero(span->wall_us, span->paused_us);
    uint64_t own_us = u64_max(subtract_or_zero(awake_us, span->waited_us), awake_us / slowest);
    return u64_max(own_us, u64_min(span->cpu_us, awake_us)) / 1000;
}

struct disturbance own_span_judge(const struct own_span *span, uint64_t limit_ms)
{
    uint64_t outside_us =
        u64_min(span->queued_us, subtract_or_zero(span->machine_us, span->cpu_us));
    uint64_t lost_us = u64_min(span->paused_us + outside_us, span->wall_us);
    uint64_t tolerated_us = span->wall_us / DISTURBED_PARTS;
    if (lost_us <= tolerated_us || (limit_ms > 0 && span->cpu_us >= limit_ms * 1000))
        return (struct disturbance){0};
    bool is_proven = span->paused_us + span->proven_us > tolerated_us;
    enum disturbance_kind late = is_proven ? DISTURBANCE_LATE_PROVEN : DISTURBANCE_LATE;
    return (struct disturbance){.kind = limit_ms > 0 ? late : DISTURBANCE_FAILED,
                                .percent = (uint8_t)(lost_us * 100 / span->wall_us),
                                .is_pause = span->paused_us > outside_us};
}

bool own_span_is_over(const struct own_span *span, uint64_t limit_ms)
{
    bool is_disturbed = own_span_judge(span, limit_ms).kind != DISTURBANCE_NONE;
    uint64_t margin_ms = is_disturbed ? limit_ms / MARGIN_PARTS + MARGIN_MS : 0;
    return own_span_counted_ms(span, OWN_TIME_SLOWEST) >= limit_ms + margin_ms;
}
