/* stage_recipe: makes the recipe from the sources that the earlier stages have read. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

static enum stage_result start(struct prepare_work *work)
{
    const struct describe *project = &work->self.describe;
    if (*work->choices.tox_note)
        stage_note(work, mem_strdup(work->choices.tox_note));
    if (*work->choices.aged.note)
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
    if (aged_python(&work->choices.aged)) { /* as the plan will bind the other nodes */
        plan.python = aged_python(&work->choices.aged);
        plan.services = work->req->services;
    }
    recipe_init(&work->self.recipe,
                &(struct recipe_inputs){.project = project, .req = work->req, .plan = plan});
    return STAGE_DONE;
}

const struct stage stage_recipe = {.count = stage_once_for_tests, .start = start};
