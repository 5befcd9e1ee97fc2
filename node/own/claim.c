/* When an evaluation is taken up, and how. */
#include "node/own/own_inner.h"

/* Says whether what others know has come here, as far as it can. A document that only ever was here
 * needs nobody. */
static bool may_claim(struct own *self, const struct doc *doc)
{
    uint64_t grace = self->boot_ms + BOOT_GRACE;
    bool is_alone = doc->fence->rep_count == 1 && fence_index(doc->fence, self->self) == 0;
    if (is_alone || OWN_BREAKS(self, OWN_NO_PREREAD_NO_GRACE))
        return true;
    if (self->now_ms < grace) {
        own_arm(self, grace);
        return false;
    }
    if (!peers_any_alive(self) || peers_any_synced(self))
        return true;
    own_arm(self, self->boot_ms + 5 * BOOT_GRACE);
    return self->now_ms >= self->boot_ms + 5 * BOOT_GRACE; /* whatever keeps it from syncing */
}

/* For a node that is no replica. A cancelled evaluation needs nothing but its seal. */
static bool can_go_on(const struct own *self, const struct doc *doc)
{
    const struct docs *docs = self->config.docs;
    return doc->cancel || docs_can_lead(docs, doc) ||
           (OWN_BREAKS(self, OWN_BORROWED_SECRET) && docs->has_blob(docs->arg, &doc->req->secret));
}

static bool are_replicas_gone(const struct own *self, const struct doc_fence *fence)
{
    for (size_t i = 0; i < fence->rep_count; i++)
        if (!self->config.is_gone ||
            !self->config.is_gone(self->config.arg, id_node_short(&fence->reps[i])))
            return false;
    return true;
}

static bool is_stranded(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        if (rep == self->self || peers_reachable(self, rep))
            return false;
    }
    uint64_t owner = eval_top(eval, doc).owner;
    return owner != self->self && !peers_reachable(self, owner) && !can_go_on(self, doc);
}

bool own_is_stranded(const struct own *self, uint64_t id)
{
    const struct eval *eval = evals_find(self, id);
    return eval && eval->is_stranded;
}

/* Replicas in the order of the fence, the first at once; then the others, by preference. */
static uint64_t rank_wait(const struct own *self, const struct doc *doc)
{
    const struct doc_fence *fence = doc->fence;
    int mine = fence_index(fence, self->self);
    uint64_t wait = RANK_FIRST;
    for (int i = 0; i < (int)fence->rep_count && i != mine; i++)
        wait += peer_can_keep(peers_find(self, id_node_short(&fence->reps[i]))) ? RANK_STEP : 0;
    if (mine >= 0)
        return wait;
    const struct docs *docs = self->config.docs;
    if (!can_go_on(self, doc)) {
        if (!are_replicas_gone(self, fence))
            return NEVER;
        wait += OWN_PATIENCE_MS - SOLO_AFTER; /* the claim then waits for a majority */
    }
    if (OWN_BREAKS(self, OWN_WAIT_FOR_BUNDLE) &&
        !docs->has_blob(docs->arg, &doc->req->projects[0].bundle))
        return NEVER;
    uint64_t weight = hash_weight(doc->id, self->self);
    wait += OUTSIDE_WAIT;
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct peer *peer = self->peers[i];
        if (peer_can_keep(peer) && fence_index(fence, peer->id) < 0 &&
            hash_weight(doc->id, peer->id) > weight)
            wait += RANK_STEP;
    }
    return wait;
}

enum ownership {
    OWNED_HERE = 1,
    OWNED_BY_NOBODY,
    OWNED_BY_STRANGER,
    OWNED_BY_RESTARTED,
    OWNED_BUT_RELISTING, /* this node must lead to change the list of replicas */
};

/* Returns how long to wait, from when it became so, before claiming; NEVER while another leads. */
static uint64_t claim_wait(const struct own *self, const struct eval *eval, const struct doc *doc,
                           uint64_t *situation)
{
    struct ballot top = eval_top(eval, doc);
    bool is_known = ballot_compare(top, doc->fence->ballot) == 0;
    const struct peer *owner = peers_find(self, top.owner);
    enum ownership how = 0;
    uint64_t wait = NEVER;
    if (top.epoch >= OWN_EPOCH_MAX) {
        /* nobody counts that far: a fence that was made up, and there is none above it */
    } else if (top.owner == self->self) {
        how = OWNED_HERE;
        wait = is_known ? 0 : LOST_WAIT;
    } else if (!owner) {
        how = OWNED_BY_STRANGER;
        wait = RESTART_WAIT;
    } else if (owner->state != OWN_ALIVE) {
        how = OWNED_BY_NOBODY;
        wait = 0;
    } else if (is_known && relist_is_due(self, doc)) {
        how = OWNED_BUT_RELISTING;
        wait = 0;
    } else if (is_known && owner->gen > doc->fence->gen) {
        how = OWNED_BY_RESTARTED;
        wait = RESTART_WAIT;
    }
    *situation = hash_weight(top.owner + how, top.epoch) | 1;
    /* The ballot is of a list that has not come yet. Any node that is in reach would send it. */
    if (wait != NEVER && own_is_relisted(top) &&
        own_list_number(top) > own_list_number(doc->fence->ballot)) {
        *situation ^= 2;
        wait += self->config.solo_ms;
    }
    if (how == OWNED_HERE || wait == NEVER)
        return wait;
    uint64_t rank = rank_wait(self, doc);
    return rank == NEVER ? NEVER : wait + rank;
}

void claim_mint(struct own *self, struct eval *eval, const struct doc_fence *fence)
{
    own_append(self, APPEND_FENCE, &(struct delta){.id = eval->id, .fence = fence})->ballot =
        fence->ballot;
    eval->mine = fence->ballot;
    eval->stage = STAGE_MINTING;
}

static void mint(struct own *self, struct eval *eval, const struct doc *doc)
{
    struct doc_fence fence = *doc->fence;
    uint32_t epoch = eval_top(eval, doc).epoch;
    fence.ballot = (struct ballot){.epoch = epoch + 1, .owner = self->self};
    if (OWN_BREAKS(self, OWN_NO_EPOCH_BUMP))
        fence.ballot.epoch = epoch;
    fence.gen = self->config.gen;
    eval->is_adding = false;
    claim_mint(self, eval, &fence);
}

static bool takes_no_lead(const struct own *self, const struct doc *doc)
{
    return self->is_leaving && !relist_may_lead(self, doc);
}

/* A node that has run a module shows its result once the leader has confirmed it, which may be
 * before any other replica has it. If that leader is gone, the module would run again and get
 * another result. Half of the reads stay free for the replicas of other evaluations. */
static void read_from_others(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t owner = eval_top(eval, doc).owner;
    if (owner == self->self || peers_reachable(self, owner))
        return;
    for (size_t i = 0; i < self->peer_count && self->read_count < READS_MAX / 2; i++) {
        uint64_t peer = self->peers[i]->id;
        if (peers_reachable(self, peer) && fence_index(doc->fence, peer) < 0)
            eval->reads += reads_begin(
                self, &(struct read){.purpose = READ_CLAIM, .id = eval->id, .peer = peer});
    }
}

static void begin(struct own *self, struct eval *eval, const struct doc *doc)
{
    self->stats.claims++;
    eval->stage = STAGE_READING;
    eval->reads = 0;
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        if (rep == self->self || !peers_reachable(self, rep) ||
            OWN_BREAKS(self, OWN_NO_PREREAD_NO_GRACE))
            continue;
        eval->reads +=
            reads_begin(self, &(struct read){.purpose = READ_CLAIM, .id = eval->id, .peer = rep});
    }
    if (!OWN_BREAKS(self, OWN_NO_PREREAD_NO_GRACE))
        read_from_others(self, eval, doc);
    if (eval->reads == 0)
        mint(self, eval, doc);
}

void claim_look_idle(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t situation;
    eval->claim_ms = NEVER;
    if (!doc->req || !doc->fence || takes_no_lead(self, doc))
        return;
    uint64_t wait = claim_wait(self, eval, doc, &situation);
    if (situation != eval->situation) {
        eval->situation = situation;
        eval->since_ms = self->now_ms;
    }
    if (eval->is_stranded != is_stranded(self, eval, doc)) {
        eval->is_stranded = !eval->is_stranded;
        own_emit(self, OWN_STRANDED, eval->id);
    }
    if (eval->is_stranded)
        own_arm(self, self->now_ms + STRANDED_LOOK);
    if (wait == NEVER)
        return;
    if (!may_claim(self, doc)) {
        eval->since_ms = self->now_ms;
        return;
    }
    eval->claim_ms = eval->since_ms + wait;
    if (self->now_ms >= eval->claim_ms)
        begin(self, eval, doc);
    else
        own_arm(self, eval->claim_ms);
}

/* All have answered, or had their time: still nobody's, and still the same fence? */
void claim_look_reading(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t situation;
    if (eval->reads > 0)
        return;
    eval->stage = STAGE_IDLE;
    if (!takes_no_lead(self, doc) && claim_wait(self, eval, doc, &situation) != NEVER &&
        situation == eval->situation)
        mint(self, eval, doc);
    else
        claim_look_idle(self, eval, doc);
}

void claim_appended(struct own *self, struct eval *eval, struct ballot ballot, enum err_code code)
{
    if (eval->stage != STAGE_MINTING || ballot_compare(ballot, eval->mine) != 0)
        return;
    if (code) {
        eval->stage = STAGE_IDLE;
        eval->since_ms = self->now_ms + RESTART_WAIT;
        return;
    }
    eval->stage = STAGE_CLAIMING;
    round_begin(self, eval, WIRE_PUT_CLAIM);
    if (eval->is_adding)
        eval->round.newcomer_rid = OWN_BREAKS(self, OWN_ONE_RID) ? eval->round.rid : own_rid(self);
    eval_look(self, eval);
}

void claim_look_claiming(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t solo_ms = round_solo_ms(self, eval, doc);
    if (round_has_majority(self, eval, doc)) {
        round_end_claim(eval);
        lead_activate(self, eval);
    } else if (self->now_ms >= solo_ms) {
        eval->is_solo = true;
        lead_activate(self, eval);
    } else {
        own_arm(self, solo_ms);
        round_go_on(self, eval, doc);
    }
}
