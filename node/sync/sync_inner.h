/* sync_inner: what the files of sync share: rounds.c compares stores, pulls.c reads what is
 * missing, spread.c sends news, flush.c asks for it and push.c stores it. */
#ifndef NODE_SYNC_SYNC_INNER_H
#define NODE_SYNC_SYNC_INNER_H

#include "node/own/hold.h"
#include "node/own/own.h"
#include "node/own/packed.h"
#include "node/sync/sync.h"
#include "proto/base/rand.h"

#define NEVER UINT64_MAX

/* ms */
#define ROUND_EVERY 1000
#define ROUND_WAIT  3000 /* for a DIFF */
#define READ_WAIT   5000 /* for the next piece */
#define LOST_AFTER  5000 /* from a broken stream or an unanswered round, without a finished one */

#define NEWS_SOON_MS  100   /* so that one packet has much */
#define NEWS_BATCH_MS 1000  /* for work, to nodes that are no replicas */
#define NEWS_FLOW_MS  3000  /* so long after some work, more of it is expected */
#define NEWS_CHECK_MS 10000 /* between rounds while it is */
#define NEWS_DOUBT_MS 15000 /* so long after a fault, news is not relied on */

/* Bytes: a document with a larger sketch, which differs for as long as it is worked on, makes the
 * next round wait a ms for so many. */
#define SKETCH_LARGE  4096
#define SKETCH_PER_MS 16

#define WAITING_MAX   4096 /* documents to be asked for; a later round brings the others */
#define OFFERED_MAX   2048 /* offers fill the queue only so far, to leave room for our own round */
#define READS_MAX     16   /* asked for at a time */
#define APPENDS_MAX   256  /* pieces not durable yet, before more is asked for */
#define SEEN_COUNT    16384 /* places for news that came lately, by hash; a power of two */
#define CONFLICTS_MAX 256

struct peer {
    uint64_t id; /* first: see byid.h */
    bool is_alive;
    bool is_synced;
    bool is_wanted; /* a round is due */
    bool is_urgent; /* at once: it is new, or the last round could not take all */
    bool is_asked;  /* the running flush waits for it */
    bool is_silent; /* see flush.c */
    /* From this time it counts as lost, until a round with it has finished; 0: no fault. */
    uint64_t lost_ms;
    struct wire_sync early; /* came before the peer was a member; owns its buckets, or has none */
};

/* The one round that was begun here. */
struct round {
    uint64_t number; /* 0: none */
    uint64_t peer;
    uint32_t rid;
    uint32_t next_seq;
    enum wire_store store; /* of the peer */
    bool is_compared; /* the last DIFF came */
    bool is_partial;  /* something was left for the next round, */
    bool is_overflow; /* because it was too much at once */
    size_t pulls;     /* of it, waiting or under way */
    uint64_t until_ms;
};

/* The last request for the peers' news. Tokens of SYNC_REFRESH are 0 if there is none. */
struct flush {
    uint64_t serving; /* the largest token that this flush serves */
    uint64_t waiting; /* the largest token that needs the next one */
    uint32_t rid;
    uint64_t last_append; /* the token of the last news that came before a response */
    uint64_t until_ms, next_ms;
};

struct pull {
    uint64_t id;
    uint64_t peer;
    uint64_t round; /* 0: none of ours */
    uint64_t dig;   /* what the peer has */
    uint64_t expired_at; /* the first peer that sent only a tombstone; 0: none did */
    bool is_news;        /* it replaces news that came before its request was durable */
};

struct read {
    struct pull pull;
    uint32_t rid;
    uint32_t next_seq;
    unsigned appends;
    bool is_all;
    bool is_failed;
    bool is_expired; /* its only piece was a tombstone, which was not stored */
    uint64_t until_ms;
};

struct append {
    uint64_t token;
    uint32_t rid; /* of the read; 0 for news */
    uint64_t id;
    bool has_req;
};

struct news;

struct sync {
    struct sync_config config;
    struct rand rand;
    uint64_t now_ms;
    struct sync_out *out; /* of this step */
    struct peer **peers;  /* by id */
    size_t peer_count, peer_room;
    size_t peer_turn; /* whose round is next */
    bool is_whole;
    struct round round;
    struct flush flush;
    size_t news_pulls; /* waiting or under way */
    uint64_t last_round;
    uint64_t next_round_ms;
    uint64_t flow_until_ms, doubt_until_ms, next_check_ms; /* see rounds_is_explained() */
    struct pull *waiting; /* a queue */
    size_t waiting_first, waiting_count, waiting_room;
    uint64_t *busy; /* ids waiting or being read, ascending; once for each pull */
    size_t busy_count, busy_room;
    struct read reads[READS_MAX];
    size_t read_count;
    struct append *appends; /* answered in their order */
    size_t append_first, append_count, append_room;
    struct pull conflicts[CONFLICTS_MAX]; /* (id, dig) that cannot be joined; a ring */
    size_t conflict_count;
    struct news **news; /* by id */
    size_t news_count, news_room;
    uint64_t push_ms;          /* NEVER: no news */
    uint64_t seen[SEEN_COUNT]; /* each the last of its place */
    uint64_t last_token;
    uint32_t last_rid;
    struct sync_stats stats;
};

/* sync.c */
struct sync_effect *sync_emit(struct sync *self, enum sync_effect_kind kind, uint64_t peer);
struct wire_msg *sync_send(struct sync *self, uint64_t peer, enum wire_kind kind);
struct append *sync_append(struct sync *self, struct delta *delta);
uint32_t sync_rid(struct sync *self);
struct peer *sync_peer(const struct sync *self, uint64_t id);
uint64_t sync_digest(const struct sync *self, uint64_t id); /* 0: there is none */

/* rounds.c */
void rounds_begin_next(struct sync *self);
void rounds_sync(struct sync *self, uint64_t peer, const struct wire_sync *sync);
void rounds_diff(struct sync *self, uint64_t peer, const struct wire_diff *diff);
void rounds_pulled(struct sync *self, uint64_t number, bool is_ok);
void rounds_abort(struct sync *self);
void rounds_check_whole(struct sync *self);
void rounds_expect_news(struct sync *self); /* an evaluation is making progress */
void rounds_doubt_news(struct sync *self);  /* news may have been lost */
/* Returns whether news on its way explains that digests differ, so that no round is needed. */
bool rounds_is_explained(const struct sync *self);

/* pulls.c */
void pulls_add(struct sync *self, const struct pull *pull);
void pulls_go_on(struct sync *self);
void pulls_doc(struct sync *self, uint64_t peer, const struct wire_doc *doc);
void pulls_appended(struct sync *self, const struct append *append, bool is_ok, unsigned changed);
void pulls_peer_down(struct sync *self, uint64_t peer);
void pulls_tick(struct sync *self);

/* flush.c */
void flush_on_request(struct sync *self, uint64_t peer, const struct wire_flush *request);
void flush_on_response(struct sync *self, uint64_t id, const struct wire_flush *response);
void flush_ask_again(struct sync *self, uint64_t id); /* the request may have been lost */
void flush_give_up(struct peer *peer);                /* its response will not come in time */
void flush_tick(struct sync *self);
uint64_t flush_deadline(const struct sync *self);

/* push.c */
void push_delta(struct sync *self, uint64_t peer, const struct wire_delta *message);

/* spread.c; deltas are borrowed */
bool spread_is_work(const struct delta *delta); /* it has only sets, plans and results */
/* Queues a change that another machine has stored, if this node is its sender. */
void spread_learned(struct sync *self, const struct delta *delta);
/* Likewise for a change that sync has stored: a leader passes on work that others had first. */
void spread_copied(struct sync *self, const struct delta *delta);
void spread_tick(struct sync *self);
void spread_flush(struct sync *self); /* sends all queued changes now */
void spread_free(struct sync *self);

#endif
