/* Infers whether an evaluation was accepted, for a client that repeats its request. The acceptance
 * itself is not stored, so it is deduced from the leader's ballot and from traces of work. */
#include "node/mesh/standing.h"

#include "node/mesh/led.h"
#include "node/mesh/view.h"

/* Returns whether a module has run. Results that were reused from an earlier run do not count. */
static bool has_work(const struct doc *doc)
{
    owned_delta work = {0};
    if (!doc->req || !(doc->req->rerun_of || doc->req->hand_in.student))
        return doc->res_count > 0;
    doc_work(doc, &work);
    for (size_t i = 0; i < work.res_count; i++)
        if (!work.res[i].cached)
            return true;
    return false;
}

bool standing_was_led(const struct mesh *self, const struct doc *doc)
{
    if (led_find(self, doc->id) || view_find(self, doc->id) || has_work(doc))
        return true;
    for (size_t p = 0; p < doc->plan_room; p++)
        if (doc->plans[p] && doc->plans[p]->ballot.owner)
            return true;
    return doc_is_final(doc) && !doc->cancel;
}

/* A node leads under the ballot of the submission only after all replicas have stored it. A later
 * leader has only the promises of a majority, which may lack the sources. Work that a submission
 * keeps from an earlier run has a ballot without an owner. */
static bool is_first_ballot(struct ballot ballot)
{
    return (ballot.epoch == 1 || ballot.epoch == OWN_REPLACED_EPOCH) && ballot.owner != 0;
}

static bool is_acknowledged(const struct mesh *self, const struct doc *doc)
{
    return doc->fence && is_first_ballot(doc->fence->ballot) &&
           (led_find(self, doc->id) || view_find(self, doc->id));
}

static bool has_work_of_first_leader(const struct doc *doc)
{
    owned_delta work = {0};
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        const struct doc_source *source = doc_source(doc, p);
        const struct doc_plan *plan = doc_plan(doc, p);
        if ((source && is_first_ballot(source->ballot)) || (plan && is_first_ballot(plan->ballot)))
            return true;
    }
    doc_work(doc, &work);
    for (size_t i = 0; i < work.res_count; i++)
        if (is_first_ballot(work.res[i].ballot))
            return true;
    return doc->seal && !doc->seal->cancelled && is_first_ballot(doc->seal->ballot);
}

/* For an evaluation whose first leader no longer leads it. */
static unsigned count_remaining(const struct doc *doc)
{
    return doc_is_provisional(doc) || !doc->fence ? 1 : (unsigned)(doc->fence->rep_count / 2 + 1);
}

/* A result is provisional because replicas were missing, but they may have returned. */
static bool has_two_live_replicas(const struct mesh *self, const struct doc *doc)
{
    size_t count = 0;
    for (size_t i = 0; doc->fence && i < doc->fence->rep_count; i++)
        count += mesh_is_live(self, id_node_short(&doc->fence->reps[i]));
    return count >= 2;
}

unsigned standing_count_confirmed(const struct mesh *self, const struct doc *doc)
{
    if (is_acknowledged(self, doc))
        return (unsigned)doc->fence->rep_count;
    bool is_committed = doc->seal && doc->seal->state == DOC_COMMITTED && !doc->seal->cancelled;
    bool is_confirmed = is_committed || has_work_of_first_leader(doc) ||
                        (OWN_BREAKS(self, OWN_ADOPT_ANY_COPY) && !doc->cancel);
    if (!is_confirmed)
        return 0;
    return doc_is_provisional(doc) && has_two_live_replicas(self, doc) ? 2 : count_remaining(doc);
}

enum mesh_standing mesh_standing(const struct mesh *self, uint64_t eval, unsigned *replicas)
{
    const struct doc *doc = mesh_doc(self, eval);
    size_t all = doc && doc->fence ? doc->fence->rep_count : 0;
    *replicas = (unsigned)all;
    if (!doc || !doc->req)
        return MESH_UNKNOWN;
    if (is_acknowledged(self, doc))
        return MESH_ACKNOWLEDGED;
    *replicas = count_remaining(doc);
    if (!standing_was_led(self, doc))
        return doc->cancel ? MESH_WITHDRAWN : MESH_UNSURE;
    return doc->cancel || doc_is_final(doc) ? MESH_ACKNOWLEDGED : MESH_UNSURE;
}
