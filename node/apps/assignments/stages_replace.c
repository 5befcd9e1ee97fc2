/* The submission stages for tests that replace those of an assignment. They find the "check", the
 * evaluation that holds the previous tests, and take over its solution and its versions of
 * packages. The rest is in node/submit/stages_inherit.c. */
#include "node/apps/assignments/stages.h"

#include "node/apps/assignments/derived_doc.h"
#include "node/doc/doc_copy.h"
#include "node/submit/comparison.h"
#include "proto/base/mem.h"

/* ---- the previous tests ---------------------------------------------------------------------- */

/* Asks for the assignment until its check is known, and then for the check. */
static int request_previous_doc(struct submit *self, const struct submit_facts *facts,
                                struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->input.assignment && self->input.seed &&
        self->unpacked[SUBMIT_TESTS].project_count > 0)
        *out = (struct submit_effect){.kind = SUBMIT_ASK,
                                      .id = self->base_id ? self->base_id : self->input.assignment};
    return 0;
}

static int find_previous(struct submit *self, const struct submit_event *event,
                         const struct submit_facts *facts, struct err *err)
{
    owned_assignment assignment = {0};
    (void)facts;
    if (!self->base_id && event->doc && assignment_read(&assignment, event->doc)) {
        self->base_id = assignment.tests.id;
        self->input.options.earlier.has_solution = assignment.tests.has_solution;
        return self->base_id ? SUBMIT_STAGE_AGAIN : submit_refuse_inheriting(self, err);
    }
    if (!derived_doc_is_check(event->doc, self->input.assignment))
        return submit_needs_previous(self) ? submit_refuse_inheriting(self, err) : 0;
    submit_replace_tests(self, event->doc);
    return 0;
}

static const struct submit_stage stage_find_previous = {request_previous_doc, find_previous};

/* ---- after the check ------------------------------------------------------------------------- */

/* Refuses an inherited line of settings whose module is gone. Only the previous tests show that the
 * line names a module in another format, such as a notebook. */
static int check_line(const struct submit_grading *now, const struct doc_grading *before,
                      const char *what, uint32_t line, struct err *err)
{
    if (!submit_grading_inherits(now, line) ||
        doc_selector_module_len(before, what) <= doc_selector_module_len(&now->doc, what))
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                      GIVEN_INHERITED ": %.100s names no test module", what);
}

static int take_over(struct submit *self, const struct submit_event *event,
                     const struct submit_facts *facts, struct err *err)
{
    struct submit_grading *now = &self->grading;
    (void)facts;
    if (!derived_doc_is_check(event->doc, self->input.assignment))
        return 0;
    const struct doc_grading *before = event->doc->req->grading;
    for (size_t i = 0; i < now->doc.hidden_count; i++)
        if (check_line(now, before, now->hidden[i].what, now->hidden[i].line, err))
            return err->code;
    for (size_t i = 0; i < now->doc.point_count; i++)
        if (check_line(now, before, now->points[i].what, now->points[i].line, err))
            return err->code;
    struct delta inherited = {0};
    owned_mem struct doc_set *sets = doc_bequeath_sets(event->doc, &inherited.sets);
    delta_copy(&inherited, &self->inherited);
    return 0;
}

static const struct submit_stage stage_take_over = {request_previous_doc, take_over};

/* Fetches the previous solution, if the new tests come without one. As a project, it has no `path`,
 * because its bundle is stored already. */
static int request_solution(struct submit *self, const struct submit_facts *facts,
                            struct submit_effect *out, struct err *err)
{
    const struct intake_result *solution = &self->unpacked[SUBMIT_SOLUTION];
    if (!self->input.options.earlier.has_solution ||
        doc_hash_is_set(&self->unpacked[SUBMIT_TESTS].projects->given->solution.bundle))
        return 0;
    if (solution->project_count == 0)
        return request_previous_doc(self, facts, out, err);
    if (solution->projects->path)
        return 0;
    self->bundles = mem_resize(self->bundles, 1, sizeof *self->bundles);
    self->bundles[0] = (struct submit_bundle){.hash = solution->projects->bundle};
    *out = (struct submit_effect){
        .kind = SUBMIT_FETCH, .id = self->base_id, .bundles = self->bundles, .bundle_count = 1};
    return 0;
}

static int keep_solution(struct submit *self, const struct submit_event *event,
                         const struct submit_facts *facts, struct err *err)
{
    struct intake_result *solution = &self->unpacked[SUBMIT_SOLUTION];
    (void)facts;
    (void)err;
    if (derived_doc_is_check(event->doc, self->input.assignment)) {
        const struct doc_project *kept = &event->doc->req->projects[DOC_CONTROL_SOLUTION];
        const struct intake_project project = {.bundle = kept->bundle,
                                               .tree = kept->tree,
                                               .source_bytes = kept->bytes,
                                               .file_count = kept->files};
        *solution = (struct intake_result){.projects = mem_dup(&project, sizeof project),
                                           .project_count = 1};
        return SUBMIT_STAGE_AGAIN;
    }
    if (solution->project_count > 0 && !event->err && !event->missing)
        return 0;
    intake_result_fini(solution);
    *solution = (struct intake_result){0};
    self->input.options.earlier.has_solution = false;
    opt_list_add(&self->grading.slips, "this node cannot get the previous solution, so the new "
                                       "tests have none; try again, or send the solution too");
    return 0;
}

static const struct submit_stage stage_keep_solution = {request_solution, keep_solution};

static int name_lost_options(struct submit *self, const struct submit_event *event,
                             const struct submit_facts *facts, struct err *err)
{
    __attribute__((cleanup(opt_list_fini))) struct opt_list notes = {0};
    (void)facts;
    (void)err;
    if (derived_doc_is_check(event->doc, self->input.assignment))
        comparison_list_options(event->doc->req, &self->grading.doc, &self->input.options.doc,
                                &notes);
    for (size_t i = 0; i < notes.count; i++)
        submit_grading_note(&self->grading, notes.items[i]);
    return 0;
}

static const struct submit_stage stage_name_lost_options = {request_previous_doc,
                                                            name_lost_options};

/* The stages of SUBMIT_CHECK in node/submit/submit.c, with seven more among them. */
const struct submit_stage *const replace_tests_stages[] = {
    &submit_stage_admit,
    &submit_stage_look_up_key,
    &submit_stage_unpack_tests,
    &submit_stage_unpack_projects,
    &submit_stage_unpack_solution,
    &stage_find_previous,
    &submit_stage_fetch_previous,
    &submit_stage_inherit,
    &submit_stage_survey,
    &submit_stage_check,
    &stage_take_over,
    &submit_stage_compare_previous,
    &submit_stage_derive_solution,
    &stage_keep_solution,
    &submit_stage_refuse_slips,
    &submit_stage_add_controls,
    &stage_name_lost_options,
    &submit_stage_conceal,
    &submit_stage_store,
    &submit_stage_build_request,
    &submit_stage_announce,
    NULL,
};
