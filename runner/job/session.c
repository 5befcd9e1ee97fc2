/* Runs a list of test modules, the session's *members*, as a sequence of jobs in one slot.
 *
 * on_step() is the driver: whenever no job runs, it asks session_plan_next() for the next action.
 * Members first share one process. With an instructor's tests, those that do not pass run alone, in
 * case another module broke them; otherwise only those that meet a limit of the process. A
 * *verdict* holds the test results of a run, and is joined with that of the next.
 *
 * A job's callbacks never start the next job; they schedule a step on the event loop. Throughout
 * the file, `at` is an index into `members`. */
#include "runner/job/session.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/child/capture.h"
#include "runner/job/job_together.h"
#include "runner/job/session_plan.h"
#include "runner/job/spec.h"

#include <event2/event.h>
#include <stdio.h>
#include <string.h>

/* The results of a process that belong to no module: an error outside of the tests (`fault`),
 * coverage and returned files. */
struct ending {
    struct verdict_fault fault;
    bool is_counted; /* in strict mode: the fault has been counted as one module's error */
    uint32_t coverage;
    struct job_files files;
    struct ending *next;
};

struct member {
    size_t suite_index;
    bool is_unwanted;
    bool may_pass_on;
    bool has_timed_out;          /* as in struct module_runs */
    bool met_shared_limit;       /* likewise */
    bool saw_end;                /* its shared process reached the end of pytest */
    struct run_length length;    /* of its first run; zeros before the end of that */
    struct buf printed;          /* its output in a shared process, if it continues alone */
    struct verdict before;       /* the results of its earlier runs, if `before.begun` */
    struct ending *fault_ending; /* from its first process that had a fault; or NULL */
    struct ending *files_ending; /* from its last process with files or coverage; or NULL */
};

struct session {
    struct engine *engine;
    struct job_spec spec; /* owned */
    const struct session_callbacks *callbacks;
    void *arg;
    char **suite;      /* the paths of all modules of the project; owned */
    uint64_t tests_ms; /* the sum of job_tests_ms() over the jobs that have ended */
    uint64_t seen_ms;  /* the last result of session_tests_ms() */
    struct slices *slices;
    bool *bond; /* as in struct session_spec, like the next three */
    size_t suite_count;
    uint32_t whole_ms;
    bool outlasts_failures;
    bool may_replay; /* earlier modules may run again after a crash or a hang */
    bool *is_fatal;  /* for each module of `suite`, whether a shared process ended in it */
    struct repeat_policy policy;
    struct member *members;
    size_t count;
    struct session_plan plan; /* has a sentinel in SESSION_OVER at index `count` */
    struct ending *endings;
    uint64_t started_ms;    /* shifted forward by the time spent without a slot */
    uint64_t yielded_ms;    /* when the session lost its slot; 0 while it has one */
    uint32_t start_ms;      /* the highest start-up cost of a shared process */
    uint64_t start_wall_ms; /* the same in wall time */
    bool is_wanted;         /* other work waited for the slot at the last session_poll() */
    bool is_hurried;        /* the node is about to stop */
    bool is_late;           /* the session has used up its time, and starts no new module */
    bool has_reported;      /* at least one result has been reported */
    bool is_sharing;        /* `job` is the process of modules in SESSION_SHARES */
    uint64_t forgiven_ms;   /* the time that the limits of finished jobs did not count */
    struct event *step_event;
    struct job *job; /* the running job; or NULL */
    size_t current;  /* the member that is running; `count` if none is */
    /* The next three arrays describe the modules of a shared process, and have `shared` items. */
    size_t *member_indexes; /* `count` for a module of the suite that is no member */
    const char **paths;
    struct slices *ranges;
    size_t shared;
    struct job_together together;
};

static const char *module_path(const struct session *self, size_t at)
{
    return self->suite[self->members[at].suite_index];
}

/* Only the first run of a member counts. */
static void record_length(struct session *self, size_t at, const struct verdict *run)
{
    if (self->members[at].length.own_ms == 0)
        self->members[at].length.own_ms = verdict_own_ms(run);
}

/* Whether a member has predecessors, which all ran here within `whole_ms`. */
static bool is_in_order(const struct session *self, size_t at)
{
    uint64_t ms = 0;
    for (size_t i = 0; i < at && ms < self->whole_ms; i++)
        ms += self->members[i].length.own_ms;
    return at > 0 && self->members[at].suite_index == at && ms < self->whole_ms;
}

static bool runs_once(const struct session *self, size_t at)
{
    const struct member *member = &self->members[at];
    return next_run_is_once(&self->policy,
                            &(struct module_runs){.has_timed_out = member->has_timed_out,
                                                  .met_shared_limit = member->met_shared_limit});
}

/* Adds the member's facts to `runs`, which has those of its last run. */
static struct next_run decide_next(const struct session *self, size_t at, struct module_runs runs)
{
    const struct member *member = &self->members[at];
    runs.is_unwanted = member->is_unwanted;
    runs.has_timed_out = member->has_timed_out;
    runs.met_shared_limit = member->met_shared_limit;
    runs.is_in_order = runs.disturbance != DISTURBANCE_NONE && is_in_order(self, at);
    runs.may_pass_on = member->may_pass_on;
    return next_run_decide(&self->policy, &runs);
}

static void schedule_step(struct session *self) { event_active(self->step_event, 0, 0); }

static struct job_shared_status read_status(struct session *self, const struct job *job)
{
    struct job_shared_status status =
        self->is_sharing ? job_shared_status(job) : (struct job_shared_status){0};
    if (status.start_ms > self->start_ms)
        self->start_ms = status.start_ms;
    if (status.start_wall_ms > self->start_wall_ms)
        self->start_wall_ms = status.start_wall_ms;
    return status;
}

/* Work that waits for the slot has to wait for one time limit, but not for that of a repeat. */
static void forget_job(struct session *self, const struct job *job, const struct job_end *end)
{
    bool met_limit = end->struck == JOB_LIMIT_WALL || end->struck == JOB_LIMIT_CPU;
    if (met_limit && self->is_wanted && self->callbacks->timed_out)
        self->callbacks->timed_out(self->arg);
    (void)read_status(self, job);
    self->forgiven_ms += job_forgiven_ms(job);
    self->tests_ms += job_tests_ms(job);
    self->job = NULL;
    self->is_sharing = false;
}

static void on_timed_out(void *arg, struct job *job)
{
    (void)job;
    struct session *self = arg;
    if (self->callbacks->timed_out)
        self->callbacks->timed_out(self->arg);
    schedule_step(self);
}

static void end_without_run(struct session *self, size_t at, enum outcome outcome, const char *why)
{
    struct job_result result = {
        .verdict = {.outcome = outcome,
                    .blame = outcome == OUTCOME_CANCELLED ? BLAME_NONE : BLAME_CLUSTER,
                    .may_be_node_fault = outcome == OUTCOME_SETUP_FAILED,
                    .exit_code = -1}};
    snprintf(result.verdict.message, sizeof result.verdict.message, "%s", why);
    self->plan.modules[at] = SESSION_OVER;
    self->callbacks->over(self->arg, at, &result);
}

/* ---- results ------------------------------------------------------------------------------- */

/* Records the ending of a process, and moves the returned files out of `result`. */
static struct ending *keep_ending(struct session *self, struct job_result *result)
{
    struct ending *ending = mem_new(sizeof *ending);
    *ending = (struct ending){.fault = result->fault,
                              .coverage = result->verdict.coverage,
                              .files = {.zip = result->blob},
                              .next = self->endings};
    result->blob = (struct buf)BUF_INIT;
    return self->endings = ending;
}

static void note_ending(struct member *member, struct ending *ending)
{
    if (!member->fault_ending && ending->fault.text[0] != '\0')
        member->fault_ending = ending;
    if (ending->files.zip.len > 0 || ending->coverage > 0)
        member->files_ending = ending;
}

static bool is_good(enum outcome outcome)
{
    return outcome == OUTCOME_PASSED || outcome == OUTCOME_SKIPPED || outcome == OUTCOME_NO_TESTS;
}

/* Whether the module's message already states the fault, because that kept it from running. */
static bool is_reported_by(const struct verdict_fault *fault, const struct verdict_result *verdict)
{
    size_t len = strlen(verdict->message);
    return len > 0 && strcspn(fault->text, "\n") == len &&
           strncmp(fault->text, verdict->message, len) == 0;
}

static enum last_run classify_result(const struct verdict_result *verdict)
{
    if (verdict->outcome == OUTCOME_LOST || verdict->outcome == OUTCOME_CANCELLED)
        return LAST_CUT_OFF;
    if (verdict->blame == BLAME_CLUSTER)
        return LAST_MESH_FAULT;
    return is_good(verdict->outcome) ? LAST_GOOD : LAST_BAD;
}

/* Sets `result->next`, and describes a disturbance that matters. */
static void decide_on_result(const struct session *self, size_t at, struct job_result *result)
{
    const struct verdict_result *verdict = &result->verdict;
    result->next = decide_next(self, at,
                               (struct module_runs){.last = classify_result(verdict),
                                                    .disturbance = verdict->disturbance.kind,
                                                    .is_tampered = verdict->tampered});
    if (!result->next.is_disturbed)
        return;
    disturbance_describe(verdict->disturbance, result->disturbed, sizeof result->disturbed);
    result->is_late_by_disturbance = verdict->disturbance.kind == DISTURBANCE_LATE_PROVEN;
}

static void report_result(struct session *self, size_t at, struct job_result *result)
{
    struct member *member = &self->members[at];
    enum last_run last = classify_result(&result->verdict);
    result->wall_ms = u64_max(result->wall_ms, result->verdict.late_ms); /* of an earlier job */
    if (last == LAST_GOOD || last == LAST_BAD)
        record_length(self, at, result->records);
    result->length = member->length;
    decide_on_result(self, at, result);
    result->fault = (struct verdict_fault){0};
    if (member->fault_ending && !is_reported_by(&member->fault_ending->fault, &result->verdict)) {
        result->fault = member->fault_ending->fault;
        if (self->spec.asked.is_strict && !member->fault_ending->is_counted &&
            is_good(result->verdict.outcome)) {
            verdict_count_fault(&result->fault, module_path(self, at), &result->cases,
                                &result->verdict);
            member->fault_ending->is_counted = true;
        }
    }
    if (member->files_ending) {
        result->verdict.coverage = member->files_ending->coverage;
        result->files = &member->files_ending->files;
    }
    self->has_reported = true;
    self->plan.modules[at] = SESSION_OVER;
    self->callbacks->over(self->arg, at, result);
}

/* ---- cancelled modules ----------------------------------------------------------------------- */

static void end_unwanted(struct session *self)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->members[i].is_unwanted && self->plan.modules[i] != SESSION_OVER)
            end_without_run(self, i, OUTCOME_CANCELLED, "cancelled");
}

/* Cancels the running job and returns true if no wanted member depends on it. Members before the
 * current one no longer do, unless the job holds their results back. */
static bool stop_if_unwanted(const struct session *self)
{
    size_t from = self->current < self->count && !self->together.holds ? self->current : 0;
    for (size_t i = from; i < self->count; i++) {
        enum session_state state = self->plan.modules[i];
        bool is_in_process =
            state == SESSION_SHARES || (state == SESSION_ALONE && i == self->current);
        if (is_in_process && !self->members[i].is_unwanted)
            return false;
    }
    job_cancel(self->job);
    return true;
}

/* Tells the shared process to skip cancelled members. */
static void leave_out_unwanted(struct session *self)
{
    size_t count = 0;
    owned_mem size_t *unwanted = mem_new_array(self->shared + 1, sizeof *unwanted);
    for (size_t i = 0; i < self->shared; i++) {
        size_t at = self->member_indexes[i];
        if (self->plan.modules[at] == SESSION_SHARES && self->members[at].is_unwanted)
            unwanted[count++] = i;
    }
    if (count > 0 && !self->spec.asked.is_undivided && session_tests_ms(self) >= self->whole_ms)
        job_leave_out(self->job, unwanted, count);
}

/* ---- one module ------------------------------------------------------------------------------ */

static void on_alone_progress(void *arg, struct job *job, const struct job_counts *counts)
{
    (void)job;
    struct session *self = arg;
    self->callbacks->progress(self->arg, self->current, counts);
}

static void on_alone_done(void *arg, struct job *job, struct job_result *result)
{
    struct session *self = arg;
    struct member *member = &self->members[self->current];
    forget_job(self, job, &result->end);
    if (member->saw_end) /* a hook that judges the whole suite has done so */
        result->fault = (struct verdict_fault){0};
    note_ending(member, keep_ending(self, result));
    report_result(self, self->current, result);
    schedule_step(self);
}

static void run_alone(struct session *self, size_t at)
{
    static const struct job_callbacks callbacks = {
        .progress = on_alone_progress, .timed_out = on_timed_out, .done = on_alone_done};
    static struct neighbours none = {.are_unwanted = true};
    struct err err = ERR_INIT;
    struct job_spec spec = self->spec;
    if (self->members[at].met_shared_limit) /* their imports may be the cause */
        spec.neighbours = &none;
    spec.kind = JOB_RUN;
    spec.module = module_path(self, at);
    spec.slices = self->slices[self->members[at].suite_index];
    struct verdict *before = &self->members[at].before;
    spec.resumes = runs_once(self, at) && before->processes > 0;
    spec.before = spec.resumes || before->begun ? before : NULL;
    spec.printed = &self->members[at].printed;
    spec.is_part = self->suite_count > 1 || spec.before;
    self->current = at;
    self->job = engine_start(self->engine, &spec, &callbacks, self, &err);
    if (!self->job) {
        end_without_run(self, at, OUTCOME_LOST, err.text);
        schedule_step(self);
        return;
    }
    self->callbacks->turn(self->arg, at);
}

/* ---- several modules in one process ---------------------------------------------------------- */

static void on_turn(void *arg, struct job *job, size_t module)
{
    (void)job;
    struct session *self = arg;
    self->current = self->member_indexes[module];
    if (self->current == self->count)
        return;
    self->callbacks->turn(self->arg, self->current);
    if (self->members[self->current].is_unwanted) /* it was cancelled just as it began */
        (void)stop_if_unwanted(self);
}

static void on_shared_progress(void *arg, struct job *job, const struct job_counts *counts)
{
    const struct session *self = arg;
    if (self->current < self->count)
        on_alone_progress(arg, job, counts);
}

/* A module has finished, but its result is held back. Announcing its turn keeps the evaluation's
 * leader from giving it to another node. */
static void on_held(void *arg, struct job *job, size_t module)
{
    struct session *self = arg;
    size_t at = self->member_indexes[module];
    if (self->plan.modules[at] != SESSION_SHARES)
        return;
    self->callbacks->turn(self->arg, at);
    record_length(self, at, job_module_verdict(job, module));
    self->callbacks->waits(self->arg, at, 0);
}

static void on_passed(void *arg, struct job *job, size_t module, struct job_result *result)
{
    (void)job;
    struct session *self = arg;
    if (self->member_indexes[module] < self->count)
        report_result(self, self->member_indexes[module], result);
}

/* A module has no result from its shared process. Keeps its verdict for a run alone. */
static void await_next_run(struct session *self, size_t module, const struct job_result *process)
{
    size_t at = self->member_indexes[module];
    struct together_module *shared = &process->together->modules[module];
    bool is_over = shared->state == TOGETHER_OVER;
    bool was_reached = shared->state >= TOGETHER_BEGUN || process->together->now == module + 1;
    struct next_run next = decide_next(
        self, at, (struct module_runs){.last = was_reached ? LAST_BAD_SHARED : LAST_UNREACHED});
    self->members[at].saw_end = process->records->ended && is_over;
    verdict_move(&self->members[at].before, &shared->verdict);
    self->callbacks->waits(self->arg, at, next.cause);
}

/* Whether a conftest.py has stopped pytest before any test, and may lie in another folder. In the
 * default mode, a process of one module then reads only the files above that module. */
static bool may_avoid_conftest(const struct session *self, const struct job_result *process)
{
    const struct job_spec *spec = &self->spec;
    return spec->neighbours && spec->neighbours->have_failed && self->suite_count > 1 &&
           !spec->asked.is_strict && !spec->asked.is_command && process->together->now == 0 &&
           process->records->turns == 0 && process->together->over_count == 0;
}

/* Whether pytest has ended without an error, but has not begun a module that has tests. Its verdict
 * does not list them yet, so it would count as empty. */
static bool is_passed_over(const struct session *self, size_t module,
                           const struct job_result *process)
{
    return !self->spec.given && !self->spec.asked.is_strict && process->records->ended &&
           process->records->internal.len == 0 && process->together->now == 0 &&
           process->together->modules[module].state == TOGETHER_COLLECTED;
}

/* After a shared process has ended, reports one of its modules, or keeps its verdict for a run
 * alone. */
static void judge_shared_module(struct session *self, size_t module, struct job *job,
                                const struct job_result *process)
{
    size_t at = self->member_indexes[module];
    struct together_module *shared = &process->together->modules[module];
    struct verdict *verdict = &shared->verdict;
    struct job_end end = {0};
    bool is_final = shared->state == TOGETHER_OVER && verdict_is_good(verdict);
    self->members[at].has_timed_out = process->together->now == module + 1 &&
                                      process->end.struck == JOB_LIMIT_WALL &&
                                      process->end.late_ms == 0;
    bool is_struck = process->together->now == module + 1 && process->end.struck > JOB_LIMIT_CPU;
    self->members[at].met_shared_limit =
        self->together.repeats_at_limits && (is_struck || together_has_met_limit(shared));
    if (may_avoid_conftest(self, process) || is_passed_over(self, module, process)) {
        self->callbacks->waits(self->arg, at, 0);
        return;
    }
    if (runs_once(self, at)) {
        end = together_end(process->together, module, process->records, &process->end);
        is_final = shared->state == TOGETHER_OVER || !verdict_next(verdict, &end);
    }
    if (!is_final) {
        if (runs_once(self, at))
            capture_text(job_printed(job, module), &self->members[at].printed);
        await_next_run(self, module, process);
        return;
    }
    struct job_result result = {.wall_ms =
                                    end.struck == JOB_LIMIT_WALL ? end.used : shared->us / 1000,
                                .cold_start = process->cold_start,
                                .collect_ms = process->collect_ms};
    job_judge_module(job, module, end, &result);
    report_result(self, at, &result);
    job_result_fini(&result);
}

static void end_shared(struct session *self, enum outcome outcome, const char *why)
{
    for (size_t i = 0; i < self->shared; i++)
        if (self->plan.modules[self->member_indexes[i]] == SESSION_SHARES)
            end_without_run(self, self->member_indexes[i], outcome, why);
}

static void on_shared_done(void *arg, struct job *job, struct job_result *result)
{
    struct session *self = arg;
    const struct together *together = result->together;
    enum outcome outcome = result->verdict.outcome;
    struct ending *ending = keep_ending(self, result);
    forget_job(self, job, &result->end);
    end_unwanted(self);
    if (result->verdict.blame == BLAME_CLUSTER &&
        (result->records->is_mismatch || together->now == 0 || self->together.holds)) {
        end_shared(self, outcome, result->verdict.message);
    } else {
        session_plan_shared(&self->plan, together, self->member_indexes,
                            result->verdict.exit_code >= 0);
        if (self->policy.is_complete_run) /* crashes never split up a complete run */
            self->plan.deaths = 0;
        for (size_t i = 0; i < self->shared; i++) {
            size_t at = self->member_indexes[i];
            if (at < self->count && together->modules[i].state == TOGETHER_OVER)
                record_length(self, at, &together->modules[i].verdict);
        }
        if (together->now > 0 && together->modules[together->now - 1].state != TOGETHER_OVER)
            for (size_t i = 0; i < self->suite_count; i++)
                self->is_fatal[i] |= self->suite[i] == self->paths[together->now - 1];
        for (size_t i = 0; i < self->shared; i++) {
            if (self->plan.modules[self->member_indexes[i]] != SESSION_ALONE)
                continue;
            note_ending(&self->members[self->member_indexes[i]], ending);
            judge_shared_module(self, i, job, result);
        }
    }
    schedule_step(self);
}

/* Starts one process for the modules that list_module() has listed. */
static bool start_shared(struct session *self, struct err *err)
{
    static const struct job_callbacks callbacks = {.progress = on_shared_progress,
                                                   .turn = on_turn,
                                                   .held = on_held,
                                                   .passed = on_passed,
                                                   .timed_out = on_timed_out,
                                                   .done = on_shared_done};
    const struct job_asked *asked = &self->spec.asked;
    self->together = (struct job_together){
        .modules = self->paths,
        .slices = self->ranges,
        .module_count = self->shared,
        .most_ms = self->spec.limits.wall_ms,
        .tells_failures = !self->policy.has_given_tests,
        .repeats_at_limits =
            !self->policy.has_given_tests && !asked->is_undivided && self->suite_count > 1,
        .holds = asked->is_strict || asked->is_undivided || asked->fetch_count > 0 ||
                 asked->coverage != JOB_COVERAGE_AS_SET};
    struct job_spec spec = self->spec;
    spec.kind = JOB_TOGETHER;
    spec.together = &self->together;
    spec.is_part = self->shared != self->suite_count;
    /* Normally only each module's turn has a wall-clock limit. A complete run may have any number
     * of turns, so its process gets a limit too. */
    spec.limits.wall_ms *= self->policy.is_complete_run ? self->shared : 0;
    spec.limits.cpu_ms *= self->shared + neighbours_are_imported(spec.neighbours);
    self->current = self->count;
    self->job = engine_start(self->engine, &spec, &callbacks, self, err);
    return self->job != NULL;
}

static void list_module(struct session *self, size_t suite_index, size_t member)
{
    self->member_indexes[self->shared] = member;
    self->paths[self->shared] = self->suite[suite_index];
    self->ranges[self->shared++] = self->slices[suite_index];
}

/* Whether the earlier modules run again before the members in `state`. They do until an
 * instructor's suite is divided, so that a hang or a crash costs no points in the modules that need
 * them. A repeat from the start does the same, or else a mark would depend on the load. */
static bool replays(const struct session *self, enum session_state state)
{
    size_t at = 0;
    while (at < self->count && self->plan.modules[at] != state)
        at++;
    if (!self->may_replay || at == self->count)
        return false;
    return self->members[at].suite_index == at ? is_in_order(self, at)
                                               : self->plan.is_undivided && !self->bond;
}

/* Lists the members that are to share a process, as many as fit into one packet. The others wait
 * for the next process. */
static void list_own_modules(struct session *self)
{
    size_t bytes = 0, earlier = replays(self, SESSION_SHARES) ? 0 : self->suite_count;
    self->shared = 0;
    for (size_t i = 0; i < self->count; i++) {
        if (self->plan.modules[i] != SESSION_SHARES)
            continue;
        bytes += strlen(module_path(self, i)) + 5;
        if (bytes > SESSION_PATHS_BYTES && self->shared > 0) {
            self->plan.modules[i] = SESSION_WAITS;
            continue;
        }
        for (; earlier < self->members[i].suite_index; earlier++)
            if (!self->is_fatal[earlier])
                list_module(self, earlier, self->count);
        list_module(self, self->members[i].suite_index, i);
        earlier++;
    }
}

/* Lists the members that are to share a process, and the other modules that must run with them:
 * their bond, the whole suite, or else their predecessors. */
static void list_with_others(struct session *self)
{
    size_t at = 0;
    self->shared = 0;
    for (size_t i = 0; i < self->suite_count; i++) {
        size_t member = self->count;
        if (at < self->count && self->members[at].suite_index == i)
            member = at++;
        if (self->plan.modules[member] == SESSION_SHARES)
            list_module(self, i, member);
        else if (self->bond ? self->bond[i] : self->spec.asked.is_undivided || at < self->count)
            list_module(self, i, self->count);
    }
}

static void run_together(struct session *self)
{
    struct err err = ERR_INIT;
    if (self->plan.is_undivided && !self->endings)
        list_with_others(self);
    else
        list_own_modules(self);
    self->is_sharing = start_shared(self, &err);
    if (self->is_sharing)
        return;
    end_shared(self, OUTCOME_LOST, err.text);
    schedule_step(self);
}

/* ---- the driver ------------------------------------------------------------------------------ */

/* If a shared process ends before any module starts, all members are set to run alone. Once the
 * session is out of time and has reported a result, the unstarted ones go back to waiting, so that
 * they can be returned. */
static void release_unstarted(struct session *self)
{
    for (size_t i = 0; i < self->count && self->is_late && self->has_reported; i++)
        if (self->plan.modules[i] == SESSION_ALONE && !self->members[i].before.begun)
            self->plan.modules[i] = SESSION_WAITS;
}

static void return_waiting_modules(struct session *self)
{
    for (size_t i = 0; i < self->count; i++) {
        if (self->plan.modules[i] != SESSION_WAITS)
            continue;
        self->plan.modules[i] = SESSION_OVER;
        self->callbacks->left(self->arg, i);
    }
    schedule_step(self);
}

/* Whether the session must wait for a slot; that time is excluded from its age. A session without a
 * wanted member needs no slot to end. */
static bool waits_for_slot(struct session *self)
{
    size_t at = 0;
    while (at < self->count &&
           (self->members[at].is_unwanted || self->plan.modules[at] == SESSION_OVER))
        at++;
    uint64_t now_ms = clock_mono_ms();
    bool waits =
        at < self->count && self->callbacks->has_slot && !self->callbacks->has_slot(self->arg, at);
    self->started_ms += self->yielded_ms ? now_ms - self->yielded_ms : 0;
    self->yielded_ms = waits ? now_ms : 0;
    return waits;
}

static void resume_job(struct session *self)
{
    job_resume(self->job, self->spec.slot);
    if (self->current < self->count && self->plan.modules[self->current] != SESSION_OVER)
        self->callbacks->turn(self->arg, self->current);
}

static void on_step(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct session *self = arg;
    if (self->job) {
        if (!job_is_suspended(self->job))
            leave_out_unwanted(self);
        else if (!waits_for_slot(self))
            resume_job(self);
        return;
    }
    end_unwanted(self);
    if (waits_for_slot(self))
        return;
    (void)session_poll(self, self->is_wanted);
    release_unstarted(self);
    if (self->may_replay)
        self->plan.has_neighbours = replays(self, SESSION_WAITS);
    struct session_next next = session_plan_next(&self->plan, self->is_late);
    switch (next.act) {
    case SESSION_RUN_TOGETHER:
        run_together(self);
        break;
    case SESSION_RUN_ALONE:
        run_alone(self, next.module);
        break;
    case SESSION_LEAVE:
        return_waiting_modules(self);
        break;
    case SESSION_END:
        self->callbacks->done(self->arg);
        session_free(self);
        break;
    }
}

/* Can one packet name the whole suite? */
static bool fits_one_process(const struct session_spec *spec)
{
    size_t bytes = 0;
    for (size_t i = 0; i < spec->suite_count; i++)
        bytes += strlen(spec->suite[i]) + 5;
    return bytes <= SESSION_PATHS_BYTES;
}

struct session *session_start(struct event_base *base, struct engine *engine,
                              const struct session_spec *spec,
                              const struct session_callbacks *callbacks, void *arg)
{
    size_t count = spec->module_count;
    size_t suite = spec->suite_count;
    struct session *self = mem_new(sizeof *self);
    *self = (struct session){
        .engine = engine,
        .callbacks = callbacks,
        .arg = arg,
        .suite = mem_new_array(suite, sizeof(char *)),
        .slices = mem_new_array(suite, sizeof *self->slices),
        .bond = spec->bond ? mem_dup(spec->bond, suite * sizeof *spec->bond) : NULL,
        .suite_count = suite,
        .whole_ms = spec->whole_ms,
        .outlasts_failures = spec->outlasts_failures,
        .is_fatal = mem_new_array(suite, sizeof *self->is_fatal),
        .policy = {.has_given_tests = spec->has_given_tests,
                   .is_strict = spec->job->asked.is_strict,
                   .is_independent = spec->is_independent,
                   .is_complete_run = spec->job->given && spec->job->given->is_whole,
                   .counts_disturbed = spec->counts_disturbed,
                   .is_quiet = spec->job->is_quiet},
        .members = mem_new_array(count, sizeof *self->members),
        .count = count,
        .plan = {.modules = mem_new_array(count + 1, sizeof *self->plan.modules),
                 .count = count,
                 .has_neighbours = suite > 1 && neighbours_are_imported(spec->job->neighbours),
                 .is_undivided = spec->job->asked.is_undivided ||
                                 (spec->is_from_start && fits_one_process(spec))},
        .started_ms = clock_mono_ms(),
        .member_indexes = mem_new_array(suite, sizeof *self->member_indexes),
        .paths = mem_new_array(suite, sizeof(char *)),
        .ranges = mem_new_array(suite, sizeof *self->ranges),
    };
    self->plan.modules[count] = SESSION_OVER;
    self->may_replay =
        spec->has_given_tests && !self->policy.is_complete_run && fits_one_process(spec);
    spec_copy(&self->spec, spec->job);
    if (spec->slices)
        memcpy(self->slices, spec->slices, suite * sizeof *self->slices);
    for (size_t i = 0; i < suite; i++)
        self->suite[i] = mem_strdup(spec->suite[i]);
    for (size_t i = 0; i < count; i++) {
        struct member *member = &self->members[i];
        *member = (struct member){.suite_index = spec->modules[i],
                                  .may_pass_on = spec->may_pass_on && spec->may_pass_on[i]};
        verdict_init(&member->before, JOB_RUN, module_path(self, i));
        member->before.given = self->spec.given;
    }
    self->step_event = event_new(base, -1, 0, on_step, self);
    schedule_step(self);
    return self;
}

void session_cancel(struct session *self, size_t module)
{
    self->members[module].is_unwanted = true;
    if (self->job ? self->plan.modules[module] != SESSION_OVER && !stop_if_unwanted(self)
                  : self->yielded_ms > 0)
        schedule_step(self); /* one step handles a whole batch of cancellations */
}

void session_resume(struct session *self, unsigned slot)
{
    self->spec.slot = slot;
    schedule_step(self);
}

uint32_t session_poll(struct session *self, bool is_wanted)
{
    struct job_shared_status status = read_status(self, self->job);
    self->is_wanted = is_wanted;
    for (size_t i = 0; i < self->count && self->plan.deaths < SESSION_DEATHS_MAX; i++)
        status.has_failure = status.has_failure || self->plan.modules[i] == SESSION_ALONE;
    if (self->outlasts_failures)
        status.has_failure = false;
    uint64_t start_ms = self->policy.has_given_tests ? self->start_ms : self->start_wall_ms;
    uint64_t until_ms = self->yielded_ms ? self->yielded_ms : clock_mono_ms();
    struct session_age age = {.lasted_ms = until_ms - self->started_ms,
                              .start_ms = self->is_hurried ? 0 : start_ms,
                              .is_pressed =
                                  is_wanted || status.has_failure || status.is_half_exhausted,
                              .holds = self->together.holds};
    bool is_long = session_tests_ms(self) >= self->whole_ms;
    if (is_long && self->job &&
        !self->policy.is_quiet) /* its earlier modules have had their turn */
        self->plan.is_undivided = self->spec.asked.is_undivided;
    bool stays_whole = self->plan.is_undivided || !is_long;
    if (!stays_whole && !status.is_starting && session_plan_is_late(&age))
        self->is_late = true;
    if (self->is_late && self->is_sharing)
        job_make_way(self->job);
    return self->start_ms;
}

uint64_t session_tests_ms(struct session *self)
{
    uint64_t ms = self->tests_ms + (self->job ? job_tests_ms(self->job) : 0);
    return self->seen_ms = u64_max(self->seen_ms, ms);
}

void session_hurry(struct session *self) { self->is_hurried = true; }

uint64_t session_forgiven_ms(const struct session *self)
{
    return self->forgiven_ms + (self->job ? job_forgiven_ms(self->job) : 0);
}

void session_free(struct session *self)
{
    for (size_t i = 0; i < self->count; i++) {
        verdict_fini(&self->members[i].before);
        buf_fini(&self->members[i].printed);
    }
    for (struct ending *next; self->endings; self->endings = next) {
        next = self->endings->next;
        buf_fini(&self->endings->files.zip);
        free(self->endings);
    }
    for (size_t i = 0; i < self->suite_count; i++)
        free(self->suite[i]);
    event_free(self->step_event);
    spec_fini(&self->spec);
    free(self->members);
    free(self->suite);
    free(self->plan.modules);
    free(self->member_indexes);
    free(self->paths);
    free(self->slices);
    free(self->bond);
    free(self->is_fatal);
    free(self->ranges);
    free(self);
}

/* In a shared process, a module's output is available only during its turn. */
const struct job *session_job(const struct session *self) { return self->job; }

const struct capture *session_printed(const struct session *self, size_t module)
{
    size_t at = 0;
    if (!self->job || self->current != module)
        return NULL;
    while (at < self->shared && self->member_indexes[at] != module)
        at++;
    return job_printed(self->job, at < self->shared ? at : 0);
}
