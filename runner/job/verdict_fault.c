/* Handles *faults*: errors of a test process that belong to no test, such as a failing hook or a
 * crash at exit.
 *
 * A fault is separated from the verdict (the module's results), so that the finished tests keep
 * their outcomes. In strict mode, verdict_count_fault() then adds it to one module as an error. */
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/job/together.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_judge.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#define OUTPUT_SHOWN 1200 /* bytes from the end of the output, which usually names the cause */

static bool is_past_tests(const struct verdict *self)
{
    if (self->together)
        return self->together->now == 0;
    bool has_any = self->case_count + self->problem_count + self->deselected > 0;
    for (size_t i = 0; i < self->case_count; i++)
        if (!self->cases[i].removed && !verdict_case_is_complete(&self->cases[i]))
            return false;
    return self->kind == JOB_RUN && self->is_counted && has_any && self->running == 0;
}

static int shell_exit_code(int wait_status)
{
    return WIFSIGNALED(wait_status) ? 128 + WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
}

/* Describes an abnormal exit. Returns false if the exit code is 0 or the one that pytest
 * announced. */
static bool explain_exit(const struct verdict *self, const struct job_end *end, struct buf *out)
{
    int status = end->wait_status;
    const char *name = WIFSIGNALED(status) ? sigabbrev_np(WTERMSIG(status)) : NULL;
    if (WIFSIGNALED(status))
        buf_printf(out, "Python was ended by SIG%s at its exit", name ? name : "?");
    else if (WEXITSTATUS(status) != 0 && WEXITSTATUS(status) != (self->exit_status & 0xff))
        buf_printf(out, "Python exited with code %d after pytest had ended", WEXITSTATUS(status));
    return out->len > 0;
}

/* Appends the last whole lines of the output, up to OUTPUT_SHOWN bytes. */
static void put_output_tail(const char *output, struct buf *out)
{
    size_t len = output ? strlen(output) : 0;
    const char *from = len > OUTPUT_SHOWN ? strchr(output + len - OUTPUT_SHOWN, '\n') : output;
    if (from && len > 0)
        buf_printf(out, "\n\n%s", from + strspn(from, "\n"));
}

void verdict_take_fault(struct verdict *self, struct job_end *end, const char *output,
                        struct verdict_fault *out)
{
    struct verdict_result judged = {0};
    owned_buf text = BUF_INIT;
    if (!self->begun || self->tampered || end->foreign_record || end->cancelled || end->lost ||
        end->setup_failed || end->struck == JOB_LIMIT_OUTPUT || self->is_mismatch ||
        !is_past_tests(self))
        return;
    int code = shell_exit_code(end->wait_status);
    if (self->internal.len > 0) {
        buf_puts(&text, buf_str(&self->internal));
        code = self->ended ? (int)self->exit_status : code;
    } else if (verdict_judge_end(self, end, &judged)) {
        buf_printf(&text, "outside of any test: %s", judged.message);
    } else if (!explain_exit(self, end, &text)) {
        return;
    }
    if (!strchr(buf_str(&text), '\n'))
        put_output_tail(output, &text);
    snprintf(out->text, sizeof out->text, "%s", buf_str(&text));
    out->exit_code = code != 0 && end->struck == JOB_LIMIT_NONE ? code : 1;
    if (self->together) /* keep the cause, to explain why modules of the process did not run */
        return;
    *end = (struct job_end){0};
    buf_clear(&self->internal);
    self->ended = true;
    self->exit_status = !verdict_is_good(self);
}

void verdict_count_fault(const struct verdict_fault *fault, const char *module, struct buf *cases,
                         struct verdict_result *out)
{
    struct json_out json;
    owned_mem char *message = mem_strndup(fault->text, strcspn(fault->text, "\n"));
    json_out_init(&json, cases);
    json_out_open_object(&json);
    json_out_key_str(&json, "test", module);
    json_out_key_str(&json, "outcome", case_outcome_name(CASE_ERROR));
    json_out_key_uint(&json, "time", 0);
    json_out_key_str(&json, "phase", "session");
    json_out_key_str(&json, "message", message);
    json_out_key_str(&json, "longrepr", fault->text);
    json_out_close_object(&json);
    buf_putc(cases, '\n');
    out->counts.errors++;
    out->outcome = OUTCOME_ERROR;
    out->blame = BLAME_TESTS;
    snprintf(out->message, sizeof out->message, "%s", message);
}
