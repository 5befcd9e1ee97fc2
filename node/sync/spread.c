/* Sends the changes of documents to all peers. Each change has one sender, normally the leader of
 * its evaluation, and receivers do not pass it on. So a node decodes and stores it once.
 *
 * Most changes are work: plans and results. Those of one evaluation are merged into one message,
 * because a synced write costs the receiver far more than a record does. */
#include "node/sync/sync_inner.h"

#include "node/doc/doc_copy.h"
#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/u64.h"

/* A message takes no further delta when it has so many plans and results. */
#define MERGED_MAX 256

/* The unsent changes of one document. */
struct news {
    uint64_t id;          /* first: see byid.h */
    struct delta *deltas; /* owned; in the order in which they were stored */
    size_t count, capacity;
    bool is_for_flush;    /* dropped at `all_ms`, unless a flush comes first */
    size_t replicated;    /* The replicas already have so many of them. */
    uint64_t replicas_ms; /* When the replicas get the rest, or NEVER. */
    uint64_t all_ms;      /* When all peers do. */
};

enum audience { TO_REPLICAS, TO_OTHERS };

/* ---- which node sends a change --------------------------------------------------------------- */

/* Any node may make these changes, without the leader. */
static bool bypasses_leader(const struct delta *delta)
{
    return delta->cancel || delta->past || delta->conflicts || delta->base_count > 0 ||
           delta->fact_count > 0;
}

bool spread_is_work(const struct delta *delta)
{
    struct delta rest = *delta;
    rest.sets.count = rest.plan_count = rest.res_count = 0;
    return delta_is_empty(&rest);
}

static bool is_sender(const struct sync *self, const struct doc *doc, const struct delta *delta)
{
    if (delta->seal) /* A proposal concerns only the replicas, which get it for their vote. */
        return delta->seal->ballot.owner == self->config.self &&
               (delta->seal->state != DOC_PROPOSED || delta->com.epoch > 0);
    const struct peer *leader = doc->fence ? sync_peer(self, doc->fence->ballot.owner) : NULL;
    return bypasses_leader(delta) || !leader || !leader->is_alive;
}

/* ---- collecting ------------------------------------------------------------------------------ */

/* All documents use the same ticks, so that their messages share packets and synced writes. */
static uint64_t find_next_tick(const struct sync *self, uint64_t period_ms)
{
    return (self->now_ms / period_ms + 1) * period_ms;
}

static struct news *keep_delta(struct sync *self, const struct delta *delta)
{
    struct news *news = byid_find(self->news, self->news_count, delta->id);
    if (!news) {
        news = mem_new(sizeof *news);
        *news = (struct news){.id = delta->id, .is_for_flush = true, .replicas_ms = NEVER};
        self->news = byid_add(self->news, &self->news_count, &self->news_room, news);
    }
    struct delta copy;
    delta_copy(delta, &copy);
    array_append(news->deltas, news->count, news->capacity, copy);
    return news;
}

/* Whether the change is visible here before its leader has it: a plan of this node, or the second
 * copy of a leader's result (share.h). A read that begins in between can only get it from here. */
static bool precedes_leader(const struct sync *self, const struct delta *delta)
{
    return spread_is_work(delta) &&
           (delta->plan_count > 0 ||
            (delta->res_count > 0 && delta->res[0].node != self->config.self));
}

static void keep_for_flush(struct sync *self, const struct delta *delta)
{
    struct news *news = keep_delta(self, delta);
    if (news->is_for_flush)
        news->all_ms = self->now_ms + SYNC_FLUSH_WAIT_MS;
    self->push_ms = u64_min(self->push_ms, news->all_ms);
}

static void queue_delta(struct sync *self, const struct delta *delta)
{
    struct news *news = keep_delta(self, delta);
    if (news->is_for_flush)
        news->all_ms = find_next_tick(self, NEWS_BATCH_MS);
    news->is_for_flush = false;
    if (delta->fence) /* It may name other replicas. */
        news->replicated = 0;
    uint64_t due_ms = delta->seal ? self->now_ms : find_next_tick(self, NEWS_SOON_MS);
    if (spread_is_work(delta))
        news->replicas_ms = u64_min(news->replicas_ms, due_ms);
    else
        news->all_ms = u64_min(news->all_ms, due_ms);
    self->push_ms = u64_min(self->push_ms, due_ms);
}

void spread_learned(struct sync *self, const struct delta *delta)
{
    const struct docs *docs = self->config.docs;
    const struct doc *doc = self->peer_count > 0 ? docs->find(docs->arg, delta->id) : NULL;
    struct delta whole = *delta;
    if (!doc)
        return;
    if (whole.com.epoch > 0 && !whole.seal) { /* A commit record says nothing without its seal. */
        whole.seal = doc->seal;
        if (!whole.seal || ballot_compare(whole.seal->ballot, whole.com) < 0)
            return;
    }
    if (spread_is_work(delta))
        rounds_expect_news(self);
    if (is_sender(self, doc, &whole))
        queue_delta(self, &whole);
    else if (precedes_leader(self, delta))
        keep_for_flush(self, delta);
}

void spread_copied(struct sync *self, const struct delta *delta)
{
    const struct docs *docs = self->config.docs;
    const struct doc *doc = spread_is_work(delta) ? docs->find(docs->arg, delta->id) : NULL;
    if (doc && doc->fence && doc->fence->ballot.owner == self->config.self && !doc_is_final(doc))
        queue_delta(self, delta);
}

/* ---- sending --------------------------------------------------------------------------------- */

static enum audience find_audience(const struct doc *doc, uint64_t peer)
{
    for (size_t i = 0; doc->fence && i < doc->fence->rep_count; i++)
        if (id_node_short(&doc->fence->reps[i]) == peer)
            return TO_REPLICAS;
    return TO_OTHERS;
}

static void send_delta(struct sync *self, const struct doc *doc, const struct delta *delta,
                       enum audience audience)
{
    struct wire_delta message = {.eid = doc->id, .req = doc_req_digest(doc)};
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct peer *peer = self->peers[i];
        if (!peer->is_alive || find_audience(doc, peer->id) != audience)
            continue;
        if (message.delta.len == 0)
            message.delta = hold_encoded(&self->out->hold, delta);
        if (message.delta.len > WIRE_DELTA_MAX) {
            self->stats.dropped++;
            return;
        }
        sync_send(self, peer->id, WIRE_DELTA)->delta = message;
        self->stats.pushed++;
    }
}

/* Sends the work that begins at index `at` as one message, and returns the index after it. */
static size_t send_work(struct sync *self, const struct doc *doc, const struct news *news,
                        size_t at, enum audience audience)
{
    owned_mem struct doc_plan *plans = NULL;
    owned_mem struct doc_rec *results = NULL;
    owned_mem struct doc_set *sets = NULL;
    size_t set_capacity = 0, plan_capacity = 0, result_capacity = 0;
    struct delta merged = {.id = news->id};
    while (at < news->count && spread_is_work(&news->deltas[at]) &&
           merged.plan_count + merged.res_count < MERGED_MAX) {
        const struct delta *delta = &news->deltas[at++];
        for (size_t i = 0; i < delta->sets.count; i++)
            array_append(sets, merged.sets.count, set_capacity, delta->sets.items[i]);
        for (size_t i = 0; i < delta->plan_count; i++)
            array_append(plans, merged.plan_count, plan_capacity, delta->plans[i]);
        for (size_t i = 0; i < delta->res_count; i++)
            array_append(results, merged.res_count, result_capacity, delta->res[i]);
    }
    merged.sets.items = sets;
    merged.plans = plans;
    merged.res = results;
    send_delta(self, doc, &merged, audience);
    return at;
}

static void send_news(struct sync *self, const struct news *news, enum audience audience)
{
    const struct doc *doc = self->config.docs->find(self->config.docs->arg, news->id);
    for (size_t at = audience == TO_REPLICAS ? news->replicated : 0; doc && at < news->count;) {
        if (spread_is_work(&news->deltas[at]))
            at = send_work(self, doc, news, at, audience);
        else
            send_delta(self, doc, &news->deltas[at++], audience);
    }
}

static void free_news(struct news *news)
{
    for (size_t i = 0; i < news->count; i++)
        delta_fini(&news->deltas[i]);
    free(news->deltas);
    free(news);
}

void spread_tick(struct sync *self)
{
    size_t kept = 0;
    if (self->now_ms < self->push_ms)
        return;
    self->push_ms = NEVER;
    for (size_t i = 0; i < self->news_count; i++) {
        struct news *news = self->news[i];
        if (news->is_for_flush && self->now_ms >= news->all_ms) {
            free_news(news);
            continue;
        }
        if (self->now_ms >= u64_min(news->replicas_ms, news->all_ms)) {
            send_news(self, news, TO_REPLICAS);
            news->replicated = news->count;
            news->replicas_ms = NEVER;
        }
        if (self->now_ms >= news->all_ms) {
            send_news(self, news, TO_OTHERS);
            free_news(news);
            continue;
        }
        self->news[kept++] = news;
        self->push_ms = u64_min(self->push_ms, u64_min(news->replicas_ms, news->all_ms));
    }
    self->news_count = kept;
}

void spread_flush(struct sync *self)
{
    for (size_t i = 0; i < self->news_count; i++) {
        self->news[i]->all_ms = self->push_ms = self->now_ms;
        self->news[i]->is_for_flush = false;
    }
    spread_tick(self);
}

void spread_free(struct sync *self)
{
    for (size_t i = 0; i < self->news_count; i++)
        free_news(self->news[i]);
    free(self->news);
}
