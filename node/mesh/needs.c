/* Derives the Python version and the services that a project needs. The sources are the request and
 * the project's plan, which is the outcome of a successful or failed preparation. */
#include "node/mesh/needs.h"

#include "node/mesh/failure.h"

/* Returns the plan that names the project's needs, or NULL. */
static const struct doc_plan *find_deciding_plan(const struct mesh *self, const struct doc *doc,
                                                 uint32_t p)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    const struct failure *failure = failure_find(self, doc->id, p);
    if (plan && plan->python)
        return plan;
    return failure && (failure->delta.plans[0].python || failure->delta.plans[0].services)
               ? &failure->delta.plans[0]
               : NULL;
}

/* Returns the minor version. It is the request's first version if none is asked for, and 0 if the
 * request does not list the wanted one. */
static uint8_t choose_python(const struct doc_req *req, const struct doc_plan *plan)
{
    const char *version = req->options.python ? req->options.python : plan ? plan->python : NULL;
    for (size_t i = 0; i < req->pythons.count; i++)
        if (!version || doc_python_minor(version) == doc_python_minor(req->pythons.items[i]))
            return doc_python_minor(req->pythons.items[i]);
    return 0;
}

struct queue_needs needs_find(const struct mesh *self, const struct doc *doc, uint32_t p)
{
    const struct doc_req *req = doc->req;
    uint32_t empty_control =
        /* The first project after the students' is the empty control project, which has only the
         * instructor's tests. Its needs are the default for the class. */
        (uint32_t)doc_student_count(req);
    const struct doc_plan *plan = find_deciding_plan(self, doc, p);
    if (!plan && empty_control < req->project_count)
        plan = find_deciding_plan(self, doc, empty_control);
    uint32_t services = req->options.services | req->given_services | (plan ? plan->services : 0);
    return (struct queue_needs){.python = choose_python(req, plan),
                                .services = services & req->services};
}
