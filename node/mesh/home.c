#include "node/mesh/home.h"

#include "node/mesh/standing.h"
#include "node/mesh/step.h"
#include "node/own/packed.h"
#include "proto/base/mem.h"

#define ASK_AGAIN_MS  250
#define SEND_AGAIN_MS 1000
#define GIVE_UP_MS    15000 /* a little more than own waits while nothing moves */

/* ---- is it known? ---------------------------------------------------------------------------- */

static void ask(struct mesh *self, struct submission *submission)
{
    submission->stage = SUBMISSION_ASKS;
    submission->asked = MESH_OWN_TOKEN | ++self->last_token;
    step_own(self, (struct own_event){
                       .kind = OWN_ASK, .id = submission->eval, .token = submission->asked});
}

static void confirm(struct mesh *self, struct submission *submission);

static void wait_for_leader(struct mesh *self, struct submission *submission)
{
    submission->stage = SUBMISSION_KNOWN;
    submission->ask_ms = self->now_ms + ASK_AGAIN_MS;
}

/* It is here: whose is it, and does it stand? */
static void judge_known(struct mesh *self, struct submission *submission, const struct doc *doc)
{
    unsigned replicas;
    enum mesh_standing standing = mesh_standing(self, doc->id, &replicas);
    if (!submission_has_body(submission, &doc->req->body))
        submission_refuse(self, submission, WIRE_SUBMITTED_OTHER);
    else if (standing == MESH_ACKNOWLEDGED)
        submission_accept(self, submission, doc->id, replicas);
    else if (standing == MESH_WITHDRAWN)
        submission_refuse(self, submission, WIRE_SUBMITTED_TAKEN);
    else if (standing_was_led(self, doc))
        confirm(self, submission);
    else
        wait_for_leader(self, submission);
}

/* ---- new ------------------------------------------------------------------------------------- */

/* Returns a random id in the family of the key's hash. */
static uint64_t draw_id(struct mesh *self, uint64_t key_hash)
{
    uint64_t id;
    do {
        uint64_t random =
            OWN_BREAKS(self, OWN_DERIVE_ID) ? ~key_hash : hash_weight(self->config.boot, ++self->last_token);
        id = (random & ID_EVAL_MAX & ~ID_FAMILY_MASK) | id_family(key_hash);
    } while (id == key_hash || id == 0);
    return id;
}

static void offer(struct mesh *self, struct submission *submission)
{
    struct delta *delta = step_copy(self, &submission->delta, sizeof *delta);
    if (delta->req->key_hash)
        delta->id = draw_id(self, submission->eval);
    submission->stage = SUBMISSION_OFFERED;
    submission->offered = delta->id;
    home_reset_timeout(self, submission);
    step_own(self, (struct own_event){.kind = OWN_SUBMIT, .id = delta->id, .delta = delta});
}

static size_t missing_blobs(const struct mesh *self, const struct delta *delta, struct hash *out)
{
    size_t wanted = delta_bundles(delta, out);
    size_t count = 0;
    for (size_t i = 0; i < wanted; i++)
        if (!mesh_has_blob(self, &out[i]))
            out[count++] = out[i];
    return count;
}

/* What is known already may have been cloned since, and the secret forgotten by all. */
static bool needs_secret(const struct mesh *self, const struct submission *submission)
{
    const struct doc *doc = mesh_doc(self, submission->eval);
    return !doc || !doc->req || docs_needs_secret(self->config.docs, doc);
}

/* From all that wait: each of them has the bundles and the secret. Returns false when they are
 * here. */
static bool fetch(struct mesh *self, struct submission *submission)
{
    const struct doc_req *req = submission->delta.req;
    struct hash *missing = step_scratch(self, (doc_bundles_max(req) + 1) * sizeof *missing);
    size_t bundles = missing_blobs(self, &submission->delta, missing);
    size_t count = bundles;
    if (needs_secret(self, submission) && !mesh_has_blob(self, &req->secret))
        missing[count++] = req->secret;
    uint64_t sources[SUBMISSION_WAITS_MAX];
    size_t source_count = 0;
    for (size_t i = 0; i < submission->wait_count; i++)
        if (submission->waits[i].peer)
            sources[source_count++] = submission->waits[i].peer;
    if (count == 0)
        return false;
    submission->stage = SUBMISSION_FETCHES;
    submission->until_ms = UINT64_MAX;
    struct pending_blobs wanted = {.blobs = missing, .count = count, .has_secret = count > bundles};
    struct pending_fetch *fetch = pending_fetch(self, &wanted, sources, source_count);
    fetch->is_submission = true;
    submission->asked = fetch->token;
    return true;
}

static void take_in(struct mesh *self, struct submission *submission)
{
    struct wire_found found = mesh_find_key(self, submission->eval);
    if (found.eid && !submission_has_body(submission, &found.body))
        submission_refuse(self, submission, WIRE_SUBMITTED_OTHER);
    else if (found.eid)
        submission_accept(self, submission, found.eid, found.replicas);
    else if (!fetch(self, submission))
        offer(self, submission);
}

void home_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok)
{
    struct submission *at = self->submissions;
    while (at && (at->stage != SUBMISSION_FETCHES || at->asked != fetch->token))
        at = at->next;
    if (!at)
        return;
    home_reset_timeout(self, at);
    if (is_ok)
        ask(self, at); /* it may have come another way in the meantime */
    else
        submission_refuse(self, at, WIRE_SUBMITTED_TOO_LATE);
}

bool home_read_done(struct mesh *self, uint64_t token)
{
    struct submission *at = self->submissions;
    while (at && (at->stage != SUBMISSION_ASKS || at->asked != token))
        at = at->next;
    if (!at)
        return false;
    const struct doc *doc = mesh_doc(self, at->eval);
    const struct docs *docs = self->config.docs;
    bool is_lost = docs->loss && docs->loss(docs->arg, at->eval, 0) == DOCS_LOST_FOR_GOOD;
    if (is_lost || (doc && doc_is_gone(doc))) /* the id is burnt */
        submission_refuse(self, at, WIRE_SUBMITTED_TAKEN);
    else if (doc && doc->req)
        judge_known(self, at, doc);
    else
        take_in(self, at);
    return true;
}

static struct submission *find_offered(const struct mesh *self, uint64_t eval)
{
    struct submission *at = self->submissions;
    while (at && (at->stage != SUBMISSION_OFFERED || at->offered != eval))
        at = at->next;
    return at;
}

bool home_accepted(struct mesh *self, uint64_t eval, unsigned replicas)
{
    struct submission *submission = find_offered(self, eval);
    if (!submission)
        return false;
    submission_accept(self, submission, eval, replicas);
    return true;
}

bool home_refused(struct mesh *self, uint64_t eval, enum own_why why)
{
    static const enum wire_why_submitted whys[] = {[OWN_TOO_FEW] = WIRE_SUBMITTED_TOO_FEW,
                                                   [OWN_TOO_LATE] = WIRE_SUBMITTED_TOO_LATE,
                                                   [OWN_TAKEN] = WIRE_SUBMITTED_TAKEN,
                                                   [OWN_NO_DISK] = WIRE_SUBMITTED_NO_DISK,
                                                   [OWN_LEAVING] = WIRE_SUBMITTED_LEAVING};
    struct submission *submission = find_offered(self, eval);
    if (!submission)
        return false;
    if (why == OWN_TAKEN) { /* it came another way in the meantime */
        submission->stage = SUBMISSION_KNOWN;
        submission->ask_ms = self->now_ms;
    } else {
        submission_refuse(self, submission, whys[why]);
    }
    return true;
}

/* ---- known, led, and perhaps not on its replicas ----------------------------------------------
 *
 * The request is PUT to each of them under the fence that they have promised: who says that he has
 * it, has its bundles, too. The question is not own's, and its number says so. */

static bool is_confirmed(const struct submission *submission, const struct doc_fence *fence,
                         bool is_late)
{
    unsigned count = (unsigned)__builtin_popcount(submission->acked);
    size_t enough = fence->rep_count / 2 + 1;
    return count == fence->rep_count || (is_late && count >= 2 && count >= enough);
}

static void put(struct mesh *self, struct submission *submission, const struct doc *doc)
{
    owned_buf delta = BUF_INIT;
    struct delta whole = submission->delta;
    whole.req = doc->req;
    whole.fence = doc->fence;
    packed_encode(&whole, &delta);
    struct wire_msg msg = {.kind = WIRE_PUT,
                           .put = {.rid = submission->rid,
                                   .eid = doc->id,
                                   .kind = WIRE_PUT_SUBMIT,
                                   .delta = {(const uint8_t *)delta.data, delta.len}}};
    for (size_t i = 0; i < doc->fence->rep_count; i++) {
        uint64_t node = id_node_short(&doc->fence->reps[i]);
        if (node == self->self)
            submission->acked |= UINT32_C(1) << i;
        else if (!(submission->acked >> i & 1))
            step_send(self, node, &msg);
    }
}

static void look_confirmed(struct mesh *self, struct submission *submission, bool is_late)
{
    const struct doc *doc = mesh_doc(self, submission->eval);
    if (!doc || !doc->fence || !standing_was_led(self, doc)) {
        wait_for_leader(self, submission);
    } else if (is_confirmed(submission, doc->fence, is_late)) {
        submission_accept(self, submission, doc->id,
                          (unsigned)__builtin_popcount(submission->acked));
    } else if (is_late) {
        submission->ask_ms = self->now_ms + SEND_AGAIN_MS;
        put(self, submission, doc);
    }
}

static void confirm(struct mesh *self, struct submission *submission)
{
    const struct doc *doc = mesh_doc(self, submission->eval);
    if (fetch(self, submission))
        return;
    submission->stage = SUBMISSION_CONFIRMS;
    submission->rid = OWN_RID_SYNC | (uint32_t)++self->last_token;
    submission->acked = 0;
    submission->ask_ms = self->now_ms + SEND_AGAIN_MS;
    put(self, submission, doc);
    look_confirmed(self, submission, false);
}

static struct submission *find_confirming(const struct mesh *self, uint32_t rid)
{
    struct submission *at = self->submissions;
    while (at && (at->stage != SUBMISSION_CONFIRMS || at->rid != rid))
        at = at->next;
    return at;
}

bool home_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok)
{
    struct submission *submission = find_confirming(self, ok->rid);
    const struct doc *doc = submission ? mesh_doc(self, submission->eval) : NULL;
    for (size_t i = 0; doc && doc->fence && i < doc->fence->rep_count; i++)
        if (id_node_short(&doc->fence->reps[i]) == peer)
            submission->acked |= UINT32_C(1) << i;
    if (submission)
        look_confirmed(self, submission, false);
    return submission != NULL;
}

bool home_put_low(struct mesh *self, const struct wire_put_low *low)
{
    struct submission *submission = find_confirming(self, low->rid);
    if (submission) /* the fence has moved on: look again */
        wait_for_leader(self, submission);
    return submission != NULL;
}

/* ---- its life -------------------------------------------------------------------------------- */

void home_reset_timeout(struct mesh *self, struct submission *submission)
{
    submission->until_ms = self->now_ms + GIVE_UP_MS;
}

void home_begin(struct mesh *self, struct submission *submission)
{
    home_reset_timeout(self, submission);
    ask(self, submission);
}

void home_tick(struct mesh *self, struct submission *submission)
{
    if (submission->stage == SUBMISSION_KNOWN)
        ask(self, submission);
    else
        look_confirmed(self, submission, true);
}
