/* Moves a job to a fork server that has already imported its heavy packages, or back to the
 * ordinary server.
 *
 * The job's process asks for the move (runner/harness/preload.py). `preload.words` keeps that
 * request, and is NULL on the ordinary server. A move discards the process and its results, and a
 * job makes each of the two moves at most once, so a forged request gains nothing. */
#include "proto/base/mem.h"
#include "runner/job/job_inner.h"

#include <assert.h>

void job_preload_begin(struct job *self)
{
    const struct engine_config *config = &self->engine->config;
    /* Preloading needs a sandbox, because imports cache paths, which otherwise differ between jobs.
     * A job with services cannot move, because they would start twice. */
    self->preload.may_move = config->fork_server && config->isolation == ENGINE_JAILED &&
                             job_runs_tests(self) && !self->spec.services && !self->spec.resumes &&
                             !self->spec.asked.avoids_preload;
}

void job_preload_end(struct job *self)
{
    free(self->preload.words);
    self->preload = (struct job_preload){0};
}

/* A module that was reported as passed cannot run again in this job. */
static bool can_start_over(const struct job *self)
{
    return self->preload.may_move &&
           (self->together.reported_count == 0 || self->spec.together->holds);
}

bool job_preload_take(struct job *self, const void *packet, size_t len)
{
    struct cursor_text request;
    if (self->preload.is_moving)
        return true;
    if (!can_start_over(self) || self->verdict.turns > 0 ||
        !wire_decode_preload(&request, packet, len))
        return false;
    if (self->preload.words || request.len == 0)
        job_preload_end(self);
    else
        self->preload.words = mem_printf("%.*s", (int)request.len, request.data);
    self->preload.is_moving = true;
    job_kill(self);
    return true;
}

/* Whether a preloaded process ran out of memory. A fork is charged twice for each page of the
 * server that it changes, so only a run on the ordinary server can prove that the limit is too
 * low. */
static bool lacked_memory(const struct job *self, const struct job_end *end)
{
    return self->preload.words && (end->struck == JOB_LIMIT_MEMORY ||
                                   (self->has_cgroup && cgroup_oom_kills(&self->slot->cgroup) > 0));
}

bool job_preload_moves(struct job *self, const struct job_end *end)
{
    if (!self->sent || end->cancelled || self->is_unwanted ||
        self->supervise.verdict.kind == SUPERVISE_STUCK)
        return false;
    if (!self->preload.is_moving) {
        if (!can_start_over(self) || !lacked_memory(self, end))
            return false;
        job_preload_end(self);
    }
    self->preload.is_moving = false;
    job_start_over(self);
    return true;
}

void job_preload_give_up(struct job *self)
{
    assert(self->preload.words && !self->sent);
    job_preload_end(self);
    job_start_over(self);
}

/* Charges the preloaded packages to the job's memory limit. Returns false if the job cannot use
 * this server: it is unfit, or its packages take more than half of the limit. */
bool job_preload_charge(struct job *self)
{
    assert(self->preload.words && server_is_ready(self->server));
    struct err unused = ERR_INIT;
    uint64_t limit = self->limits.memory_bytes;
    uint64_t bytes = self->preload.bytes = server_preloaded_bytes(self->server);
    if (server_is_unfit(self->server) || (limit > 0 && bytes > limit / 2))
        return false;
    return !self->has_cgroup || limit == 0 ||
           cgroup_begin(&self->slot->cgroup, limit - bytes, &unused) == 0;
}
