/* Runs scripts ("calls") for clients and peers. The scheduler in loadbalance/calls.h is a state
 * machine without I/O. call_step() gives it each event and applies its effects: run a script here,
 * send it to a peer, stop it or refuse it. If an effect fails at once, the failure is delivered
 * later from the event loop, so call_step() is not re-entered for it. */
#include "node/apps/scripts/call_inner.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <string.h>

/* The fixed limits of a script. Its time and memory are configurable. */
#define KEPT_BYTES   1048576 /* of each stream */
#define OUTPUT_BYTES (UINT64_C(16) << 20)
#define DISK_BYTES   (UINT64_C(64) << 20)
#define PROCESSES    64
#define DESCRIPTORS  256

/* ---- calls ----------------------------------------------------------------------------------- */

static size_t count_bytes(const struct call *self)
{
    return self->source.len + self->input.len + self->args.len;
}

static void list_args(struct call *self)
{
    const char *end = buf_str(&self->args) + self->args.len;
    size_t capacity = 0;
    for (const char *at = buf_str(&self->args); at < end; at += strlen(at) + 1) {
        array_append(self->arg_list, self->arg_count, capacity, at);
    }
}

struct call *call_new(struct call_host *host, struct call_spec *spec)
{
    struct call *self = mem_new(sizeof *self);
    *self = (struct call){.host = host,
                          .next = host->list,
                          .id = ++host->last_id,
                          .source = buf_take(&spec->source),
                          .input = buf_take(&spec->input),
                          .args = buf_take(&spec->args),
                          .limit_ms = spec->limit_ms,
                          .is_apart = spec->is_apart};
    list_args(self);
    host->bytes += count_bytes(self);
    host->list = self;
    return self;
}

struct call *call_find(const struct call_host *host, uint64_t id)
{
    struct call *call = host->list;
    while (call && call->id != id)
        call = call->next;
    return call;
}

static void release_call(struct call *self)
{
    buf_fini(&self->source);
    buf_fini(&self->input);
    buf_fini(&self->args);
    free(self->arg_list);
    free(self);
}

void call_free(struct call *self)
{
    struct call **at = &self->host->list;
    while (*at != self)
        at = &(*at)->next;
    *at = self->next;
    self->host->bytes -= count_bytes(self);
    release_call(self);
}

void call_complete(struct call *self, const struct err *err, struct call_result *result)
{
    call_done_fn *done = self->is_abandoned ? NULL : self->done;
    void *arg = self->arg;
    call_free(self);
    if (done)
        done(arg, err, result);
}

/* ---- their jobs ------------------------------------------------------------------------------ */

static bool has_failed(const struct call *self, const struct job_result *result)
{
    return !self->is_abandoned && (result->verdict.outcome == OUTCOME_LOST ||
                                   result->verdict.outcome == OUTCOME_SETUP_FAILED ||
                                   result->verdict.outcome == OUTCOME_CANCELLED);
}

static void count_result(struct call_stats *stats, const struct job_result *result)
{
    stats->outcomes[result->verdict.outcome]++;
    histogram_add(&stats->took, result->wall_ms * 1000);
}

static void take_result(const struct call *self, struct job_result *from, struct call_result *out)
{
    *out = (struct call_result){.outcome = from->verdict.outcome,
                                .exit_code = from->verdict.exit_code,
                                .took_ms = (uint32_t)from->wall_ms,
                                .is_unsandboxed = self->host->config.is_unsandboxed,
                                .output = buf_take(&from->output.kept),
                                .errors = buf_take(&from->errors.kept)};
    files_read(&out->files, self->is_apart ? from->folder : -1, CALL_SCRIPT);
    mem_close_at(&from->folder); /* its files would count as memory of the slot's next job */
}

static void on_done(void *arg, struct job *job, struct job_result *from)
{
    (void)job;
    struct call *self = arg;
    struct call_host *host = self->host;
    uint64_t id = self->id;
    bool failed = has_failed(self, from);
    struct call_result result = {0};
    self->job = NULL;
    count_result(&host->stats, from);
    if (failed)
        log_warn("call_failed", "%s", from->verdict.message);
    else
        take_result(self, from, &result);
    if (self->peer && !self->is_abandoned)
        call_return(self, failed ? WIRE_RETURN_FAILED : WIRE_RETURN_DONE, &result);
    if (self->peer || self->is_abandoned)
        call_free(self);
    call_step(host, (struct calls_event){
                        .kind = CALLS_ENDED, .id = id, .how = failed ? CALLS_FAILED : CALLS_DONE});
    if (!failed && (self = call_find(host, id)))
        call_complete(self, NULL, &result);
    buf_fini(&result.output);
    buf_fini(&result.errors);
    files_fini(&result.files);
}

static int start_job(struct call *self, unsigned slot, struct err *err)
{
    const struct call_config *config = &self->host->config;
    self->script = (struct job_script){.name = CALL_SCRIPT,
                                       .source = buf_str(&self->source),
                                       .source_len = self->source.len,
                                       .input = buf_str(&self->input),
                                       .input_len = self->input.len,
                                       .args = self->arg_list,
                                       .arg_count = self->arg_count,
                                       .kept_bytes = KEPT_BYTES,
                                       .is_stderr_apart = self->is_apart};
    struct job_spec spec = {.kind = JOB_SCRIPT,
                            .environment = *config->environment,
                            .project = "code",
                            .limits = {.wall_ms = self->limit_ms,
                                       .cpu_ms = (uint64_t)self->limit_ms * PROCESSES,
                                       .memory_bytes = config->memory_bytes,
                                       .processes = PROCESSES,
                                       .file_bytes = DISK_BYTES,
                                       .tmp_bytes = DISK_BYTES,
                                       .descriptors = DESCRIPTORS,
                                       .output_bytes = OUTPUT_BYTES},
                            .script = &self->script,
                            .slot = config->slot_first + slot};
    static const struct job_callbacks callbacks = {.done = on_done};
    self->job = engine_start(config->engine, &spec, &callbacks, self, err);
    return self->job ? 0 : (int)err->code;
}

/* ---- the scheduler's effects ----------------------------------------------------------------- */

/* Records that the call could not be started or sent. on_deferred() informs the scheduler. */
static void defer_event(struct call *self, enum calls_event_kind deferred_event)
{
    self->deferred_event = deferred_event;
    event_active(self->host->deferred, 0, 0);
}

static void run_call(struct call *self, unsigned slot)
{
    struct err err = ERR_INIT;
    if (start_job(self, slot, &err) == 0)
        return;
    log_error("call_not_started", "%s", err.text);
    defer_event(self, CALLS_ENDED);
}

/* For a local client, call_start() finds the call freed and returns the error. */
static void refuse_call(struct call *self)
{
    if (self->peer)
        call_return(self, WIRE_RETURN_BUSY, NULL);
    call_free(self);
}

static void fail_call(struct call *self)
{
    struct err err = ERR_INIT;
    err_refuse(&err, ERR_INTERNAL, "call-lost",
               "the script was aborted twice by a fault of its node");
    call_complete(self, &err, NULL);
}

static void apply_effect(struct call_host *host, const struct calls_effect *effect)
{
    struct call *call = call_find(host, effect->id);
    if (effect->kind == CALLS_STOP && effect->peer)
        call_send_cancel(host, effect->id, effect->peer);
    if (!call)
        return;
    call->sent_to = effect->kind == CALLS_SEND ? effect->peer : 0;
    switch (effect->kind) {
    case CALLS_RUN:
        run_call(call, effect->slot);
        break;
    case CALLS_SEND:
        if (!call_send(call, effect->peer))
            defer_event(call, CALLS_RETURNED);
        break;
    case CALLS_STOP:
        if (!effect->peer && call->job) {
            call->is_abandoned = true;
            job_cancel(call->job);
        }
        break;
    case CALLS_REFUSE:
        refuse_call(call);
        break;
    case CALLS_FAIL:
        fail_call(call);
        break;
    }
}

static void set_timer(struct call_host *self, uint64_t now_ms)
{
    uint64_t deadline = calls_deadline(&self->calls);
    uint64_t ms = deadline > now_ms ? deadline - now_ms : 0;
    if (deadline == UINT64_MAX)
        event_del(self->timer);
    else
        event_add(self->timer, &(struct timeval){.tv_sec = (time_t)(ms / 1000),
                                                 .tv_usec = (suseconds_t)(ms % 1000) * 1000});
}

void call_step(struct call_host *self, struct calls_event event)
{
    struct calls_out out = {0};
    bool is_full = calls_running(&self->calls) >= self->config.slots;
    owned_mem struct calls_peer *peers = is_full ? call_list_peers(self, &event.peer_count) : NULL;
    event.peers = peers;
    event.now_ms = clock_mono_ms();
    calls_step(&self->calls, &event, &out);
    set_timer(self, event.now_ms);
    for (size_t i = 0; i < out.count; i++)
        apply_effect(self, &out.effects[i]);
    calls_out_fini(&out);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    call_step(arg, (struct calls_event){.kind = CALLS_TICK});
}

static struct call *find_deferred(const struct call_host *self)
{
    struct call *call = self->list;
    while (call && !call->deferred_event)
        call = call->next;
    return call;
}

static void on_deferred(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct call_host *self = arg;
    for (struct call *call; (call = find_deferred(self));) {
        struct calls_event event = {.kind = call->deferred_event, .id = call->id};
        event.how = event.kind == CALLS_RETURNED ? CALLS_BUSY : CALLS_FAILED;
        call->deferred_event = CALLS_NEW;
        if (call->peer) {
            call_return(call, WIRE_RETURN_FAILED, NULL);
            call_free(call);
        }
        call_step(self, event);
    }
}

/* ---- clients --------------------------------------------------------------------------------- */

struct call *call_start(struct call_host *self, struct call_spec *spec, call_done_fn *done,
                        void *arg, struct err *err)
{
    struct call *call = call_new(self, spec);
    struct calls_event event = {.kind = CALLS_NEW,
                                .id = call->id,
                                .submitter = spec->submitter,
                                .limit_ms = call->limit_ms};
    call->done = done;
    call->arg = arg;
    if (self->bytes <= CALL_BYTES_MAX)
        call_step(self, event);
    else
        call_free(call);
    call = call_find(self, event.id);
    if (!call)
        err_refuse(err, ERR_BUSY, "busy-calls", "too many scripts are waiting on this node");
    return call;
}

void call_drop(struct call *self)
{
    struct call_host *host = self->host;
    uint64_t id = self->id;
    bool has_job = self->job != NULL;
    self->is_abandoned = true;
    if (!has_job)
        call_free(self);
    call_step(host, (struct calls_event){.kind = CALLS_ABANDONED, .id = id});
    if (!has_job) /* it may hold a slot, and could not be started */
        call_step(host, (struct calls_event){.kind = CALLS_ENDED, .id = id});
}

/* ---- life ------------------------------------------------------------------------------------ */

struct call_host *call_host_new(const struct call_config *config)
{
    struct call_host *self = mem_new(sizeof *self);
    uint64_t seed;
    rand_system(&seed, sizeof seed);
    self->config = *config;
    self->stats.took = HISTOGRAM_LONG;
    calls_init(&self->calls, config->slots, CALL_WAITING, seed);
    self->timer = evtimer_new(config->base, on_timer, self);
    self->deferred = event_new(config->base, -1, 0, on_deferred, self);
    return self;
}

void call_host_free(struct call_host *self)
{
    if (!self)
        return;
    for (struct call *call = self->list, *next; call; call = next) {
        next = call->next;
        release_call(call);
    }
    event_free(self->timer);
    event_free(self->deferred);
    calls_fini(&self->calls);
    free(self);
}

void call_host_close(struct call_host *self) { self->is_closed = true; }

struct call_stats call_host_stats(const struct call_host *self)
{
    struct call_stats stats = self->stats;
    stats.slots = self->config.slots;
    stats.running = calls_running(&self->calls);
    stats.waiting = calls_waiting(&self->calls);
    return stats;
}
