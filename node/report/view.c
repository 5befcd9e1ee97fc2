/* view: view_init() computes the `full` summary, and applies deductions and adjusted marks. The
 * viewer's `summary` begins as a shallow copy, whose arrays are copied only if something must be
 * concealed. Both keep the same order, so an index leads from a shown module to the real one.
 *
 * The hide_*() functions remove names and texts that could reveal hidden tests. For AUDIENCE_EARLY,
 * the mask_*() functions also remove their results. A "second run" repeats a visible module without
 * the hidden tests, so that its texts are safe to show. */
#include "node/report/view.h"

#include "node/doc/arena.h"
#include "node/marks/case_credit.h"
#include "node/marks/cells.h"
#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/marks/second_run.h"
#include "node/score/disclaimers.h"
#include "node/score/doubts.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define NAME_BYTES 40

static const struct summary_module *full_module(const struct view *self,
                                                const struct summary_module *module)
{
    size_t at = (size_t)(module - self->summary.modules);
    assert(at < self->summary.module_count + self->summary.control_module_count);
    return &self->full.modules[at];
}

/* ---- the summary ----------------------------------------------------------------------------- */

static void *copy_array(struct view *self, const void *from, size_t count, size_t size)
{
    self->arena = self->arena ? self->arena : arena_new(4096);
    void *to = arena_take(self->arena, (count + 1) * size);
    return count > 0 ? memcpy(to, from, count * size) : to;
}

/* Recomputes a project's totals after its modules have changed. A failure of the whole project,
 * such as a failed setup, is preserved. */
static void recount_project(struct summary *summary, struct summary_project *project)
{
    struct summary_project sum = {0};
    for (size_t m = 0; m < project->module_count; m++)
        summary_count_module(&sum, &summary->modules[project->first_module + m], summary->scale);
    if (project->phase == SUMMARY_FINISHED && project->module_count > 0 &&
        project->outcome != OUTCOME_SETUP_FAILED) {
        project->outcome = sum.outcome;
        project->blame = project->blame == BLAME_CLUSTER ? BLAME_CLUSTER : sum.blame;
    }
    project->tally = sum.tally;
    project->ms = sum.ms;
    project->only_alone = sum.only_alone;
    project->only_together = sum.only_together;
}

static void recount_whole(struct summary *summary)
{
    summary->tally = (struct summary_tally){0};
    for (size_t p = 0; p < summary->project_count; p++)
        summary_add_tally(&summary->tally, &summary->projects[p].tally);
    summary->marks = summary_marks_of(&summary->tally, summary->scale);
}

/* Shows each module's second run in its place, without changing the mark. The two are swapped, so
 * that `summary` still owns both. */
static void take_second_runs(struct summary *summary, struct summary_project *project)
{
    bool has_any = false;
    for (size_t m = project->first_module; m < project->first_module + project->module_count; m++) {
        const struct summary_module counted = summary->modules[m];
        if (!counted.second)
            continue;
        summary->modules[m] = *counted.second;
        summary->seconds[counted.second - summary->seconds] = counted;
        has_any = true;
    }
    if (!has_any)
        return;
    uint64_t before = summary_good(&project->tally);
    recount_project(summary, project);
    uint64_t passed = project->tests_passed + summary_good(&project->tally);
    passed = passed > before ? passed - before : 0;
    project->tests_passed = passed < project->tests_total ? passed : project->tests_total;
}

/* Replaces a module's message with that of its second run. For a module without a list of tests,
 * the message takes the place of their texts, so it needs the same protection. */
static void replace_message(struct view *self, struct summary_module *module)
{
    if (!module->rec || !module->rec->message || !view_replaces_texts(self, module))
        return;
    const struct doc_rec *second = module->second ? module->second->rec : NULL;
    struct doc_rec *rec = copy_array(self, module->rec, 1, sizeof *rec);
    rec->message = second && second->message && second->outcome == rec->outcome
                       ? second->message
                       : SECOND_RUN_NO_MESSAGE;
    module->rec = rec;
}

/* Selects the runs and messages that the recipient may see. This changes `full` itself, so that a
 * test's points come from the same run as its outcome. */
static void choose_runs(struct view *self)
{
    struct summary *full = &self->full;
    if (self->recipient == AUDIENCE_STUDENT || self->recipient == AUDIENCE_EARLY) {
        for (size_t p = 0; p < full->project_count; p++)
            take_second_runs(full, &full->projects[p]);
        recount_whole(full);
    }
    for (size_t m = 0; m < full->module_count; m++)
        replace_message(self, &full->modules[m]);
}

/* Removes the texts of a module with hidden tests, and its path if that is secret too. `nameless`
 * numbers the placeholder names within a project, because they become JSON keys. */
static void hide_module(struct view *self, struct summary_module *module, unsigned *nameless)
{
    if (!visibility_hides_in(self->full.grading, self->audience, module))
        return;
    if (visibility_of(self->full.grading, self->audience, module->path, NULL, VISIBILITY_ALL) ==
        VISIBILITY_COUNT) {
        char *name = arena_take(self->arena, NAME_BYTES);
        snprintf(name, NAME_BYTES, "hidden tests %u", ++*nameless);
        module->path = name;
    }
    if (!module->rec)
        return;
    struct doc_rec *rec = arena_take(self->arena, sizeof *rec);
    *rec = (struct doc_rec){.dig = module->rec->dig,
                            .node = module->rec->node,
                            .tally = module->rec->tally,
                            .cases = module->rec->cases,
                            .tier = module->rec->tier,
                            .exit_code = module->rec->exit_code,
                            .limit = module->rec->limit,
                            .python = module->rec->python};
    const struct summary_module *second = view_output(self, module);
    if (second && second->rec) {
        rec->message = module->rec->message; /* replace_message() has chosen it */
        rec->notes = second->rec->notes;
        rec->skips = second->rec->skips;
    }
    module->rec = rec;
}

static void hide_project(struct view *self, struct summary_project *project)
{
    const char **notes = arena_take(self->arena, (project->note_count + 1) * sizeof *notes);
    const char **codes = arena_take(self->arena, (project->note_count + 1) * sizeof *codes);
    size_t kept = 0;
    for (size_t i = 0; i < project->note_count; i++) {
        if (visibility_names_hidden(self->full.grading, self->audience, project->notes[i]))
            continue;
        codes[kept] = i < project->note_codes.count ? project->note_codes.items[i] : "";
        notes[kept++] = project->notes[i];
    }
    project->notes = notes;
    project->note_count = kept;
    project->note_codes = (struct doc_words){codes, project->note_codes.count > 0 ? kept : 0};
    project->message = visibility_message(self->full.grading, self->audience, project);
    project->repeated = NULL;
    project->log = NULL;
    project->ini = NULL;
    project->fault_count = 0;
    unsigned nameless = 0;
    for (size_t m = 0; m < project->module_count; m++)
        hide_module(self, &self->summary.modules[project->first_module + m], &nameless);
}

/* Clears a module's outcome and counts. Its result records stay only so that the lists with its
 * visible tests can be found. */
static void mask_module(struct summary_module *module, uint32_t scale)
{
    *module = (struct summary_module){.p = module->p,
                                      .m = module->m,
                                      .path = module->path,
                                      .phase = module->phase,
                                      .blame = module->blame == BLAME_CLUSTER ? BLAME_CLUSTER
                                                                              : BLAME_NONE,
                                      .marks.scale = scale,
                                      .rec = module->rec,
                                      .is_given = module->is_given,
                                      .is_masked = true,
                                      .saw_hidden = module->saw_hidden,
                                      .parts = module->parts,
                                      .joined = module->joined};
}

static void mask_project(struct view *self, struct summary_project *project)
{
    struct summary *shown = &self->summary;
    for (size_t m = project->first_module; m < project->first_module + project->module_count; m++)
        if (visibility_hides_in(self->full.grading, self->audience, &self->full.modules[m]))
            mask_module(&shown->modules[m], shown->scale);
    recount_project(shown, project);
    project->marks = summary_marks_of(&project->tally, shown->scale);
    project->coverage = 0;
    project->failed_skips = 0;
    project->has_nota = false;
    project->adjustment = NULL;
    project->criteria = NULL;
    project->standing.deducted_e5 = project->standing.deduction_e5 = 0;
}

static void mask_results(struct view *self)
{
    struct summary *shown = &self->summary;
    for (size_t p = 0; p < shown->project_count; p++)
        mask_project(self, &shown->projects[p]);
    recount_whole(shown);
    shown->has_mean_nota = false;
}

/* Returns whether anything may have to be concealed. A running module can still turn out to have
 * hidden tests, which its progress already counts. */
static bool may_hide(const struct summary *summary, enum audience audience)
{
    for (size_t i = 0; audience == AUDIENCE_EARLY && i < summary->module_count; i++)
        if (visibility_hides_in(summary->grading, audience, &summary->modules[i]))
            return true;
    return visibility_hides_any(summary, audience);
}

/* Gives a student's attempt at an assignment the mark that it has in the class, for example after a
 * deduction for lateness. */
static void apply_attempt_standing(struct summary *summary, struct gaps_attempt attempt)
{
    struct summary_project *project = &summary->projects[0];
    if (attempt.is_withheld)
        doubts_withhold_attempt(summary);
    uint32_t most_e5 = mark_has_nota(project) ? project->marks.nota_e5 : 0;
    uint32_t deducted_e5 = attempt.deduction_e5 < most_e5 ? attempt.deduction_e5 : most_e5;
    project->standing = (struct doc_standing){.is_pending = attempt.is_pending,
                                              .counting = attempt.counting,
                                              .deducted_e5 = deducted_e5,
                                              .deduction_e5 = attempt.deduction_e5,
                                              .late_days = attempt.late_days};
    project->is_tests_only = attempt.review == GAPS_TESTS_ONLY;
    project->marks.nota_e5 -= deducted_e5;
    summary->mean_nota_e5 -= deducted_e5;
}

void view_init(struct view *out, const struct doc *doc, const struct doc *review,
               const struct summary_live *live, struct gaps gaps, enum audience audience)
{
    struct summary *shown = &out->summary;
    *out = (struct view){.doc = doc,
                         .gaps = gaps,
                         .is_student = audience != AUDIENCE_STAFF,
                         .audience = audience,
                         .recipient = audience};
    summary_init(&out->full, doc, live);
    if (out->full.hand_in.student && out->full.project_count == 1)
        apply_attempt_standing(&out->full, gaps.attempt);
    review_apply(&out->review, review, &out->full);
    choose_runs(out);
    *shown = out->full;
    if (!out->is_student)
        return;
    shown->control_count = shown->control_module_count = 0;
    /* Students get only the disclaimers among the warnings, since other warnings may name hidden
     * tests. */
    shown->warnings = disclaimers_find(&out->full, &shown->warning_count);
    shown->late_count = 0;
    shown->withheld = shown->withheld ? RESULT_WITHHELD : NULL;
    shown->grading = NULL;
    if (!may_hide(&out->full, audience))
        return;
    shown->projects =
        copy_array(out, shown->projects, shown->project_count, sizeof *shown->projects);
    shown->modules = copy_array(out, shown->modules, shown->module_count, sizeof *shown->modules);
    for (size_t p = 0; p < shown->project_count; p++)
        hide_project(out, &shown->projects[p]);
    if (audience == AUDIENCE_EARLY)
        mask_results(out);
}

void view_init_export(struct view *out, const struct doc *doc, const struct doc *review,
                      struct gaps gaps, enum audience recipient)
{
    view_init(out, doc, review, NULL, gaps, AUDIENCE_STAFF);
    out->recipient = recipient;
    choose_runs(out);
    out->summary = out->full;
}

void view_fini(struct view *self)
{
    if (self->has_scores)
        scores_fini(&self->scores);
    if (self->arena)
        arena_free(self->arena);
    summary_fini(&self->full);
    review_fini(&self->review);
    *self = (struct view){0};
}

static const struct scores *get_scores(struct view *self)
{
    if (!self->has_scores)
        scores_init(&self->scores, &self->full, self->full.grading);
    self->has_scores = true;
    return &self->scores;
}

const struct scores *view_scores(struct view *self)
{
    assert(!self->is_student);
    return get_scores(self);
}

/* ---- modules and tests ----------------------------------------------------------------------- */

const struct summary_module *view_output(const struct view *self,
                                         const struct summary_module *module)
{
    const struct summary_module *full = full_module(self, module);
    const struct summary_module *run = self->is_student && full->second ? full->second : full;
    return visibility_hides_in(self->full.grading, self->audience, run) ? NULL : run;
}

bool view_replaces_texts(const struct view *self, const struct summary_module *module)
{
    return visibility_replaces_texts(self->full.grading, self->recipient, module);
}

const char *view_module_name(const struct view *self, const struct summary_module *module)
{
    return module->path == full_module(self, module)->path ? module->path : "";
}

const struct hash *view_tests_blob(const struct summary_module *module)
{
    return module->rec && doc_hash_is_set(&module->rec->cases) ? &module->rec->cases : NULL;
}

static json_t *record_of_module(const struct view *self, const struct summary_module *module)
{
    const char *message = module->rec && module->rec->message
                              ? module->rec->message
                              : self->summary.projects[module->p].message;
    return json_pack("{s:s, s:s, s:f, s:s?}", "test", full_module(self, module)->path, "outcome",
                     "error", "time", (double)module->ms / 1e3, "message", message);
}

struct view_test view_test(struct view *self, const struct summary_module *module,
                           json_t *record_owned)
{
    const struct summary_module *full = full_module(self, module);
    owned_json *record = record_owned ? record_owned : record_of_module(self, module);
    const char *name = json_in_str(record, "test", full->path);
    const char *id = record_owned ? visibility_id_of(record, full->path) : NULL;
    const struct credit credit = case_credit_read(record);
    enum visibility visibility =
        visibility_of(self->full.grading, self->audience, full->path, id, credit.visibility);
    if (module->is_masked && (visibility != VISIBILITY_ALL || strcmp(name, full->path) == 0))
        return (struct view_test){0};
    char letter = cell_letter(json_in_str(record, "outcome", ""));
    struct view_test test = {.record = visibility_record(record, visibility),
                             .is_nameless = visibility == VISIBILITY_COUNT,
                             .lacks_details = visibility != VISIBILITY_ALL,
                             .counts_as_failed =
                                 cell_is_skip(letter) &&
                                 result_is_lost_skip(get_scores(self), full, name, &credit, letter),
                             .has_score = doc_has_format(self->full.grading) &&
                                          !(self->is_student && self->full.withheld)};
    if (test.has_score && self->full.projects[full->p].whole > 0)
        test.score = scores_of(get_scores(self), full, name, &credit, letter);
    if ((cell_is_bad(letter) || test.counts_as_failed || credit.earned > credit.points) &&
        mark_has_nota(&self->summary.projects[full->p])) {
        struct score score = scores_of(get_scores(self), full, name, &credit, letter);
        test.cost_e5 = scores_to_mark(get_scores(self), full, score.points - score.earned);
    }
    test.is_hidden =
        !self->is_student && visibility_of(self->full.grading, AUDIENCE_STUDENT, full->path, id,
                                           credit.visibility) != VISIBILITY_ALL;
    return test;
}

bool view_place(const struct view *self, const struct summary_module *module,
                const struct view_test *test, struct explain_place *out)
{
    const struct summary_module *full = full_module(self, module);
    return explain_place(json_in_str(test->record, "longrepr", ""),
                         full->is_given ? visibility_plain_id(full->path) : "", self->full.grading,
                         out);
}
