/* Receives a RESULT in three steps: it validates the delta, fetches the missing evidence (the blobs
 * with the details of the tests), and appends the delta. The sender gets its confirmation only
 * after the append, and repeats the message until then, so a failure at any step needs no response.
 * A worker's disk does not count as a copy, so its result first goes to a second full node. */
#include "node/mesh/results.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/mesh/ending.h"
#include "node/mesh/evidence.h"
#include "node/mesh/failure.h"
#include "node/mesh/led.h"
#include "node/mesh/pending.h"
#include "node/mesh/replicas.h"
#include "node/mesh/share.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

static bool is_result_of(const struct delta *delta, uint64_t eval)
{
    return delta->id == eval && !delta->req && !delta->fence && !delta->seal && !delta->cancel &&
           delta->com.epoch == 0 && !delta->conflicts && delta->fact_count == 0 &&
           delta->res_count + delta->plan_count <= 1;
}

/* Treats a preparation as cancelled if it used a different commit than the document now names, so
 * that the queue repeats it. */
static void cancel_if_other_commit(struct mesh *self, const struct delta *delta,
                                   struct work_ending *ending)
{
    const struct work *work = &ending->work;
    const struct doc *doc = mesh_doc(self, work->eval);
    const struct doc_source *source =
        doc && work->m == WORK_CHORE ? doc_source(doc, work->p) : NULL;
    bool has_outcome = ending->end == WORK_DONE || ending->end == WORK_UNPREPARED;
    bool is_same = delta->plan_count == 1 && source &&
                   memcmp(&delta->plans[0].tree, &source->tree, sizeof source->tree) == 0;
    bool failed_without_plan = ending->end == WORK_UNPREPARED && delta->plan_count == 0;
    if (!source || !has_outcome || is_same || failed_without_plan || OWN_BREAKS(self, OWN_ANY_TREE))
        return;
    self->counters.other_trees++;
    ending->end = WORK_CANCELLED;
}

/* ---- accepting a result ---------------------------------------------------------------------- */

/* A received result. It is kept on the heap while its evidence is fetched. */
struct results_incoming {
    struct delta delta; /* owned */
    uint64_t peer;      /* The sender. */
    struct work_ending ending;
    bool is_from_leader; /* The leader asks this node to store the second copy. */
};

void results_free(struct results_incoming *incoming)
{
    delta_fini(&incoming->delta);
    free(incoming);
}

/* An unknown sender may be a worker: after a restart or a partition, a result can arrive before the
 * gossip about its sender. */
static bool may_be_from_worker(const struct mesh *self, const struct results_incoming *incoming)
{
    struct swim_view view;
    return !incoming->is_from_leader &&
           (!swim_member(self->swim, incoming->peer, &view) || wire_member_is_worker(&view.member));
}

/* Stores a result whose evidence is here. Only the leader confirms it, or a node that the leader
 * has asked for a copy. Other nodes stay silent, or the sender would assume that its leader has
 * it. */
static void accept_result(struct mesh *self, const struct results_incoming *incoming)
{
    const struct delta *delta = &incoming->delta;
    struct work_ending ending = incoming->ending;
    bool must_confirm = incoming->is_from_leader || own_is_active(self->own, delta->id, NULL);
    bool needs_copy = may_be_from_worker(self, incoming) && evidence_list(delta).count > 0;
    if (ending.end != WORK_UNPREPARED || ending.blame != BLAME_CLUSTER) {
        cancel_if_other_commit(self, delta, &ending);
        if (needs_copy) {
            if (must_confirm) /* Otherwise the worker sends it again to the next leader. */
                share_relay(self, incoming->peer, delta, &ending);
            return;
        }
        enum pending_purpose purpose = must_confirm ? PENDING_RESULT : PENDING_NOBODY;
        const struct doc *doc = mesh_doc(self, delta->id);
        struct delta news = *delta; /* Each plan of a class brings the same set. */
        if (doc && doc_has(doc, &(struct delta){.id = delta->id, .sets = delta->sets}))
            news.sets.count = 0;
        struct pending_append *append = pending_append(self, purpose, &news);
        append->peer = incoming->peer;
        append->ending = ending;
    } else if (must_confirm) { /* The node failed, not the project: do not store this yet. */
        failure_keep(self, &ending.work, delta);
        led_update_needs(self, ending.work.eval, ending.work.p);
        if (needs_copy && !OWN_BREAKS(self, OWN_KEEP_FAILURE_ALONE))
            share_relay(self, incoming->peer, delta, &ending);
        else
            ending_confirm(self, incoming->peer, &ending);
    }
}

static bool is_being_fetched(const struct mesh *self, const struct work *work)
{
    for (const struct pending_fetch *at = self->fetches; at; at = at->next)
        if (at->incoming && work_is_same(&at->incoming->ending.work, work))
            return true;
    return false;
}

/* Returns whether exactly this result or plan is in the document. The document may instead have one
 * that takes precedence, or a record that marks the same attempt as skipped. */
static bool is_written(const struct mesh *self, const struct doc *doc, const struct delta *delta)
{
    (void)self; /* only for OWN_BREAKS() */
    if (delta->plan_count > 0) {
        const struct doc_plan *plan = doc_plan(doc, delta->plans[0].p);
        return plan && plan->hash == doc_plan_hash(&delta->plans[0]);
    }
    const struct doc_rec *rec = &delta->res[0];
    const struct doc_rec *known = doc_result(doc, rec->p, rec->m);
    return known && known->plan == rec->plan && known->n == rec->n && known->node == rec->node &&
           ballot_compare(known->ballot, rec->ballot) == 0 &&
           (memcmp(&known->cases, &rec->cases, sizeof rec->cases) == 0 ||
            OWN_BREAKS(self, OWN_SAME_ATTEMPT));
}

/* The sender normally has the evidence. If it forwards the better result of another attempt, the
 * node that ran that attempt or the replicas have it. */
static void start_fetch(struct mesh *self, const struct pending_blobs *wanted,
                        struct results_incoming *incoming)
{
    const struct delta *delta = &incoming->delta;
    const struct doc *doc = mesh_doc(self, delta->id);
    uint64_t sources[WIRE_SOURCES_MAX + 2] = {incoming->peer};
    size_t count = 1;
    if (delta->res_count > 0)
        sources[count++] = delta->res[0].node;
    if (doc)
        count += replicas_list(self, doc, &sources[count]);
    pending_fetch(self, wanted, sources, count)->incoming = incoming;
}

/* Returns true if the result must wait for a fetch, and false if all its evidence is here or the
 * result is already stored. */
static bool fetch_evidence(struct mesh *self, const struct results_incoming *from)
{
    const struct delta *delta = &from->delta;
    const struct doc *doc = mesh_doc(self, delta->id);
    struct evidence evidence = evidence_list(delta);
    struct evidence missing = {.count = 0};
    if (evidence.count == 0 || (doc && is_written(self, doc, delta)))
        return false;
    for (size_t i = 0; i < evidence.count; i++) {
        if (mesh_has_blob(self, &evidence.blobs[i]))
            continue;
        missing.blobs[missing.count] = evidence.blobs[i];
        missing.exts[missing.count++] = evidence.exts[i];
    }
    if (missing.count == 0)
        return false;
    struct results_incoming *incoming = mem_dup(from, sizeof *from);
    delta_copy(delta, &incoming->delta);
    struct pending_blobs wanted = {
        .blobs = missing.blobs, .exts = missing.exts, .count = missing.count};
    start_fetch(self, &wanted, incoming);
    return true;
}

/* A result whose evidence cannot be fetched is dropped. Its sender repeats it or, if the sender has
 * died, the module runs again. */
void results_fetched(struct mesh *self, struct results_incoming *incoming, bool is_ok)
{
    if (is_ok)
        accept_result(self, incoming);
    results_free(incoming);
}

void results_receive(struct mesh *self, uint64_t peer, const struct wire_result *result)
{
    struct err err = ERR_INIT;
    struct results_incoming incoming = {
        .peer = peer, .ending = result->ending, .is_from_leader = result->keep};
    uint64_t eval = result->ending.work.eval;
    if (result->ending.end < WORK_DONE || mesh_is_worker(self, self->self)) {
        self->counters.bad_frames++;
    } else if (result->delta.len == 0) {
        cancel_if_other_commit(self, &incoming.delta, &incoming.ending);
        if (own_is_active(self->own, eval, NULL))
            ending_confirm(self, peer, &incoming.ending);
    } else if (is_being_fetched(self, &result->ending.work)) {
        return; /* Repetitions must be cheap: a leader that is behind gets many of them. */
    } else if (delta_decode((const char *)result->delta.data, result->delta.len, &incoming.delta,
                            &err) ||
               !is_result_of(&incoming.delta, eval)) {
        self->counters.refused_deltas++;
    } else if (!fetch_evidence(self, &incoming)) {
        accept_result(self, &incoming);
    }
    delta_fini(&incoming.delta);
}
