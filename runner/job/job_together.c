/* Supervises a job that runs several test modules in one process. It reports modules as they pass,
 * tells the process which ones to skip, and limits each module's *turn*: the time in which it is
 * collected or run.
 *
 * `together.now` is the 1-based number of the module whose turn it is, or 0. A job that `holds` its
 * results reports none before the process ends. */
#include "runner/job/job_together.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "runner/job/job_inner.h"

#include <endian.h>
#include <sys/socket.h>

/* The limit for pytest's start and end, where a conftest.py may start a database. */
#define PYTEST_MS 60000

#define MAKE_WAY UINT32_MAX /* sent as an index, it tells together.py to start no more modules */

static void report_passed(struct job *self, size_t at)
{
    struct together_module *module = &self->together.modules[at];
    struct job_result result = {.wall_ms = module->us / 1000,
                                .cold_start = self->cold,
                                .collect_ms = self->together.first_ms};
    job_judge_module(self, at, (struct job_end){0}, &result);
    self->callbacks.passed(self->arg, self, at, &result);
    job_result_fini(&result);
    together_drop(&self->together, at);
}

/* Reports the finished modules that passed. The last one is held back until another runs, because
 * one result must remain to carry the errors and files from the end of the process. */
static void report_finished(struct job *self, bool is_running)
{
    struct together *together = &self->together;
    bool has_read = false;
    for (; together->reported_count + !is_running < together->over_count;
         together->reported_count++) {
        size_t at = together->over[together->reported_count];
        if (!has_read)
            job_read_output(self);
        has_read = true;
        const struct job_together *asked = self->spec.together;
        const struct together_module *module = &together->modules[at];
        bool runs_again = asked->repeats_at_limits && together_has_met_limit(module);
        if (runs_again)
            job_make_way(self); /* the next modules would meet the limit too */
        else if (asked->tells_failures || verdict_is_good(&module->verdict))
            report_passed(self, at);
        outputs_drop(&self->outputs, at); /* a failed module shows the output of its rerun */
    }
}

static void report_held(struct job *self)
{
    struct together *together = &self->together;
    for (; together->reported_count < together->over_count; together->reported_count++) {
        size_t at = together->over[together->reported_count];
        if (self->callbacks.held)
            self->callbacks.held(self->arg, self, at);
    }
}

static uint64_t age_ms(const struct job *self)
{
    struct own_span span = job_since(self, &self->import_mark);
    return self->verdict.begun ? own_span_counted_ms(&span, OWN_TIME_SLOWEST) : 0;
}

static void measure_startup(struct job *self)
{
    struct together *together = &self->together;
    if (together->first_ms == 0 && self->verdict.turns > 0) {
        together->first_ms = age_ms(self) + 1;
        uint64_t wall_ms = job_since(self, &self->import_mark).wall_us / 1000;
        together->lost_ms = wall_ms > together->first_ms ? wall_ms - together->first_ms : 0;
    }
    if (!together->is_sharing)
        together->sharing_ms = 0;
    else if (together->sharing_ms == 0)
        together->sharing_ms = clock_mono_ms();
}

struct job_shared_status job_shared_status(const struct job *self)
{
    const struct together *together = &self->together;
    uint64_t ms = together->first_ms ? together->first_ms : age_ms(self);
    ms += together->shared_us / 1000;
    ms += together->sharing_ms ? clock_mono_ms() - together->sharing_ms : 0;
    uint64_t max_bytes = self->limits.memory_bytes;
    uint64_t max_output = self->limits.output_bytes;
    return (struct job_shared_status){
        .start_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX,
        .start_wall_ms = ms + together->lost_ms,
        .is_starting = together->first_ms == 0 || together->is_sharing,
        .has_failure = together->has_failure,
        .is_half_exhausted = (max_bytes > 0 && self->walked_bytes > max_bytes / 2) ||
                             (max_output > 0 && self->supervise.output_bytes > max_output / 2) ||
                             together->bytes > TOGETHER_BYTES / 4};
}

void job_tell_modules(struct job *self)
{
    struct together *together = &self->together;
    if (together->count == 0 || self->preload.is_moving)
        return;
    measure_startup(self);
    bool is_running =
        together->now > 0 && together->modules[together->now - 1].state == TOGETHER_BEGUN;
    if (self->spec.together->holds)
        report_held(self);
    else
        report_finished(self, is_running);
    if (!is_running || together->now == self->turn_of)
        return;
    self->turn_of = together->now;
    if (self->callbacks.turn)
        self->callbacks.turn(self->arg, self, together->now - 1);
}

/* Sends the indexes of modules to skip to together.py, as four big-endian bytes each. If the socket
 * is full, the next call repeats them; until then the process may run a module needlessly. */
static void send_indexes(const struct job *self, const void *packet, size_t len)
{
    (void)send(self->record, packet, len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

void job_leave_out(struct job *self, const size_t *modules, size_t count)
{
    buf_clear(&self->left_out);
    for (size_t i = 0; i < count; i++)
        buf_append(&self->left_out, &(uint32_t){htobe32((uint32_t)modules[i])}, sizeof(uint32_t));
    send_indexes(self, self->left_out.data, self->left_out.len);
}

void job_make_way(struct job *self)
{
    self->makes_way = true;
    send_indexes(self, &(uint32_t){MAKE_WAY}, sizeof(uint32_t));
}

void job_repeat_left_out(struct job *self)
{
    if (self->left_out.len > 0)
        send_indexes(self, self->left_out.data, self->left_out.len);
    if (self->makes_way)
        job_make_way(self);
}

/* Returns the limit of the current turn, or 0 for none. */
static uint64_t turn_limit_ms(const struct job *self)
{
    uint64_t max_ms = self->spec.together->most_ms;
    bool is_in_module = self->together.now > 0 || (self->verdict.is_in_neighbour && max_ms > 0);
    return is_in_module || max_ms > PYTEST_MS ? max_ms : PYTEST_MS;
}

void job_watch_modules(struct job *self)
{
    const struct together *together = &self->together;
    if (together->count == 0)
        return;
    if (self->stage != together->turns) {
        self->stage = together->turns;
        self->stage_mark = job_mark(self);
    }
    uint64_t allowed_ms = turn_limit_ms(self);
    struct own_span span = job_until_sample(self, &self->stage_mark);
    if (allowed_ms == 0 || !own_span_is_over(&span, allowed_ms))
        return;
    job_read_records(self); /* the turn's end may be waiting in the socket */
    if (self->stage == together->turns)
        job_end_module(self, &span, allowed_ms);
}

const struct capture *job_printed(const struct job *self, size_t module)
{
    return self->spec.together ? outputs_of(&self->outputs, module) : &self->capture;
}

const struct verdict *job_module_verdict(const struct job *self, size_t module)
{
    return &self->together.modules[module].verdict;
}
