/* Rounds of PUT to the replicas; leading, stepping down, handing over. */
#include "node/own/own_inner.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

void round_begin(struct own *self, struct eval *eval, enum wire_put_kind kind)
{
    eval->round = (struct round){.rid = own_rid(self),
                                 .kind = kind,
                                 .begun_ms = self->now_ms,
                                 .next_ms = self->now_ms,
                                 .wait_ms = RESEND_FIRST};
}

void round_end_claim(struct eval *eval)
{
    if (!eval->round.newcomer_rid)
        eval->round.rid = 0;
}

static bool is_newcomer(const struct round *round, const struct doc *doc, size_t index)
{
    return round->rid && round->newcomer_rid && index + 1 == doc->fence->rep_count;
}

/* Returns the number under which the replica at `index` is asked; 0 without a round. */
static uint32_t round_rid(const struct round *round, const struct doc *doc, size_t index)
{
    return is_newcomer(round, doc, index) ? round->newcomer_rid : round->rid;
}

/* A submission has what it keeps of an earlier run with it, so that no replica runs that again. */
static struct wire_bytes round_bytes(struct own *self, enum wire_put_kind kind,
                                     const struct doc *doc)
{
    owned_delta delta = {0};
    if (kind == WIRE_PUT_SUBMIT) {
        doc_work(doc, &delta);
        delta.sets = doc_own_sets(doc);
    }
    delta.id = doc->id;
    delta.fence = doc->fence;
    /* A replica with another request refuses this one. Under the first ballot all replicas have
     * confirmed the request, unless it was refused and so cancelled. */
    if (kind != WIRE_PUT_SEAL || doc->fence->ballot.epoch > 1 || doc->cancel)
        delta.req = doc->req;
    if (kind == WIRE_PUT_SEAL)
        delta.seal = doc->seal;
    return hold_encoded(&self->out->hold, &delta);
}

/* Returns how many bytes went to each. */
static size_t send_round(struct own *self, struct eval *eval, const struct doc *doc)
{
    struct wire_bytes bytes = {0};
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        if (rep == self->self || (eval->round.acked >> i & 1) || !peers_reachable(self, rep))
            continue;
        bool is_new = is_newcomer(&eval->round, doc, i);
        enum wire_put_kind kind = is_new ? WIRE_PUT_SUBMIT : eval->round.kind;
        if (!bytes.data || is_new)
            bytes = round_bytes(self, kind, doc);
        if (bytes.len > WIRE_DELTA_MAX) {
            self->stats.dropped++;
            continue;
        }
        struct wire_msg *msg = own_send(self, rep, WIRE_PUT);
        msg->put = (struct wire_put){.rid = round_rid(&eval->round, doc, i),
                                     .eid = eval->id,
                                     .kind = (uint8_t)kind,
                                     .delta = bytes};
    }
    return bytes.len;
}

void round_go_on(struct own *self, struct eval *eval, const struct doc *doc)
{
    struct round *round = &eval->round;
    if (!round->rid || ballot_compare(doc->fence->ballot, eval->mine) != 0)
        return;
    if (self->now_ms >= round->next_ms) {
        uint64_t wait_ms = round->wait_ms + send_round(self, eval, doc) / BYTES_PER_MS;
        round->next_ms = self->now_ms + wait_ms + rand_below(&self->rand, round->wait_ms);
        round->wait_ms = round->wait_ms * 2 < RESEND_MOST ? round->wait_ms * 2 : RESEND_MOST;
    }
    own_arm(self, round->next_ms);
}

static size_t votes(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    size_t count = fence_index(doc->fence, self->self) >= 0;
    for (size_t i = 0; i < doc->fence->rep_count; i++)
        count += eval->round.acked >> i & 1;
    return count;
}

bool round_has_all(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    if (OWN_BREAKS(self, OWN_ACK_BEFORE_REPLICAS))
        return true;
    return votes(self, eval, doc) == doc->fence->rep_count;
}

/* Of two replicas the other one's port is closed, and we have all that it had when it was up: there
 * is no majority to wait for. Not so after a leave: with the node that left it is a majority of the
 * list before. A firewall closes ports too, so this node alone is never a majority. */
static bool is_last_of_two(const struct own *self, const struct doc_fence *fence)
{
    int mine = fence_index(fence, self->self);
    if (fence->rep_count != 2 || mine < 0 || own_is_relisted(fence->ballot))
        return false;
    const struct peer *other = peers_find(self, id_node_short(&fence->reps[1 - mine]));
    return other && other->state == OWN_DEAD && other->is_refused && other->is_synced;
}

/* A replica that runs another release may decide the result on its own side, and the sides meet
 * when the upgrade ends. So the wait for a majority begins only when that process has ended. */
uint64_t round_solo_ms(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    uint64_t from_ms = eval->round.begun_ms;
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        const struct peer *peer = peers_find(self, id_node_short(&doc->fence->reps[i]));
        if (peer && peer->apart_ms > from_ms)
            from_ms = peer->apart_ms;
    }
    if (from_ms == NEVER || is_last_of_two(self, doc->fence))
        return from_ms;
    return from_ms + self->config.solo_ms;
}

bool round_has_majority(const struct own *self, const struct eval *eval, const struct doc *doc)
{
    if (ballot_compare(doc->fence->ballot, eval->mine) != 0)
        return false;
    bool abstains = fence_index(doc->fence, self->self) >= 0 && acceptor_abstains(self, doc);
    if (OWN_BREAKS(self, OWN_NO_QUORUM))
        return true;
    /* A list that replaced another one, and that not all have acknowledged: a majority of it need
     * not meet one of the old list, which may have come to a result of its own. */
    if (eval->is_refused && eval->is_replaced && !OWN_BREAKS(self, OWN_REFUSE_BY_HALF))
        return round_has_all(self, eval, doc);
    return votes(self, eval, doc) - abstains > doc->fence->rep_count / 2;
}

/* ---- answers --------------------------------------------------------------------------------- */

/* What a repository was found to hold is no part of a promise, but who promises may have forgotten
 * already what opens it, for it has what was found: so a claimant reads that before the promise
 * counts. Else it could find another commit, and be lost with the only bundle of it. */
static bool must_be_seen(const struct eval *eval, const struct doc *doc, int index)
{
    return eval->round.kind == WIRE_PUT_CLAIM && eval->stage != STAGE_HANDING &&
           !eval->is_refused && !(eval->round.seen >> index & 1) && doc->req &&
           doc_hash_is_set(&doc->req->secret) && !doc->cancel && !doc->seal;
}

void lead_put_ok(struct own *self, uint64_t peer, const struct wire_put_ok *ok)
{
    struct eval *eval = evals_find(self, ok->eid);
    const struct doc *doc = eval ? own_doc(self, ok->eid) : NULL;
    int index = doc ? fence_index(doc->fence, peer) : -1;
    if (index < 0 || ok->rid == 0 || ok->rid != round_rid(&eval->round, doc, (size_t)index) ||
        ballot_compare(doc->fence->ballot, eval->mine) != 0)
        return;
    struct ballot theirs = ok->seal;
    struct ballot ours = doc->seal ? doc->seal->ballot : (struct ballot){0};
    if (ballot_compare(theirs, ours) > 0 && !OWN_BREAKS(self, OWN_NO_ADOPTION)) {
        /* its promise counts when what it has accepted is known here */
        reads_begin(self, &(struct read){.purpose = READ_NEWER, .id = ok->eid, .peer = peer});
        return;
    }
    if (must_be_seen(eval, doc, index)) {
        reads_begin(self, &(struct read){.purpose = READ_NEWER,
                                         .id = ok->eid,
                                         .peer = peer,
                                         .round = eval->round.rid});
        return;
    }
    eval->round.acked |= 1u << index;
    eval_look(self, eval);
}

void lead_put_low(struct own *self, uint64_t peer, const struct wire_put_low *low)
{
    struct eval *eval = evals_find(self, low->eid);
    if (!eval)
        return;
    const struct doc *doc = own_doc(self, low->eid);
    struct ballot fence = low->fence;
    bool is_ours = eval->round.rid != 0 && low->rid != 0 &&
                   (low->rid == eval->round.rid || low->rid == eval->round.newcomer_rid);
    if (low->why == WIRE_LOW_CONFLICT && is_ours && eval->stage == STAGE_ACCEPTING &&
        !eval->is_refused) {
        accept_refuse(self, eval, OWN_TAKEN);
        return;
    }
    if (low->why == WIRE_LOW_REFUSED && is_ours && doc && fence_index(doc->fence, peer) >= 0)
        eval->round.missing |= 1u << fence_index(doc->fence, peer);
    if (doc && ballot_compare(fence, eval_top(eval, doc)) > 0) {
        eval->heard = fence;
        reads_begin(self, &(struct read){.purpose = READ_NEWER, .id = low->eid, .peer = peer});
    }
    eval_look(self, eval);
}

/* ---- leading --------------------------------------------------------------------------------- */

/* The time before the first leader begins, in which the replicas store the request, counts as
 * preparing. A later leader does not know what has happened before it. */
static void begin_periods(const struct own *self, struct eval *eval, const struct doc *doc)
{
    if (eval->periods.count > 0)
        return;
    uint64_t age_ms = self->wall_ms - u64_min(doc->req->created_ms, self->wall_ms);
    eval->submitted_ms = self->now_ms - age_ms;
    periods_note(&eval->periods, eval->mine.epoch == 1 ? PERIOD_PREPARING : PERIOD_UNKNOWN, 0);
}

void lead_activate(struct own *self, struct eval *eval)
{
    const struct doc *doc = own_doc(self, eval->id);
    eval->stage = STAGE_ACTIVE;
    if (!eval->is_refused) {
        struct own_effect *news = own_emit(self, OWN_NEWS, eval->id);
        news->fence = eval->mine;
        news->gen = self->config.gen;
        if (!doc->seal && !doc->cancel && !doc_is_complete(doc)) {
            own_emit(self, OWN_ACTIVE, eval->id)->fence = eval->mine;
            eval->is_told = true;
            begin_periods(self, eval, doc);
        }
    }
    eval_look(self, eval);
}

void own_note_period(struct own *self, uint64_t id, enum period_kind kind, uint64_t now_ms)
{
    struct eval *eval = evals_find(self, id);
    if (eval && eval->is_told && eval->periods.count > 0)
        periods_note(&eval->periods, kind, now_ms - eval->submitted_ms);
}

const struct periods *own_periods(const struct own *self, uint64_t id)
{
    static const struct periods none;
    const struct eval *eval = evals_find(self, id);
    return eval ? &eval->periods : &none;
}

void lead_end(struct own *self, struct eval *eval)
{
    own_note_period(self, eval->id, PERIOD_UNKNOWN, self->now_ms);
    if (eval->is_told)
        own_emit(self, OWN_STEPPED_DOWN, eval->id)->fence = eval->mine;
    eval->is_told = false;
}

void lead_step_down(struct own *self, struct eval *eval)
{
    lead_end(self, eval);
    eval->stage = STAGE_IDLE;
    eval->round.rid = 0;
    eval->is_solo = false;
    eval->situation = 0;
    self->stats.stepped_down++;
}

/* ---- handing over ---------------------------------------------------------------------------- */

/* A replica that is there, else whoever is: but nobody else has the repositories' secret. */
static const struct peer *successor(const struct own *self, const struct doc *doc)
{
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        const struct peer *peer = peers_find(self, id_node_short(&doc->fence->reps[i]));
        if (peer_can_keep(peer))
            return peer;
    }
    struct id_node best;
    if (docs_needs_secret(self->config.docs, doc))
        return NULL;
    return peers_best(self, doc->id, NULL, &best, 1) ? peers_find(self, id_node_short(&best))
                                                     : NULL;
}

void lead_hand_to(struct own *self, struct eval *eval, struct doc_fence *fence)
{
    if (OWN_BREAKS(self, OWN_HAND_OVER_LIFE))
        fence->gen = peers_find(self, fence->ballot.owner)->gen;
    eval->stage = STAGE_MINTING;
    eval->mine = fence->ballot;
    eval->handed_ms = self->now_ms;
    own_append(self, APPEND_HAND_OVER, &(struct delta){.id = eval->id, .fence = fence});
}

static void hand_over(struct own *self, struct eval *eval, const struct doc *doc)
{
    const struct peer *to = successor(self, doc);
    lead_end(self, eval);
    eval->is_solo = false;
    eval->round.rid = 0;
    if (!to || eval_top(eval, doc).epoch >= OWN_EPOCH_MAX) { /* it goes on in the next life */
        eval->stage = STAGE_IDLE;
        return;
    }
    struct doc_fence fence = *doc->fence;
    fence.ballot = (struct ballot){.epoch = eval_top(eval, doc).epoch + 1, .owner = to->id};
    fence.gen = 0; /* no life of its owner's has minted it: it claims under a ballot of its own */
    lead_hand_to(self, eval, &fence);
}

void lead_handed(struct own *self, struct eval *eval, enum err_code code)
{
    if (eval->stage != STAGE_MINTING)
        return;
    eval->stage = code ? STAGE_IDLE : STAGE_HANDING;
    round_begin(self, eval, WIRE_PUT_CLAIM);
    eval_look(self, eval);
}

/* The successor claims as soon as it knows; that a majority knows too is enough for us. */
void lead_look_handing(struct own *self, struct eval *eval, const struct doc *doc)
{
    uint64_t to = doc->fence->ballot.owner;
    int index = fence_index(doc->fence, to);
    bool is_told = index < 0 || eval->round.acked >> index & 1;
    own_arm(self, eval->handed_ms + HAND_OVER_MAX);
    if (index < 0 && eval->round.begun_ms == eval->round.next_ms && peers_reachable(self, to)) {
        struct delta delta = {.id = doc->id, .req = doc->req, .fence = doc->fence};
        struct wire_msg *msg = own_send(self, to, WIRE_PUT);
        msg->put = (struct wire_put){.rid = own_rid(self),
                                     .eid = doc->id,
                                     .kind = WIRE_PUT_DATA,
                                     .delta = hold_encoded(&self->out->hold, &delta)};
    }
    round_go_on(self, eval, doc);
    if ((is_told && round_has_majority(self, eval, doc)) ||
        self->now_ms >= eval->handed_ms + HAND_OVER_MAX) {
        eval->stage = STAGE_IDLE;
        eval->round.rid = 0;
    }
}

static bool can_hand_over(const struct eval *eval)
{
    return eval->stage == STAGE_CLAIMING || eval->stage == STAGE_ACTIVE ||
           eval->stage == STAGE_VOTING;
}

void lead_leave(struct own *self)
{
    self->is_leaving = true;
    self->leave_ms = self->now_ms;
    evals_look_all(self);
}

void lead_check_left(struct own *self)
{
    if (!self->is_leaving || self->is_handed_over)
        return;
    bool is_over = true;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct eval *eval = self->evals[i];
        const struct doc *doc = eval->stage != STAGE_DEAD ? own_doc(self, eval->id) : NULL;
        bool must_stay = doc && relist_must_stay(self, doc);
        if (doc && can_hand_over(eval) &&
            !(must_stay && !eval->is_solo && relist_may_lead(self, doc)))
            hand_over(self, eval, doc);
        if (must_stay) {
            own_arm(self, self->leave_ms + RELIST_MAX);
            is_over = false;
        }
        is_over = is_over && (eval->stage == STAGE_IDLE || eval->stage == STAGE_READING ||
                              eval->stage == STAGE_DEAD);
    }
    self->is_handed_over = is_over;
    if (is_over)
        own_emit(self, OWN_HANDED_OVER, 0);
}
