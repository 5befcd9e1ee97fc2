/* Routes the records of a process that runs several test modules to each module's verdict, which
 * holds its results.
 *
 * A stage record says whose turn it is (`now`, 1-based, or 0 for none), and records about tests go
 * to that module. The process runs untrusted code, so an impossible sequence marks it as tampered.
 * The functions that apply a record return whether it finished a test. */
#include "runner/job/together.h"

#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "runner/job/verdict_function.h"

#define DAY_US (UINT64_C(86400) * 1000000) /* bounds a time that the process states */

void together_init(struct together *self, const char *const *paths, size_t count,
                   const struct job_given *given)
{
    *self = (struct together){.modules = mem_new_array(count, sizeof *self->modules),
                              .count = count,
                              .over = mem_new_array(count, sizeof *self->over)};
    for (size_t i = 0; i < count; i++) {
        verdict_init(&self->modules[i].verdict, JOB_RUN, paths[i]);
        self->modules[i].verdict.given = given;
    }
}

void together_fini(struct together *self)
{
    for (size_t i = 0; i < self->count; i++)
        verdict_fini(&self->modules[i].verdict);
    free(self->modules);
    free(self->over);
    *self = (struct together){0};
}

static size_t held_bytes(const struct verdict *verdict)
{
    return verdict->id_bytes + verdict->text_bytes;
}

void together_drop(struct together *self, size_t module)
{
    struct verdict *verdict = &self->modules[module].verdict;
    const char *path = verdict->module;
    self->bytes -= held_bytes(verdict);
    verdict_fini(verdict);
    verdict_init(verdict, JOB_RUN, path);
}

struct job_end together_end(struct together *self, size_t module, const struct verdict *process,
                            const struct job_end *end)
{
    struct verdict *verdict = &self->modules[module].verdict;
    if (self->modules[module].state == TOGETHER_OVER)
        return (struct job_end){0};
    verdict->begun = process->begun;
    verdict->ended = process->ended;
    verdict->exit_status = process->exit_status;
    verdict->tampered = process->tampered;
    verdict->excess = process->excess ? process->excess : verdict->excess;
    disturbance_add(&verdict->disturbance, process->disturbance);
    buf_append(&verdict->internal, buf_str(&process->internal), process->internal.len);
    bool is_bystander = self->now > 0 && self->now != module + 1;
    return is_bystander ? (struct job_end){.wait_status = end->wait_status} : *end;
}

bool together_has_met_limit(const struct together_module *module)
{
    if (verdict_is_good(&module->verdict))
        return false;
    owned_mem char *found = message_find(MESSAGE_MET_LIMIT, module->verdict.codes, NULL);
    return found || module->met != JOB_LIMIT_NONE;
}

static bool mark_tampered(struct verdict *process, const char *why)
{
    process->tampered = why;
    return false;
}

static void finish_module(struct together_module *module, const struct record *record)
{
    struct verdict *verdict = &module->verdict;
    module->state = TOGETHER_OVER;
    module->us += record->stage.duration_us;
    verdict->deselected = (uint32_t)record->stage.deselected;
    verdict->ended = true;
    if (verdict->given)
        verdict_miss_functions(verdict, "", NULL);
    verdict->exit_status = !verdict_is_good(verdict);
}

static bool apply_stage(struct together *self, struct verdict *process, const struct record *record)
{
    if (record->stage.what == RECORD_LEAVES) {
        self->leaves = true;
        return false;
    }
    if (record->stage.what == RECORD_SHARING || record->stage.what == RECORD_SHARED) {
        uint64_t us = record->stage.duration_us < DAY_US ? record->stage.duration_us : DAY_US;
        self->is_sharing = record->stage.what == RECORD_SHARING;
        self->shared_us += us;
        if (self->now > 0)
            self->modules[self->now - 1].verdict.shared_us += us;
        return false;
    }
    if (record->stage.what == RECORD_NOBODY) {
        self->turns++;
        self->now = 0;
        return false;
    }
    if (record->stage.module >= self->count)
        return mark_tampered(process, "an unknown module has its turn");
    struct together_module *module = &self->modules[record->stage.module];
    if (module->state == TOGETHER_OVER)
        return mark_tampered(process, "a module that was over has its turn");
    module->verdict.begun = true;
    self->turns++;
    self->now = record->stage.module + 1;
    if (record->stage.what == RECORD_OVER) {
        finish_module(module, record);
        self->has_failure = self->has_failure || module->verdict.exit_status != 0;
        self->over[self->over_count++] = record->stage.module;
        self->now = 0;
    } else if (record->stage.what == RECORD_RUNS) {
        module->state = TOGETHER_BEGUN;
    } else if (module->state == TOGETHER_UNSEEN) {
        module->state = TOGETHER_COLLECTED;
    }
    return false;
}

static enum job_limit limit_of_flags(uint64_t flags)
{
    return flags & RECORD_FLAG_MET_PROCESSES ? JOB_LIMIT_PROCESSES
           : flags & RECORD_FLAG_MET_FILE    ? JOB_LIMIT_FILE
           : flags & RECORD_FLAG_MET_TMP     ? JOB_LIMIT_TMP
           : flags & RECORD_FLAG_MET_INODES  ? JOB_LIMIT_INODES
                                             : JOB_LIMIT_NONE;
}

static bool forward_to_module(struct together *self, struct verdict *process,
                              const struct record *record)
{
    if (self->now == 0)
        return mark_tampered(process, "a test that belongs to no module");
    struct together_module *module = &self->modules[self->now - 1];
    struct verdict *verdict = &module->verdict;
    size_t before = held_bytes(verdict);
    bool is_failure = record->kind == RECORD_PHASE && record->phase.outcome == RECORD_FAILED;
    if (is_failure && module->met == JOB_LIMIT_NONE)
        module->met = limit_of_flags(record->phase.flags);
    verdict->has_no_room = self->bytes >= TOGETHER_BYTES / 4 * (is_failure ? 3 : 2);
    verdict->report_bytes = process->report_bytes;
    bool has_finished = verdict_take_record(verdict, record);
    process->report_bytes = verdict->report_bytes;
    self->bytes += held_bytes(verdict) - before;
    process->turns += record->kind == RECORD_TURN;
    process->running = verdict->running;
    process->tampered = verdict->tampered;
    if (verdict->tampered && verdict->tampered == verdict->excess)
        process->excess = verdict->excess;
    if (self->bytes > TOGETHER_BYTES) {
        process->excess = "the ids and messages of the tests in one process have more than 32 MiB, "
                          "which is the limit; give the parameters short ids";
        return mark_tampered(process, process->excess);
    }
    return has_finished;
}

bool together_take(struct together *self, struct verdict *process, const struct record *record)
{
    switch (record->kind) {
    case RECORD_STAGE:
        return apply_stage(self, process, record);
    case RECORD_COLLECTED:
    case RECORD_REMOVED:
    case RECORD_COUNTED:
    case RECORD_PHASE:
    case RECORD_PROBLEM:
    case RECORD_LOGGED:
    case RECORD_REPORTS:
    case RECORD_LISTED:
    case RECORD_CREDIT:
    case RECORD_SLICED:
    case RECORD_SPENT:
    case RECORD_TURN:
        return forward_to_module(self, process, record);
    case RECORD_WARNED:
        if (!cursor_text_is(record->warned.category, RECORD_ADVICE) ||
            self->modules[0].verdict.given)
            return forward_to_module(self, process, record);
        [[fallthrough]];
    case RECORD_CODED:
    case RECORD_SOUGHT:
    case RECORD_MISSING: /* an initial conftest.py fails outside of any turn, for all modules */
        for (size_t i = 0; i < self->count; i++)
            if (self->now == 0 || self->now == i + 1)
                verdict_take_record(&self->modules[i].verdict, record);
        return false;
    case RECORD_NEIGHBOUR: /* each import has a time limit of its own */
        self->turns++;
        break;
    case RECORD_BEGIN:
    case RECORD_INTERNAL:
    case RECORD_MISMATCH:
    case RECORD_END:
    case RECORD_MODULE:
    case RECORD_BLOB:
    case RECORD_COVERED:
    case RECORD_CHECKED:
    case RECORD_TIMEOUT:
    case RECORD_IMPORTING:
    case RECORD_KINDS:
        break;
    }
    return verdict_take_record(process, record);
}
