/* stage_recipe: merges the project's description, the request and the choices of an earlier
 * preparation (the plan) into the recipe, which all later stages follow. It fails if describe.py
 * has refused the project, or if tox chooses another environment than the plan records. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

static enum stage_result start(struct prepare_work *work)
{
    const struct describe *project = &work->self.describe;
    if (*work->choices.tox_note)
        stage_note(work, mem_strdup(work->choices.tox_note));
    if (*work->choices.aged.note && work->choices.aged.state != PACKAGE_DATE_TRYING)
        stage_note(work, mem_strdup(work->choices.aged.note));
    if (project->is_unsuitable)
        buf_puts(&work->self.compared, "{\"reason\":\"native-code\"}");
    if (project->refusal)
        return stage_fail_modules(work, BLAME_PROJECT, project->refusal);
    if (work->plan.list && !project->question.key &&
        !doc_choice_is_equal(work->plan.tox, project->tox))
        return stage_fail(work, BLAME_CLUSTER,
                          "tox gives this node another environment than the node that prepared the "
                          "project first");
    struct recipe_plan plan = work->plan;
    const char *fitting = choices_fitting_python(&work->choices);
    const char *chosen = fitting ? fitting : package_date_python(&work->choices.aged);
    if (fitting)
        stage_note(work, mem_strdup(work->choices.fitting_note));
    if (chosen) { /* it is fixed in the way that the plan will fix it for other nodes */
        plan.python = chosen;
        plan.services = work->req->services;
    }
    recipe_init(&work->self.recipe,
                &(struct recipe_inputs){.project = project, .req = work->req, .plan = plan});
    return STAGE_DONE;
}

const struct stage stage_recipe = {.count = stage_once_for_tests, .start = start};
