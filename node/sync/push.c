/* Stores the news that peers send. */
#include "node/sync/sync_inner.h"

#include "proto/base/hash.h"

/* Returns whether it came lately, and remembers it. */
static bool was_seen(struct sync *self, const void *bytes, size_t len)
{
    uint64_t hash = hash_u64(bytes, len);
    uint64_t *place = &self->seen[hash % SEEN_COUNT];
    bool was_there = *place == hash;
    *place = hash;
    return was_there;
}

/* A round of sync finds the conflict, or brings the request and the news with it. Until the request
 * is here, only news that could end or block another request has to wait. */
static bool may_be_of_other_request(const struct doc *doc, const struct wire_delta *message,
                                    const struct delta *delta)
{
    if (!message->req)
        return false;
    if (doc && doc->req)
        return message->req != doc_req_digest(doc);
    return !delta->req && (delta->seal || delta->cancel || delta->fence);
}

void push_delta(struct sync *self, uint64_t peer, const struct wire_delta *message)
{
    const struct docs *docs = self->config.docs;
    owned_delta delta = {0};
    struct err err = ERR_INIT;
    if (was_seen(self, message->delta.data, message->delta.len))
        return;
    if (packed_decode(&message->delta, &delta, &err) || delta.id != message->eid) {
        self->stats.ignored++;
        return;
    }
    if (spread_is_work(&delta))
        rounds_expect_news(self);
    const struct doc *doc = docs->find(docs->arg, delta.id);
    if ((doc && doc_has(doc, &delta)) || doc_would_expire(doc, &delta))
        return;
    if (may_be_of_other_request(doc, message, &delta)) {
        /* The request may still wait for the disk. Its digest stands for the document's. */
        if (!doc || !doc->req)
            pulls_add(self, &(struct pull){
                                .id = delta.id, .peer = peer, .dig = message->req, .is_news = true});
        rounds_doubt_news(self);
        return;
    }
    if (self->append_count - self->append_first >= APPENDS_MAX) {
        self->stats.dropped++;
        rounds_doubt_news(self);
        return;
    }
    sync_append(self, &delta);
}
