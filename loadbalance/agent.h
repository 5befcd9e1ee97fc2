/* agent: what the slots of this node do, for whichever leaders.
 *
 * The executor's side of the pull. It hears OFFERs, claims for the submitter with the least
 * (running here) / weight, ties to the one that had the least predicted work per weight since it
 * came, then the oldest; of that one's evaluations for the one that is chosen in the same way;
 * starts what it is assigned; and keeps every end until the evaluation's present leader has
 * confirmed it.
 *
 *    OFFER ---> claim out ---- ASSIGN ----> waiting ---> running ---> ended ---> (forgotten)
 *                 |  ^                        |          STARTED      RESULT     RESULT_ACKED,
 *                 |  | again after 0.25-0.8 s  | 500 ms without slot   each 1 s   DROP
 *                 +--+ without an answer      +--> REFUSE (given back)
 *
 * - Never more in slots than there are slots and spares. A local chore that wants a slot comes
 *   before waiting modules, and those before new claims.
 * - If no slot has changed hands for AGENT_STALL_MS, an evaluation without a slot gets a spare one,
 *   or else the next that is freed. It keeps that from its collection through its first session.
 * - Where it is the turn of a submitter whose project is about to be prepared here, a slot is kept
 *   for it for up to a second: else what others have ready would take it, for as long as that takes.
 * - A lost leader never stops a running test. Whoever leads the evaluation next hears of it at once
 *   (BEAT) and gets its result. An ASSIGN under a lower ballot than the highest known is refused.
 * - What waits here for a slot (a batch of short ones) longer than AGENT_WAIT_MS goes back to its
 *   leader: the estimate was wrong, and another node may be idle.
 * - A student's link gets a second slot only if no other submitter waits.
 * - A session yields its slot after a timeout, and its submitter claims nothing until
 *   the session has resumed. New work of submitters with no larger share goes first, and a free
 *   slot is kept for up to a second: for such work, and after a hand-in for the next one. If no
 *   session has resumed for AGENT_YIELD_TURNS times the last turn of the next one, that goes first.
 *   One that is no hand-in also goes first when each other submitter has had a session.
 *
 * A CHORE is prepared without a slot until it asks for one (AGENT_WANTS_SLOT). Chores may wait for
 * minutes, so an evaluation that has none here may begin one beyond `agent_config.chores`, up to
 * AGENT_CHORES_MAX in all, which are shared as proto/base/places.h says. Chores that wait for an
 * environment do not count towards that, but only towards AGENT_CHORES_EACH. The submitter with the
 * fewest chores goes first.
 *
 * Give it an OFFER, or the WORK that is rumored of one, only when this node's store has the
 * evaluation's request; else read it from the leader first.
 *
 * Pure: time is in the events (monotonic ms), randomness is seeded. Cannot fail: what does not fit
 * is ignored and counted.
 */
#ifndef LOADBALANCE_AGENT_H
#define LOADBALANCE_AGENT_H

#include "loadbalance/faults.h"
#include "proto/wire/outbox.h"

#define AGENT_SLOTS_MAX     512
#define AGENT_CHORES_MAX    16
#define AGENT_CHORES_EACH   64 /* of one submitter: each has its project unpacked on the disk */
#define AGENT_BEAT_MS       2000
#define AGENT_RESEND_MS     1000
#define AGENT_CLAIM_MS      250 /* before a claim that had no answer, or got nothing, is repeated … */
#define AGENT_CLAIM_MAX_MS  800 /* … at first and at most */
#define AGENT_CLAIM_EACH_MS 20  /* … and this for each evaluation, when the answer was NOWORK */
#define AGENT_WAIT_MS       500
#define AGENT_STALL_MS      10000
#define AGENT_SPARES        4 /* at most one for each submitter; numbered like further slots */
#define AGENT_YIELD_TURNS   16
#define AGENT_YIELDED_MAX   64 /* sessions that wait to resume; a further one keeps its slot */

struct agent_config {
    uint64_t self;
    uint64_t seed;
    uint32_t chores; /* projects that may be prepared at the same time; 0: 2 */
    enum balance_fault fault;
};

enum agent_event_kind {
    AGENT_TICK,    /* agent_deadline() has come */
    AGENT_SLOTS,   /* slots: that many may be busy from now on; busy ones above run to their end */
    AGENT_MESSAGE, /* peer, msg: OFFER, NOWORK, ASSIGN or CANCEL of a leader; or WORK, the rumor of
                      an OFFER, with `peers`: the mesh's size */
    AGENT_READY,   /* eval, p, is_ready: without a chore: found ready, or no longer ready */
    AGENT_WANTS_SLOT, /* work: a chore that asks for a slot, or a module whose session yields */
    AGENT_PREPARES,   /* work, step: a chore has reached that step */
    AGENT_BEGUN,      /* work: the tests of a module have begun to run */
    AGENT_WAITS,      /* work: it waits for its turn again, as if it had not begun */
    AGENT_FREED,      /* work: its slot is free; a module's record is on the way to the disk, or a
                         chore goes on without */
    AGENT_ENDED, /* ending: over, and what it left is durable; frees the slot, too. Of an attempt
                    that is not known (before a restart): only its result goes out */
    AGENT_ACKED, /* work: the leader has the result */
    AGENT_PEER_LOST, /* peer: a leader that is dead, restarted or gone */
    AGENT_OWNER,     /* eval, ballot: the leader is ballot.owner from now on */
    AGENT_DROP,      /* eval: sealed or cancelled: stop all of it, forget the results */
    AGENT_DRAIN,     /* take nothing more; what waits goes back; what runs ends */
};

struct agent_event {
    enum agent_event_kind kind;
    uint64_t now_ms;
    uint64_t peer;
    uint64_t eval;
    struct ballot ballot;
    uint32_t slots;
    uint32_t capacity; /* SLOTS: the memory's limit on busy slots with spares; 0: no spares */
    uint32_t peers;
    uint64_t submitter; /* MESSAGE, of an OFFER or WORK: whose it is; 0: nobody else's */
    bool is_link;       /* the submitter is a student's link */
    uint32_t p;
    bool is_ready;
    enum work_step step;
    struct work work;
    struct work_ending ending;
    const struct wire_msg *msg; /* borrowed for the step */
};

enum agent_effect_kind {
    AGENT_PREPARE,   /* begin the chore `work`; takes no slot before AGENT_WANTS_SLOT */
    AGENT_GIVE_SLOT, /* the chore `work` has `slot` until AGENT_FREED or AGENT_ENDED; also for
                        each module of a session that resumes */
    AGENT_START,     /* run the module `work` in `slot`, after those that this step starts there */
    AGENT_STOP,      /* end `work` early, module or chore; its AGENT_ENDED still frees the slot */
    AGENT_RESULT,    /* tell `owner` of `ending`; repeated until AGENT_ACKED */
    AGENT_DRAINED,   /* after AGENT_DRAIN: nothing runs and every result is confirmed */
};

struct agent_effect {
    enum agent_effect_kind kind;
    uint32_t slot;
    uint64_t owner;
    struct work work;
    uint32_t estimate_ms; /* the leader's */
    struct work_ending ending;
    bool is_repeat; /* a result that was told before */
};

/* What a step fills; reused from step to step, valid until the next. Said are: CLAIM, when slots
 * are free; REFUSE, of what cannot be done or waits too long; BEAT: all that is here for a leader.
 */
struct agent_out {
    struct outbox said;
    struct agent_effect *effects;
    size_t count;
    size_t capacity;
};

struct agent;

/* Returns owned (agent_free). No slot may be used before AGENT_SLOTS. */
struct agent *agent_new(const struct agent_config *config);
void agent_free(struct agent *self);
void agent_out_fini(struct agent_out *out);

/* Takes one event and replaces `out` by what is to be done now. */
void agent_step(struct agent *self, const struct agent_event *event, struct agent_out *out);

/* When it wants its AGENT_TICK, ms; UINT64_MAX: not at all. */
uint64_t agent_deadline(const struct agent *self);

/* What this node says of itself in LOAD and BEAT. */
struct agent_load {
    uint32_t slots;
    uint32_t busy; /* slots in use */
    uint32_t free;
    uint32_t waiting; /* modules that are assigned and have not begun */
    uint32_t chores;  /* being prepared */
    uint32_t results; /* not confirmed */
    uint32_t eta_ms;  /* until a slot gets free, by the estimates */
};
struct agent_load agent_load(const struct agent *self, uint64_t now_ms);

/* Says whether the session in a slot should end: the slot would go to another evaluation if it were
 * free, or the node drains or has too many busy. Changes nothing that a step depends on. */
bool agent_is_slot_wanted(struct agent *self, uint32_t slot);

/* Returns the highest ballot of an evaluation that the agent has heard of; epoch 0: none. */
struct ballot agent_ballot(const struct agent *self, uint64_t eval);

/* Fills what is here, of one evaluation or of all (eval 0): at most `room`; returns how many. */
size_t agent_items(const struct agent *self, uint64_t eval, uint64_t now_ms,
                   struct wire_running *list, size_t room);

/* What was counted since the start. */
struct agent_stats {
    uint64_t claims, claim_timeouts, started, refused, results, resent;
    uint64_t ignored; /* events that fit nothing */
};
struct agent_stats agent_stats(const struct agent *self);

#endif
