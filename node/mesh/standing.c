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
 * leader has only the promises of a majority, which may lack the sources. */
static bool is_acknowledged(const struct mesh *self, const struct doc *doc)
{
    uint32_t epoch = doc->fence ? doc->fence->ballot.epoch : 0;
    return (epoch == 1 || epoch == OWN_REPLACED_EPOCH) &&
           (led_find(self, doc->id) || view_find(self, doc->id));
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
    *replicas = doc_is_provisional(doc) ? 1 : (unsigned)(all / 2 + 1);
    if (!standing_was_led(self, doc))
        return doc->cancel ? MESH_WITHDRAWN : MESH_UNSURE;
    return doc->cancel || doc_is_final(doc) ? MESH_ACKNOWLEDGED : MESH_UNSURE;
}
