#include "node/score/summary.h"

#include "node/doc/doc_runs.h"
#include "node/score/as_of.h"
#include "node/score/caveats.h"
#include "node/score/doubts.h"
#include "node/score/marks.h"
#include "node/score/parts.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <assert.h>
#include <string.h>

static const char *const statuses[SUMMARY_STATUS_COUNT] = {
    [SUMMARY_SUBMITTED] = "submitted", [SUMMARY_PREPARING] = "preparing",
    [SUMMARY_RUNNING] = "running",     [SUMMARY_DONE] = "done",
    [SUMMARY_CANCELLED] = "cancelled", [SUMMARY_FAILED] = "failed",
};

const char *summary_status_name(enum summary_status status)
{
    assert(status < SUMMARY_STATUS_COUNT);
    return statuses[status];
}

bool summary_status_parse(const char *name, enum summary_status *out)
{
    for (enum summary_status i = 0; i < SUMMARY_STATUS_COUNT; i++) {
        if (strcmp(statuses[i], name) == 0) {
            *out = i;
            return true;
        }
    }
    return false;
}

const char *summary_phase_name(enum summary_phase phase)
{
    return phase == SUMMARY_FINISHED ? "done" : phase == SUMMARY_EXECUTING ? "running" : "pending";
}

uint64_t summary_good(const struct summary_tally *tally) { return tally->passed + tally->xpassed; }
uint64_t summary_bad(const struct summary_tally *tally) { return tally->failed + tally->errors; }

static uint64_t divided_half_up(summary_wide a, summary_wide b)
{
    return (uint64_t)((a * 2 + b) / (b * 2));
}

uint32_t summary_share(summary_wide part, summary_wide whole, uint32_t unit)
{
    assert(part <= whole);
    return (uint32_t)divided_half_up(part * unit, whole);
}

struct summary_marks summary_marks_of(const struct summary_tally *tally, uint32_t scale)
{
    uint64_t good = summary_good(tally), total = good + summary_bad(tally);
    if (total == 0)
        return (struct summary_marks){.scale = scale};
    uint32_t passed = summary_share(good, total, 1000000);
    return (struct summary_marks){.passed_e4 = passed,
                                  .failed_e4 = 1000000 - passed,
                                  .nota_e5 =
                                      (uint32_t)divided_half_up((uint64_t)passed * scale, 10),
                                  .scale = scale};
}

static struct summary_tally widened(const struct doc_tally *tally)
{
    return (struct summary_tally){.passed = tally->passed,
                                  .failed = tally->failed,
                                  .errors = tally->errors,
                                  .skipped = tally->skipped,
                                  .xfailed = tally->xfailed,
                                  .xpassed = tally->xpassed,
                                  .deselected = tally->deselected};
}

void summary_add_tally(struct summary_tally *to, const struct summary_tally *from)
{
    to->passed += from->passed;
    to->failed += from->failed;
    to->errors += from->errors;
    to->skipped += from->skipped;
    to->xfailed += from->xfailed;
    to->xpassed += from->xpassed;
    to->deselected += from->deselected;
}

int summary_gravity(enum outcome outcome)
{
    static const int weights[OUTCOME_COUNT] = {
        [OUTCOME_NONE] = 0,         [OUTCOME_NO_TESTS] = 1,      [OUTCOME_SKIPPED] = 2,
        [OUTCOME_PASSED] = 3,       [OUTCOME_FAILED] = 4,        [OUTCOME_ERROR] = 5,
        [OUTCOME_OUTPUT_LIMIT] = 6, [OUTCOME_TIMEOUT] = 7,       [OUTCOME_OOM] = 8,
        [OUTCOME_CRASHED] = 9,      [OUTCOME_SETUP_FAILED] = 10, [OUTCOME_LOST] = 11,
        [OUTCOME_CANCELLED] = 12,
    };
    return weights[outcome];
}

bool summary_is_bad(enum outcome outcome)
{
    return summary_gravity(outcome) >= summary_gravity(OUTCOME_FAILED) &&
           outcome != OUTCOME_CANCELLED;
}

/* ---- modules --------------------------------------------------------------------------------- */

static void finish_module(struct summary_module *self, enum outcome outcome, enum blame blame)
{
    self->phase = SUMMARY_FINISHED;
    self->outcome = outcome;
    self->blame = blame;
    if (blame == BLAME_CLUSTER)
        self->tally = (struct summary_tally){0};
    else if (summary_is_bad(outcome) && summary_bad(&self->tally) == 0)
        self->tally.errors = 1;
}

static void module_from_rec(struct summary_module *self, const struct doc_rec *rec)
{
    self->rec = rec;
    self->tally = widened(&rec->tally);
    self->ms = rec->ms;
    self->node = rec->node;
    self->addr = rec->addr;
    self->attempts = rec->n;
    self->cached = rec->cached;
    finish_module(self, rec->outcome, rec->blame);
}

/* Adds what a module, or one of its parts, has done so far. */
static void add_progress(struct summary_module *self, const struct doc_tally *tally, uint64_t ms,
                         const char *addr, uint32_t attempt)
{
    struct summary_tally more = widened(tally);
    if (self->parts < 2) {
        self->tally = (struct summary_tally){0};
        self->ms = self->attempts = 0;
    }
    self->phase = SUMMARY_EXECUTING;
    summary_add_tally(&self->tally, &more);
    self->ms += ms;
    self->addr = addr;
    self->attempts = attempt > self->attempts ? attempt : self->attempts;
}

/* Returns the record of the whole file, or NULL. */
static const struct doc_rec *join_parts(struct summary_module *self, const struct doc *doc)
{
    self->joined = parts_join(doc, self->p, self->m, self->parts);
    for (uint32_t i = 0; i < self->parts && !self->joined && !doc->seal; i++) {
        const struct doc_rec *rec = doc_counted(doc, self->p, self->m + i);
        if (rec)
            add_progress(self, &rec->tally, rec->ms, rec->addr, rec->n);
    }
    return self->joined ? &self->joined->whole : NULL;
}

const struct doc_rec *const *summary_records(const struct summary_module *module, size_t *count)
{
    *count = module->joined ? module->joined->count : module->rec != NULL;
    return module->joined ? module->joined->recs : &module->rec;
}

static void fill_module(struct summary_module *self, const struct doc *doc,
                        const struct doc_plan *plan, uint32_t m)
{
    self->p = plan->p;
    self->m = m;
    const struct doc_grading *grading = doc->req ? doc->req->grading : NULL;
    self->path = doc_strip_second_run(grading, plan->modules[m].path);
    self->is_given = doc_is_given(grading, self->path);
    self->saw_hidden = doc_run_has_hidden(grading, doc_run_number(grading, plan->modules[m].path));
    self->parts = plan->slices ? (uint32_t)parts_count(plan, m) : 0;
    const struct doc_rec *rec =
        self->parts > 1 ? join_parts(self, doc) : doc_counted(doc, plan->p, m);
    if (rec) {
        module_from_rec(self, rec);
    } else if (plan->setup.outcome != OUTCOME_NONE) {
        self->node = plan->ballot.owner; /* who planned it tried to set it up */
        self->addr = plan->setup.addr;
        finish_module(self, plan->setup.outcome, plan->setup.blame);
    } else if (doc->seal) {
        finish_module(self, OUTCOME_CANCELLED, BLAME_NONE);
    }
}

static size_t count_with_controls(const struct summary *self)
{
    return self->project_count + self->control_count;
}

/* The project's other modules are filled, as they precede the second runs in a plan. */
static void fill_second(struct summary *self, const struct doc *doc, const struct doc_plan *plan,
                        uint32_t m)
{
    const struct summary_project *project = &self->projects[plan->p];
    struct summary_module *second = &self->seconds[self->second_count++];
    fill_module(second, doc, plan, m);
    second->marks = summary_marks_of(&second->tally, self->scale);
    for (size_t i = 0; i < project->module_count; i++) {
        struct summary_module *first = &self->modules[project->first_module + i];
        if (first->saw_hidden && strcmp(first->path, second->path) == 0)
            first->second = second;
    }
}

static void fill_modules(struct summary *self, const struct doc *doc)
{
    size_t count = 0, seconds = 0;
    for (size_t p = 0; p < count_with_controls(self); p++) {
        struct summary_project *project = &self->projects[p];
        const struct doc_plan *plan = doc_plan(doc, (uint32_t)p);
        project->first_module = count;
        for (uint32_t m = 0; plan && m < plan->module_count; m += (uint32_t)parts_count(plan, m))
            if (doc_is_second_run(self->grading, plan->modules[m].path))
                seconds++;
            else
                project->module_count++;
        count += project->module_count;
        *(p < self->project_count ? &self->module_count : &self->control_module_count) +=
            project->module_count;
    }
    self->modules = mem_new_array(count + 1, sizeof *self->modules);
    self->seconds = mem_new_array(seconds + 1, sizeof *self->seconds);
    struct summary_module *next = self->modules;
    for (size_t p = 0; p < count_with_controls(self); p++) {
        const struct doc_plan *plan = doc_plan(doc, (uint32_t)p);
        for (uint32_t m = 0; plan && m < plan->module_count; m += (uint32_t)parts_count(plan, m))
            if (doc_is_second_run(self->grading, plan->modules[m].path))
                fill_second(self, doc, plan, m);
            else
                fill_module(next++, doc, plan, m);
    }
}

static int by_part(const void *key, const void *item)
{
    uint32_t m = *(const uint32_t *)key;
    const struct summary_module *module = item;
    return m < module->m ? -1 : m > module->m && m >= module->m + module->parts;
}

/* The module or the second run that has module `m` of the project's plan; or NULL. */
static struct summary_module *find_module(const struct summary *self,
                                          const struct summary_project *project, uint32_t m)
{
    struct summary_module *all = self->modules + project->first_module;
    struct summary_module *found = bsearch(&m, all, project->module_count, sizeof *all, by_part);
    for (size_t i = 0; !found && i < project->module_count; i++)
        if (all[i].second && all[i].second->m == m)
            found = &self->seconds[all[i].second - self->seconds];
    return found;
}

static void fill_running(struct summary *self, const struct doc *doc,
                         const struct summary_live *live)
{
    for (size_t i = 0; i < live->running_count; i++) {
        const struct summary_running *run = &live->running[i];
        if (run->p >= self->project_count)
            continue;
        struct summary_module *module = find_module(self, &self->projects[run->p], run->m);
        if (!module || module->phase == SUMMARY_FINISHED || doc_counted(doc, run->p, run->m))
            continue;
        add_progress(module, &run->tally,
                     live->now_ms > run->start_ms ? live->now_ms - run->start_ms : 0, run->addr,
                     run->n);
        if (!doc_has_given_tests(doc->req))
            module->repeats |= run->repeats;
    }
}

/* ---- projects -------------------------------------------------------------------------------- */

static void add_fault(struct summary_project *self, const struct doc_fault *fault)
{
    if (!fault->text || self->fault_count == SUMMARY_FAULTS_MAX)
        return;
    size_t len = strcspn(fault->text, "\n");
    for (size_t i = 0; i < self->fault_count; i++)
        if (strcspn(self->faults[i]->text, "\n") == len &&
            strncmp(self->faults[i]->text, fault->text, len) == 0)
            return;
    self->faults[self->fault_count++] = fault;
}

void summary_count_module(struct summary_project *self, struct summary_module *module,
                          uint32_t scale)
{
    module->marks = summary_marks_of(&module->tally, scale);
    self->ms += module->ms;
    self->executed += module->phase == SUMMARY_FINISHED;
    self->executing += module->phase == SUMMARY_EXECUTING;
    self->pending += module->phase == SUMMARY_PENDING;
    if (module->phase != SUMMARY_FINISHED)
        return;
    summary_add_tally(&self->tally, &module->tally);
    if (module->rec) {
        add_fault(self, &module->rec->fault);
        self->repeated = module->rec->repeated ? module->rec->repeated : self->repeated;
        self->skipped_modules += module->rec->skips_itself;
        self->only_alone += module->rec->only_alone;
        self->only_together += module->rec->only_together;
        self->coverage = module->rec->coverage ? module->rec->coverage : self->coverage;
    }
    if (module->blame == BLAME_CLUSTER)
        self->has_nota = false;
    if (summary_gravity(module->outcome) > summary_gravity(self->outcome)) {
        self->outcome = module->outcome;
        self->blame = module->blame;
    }
}

static bool awaits_second(const struct summary *self, const struct summary_project *project)
{
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *second = self->modules[project->first_module + i].second;
        if (second && second->phase != SUMMARY_FINISHED)
            return true;
    }
    return false;
}

static void end_project(struct summary_project *self, const struct doc *doc,
                        const struct doc_project *project, const struct doc_plan *plan,
                        bool is_waiting)
{
    self->phase = SUMMARY_FINISHED;
    if (plan && plan->setup.outcome != OUTCOME_NONE) {
        self->outcome = plan->setup.outcome;
        self->blame = plan->setup.blame;
        self->has_nota = self->has_nota && self->blame != BLAME_CLUSTER;
    } else if (project->failure) {
        self->outcome = OUTCOME_ERROR;
        self->blame = project->is_clusters ? BLAME_CLUSTER : BLAME_PROJECT;
        self->has_nota = self->has_nota && !project->is_clusters;
        self->message = project->failure;
    } else if (plan && plan->module_count == 0) {
        self->outcome = OUTCOME_NO_TESTS;
    } else if (!plan && doc->seal) {
        self->outcome = OUTCOME_CANCELLED;
    } else if (!plan || is_waiting || self->executing + self->pending > 0) {
        self->phase = self->executing + self->executed > 0 ? SUMMARY_EXECUTING : SUMMARY_PENDING;
        self->outcome = OUTCOME_NONE;
        self->blame = BLAME_NONE;
    }
    if (!self->has_nota)
        self->blame = BLAME_CLUSTER;
}

/* A refused token says nothing about the project, and a test that skips itself without the files of
 * a submodule might fail with them. */
static void check_lacks(struct summary_project *self, struct doc_lacks lacks, bool is_strict)
{
    if (self->phase != SUMMARY_FINISHED || !self->has_nota)
        return;
    self->needs_submodule = lacks.submodule && is_strict && self->tally.skipped > 0;
    if (self->needs_submodule)
        self->message = "no mark: a submodule is missing and tests were skipped; upload a clone "
                        "with its submodules";
    self->is_ungraded = lacks.access || lacks.room || self->needs_submodule;
    self->has_nota = !self->is_ungraded;
}

/* A limit other than the sandbox's says nothing about the project either. */
static void check_limits(struct summary_project *self, const struct summary_module *modules,
                         const struct doc_plan *plan)
{
    const char *limit = plan && plan->is_over_limit ? plan->setup.message : NULL;
    for (size_t i = 0; !limit && i < self->module_count; i++)
        limit = modules[i].rec && modules[i].rec->is_over_limit ? modules[i].rec->message : NULL;
    if (!limit || !self->has_nota)
        return;
    self->message = limit;
    self->is_over_limit = true;
    self->is_ungraded = true;
    self->has_nota = false;
}

static bool is_unsupported(const char *codes)
{
    owned_mem char *found = message_find(MESSAGE_UNSUPPORTED, codes, NULL);
    return found != NULL;
}

static bool has_note(const struct summary_project *self, enum message message)
{
    for (size_t i = 0; i < self->note_codes.count; i++)
        if (message_identify(self->note_codes.items[i], NULL) == message)
            return true;
    return false;
}

/* Nor does a package that the mesh cannot install, if no test passes without it, or if its whole
 * list was dropped. */
static void check_unsupported(struct summary_project *self, const struct summary_module *modules)
{
    if (self->phase != SUMMARY_FINISHED || !self->has_nota ||
        (self->tally.passed > 0 && !has_note(self, MESSAGE_DROPPED_LIST)))
        return;
    const char *why = has_note(self, MESSAGE_UNSUPPORTED) ? self->message : NULL;
    for (size_t i = 0; !why && i < self->module_count; i++)
        if (modules[i].rec && is_unsupported(modules[i].rec->codes))
            why = "the tests import something that the mesh cannot install";
    if (!why)
        return;
    self->message = why;
    self->is_unsupported = self->is_ungraded = true;
    self->has_nota = false;
}

/* A test may have been skipped for want of a part that was left out. */
static void check_repair(struct summary_project *self, const struct doc_plan *plan)
{
    if (plan && self->phase == SUMMARY_FINISHED && self->has_nota &&
        plan->setup.outcome == OUTCOME_NONE &&
        (plan->repair.kind != REPAIR_LEFT_OUT || self->tally.skipped > 0))
        self->repair = plan->repair;
}

static void check_unmarked(struct summary_project *self, const struct doc_grading *grading)
{
    bool awaits_tests = self->standing.awaits_tests || (grading && grading->is_unmarked);
    if (self->phase != SUMMARY_FINISHED || !self->has_nota || !awaits_tests)
        return;
    self->message = "no mark yet: the staff must send the assignment's tests again";
    self->is_ungraded = true;
    self->has_nota = false;
}

static void fill_project(struct summary *self, const struct doc *doc, uint32_t p)
{
    struct summary_project *project = &self->projects[p];
    struct doc_project from;
    const struct doc_plan *plan = doc_plan(doc, p);
    doc_project(doc, p, &from);
    project->p = p;
    project->name = from.name;
    project->student = from.student;
    project->standing = from.standing;
    project->source = from.source;
    if (!doc->req->hand_in.assignment && (from.failure || doc_hash_is_set(&from.tree)))
        project->files_id = hash_short(&from.tree) % ID_EVAL_MAX + 1;
    project->has_nota = true;
    if (plan) {
        project->requirements = plan->requirements;
        project->python = plan->python;
        project->recipe = plan->recipe.line;
        project->compared = plan->recipe.compared;
        project->ini = doc_hash_is_set(&plan->recipe.ini) ? &plan->recipe.ini : NULL;
        project->notes = plan->notes;
        project->note_count = plan->note_count;
        project->note_codes = plan->note_codes;
        project->unset = plan->recipe.unset;
        project->message = plan->setup.message;
        add_fault(project, &plan->fault);
        project->log = doc_hash_is_set(&plan->setup.log) ? &plan->setup.log : NULL;
    }
    for (size_t i = 0; i < project->module_count; i++)
        summary_count_module(project, &self->modules[project->first_module + i], self->scale);
    end_project(project, doc, &from, plan, awaits_second(self, project));
    if (plan && !project->has_nota && !project->message)
        project->message = plan->lacks_tools;
    check_lacks(project, from.lacks, doc->req->options.has_strict_verdicts);
    check_limits(project, &self->modules[project->first_module], plan);
    check_unsupported(project, &self->modules[project->first_module]);
    if (p < self->project_count)
        check_unmarked(project, self->grading);
    check_repair(project, plan);
    as_of_fill(project, &self->modules[project->first_module], doc);
    project->caveat_count = caveats_count(self, project);
    project->marks = summary_marks_of(&project->tally, self->scale);
    project->tests_passed = summary_good(&project->tally);
    project->tests_total = project->tests_passed + summary_bad(&project->tally);
}

/* ---- the whole ------------------------------------------------------------------------------- */

/* The mark of an attempt does not depend on the classmates that are shown beside it. */
static void take_standings(struct summary *self)
{
    for (size_t p = 0; p < self->project_count; p++) {
        struct summary_project *project = &self->projects[p];
        project->is_provisional =
            project->standing.is_set ? project->standing.is_provisional : self->degraded;
        if (!project->standing.is_set)
            continue;
        project->has_nota = project->has_nota && project->standing.has_nota;
        project->marks.nota_e5 = project->standing.nota_e5;
    }
}

static void fill_whole(struct summary *self)
{
    uint64_t notas = 0, marked = 0;
    for (size_t p = 0; p < self->project_count; p++) {
        const struct summary_project *project = &self->projects[p];
        summary_add_tally(&self->tally, &project->tally);
        self->executed += project->executed;
        self->executing += project->executing;
        self->pending += project->pending;
        self->caveat_count += project->caveat_count;
        if (project->has_nota) {
            notas += project->marks.nota_e5;
            marked++;
        } else if (project->blame == BLAME_CLUSTER) {
            self->incomplete = true;
        }
    }
    self->marks = summary_marks_of(&self->tally, self->scale);
    self->has_mean_nota = marked > 0;
    self->mean_nota_e5 = marked > 0 ? (uint32_t)divided_half_up(notas, marked) : 0;
}

static bool was_planned(const struct doc *doc, uint32_t p)
{
    struct doc_project project;
    doc_project(doc, p, &project);
    const struct doc_plan *plan = project.failure ? NULL : doc_plan(doc, p);
    return plan && (plan->module_count > 0 || plan->setup.outcome == OUTCOME_NONE ||
                    plan->setup.outcome == OUTCOME_SETUP_FAILED);
}

/* The modules then run, or wait for a slot. */
static bool is_prepared(const struct doc *doc)
{
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        struct doc_project project;
        doc_project(doc, p, &project);
        if (!project.failure && !doc_plan(doc, p))
            return false;
    }
    return true;
}

enum summary_status summary_status_of(const struct doc *doc)
{
    if (!doc_is_final(doc)) {
        if (doc->res_count > 0 || doc->seal)
            return SUMMARY_RUNNING;
        for (uint32_t p = 0; p < doc->plan_room; p++)
            if (doc->plans[p])
                return doc->req && is_prepared(doc) ? SUMMARY_RUNNING : SUMMARY_PREPARING;
        for (uint32_t p = 0; doc->req && p < doc->req->project_count; p++)
            if (doc_is_uncloned(doc, p))
                return SUMMARY_PREPARING;
        return SUMMARY_SUBMITTED;
    }
    if (doc_is_gone(doc) || doc->seal->cancelled)
        return SUMMARY_CANCELLED;
    for (uint32_t p = 0; doc->req && p < doc->req->project_count; p++)
        if (was_planned(doc, p))
            return SUMMARY_DONE;
    return SUMMARY_FAILED;
}

/* What runs now is in no document. */
static enum summary_status status_of(const struct summary *self, const struct doc *doc,
                                     const struct summary_live *live)
{
    enum summary_status status = summary_status_of(doc);
    if (status < SUMMARY_RUNNING && self->executing > 0)
        return SUMMARY_RUNNING;
    if (status < SUMMARY_PREPARING && live && live->preparing)
        return SUMMARY_PREPARING;
    return status;
}

static uint64_t end_of(const struct summary *self, const struct doc *doc,
                       const struct summary_live *live)
{
    if (doc->seal)
        return doc->seal->at_ms;
    if (live)
        return live->now_ms;
    uint64_t end = 0;
    for (size_t i = 0; i < self->module_count; i++) {
        const struct doc_rec *rec = self->modules[i].rec;
        if (rec && rec->start_ms + rec->ms > end)
            end = rec->start_ms + rec->ms;
    }
    return end;
}

/* Counts the tests without a result, which `pytest --mesh` runs on the caller's machine. The
 * count is 0 if results may be missing for another reason, such as --maxfail in one process. */
static uint64_t count_elsewhere(const struct summary *self, const struct doc_req *req,
                                const struct summary_project *project)
{
    if (self->status != SUMMARY_DONE || !req || project->fault_count > 0 ||
        project->outcome == OUTCOME_SETUP_FAILED)
        return 0;
    const struct doc_options *options = &req->options;
    const struct summary_tally *tally = &project->tally;
    uint64_t bad = tally->failed + tally->errors;
    uint64_t results = summary_good(tally) + bad + tally->skipped + tally->xfailed;
    bool may_be_partial = options->path_count > 0 || (options->is_undivided && bad > 0);
    return may_be_partial || results > options->collected ? 0 : options->collected - results;
}

void summary_init(struct summary *out, const struct doc *doc, const struct summary_live *live)
{
    *out = (struct summary){
        .id = doc->id, .name = "", .degraded = doc_is_provisional(doc), .scale = DOC_SCALE_DEFAULT};
    if (doc->req) {
        out->scale = doc_scale(doc->req->grading);
        out->grading = doc->req->grading;
        out->name = doc->req->name;
        out->by = doc->req->by;
        out->user = doc->req->user;
        out->rerun_of = doc->req->rerun_of;
        out->created_ms = doc->req->created_ms;
        out->hand_in = doc->req->hand_in;
        out->project_count = doc_student_count(doc->req);
        out->control_count = doc->req->project_count - out->project_count;
        if (out->project_count == 1 && doc_is_repository(&doc->req->projects[0]))
            out->repository = doc->req->projects[0].name;
    }
    out->projects = mem_new_array(count_with_controls(out) + 1, sizeof *out->projects);
    out->knows_caveats = rules_apply(doc->req, RULE_CAVEATS) && !doc_has_given_tests(doc->req);
    fill_modules(out, doc);
    if (live)
        fill_running(out, doc, live);
    for (uint32_t p = 0; p < count_with_controls(out); p++)
        fill_project(out, doc, p);
    if (out->grading) {
        owned_weights weights;
        weights_init(&weights, out);
        marks_weigh(out, &weights);
        doubts_find(out, doc, &weights);
    }
    doubts_find_disturbed(out);
    doubts_find_disclaimers(out, doc);
    take_standings(out);
    fill_whole(out);
    out->status = status_of(out, doc, live);
    uint64_t end = end_of(out, doc, live);
    for (size_t p = 0; p < out->project_count; p++)
        out->projects[p].elsewhere = count_elsewhere(out, doc->req, &out->projects[p]);
    out->eval_ms = end > out->created_ms ? end - out->created_ms : 0;
}

void summary_fini(struct summary *self)
{
    free(self->projects);
    for (size_t i = 0; i < self->module_count + self->control_module_count; i++)
        free(self->modules[i].joined);
    free(self->modules);
    for (size_t i = 0; i < self->second_count; i++)
        free(self->seconds[i].joined);
    free(self->seconds);
    free(self->late);
    for (size_t i = 0; i < self->warning_count; i++) {
        free(self->warnings[i].path);
        free(self->warnings[i].why);
        free(self->warnings[i].brief);
        opt_list_fini(&self->warnings[i].tests);
    }
    free(self->warnings);
    free(self->widened);
    *self = (struct summary){0};
}

const struct summary_project *summary_control(const struct summary *self, enum doc_control which)
{
    return which < self->control_count ? &self->projects[self->project_count + which] : NULL;
}

bool summary_has_run(const struct summary *self, const struct summary_project *project)
{
    size_t results = 0;
    for (size_t i = 0; project && i < project->module_count; i++) {
        const struct summary_module *module = &self->modules[project->first_module + i];
        if (module->is_given && !summary_has_given_result(module))
            return false;
        results += module->is_given;
    }
    return results > 0;
}

bool summary_has_full_marks(const struct summary_project *project)
{
    return project->marks.nota_e5 >= project->marks.scale * 100000;
}

bool summary_has_given_result(const struct summary_module *module)
{
    return module->is_given && module->rec && module->blame != BLAME_CLUSTER;
}
