/* stage_python: finds this node's interpreter for the Python version that the project needs. A node
 * that lacks the version names it in the report of its failed preparation, and the leader asks
 * another node (node/mesh/needs.h).
 *
 * If the version is only a preference (`is_wish`), the default becomes `work->other_python`, the
 * fallback for missing packages. If that fallback was already needed before a restart
 * (`unfit_python`), it is used at once. */
#include "node/prepare/stage.h"

#include <string.h>

static const char *find_default_python(const struct prepare_work *work)
{
    size_t count = 0;
    if (work->req->pythons.count > 0)
        return stage_find_python(work, work->req->pythons.items[0]);
    return env_store_pythons(work->host->config.envs, &count)->version;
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
    if (!python->version)
        return STAGE_DONE;
    stage_name_python(work, python->version);
    work->python =
        work->req->pythons.count > 0 ? stage_find_python(work, python->version) : python->version;
    if (!work->python)
        return stage_fail(work, BLAME_CLUSTER,
                          "the project runs on Python %s, which this node does not have",
                          work->self.python);
    const char *other = python->is_wish ? find_default_python(work) : NULL;
    if (other && strcmp(other, work->python) != 0)
        work->other_python = other;
    if (work->other_python && doc_python_minor(work->python) == work->choices.unfit_python) {
        stage_note_other_python(work, other);
        stage_name_python(work, other);
        work->python = other;
        work->other_python = NULL;
    }
    return STAGE_DONE;
}

const struct stage stage_python = {.count = stage_once_for_tests, .start = start};
