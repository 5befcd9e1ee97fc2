/* What came of a job: the supervisor's facts and the records, as one result. */
#include "proto/base/mem.h"
#include "runner/jail/confine_spec.h"
#include "runner/job/job_inner.h"
#include "runner/job/job_together.h"
#include "runner/job/verdict_judge.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>

static enum job_limit limit_of(enum supervise_limit limit)
{
    static const enum job_limit limits[] = {
        [SUPERVISE_LIMIT_NONE] = JOB_LIMIT_NONE,
        [SUPERVISE_LIMIT_WALL] = JOB_LIMIT_WALL,
        [SUPERVISE_LIMIT_CPU] = JOB_LIMIT_CPU,
        [SUPERVISE_LIMIT_MEMORY] = JOB_LIMIT_MEMORY,
        [SUPERVISE_LIMIT_OUTPUT] = JOB_LIMIT_OUTPUT,
        [SUPERVISE_LIMIT_DISK] = JOB_LIMIT_TMP,
        [SUPERVISE_LIMIT_PROCESS] = JOB_LIMIT_PROCESSES,
    };
    return limits[limit];
}

static void strike(struct job_end *end, enum job_limit limit, uint64_t used, uint64_t allowed)
{
    end->struck = limit;
    end->used = used;
    end->allowed = allowed;
}

/* Limits that the kernel keeps show in how the payload ended. */
static void add_kernel_limits(const struct job *self, struct job_end *end)
{
    uint64_t peak = self->has_cgroup ? cgroup_memory_peak(&self->slot->cgroup) : 0;
    int number = WIFSIGNALED(self->wait_status) ? WTERMSIG(self->wait_status) : 0;
    bool is_good_script = self->spec.kind == JOB_SCRIPT && self->wait_status == 0;
    if (self->verdict.ended || is_good_script)
        return;
    if (self->has_cgroup && cgroup_oom_kills(&self->slot->cgroup) > 0) {
        strike(end, JOB_LIMIT_MEMORY, peak, self->limits.memory_bytes);
        end->lost = false;
    } else if (number == SIGKILL && self->limits.cpu_ms &&
               self->cpu_us / 1000 >= self->limits.cpu_ms) {
        strike(end, JOB_LIMIT_CPU, self->cpu_us / 1000, self->limits.cpu_ms);
    }
}

static void meet(struct job_end *end, enum job_limit limit, uint64_t allowed)
{
    end->met = limit;
    end->used = allowed;
    end->allowed = allowed;
}

static bool was_at_processes(const struct job *self)
{
    bool in_jail = self->engine->config.isolation == ENGINE_JAILED;
    return in_jail && !self->counts_processes && self->limits.processes &&
           self->process_peak > self->limits.processes; /* init is one of them */
}

/* Limits that answer with an error and end nothing. Where the kernel keeps no count, what was seen
 * at a limit without having been refused counts for jobs that did not pass: `is_likely`. */
static void add_met_limits(const struct job *self, struct job_end *end, bool *is_likely)
{
    const struct confine_end *seen = &self->confined;
    const struct job_limits *limits = &self->limits;
    int number = WIFSIGNALED(self->wait_status) ? WTERMSIG(self->wait_status) : 0;
    uint64_t inodes = confine_spec_default().tmp_inodes;
    bool says_full = self->verdict.says_full;
    *is_likely = false;
    if (self->counts_processes && cgroup_forks_refused(&self->slot->cgroup) > 0)
        meet(end, JOB_LIMIT_PROCESSES, limits->processes);
    else if ((seen->flags & CONFINE_END_FILE_REFUSED) || number == SIGXFSZ)
        meet(end, JOB_LIMIT_FILE, limits->file_bytes);
    else if ((seen->flags & CONFINE_END_TMP_FULL) ||
             (says_full && seen->tmp_bytes >= limits->tmp_bytes / 2))
        meet(end, JOB_LIMIT_TMP, limits->tmp_bytes);
    else if ((seen->flags & CONFINE_END_INODES_FULL) ||
             (says_full && seen->tmp_inodes >= inodes / 2))
        meet(end, JOB_LIMIT_INODES, inodes);
    else if (self->has_cgroup && cgroup_oom_kills(&self->slot->cgroup) > 0)
        meet(end, JOB_LIMIT_MEMORY, limits->memory_bytes); /* the kernel killed a child */
    else if ((*is_likely = was_at_processes(self)))
        meet(end, JOB_LIMIT_PROCESSES, limits->processes);
    else if ((*is_likely = (seen->flags & CONFINE_END_FILE_FULL) != 0))
        meet(end, JOB_LIMIT_FILE, limits->file_bytes);
}

void job_charge_limits(struct job *self, struct together_module *module)
{
    uint64_t forks = self->counts_processes ? cgroup_forks_refused(&self->slot->cgroup) : 0;
    uint64_t kills = self->has_cgroup ? cgroup_oom_kills(&self->slot->cgroup) : 0;
    if (module->met == JOB_LIMIT_NONE && forks > self->forks_refused)
        module->met = JOB_LIMIT_PROCESSES;
    if (module->met == JOB_LIMIT_NONE && WIFSIGNALED(self->wait_status) &&
        WTERMSIG(self->wait_status) == SIGXFSZ && module->state != TOGETHER_OVER)
        module->met = JOB_LIMIT_FILE;
    if (module->met == JOB_LIMIT_NONE && kills > self->oom_kills)
        module->met = JOB_LIMIT_MEMORY;
    self->forks_refused = forks;
    self->oom_kills = kills;
}

#define TOO_LARGE "(project too large)"

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text);
    size_t end_len = strlen(end);
    return len >= end_len && strcmp(text + len - end_len, end) == 0;
}

/* Time is the whole job's, whichever of its processes met the limit. */
static void add_earlier(const struct job *self, struct job_end *end)
{
    const struct job_limits *whole = &self->spec.limits;
    if (end->struck != JOB_LIMIT_WALL && end->struck != JOB_LIMIT_CPU)
        return;
    if (self->spec.together && end->struck == JOB_LIMIT_WALL &&
        end->allowed != self->limits.wall_ms)
        return; /* the limit of one module */
    uint64_t allowed = end->struck == JOB_LIMIT_WALL ? whole->wall_ms : whole->cpu_ms;
    end->used += allowed - end->allowed;
    end->allowed = allowed;
}

/* Until the first record only the servers have run, so the project did not cause what struck. */
static void excuse_start(const struct job *self, struct job_end *end)
{
    static const char *const texts[] = {
        [JOB_LIMIT_WALL] = "the services did not start within the time limit of a module",
        [JOB_LIMIT_MEMORY] = "the services did not start within the limit of --module-memory"};
    if (!self->spec.services || self->verdict.begun || end->struck == JOB_LIMIT_NONE)
        return;
    const char *text = end->struck < countof(texts) ? texts[end->struck] : NULL;
    *end = (struct job_end){
        .lost = true, .text = text ? text : "the services did not start within the node's limits"};
}

struct job_end job_end_of(const struct job *self)
{
    const struct supervise_verdict *verdict = &self->supervise.verdict;
    struct job_end end = {
        .lost = self->lost || verdict->kind == SUPERVISE_STUCK,
        .text = self->lost_text[0] ? self->lost_text : NULL,
        .wait_status = self->wait_status,
        .foreign_record = self->foreign_record,
    };
    if (ends_with(self->lost_text, TOO_LARGE)) {
        end.lost = false;
        end.setup_failed = true;
    }
    if (verdict->kind == SUPERVISE_CANCELLED || self->cancelled)
        end.cancelled = true;
    else if (self->late && verdict->kind == SUPERVISE_LIMITED) {
        end.late_ms = self->late_limit_ms;
        end.is_marker = end.late_ms != job_test_timeout_ms(&self->spec);
        end.lost = false;
    } else if (verdict->kind == SUPERVISE_LIMITED) {
        strike(&end, limit_of(verdict->limit), verdict->used, verdict->allowed);
        end.lost = verdict->kind == SUPERVISE_STUCK;
    } else
        add_kernel_limits(self, &end);
    add_earlier(self, &end);
    excuse_start(self, &end);
    return end;
}

static void tell_limit(const struct job_end *end, struct job_result *result)
{
    result->limit = end->struck != JOB_LIMIT_NONE ? end->struck : end->met;
    result->limit_used = end->used;
    result->limit_allowed = end->allowed;
}

static const char *end_of(const struct buf *text)
{
    return buf_str(text) + (text->len > RECORD_LONGREPR_MAX ? text->len - RECORD_LONGREPR_MAX : 0);
}

void job_judge(struct verdict *verdict, const struct capture *capture, const struct job_end *end,
               struct job_result *result)
{
    result->output = (struct job_output){.kept = BUF_INIT, .total_bytes = capture->total_bytes};
    capture_text(capture, &result->output.kept);
    result->end = *end;
    verdict_conclude(verdict, &result->end, end_of(&result->output.kept), &result->cases,
                     &result->verdict);
    result->verdict.excess = verdict->excess;
    result->functions = verdict->sums;
    result->function_count = verdict->sums ? verdict->function_count : 0;
    memcpy(result->broken, verdict->broken, sizeof result->broken);
    memcpy(result->missing, verdict->missing, sizeof result->missing);
    result->records = verdict;
    tell_limit(&result->end, result);
}

void job_judge_module(struct job *self, size_t at, struct job_end end, struct job_result *result)
{
    struct together_module *module = &self->together.modules[at];
    const uint64_t allowed[JOB_LIMIT_INODES + 1] = {
        [JOB_LIMIT_MEMORY] = self->limits.memory_bytes,
        [JOB_LIMIT_PROCESSES] = self->limits.processes,
        [JOB_LIMIT_FILE] = self->limits.file_bytes,
        [JOB_LIMIT_TMP] = self->limits.tmp_bytes,
        [JOB_LIMIT_INODES] = confine_spec_default().tmp_inodes};
    if (!self->spec.given && !verdict_is_good(&module->verdict)) {
        owned_buf failures = BUF_INIT;
        verdict_print_failures(&module->verdict, &failures);
        outputs_append(&self->outputs, at, buf_str(&failures), failures.len);
        end.foreign_record |= module->has_foreign_record;
        if (end.struck == JOB_LIMIT_NONE && !end.cancelled && !end.lost && allowed[module->met] > 0)
            meet(&end, module->met, allowed[module->met]);
    }
    job_judge(&module->verdict, outputs_of(&self->outputs, at), &end, result);
}

static void take_fault(struct job *self, struct job_end *end, struct verdict_fault *out)
{
    owned_buf text = BUF_INIT;
    capture_text(self->spec.together ? outputs_outside_modules(&self->outputs) : &self->capture, &text);
    verdict_take_fault(&self->verdict, end, buf_str(&text), out);
}

void job_result_fini(struct job_result *self)
{
    buf_fini(&self->cases);
    buf_fini(&self->blob);
    buf_fini(&self->output.kept);
    buf_fini(&self->errors.kept);
    if (self->folder > 0)
        mem_close_at(&self->folder);
}

void job_tell(struct job *self, struct job_end *end)
{
    bool is_likely = false;
    struct verdict_fault fault = {0};
    struct buf blob = self->verdict.blob;
    self->verdict.blob = (struct buf)BUF_INIT;
    if (self->spec.kind == JOB_RUN || self->spec.kind == JOB_TOGETHER)
        take_fault(self, end, &fault);
    if (self->spec.before)
        verdict_join(&self->verdict, self->spec.before, end);
    if (end->struck == JOB_LIMIT_NONE && !end->cancelled && !end->lost && !end->setup_failed)
        add_met_limits(self, end, &is_likely);
    struct job_result result = {
        .wall_ms = self->started_ms ? self->ended_ms - self->started_ms : 0,
        .collect_ms = self->together.first_ms,
        .cpu_ms = (self->earlier_cpu_us + self->cpu_us) / 1000,
        .max_rss_bytes = self->max_rss_bytes,
        .wait_status = self->wait_status,
        .modules = self->verdict.modules,
        .module_count = self->verdict.module_count,
        .cold_start = self->cold,
        .fault = fault,
        .blob = blob,
        .together = self->verdict.together,
        .records = &self->verdict,
        .folder = steal_fd(&self->folder),
    };
    job_judge(&self->verdict, &self->capture, end, &result);
    if (self->errors >= 0) {
        capture_text(&self->error_capture, &result.errors.kept);
        result.errors.total_bytes = self->error_capture.total_bytes;
    }
    if (is_likely && result.verdict.outcome == OUTCOME_PASSED)
        tell_limit(&(struct job_end){0}, &result);
    self->callbacks.done(self->arg, self, &result);
    job_result_fini(&result);
}
