#include "node/mesh/give_up.h"

#include "node/mesh/failure.h"
#include "node/mesh/minority.h"
#include "node/mesh/needs.h"
#include "node/mesh/pending.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"
#include "runner/services/services.h"

static const char *why_given_up(enum blame blame)
{
    return blame == BLAME_TESTS ? "given up: each time it ran, its process or its machine died"
                                : "given up: no node could run it to the end (see their logs)";
}

/* The reason, if no member that takes work meets the project's needs; else NULL. Lives for the step. */
static const char *why_unmet(struct mesh *self, const struct doc *doc, uint32_t p)
{
    struct queue_needs needs = needs_find(self, doc, p);
    uint8_t minor = needs.python;
    bool has_sick = false;
    for (size_t i = 0; i < swim_count(self->swim); i++) {
        struct swim_view view;
        swim_at(self->swim, i, &view);
        if (view.member.st > WIRE_STATE_SUSPECT || (view.member.flags & WIRE_FLAG_DRAINING) ||
            !queue_needs_are_met(needs, view.member.caps.pythons, view.member.caps.services))
            continue;
        if (view.member.flags & WIRE_FLAG_SICK)
            has_sick = true;
        else if (view.member.caps.slots > 0)
            return NULL;
    }
    if (has_sick)
        return "every node that could run the project has failed its self-check (see their logs)";
    if (needs.services & SERVICE_BUILD_TOOLS) /* the last failure names them */
        return NULL;
    owned_mem char *names = service_name_set(needs.services);
    owned_mem char *why =
        mem_printf("the project runs on Python 3.%u%s%s, and no node has had %s for %d s", minor,
                   *names ? " with " : "", names, *names ? "all of them" : "it",
                   QUEUE_LACK_MS / 1000);
    return minor > 0 ? step_copy(self, why, strlen(why) + 1) : NULL;
}

/* Names a file that the project needs and the leader lacks; else NULL. Lives for the step. */
static const char *why_absent(struct mesh *self, const struct doc *doc, uint32_t p)
{
    struct doc_project project;
    char hex[HASH_HEX];
    doc_project(doc, p, &project);
    const struct hash *needed[] = {&project.bundle, &project.base.bundle, &doc->req->overlay};
    for (size_t i = 0; i < countof(needed); i++) {
        if (mesh_has_blob(self, needed[i]))
            continue;
        owned_mem char *why = mem_printf(
            "no node could prepare this project: the stored file %s is missing or damaged",
            hash_hex(needed[i], hex));
        return step_copy(self, why, strlen(why) + 1);
    }
    return NULL;
}

static const char *why_no_secret(struct mesh *self, const struct doc *doc)
{
    char hex[HASH_HEX];
    owned_mem char *why = mem_printf(
        "its secret variables are lost, because the stored file %s is missing or damaged: only its "
        "replicas had them, and they are not saved in a backup; send it again",
        hash_hex(&doc->req->secret, hex));
    return step_copy(self, why, strlen(why) + 1);
}

/* Returns a better reason for a fault of the mesh than the last failure gives; else NULL. */
static const char *find_lack(struct mesh *self, const struct doc *doc, uint32_t p)
{
    if (doc->req->env.count > 0 && !mesh_has_blob(self, &doc->req->secret))
        return why_no_secret(self, doc);
    const char *unmet = why_unmet(self, doc, p);
    return unmet || failure_find(self, doc->id, p) ? unmet : why_absent(self, doc, p);
}

static void give_up_chore(struct mesh *self, const struct work *work, enum blame blame)
{
    const struct failure *last = failure_find(self, work->eval, work->p);
    const struct doc *doc = mesh_doc(self, work->eval);
    struct doc_project project;
    doc_project(doc, work->p, &project);
    struct doc_plan plan = {.p = work->p,
                            .tree = project.tree,
                            .setup = {.outcome = OUTCOME_LOST,
                                      .blame = blame,
                                      .message = "no node could prepare this project",
                                      .addr = self->config.self.address}};
    if (last && memcmp(&last->delta.plans[0].tree, &project.tree, sizeof project.tree) == 0)
        plan = last->delta.plans[0];
    const char *lack = blame == BLAME_CLUSTER ? find_lack(self, doc, work->p) : NULL;
    plan.setup.message = lack ? lack : plan.setup.message;
    plan.ballot = work->ballot;
    plan.yields = plan.setup.blame == BLAME_CLUSTER && !OWN_BREAKS(self, OWN_FAULT_WINS);
    plan.hash = 0;
    pending_append(self, PENDING_NOBODY,
                   &(struct delta){.id = work->eval, .plans = &plan, .plan_count = 1});
}

static void give_up_module(struct mesh *self, const struct doc *doc, const struct work *work,
                           const struct doc_setup *why)
{
    const struct doc_plan *plan = doc_plan(doc, work->p);
    if (!plan || work->m >= plan->module_count)
        return;
    struct doc_rec rec = {.p = work->p,
                          .plan = plan->hash,
                          .m = work->m,
                          .ballot = work->ballot,
                          .n = work->n ? work->n : 1,
                          .node = self->self,
                          .addr = self->config.self.address,
                          .outcome = why->outcome,
                          .blame = why->blame,
                          .message = why->message,
                          .start_ms = self->wall_ms,
                          .exit_code = -1};
    pending_append(self, PENDING_NOBODY,
                   &(struct delta){.id = work->eval, .res = &rec, .res_count = 1});
}

/* It was planned on a node that is gone, or has lost it, and no other one gets that far. */
static void give_up_planned(struct mesh *self, const struct doc *doc, const struct work *work,
                            struct doc_setup why)
{
    const struct doc_plan *plan = doc_plan(doc, work->p);
    const struct failure *last = failure_find(self, work->eval, work->p);
    if (last) {
        why.outcome = last->delta.plans[0].setup.outcome;
        why.message = last->delta.plans[0].setup.message;
    }
    const char *lack = why.blame == BLAME_CLUSTER ? find_lack(self, doc, work->p) : NULL;
    why.message = lack ? lack : why.message;
    for (uint32_t m = 0; m < plan->module_count; m++) {
        struct work module = *work;
        module.m = m;
        if (!doc_result(doc, work->p, m))
            give_up_module(self, doc, &module, &why);
    }
}

void give_up(struct mesh *self, const struct work *work, enum blame blame)
{
    const struct doc *doc = mesh_doc(self, work->eval);
    struct doc_setup why = {
        .outcome = OUTCOME_LOST, .blame = blame, .message = why_given_up(blame)};
    if (!doc || (blame == BLAME_CLUSTER && minority_holds_back(self, work->eval)))
        return;
    if (work->m != WORK_CHORE)
        give_up_module(self, doc, work, &why);
    else if (doc_plan(doc, work->p))
        give_up_planned(self, doc, work, why);
    else
        give_up_chore(self, work, blame);
}
