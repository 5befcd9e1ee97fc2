/* slot_run: runs the test modules that the executor has started in one slot. The modules of one
 * project that arrive in the same turn of the event loop form a slot run. Each is represented by an
 * attempt: one run of that module.
 *
 * on_advance() takes the next waiting module and all others of its suite (the modules that may
 * share a process), and runs them in one session. The batches of a stress test (search) run as one
 * job each. The slot run ends when no module is left.
 *
 * A module whose run was disturbed by load moves to the end of the slot run, and is repeated once
 * in a quiet session, which gets a core. After a test has timed out, the slot run yields its slot
 * before it starts another process. A timer extends the deadlines that the evaluation's leader
 * keeps. */
#include "node/eval/internal.h"

#include "node/doc/doc_options.h"
#include "node/doc/doc_runs.h"
#include "node/eval/early_failures.h"
#include "node/eval/suite.h"
#include "node/prepare/activity.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/job/session.h"

#include <event2/event.h>
#include <inttypes.h>
#include <string.h>

#define EXTEND_MS 1000
#define WATCH_MS  100 /* between looks at the time of a suite that is not divided yet */

struct slot_run {
    struct slot_run *next_run; /* in the executor's list */
    struct project *project;
    unsigned slot;
    uint64_t plan; /* the hash of the plan (list of modules) that the attempts refer to */
    struct attempt **modules; /* an entry becomes NULL when its attempt has ended */
    size_t count;
    size_t capacity;
    size_t first; /* the index of the session's first module */
    size_t next;  /* the index of the first module that has not been started */
    bool has_begun;
    bool must_yield;         /* give up the slot before starting another process */
    bool has_yielded;        /* `slot` has been given up; waiting for slot_run_resume() */
    struct session *session; /* runs the modules from `first` to before `next`; or NULL */
    struct job *job;         /* runs the batch before `next`; or NULL */
    struct event *advance;
    struct event *timer;  /* extends the deadlines, and polls the session */
    struct event *watch;  /* tells the leader when it may divide the suite */
    uint32_t divide_ms;   /* as in struct work */
    uint64_t tests_ms;    /* of the sessions that have ended */
    bool is_quiet;        /* the session repeats disturbed modules */
    bool is_whole;        /* the session's modules must run together in one process */
    uint64_t extended_ms; /* when the deadlines were last extended */
    uint64_t forgiven_ms; /* the session's forgiven time at `extended_ms` */
    size_t current;       /* the index of the module that began last */
    uint64_t dated_ms;    /* wall clock: the end of the last result's run, or else the beginning */
    uint32_t start_ms;    /* the start-up time of a session, as last reported to the leader */
};

static struct attempt *detach_attempt(struct slot_run *self, size_t module)
{
    struct attempt *attempt = self->modules[module];
    self->modules[module] = NULL;
    return attempt;
}

static void append_attempt(struct slot_run *self, struct attempt *attempt)
{
    array_append(self->modules, self->count, self->capacity, attempt);
}

/* Extends each module's deadline by the time that the session has forgiven: time spent waiting for
 * its start or for a CPU, or while the node was paused. During a repeat, all elapsed time is added,
 * also for the modules that wait behind it. The same holds with `is_whole`, where modules wait for
 * each other. */
static void extend_deadlines(struct slot_run *self)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t forgiven_ms = self->session ? session_forgiven_ms(self->session) : self->forgiven_ms;
    for (size_t i = 0; i < self->count; i++) {
        struct attempt *attempt = self->modules[i];
        if (!attempt)
            continue;
        attempt->earned_ms += self->is_quiet || self->is_whole || attempt->is_repeat
                                  ? now_ms - self->extended_ms
                                  : forgiven_ms - self->forgiven_ms;
        if (attempt->earned_ms >= attempt->extra_ms + EXTEND_MS)
            attempt_extend(attempt, attempt->earned_ms);
    }
    self->extended_ms = now_ms;
    self->forgiven_ms = forgiven_ms;
}

/* Tells the session whether its slot is wanted, and reports its start-up time while it is still
 * starting. The leader would otherwise mistake a slow start for a long module. */
static void poll_session(struct slot_run *self)
{
    const struct executor_config *config = &self->project->owner->config;
    const struct executor_events *events = config->events;
    bool is_wanted = events->is_wanted && events->is_wanted(config->arg, self->slot);
    if (self->project->owner->is_hurried)
        session_hurry(self->session);
    uint32_t start_ms = session_poll(self->session, is_wanted);
    const struct attempt *attempt = self->modules[self->current];
    if (start_ms <= self->start_ms || !attempt || !events->starts)
        return;
    self->start_ms = start_ms;
    events->starts(config->arg, &attempt->work, start_ms);
}

/* Returns NULL if all attempts have ended. */
static const struct attempt *find_first_attempt(const struct slot_run *self)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->modules[i])
            return self->modules[i];
    return NULL;
}

/* The attempt only names the project: the import may be that of any module of the session. */
static void report_slow_import(const struct slot_run *self)
{
    const struct executor_config *config = &self->project->owner->config;
    struct work_activity activity;
    const struct attempt *attempt = find_first_attempt(self);
    if (attempt && config->events->activity &&
        activity_find_import(session_job(self->session), &self->project->secrets, &activity))
        config->events->activity(config->arg, &attempt->work, &activity);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct slot_run *self = arg;
    extend_deadlines(self);
    if (!self->session || self->has_yielded)
        return;
    report_slow_import(self);
    poll_session(self);
}

/* Returns how much longer the tests must run before the suite may be divided. */
static uint32_t find_whole_ms(const struct slot_run *self)
{
    uint64_t ms = self->tests_ms + (self->session ? session_tests_ms(self->session) : 0);
    return self->divide_ms - (uint32_t)u64_min(ms, self->divide_ms);
}

static void on_watch(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct slot_run *self = arg;
    const struct executor_config *config = &self->project->owner->config;
    const struct attempt *attempt = find_first_attempt(self);
    bool is_long = find_whole_ms(self) == 0;
    event_add(self->watch, is_long ? &(struct timeval){.tv_sec = EXTEND_MS / 1000}
                                   : &(struct timeval){.tv_usec = WATCH_MS * 1000L});
    if (is_long && attempt && config->events->runs_long)
        config->events->runs_long(config->arg, &attempt->work);
}

/* Returns the job settings that the project's modules share. `is_given` selects the files for the
 * instructor's tests. */
static struct job_spec make_job_spec(const struct slot_run *self, const struct doc *doc,
                                     bool is_given)
{
    const struct executor *executor = self->project->owner;
    const struct doc_options *options = &doc->req->options;
    struct job_spec spec = {.kind = JOB_RUN, .limits = executor->config.limits, .slot = self->slot};
    const struct prepared *prepared = project_prepared(self->project, is_given);
    prepare_fill(prepared, &spec);
    recipe_fill_job(&prepared->recipe, options, &self->project->secrets, &spec);
    spec.asked.is_undivided = doc_plan(doc, self->project->p)->is_undivided;
    spec.asked.wants_stacks = !doc_has_given_tests(doc->req);
    spec.asked.test_timeout_ms = options->test_timeout_s * 1000;
    /* A request may shorten what the operator allows, never lengthen it. */
    uint64_t wanted_ms = (uint64_t)options->timeout_s * 1000;
    if (wanted_ms && wanted_ms < spec.limits.wall_ms)
        spec.limits.wall_ms = wanted_ms;
    return spec;
}

static const char *get_module_path(const struct doc *doc, const struct attempt *attempt)
{
    return doc_plan(doc, attempt->work.p)->modules[attempt->work.m].path;
}

/* In an undivided project, all modules run together anyway. */
static uint32_t find_bond(const struct doc *doc, uint32_t p, uint32_t m)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    return plan->is_undivided ? 0
                              : doc_options_find_bond(&doc->req->options, plan->modules[m].path,
                                                      doc_slices(plan, m).from);
}

static void report_begun(struct attempt *attempt)
{
    const struct executor *executor = attempt->project->owner;
    if (!attempt->start_ms)
        attempt->start_ms = clock_wall_ms();
    if (executor->config.events->begun)
        executor->config.events->begun(executor->config.arg, &attempt->work);
}

/* ---- batches of a stress test, one job each -------------------------------------------------- */

static void on_job_progress(void *arg, struct job *job, const struct job_counts *counts)
{
    (void)job;
    const struct slot_run *self = arg;
    attempt_progress(self->modules[self->next - 1], counts);
}

static void on_job_done(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct slot_run *self = arg;
    self->job = NULL;
    attempt_over(detach_attempt(self, self->next - 1), result);
    event_active(self->advance, 0, 0);
}

static const struct job_callbacks batch_callbacks = {.progress = on_job_progress,
                                                     .done = on_job_done};

static void run_batch(struct slot_run *self, const struct doc *doc)
{
    struct err err = ERR_INIT;
    struct attempt *attempt = self->modules[self->next++];
    self->job = batch_start(attempt, doc, &batch_callbacks, self, &err);
    if (self->job) {
        report_begun(attempt);
        return;
    }
    log_error("job_not_started", "eval=%" PRIu64 " %s", attempt->work.eval, err.text);
    attempt_end(detach_attempt(self, self->next - 1), WORK_LOST, BLAME_CLUSTER, NULL);
    event_active(self->advance, 0, 0);
}

/* ---- a suite, in one session ----------------------------------------------------------------- */

static void on_turn(void *arg, size_t module)
{
    struct slot_run *self = arg;
    self->current = self->first + module;
    report_begun(self->modules[self->current]);
}

static void on_waits(void *arg, size_t module, uint32_t cause)
{
    const struct slot_run *self = arg;
    const struct executor_config *config = &self->project->owner->config;
    struct attempt *attempt = self->modules[self->first + module];
    attempt->work.repeats.kinds |= cause;
    if (config->events->waits)
        config->events->waits(config->arg, &attempt->work);
}

static void on_progress(void *arg, size_t module, const struct job_counts *counts)
{
    const struct slot_run *self = arg;
    if (self->modules[self->first + module])
        attempt_progress(self->modules[self->first + module], counts);
}

static void queue_repeat(struct slot_run *self, size_t module, const char *why)
{
    struct attempt *attempt = self->modules[self->first + module];
    const struct work *work = &attempt->work;
    log_info("module_repeated", "eval=%" PRIu64 " project=%u module=%u %s", work->eval, work->p,
             work->m, why);
    attempt->is_repeat = true;
    attempt->start_ms = 0;
    snprintf(attempt->repeated, sizeof attempt->repeated, "%s", why);
    on_waits(self, module, 0);
    append_attempt(self, detach_attempt(self, self->first + module));
}

/* Sets the start of the run that counts, so that the runs of one slot do not overlap. A process of
 * its own has just ended. A shared process imports all modules before it runs any, and may hold
 * their results back, so those runs are dated one after another. */
static void date_run(struct slot_run *self, size_t module, const struct job_result *result)
{
    struct attempt *attempt = self->modules[self->first + module];
    const struct attempt *before = module > 0 ? self->modules[self->first + module - 1] : NULL;
    bool follows_dropped_run = before && before->start_ms > 0;
    uint64_t now_ms = clock_wall_ms(), start_ms = now_ms - result->wall_ms;
    uint64_t turn_ms = attempt->start_ms ? attempt->start_ms : now_ms; /* quick turns go unseen */
    if (result->collect_ms > 0)
        start_ms = u64_min(start_ms, u64_max(turn_ms - result->collect_ms, self->dated_ms));
    if (follows_dropped_run || (attempt->work.repeats.kinds & ~(uint32_t)REPEAT_LOST))
        attempt->repeat_ms = (uint32_t)(start_ms - u64_min(start_ms, self->dated_ms));
    attempt->start_ms = start_ms;
    self->dated_ms = start_ms + result->wall_ms;
}

/* Reports a module's result, or queues a repeat if its first run was disturbed. */
static void on_over(void *arg, size_t module, struct job_result *result)
{
    struct slot_run *self = arg;
    struct attempt *attempt = self->modules[self->first + module];
    uint32_t failures = result->verdict.counts.failed + result->verdict.counts.errors;
    if (result->next.act == NEXT_QUIET) {
        if (result->verdict.disturbance.kind == DISTURBANCE_PLAIN)
            attempt->plain_failures = failures;
        repeats_add(&attempt->work.repeats, (struct repeats){.kinds = result->next.cause,
                                                             .failures = result->verdict.failures});
        queue_repeat(self, module, result->disturbed);
        return;
    }
    /* If the repeat has as many failures as the first run, load was not their cause. */
    if (failures == 0 || failures != attempt->plain_failures)
        memcpy(result->repeated, attempt->repeated, sizeof result->repeated);
    date_run(self, module, result);
    attempt_over(detach_attempt(self, self->first + module), result);
}

/* The session has returned a module without a result, so it goes back to the leader. A repeat stays
 * in this slot run, because the mesh would hand it out as a first run. */
static void on_left(void *arg, size_t module)
{
    struct slot_run *self = arg;
    struct attempt *attempt = detach_attempt(self, self->first + module);
    if (attempt->is_repeat)
        append_attempt(self, attempt);
    else
        attempt_end(attempt, WORK_LEFT, BLAME_NONE, NULL);
}

static void on_timed_out(void *arg)
{
    struct slot_run *self = arg;
    self->must_yield = true;
}

/* Says whether the session may start a process. If a yield is due, gives up the slot and asks for a
 * new one. */
static bool has_slot(void *arg, size_t module)
{
    struct slot_run *self = arg;
    const struct executor_config *config = &self->project->owner->config;
    if (!self->must_yield)
        return !self->has_yielded;
    struct work work = self->modules[self->first + module]->work;
    self->must_yield = false;
    self->has_yielded = true;
    config->events->wants_slot(config->arg, &work);
    if (self->has_yielded)
        log_info("module_yielded", "eval=%" PRIu64 " project=%u module=%u", work.eval, work.p,
                 work.m);
    return false;
}

static void on_session_done(void *arg)
{
    struct slot_run *self = arg;
    const struct project *project = self->project;
    const struct doc *doc = executor_doc(project->owner, project->eval);
    uint32_t start_ms = session_poll(self->session, false);
    if (start_ms > 0 && doc && doc->req)
        executor_remember(project->owner, doc, project->p, EXECUTOR_START, start_ms);
    extend_deadlines(self);
    self->tests_ms += session_tests_ms(self->session);
    self->session = NULL;
    self->forgiven_ms = 0;
    event_active(self->advance, 0, 0);
}

static int compare_plan_order(const void *a, const void *b)
{
    const struct attempt *const *x = a;
    const struct attempt *const *y = b;
    return u64_compare((*x)->work.m, (*y)->work.m);
}

/* Collects the next module and all others of its suite and bond in the range from `first` to
 * `next`, in the order of the plan, and returns the suite. Repeats and first runs do not mix. */
static enum suite gather_suite(struct slot_run *self, const struct doc *doc)
{
    const struct doc_grading *grading = doc->req->grading;
    enum suite suite_id = suite_classify(grading, get_module_path(doc, self->modules[self->next]));
    uint32_t p = self->project->p, bond = find_bond(doc, p, self->modules[self->next]->work.m);
    self->is_quiet = self->modules[self->next]->is_repeat;
    self->first = self->current = self->next;
    for (size_t i = self->first; i < self->count; i++) {
        struct attempt *attempt = self->modules[i];
        if (!attempt || attempt->is_repeat != self->is_quiet ||
            suite_classify(grading, get_module_path(doc, attempt)) != suite_id ||
            find_bond(doc, p, attempt->work.m) != bond)
            continue;
        self->modules[i] = self->modules[self->next];
        self->modules[self->next++] = attempt;
        attempt->prepared = project_prepared(self->project, suite_id != SUITE_OWN);
    }
    qsort(self->modules + self->first, self->next - self->first, sizeof(struct attempt *),
          compare_plan_order);
    return suite_id;
}

/* Sets the fields of `spec` that decide on repeats, and on the session's length. */
static void set_policy(const struct slot_run *self, const struct doc_req *req,
                       struct session_spec *spec)
{
    spec->has_given_tests = doc_has_given_tests(req);
    spec->is_independent = project_is_independent(self->project);
    spec->counts_disturbed = self->project->owner->config.counts_disturbed;
    spec->outlasts_failures = !spec->has_given_tests && !doc_options_may_stop(&req->options);
    spec->whole_ms = find_whole_ms(self);
    for (size_t i = self->first; i < self->next; i++)
        spec->is_from_start |= (self->modules[i]->work.repeats.kinds & REPEAT_FROM_START) != 0;
}

/* Whether the module reached its time limit before any test began. */
static bool has_hung_in_import(const struct doc_rec *rec)
{
    return rec && rec->outcome == OUTCOME_TIMEOUT && rec->length.own_ms <= 1 &&
           rec->tally.errors == 1 && rec->tally.passed + rec->tally.failed == 0;
}

static struct neighbours *choose_neighbours(struct project *project, const struct doc *doc)
{
    const struct doc_req *req = doc->req;
    const struct doc_plan *plan = doc_plan(doc, project->p);
    if (doc_has_given_tests(req))
        return NULL;
    for (uint32_t m = 0; m < plan->module_count; m++) /* perhaps on another node */
        if (has_hung_in_import(doc_result(doc, project->p, m)))
            neighbours_add_fatal(&project->neighbours, plan->modules[m].path);
    project->neighbours.are_unwanted = project_is_independent(project);
    return &project->neighbours;
}

static void run_suite(struct slot_run *self, const struct doc *doc)
{
    static const struct session_callbacks callbacks = {
        on_turn, on_waits, on_progress, on_over, on_left, on_session_done, on_timed_out, has_slot};
    struct executor *executor = self->project->owner;
    enum suite suite_id = gather_suite(self, doc);
    uint32_t p = self->project->p;
    const struct doc_plan *plan = doc_plan(doc, p);
    owned_mem const char **suite = mem_new_array(plan->module_count, sizeof(char *));
    owned_mem struct slices *slices = mem_new_array(plan->module_count, sizeof *slices);
    owned_mem size_t *modules = mem_new_array(self->next - self->first, sizeof *modules);
    struct job_spec job = make_job_spec(self, doc, suite_id != SUITE_OWN);
    job.is_quiet = self->is_quiet;
    job.neighbours = choose_neighbours(self->project, doc);
    job.early = early_failures_hook(self->project, doc);
    struct suite_rules rules;
    job.given = suite_rules_init(&rules, doc->req->grading, suite_id);
    uint32_t bond_id = find_bond(doc, p, self->modules[self->first]->work.m);
    owned_mem bool *bond = bond_id ? mem_new_array(plan->module_count, sizeof *bond) : NULL;
    self->is_whole = rules.given.is_whole || bond;
    job.asked.is_undivided |= self->is_whole;
    owned_mem bool *may_pass_on = mem_new_array(self->next - self->first, sizeof *may_pass_on);
    for (size_t i = self->first; i < self->next; i++)
        may_pass_on[i - self->first] = self->modules[i]->work.turn == WORK_FIRST;
    struct session_spec spec = {.job = &job,
                                .suite = suite,
                                .bond = bond,
                                .slices = slices,
                                .modules = modules,
                                .may_pass_on = may_pass_on};
    set_policy(self, doc->req, &spec);
    for (uint32_t m = 0; m < plan->module_count; m++) {
        const char *path = plan->modules[m].path;
        size_t at = self->first + spec.module_count;
        if (suite_classify(doc->req->grading, path) != suite_id)
            continue;
        if (at < self->next && self->modules[at]->work.m == m)
            modules[spec.module_count++] = spec.suite_count;
        if (bond)
            bond[spec.suite_count] = find_bond(doc, p, m) == bond_id;
        slices[spec.suite_count] = doc_slices(plan, m);
        suite[spec.suite_count++] = doc_strip_second_run(doc->req->grading, path);
    }
    spec.is_from_start |= spec.whole_ms > 0 && modules[spec.module_count - 1] > 0;
    self->is_whole |= spec.is_from_start && modules[spec.module_count - 1] >= spec.module_count;
    if (!self->is_quiet && !spec.is_from_start && !plan->is_undivided &&
        spec.module_count < spec.suite_count)
        for (size_t i = self->first; i < self->next; i++)
            self->modules[i]->is_divided = self->project->is_divided = true;
    self->session =
        session_start(executor->config.base, executor->config.engine, &spec, &callbacks, self);
    suite_rules_fini(&rules);
}

/* ---- the life of a slot run ------------------------------------------------------------------ */

/* Called when the evaluation is over or has another plan, so that the attempts are obsolete. */
static void cancel_all_modules(struct slot_run *self)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->modules[i])
            attempt_end(detach_attempt(self, i), WORK_CANCELLED, BLAME_CLUSTER, NULL);
    self->next = self->count;
}

static void slot_run_free(struct slot_run *self)
{
    event_free(self->advance);
    event_free(self->timer);
    event_free(self->watch);
    free(self->modules);
    free(self);
}

static void finish_run(struct slot_run *self)
{
    struct project *project = self->project;
    struct slot_run **at = &project->owner->slot_runs;
    while (*at != self)
        at = &(*at)->next_run;
    *at = self->next_run;
    slot_run_free(self);
    project->slot_runs--;
    executor_settle(project);
}

static void on_advance(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct slot_run *self = arg;
    const struct project *project = self->project;
    const struct doc *doc = executor_doc(project->owner, project->eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, project->p) : NULL;
    if (!plan || plan->hash != self->plan)
        cancel_all_modules(self);
    self->has_begun = true;
    while (self->next < self->count && !self->modules[self->next])
        self->next++; /* this module was stopped before it began */
    if (self->next == self->count || !doc)
        finish_run(self);
    else if (doc->req->search)
        run_batch(self, doc);
    else
        run_suite(self, doc);
}

static struct slot_run *slot_run_new(struct project *project, const struct attempt *attempt)
{
    struct executor *executor = project->owner;
    struct slot_run *self = mem_new(sizeof *self);
    *self = (struct slot_run){.next_run = executor->slot_runs,
                              .project = project,
                              .slot = attempt->slot,
                              .plan = attempt->plan,
                              .divide_ms = attempt->work.divide_ms,
                              .dated_ms = clock_wall_ms(),
                              .extended_ms = clock_mono_ms()};
    self->timer = event_new(executor->config.base, -1, EV_PERSIST, on_timer, self);
    event_add(self->timer, &(struct timeval){.tv_sec = EXTEND_MS / 1000});
    self->watch = evtimer_new(executor->config.base, on_watch, self);
    if (self->divide_ms > 0)
        event_active(self->watch, 0, 0);
    self->advance = event_new(executor->config.base, -1, 0, on_advance, self);
    event_active(self->advance, 0, 0);
    executor->slot_runs = self;
    project->slot_runs++;
    return self;
}

void slot_run_add(struct attempt *attempt)
{
    struct slot_run *self = attempt->project->owner->slot_runs;
    while (self &&
           (self->slot != attempt->slot || self->project != attempt->project || self->has_begun))
        self = self->next_run;
    if (!self)
        self = slot_run_new(attempt->project, attempt);
    append_attempt(self, attempt);
}

static bool stop_module(struct slot_run *self, const struct work *work)
{
    for (size_t i = 0; i < self->count; i++) {
        struct attempt *attempt = self->modules[i];
        if (!attempt || !work_is_same(&attempt->work, work))
            continue;
        if (self->session && i < self->next)
            session_cancel(self->session, i - self->first);
        else if (self->job && i + 1 == self->next)
            job_cancel(self->job);
        else
            attempt_drop(detach_attempt(self, i));
        return true;
    }
    return false;
}

void slot_run_stop(struct executor *executor, const struct work *work)
{
    struct slot_run *self = executor->slot_runs;
    while (self && !stop_module(self, work))
        self = self->next_run;
}

void slot_run_stop_all(struct executor *executor)
{
    for (struct slot_run *self = executor->slot_runs; self; self = self->next_run)
        for (size_t i = 0; i < self->count; i++)
            if (self->modules[i])
                (void)stop_module(self, &self->modules[i]->work);
}

void slot_run_resume(struct executor *executor, const struct work *work, unsigned slot)
{
    for (struct slot_run *self = executor->slot_runs; self; self = self->next_run)
        for (size_t i = 0; self->has_yielded && i < self->count; i++) {
            if (!self->modules[i] || !work_is_same(&self->modules[i]->work, work))
                continue;
            self->has_yielded = false;
            self->slot = slot;
            if (self->session)
                session_resume(self->session, slot);
        }
}

static const struct capture *find_live_output(const struct slot_run *self, uint32_t m)
{
    for (size_t i = 0; i < self->count; i++) {
        if (!self->modules[i] || self->modules[i]->work.m != m)
            continue;
        if (self->session && i < self->next)
            return session_printed(self->session, i - self->first);
        return self->job && i + 1 == self->next ? job_printed(self->job, 0) : NULL;
    }
    return NULL;
}

/* Live output is withheld for projects with secrets. */
const struct capture *executor_printed(const struct executor *self, uint64_t eval, uint32_t p,
                                       uint32_t m)
{
    const struct capture *found = NULL;
    for (const struct slot_run *at = self->slot_runs; at && !found; at = at->next_run)
        if (at->project->eval == eval && at->project->p == p && at->has_begun &&
            at->project->secrets.len == 0)
            found = find_live_output(at, m);
    return found;
}

void slot_run_free_all(struct executor *executor)
{
    while (executor->slot_runs) {
        struct slot_run *self = executor->slot_runs;
        executor->slot_runs = self->next_run;
        for (size_t i = 0; i < self->count; i++)
            free(self->modules[i]);
        if (self->session)
            session_free(self->session);
        slot_run_free(self);
    }
}
