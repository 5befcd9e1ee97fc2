/* Reports failed tests while their job still runs.
 *
 * The test process sends packets of records. After a packet has updated the verdict, which holds a
 * module's results so far, it is decoded again here to see which tests have just failed or ended.
 * `current` is the 1-based number of the running module in a shared process, or 0. */
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/job/job_inner.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_problem.h"

#include <string.h>

#define NOTABLE_TURN_MS 500

static void report_case(const struct job *self, const struct verdict *verdict,
                        const struct verdict_case *test)
{
    owned_buf line = BUF_INIT;
    verdict_case_write(test, test->worst != CASE_PASSED, &line);
    verdict_case_add_reports(test, &line);
    self->spec.early.take(self->spec.early.arg, verdict->module, &line);
}

/* A failure is reported at once, and again after its teardown. */
static void report_phase(const struct job *self, const struct verdict *verdict,
                         const struct record *record)
{
    if (record->phase.index >= verdict->case_count)
        return;
    const struct verdict_case *test = &verdict->cases[record->phase.index];
    bool is_due = record->phase.when == RECORD_TEARDOWN
                      ? self->spec.early.has_all || test->worst >= CASE_FAILED
                      : record->phase.when != RECORD_SUBTEST && test->worst >= CASE_FAILED &&
                            record->phase.outcome == RECORD_FAILED;
    if (is_due && test->id)
        report_case(self, verdict, test);
}

static void report_problem(const struct job *self, const struct verdict *verdict,
                           struct cursor_text id)
{
    for (size_t i = 0; i < verdict->problem_count; i++) {
        const struct verdict_problem *problem = &verdict->problems[i];
        bool is_module = strcmp(problem->id, verdict->module) == 0;
        if (strlen(problem->id) == id.len && memcmp(problem->id, id.data, id.len) == 0 &&
            (problem->failed || (is_module && self->spec.early.has_all)))
            report_case(self, verdict,
                        &(struct verdict_case){.id = problem->id,
                                               .texts = {problem->message, problem->longrepr},
                                               .worst = problem->failed ? CASE_ERROR : CASE_SKIPPED,
                                               .is_collector = true});
    }
}

/* With `has_all`, the client would stop the run and count this report instead of the result. */
void job_tell_death(struct job *self, const struct job_end *end)
{
    const struct verdict_case *running = job_running_test(self);
    if (!running || !self->spec.early.take || self->spec.early.has_all || end->cancelled ||
        end->lost || self->verdict.tampered)
        return;
    char message[VERDICT_MESSAGE];
    struct verdict_case test = {.id = mem_strdup(running->id),
                                .stacks = str_dup_or_null(running->stacks),
                                .duration_us = running->duration_us};
    verdict_explain_end(&self->verdict, end, message, sizeof message);
    verdict_case_fail(&test, message);
    test.worst = end->late_ms > 0 ? CASE_FAILED : CASE_ERROR;
    report_case(self, job_current_verdict(self), &test);
    verdict_case_fini(&test);
}

void job_tell_turn(struct job *self, bool is_running)
{
    const struct verdict *verdict = self->timed;
    struct job_turn told = self->told_turn;
    uint64_t ms = is_running && verdict ? job_since(self, &self->turn_mark).wall_us / 1000 : 0;
    struct job_turn turn = {.is_running = ms >= NOTABLE_TURN_MS, .is_long = ms >= JOB_LONG_TURN_MS};
    if (!self->spec.early.turn ||
        (turn.is_running == told.is_running && turn.is_long == told.is_long))
        return;
    self->told_turn = turn;
    turn.is_long |= told.is_long;
    if (verdict && self->timed_case < verdict->case_count)
        self->spec.early.turn(self->spec.early.arg, verdict->module,
                              verdict->cases[self->timed_case].id, turn);
}

void job_tell_early(const struct job *self, size_t current, const void *packet, size_t len)
{
    struct cursor in;
    struct record record;
    if (!self->spec.early.take || self->verdict.tampered)
        return;
    cursor_init(&in, packet, len);
    while (!cursor_done(&in) && record_decode(&record, &in)) {
        const struct verdict *verdict =
            current > 0 ? &self->together.modules[current - 1].verdict : &self->verdict;
        if (record.kind == RECORD_STAGE) {
            bool is_turn = record.stage.what == RECORD_COLLECTS || record.stage.what == RECORD_RUNS;
            if (is_turn && record.stage.module < self->together.count)
                current = record.stage.module + 1;
        } else if (record.kind == RECORD_PHASE && verdict->module) {
            report_phase(self, verdict, &record);
        } else if (record.kind == RECORD_PROBLEM && verdict->module) {
            report_problem(self, verdict, record.problem.id);
        }
    }
}
