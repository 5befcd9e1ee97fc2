/* From "nothing is left to do" to the result that stands. */
#include "node/own/own_inner.h"

#include "node/doc/doc_copy.h"
#include "proto/base/mem.h"

/* Cheap, and false for nearly all that is not complete: each module that is over has a result. */
static bool may_be_complete(const struct doc *doc)
{
    size_t modules = 0;
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        struct doc_project project;
        const struct doc_plan *plan = doc_plan(doc, p);
        doc_project(doc, p, &project);
        if (plan && plan->setup.outcome == OUTCOME_NONE && !project.failure)
            modules += plan->module_count;
    }
    return doc->res_count >= modules;
}

/* Stores `seal`, which has this leader's ballot, as the result. */
static void settle(struct own *self, struct eval *eval, const struct doc_seal *seal,
                   enum doc_seal_state state)
{
    struct doc_seal result = *seal;
    struct delta delta = {.id = eval->id, .seal = &result};
    result.state = state;
    self->stats.degraded += state == DOC_PROVISIONAL;
    own_append(self, eval->stage == STAGE_VOTING ? APPEND_COM : APPEND_SEAL, &delta)->ballot =
        eval->mine;
}

/* Adds the periods to a new proposal, and names both leaders unless this node was the first. An
 * adopted proposal keeps its own, because clients may have seen it as the result. */
static void add_history(const struct own *self, const struct eval *eval, const struct doc *doc,
                        struct delta *proposal)
{
    const struct doc_leader *first = doc->fence->first;
    if (doc->seal)
        return;
    struct doc_seal seal = *proposal->seal;
    const struct doc_leader leader = {self->self, self->config.name, self->config.addr};
    struct periods periods = eval->periods;
    periods_end(&periods, self->now_ms - eval->submitted_ms);
    seal.periods = periods.items;
    seal.period_count = periods.count;
    if (first && first->id != self->self) {
        seal.taken_from = first;
        seal.taken_by = &leader;
    }
    proposal->seal = doc_copy_seal(proposal->arena, &seal);
}

static void begin(struct own *self, struct eval *eval, const struct doc *doc)
{
    owned_delta delta;
    self->stats.adopted += doc->seal != NULL;
    doc_make_seal(doc, eval->mine, self->config.gen, self->wall_ms, &delta);
    add_history(self, eval, doc, &delta);
    if (eval->is_solo) /* its fence has no majority: its seal can get none either */
        settle(self, eval, delta.seal, DOC_PROVISIONAL);
    else
        own_append_owned(self, APPEND_SEAL, &delta)->ballot = eval->mine;
    eval->stage = STAGE_SEALING;
}

void seal_look_active(struct own *self, struct eval *eval, const struct doc *doc)
{
    struct doc view = *doc; /* not for doc_apply() */
    if (OWN_BREAKS(self, OWN_NO_ADOPTION))
        view.seal = NULL;
    if (eval->is_solo && round_has_majority(self, eval, doc)) {
        eval->is_solo = false;
        round_end_claim(eval);
    }
    if (eval->is_refused && !doc->cancel)
        return; /* its being cancelled is not durable yet */
    if (view.seal || view.cancel || (view.req && may_be_complete(&view) && doc_is_complete(&view)))
        begin(self, eval, &view);
    else if (eval->is_solo)
        round_go_on(self, eval, doc);
    else
        relist_look(self, eval, doc);
}

void seal_appended(struct own *self, struct eval *eval, struct ballot ballot, enum err_code code)
{
    if (eval->stage != STAGE_SEALING || ballot_compare(ballot, eval->mine) != 0)
        return;
    eval->stage = code ? STAGE_ACTIVE : STAGE_VOTING;
    if (code)
        return; /* tried again with the next change; the disk has failed, and says so elsewhere */
    round_begin(self, eval, WIRE_PUT_SEAL);
    eval_look(self, eval);
}

void seal_look_voting(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t solo_ms = round_solo_ms(self, eval, doc);
    bool has_majority = round_has_majority(self, eval, doc);
    if (!has_majority && self->now_ms < solo_ms) {
        own_arm(self, solo_ms);
        round_go_on(self, eval, doc);
        return;
    }
    settle(self, eval, doc->seal, has_majority ? DOC_COMMITTED : DOC_PROVISIONAL);
    eval->stage = STAGE_COMMITTING;
}

/* To the replicas that have voted; the others get the result with the news, or by sync. */
static void tell(struct own *self, const struct eval *eval)
{
    const struct doc *doc = self->config.docs->find(self->config.docs->arg, eval->id);
    for (size_t i = 0; doc && doc->fence && i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        if (!(eval->round.acked >> i & 1) || rep == self->self || !peers_reachable(self, rep))
            continue;
        struct delta delta = {
            .id = eval->id, .seal = doc->seal, .com = doc->com, .degraded = doc->degraded};
        struct wire_bytes bytes = hold_encoded(&self->out->hold, &delta);
        if (bytes.len > WIRE_DELTA_MAX)
            continue;
        struct wire_msg *msg = own_send(self, rep, WIRE_PUT);
        msg->put = (struct wire_put){.rid = own_rid(self),
                                     .eid = eval->id,
                                     .kind = WIRE_PUT_DATA,
                                     .delta = bytes};
    }
}

void seal_com_appended(struct own *self, struct eval *eval, enum err_code code)
{
    if (eval->stage != STAGE_COMMITTING)
        return;
    if (code)
        eval->stage = STAGE_VOTING;
    else
        tell(self, eval);
    eval_look(self, eval);
}
