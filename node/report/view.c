#include "node/report/view.h"

#include "node/doc/arena.h"
#include "node/marks/cells.h"
#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/marks/told.h"
#include "node/score/no_sandbox.h"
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

static void *copy(struct view *self, const void *from, size_t count, size_t size)
{
    void *to = arena_take(self->arena, (count + 1) * size);
    return count > 0 ? memcpy(to, from, count * size) : to;
}

/* `nameless` counts the project's modules without a name: the keys of a document must differ. */
static void hide_module(struct view *self, struct summary_module *module, unsigned *nameless)
{
    if (!sight_hides_in(self->full.grading, self->audience, module))
        return;
    if (sight_of(self->full.grading, self->audience, module->path, module->path, VISIBILITY_ALL) ==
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
    module->rec = rec;
}

static void hide_project(struct view *self, struct summary_project *project)
{
    const char **notes = arena_take(self->arena, (project->note_count + 1) * sizeof *notes);
    size_t kept = 0;
    for (size_t i = 0; i < project->note_count; i++)
        if (!sight_names_hidden(self->full.grading, self->audience, project->notes[i]))
            notes[kept++] = project->notes[i];
    project->notes = notes;
    project->note_count = kept;
    project->message = sight_message(self->full.grading, self->audience, project);
    project->repeated = NULL;
    project->log = NULL;
    project->ini = NULL;
    project->fault_count = 0;
    unsigned nameless = 0;
    for (size_t m = 0; m < project->module_count; m++)
        hide_module(self, &self->summary.modules[project->first_module + m], &nameless);
}

/* The records stay only to say where the visible tests are. */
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
                                      .parts = module->parts,
                                      .joined = module->joined};
}

/* Adds the project up again from its other modules. A failure of the whole project stays. */
static void mask_project(struct view *self, struct summary_project *project)
{
    struct summary *shown = &self->summary;
    struct summary_project open = {0};
    for (size_t m = project->first_module; m < project->first_module + project->module_count; m++) {
        if (sight_hides_in(self->full.grading, self->audience, &self->full.modules[m]))
            mask_module(&shown->modules[m], shown->scale);
        summary_count_module(&open, &shown->modules[m], shown->scale);
    }
    if (project->phase == SUMMARY_FINISHED && project->module_count > 0 &&
        project->outcome != OUTCOME_SETUP_FAILED) {
        project->outcome = open.outcome;
        project->blame = project->blame == BLAME_CLUSTER ? BLAME_CLUSTER : open.blame;
    }
    project->tally = open.tally;
    project->marks = summary_marks_of(&open.tally, shown->scale);
    project->ms = open.ms;
    project->only_alone = open.only_alone;
    project->only_together = open.only_together;
    project->coverage = 0;
    project->failed_skips = 0;
    project->has_nota = false;
    project->adjustment = NULL;
    summary_add_tally(&shown->tally, &open.tally);
}

static void mask_results(struct view *self)
{
    struct summary *shown = &self->summary;
    shown->tally = (struct summary_tally){0};
    for (size_t p = 0; p < shown->project_count; p++)
        mask_project(self, &shown->projects[p]);
    shown->marks = summary_marks_of(&shown->tally, shown->scale);
    shown->has_mean_nota = false;
}

/* A module that runs may yet be told to hide its tests, and its progress counts them already. */
static bool may_hide(const struct summary *summary, enum audience audience)
{
    for (size_t i = 0; audience == AUDIENCE_EARLY && i < summary->module_count; i++)
        if (sight_hides_in(summary->grading, audience, &summary->modules[i]))
            return true;
    return sight_hides_any(summary, audience);
}

void view_init(struct view *out, const struct doc *doc, const struct doc *review,
               const struct summary_live *live, struct gaps gaps, enum audience audience)
{
    struct summary *shown = &out->summary;
    *out = (struct view){
        .doc = doc, .gaps = gaps, .is_student = audience != AUDIENCE_STAFF, .audience = audience};
    summary_init(&out->full, doc, live);
    review_apply(&out->review, review, &out->full);
    *shown = out->full;
    if (!out->is_student)
        return;
    shown->control_count = shown->control_module_count = 0;
    shown->warnings = no_sandbox_find(&out->full); /* the others may name hidden tests */
    shown->warning_count = shown->warnings != NULL;
    shown->late_count = 0;
    shown->withheld = shown->withheld ? RESULT_WITHHELD : NULL;
    shown->grading = NULL;
    if (!may_hide(&out->full, audience))
        return;
    out->arena = arena_new(4096);
    shown->projects = copy(out, shown->projects, shown->project_count, sizeof *shown->projects);
    shown->modules = copy(out, shown->modules, shown->module_count, sizeof *shown->modules);
    for (size_t p = 0; p < shown->project_count; p++)
        hide_project(out, &shown->projects[p]);
    if (audience == AUDIENCE_EARLY)
        mask_results(out);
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

static const struct scores *scores(struct view *self)
{
    if (!self->has_scores)
        scores_init(&self->scores, &self->full, self->full.grading);
    self->has_scores = true;
    return &self->scores;
}

const struct scores *view_scores(struct view *self)
{
    assert(!self->is_student);
    return scores(self);
}

/* ---- modules and tests ----------------------------------------------------------------------- */

bool view_shows_output(const struct view *self, const struct summary_module *module)
{
    return !sight_hides_in(self->full.grading, self->audience, full_module(self, module));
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
    const struct credit told = told_credit(record);
    enum visibility visibility =
        sight_of(self->full.grading, self->audience, full->path, name, told.visibility);
    if (module->is_masked && (visibility != VISIBILITY_ALL || strcmp(name, full->path) == 0))
        return (struct view_test){0};
    char letter = cell_letter(json_in_str(record, "outcome", ""));
    struct view_test test = {.record = sight_record(record, visibility),
                             .is_nameless = visibility == VISIBILITY_COUNT,
                             .counts_as_failed =
                                 cell_is_skip(letter) &&
                                 result_is_lost_skip(scores(self), full, name, &told, letter),
                             .has_score = doc_has_format(self->full.grading) &&
                                          !(self->is_student && self->full.withheld)};
    if (test.has_score && self->full.projects[full->p].whole > 0)
        test.score = scores_of(scores(self), full, name, &told, letter);
    if ((cell_is_bad(letter) || test.counts_as_failed || told.earned > told.points) &&
        mark_has_nota(&self->summary.projects[full->p])) {
        struct score score = scores_of(scores(self), full, name, &told, letter);
        test.cost_e5 = scores_to_mark(scores(self), full, score.points - score.earned);
    }
    test.is_hidden = !self->is_student && sight_of(self->full.grading, AUDIENCE_STUDENT, full->path,
                                                   name, told.visibility) != VISIBILITY_ALL;
    return test;
}

bool view_place(const struct view *self, const struct summary_module *module,
                const struct view_test *test, struct explain_place *out)
{
    const struct summary_module *full = full_module(self, module);
    return explain_place(json_in_str(test->record, "longrepr", ""),
                         full->is_given ? sight_plain_id(full->path) : "", self->full.grading, out);
}
