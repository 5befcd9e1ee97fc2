/* Carries out the self-check, which decides whether a failure was this node's fault.
 *
 * A check covers all waiting requests that share an environment. It verifies the projects' cached
 * files, the harness (our Python files in the sandbox) and the environment, and may run pytest
 * without tests. on_wake() starts the step that the state machine of health.h names, and end_step()
 * reports its finding. After a failed check the node is sick: all requests are answered with a
 * failure, the caches are distrusted, and the harness is rewritten until a run passes. */
#include "node/prepare/self_check.h"

#include "node/pool.h"
#include "node/prepare/health.h"
#include "node/prepare/stage.h"
#include "node/prepare/units.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <string.h>

/* Every failed preparation waits for the checks, so they get an installer like a user of their own.
 */
#define SUBMITTER UINT64_MAX

#define PAUSE_S       10     /* the pause between two attempts to rebuild */
#define SWEEP_POLL_US 100000 /* the polling interval while the sweep verifies the environment */

struct request {
    struct request *next;
    const struct prepared *prepared; /* NULL for the trial of a renewal */
    const struct env *env;           /* or NULL */
    bool wants_run;
    bool is_covered; /* the current check will answer this request */
    self_check_fn *done;
    void *arg;
};

struct self_check {
    struct prepare_host *host;
    self_check_fn *changed;
    void *arg;
    struct health health;
    struct request *requests; /* in order of arrival */
    struct event *wake;       /* starts the current step */
    struct event *answer;
    struct operation operation;
    const struct env *env;     /* the environment of the covered requests; or NULL */
    const char *python;        /* the Python version of `env`; NULL: the node's default */
    const struct env *control; /* the environment with only pytest, held during its run */
    unsigned no_start_count;   /* of environments; one that replaces them may have the same key */
    bool has_stale_servers; /* the warm Python servers may have loaded or mounted damaged files */
};

/* Verifies or rewrites the harness, in the thread that also verifies the cache. It may outlive its
 * check. */
struct harness_task {
    struct pool_job job;
    struct prepare_host *host;
    struct self_check *check;
    bool writes;
    int rc;
    struct err err;
};

/* ---- requests -------------------------------------------------------------------------------- */

static const char *get_env_key(const struct env *env) { return env ? env->key : ""; }

static bool is_damaged(const struct request *request)
{
    return request->prepared ? prepare_is_damaged(request->prepared) : request->env->is_damaged;
}

static void add_request(struct self_check *self, struct request request)
{
    struct request **at = &self->requests;
    while (*at)
        at = &(*at)->next;
    *at = mem_dup(&request, sizeof request);
    event_active(self->answer, EV_TIMEOUT, 0);
}

static void try_renewal(void *self, const struct env *env, env_tried_fn *done, void *arg)
{
    add_request(self, (struct request){.env = env, .wants_run = true, .done = done, .arg = arg});
}

/* Answers the requests that were covered or are known to have failed. Must not run during a check,
 * which borrows from its requests. */
static void answer_requests(struct self_check *self)
{
    for (struct request **at = &self->requests; *at;) {
        bool is_sound = !self_check_is_sick(self) && !is_damaged(*at);
        if (is_sound && !(*at)->is_covered) {
            at = &(*at)->next;
            continue;
        }
        owned_mem struct request *request = *at;
        *at = request->next;
        request->done(request->arg, is_sound);
    }
}

/* Begins a check for the environment of the oldest request. The projects' cached files are queued
 * first, in the thread that then verifies the harness, so their results arrive before the check
 * ends. */
static void begin_check(struct self_check *self)
{
    bool wants_run = false;
    const struct prepared *last = NULL;
    self->env = self->requests->env;
    self->python = self->env ? self->env->interpreter->version : NULL;
    const char *key = get_env_key(self->env);
    for (struct request *request = self->requests; request; request = request->next) {
        request->is_covered = strcmp(get_env_key(request->env), key) == 0;
        if (!request->is_covered)
            continue;
        wants_run |= request->wants_run;
        if (request->prepared && request->prepared != last)
            units_check(request->prepared->work);
        last = request->prepared;
    }
    health_begin(&self->health, hash_u64(key, strlen(key)) + self->no_start_count,
                 wants_run && !(self->env && self->env->cannot_start), clock_mono_ms());
    event_active(self->wake, EV_TIMEOUT, 0);
}

static void on_answer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct self_check *self = arg;
    bool is_idle = self->health.step == HEALTH_IDLE;
    if (is_idle || self_check_is_sick(self))
        answer_requests(self);
    if (is_idle && self->requests)
        begin_check(self);
}

/* ---- steps ----------------------------------------------------------------------------------- */

/* Advances the state machine, and schedules the next step. `reason` explains a finding that is not
 * good. */
static void end_step(struct self_check *self, enum health_finding finding, const char *reason)
{
    enum health_step ended = self->health.step;
    bool was_sick = self_check_is_sick(self);
    health_next(&self->health, finding);
    bool is_paused = self->health.step == HEALTH_PAUSE;
    if (is_paused) {
        log_warn("rebuild_failed", "%s", reason);
    } else if (!was_sick && self_check_is_sick(self)) {
        log_error("self_check_failed", "%s", reason);
        /* The servers of a damaged environment end together with it. */
        self->has_stale_servers = ended != HEALTH_PACKAGES;
        units_condemn_all(self->host);
        self->changed(self->arg, false);
    } else if (was_sick && !self_check_is_sick(self)) {
        log_info("rebuild_passed", "the node runs tests again");
        self->changed(self->arg, true);
    } else if (ended == HEALTH_CONTROL && finding == HEALTH_UNKNOWN) {
        log_warn("self_check_incomplete", "%s", reason);
    } else if (self->health.step == HEALTH_IDLE && self->health.has_run) {
        log_info("self_check_passed", "key=%.12s", get_env_key(self->env));
    }
    event_active(self->answer, EV_TIMEOUT, 0);
    if (self->health.step != HEALTH_IDLE)
        event_add(self->wake, &(struct timeval){.tv_sec = is_paused ? PAUSE_S : 0});
}

static bool run_harness_task(struct pool_job *job)
{
    struct harness_task *task = (struct harness_task *)job;
    const char *dir = task->host->config.runtime_dir;
    task->rc = task->writes ? engine_write_runtime(dir, &task->err)
                            : engine_check_runtime(dir, &task->err);
    return false;
}

static void on_harness_task(struct pool_job *job)
{
    owned_mem struct harness_task *task = (struct harness_task *)job;
    struct self_check *self = task->check;
    if (!task->host->pool)
        return;
    if (task->rc) {
        end_step(self, task->rc == ERR_CORRUPT ? HEALTH_BAD : HEALTH_UNKNOWN, task->err.text);
        return;
    }
    if (task->writes)
        env_store_distrust(self->host->config.envs);
    if (self->has_stale_servers)
        engine_stop_servers(self->host->config.engine);
    self->has_stale_servers = false;
    end_step(self, HEALTH_GOOD, "");
}

static void start_harness_task(struct self_check *self)
{
    struct harness_task *task = mem_new(sizeof *task);
    *task = (struct harness_task){.job = {.step = run_harness_task, .done = on_harness_task},
                                  .host = self->host,
                                  .check = self,
                                  .writes = self->health.step == HEALTH_RESTORE};
    pool_submit(self->host->pool, 0, &task->job);
}

static void on_packages(void *arg, uint64_t bytes)
{
    (void)bytes;
    struct self_check *self = arg;
    end_step(self, self->env && self->env->is_damaged ? HEALTH_BAD : HEALTH_GOOD,
             "an environment differs from its manifest");
}

static void check_packages(struct self_check *self)
{
    struct env_store *envs = self->host->config.envs;
    if (env_store_is_checking(envs, get_env_key(self->env)))
        event_add(self->wake, &(struct timeval){.tv_usec = SWEEP_POLL_US});
    else if (!env_store_check(envs, get_env_key(self->env), on_packages, self))
        on_packages(self, 0);
}

static void release_control(struct self_check *self)
{
    if (self->control)
        env_release(self->host->config.envs, steal_ptr(&self->control));
}

/* Runs pytest without tests in a new interpreter. A warm server would hide damage to the files that
 * it has loaded. */
static void start_run(struct self_check *self, const struct env *env)
{
    const struct prepare_config *config = &self->host->config;
    struct err err = ERR_INIT;
    struct job_bind binds[ENV_BINDS_MAX];
    struct job_spec spec = {.kind = JOB_DISCOVER,
                            .environment = stage_environment(env, binds),
                            .project = "self-check",
                            .limits = JOB_LIMITS_DEFAULT,
                            .is_cold = true,
                            .slot = config->slot_first + config->at_once + PLACES_FURTHER};
    spec.limits.wall_ms = PREPARE_WALL_MIN_MS;
    if (operation_start_job(&self->operation, config->engine, &spec, &err) == 0)
        return;
    release_control(self);
    end_step(self, HEALTH_UNKNOWN, err.text);
}

static enum health_finding judge_run(const struct verdict_result *verdict)
{
    if (verdict->may_be_node_fault)
        return HEALTH_BAD;
    return verdict->outcome == OUTCOME_NO_TESTS ? HEALTH_GOOD : HEALTH_UNKNOWN;
}

static void on_operation(void *arg, const struct operation_end *end)
{
    struct self_check *self = arg;
    if (end->env) {
        self->control = end->env;
        start_run(self, end->env);
    } else if (end->env_failure) {
        end_step(self, HEALTH_UNKNOWN, end->env_failure->message);
    } else {
        const struct verdict_result *verdict = &end->job->verdict;
        if (verdict->may_be_node_fault && verdict->blame != BLAME_CLUSTER) {
            env_store_note_no_start(self->host->config.envs,
                                    self->control ? self->control : self->env);
            self->no_start_count++;
        }
        release_control(self);
        end_step(self, judge_run(verdict), verdict->message);
    }
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct self_check *self = arg;
    switch (self->health.step) {
    case HEALTH_IDLE:
        break;
    case HEALTH_FILES:
    case HEALTH_RESTORE:
        start_harness_task(self);
        break;
    case HEALTH_PACKAGES:
        check_packages(self);
        break;
    case HEALTH_RUN:
        if (self->env)
            start_run(self, self->env);
        else
            end_step(self, HEALTH_UNKNOWN, "");
        break;
    case HEALTH_CONTROL:
    case HEALTH_PROVE:
        operation_acquire(&self->operation, self->host->config.envs,
                          &(struct env_request){.python = self->python,
                                                .name = "self-check",
                                                .user = {.id = SUBMITTER}});
        break;
    case HEALTH_PAUSE:
        end_step(self, HEALTH_GOOD, "");
        break;
    }
}

/* ---- interface ------------------------------------------------------------------------------- */

struct self_check *self_check_new(struct prepare_host *host, self_check_fn *changed, void *arg)
{
    struct self_check *self = mem_new(sizeof *self);
    *self = (struct self_check){.host = host,
                                .changed = changed,
                                .arg = arg,
                                .wake = evtimer_new(host->config.base, on_wake, self),
                                .answer = evtimer_new(host->config.base, on_answer, self),
                                .operation = {.done = on_operation, .arg = self}};
    env_store_set_trial(host->config.envs, try_renewal, self);
    return self;
}

void self_check_free(struct self_check *self_owned)
{
    owned_mem struct self_check *self = self_owned;
    env_store_set_trial(self->host->config.envs, NULL, NULL);
    while (self->requests) {
        owned_mem struct request *request = self->requests;
        self->requests = request->next;
    }
    operation_fini(&self->operation);
    release_control(self);
    event_free(self->wake);
    event_free(self->answer);
}

void self_check_request(struct self_check *self, const struct prepared *prepared, bool wants_run,
                        self_check_fn *done, void *arg)
{
    add_request(self, (struct request){.prepared = prepared,
                                       .env = prepared->env,
                                       .wants_run = wants_run,
                                       .done = done,
                                       .arg = arg});
}

bool self_check_is_sick(const struct self_check *self) { return health_is_sick(&self->health); }
