/* stage_python: finds this node's interpreter for the Python version that the project needs. A node
 * that lacks the version names it in the report of its failed preparation, and the leader asks
 * another node (node/mesh/needs.h). */
#include "node/prepare/stage.h"

static enum stage_result start(struct prepare_work *work)
{
    const struct recipe_python *python = &work->self.recipe.python;
    if (python->is_requested && !python->version)
        return stage_fail(work, BLAME_CLUSTER,
                          "Python %s is required, and no node that tried has it "
                          "(see the node's option --python)",
                          work->req->options.python);
    if (python->unmet && python->is_required)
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
