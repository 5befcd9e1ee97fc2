/* stage_python: finds this node's interpreter for the Python version that the project needs. A node
 * that lacks the version names it in the report of its failed preparation, and the leader asks
 * another node (node/mesh/needs.h). */
#include "node/prepare/stage.h"

static const char *find_default_python(const struct prepare_work *work)
{
    size_t count = 0;
    if (work->req->pythons.count > 0)
        return stage_find_python(work, work->req->pythons.items[0]);
    return env_store_pythons(work->host->config.envs, &count)->version;
}

bool stage_choose_python(struct prepare_work *work)
{
    const struct recipe_python *described = &work->self.recipe.python;
    const struct setup *setup = stage_get_setup(work);
    struct setup_report *report = stage_report(work);
    if (!described->version)
        return true;
    const char *version = described->version, *local = stage_find_python(work, version);
    const char *other =
        described->is_wish && !setup->is_python_fixed ? find_default_python(work) : NULL;
    unsigned minor = doc_python_minor(version);
    report->described_python = local;
    report->default_python = local && !doc_choice_is_equal(other, local) ? other : NULL;
    /* The description may know a better release of a fixed minor version. */
    if (setup->python && !(setup->is_python_fixed && doc_python_minor(setup->python) == minor))
        version = setup->python;
    else if (report->default_python && minor == setup->unfit_python)
        version = other;
    stage_name_python(work, version);
    work->python = stage_find_python(work, version);
    return work->python != NULL;
}

static enum stage_result start(struct prepare_work *work)
{
    const struct recipe_python *python = &work->self.recipe.python;
    if (python->source == RECIPE_REQUEST && !python->version)
        return stage_fail(work, BLAME_CLUSTER,
                          "Python %s is required, and no node that tried has it "
                          "(see the node's option --python)",
                          work->req->options.python);
    if (python->unmet && python->is_strict)
        return stage_fail(work, BLAME_CLUSTER,
                          "the project requires Python %s, which no node has (see "
                          "the node's option --python)",
                          python->unmet);
    if (!stage_choose_python(work))
        return stage_fail(work, BLAME_CLUSTER,
                          "the project runs on Python %s, which this node does not have",
                          work->self.python);
    return STAGE_DONE;
}

const struct stage stage_python = {.count = stage_once_for_tests, .start = start};
