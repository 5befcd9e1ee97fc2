/* Finds out where a job's process was when a time limit ended it.
 *
 * The limit is recorded first. The process then gets JOB_STACKS_SIGNAL, on which Python's
 * faulthandler prints the stacks of all threads. From that moment its records are ignored and its
 * output goes to `dump`, so a test that handles the signal cannot change its result. */
#include "runner/job/job_inner.h"
#include "runner/job/stacks.h"
#include "runner/job/verdict_case.h"

#include <signal.h>

#define KILL_AFTER_MS 300
#define DUMP_BYTES    ((size_t)256 << 10) /* of its end, which has the main thread */

struct supervise_rung job_begin_dump(struct job *self, enum supervise_limit limit)
{
    bool is_of_time = limit == SUPERVISE_LIMIT_WALL || limit == SUPERVISE_LIMIT_CPU;
    if (!is_of_time || !self->spec.asked.wants_stacks || self->payload <= 0 ||
        self->supervise.state != SUPERVISE_RUNNING)
        return (struct supervise_rung){0};
    if (!self->late) /* else they have just been read, and later ones would shift the blame */
        job_read_records(self);
    job_read_output(self);
    struct verdict_case *test = job_running_test(self);
    if (test)
        test->duration_us = job_since(self, &self->turn_mark).wall_us;
    self->is_dumping = true;
    capture_init(&self->dump, 0, DUMP_BYTES);
    return (struct supervise_rung){JOB_STACKS_SIGNAL, KILL_AFTER_MS - ENGINE_TICK_MS};
}

static void put_stacks(struct job *self, const char *dump, struct buf *out)
{
    const struct engine_config *config = &self->engine->config;
    const char *module = job_current_verdict(self)->module;
    bool in_jail = config->isolation == ENGINE_JAILED;
    const struct stacks_paths paths = {.jobs = in_jail ? "/work" : config->temp_dir,
                                       .project = self->spec.project,
                                       .module = module ? module : "",
                                       .harness = in_jail ? JAIL_RUNTIME : config->runtime_dir};
    stacks_put(dump, &paths, out);
}

/* A test that crashes has the same kind of dump in its last output. */
static void keep_stacks_of_crash(struct job *self)
{
    struct verdict_case *test = job_running_test(self);
    owned_buf stacks = BUF_INIT;
    if (!test || !test->texts[CASE_OUT] || !self->spec.asked.wants_stacks ||
        self->supervise.verdict.kind != SUPERVISE_SIGNALLED)
        return;
    put_stacks(self, test->texts[CASE_OUT], &stacks);
    if (stacks.len > 0)
        verdict_case_set_stacks(test, buf_str(&stacks));
}

static void take_dump(struct job *self, struct buf *stacks)
{
    owned_buf dump = BUF_INIT;
    capture_text(&self->dump, &dump);
    put_stacks(self, buf_str(&dump), stacks);
    capture_fini(&self->dump);
    self->is_dumping = false;
    struct verdict_case *test = job_running_test(self);
    if (test)
        verdict_case_set_stacks(test,
                                stacks->len > 0 ? buf_str(stacks) : "Python gave no stack.\n");
}

void job_end_dump(struct job *self, const struct job_end *end)
{
    owned_buf stacks = BUF_INIT;
    if (self->is_dumping)
        take_dump(self, &stacks);
    else
        keep_stacks_of_crash(self);
    if (stacks.len == 0 && end->late_ms == 0)
        return;
    owned_buf text = BUF_INIT;
    buf_puts(&text, "\n\nStopped at a time limit.\n");
    if (stacks.len > 0)
        buf_printf(&text, "\n%s\n", buf_str(&stacks));
    job_add_output(self, buf_str(&text), text.len);
}
