/* A replica's side: PUT is answered when it is durable; READ with what is. */
#include "node/own/own_inner.h"

#include "node/doc/doc_json.h"
#include "node/doc/doc_sketch.h"
#include "proto/base/mem.h"

#include <string.h>

static const struct doc *find(const struct own *self, uint64_t id)
{
    return self->config.docs->find(self->config.docs->arg, id);
}

/* ---- answers --------------------------------------------------------------------------------- */

bool acceptor_abstains(const struct own *self, const struct doc *doc)
{
    const struct docs *docs = self->config.docs;
    if (!docs->loss || !doc->fence || doc_is_final(doc) || OWN_BREAKS(self, OWN_VOTE_AFTER_LOSS))
        return false;
    enum docs_loss loss = docs->loss(docs->arg, doc->id, doc->req ? doc->req->created_ms : 0);
    for (size_t i = 0; loss == DOCS_LOST_RECORDS && i < doc->fence->rep_count; i++) {
        uint64_t rep = id_node_short(&doc->fence->reps[i]);
        const struct peer *peer = peers_find(self, rep);
        /* Lost records that counted in a majority are back after a round with each replica. */
        if (rep != self->self && (!peer || !peer->is_synced))
            return true;
    }
    return loss >= DOCS_LOST_RESULT;
}

static void say_ok(struct own *self, const struct append *put)
{
    const struct doc *doc = find(self, put->id);
    if (doc && put->ballot.epoch > 0 && acceptor_abstains(self, doc))
        return; /* The leader asks again. */
    /* The result has replaced any proposal that this replica accepted, so it cannot report that one
     * to a new leader. The leader gets the result by sync. */
    if (put->is_vote && doc && doc->seal && doc->seal->state != DOC_PROPOSED)
        return;
    struct wire_msg *msg = own_send(self, put->peer, WIRE_PUT_OK);
    msg->put_ok = (struct wire_put_ok){.rid = put->rid, .eid = put->id};
    if (doc && doc->seal)
        msg->put_ok.seal = doc->seal->ballot;
    if (put->dig && (!doc || doc->digest != put->dig)) {
        struct buf sketch = BUF_INIT;
        doc_sketch_encode_facts(doc, &sketch);
        msg->put_ok.sketch.len = sketch.len;
        msg->put_ok.sketch.data = hold_memory(&self->out->hold, buf_steal(&sketch));
    }
}

static void say_low(struct own *self, const struct append *put, enum wire_why_low why)
{
    const struct doc *doc = find(self, put->id);
    struct wire_msg *msg = own_send(self, put->peer, WIRE_PUT_LOW);
    msg->put_low = (struct wire_put_low){.rid = put->rid, .eid = put->id, .why = (uint8_t)why};
    if (doc && why != WIRE_LOW_CONFLICT)
        msg->put_low.fence = own_promised(doc);
    self->stats.lows++;
}

/* What was promised is higher than this PUT. Those without a ballot ask for no promise. */
static bool is_low(const struct own *self, const struct append *put)
{
    const struct doc *doc = find(self, put->id);
    return doc && put->ballot.epoch > 0 && !OWN_BREAKS(self, OWN_NO_PROMISE) &&
           ballot_compare(own_promised(doc), put->ballot) > 0;
}

/* It was deleted, and its leader has not heard of that. */
static bool is_past(const struct own *self, uint64_t id)
{
    struct docs_info info;
    return self->config.docs->info(self->config.docs->arg, id, &info) && info.is_past;
}

void acceptor_appended(struct own *self, const struct append *put, enum err_code code)
{
    if (put->is_answered)
        return;
    if (code == ERR_CONFLICT)
        say_low(self, put, WIRE_LOW_CONFLICT);
    else if (code || (put->ballot.epoch > 0 && is_past(self, put->id)))
        say_low(self, put, WIRE_LOW_REFUSED);
    else if (is_low(self, put))
        say_low(self, put, WIRE_LOW_FENCE);
    else
        say_ok(self, put);
}

/* ---- PUT ------------------------------------------------------------------------------------- */

static void append_put(struct own *self, const struct append *put, struct delta *delta)
{
    if (self->append_count - self->append_first >= APPENDS_MAX) {
        self->stats.dropped++;
        return;
    }
    const struct doc *doc = find(self, put->id);
    if (OWN_BREAKS(self, OWN_SEAL_JOIN_MIN) && doc && doc->seal)
        delta->seal = NULL;
    struct append *append = own_append_owned(self, APPEND_PUT, delta);
    uint64_t token = append->token;
    *append = *put;
    append->token = token;
    append->kind = APPEND_PUT;
    if (OWN_BREAKS(self, OWN_ACK_BEFORE_FSYNC)) {
        append->is_answered = true;
        say_ok(self, put);
    }
}

/* A PUT that was sent again because the answer was lost costs no second append. */
static bool is_done(const struct own *self, const struct delta *delta)
{
    const struct doc *doc = find(self, delta->id);
    return doc ? doc_has(doc, delta) : delta_is_empty(delta);
}

static bool is_missing(const struct own *self, const struct hash *blob)
{
    const struct docs *docs = self->config.docs;
    return doc_hash_is_set(blob) && !docs->has_blob(docs->arg, blob);
}

/* Under a fence that is new here the commits that were found are nobody's choice yet. */
static bool is_new_fence(const struct doc *doc, const struct delta *delta)
{
    return !doc->fence || ballot_compare(doc->fence->ballot, delta->fence->ballot) != 0;
}

/* It is forgotten by who will not need it any more, and that is for good. */
static bool needs_secret(const struct own *self, const struct delta *delta)
{
    const struct doc *doc = find(self, delta->id);
    bool is_open = false;
    if (doc && doc->req && !doc->cancel && !doc_is_final(doc) &&
        own_is_relisted(delta->fence->ballot)) { /* the others forget it when all is cloned */
        for (uint32_t p = 0; p < doc->req->project_count; p++)
            is_open = is_open || doc_is_uncloned(doc, p);
        return is_open || doc->req->statuses || doc->req->env.count > 0;
    }
    if (doc && doc->req &&
        (doc->cancel || doc_is_final(doc) || !is_new_fence(doc, delta) ||
         OWN_BREAKS(self, OWN_NO_SECRET_AGAIN)))
        return docs_needs_secret(self->config.docs, doc);
    for (size_t p = 0; p < delta->req->project_count; p++)
        is_open = is_open || (!doc_hash_is_set(&delta->req->projects[p].bundle) &&
                              !delta->req->projects[p].failure);
    return is_open || delta->req->statuses || delta->req->env.count > 0;
}

/* A submission's bundles and its secret come first: who says that he has it, has all of it. */
static bool fetch_bundles(struct own *self, const struct append *put, struct delta *delta)
{
    const struct doc_req *req = delta->req;
    struct hash *missing =
        hold_memory(&self->out->hold, mem_new_array(doc_bundles_max(req) + 1, sizeof *missing));
    size_t wanted = delta_bundles(delta, missing);
    size_t count = 0;
    for (size_t i = 0; i < wanted; i++)
        if (is_missing(self, &missing[i]))
            missing[count++] = missing[i];
    size_t bundles = count;
    if (needs_secret(self, delta) && is_missing(self, &req->secret))
        missing[count++] = req->secret;
    if (count == 0)
        return false;
    if (self->fetch_count >= FETCHES_MAX) {
        self->stats.dropped++;
        return true;
    }
    self->fetches =
        mem_grow(self->fetches, &self->fetch_room, self->fetch_count + 1, sizeof *self->fetches);
    struct fetch *fetch = &self->fetches[self->fetch_count++];
    *fetch = (struct fetch){.token = ++self->last_token,
                            .peer = put->peer,
                            .rid = put->rid,
                            .ballot = put->ballot,
                            .delta = *delta};
    *delta = (struct delta){0};
    struct own_effect *effect = own_emit(self, OWN_FETCH, put->id);
    effect->token = fetch->token;
    effect->peer = put->peer;
    effect->blobs = missing;
    effect->blob_count = count;
    effect->secret = count > bundles ? &missing[bundles] : NULL;
    effect->at = fetch->delta.fence;
    effect->req = req;
    return true;
}

/* It came before, and is on its way to the disk or waits for bundles: its answer comes of itself.
 * (A seal of many modules takes longer than the time after which it is sent again.) */
static bool is_under_way(const struct own *self, uint64_t peer, uint32_t rid)
{
    for (size_t i = self->append_first; i < self->append_count; i++)
        if (self->appends[i].kind == APPEND_PUT && self->appends[i].peer == peer &&
            self->appends[i].rid == rid)
            return true;
    for (size_t i = 0; i < self->fetch_count; i++)
        if (self->fetches[i].peer == peer && self->fetches[i].rid == rid)
            return true;
    return false;
}

/* A base that was here when the fetch of its patch began may have been evicted or repacked. */
static bool lacks_base(const struct own *self, const struct doc_req *req)
{
    return req->project_count == 1 && is_missing(self, &req->projects[0].base.bundle);
}

void acceptor_fetched(struct own *self, uint64_t token, bool is_ok)
{
    for (size_t i = 0; i < self->fetch_count; i++) {
        if (self->fetches[i].token != token)
            continue;
        struct fetch fetch = self->fetches[i];
        self->fetch_count--;
        memmove(&self->fetches[i], &self->fetches[i + 1],
                (self->fetch_count - i) * sizeof *self->fetches);
        struct append put = {
            .id = fetch.delta.id, .peer = fetch.peer, .rid = fetch.rid, .ballot = fetch.ballot};
        if (is_ok && lacks_base(self, fetch.delta.req) && fetch_bundles(self, &put, &fetch.delta))
            return;
        if (is_ok)
            append_put(self, &put, &fetch.delta);
        else
            say_low(self, &put, WIRE_LOW_REFUSED);
        delta_fini(&fetch.delta);
        return;
    }
}

void acceptor_free(struct own *self)
{
    for (size_t i = 0; i < self->fetch_count; i++)
        delta_fini(&self->fetches[i].delta);
    free(self->fetches);
}

static bool asks_for_promise(uint8_t kind)
{
    return kind == WIRE_PUT_SUBMIT || kind == WIRE_PUT_CLAIM || kind == WIRE_PUT_SEAL;
}

/* Who had this address before was named a replica: what he was to keep is not for this node. */
static bool is_for_another(const struct own *self, const struct wire_put *put,
                           const struct delta *delta)
{
    return put->kind == WIRE_PUT_SUBMIT && fence_index(delta->fence, self->self) < 0 &&
           !OWN_BREAKS(self, OWN_STRANGER_ACCEPTS);
}

void acceptor_put(struct own *self, uint64_t peer, const struct wire_put *message)
{
    owned_delta delta = {0};
    struct err err = ERR_INIT;
    struct append put = {
        .id = message->eid, .peer = peer, .rid = message->rid, .dig = message->dig};
    if (is_under_way(self, peer, message->rid))
        return;
    if (packed_decode(&message->delta, &delta, &err) ||
        delta.id != message->eid || (asks_for_promise(message->kind) && !delta.fence) ||
        is_for_another(self, message, &delta)) {
        self->stats.ignored++;
        return;
    }
    if (asks_for_promise(message->kind))
        put.ballot = delta.fence->ballot;
    put.is_vote = message->kind == WIRE_PUT_CLAIM || message->kind == WIRE_PUT_SEAL;
    /* Only a node that leaves hands a ballot over. Its gossip may come too late to keep it out of
     * the next list of replicas. */
    struct peer *sender = peers_find(self, peer);
    if (sender && message->kind == WIRE_PUT_CLAIM && delta.fence->gen == 0 &&
        own_is_relisted(put.ballot))
        sender->is_draining = true;
    if (asks_for_promise(message->kind) && is_past(self, put.id))
        say_low(self, &put, WIRE_LOW_REFUSED);
    else if (is_low(self, &put))
        say_low(self, &put, WIRE_LOW_FENCE);
    else if (message->kind == WIRE_PUT_SUBMIT && delta.req &&
             !(OWN_BREAKS(self, OWN_ACK_WITHOUT_BUNDLES) && is_done(self, &delta)) &&
             fetch_bundles(self, &put, &delta))
        return; /* also where the document is here already: a reader of it has no bundles */
    else if (is_done(self, &delta))
        say_ok(self, &put);
    else
        append_put(self, &put, &delta);
}

/* ---- READ ------------------------------------------------------------------------------------ */

struct answer {
    struct own *own;
    uint64_t peer;
    const struct wire_read *read;
    uint32_t count;
    size_t last; /* index of its effect */
};

static void send_piece(void *arg, const struct delta *piece)
{
    struct answer *self = arg;
    struct wire_bytes bytes = hold_encoded(&self->own->out->hold, piece);
    if (bytes.len > WIRE_DELTA_MAX) {
        self->own->stats.dropped++;
        return;
    }
    struct wire_msg *msg = own_send(self->own, self->peer, WIRE_DOC);
    msg->doc = (struct wire_doc){.rid = self->read->rid,
                                 .eid = self->read->eid,
                                 .seq = self->count++,
                                 .more = true,
                                 .delta = bytes};
    self->last = self->own->out->count - 1;
}

void acceptor_read(struct own *self, uint64_t peer, const struct wire_read *read)
{
    struct answer answer = {.own = self, .peer = peer, .read = read};
    const struct doc *doc = find(self, read->eid);
    if (!doc) {
        own_send(self, peer, WIRE_DOC)->doc = (struct wire_doc){.rid = read->rid, .eid = read->eid};
        return;
    }
    doc_sketch_split(doc, read->sketch.data, read->sketch.len, send_piece, &answer);
    if (answer.count == 0)
        send_piece(&answer, &(struct delta){.id = read->eid});
    self->out->effects[answer.last].msg.doc.more = false;
}
