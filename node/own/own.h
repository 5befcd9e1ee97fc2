/* own: who may give out and seal an evaluation, and that nothing acknowledged is lost.
 *
 * One owner at a time leads an evaluation; which one, is said by the fence, a ballot that grows.
 * The R nodes that the fence names (reps) are acceptors, the seal is the value: one single-decree
 * Paxos for each evaluation (Lamport, "Paxos Made Simple", 2001), with the document as the memory
 * of an acceptor. What an acceptor has promised is the largest of its document's fence, seal and
 * com; a thing is promised, accepted or acknowledged when it is durable, and not before.
 *
 *                       every rep has it                            all is terminal, or cancelled
 *   SUBMIT --> accepting ----------------> ACTIVE ----------------------------------+
 *                 | stalled: refused,        ^                                      v
 *                 v       cancelled          | a majority promised              SEALING
 *             (claims; only to seal          |                                      | a majority
 *              the cancellation)          CLAIMING <-- fence := epoch + 1           v accepted
 *                                            ^         once durable here      committed: FINAL
 *   owner died, left, restarted --> waits -> READING: from all reps that are there
 *                                   by rank
 *   any state --> (idle) when a higher fence is heard of
 *
 * Why it is so, and what a client sees in a partition: docs/internals/protocol.md.
 *
 * The machine reads documents through docs.h, where only what is durable can be seen. Every change
 * is an OWN_APPEND; its completion releases what hangs on it. It cannot fail, and ignores what
 * makes no sense. Same seed and same events: same effects. */
#ifndef NODE_OWN_OWN_H
#define NODE_OWN_OWN_H

#include "node/doc/docs.h"
#include "proto/wire/message.h"

struct own;

/* The first epoch of a fence that names another replica in place of a silent one. A list of
 * replicas is replaced at most once, before the acknowledgement; epochs under the old list count
 * from 1 and stay far below, so that no claim by the old list can win over the new one. */
#define OWN_REPLACED_EPOCH (1u << 16)

/* After the acknowledgement a list changes when a replica leaves (relist.c). Those lists have the
 * numbers from OWN_RELISTED_FIRST on. */
#define OWN_RELISTED_FIRST 2

static inline uint32_t own_list_number(struct ballot ballot)
{
    return ballot.epoch / OWN_REPLACED_EPOCH;
}

static inline bool own_is_relisted(struct ballot ballot)
{
    return own_list_number(ballot) >= OWN_RELISTED_FIRST;
}

/* The time that missing replicas get to return, before their evaluation ends without a mark. */
#define OWN_PATIENCE_MS 600000

/* One rule each, broken on purpose by tests and the simulator, to see that they would notice. */
enum own_mutation {
    OWN_SOUND,
    OWN_ACK_BEFORE_REPLICAS, /* accepts when it is durable here alone */
    OWN_ACK_BEFORE_FSYNC,    /* answers a PUT, and accepts, before it is durable */
    OWN_SEAL_JOIN_MIN,       /* a replica keeps the first seal that it sees */
    OWN_NO_EPOCH_BUMP,       /* claims with the epoch that it found */
    OWN_NO_QUORUM,           /* claims and seals alone */
    OWN_NO_PREREAD_NO_GRACE, /* claims at once, from what it has */
    OWN_NO_ADOPTION,         /* seals what it counts itself */
    OWN_NO_PROMISE,          /* an acceptor accepts what is lower */
    OWN_NO_RESEND,           /* not here: the executor's (loadbalance/agent.h) */
    OWN_FORGET_EARLY,        /* not here: forgets the secret where this node does not lead */
    OWN_ANY_TREE,            /* not here: takes one commit's work for another's */
    OWN_TELL_ALONE,          /* not here: shows a result that no other node has */
    OWN_LOSE_LEFT,           /* not here: keeps what a session had no time for */
    OWN_COUNT_TWICE,         /* not here: seals a module twice that two sessions had */
    OWN_FORGET_PAST,         /* not here: the store keeps no word of what was deleted */
    OWN_ACK_WITHOUT_BUNDLES, /* confirms a submission at once if it has the document */
    OWN_STRANGER_ACCEPTS,    /* takes a submission for the former node at its address */
    OWN_NO_SECRET_AGAIN,     /* does not fetch a forgotten secret for a new fence */
    OWN_BORROWED_SECRET,     /* claims, as no replica, because it has the secret for a moment */
    OWN_HAND_OVER_LIFE,      /* hands a ballot over to one life of its successor */
    OWN_REFUSE_BY_HALF,      /* ends a refused submission with a majority of a new list */
    OWN_OLD_PLAN_DONE,       /* not here: reports a module of a replaced plan as done */
    OWN_SAME_ATTEMPT,        /* not here: takes a result for the record that it is not needed */
    OWN_PROBE_ANYBODY,       /* not here: a probe succeeds whichever node answers */
    OWN_LEAVE_WITH_ROLE,     /* a replica that leaves stays in the list */
    OWN_ONE_RID,             /* a new replica is asked under the number of the claim */
    OWN_LEAVE_WITH_FILES,    /* not here: leaves before other nodes have its files */
    OWN_NO_REPAIR,           /* not here: restores no copies when members change */
    OWN_EXPIRE_WITH_OTHERS,  /* not here: stores the first tombstone that a peer sends */
    OWN_WAIT_FOR_BUNDLE,     /* as no replica, needs the bundle of a complete project to claim */
    OWN_HOARD_UPLOAD,        /* not here: does not offer sources that come after the result */
    OWN_TRUST_RESTARTED,     /* not here: keeps the confirmations of a peer's earlier process */
    OWN_TRUST_FOR_EVER,      /* not here: confirmations never expire */
    OWN_COUNT_LOST,          /* not here: the store's digest includes a lost document */
    OWN_NO_REFETCH,          /* not here: does not fetch a quarantined file */
    OWN_SYNCED_EARLY,        /* not here: ends a round of sync before its documents have come */
    OWN_HOLD_NEWS,           /* not here: responds to FLUSH without sending its news */
    OWN_VOTE_AFTER_LOSS,     /* votes although it may have lost earlier votes */
    OWN_FEED_UNSETTLED,      /* not here: tells the queue the results of a commit that may lose */
    OWN_KEEP_FAILURE_ALONE,  /* not here: does not share the log of a worker's failure */
    OWN_ADOPT_ANY_COPY,      /* not here: gives a retry an evaluation that was never confirmed */
    OWN_DERIVE_ID,           /* not here: gives all evaluations of a key one id */
    OWN_FAULT_WINS,          /* not here: a plan with a fault of the mesh wins by its ballot */
    OWN_BLAME_IN_MINORITY,   /* not here: stores faults of the mesh without a majority */
    OWN_MUTATION_COUNT
};

/* Whether `self`, a machine with a `config`, is to break a rule: never in a release. */
#ifdef TESTMESH_FAULTS
#define OWN_BREAKS(self, rule) ((self)->config.mutation == (rule))
#else
#define OWN_BREAKS(self, rule) false
#endif

struct own_config {
    struct id_node node; /* this one */
    const char *name, *addr; /* of this node, borrowed; NULL: documents name no leaders */
    uint64_t gen;        /* this process life's; larger than in any before */
    const struct docs *docs;
    uint64_t seed;
    uint64_t now_ms;
    unsigned replicas; /* R; 0 for 3 */
    /* Says whether a submission is refused now if no second node can store it. NULL: never. */
    bool (*needs_copy)(const void *arg);
    /* Says whether a node is retired, or unknown to the member list. NULL: none is. */
    bool (*is_gone)(const void *arg, uint64_t node);
    const void *arg;
    uint32_t solo_ms;  /* without a majority so long: act alone, degraded; 0 for 30,000 */
    enum own_mutation mutation;
};

/* Returns owned; copies `config` but for `docs`, which it borrows. Takes up what is open in `docs`:
 * what this node owned in an earlier life it claims again. */
struct own *own_new(const struct own_config *config);
void own_free(struct own *self_owned);

/* ---- what happened --------------------------------------------------------------------------- */

enum own_event_kind {
    OWN_TICK,      /* own_deadline() was reached, or any time */
    OWN_MEMBER,    /* `member`: news of another member, or the first */
    OWN_MESSAGE,   /* `peer` said `msg`: READ, PUT; DOC, PUT_OK, PUT_LOW with a rid of ours */
    OWN_LINK_DOWN, /* the stream of `peer` broke: what was asked may be lost */
    OWN_DOUBT,     /* `peer` may be out of reach from here, though others reach it */
    OWN_PROBE,     /* the same of the living worker `peer` */
    OWN_PROBE_END, /* that worker has answered, or is gone */
    OWN_MOVES,     /* `peer` goes on fetching a bundle from here */
    OWN_APPENDED,  /* OWN_APPEND `token`: durable and joined, or not (`code`) */
    OWN_CHANGED,   /* document `id` changed, whatever it came from; after OWN_APPENDED if ours */
    OWN_FETCHED,   /* OWN_FETCH `token`: the blobs are all here, or not (is_ok) */
    OWN_HEARD,     /* a rumor: the fence of `id` is at least `fence` */
    OWN_SYNCED,    /* everything that `peer` had a moment ago is durable here */
    OWN_SUBMIT,    /* `delta` with a request under a new id, and what is kept of an earlier run;
                      the blobs of delta_bundles() are durable here */
    OWN_CANCEL,    /* `token`: nobody wants the rest of `id` */
    OWN_ASK,       /* `token`: read what is newest of `id`, from others if need be: from `peer`, if
                      that is set */
    OWN_LEAVE,     /* take nothing new; give away what is owned. OWN_MEMBER goes on */
};

enum own_member_state { OWN_ALIVE /* or suspected */, OWN_DEAD, OWN_LEFT };

struct own_member {
    struct id_node node;
    uint64_t gen;
    enum own_member_state state;
    bool is_refused;  /* DEAD by hard evidence: that process does not run */
    bool is_apart;    /* DEAD only for this node: it runs, but with another release */
    bool is_draining; /* leaving, or its disk is full: takes no new evaluations */
};

/* Everything is borrowed for the step. */
struct own_event {
    enum own_event_kind kind;
    uint64_t now_ms;  /* monotonic */
    uint64_t wall_ms; /* what a seal says of when it was made; decides nothing */
    uint64_t id;      /* evaluation */
    uint64_t peer;
    uint64_t token;
    bool is_ok;
    enum err_code code; /* OWN_APPENDED: ERR_NONE, ERR_CONFLICT, ERR_UNAVAILABLE, … */
    unsigned changed;   /* OWN_CHANGED: enum doc_change */
    struct ballot fence;
    const struct delta *delta;
    const struct wire_msg *msg;
    struct own_member member;
};

/* ---- what to do ------------------------------------------------------------------------------ */

enum own_effect_kind {
    OWN_APPEND,   /* `token`, `delta`: answered by OWN_APPENDED, in order */
    OWN_SEND,     /* `msg` to `peer`, who is never this node */
    OWN_FETCH,    /* `token`, `blobs` from `peer`, or who else `at` names; one of them may be
                     `secret`: answered by OWN_FETCHED */
    OWN_ACCEPTED, /* `id` is durable on `replicas` nodes: say 202 */
    OWN_REFUSED,  /* `id` was not taken: `why`, try again in `retry_s`; all of it is cancelled */
    OWN_ACTIVE,   /* this node leads `id` under `fence`: dispatch. Repeated with a new fence */
    OWN_STEPPED_DOWN, /* it does not any more, or all is over: dispatch nothing */
    OWN_STRANDED,     /* own_is_stranded() of `id` has changed */
    OWN_NEWS,         /* tell everybody that `id` is led by this node under `fence` */
    OWN_FINAL,        /* the result of `id` stands */
    OWN_CANCELLED,    /* `token`: the wish is durable here (is_ok), or nobody knows `id` */
    OWN_ANSWER,       /* `token`: docs.find() has what could be had of `id` in time; is_ok: it is
                         known. `stale_ms`: its owner was last heard so long ago; 0 for the newest */
    OWN_HANDED_OVER,  /* after OWN_LEAVE: others have the roles of this node, or none can take them */
};

enum own_why {
    OWN_TOO_FEW,  /* not enough replicas are there */
    OWN_TOO_LATE, /* not enough of them answered, and nothing moved for 10 s */
    OWN_TAKEN,    /* another request has the id: draw another one */
    OWN_NO_DISK,  /* it could not be made durable here */
    OWN_LEAVING,
};

/* Everything borrowed is valid until the next step. */
struct own_effect {
    enum own_effect_kind kind;
    uint64_t id;
    uint64_t peer;
    uint64_t token;
    struct ballot fence;
    uint64_t gen; /* OWN_NEWS */
    unsigned replicas;
    enum own_why why;
    uint32_t retry_s;
    uint64_t stale_ms;
    bool is_ok;
    const struct delta *delta;
    const struct hash *blobs;
    size_t blob_count;
    const struct hash *secret;  /* OWN_FETCH; or NULL */
    const struct doc_fence *at; /* OWN_FETCH; or NULL */
    const struct doc_req *req;  /* OWN_FETCH: the request whose PUT waits; or NULL */
    struct wire_msg msg;        /* borrows from the list; not for wire_msg_fini() */
};

struct own_hold;

/* The list that a step fills; owns what its effects borrow. */
struct own_out {
    struct own_effect *effects;
    size_t count;
    size_t capacity;
    struct own_hold *hold;
};

void own_out_fini(struct own_out *self);

/* Takes one event and replaces `out` by what is to be done now. Do the effects in their order. */
void own_step(struct own *self, const struct own_event *event, struct own_out *out);

/* When it wants OWN_TICK next; UINT64_MAX: not before another event. */
uint64_t own_deadline(const struct own *self);

/* ---- questions ------------------------------------------------------------------------------- */

/* Says whether this node leads the evaluation now, and under which fence (if not NULL). */
bool own_is_active(const struct own *self, uint64_t id, struct ballot *fence);

/* Says whether a living peer or worker has not answered for 2 s since it was doubted. A peer is
 * then the last choice as a replica, until it answers. */
bool own_is_cut(const struct own *self, uint64_t peer);

/* Says whether most replicas of an unfinished evaluation are alive, and not cut from this node. */
bool own_reaches_majority(const struct own *self, uint64_t id);

/* Says whether an evaluation is stranded: it has lost its leader and all replicas, and this node
 * lacks its files or its secret. That stays true when this node takes the lead to end it. */
bool own_is_stranded(const struct own *self, uint64_t id);

/* Records what an evaluation is doing from `now_ms` on, for its final result. Does nothing unless
 * this node leads it. */
void own_note_period(struct own *self, uint64_t id, enum period_kind kind, uint64_t now_ms);

/* Returns the periods that this node has recorded, borrowed until the next call that changes `self`. */
const struct periods *own_periods(const struct own *self, uint64_t id);

/* The numbers of questions (rid) that own asks have this bit clear, those of sync have it set. */
#define OWN_RID_SYNC UINT32_C(0x80000000)

struct own_stats {
    size_t open;           /* evaluations that are not final */
    size_t active;         /* of them, led here */
    uint64_t claims;       /* begun */
    uint64_t stepped_down; /* a higher fence was there */
    uint64_t adopted;      /* seals taken over from an earlier owner */
    uint64_t degraded;     /* committed without a majority */
    uint64_t replaced;     /* replicas that were silent */
    uint64_t relisted;     /* lists of replicas that were changed because of a leave */
    uint64_t lows;         /* promises that made us say PUT_LOW */
    uint64_t refused;      /* submissions */
    uint64_t ignored;      /* messages that made no sense */
    uint64_t dropped;      /* over a limit; the other side tries again */
};
struct own_stats own_stats(const struct own *self);

#endif
