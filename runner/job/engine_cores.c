/* Gives each "quiet" job, which must not be disturbed by load, a CPU core that no other job uses.
 *
 * Jobs wait (`is_held`) until cores_admit() lets them start. The CPU affinity of the other jobs is
 * then narrowed. The quiet job keeps all processors, so that its tests see the same machine as in
 * any run, and the kernel finds the idle one. */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "runner/job/cores.h"
#include "runner/job/job_inner.h"

#include <unistd.h>

static struct cores count_jobs(const struct engine *self)
{
    struct cores cores = {.count = self->config.cores, .is_fixed = self->cannot_move};
    for (const struct job *job = self->jobs; job; job = job->next) {
        cores.quiet += !job->is_held && job->spec.is_quiet;
        cores.others += !job->is_held && !job->spec.is_quiet && job_runs_tests(job);
    }
    return cores;
}

/* Returns the processors for the jobs that are not quiet. Under a CPU quota the node has fewer
 * cores than processors, and these jobs must leave part of the quota free too. Such nodes choose
 * different processors by their pids, since they may share a machine. */
static cpu_set_t shared_processors(const struct engine *self)
{
    unsigned all = (unsigned)CPU_COUNT(&self->processors);
    if (self->quiet_count == 0 || self->quiet_count >= self->config.cores)
        return self->processors;
    unsigned first = self->config.cores < all ? (unsigned)getpid() % all : 0;
    cpu_set_t shared;
    CPU_ZERO(&shared);
    for (unsigned cpu = 0, seen = 0; seen < all; cpu++)
        if (CPU_ISSET(cpu, &self->processors) &&
            (first + seen++) % all < self->config.cores - self->quiet_count)
            CPU_SET(cpu, &shared);
    return shared;
}

void engine_move_job(struct engine *self, struct job *job)
{
    bool is_needed = self->quiet_count > 0 || job->is_confined || !self->has_tried_moving;
    if (!is_needed || job->pid == 0 || self->cannot_move)
        return;
    cpu_set_t wanted = job->spec.is_quiet ? self->processors : shared_processors(self);
    enum tree_move moved = tree_move(job->pid, &wanted);
    self->has_tried_moving = true;
    self->cannot_move = moved == TREE_MOVE_REFUSED;
    job->is_confined = !CPU_EQUAL(&wanted, &self->processors);
    job->has_moved |= job->spec.is_quiet && moved == TREE_MOVE_CHANGED;
}

void engine_admit_jobs(struct engine *self)
{
    struct cores cores = count_jobs(self);
    owned_mem struct job **held = NULL;
    size_t count = 0;
    size_t capacity = 0;
    for (struct job *job = self->jobs; job; job = job->next) {
        if (!job->is_held || job->is_suspended || job->soon)
            continue;
        array_append(held, count, capacity, job);
    }
    while (count-- > 0) { /* the list has the newest job first */
        struct job *job = held[count];
        job->is_held = job_runs_tests(job) && !cores_admit(&cores, job->spec.is_quiet);
        if (!job->is_held)
            engine_place_job(self, job);
    }
    if (cores.quiet == self->quiet_count)
        return;
    self->quiet_count = cores.quiet;
    for (struct job *job = self->jobs; job; job = job->next)
        engine_move_job(self, job);
}

void engine_find_cores(struct engine *self)
{
    self->cannot_move = sched_getaffinity(0, sizeof self->processors, &self->processors) != 0;
    unsigned all = self->cannot_move ? 1 : (unsigned)CPU_COUNT(&self->processors);
    if (self->config.cores == 0 || (!self->cannot_move && self->config.cores > all))
        self->config.cores = all;
}
