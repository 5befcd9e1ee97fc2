/* attempt: one module in one slot, and the record of it. */
#include "node/eval/internal.h"

#include "node/doc/doc_copy.h"
#include "node/eval/divide.h"
#include "node/score/lacking.h"
#include "node/score/skips.h"
#include "node/score/summary.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define CHECK_MS 900000 /* a self-check may have to build an environment */

/* ---- results --------------------------------------------------------------------------------- */

static struct doc_tally tally_of(const struct job_counts *counts)
{
    return (struct doc_tally){.passed = counts->passed,
                              .failed = counts->failed,
                              .errors = counts->errors,
                              .skipped = counts->skipped,
                              .xfailed = counts->xfailed,
                              .xpassed = counts->xpassed};
}

static struct hash keep_blob(struct store *store, const struct buf *bytes, const char *ext)
{
    if (bytes->len == 0)
        return (struct hash){0};
    store_put_blob(store, bytes->data, bytes->len, ext, NULL, NULL);
    return hash_of(bytes->data, bytes->len);
}

static struct doc_rec record_of(const struct attempt *attempt, const struct doc_plan *plan)
{
    struct executor *self = attempt->project->owner;
    const struct work *work = &attempt->work;
    return (struct doc_rec){.p = work->p,
                            .plan = plan->hash,
                            .m = work->m,
                            .ballot = work->ballot,
                            .n = attempt->n,
                            .node = store_identity(self->config.store)->nid_short,
                            .addr = self->config.address,
                            .start_ms = attempt->start_ms,
                            .tier = self->config.tier};
}

/* What the functions of the instructor's came to, as a record has it. */
struct functions {
    struct doc_function *all;
    const char **late;
    struct opt_list lacking; /* owns `doc_function.lacks` */
    struct opt_list evidence; /* owns `doc_function.error` and `doc_function.sought` */
};

static void functions_fini(struct functions *self)
{
    free(self->all);
    free(self->late);
    opt_list_fini(&self->lacking);
    opt_list_fini(&self->evidence);
}

static void list_functions(struct functions *self, const struct job_result *result,
                           struct doc_rec *rec)
{
    size_t count = result->function_count;
    assert(count <= DOC_FUNCTIONS_MAX);
    self->all = mem_new_array(count + 1, sizeof *self->all);
    self->late = mem_new_array(DOC_LATE_MAX, sizeof *self->late);
    for (size_t i = 0; i < count; i++) {
        const struct job_function *from = &result->functions[i];
        self->all[i] = (struct doc_function){.id = from->id & ID_EVAL_MAX,
                                             .good = from->good,
                                             .bad = from->bad,
                                             .milli = from->milli};
        if (from->late && rec->late_count < DOC_LATE_MAX)
            self->late[rec->late_count++] = from->late;
    }
    rec->functions = self->all;
    rec->function_count = count;
    rec->late = self->late;
}

/* A warning names it, or the controls may lack it. */
static bool needs_name(const struct job_function *function)
{
    return function->credit.earned > function->credit.points ||
           (function->credit.has_points && function->rule == 0);
}

/* A line of [hidden] must match its function even if no control has run. */
static bool has_hidden_line(const struct doc_grading *grading, const char *module, const char *name)
{
    for (size_t i = 0; i < grading->hidden_count; i++) {
        const struct doc_hidden *row = &grading->hidden[i];
        if (!row->is_of_format && !doc_selects_test(row->what, module, "") &&
            doc_selects_function(grading, row->what, module, name))
            return true;
    }
    return false;
}

/* Adds the fields from which exact points are computed, and the notes of a graded run. */
static void add_details(struct functions *self, const struct job_result *result,
                        const struct doc_req *req, const char *module, struct doc_rec *rec)
{
    bool is_control = rec->p >= doc_student_count(req);
    for (size_t i = 0; i < rec->function_count; i++) {
        const struct job_function *from = &result->functions[i];
        struct doc_function *to = &self->all[i];
        size_t tests = strlen(from->cases), ran = (size_t)from->good + from->bad;
        to->rule = from->rule;
        to->is_missed = from->is_missed;
        to->credit = from->credit;
        if (tests > DOC_CASES_MAX) /* then no skip is excused */
            to->bad = (uint32_t)(tests - from->good);
        else if (tests != from->good && tests != from->bad)
            to->cases = from->cases;
        if (is_control || ran == 0 || ran < tests || needs_name(from) ||
            has_hidden_line(req->grading, module, from->name))
            to->name = from->name;
        if (ran > 0 && ran < tests)
            to->skips = from->skips;
    }
    rec->notes = result->verdict.notes[0] ? result->verdict.notes : NULL;
    rec->broken = is_control && result->broken[0] ? result->broken : NULL;
    rec->missing = result->missing[0] ? result->missing : NULL;
    if (rec->p == doc_student_count(req) + DOC_CONTROL_SOLUTION)
        lacking_mark(&result->cases, module, self->all, rec->function_count, &self->lacking);
}

#define EVIDENCE_MAX 32  /* texts of one module */
#define ERROR_BYTES  400

/* Returns a copy without secrets, which `self` owns; NULL if it has enough texts. */
static const char *keep_evidence(struct functions *self, const struct variables *secrets, const char *text)
{
    if (!text || !*text || self->evidence.count == EVIDENCE_MAX)
        return NULL;
    opt_list_add(&self->evidence, text);
    variables_mask_text(secrets, self->evidence.items[self->evidence.count - 1]);
    return self->evidence.items[self->evidence.count - 1];
}

/* Adds the files that failed tests did not find, and the errors of the solution. */
static void add_evidence(struct functions *self, const struct job_result *result,
                         const struct variables *secrets, bool is_solution)
{
    for (size_t i = 0; i < result->function_count; i++) {
        const struct job_function *from = &result->functions[i];
        struct doc_function *to = &self->all[i];
        to->sought = keep_evidence(self, secrets, from->sought);
        to->fails = is_solution && from->error;
        if (!to->fails)
            continue;
        owned_mem char *line = mem_strndup(from->error, strcspn(from->error, "\n"));
        variables_mask_text(secrets, line);
        owned_buf start = BUF_INIT;
        utf8_repair(line, strlen(line), ERROR_BYTES, &start);
        to->error = keep_evidence(self, secrets, buf_str(&start));
    }
}

/* Leaves the project without a mark if the run has exceeded a limit other than the sandbox's. */
static void check_limits(const struct job_result *result, struct doc_rec *rec)
{
    const char *excess = result->verdict.excess;
    for (size_t i = 0; i < result->function_count; i++) {
        const struct job_function *function = &result->functions[i];
        size_t tests = strlen(function->cases);
        if (tests > DOC_CASES_MAX && tests > (size_t)function->good + function->bad)
            excess = "a function with skipped tests has more than 65536 tests, which is the limit";
    }
    rec->is_over_limit = excess != NULL;
    if (excess)
        rec->message = excess;
}

static void mask(const struct variables *secrets, struct job_result *result)
{
    variables_mask_cases(secrets, &result->cases);
    variables_mask(secrets, &result->output.kept);
    variables_mask_text(secrets, result->verdict.message);
    variables_mask_text(secrets, result->verdict.notes);
    variables_mask_text(secrets, result->verdict.codes);
    variables_mask_text(secrets, result->missing);
    variables_mask_text(secrets, result->fault.text);
}

/* Adds the results of the whole process: an error outside of the tests, coverage and files. */
static void add_ending(const struct attempt *attempt, const struct doc_req *req,
                       const struct job_result *result, struct doc_rec *rec)
{
    const char *fault = result->fault.text[0] ? result->fault.text : NULL;
    struct job_files *files = result->files;
    rec->fault = (struct doc_fault){.text = fault, .exit_code = result->fault.exit_code};
    rec->only_alone = result->verdict.only_alone;
    rec->only_together = result->verdict.only_together;
    rec->coverage = result->verdict.coverage;
    if (req->options.prefer_python)
        rec->python = attempt->project->prepared->env->python_version;
    if (files && !doc_hash_is_set(&files->stored))
        files->stored =
            keep_blob(attempt->project->owner->config.store, &files->zip, STORE_EXT_FILES);
    if (files)
        rec->files = files->stored;
}

/* Returns the text that `rec` borrows, owned; or NULL. */
static char *add_disturbance(const struct attempt *attempt, const struct job_result *result,
                             struct doc_rec *rec)
{
    bool is_second = attempt->work.turn == WORK_SECOND;
    rec->repeated = result->repeated[0] ? result->repeated
                    : is_second         ? "their first node was overloaded or paused"
                                        : NULL;
    bool is_plain = result->verdict.disturbance.kind == DISTURBANCE_PLAIN;
    rec->disturbed = result->disturbed[0] && !is_plain ? result->disturbed : NULL;
    if (!result->disturbed[0] || !result->is_late_by_disturbance)
        return NULL;
    char *why = mem_printf("no mark: it ran out of time, but %s", result->disturbed);
    rec->blame = BLAME_CLUSTER;
    rec->message = why;
    return why;
}

static void add_repeats(const struct attempt *attempt, const struct verdict_result *verdict,
                        struct doc_rec *rec)
{
    struct repeats repeats = attempt->work.repeats;
    rec->repeats = repeats.kinds & ~(uint32_t)REPEAT_FROM_START;
    rec->repeat_changed = repeats.failures != 0 && repeats.failures != verdict->failures;
    rec->repeat_ms = attempt->repeat_ms;
    rec->is_divided = attempt->is_divided;
}

/* After a build that lacked its tools, a test may fail only because of that. A skipped test costs
 * points too if it is the instructor's, or if no test has passed. */
static void excuse_missing_tools(const struct doc_req *req, const struct doc_plan *plan,
                                 struct doc_rec *rec)
{
    bool is_given = doc_has_given_tests(req);
    bool costs_points = summary_is_bad(rec->outcome) || rec->outcome == OUTCOME_SKIPPED ||
                        (is_given && rec->tally.skipped > 0);
    if (plan->lacks_tools && costs_points) {
        rec->blame = BLAME_CLUSTER;
        rec->message = plan->lacks_tools;
    }
}

/* The record borrows from `functions`, which is filled. */
static struct doc_rec judge(const struct attempt *attempt, const struct doc_plan *plan,
                            const struct job_result *result, struct functions *functions)
{
    struct executor *self = attempt->project->owner;
    const struct verdict_result *verdict = &result->verdict;
    struct doc_rec rec = record_of(attempt, plan);
    rec.real = true;
    rec.outcome = verdict->outcome;
    rec.blame = verdict->blame;
    rec.message = verdict->message[0] ? verdict->message : NULL;
    rec.ms = result->wall_ms < UINT32_MAX ? (uint32_t)result->wall_ms : UINT32_MAX;
    rec.tally = tally_of(&verdict->counts);
    rec.tally.deselected = verdict->deselected;
    rec.skips_itself = verdict->skips_itself;
    rec.exit_code = verdict->exit_code;
    rec.limit = (struct doc_limit){.name = job_limit_name(result->limit),
                                   .used = result->limit_used,
                                   .allowed = result->limit_allowed};
    rec.cases = keep_blob(self->config.store, &result->cases, STORE_EXT_CASES);
    rec.out = keep_blob(self->config.store, &result->output.kept, STORE_EXT_OUTPUT);
    list_functions(functions, result, &rec);
    return rec;
}

/* ---- modules that run ------------------------------------------------------------------------ */

static void report(struct attempt *attempt_owned, const struct work_ending *ending,
                   const struct delta *delta)
{
    owned_mem struct attempt *attempt = attempt_owned;
    struct project *project = attempt->project;
    struct executor *self = project->owner;
    project->attempts--;
    self->config.events->ended(self->config.arg, ending, delta);
    delta_fini(&attempt->delta);
    executor_settle(project);
}

/* Reports the result as a fault of the mesh. Its code keeps reruns from inheriting the versions. */
static void report_no_start(struct attempt *attempt_owned)
{
    struct delta delta = attempt_owned->delta;
    struct doc_rec rec = delta.res[0];
    owned_mem char *message = mem_printf(PREPARE_NO_START ": %s", rec.message ? rec.message : "");
    owned_mem char *codes = mem_printf("%s \n", message_code(MESSAGE_NO_START));
    rec.blame = BLAME_CLUSTER;
    rec.message = message;
    rec.codes = codes;
    delta.res = &rec;
    report(attempt_owned, &attempt_owned->ending, &delta);
}

static void on_checked(void *arg, bool is_sound)
{
    struct attempt *attempt = arg;
    const struct work *work = &attempt->work;
    struct attempt **at = &attempt->project->owner->held;
    while (*at != attempt)
        at = &(*at)->next_held;
    *at = attempt->next_held;
    bool has_result = attempt->delta.res_count > 0;
    if (!is_sound && has_result)
        log_warn("result_discarded", "eval=%" PRIu64 " project=%u module=%u", work->eval, work->p,
                 work->m);
    if (!is_sound)
        attempt->ending =
            (struct work_ending){.work = *work, .end = WORK_LOST, .blame = BLAME_CLUSTER};
    if (is_sound && has_result && prepare_cannot_start(attempt->prepared))
        report_no_start(attempt);
    else
        report(attempt, &attempt->ending, is_sound && has_result ? &attempt->delta : NULL);
}

static void tell_end(struct attempt *attempt_owned, const struct work_ending *ending,
                     const struct delta *delta)
{
    struct attempt *attempt = attempt_owned;
    struct executor *self = attempt->project->owner;
    bool is_doubted = delta && (attempt->needs_check || prepare_is_damaged(attempt->prepared));
    if (!is_doubted && ending->end != WORK_LOST) {
        report(attempt, ending, delta);
        return;
    }
    attempt->ending = *ending;
    if (delta)
        delta_copy(delta, &attempt->delta);
    attempt->next_held = self->held;
    self->held = attempt;
    attempt_extend(attempt, attempt->extra_ms + CHECK_MS);
    self_check_request(self->check, attempt->prepared, true, on_checked, attempt);
}

void attempt_end(struct attempt *attempt_owned, enum work_end end, enum blame blame,
                 const struct delta *delta)
{
    struct work_ending ending = {
        .work = attempt_owned->work, .end = end, .blame = blame};
    tell_end(attempt_owned, &ending, delta);
}

void attempt_extend(struct attempt *attempt, uint64_t extra_ms)
{
    const struct executor_config *config = &attempt->project->owner->config;
    attempt->extra_ms = extra_ms;
    if (config->events->extended && extra_ms > 0)
        config->events->extended(config->arg, &attempt->work,
                                 extra_ms < UINT32_MAX ? (uint32_t)extra_ms : UINT32_MAX);
}

void attempt_progress(const struct attempt *attempt, const struct job_counts *counts)
{
    struct executor *self = attempt->project->owner;
    struct doc_tally tally = tally_of(counts);
    self->config.events->progress(self->config.arg, &attempt->work, &tally);
}

static void count(struct executor_stats *stats, const struct job_result *result)
{
    const struct verdict_result *verdict = &result->verdict;
    const struct job_counts *counts = &verdict->counts;
    stats->modules[verdict->outcome][verdict->blame]++;
    stats->tests.passed += counts->passed;
    stats->tests.failed += counts->failed;
    stats->tests.errors += counts->errors;
    stats->tests.skipped += counts->skipped;
    stats->tests.xfailed += counts->xfailed;
    stats->tests.xpassed += counts->xpassed;
    if (verdict->outcome != OUTCOME_LOST && verdict->outcome != OUTCOME_CANCELLED)
        histogram_add(&stats->module, result->wall_ms * 1000);
}

/* Without a report nobody knows what came of it: it runs again. */
static void end_batch(struct attempt *attempt, const struct doc *doc, struct job_result *result)
{
    struct err err = ERR_INIT;
    struct search_report report;
    const struct work *work = &attempt->work;
    struct doc_rec rec = record_of(attempt, doc_plan(doc, work->p));
    if (batch_judge(attempt, doc, result, &report, &rec, &err) == 0) {
        struct executor *self = attempt->project->owner;
        self->stats.rounds += rec.tally.passed + rec.tally.failed;
        rec.cases = keep_blob(self->config.store, &report.texts, STORE_EXT_CASES);
        attempt_end(attempt, WORK_DONE, BLAME_NONE,
                    &(struct delta){.id = work->eval, .res = &rec, .res_count = 1});
    } else {
        log_warn("attempt_lost", "eval=%" PRIu64 " project=%u module=%u attempt=%u %s: %s",
                 work->eval, work->p, work->m, work->n, err.text, result->verdict.message);
        attempt_end(attempt, WORK_LOST, BLAME_CLUSTER, NULL);
    }
    search_report_fini(&report);
}

void attempt_over(struct attempt *attempt, struct job_result *result)
{
    const struct work *work = &attempt->work;
    struct executor *self = attempt->project->owner;
    enum outcome outcome = result->verdict.outcome;
    const struct doc *doc = executor_doc(self, work->eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, work->p) : NULL;
    count(&self->stats, result);
    attempt->needs_check = result->verdict.may_be_node_fault;
    if (outcome == OUTCOME_LOST) {
        log_warn("attempt_lost", "eval=%" PRIu64 " project=%u module=%u attempt=%u %s", work->eval,
                 work->p, work->m, work->n, result->verdict.message);
        attempt_end(attempt, WORK_LOST,
                    result->verdict.blame == BLAME_TESTS ? BLAME_TESTS : BLAME_CLUSTER, NULL);
    } else if (outcome == OUTCOME_CANCELLED || !plan || plan->hash != attempt->plan) {
        /* Another plan counts by now, perhaps of another commit: what ran is no module of it. */
        attempt_end(attempt, WORK_CANCELLED, BLAME_CLUSTER, NULL);
    } else if (doc->req->search) {
        end_batch(attempt, doc, result);
    } else if (result->next.act == NEXT_ELSEWHERE) {
        log_info("attempt_passed_on", "eval=%" PRIu64 " project=%u module=%u why=%s", work->eval,
                 work->p, work->m, result->disturbed);
        tell_end(attempt, &(struct work_ending){.work = *work, .end = WORK_CANCELLED, .is_passed_on = true}, NULL);
    } else {
        __attribute__((cleanup(functions_fini))) struct functions functions = {0};
        mask(&attempt->project->secrets, result);
        struct doc_rec rec = judge(attempt, plan, result, &functions);
        uint32_t slice_ms[SLICES];
        divide_record(doc_slices(plan, work->m), &result->verdict.slices, slice_ms, &rec);
        add_ending(attempt, doc->req, result, &rec);
        owned_mem char *skips = rec.tally.skipped > 0 ? skips_of_tests(&result->cases) : NULL;
        rec.skips = skips;
        rec.follows_loss = work->follows_loss;
        owned_mem char *lost_on =
            work->lost_on ? self->config.events->name(self->config.arg, work->lost_on) : NULL;
        rec.lost_on = lost_on;
        if (doc_installs_as_author(doc->req) && result->verdict.notes[0])
            rec.notes = result->verdict.notes;
        if (result->verdict.codes[0])
            rec.codes = result->verdict.codes;
        owned_mem char *why = add_disturbance(attempt, result, &rec);
        excuse_missing_tools(doc->req, plan, &rec);
        if (doc_has_given_tests(doc->req))
            add_details(&functions, result, doc->req, plan->modules[work->m].path, &rec);
        else
            add_repeats(attempt, &result->verdict, &rec);
        if (rec.function_count > 0)
            add_evidence(&functions, result, &attempt->project->secrets,
                         rec.p == doc_student_count(doc->req) + DOC_CONTROL_SOLUTION);
        check_limits(result, &rec);
        rec.length = result->length;
        attempt_end(attempt, WORK_DONE, BLAME_NONE,
                    &(struct delta){.id = work->eval, .res = &rec, .res_count = 1});
    }
}

/* ---- starts ---------------------------------------------------------------------------------- */

void attempt_drop(struct attempt *attempt)
{
    struct executor *self = attempt->project->owner;
    attempt->project->attempts--;
    executor_fail(self, &attempt->work, WORK_CANCELLED);
    free(attempt);
}

void attempt_start(struct project *project, const struct work *work, unsigned slot)
{
    struct executor *self = project->owner;
    const struct doc *doc = executor_doc(self, work->eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, work->p) : NULL;
    if (!plan || work->m >= plan->module_count) {
        executor_fail(self, work, WORK_REFUSED);
        return;
    }
    const struct doc_rec *before = doc_result(doc, work->p, work->m);
    struct attempt *attempt = mem_new(sizeof *attempt);
    *attempt = (struct attempt){.project = project,
                                .work = *work,
                                .slot = slot,
                                .prepared = project->prepared,
                                .plan = plan->hash,
                                .is_repeat = work->turn == WORK_SECOND,
                                .n = work->n + (before ? before->n : 0)};
    project->attempts++;
    slot_run_add(attempt);
}
