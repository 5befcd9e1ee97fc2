/* Samples the CPU time, waiting time and memory of all running jobs from /proc.
 *
 * The samples drive each job's clock (own_time.h), and an estimate of the node's load in
 * thousandths of a core. The `walked_` fields of a job hold the last sample of its process tree. A
 * timer tick that comes much too late shows that the node itself was paused. */
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/job/job_inner.h"

#include <time.h>

#define ONE_CORE 1000

#define PAUSE_MS 100 /* a tick that is later than this shows a pause of the node */

/* A sample costs several reads per thread, so the interval between samples is 1 ms per thread,
 * within these bounds. */
#define ALL_INTERVAL_MAX_MS 500 /* for sampling all jobs */
#define JOB_INTERVAL_MIN_MS 25  /* for sampling one job */

static uint64_t loop_cpu_ms(void)
{
    struct timespec time = {0};
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

/* Reads the machine's clocks and detects pauses of the node. Time in which the event loop computed
 * is no pause, because a job could cause that. */
static struct own_sample sample_machine(struct engine *self)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t cpu_ms = loop_cpu_ms();
    uint64_t explained_ms = self->awake_ms + (cpu_ms - self->awake_cpu_ms);
    if (self->jobs && now_ms > explained_ms + ENGINE_TICK_MS + PAUSE_MS)
        self->paused_ms += now_ms - explained_ms;
    self->awake_ms = now_ms;
    self->awake_cpu_ms = cpu_ms;
    return (struct own_sample){
        .now_ms = now_ms, .paused_ms = self->paused_ms, .machine_ms = tree_machine_ms(now_ms)};
}

void engine_start_clock(struct engine *self, struct job *job)
{
    struct own_sample first = sample_machine(self);
    job->made_ms = first.now_ms;
    own_time_init(&job->own_time, &first);
}

/* Adds a sample to the job's clock, and frees the list in `threads`. */
static void record_time(struct job *self, struct own_sample sample, const struct tree_usage *used,
                        struct tree_threads *threads)
{
    sample.cpu_ms = used->cpu_ms;
    sample.threads = threads->all;
    sample.thread_count = threads->count;
    sample.has_moved = self->has_moved;
    own_time_add_sample(&self->own_time, &sample);
    free(threads->all);
}

static void record_load(struct job *self, uint64_t now_ms, const struct tree_usage *used)
{
    uint64_t elapsed_ms = now_ms - self->walked_ms;
    uint64_t worked_ms =
        used->cpu_ms > self->walked_cpu_ms ? used->cpu_ms - self->walked_cpu_ms : 0;
    bool is_first = self->walked_ms == 0 || elapsed_ms == 0;
    self->walked_held = is_first ? 0 : (unsigned)(worked_ms * ONE_CORE / elapsed_ms);
    self->walked_ms = now_ms;
    self->walked_cpu_ms = used->cpu_ms;
    self->walked_bytes = used->rss_bytes;
}

/* Whether to sample now. Without a cgroup the answer is always yes, because only sampling enforces
 * the memory limit. */
static bool is_due(const struct engine *self, uint64_t now_ms)
{
    uint64_t gap_ms = u64_min(self->thread_count, ALL_INTERVAL_MAX_MS);
    return self->cgroups.kind == CGROUP_NONE || now_ms >= self->measured_ms + gap_ms;
}

struct tree_usage *engine_measure(struct engine *self)
{
    struct own_sample sample = sample_machine(self);
    size_t count = 0;
    for (const struct job *job = self->jobs; job; job = job->next)
        count++;
    if (count == 0 || !is_due(self, sample.now_ms))
        return NULL;
    owned_mem pid_t *roots = mem_new_array(count, sizeof *roots);
    owned_mem struct tree_threads *threads = mem_new_array(count, sizeof *threads);
    struct tree_usage *usage = mem_new_array(count, sizeof *usage);
    size_t i = 0;
    for (const struct job *job = self->jobs; job; job = job->next)
        roots[i++] = job->pid;
    tree_measure_many(roots, count, usage, threads);
    self->measured_ms = sample.now_ms;
    self->thread_count = i = 0;
    for (struct job *job = self->jobs; job; job = job->next, i++) {
        self->thread_count += usage[i].thread_count;
        engine_move_job(self, job);
        record_load(job, sample.now_ms, &usage[i]);
        record_time(job, sample, &usage[i], &threads[i]);
    }
    return usage;
}

void engine_measure_job(struct engine *self, struct job *job)
{
    uint64_t gap_ms = u64_max(self->thread_count, JOB_INTERVAL_MIN_MS);
    if (clock_mono_ms() < job->own_time.total.wall_us / 1000 + gap_ms)
        return;
    struct own_sample sample = sample_machine(self);
    struct tree_usage used;
    struct tree_threads threads;
    tree_measure_many(&job->pid, 1, &used, &threads);
    record_time(job, sample, &used, &threads);
}

/* Estimates a job's demand for CPU. It needs at least one core while it starts (no `payload` pid
 * yet), has a core reserved, or is runnable. Its other processes show only in the measured use,
 * which is ignored below half a core because start-up causes that much. */
static unsigned estimate_millicores(const struct job *job)
{
    unsigned others = job->walked_held >= ONE_CORE / 2 ? job->walked_held : 0;
    bool holds_one = job->payload == 0 || job->spec.is_quiet || tree_is_runnable(job->payload);
    return holds_one && others < ONE_CORE ? ONE_CORE : others;
}

struct engine_load engine_load(const struct engine *self)
{
    struct engine_load load = {0};
    for (const struct job *job = self->jobs; job; job = job->next) {
        if (job->is_suspended)
            continue;
        load.jobs++;
        load.held += estimate_millicores(job);
        if (job->walked_bytes > load.largest_bytes)
            load.largest_bytes = job->walked_bytes;
    }
    return load;
}
