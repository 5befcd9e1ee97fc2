/* Enforces the time limits of a job: for one test, for imports, and for the whole process.
 *
 * Limits count the job's own time, which excludes waiting for a CPU and pauses of the node
 * (own_time.h). A *mark* is a reading of the job's clocks, a *span* the difference since a mark,
 * and a *turn* the run of one test. When a turn ends or a limit is reached, the span is checked for
 * a *disturbance*: lost time that may have caused a failure. */
#include "proto/base/clock.h"
#include "proto/base/u64.h"
#include "runner/job/job_inner.h"
#include "runner/job/verdict_case.h"

#include <signal.h>

/* A job that runs no tests ends after this multiple of its limit however long it waited for a CPU,
 * because its callers do not extend their deadlines. */
#define NON_TEST_SLOWEST 2

bool job_runs_tests(const struct job *self)
{
    return self->spec.kind == JOB_RUN || self->spec.kind == JOB_TOGETHER;
}

static uint64_t lost_us(const struct own_span *span)
{
    return u64_min(span->paused_us + span->waited_us, span->wall_us);
}

static uint64_t lost_ms(const struct job *self)
{
    return (self->own_time.total.paused_us + self->own_time.total.waited_us) / 1000;
}

uint64_t job_now_ms(const struct job *self) { return clock_mono_ms() - lost_ms(self); }

uint64_t job_forgiven_ms(const struct job *self)
{
    uint64_t held_ms = (self->started_ms ? self->started_ms : clock_mono_ms()) - self->made_ms;
    return held_ms + lost_ms(self);
}

struct own_span job_mark(const struct job *self)
{
    return own_time_at(&self->own_time, clock_mono_ms());
}

struct own_span job_since(const struct job *self, const struct own_span *mark)
{
    return own_time_since(&self->own_time, mark, clock_mono_ms());
}

struct own_span job_until_sample(const struct job *self, const struct own_span *mark)
{
    return own_time_since(&self->own_time, mark, self->own_time.total.wall_us / 1000);
}

/* The fixtures are taken to have waited for a CPU as much as the job has on average. */
static uint32_t job_startup_ms(const struct job *self)
{
    struct own_span span = job_since(self, &self->start_mark);
    uint64_t own_ms = (span.wall_us - lost_us(&span)) / 1000;
    uint64_t shared_us = u64_min(self->verdict.shared_us + self->together.shared_us, span.wall_us);
    if (self->first_turn_ms == 0)
        return (uint32_t)own_ms + 1;
    return self->first_turn_ms +
           (uint32_t)(own_ms * (shared_us / 1000) / (span.wall_us / 1000 + 1));
}

uint64_t job_tests_ms(const struct job *self)
{
    struct own_span span = job_since(self, &self->start_mark);
    uint64_t own_ms = self->first_turn_ms ? (span.wall_us - lost_us(&span)) / 1000 : 0;
    uint64_t fixture_ms =
        self->together.sharing_ms ? clock_mono_ms() - self->together.sharing_ms : 0;
    return own_ms - u64_min(own_ms, job_startup_ms(self) + fixture_ms);
}

struct verdict *job_current_verdict(struct job *self)
{
    size_t now = self->together.now;
    return now > 0 ? &self->together.modules[now - 1].verdict : &self->verdict;
}

struct verdict_case *job_running_test(struct job *self)
{
    struct verdict *verdict = job_current_verdict(self);
    bool has_test = verdict->running > 0 && verdict->running <= verdict->case_count;
    return has_test ? &verdict->cases[verdict->running - 1] : NULL;
}

void job_end_module(struct job *self, const struct own_span *span, uint64_t limit_ms)
{
    disturbance_add(&job_current_verdict(self)->disturbance, own_span_judge(span, limit_ms));
    job_strike(self, SUPERVISE_LIMIT_WALL, own_span_counted_ms(span, OWN_TIME_SLOWEST), limit_ms);
}

/* ---- tests ----------------------------------------------------------------------------------- */

void job_end_turn(struct job *self, uint64_t limit_ms)
{
    struct verdict *verdict = self->timed;
    job_tell_turn(self, false);
    self->timed = NULL;
    if (!verdict || self->timed_case >= verdict->case_count)
        return;
    struct verdict_case *test = &verdict->cases[self->timed_case];
    struct own_span span = job_since(self, &self->turn_mark);
    verdict->turns_us += span.wall_us;
    verdict->lost_us += lost_us(&span);
    /* The span also has the time that pytest took to explain the failure. After a restart of the
     * clock, it has only a part of the test. */
    uint64_t took_us =
        test->finished && test->duration_us < span.wall_us ? test->duration_us : span.wall_us;
    if (limit_ms > 0 || took_us >= (uint64_t)DISTURBANCE_LEAST_MS * 1000)
        disturbance_add(&test->disturbance, own_span_judge(&span, limit_ms));
}

void job_follow_turn(struct job *self)
{
    struct verdict *verdict = job_current_verdict(self);
    if (self->turn == self->verdict.turns && (verdict->running > 0 || !self->timed))
        return;
    engine_measure_job(self->engine, self);
    job_end_turn(self, 0);
    if (self->first_turn_ms == 0)
        self->first_turn_ms = job_startup_ms(self);
    self->turn = self->verdict.turns;
    self->turn_mark = job_mark(self);
    if (verdict->running > 0) {
        self->timed = verdict;
        self->timed_case = verdict->running - 1;
    }
}

/* Returns the limit of the running test, or 0 for none. In an instructor's tests, a
 * timeout marker can shorten the setting test_timeout, but not extend it. */
static uint32_t test_limit_ms(const struct job *self)
{
    uint32_t max_ms = job_test_timeout_ms(&self->spec);
    uint32_t marker_ms = self->spec.given ? self->verdict.marker_ms : 0;
    return marker_ms > 0 && (max_ms == 0 || marker_ms < max_ms) ? marker_ms : max_ms;
}

static void check_test_limit(struct job *self)
{
    uint32_t limit_ms = test_limit_ms(self);
    unsigned turn = self->turn;
    struct own_span span = job_until_sample(self, &self->turn_mark);
    if (limit_ms == 0 || !self->verdict.running || !own_span_is_over(&span, limit_ms))
        return;
    job_read_records(self); /* the test's end may be waiting in the socket */
    if (!self->verdict.running || self->turn != turn || test_limit_ms(self) != limit_ms)
        return;
    /* The harness interrupts a notebook's cell (runner/formats/_kernel.py). */
    if (self->payload > 0 && self->timed && self->timed->is_interruptible) {
        struct verdict *verdict = self->timed;
        verdict->is_interruptible = false;
        self->was_interrupted = true;
        job_end_turn(self, limit_ms);
        self->timed = verdict;
        self->turn_mark = job_mark(self);
        (void)kill(self->payload, SIGURG);
        return;
    }
    uint64_t used_ms = own_span_counted_ms(&span, OWN_TIME_SLOWEST);
    self->late = true;
    self->late_limit_ms = limit_ms;
    self->late_ms += used_ms;
    job_end_turn(self, limit_ms);
    job_strike(self, SUPERVISE_LIMIT_WALL, used_ms, limit_ms);
}

/* ---- imports and the whole process ----------------------------------------------------------- */

static bool is_importing(const struct job *self)
{
    return self->payload > 0 && self->verdict.turns == 0 && !self->verdict.is_counted &&
           !self->verdict.ended;
}

/* Sends SIGURG when imports take too long. The harness (late.py) then raises an error in the
 * import, and ignores the signal at other times. */
static void check_import_limit(struct job *self)
{
    uint32_t limit_ms = self->spec.given ? self->spec.given->import_ms : 0;
    if (job_is_whole(self) && self->stage != self->together.turns)
        self->import_mark = job_mark(self); /* restart per module: none gets a separate run */
    struct own_span span = job_until_sample(self, &self->import_mark);
    if (limit_ms == 0 || !is_importing(self) || !own_span_is_over(&span, limit_ms))
        return;
    disturbance_add(&job_current_verdict(self)->disturbance, own_span_judge(&span, limit_ms));
    self->has_late_import = true;
    (void)kill(self->payload, SIGURG);
}

static void check_process_limit(struct job *self)
{
    uint64_t limit_ms = self->limits.wall_ms;
    struct own_span span = job_until_sample(self, &self->process_mark);
    if (limit_ms == 0)
        return;
    if (job_runs_tests(self) && own_span_is_over(&span, limit_ms))
        job_end_module(self, &span, limit_ms);
    else if (!job_runs_tests(self) && own_span_counted_ms(&span, NON_TEST_SLOWEST) >= limit_ms)
        job_strike(self, SUPERVISE_LIMIT_WALL, own_span_counted_ms(&span, NON_TEST_SLOWEST),
                   limit_ms);
}

void job_watch_time(struct job *self)
{
    static void (*const checks[])(struct job *) = {check_test_limit, check_import_limit,
                                                   job_watch_modules, check_process_limit};
    job_tell_turn(self, true);
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (self->supervise.state == SUPERVISE_RUNNING)
            checks[i](self);
}
