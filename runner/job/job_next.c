/* Continues a job in a new process after a test has crashed or timed out, so that the remaining
 * tests still run.
 *
 * The new process gets the rest of the module's time limits. The job may be suspended in between,
 * and that time does not count. job_start_over() instead discards all results and begins again. */
#include "runner/job/job_inner.h"

#include "proto/base/str.h"
#include "proto/base/u64.h"
#include "runner/job/verdict_case.h"

#include <stdio.h>
#include <string.h>

#define LAST_OUTPUT_BYTES 16384
#define TIME_LEFT_MIN_MS  500 /* with less time left, no new process is started */

/* The time of tests that timed out is not charged to the module, up to this multiple of the
 * module's limit. */
#define TIMEOUT_ALLOWANCE_FACTOR 3

/* Sets `*left_ms` to the unused part of a limit, where 0 means no limit. Returns false if too
 * little is left. */
static bool subtract_used(uint64_t *left_ms, uint64_t limit_ms, uint64_t used_ms)
{
    if (limit_ms == 0)
        return true;
    *left_ms = limit_ms > used_ms ? limit_ms - used_ms : 0;
    return *left_ms >= TIME_LEFT_MIN_MS;
}

static uint64_t discount_timeouts(const struct job *self, uint64_t used_ms, uint64_t limit_ms)
{
    uint64_t max_ms = limit_ms * TIMEOUT_ALLOWANCE_FACTOR;
    uint64_t late_ms = self->late_ms < max_ms ? self->late_ms : max_ms;
    return used_ms > late_ms ? used_ms - late_ms : 0;
}

/* Sets the limits of the next process. If one is used up, describes it in `end` and returns
 * false. */
static bool has_time(struct job *self, struct job_end *end)
{
    const struct job_limits *limits = &self->spec.limits;
    struct own_span span = job_until_sample(self, &self->start_mark);
    uint64_t wall_ms =
        discount_timeouts(self, own_span_counted_ms(&span, OWN_TIME_SLOWEST), limits->wall_ms);
    uint64_t cpu_ms =
        discount_timeouts(self, (self->earlier_cpu_us + self->cpu_us) / 1000, limits->cpu_ms);
    if (!subtract_used(&self->limits.wall_ms, limits->wall_ms, wall_ms))
        *end =
            (struct job_end){.struck = JOB_LIMIT_WALL, .used = wall_ms, .allowed = limits->wall_ms};
    else if (!subtract_used(&self->limits.cpu_ms, limits->cpu_ms, cpu_ms))
        *end = (struct job_end){.struck = JOB_LIMIT_CPU, .used = cpu_ms, .allowed = limits->cpu_ms};
    else
        return true;
    return false;
}

static void reset_process(struct job *self)
{
    job_close(self);
    self->earlier_cpu_us += self->cpu_us;
    self->cpu_us = 0;
    self->cpu_known = false;
    self->sent = false;
    self->pid = 0;
    self->payload = 0;
    buf_clear(&self->verdict.importing);
    self->owed_signal = 0;
    self->wait_status = 0;
    self->confined = (struct confine_end){0};
    self->process_peak = self->forks_refused = self->oom_kills = 0;
    self->has_cgroup = false;
    self->counts_processes = false;
    self->cgroup_count = 0;
    self->lost = false;
    self->lost_text[0] = 0;
    self->turn = 0;
    self->late = self->has_late_import = false;
    self->together.now = self->outputs.now = 0;
    self->together.is_sharing = false;
}

void job_start_over(struct job *self)
{
    struct err err = ERR_INIT;
    reset_process(self);
    job_reset_records(self);
    self->server = NULL;
    self->timed = NULL;
    self->started_ms = self->earlier_cpu_us = self->late_ms = self->turn_of = self->stage = 0;
    self->was_interrupted = false;
    self->supervise.verdict = (struct supervise_verdict){0};
    if (job_prepare(self, &err) != 0) {
        job_lose(self, err.text);
        return;
    }
    job_repeat_left_out(self);
    engine_place_job(self->engine, self);
}

bool job_drops_neighbours(struct job *self, const struct job_end *end)
{
    struct neighbours *neighbours = self->spec.neighbours;
    const char *path = buf_str(&self->verdict.importing);
    if (!neighbours || neighbours->are_unwanted || self->verdict.turns > 0 || end->cancelled ||
        end->lost || self->is_unwanted)
        return false;
    /* If a conftest.py has kept pytest from the modules, a process that names only its own module
     * may not need that file. In mirror mode, all have the caller's arguments. */
    if (str_ends_with(path, "conftest.py") ||
        (self->spec.together && self->verdict.ended && self->together.turns == 0))
        neighbours->have_failed |= !self->spec.asked.is_mirror;
    else if (*path)
        neighbours_add_fatal(neighbours, path);
    /* A job that has results cannot start over, and the project's code may forge the record. */
    if (!self->verdict.is_in_neighbour || self->verdict.processes > 0 ||
        self->together.reported_count > 0 || self->neighbour_deaths++ > NEIGHBOURS_FATAL_MAX)
        return false;
    job_start_over(self);
    return true;
}

void job_keep_last_output(struct job *self)
{
    struct verdict_case *test = job_running_test(self);
    owned_buf text = BUF_INIT;
    if (!test || self->spec.given) /* it could reveal a hidden test */
        return;
    const struct capture *printed =
        job_printed(self, self->together.now > 0 ? self->together.now - 1 : 0);
    capture_text(printed, &text);
    const char *last = buf_str(&text);
    uint64_t bytes = u64_min(printed->total_bytes - self->earlier_output_bytes, LAST_OUTPUT_BYTES);
    if (text.len > bytes) /* A part of a line could hide a secret from the mask. */
        last = strchrnul(last + text.len - bytes, '\n');
    verdict_case_add_output(test, last);
}

static bool has_next(struct job *self, struct job_end *end)
{
    return job_is_whole(self) ? verdict_next_together(&self->verdict, end)
                              : verdict_next(&self->verdict, end);
}

static void suspend_job(struct job *self)
{
    self->is_suspended = self->is_held = true;
    self->server = NULL;
    self->supervise.verdict = (struct supervise_verdict){0};
    self->together.sharing_ms = 0;
    self->suspend_mark = job_mark(self);
    engine_admit_jobs(self->engine);
}

bool job_is_suspended(const struct job *self) { return self->is_suspended && !self->soon; }

void job_skip_suspension(struct job *self)
{
    if (self->suspend_mark.wall_us == 0)
        return;
    struct own_span span = job_since(self, &self->suspend_mark);
    own_mark_skip(&self->start_mark, &span);
    self->started_ms += span.wall_us / 1000;
    self->suspend_mark = (struct own_span){0};
}

bool job_goes_on(struct job *self, struct job_end *end, bool suspends)
{
    struct err err = ERR_INIT;
    if (!self->sent || !has_next(self, end) || !has_time(self, end))
        return false;
    reset_process(self);
    job_preload_end(self);
    if (suspends) {
        suspend_job(self);
        return true;
    }
    if (job_prepare(self, &err) != 0) {
        snprintf(self->lost_text, sizeof(self->lost_text), "%s", err.text);
        *end = (struct job_end){.lost = true, .text = self->lost_text};
        return false;
    }
    engine_place_job(self->engine, self);
    return true;
}
