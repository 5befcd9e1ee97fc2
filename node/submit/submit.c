/* submit: runs the stages of a submission in order. A step finishes the stage whose effect (a
 * request for I/O) has returned, and then begins further stages until one needs an effect or
 * decides the outcome. */
#include "node/submit/submit.h"

#include "node/submit/stages.h"

#include <assert.h>
#include <stdlib.h>

#define STAGES_MAX 32

#define BEGIN &submit_stage_admit, &submit_stage_look_up_key
#define UNPACK                                                                                     \
    &submit_stage_unpack_tests, &submit_stage_unpack_projects, &submit_stage_unpack_solution
#define READ_TESTS &submit_stage_survey, &submit_stage_check
#define TAKE_TESTS                                                                                 \
    &submit_stage_refuse_slips, &submit_stage_derive_solution, &submit_stage_add_controls,         \
        &submit_stage_conceal
#define CHECK READ_TESTS, TAKE_TESTS
#define MERGE                                                                                      \
    &submit_stage_find_earlier, &submit_stage_merge_earlier, &submit_stage_fetch_kept,             \
        &submit_stage_list_series, &submit_stage_read_series, &submit_stage_store,                 \
        &submit_stage_announce
#define ACCEPT &submit_stage_store, &submit_stage_build_request, &submit_stage_announce

/* The last stage of each row decides the outcome. A stage skips an archive that was not sent. */
static const struct submit_stage *const stages_by_kind[SUBMIT_KINDS][STAGES_MAX] = {
    [SUBMIT_ARCHIVE] = {BEGIN, &submit_stage_read_changed, &submit_stage_fetch_base, UNPACK, CHECK,
                        &submit_stage_list_marked, &submit_stage_read_marked, ACCEPT},
    [SUBMIT_CHECK] = {BEGIN, UNPACK, CHECK, ACCEPT},
    [SUBMIT_REPOSITORIES] = {BEGIN, UNPACK, &submit_stage_name_repositories, CHECK, ACCEPT},
    [SUBMIT_SEARCH] = {BEGIN, &submit_stage_pack_programs, ACCEPT},
    [SUBMIT_PREVIEW] = {&submit_stage_admit, UNPACK, CHECK, &submit_stage_build_request,
                        &submit_stage_preview},
    [SUBMIT_RERUN] = {BEGIN, &submit_stage_read_earlier, &submit_stage_read_logs,
                      &submit_stage_fetch_base, &submit_stage_unpack_projects,
                      &submit_stage_read_marking, &submit_stage_unpack_solution,
                      &submit_stage_take_solution, MERGE},
};

static const struct submit_stage *const rerun_with_tests[STAGES_MAX] = {
    BEGIN,
    &submit_stage_read_earlier,
    UNPACK,
    &submit_stage_read_marking,
    &submit_stage_fetch_previous,
    &submit_stage_inherit,
    READ_TESTS,
    &submit_stage_compare_previous,
    TAKE_TESTS,
    MERGE};

static const struct submit_stage *const *choose_stages(const struct submit_input *input)
{
    if (input->stages)
        return input->stages;
    return input->rerun.has_tests ? rerun_with_tests : stages_by_kind[input->kind];
}

static void advance_stage(struct submit *self, int rc)
{
    if (rc < 0)
        self->outcome.kind = SUBMIT_REFUSED;
    else if (rc != SUBMIT_STAGE_AGAIN)
        self->stage++;
}

/* Passes an effect's result to its stage. An abandoned submission ignores results, except that it
 * must still learn whether the mesh has accepted it. */
static void finish_stage(struct submit *self, const struct submit_event *event,
                         const struct submit_facts *facts)
{
    bool is_needed = !self->is_abandoned || self->outstanding == SUBMIT_ANNOUNCE;
    self->outstanding = SUBMIT_WAIT;
    if (is_needed)
        advance_stage(self, (*self->stage)->finish(self, event, facts, &self->outcome.err));
}

struct submit_effect submit_step(struct submit *self, const struct submit_event *event,
                                 const struct submit_facts *facts)
{
    struct submit_effect effect = {.kind = SUBMIT_WAIT};
    assert(self->outcome.kind == SUBMIT_UNDECIDED && self->input.kind < SUBMIT_KINDS);
    assert((event->kind == SUBMIT_START) == (self->outstanding == SUBMIT_WAIT));
    switch (event->kind) {
    case SUBMIT_START:
        self->stage = choose_stages(&self->input);
        break;
    case SUBMIT_RETURN:
        finish_stage(self, event, facts);
        break;
    case SUBMIT_ABANDON:
        assert(!self->is_abandoned);
        self->is_abandoned = true;
        effect.kind = self->outstanding == SUBMIT_UNPACK ? SUBMIT_CANCEL : SUBMIT_WAIT;
        return effect;
    }
    if (self->is_abandoned && self->outcome.kind == SUBMIT_UNDECIDED)
        self->outcome.kind = SUBMIT_ABANDONED;
    while (self->outcome.kind == SUBMIT_UNDECIDED) {
        assert(*self->stage);
        int rc = (*self->stage)->begin(self, facts, &effect, &self->outcome.err);
        if (effect.kind != SUBMIT_WAIT) {
            assert(rc == 0 && (*self->stage)->finish);
            self->outstanding = effect.kind;
            return effect;
        }
        advance_stage(self, rc);
    }
    return (struct submit_effect){.kind = SUBMIT_EXIT};
}

void submit_fini(struct submit *self)
{
    submit_grading_fini(&self->grading);
    submit_input_fini(&self->input);
    for (size_t i = 0; i < SUBMIT_ARCHIVES; i++)
        intake_result_fini(&self->unpacked[i]);
    intake_result_fini(&self->controls);
    delta_fini(&self->delta);
    delta_fini(&self->inherited);
    opt_list_fini(&self->env_names);
    buf_fini(&self->question);
    series_fini(&self->series);
    free(self->top_name);
    free(self->bundles);
    free(self->remarks);
}
