/* The stages by which new tests take the place and the settings of the tests that they replace
 * (runner/intake/given/previous.h), and are compared with them. Tests with their own [hidden]
 * section need nothing from the previous ones, so they can also replace tests that are lost. */
#include "node/submit/stages.h"

#include "node/submit/comparison.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"

static const struct given *get_uploaded_tests(const struct submit *self)
{
    const struct intake_result *tests = &self->unpacked[SUBMIT_TESTS];
    return tests->project_count > 0 ? tests->projects[0].given : NULL;
}

bool submit_needs_previous(const struct submit *self)
{
    const struct given *given = get_uploaded_tests(self);
    return given && !(given->settings && ini_has_section(given->settings, "hidden"));
}

void submit_replace_tests(struct submit *self, const struct doc *previous)
{
    const struct doc_grading *grading = previous->req->grading;
    struct submit_earlier *earlier = &self->input.options.earlier;
    earlier->is_set = true;
    earlier->has_solution = grading->control_count > DOC_CONTROL_SOLUTION;
    earlier->is_timeout_chosen = grading->is_timeout_chosen;
    earlier->may_be_of_format = !grading->is_timeout_chosen && doc_has_format(grading);
    earlier->test_timeout_ms = grading->test_timeout_ms;
    self->base = previous->req->overlay;
    self->previous = (struct previous_spec){
        .inherits = grading->settings_path && submit_needs_previous(self),
        .may_move = self->input.may_move_tests || comparison_advises_move(previous)};
}

int submit_refuse_inheriting(const struct submit *self, struct err *err)
{
    return err_refuse(err, ERR_UNAVAILABLE,
                      self->input.assignment ? "assignment-on-its-way" : "unavailable",
                      "this node cannot get the previous tests, whose settings the new ones would "
                      "inherit; try again, or " GIVEN_SEND_HIDDEN);
}

static int fetch_previous(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (!doc_hash_is_set(&self->base))
        return 0;
    self->bundles = mem_resize(self->bundles, 1, sizeof *self->bundles);
    self->bundles[0] = (struct submit_bundle){.hash = self->base};
    *out = (struct submit_effect){
        .kind = SUBMIT_FETCH, .id = self->base_id, .bundles = self->bundles, .bundle_count = 1};
    return 0;
}

static int on_fetched(struct submit *self, const struct submit_event *event,
                      const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (!event->err && !event->missing)
        return 0;
    self->base = (struct hash){0};
    return self->previous.inherits ? submit_refuse_inheriting(self, err) : 0;
}

const struct submit_stage submit_stage_fetch_previous = {fetch_previous, on_fetched};

static int unpack_again(struct submit *self, const struct submit_facts *facts,
                        struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (doc_hash_is_set(&self->base))
        *out = (struct submit_effect){.kind = SUBMIT_UNPACK,
                                      .archive = SUBMIT_TESTS,
                                      .base = &self->base,
                                      .intake = {.overlay = true, .previous = self->previous}};
    return 0;
}

static int on_unpacked(struct submit *self, const struct submit_event *event,
                       const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err)
        return (*err = *event->err).code;
    intake_result_fini(&self->unpacked[SUBMIT_TESTS]);
    self->unpacked[SUBMIT_TESTS] = *event->unpacked;
    *event->unpacked = (struct intake_result){0};
    return 0;
}

const struct submit_stage submit_stage_inherit = {unpack_again, on_unpacked};

/* ---- after the check ------------------------------------------------------------------------- */

static int request_previous(struct submit *self, const struct submit_facts *facts,
                            struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->base_id && get_uploaded_tests(self))
        *out = (struct submit_effect){.kind = SUBMIT_ASK, .id = self->base_id};
    return 0;
}

static int compare_with_previous(struct submit *self, const struct submit_event *event,
                                 const struct submit_facts *facts, struct err *err)
{
    struct submit_grading *now = &self->grading;
    const struct given *given = get_uploaded_tests(self);
    bool has_previous = event->doc && event->doc->req && doc_has_given_tests(event->doc->req);
    __attribute__((cleanup(opt_list_fini))) struct opt_list warnings = {0};
    (void)facts;
    (void)err;
    if (!has_previous || !given->gone)
        submit_grading_warn(now, "this node cannot get the previous tests, so it cannot name all "
                                 "files that are gone and all tests that become visible");
    if (has_previous)
        comparison_list(event->doc, &now->doc, given->gone, &now->slips, &warnings);
    for (size_t i = 0; i < warnings.count; i++)
        submit_grading_warn(now, warnings.items[i]);
    return 0;
}

const struct submit_stage submit_stage_compare_previous = {request_previous, compare_with_previous};
