/* agent_inner: what the parts of agent share. agent.c: events; agent_ends.c: ends; agent_claim.c:
 * what it asks for, and what starts; agent_send.c: what it tells; agent_items.c: what it keeps;
 * agent_yield.c: sessions that wait to resume; agent_spare.c: slots for a stalled node. */
#ifndef LOADBALANCE_AGENT_INNER_H
#define LOADBALANCE_AGENT_INNER_H

#include "loadbalance/agent.h"
#include "proto/base/rand.h"

#define AGENT_NO_SLOT  UINT32_MAX
#define AGENT_CHORE_MS 1000 /* between claims for chores alone */
#define AGENT_LOST_MS  5000 /* between results to a leader that seems to be gone */
#define AGENT_CLAIM_STEP                                                                           \
    100                        /* a claim that gets no answer waits that much longer the next time \
                                */
#define AGENT_COMING_MS 1000 /* that a slot is kept, at most */
#define AGENT_CLAIM_SLOTS 255  /* that a claim can name */

/* The slots, then the places of sessions that have yielded. */
#define AGENT_PLACES (AGENT_SLOTS_MAX + AGENT_YIELDED_MAX + 1)

/* An attempt that is here. */
struct agent_entry {
    struct work work;
    struct agent_eval *eval;
    enum work_phase phase;
    uint32_t estimate_ms;
    uint64_t since_ms;   /* came */
    uint64_t started_ms; /* 0: not yet, though it may have a slot */
    uint64_t asked_ms;   /* a chore: when it asked for a slot … */
    uint64_t waited_ms;  /* … and how long it had to wait, which is no part of its duration */
    uint32_t session;    /* modules of one share a slot */
    uint32_t slot;
    bool had_turn;   /* it has begun, though it may wait again */
    bool is_charged; /* to `served` of its evaluation and submitter */
    bool wants_slot; /* a chore */
    bool installs;   /* a chore that waits for an environment */
    bool is_stopped;
    bool has_result;
    struct work_ending ending;           /* its result */
    uint64_t send_ms;                    /* next */
    struct agent_entry *next, *previous; /* in the list of its phase */
};

struct agent_list {
    struct agent_entry *first, *last;
    size_t count;
};

/* A session, or a chore. */
struct agent_slot {
    uint32_t count;            /* attempts; 0: it is free */
    struct agent_eval *eval;   /* of a session, while `count` > 0; NULL: a chore */
    uint64_t waiting_ms;       /* predicted, of those that have not begun */
    struct agent_entry *begun; /* the last that has; NULL: it is over */
    uint64_t since_ms;         /* when it was taken */
    uint64_t patience_ms;      /* of a session that has yielded: how long new work goes first */
};

/* Who has sent evaluations, which share one turn. One whose submitter is not known has its own. */
struct agent_party {
    uint64_t id; /* first: see byid.h; 0: in no list */
    uint64_t serial;
    size_t evals;
    uint64_t served; /* predicted ms per weight, from the agent's `party_turn` when it came */
    uint32_t here;   /* slots that its modules have, claimed and wanted: while claims are made */
    uint32_t chores; /* likewise */
    uint32_t placed; /* of these, those that do not wait for an environment */
    uint32_t yielded; /* sessions that wait to resume */
    uint64_t started_ms; /* when one of its sessions last started */
    bool is_link;
};

struct agent_eval {
    uint64_t id; /* first: see byid.h */
    struct agent_party *party;
    uint64_t serial;
    struct ballot ballot; /* the highest known */
    uint32_t weight;
    uint32_t queued; /* as its leader said */
    bool has_offer;
    bool is_owner_lost;
    bool is_dropped;
    uint64_t served; /* predicted ms per weight, from the agent's `turn` when it came */
    size_t entries;
    uint32_t here;     /* slots that its modules have, and slots claimed */
    uint32_t claimed;  /* slots, of `here` */
    uint32_t yielded;  /* sessions that wait to resume */
    uint32_t chores;   /* in work or claimed */
    uint32_t installing; /* of these, those that wait for an environment */
    uint64_t claim_ms; /* not before */
    uint64_t coming_ms; /* a project is being prepared here: a slot may be kept for it until then */
    uint64_t chore_ms; /* no claim for chores alone before */
    uint32_t backoff_ms;
    uint32_t latency_ms; /* from claim to answer, EWMA */
    uint32_t wanted;     /* slots that the next claim is for */
    uint32_t wanted_chores;
    uint32_t *ready; /* ascending */
    size_t ready_count;
    size_t ready_capacity;
};

/* A claim that waits for its answer. */
struct agent_pending {
    uint64_t eval;
    uint64_t owner;
    uint32_t slots;
    uint32_t chores;
    uint64_t sent_ms;
    uint64_t until_ms;
};

/* A slot that only one evaluation may use. */
struct agent_lease {
    struct agent_eval *eval; /* NULL: there is no lease */
    uint32_t slot;           /* AGENT_NO_SLOT while it is not in use */
    bool is_spare;           /* it is none of the node's `slot_count` */
};

struct agent {
    struct agent_config config;
    struct rand rand;
    struct agent_eval **evals; /* by id */
    size_t eval_count;
    size_t eval_capacity;
    struct agent_party **parties; /* by id */
    size_t party_count;
    size_t party_capacity;
    struct agent_entry **entries; /* by (eval, p, m) */
    size_t entry_count;
    size_t entry_capacity;
    struct agent_list waiting; /* modules, oldest first */
    struct agent_list active;  /* modules in a slot or on their way to the disk, chores */
    struct agent_list ended;   /* with a result */
    struct agent_slot slots[AGENT_PLACES];
    uint32_t slot_count;
    uint32_t capacity; /* as in the event */
    struct agent_lease leases[AGENT_SPARES];
    uint64_t moved_ms; /* when a slot other than a spare was last taken or freed */
    bool was_stalled;  /* before the last event */
    uint32_t busy;     /* with spares */
    uint32_t yielded; /* sessions that wait to resume */
    uint32_t chores;  /* in work */
    uint32_t placed;  /* chores that count towards AGENT_CHORES_MAX, from agent_sum_up() */
    uint32_t wanting; /* chores that wait for a slot */
    uint32_t unbegun; /* modules in slots */
    uint32_t session; /* the last that came */
    struct agent_pending *pending; /* oldest first */
    size_t pending_count;
    size_t pending_capacity;
    uint32_t claimed; /* slots, in `pending` */
    uint32_t claimed_chores;
    uint64_t serial;
    uint64_t turn;
    uint64_t party_turn;
    uint64_t now_ms;     /* of the last event */
    uint64_t full_ms;    /* when all slots were last busy */
    uint64_t resumed_ms; /* when a session last resumed */
    uint64_t kept_ms; /* until then the free slots are kept for what comes; 0: they are not */
    uint64_t beat_ms;   /* next; 0: nothing to say */
    uint64_t resend_ms; /* next; UINT64_MAX: nothing */
    uint64_t deadline_ms;
    bool expects_hand_ins; /* a link's session has started since the last yield */
    bool is_draining;
    bool is_drained;
    struct agent_stats stats;
};

/* ---- agent.c -----------------------------------------------------------------------------------
 */

/* Brings the ballot up to date; false: it is of a deposed leader. */
bool agent_heed(struct agent *self, struct agent_eval *eval, struct ballot ballot, uint64_t now_ms,
                struct agent_out *out);

/* ---- agent_ends.c ------------------------------------------------------------------------------
 */

void agent_stop(struct agent *self, struct agent_entry *entry, struct agent_out *out);
void agent_on_cancel(struct agent *self, const struct wire_cancel *cancel, uint64_t now_ms,
                     struct agent_out *out);
void agent_on_drop(struct agent *self, const struct agent_event *event, struct agent_out *out);
void agent_on_ended(struct agent *self, const struct agent_event *event, struct agent_out *out);
void agent_on_freed(struct agent *self, const struct agent_event *event);
void agent_on_begun(struct agent *self, const struct agent_event *event);
void agent_on_waits(struct agent *self, const struct agent_event *event);
void agent_on_wants_slot(struct agent *self, const struct agent_event *event,
                         struct agent_out *out);
void agent_on_acked(struct agent *self, const struct agent_event *event);

/* ---- agent_items.c -----------------------------------------------------------------------------
 */

struct agent_eval *agent_eval_find(const struct agent *self, uint64_t id);
struct agent_eval *agent_eval_get(struct agent *self, uint64_t id);
void agent_eval_forget(struct agent *self, struct agent_eval *eval);
void agent_eval_free(struct agent *self, struct agent_eval *eval);
/* Says whose it is; 0 changes nothing. */
void agent_eval_join(struct agent *self, struct agent_eval *eval, uint64_t submitter);
void agent_ready_set(struct agent_eval *eval, uint32_t p, bool is_ready);

struct agent_entry *agent_entry_find(const struct agent *self, const struct work *work);
struct agent_entry *agent_entry_add(struct agent *self, struct agent_eval *eval,
                                    const struct work *work, enum work_phase phase,
                                    uint64_t now_ms);
void agent_entry_move(struct agent *self, struct agent_entry *entry, enum work_phase phase);
void agent_entry_keep_result(struct agent *self, struct agent_entry *entry);
void agent_entry_remove(struct agent *self, struct agent_entry *entry);

/* Returns a free slot; there must be one. */
uint32_t agent_slot_find(const struct agent *self);
void agent_slot_take(struct agent *self, struct agent_entry *entry, uint32_t slot);
void agent_slot_begin(struct agent *self, struct agent_entry *entry, uint64_t now_ms);
void agent_slot_wait(struct agent *self, struct agent_entry *entry);

/* The slot is free when the last one in it has left. Harmless on one that has none. */
void agent_slot_leave(struct agent *self, struct agent_entry *entry);

/* ---- agent_claim.c -----------------------------------------------------------------------------
 */

/* Takes the oldest claim that an answer for `eval` may belong to out of `pending`. */
bool agent_answered(struct agent *self, struct agent_eval *eval, uint64_t now_ms,
                    struct agent_pending *answered);
void agent_forget_claims(struct agent *self, const struct agent_eval *eval);
void agent_time_out_claims(struct agent *self, uint64_t now_ms, struct agent_out *out);
/* Counts a module as served, once: when it begins, since a session may give the others back. */
void agent_charge(struct agent *self, struct agent_entry *entry);
void agent_start_what_fits(struct agent *self, uint64_t now_ms, struct agent_out *out);
void agent_claim_more(struct agent *self, uint64_t now_ms, struct agent_out *out);
uint64_t agent_claim_deadline(const struct agent *self);

/* Gives a free slot to a chore that wants one, or to the session that begins with a waiting module. */
void agent_start_in(struct agent *self, struct agent_entry *entry, uint32_t slot,
                    struct agent_out *out);

/* Takes AGENT_PREPARES. */
void agent_on_prepares(struct agent *self, const struct agent_event *event);

/* Claims the evaluation's `wanted` slots and `wanted_chores`. */
void agent_send_claim(struct agent *self, struct agent_eval *eval, uint64_t now_ms,
                      struct agent_out *out);

/* Returns the oldest chore that wants a slot, of `eval` unless that is NULL; or NULL. */
struct agent_entry *agent_find_wanting(const struct agent *self, const struct agent_eval *eval);

/* Computes `here`, `chores` and `placed` of each submitter. The next three functions need them. */
void agent_sum_up(struct agent *self);

/* Whether a free slot should go to `a` rather than to `b`. */
bool agent_is_fairer(const struct agent_eval *a, const struct agent_eval *b);

/* Negative if the submitter of `a` has the smaller share of the slots; 0 for equal shares. */
int agent_compare_shares(const struct agent_eval *a, const struct agent_eval *b);

/* Until when the free slots are kept from `eval`, because another submitter with no larger share
 * waits; 0: they are not kept. */
uint64_t agent_kept_from(const struct agent *self, const struct agent_eval *eval);

/* ---- agent_yield.c --------------------------------------------------------------------------- */

/* Takes the slot from the session of `entry`, which must be a module in a slot. */
void agent_yield(struct agent *self, const struct agent_entry *entry, struct agent_out *out);

/* Whether a session that has yielded goes before `holder`. Needs agent_sum_up(). */
bool agent_yielded_wants_slot(const struct agent *self, const struct agent_eval *holder);

/* Returns the time of the next try, ms; UINT64_MAX: the next event. */
uint64_t agent_resume_what_fits(struct agent *self, struct agent_out *out);

/* Gives a free slot to a session of `eval` that has yielded; there must be one. */
void agent_resume_in(struct agent *self, const struct agent_eval *eval, uint32_t slot,
                     struct agent_out *out);

/* ---- agent_spare.c --------------------------------------------------------------------------- */

/* Whether all slots are busy, and none has been taken or freed for AGENT_STALL_MS. */
bool agent_is_stalled(const struct agent *self);

/* Work without a lease may take a slot while `busy` is below this number. */
uint32_t agent_slot_limit(const struct agent *self);

/* Call when the slot of `entry` has been taken or freed, and before an evaluation is freed. */
void agent_note_move(struct agent *self, const struct agent_entry *entry);
void agent_end_lease(struct agent *self, const struct agent_eval *eval);

/* Ends, grants and uses leases. Call before other work gets slots. Returns the time of the next
 * call, ms; UINT64_MAX: the next event. */
uint64_t agent_serve_leases(struct agent *self, struct agent_out *out);

/* ---- agent_send.c ------------------------------------------------------------------------------
 */

/* Adds an effect; of no attempt where `entry` is NULL. Valid until the next one is added. */
struct agent_effect *agent_emit(struct agent_out *out, enum agent_effect_kind kind,
                                const struct agent_entry *entry);

struct wire_running agent_running(const struct agent_entry *entry, uint64_t now_ms);

/* Gives work back to who gave it, who led under its ballot. */
void agent_refuse(struct agent *self, const struct agent_eval *eval, uint64_t owner,
                  const struct work *work, enum work_refusal why, struct agent_out *out);
void agent_send_result(struct agent *self, struct agent_entry *entry, uint64_t now_ms,
                       struct agent_out *out);
void agent_resend(struct agent *self, uint64_t now_ms, struct agent_out *out);
void agent_beat(struct agent *self, uint64_t owner, uint64_t now_ms, struct agent_out *out);
void agent_beat_all(struct agent *self, uint64_t now_ms, struct agent_out *out);

#endif
