/* prepare_python: the interpreter of a project, where the request lists the Pythons of the mesh
 * (node/mesh/needs.h). */
#include "node/prepare/prepare_work.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static_assert(ENV_MISSING_MAX <= DOC_LEFT_OUT_MAX, "a plan names all that is left out");

void prepare_put_pythons(const struct prepare_work *work, struct buf *out)
{
    const struct doc_words *mesh = &work->req->pythons;
    size_t count = 0;
    const struct python *own = env_store_pythons(work->host->config.envs, &count);
    if (work->req->options.python || mesh->count == 0) {
        for (size_t i = 0; i < count; i++)
            buf_printf(out, "%s\n", own[i].version);
        return;
    }
    for (size_t i = 0; i < mesh->count; i++)
        buf_printf(out, "%s\n", mesh->items[i]);
    for (size_t i = 0; i < count; i++)
        buf_printf(out, "--here=%s\n", own[i].version);
    if (work->has_given_tests)
        buf_printf(out, "--class-python=%s\n",
                   work->req->given_python ? work->req->given_python : "");
}

const char *prepare_own_python(const struct prepare_work *work, const char *version)
{
    size_t count = 0;
    const struct python *own = env_store_pythons(work->host->config.envs, &count);
    for (size_t i = 0; i < count; i++)
        if (strcmp(own[i].version, version) == 0)
            return own[i].version;
    for (size_t i = 0; i < count; i++)
        if (doc_python_minor(own[i].version) == doc_python_minor(version))
            return own[i].version;
    return NULL;
}

void prepare_name_python(struct prepared *self, const char *version)
{
    (void)snprintf(self->python, sizeof self->python, "3.%u", doc_python_minor(version));
}

bool prepare_pin_python(struct prepare_work *work)
{
    struct describe *describe = &work->self.describe;
    const struct doc_req *req = work->req;
    if (req->options.python && !describe->python)
        return prepare_fail_without(
            work, mem_printf("Python %s is required, and no node that tried has it "
                             "(see the node's option --python)",
                             req->options.python));
    work->is_python_unmet = describe->requires_python && !describe->python;
    if (req->pythons.count == 0)
        return true;
    if (work->is_python_unmet && !describe->is_python_wish && req->options.has_strict_verdicts)
        return prepare_fail_without(
            work, mem_printf("the project requires Python %s, which no node has (see "
                             "the node's option --python)",
                             describe->requires_python));
    const char *version = describe->python ? describe->python : req->pythons.items[0];
    if (work->planned_python && doc_python_minor(work->planned_python) != doc_python_minor(version))
        version = work->planned_python;
    const char *own = prepare_own_python(work, version);
    prepare_name_python(&work->self, version);
    if (!own)
        return prepare_fail_without(
            work, mem_printf("the project runs on Python %s, which this node does not have",
                             work->self.python));
    describe->is_python_wish = describe->is_python_wish && !work->planned_python;
    free(describe->python);
    describe->python = mem_strdup(own);
    return true;
}

bool prepare_fits_plan(const struct prepared *self, const struct doc_plan *plan)
{
    return !plan->python ||
           (strcmp(plan->python, self->python) == 0 && plan->services == self->services &&
            strcmp(plan->left_out ? plan->left_out : "", self->env->missing) == 0);
}
