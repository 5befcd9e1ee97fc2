/* stage_recipe: merges the project's description, the request and the choices of an earlier
 * preparation (the plan) into the recipe, which all later stages follow. It fails if describe.py
 * has refused the project, or if the plan's tox environment or list of packages is not found. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

static enum list_kind find_planned_list(const struct describe *project,
                                        const struct recipe_plan *plan)
{
    enum list_kind kind = describe_find_list(project, LIST_NONE);
    while (kind && list_number(kind) != plan->list_kind)
        kind = describe_find_list(project, kind + 1);
    return kind;
}

static enum stage_result start(struct prepare_work *work)
{
    const struct describe *project = &work->self.describe;
    if (project->is_unsuitable)
        buf_puts(&work->self.compared, "{\"reason\":\"native-code\"}");
    if (project->refusal)
        return stage_fail_modules(work, BLAME_PROJECT, project->refusal);
    __attribute__((cleanup(opt_list_fini))) struct opt_list notes = {0};
    recipe_init(&work->self.recipe,
                &(struct recipe_inputs){.project = project,
                                        .req = work->req,
                                        .has_given_tests = work->has_given_tests,
                                        .plan = work->plan},
                &notes);
    for (size_t i = 0; i < notes.count; i++)
        stage_note(work, mem_strdup(notes.items[i]));
    if (!work->plan.list || project->question.key)
        return STAGE_DONE;
    if (!doc_choice_is_equal(work->plan.tox, project->tox))
        return stage_fail(work, BLAME_CLUSTER,
                          "tox gives this node another environment than the node that prepared the "
                          "project first");
    enum list_kind list = find_planned_list(project, &work->plan);
    if (list == LIST_NONE)
        return stage_fail(
            work, BLAME_CLUSTER,
            "this node does not find the list of packages that another has chosen (%s)",
            work->plan.list);
    setup_bind_list(&work->setups, list);
    return STAGE_DONE;
}

const struct stage stage_recipe = {.count = stage_once_for_tests, .start = start};
