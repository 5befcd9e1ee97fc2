/* Ends an evaluation that is blocked because two different requests were stored under its id.
 *
 * The replicas of the other request hold the ballots, so this node's request can never get a
 * leader. After the time for which a leader would wait for a majority (`solo_ms`), the node stores
 * a provisional result that marks its request as cancelled. */
#include "node/own/own_inner.h"

/* A higher ballot that was announced (`heard`) but never reaches the document belongs to the other
 * request. While the leader of the stored ballot is reachable, the decision is left to that
 * leader. */
static bool is_blocked(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    if (!(doc->conflicts & DOC_TWO_REQUESTS) || !doc->fence ||
        peers_reachable(self, doc->fence->ballot.owner))
        return false;
    return eval->stage == STAGE_DEAD ||
           (eval->stage == STAGE_IDLE && ballot_compare(eval->heard, own_promised(doc)) > 0);
}

void withdraw_look(struct own *self, struct eval *eval, const struct doc *doc)
{
    if (!is_blocked(self, eval, doc)) {
        eval->withdraw_ms = 0;
        return;
    }
    if (eval->withdraw_ms == 0)
        eval->withdraw_ms = self->now_ms + self->config.solo_ms;
    if (self->now_ms < eval->withdraw_ms) {
        own_arm(self, eval->withdraw_ms);
        return;
    }
    eval->withdraw_ms = NEVER;
    owned_delta proposal;
    const struct ballot last = {.epoch = OWN_EPOCH_MAX, .owner = self->self};
    doc_make_seal(doc, last, self->config.gen, self->wall_ms, &proposal);
    struct doc_seal seal = *proposal.seal;
    /* A provisional result with the highest possible ballot is replaced by any other result. */
    seal.state = DOC_PROVISIONAL;
    seal.cancelled = true;
    self->stats.degraded++;
    own_append(self, APPEND_OTHER, &(struct delta){.id = eval->id, .cancel = true, .seal = &seal});
}
