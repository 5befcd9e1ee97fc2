/* Ends a request that cannot go on, because another request under its id holds the ballots. */
#include "node/own/own_inner.h"

/* A ballot that was heard and never arrives belongs to the other request. As long as the leader of
 * the stored ballot is in reach, the decision is left to it. */
static bool is_blocked(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    if (!(doc->conflicts & DOC_TWO_REQUESTS) || !doc->req || !doc->req->is_lasting || !doc->fence ||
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
    seal.state = DOC_PROVISIONAL; /* With the last ballot, any other result replaces it. */
    seal.cancelled = true;
    self->stats.degraded++;
    own_append(self, APPEND_OTHER, &(struct delta){.id = eval->id, .cancel = true, .seal = &seal});
}
