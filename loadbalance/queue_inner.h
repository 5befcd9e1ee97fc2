/* queue_inner: what the parts of queue share. queue.c: events; queue_ends.c: how attempts end;
 * queue_feed.c: what there is to do; queue_claim.c: who gets what; queue_task.c: modules and
 * projects in their order; queue_peer.c: nodes, what is ready on them, attempts; queue_rest.c: what
 * running sessions have not begun; queue_part.c: the last project; queue_offer.c: whom to tell;
 * queue_loss.c: whose fault; queue_idle.c: work on full nodes while others are idle;
 * queue_wait.c: steps and waits.
 */
#ifndef LOADBALANCE_QUEUE_INNER_H
#define LOADBALANCE_QUEUE_INNER_H

#include "loadbalance/queue.h"
#include "proto/base/rand.h"

#define QUEUE_TICK_MS       500
#define QUEUE_OFFER_GAP_MS  50   /* the news of many events goes out at once */
#define QUEUE_OFFER_EACH_MS 2    /* longer between offers of one evaluation, for each that waits */
#define QUEUE_LOOK_MS       100  /* between looks at what running sessions could spare */
#define QUEUE_HOLD_MS       2000 /* for a failure's record to become durable */
#define QUEUE_GRACE_MS      500  /* an assignment and a beat may cross on their way */
#define QUEUE_QUANTUM_MS    2000
#define QUEUE_ASSIGN_MAX    1024 /* items in one assignment */
#define QUEUE_INCIDENTS     64

enum task_state {
    TASK_NONE,
    TASK_WAITING,
    TASK_RUNNING,
    TASK_OVER,
    TASK_GIVEN_UP,
};

/* A module, or a project's chore. */
struct queue_task {
    uint32_t estimate_ms;
    uint32_t deck, bond; /* as in struct queue_module */
    uint64_t kin;
    uint16_t n; /* the last attempt */
    uint8_t state;
    bool is_measured;
    bool is_wanted;
    struct repeats repeats;
    bool is_second; /* it was passed on because its result was doubted */
    uint8_t shortfall; /* as in struct work */
    uint8_t losses; /* of any kind */
    uint8_t runner_losses;
    uint8_t node_losses;
    uint32_t place;         /* in the project's heap, while it waits and is no suspect */
    uint64_t not_before_ms; /* a suspect */
    uint64_t lost_on;       /* the last node on which an attempt began and was lost, or 0 */
    uint64_t passed_by;     /* the last node that passed it on or lost it, or 0 … */
    uint64_t passed_ms;     /* … and when */
    struct queue_run *run;  /* of a module that runs */
};

struct queue_project {
    uint32_t p;
    bool is_known;
    bool has_plan;
    bool is_over;
    uint32_t divide_ms; /* as in struct work */
    bool is_unready; /* needs a chore, and nobody does it: counted in its evaluation */
    uint8_t failures;
    struct queue_needs needs;
    uint64_t lacking_ms; /* since when no node has it; 0: one has */
    uint64_t held_until_ms;
    uint64_t moved_ms;      /* when a chore or a module of it was last handed out, or a chore ended */
    uint64_t home;          /* or 0 */
    uint64_t home_until_ms; /* others leave it to its home */
    uint32_t estimate_ms;
    uint32_t prepare_ms; /* measured; 0: never */
    uint32_t start_ms;   /* the same of a session's start: the most */
    struct queue_task chore;
    struct queue_task *modules;
    size_t module_capacity;
    uint32_t *heap; /* modules that wait, but for suspects */
    size_t heap_count;
    size_t heap_capacity;
    uint32_t first; /* no module before it waits */
    size_t waiting; /* suspects, too */
    size_t running; /* attempts of modules */
    uint64_t waiting_ms;
    uint64_t behind_ms;  /* predicted, of its modules that wait behind others in a session */
    uint64_t spent_ms;   /* by its modules that are over, and … */
    uint64_t thought_ms; /* … what was predicted of them */
    uint32_t ready;      /* nodes */
    uint32_t preparing;  /* nodes */
    uint32_t slots;      /* of both */
};

enum link_bit {
    LINK_READY = 1,
    LINK_PREPARING = 2,
    LINK_FAILED = 4, /* a chore failed there through no fault of the project */
    LINK_IN_HEAP = 8,
    LINK_LISTED = 16, /* while a list of what is ready is compared */
};

struct queue_ready {
    uint32_t p;
    uint64_t rank; /* of the project's first module, or a higher one */
};

/* What one node has of one evaluation. */
struct queue_link {
    struct queue_peer *peer;
    uint8_t *bits; /* by project */
    size_t bit_count;
    struct queue_ready *heap; /* projects that are ready there, by their first module */
    size_t heap_count;
    size_t heap_capacity;
    uint32_t slots; /* as counted in the projects */
    size_t running;
    uint64_t claimed_ms; /* the last claim; 0: none yet */
    uint64_t offered_ms;
    bool is_hungry; /* its last claim was not met in full */
    bool lacks_room; /* its last claim was for no chore */
};

struct queue_eval {
    uint64_t id; /* first: see byid.h */
    struct queue *queue;
    uint64_t serial; /* of its coming */
    struct ballot ballot;
    uint32_t weight;
    uint64_t submitter;
    bool is_link;
    uint32_t timeout_ms;
    uint64_t adopt_until_ms;
    uint64_t active_ms; /* when it last did not wait for others */
    enum work_step awaited; /* the reason of the wait since then */
    uint64_t served; /* predicted ms per weight, from the queue's `turn` when it came */
    struct queue_project *projects; /* by p */
    size_t project_count;
    size_t project_capacity;
    struct queue_link **links; /* by the peer's id */
    size_t link_count;
    size_t link_capacity;
    struct work *suspects; /* that wait, but not for any slot: see queue_task_is_choosy() */
    size_t suspect_count;
    size_t suspect_capacity;
    size_t waiting;
    uint64_t waiting_ms;
    size_t running;
    size_t chores; /* of those */
    size_t behind; /* of those, modules that wait behind others in a session */
    size_t spare;  /* modules and chores that a slot with nothing to do may have; at `looked_ms` */
    uint64_t looked_ms;
    size_t unready;
    size_t held;
    uint32_t wanted_slots;  /* that its only project still lacks for helpers (WORK_HELPER) … */
    uint64_t help_until_ms; /* … until then */
    uint32_t guessed_slots; /* as in the event; if not 0, the helpers are WORK_VOLUNTEER */
    bool is_news; /* work has come since the last offers */
    uint64_t offered_ms;
    bool is_rumored;
    uint32_t news; /* rumors, counted under one ballot: the larger is the newer */
};

/* An attempt somewhere. */
struct queue_run {
    struct work work;
    struct queue_eval *eval;
    struct queue_peer *peer;
    uint64_t since_ms;
    uint32_t extra_ms;
    enum work_step step; /* of a chore */
    bool has_slot;       /* likewise */
    uint64_t beat; /* the beat that named it last */
    uint32_t session; /* those of one follow each other in the peer's list; 0: alone, or adopted */
    bool is_apart;
    bool is_waiting;                   /* it has not begun, as far as is known */
    bool had_turn;                     /* it has, though it may wait again */
    bool is_starting;                  /* the first of a session, and its tests have not begun */
    bool is_charged;                   /* to `served` of its evaluation */
    bool is_ended;                     /* its result is here, but not durable yet */
    struct queue_run *next, *previous; /* of the peer */
};

struct queue_peer {
    uint64_t id; /* first: see byid.h */
    struct queue_load load;
    uint64_t beat_ms;
    size_t running;
    size_t apart; /* suspects that run there */
    struct queue_run *first, *last;
};

/* The death of a node, and what it had. */
struct queue_incident {
    uint64_t at_ms;
    uint64_t peer;
    struct work *works;
    size_t count;
};

struct queue {
    struct queue_config config;
    struct rand rand;
    struct queue_eval **evals; /* by id */
    size_t eval_count;
    size_t eval_capacity;
    struct queue_peer **peers; /* by id */
    size_t peer_count;
    size_t peer_capacity;
    size_t most_peers; /* at one time */
    size_t waiting;    /* modules, of all evaluations */
    uint64_t waiting_ms;
    size_t offering; /* evaluations with something to give out, when they were last looked at */
    uint64_t slots;  /* of all peers that take work */
    uint64_t serial;
    uint32_t session; /* the last that was given out */
    uint64_t turn;    /* the largest `served` that has had its turn */
    uint64_t beat;
    uint64_t tick_ms;
    uint64_t deadline_ms;
    uint32_t prepare_ms; /* EWMA */
    bool has_prepared;   /* it is no default any more */
    struct queue_incident incidents[QUEUE_INCIDENTS];
    size_t incident_next;
    struct queue_stats stats;
};

/* ---- queue.c -----------------------------------------------------------------------------------
 */

struct queue_eval *queue_eval_find(const struct queue *self, uint64_t id);
/* What waits; where nothing does, what running sessions could spare. */
uint32_t queue_queued(const struct queue_eval *eval);
/* `count` attempts that follow each other in the list of their node. */
void queue_cancel(const struct queue_run *first, size_t count, struct queue_out *out);
void queue_cancel_work(const struct queue_eval *eval, const struct queue_peer *peer,
                       const struct work *work, struct queue_out *out);

/* ---- queue_feed.c ------------------------------------------------------------------------------
 */

void queue_add_project(struct queue *self, const struct queue_event *event);
void queue_needs(struct queue *self, const struct queue_event *event);
void queue_retry(struct queue *self, const struct queue_event *event);
void queue_add_modules(struct queue *self, const struct queue_event *event, struct queue_out *out);
void queue_module_over(struct queue *self, const struct queue_event *event, struct queue_out *out);
void queue_project_over(struct queue *self, const struct queue_event *event, struct queue_out *out);

/* ---- queue_ends.c ------------------------------------------------------------------------------
 */

void queue_ended(struct queue *self, const struct queue_event *event, struct queue_out *out);
void queue_refused(struct queue *self, const struct queue_event *event, struct queue_out *out);
void queue_begun(struct queue *self, const struct queue_event *event);
void queue_long(struct queue *self, const struct queue_event *event);
void queue_starts(struct queue *self, const struct queue_event *event);
void queue_extended(struct queue *self, const struct queue_event *event);
void queue_prepares(struct queue *self, const struct queue_event *event);
void queue_beat(struct queue *self, const struct queue_event *event, struct queue_out *out);

/* Gives a project up that no node can get ready. */
void queue_judge_chore(struct queue *self, struct queue_eval *eval, struct queue_project *project,
                       uint64_t now_ms, struct queue_out *out);

/* ---- queue_task.c ------------------------------------------------------------------------------
 */

/* NULL when it is not known. */
struct queue_project *queue_project_find(const struct queue_eval *eval, uint32_t p);
struct queue_project *queue_project_add(struct queue_eval *eval, uint32_t p);
struct queue_task *queue_task_find(const struct queue_eval *eval, const struct work *work);
struct queue_task *queue_task_add(struct queue_project *project, uint32_t m);
uint64_t queue_task_rank(const struct queue_task *task);
void queue_project_free(struct queue_project *self);

/* Counts anew whether it needs a chore that nobody does. */
void queue_project_refresh(struct queue_eval *eval, struct queue_project *project);

/* No chore of it is handed out until then. */
void queue_project_hold(struct queue_eval *eval, struct queue_project *project, uint64_t until_ms);

/* Could the next death of a node under it be its last? */
bool queue_task_is_suspect(const struct queue_task *task);

/* A suspect, or one that was passed on: it waits outside of its project's heap. */
bool queue_task_is_choosy(const struct queue_task *task);

/* A module begins to wait, or stops waiting (for `state`). */
void queue_task_wait(struct queue_eval *eval, struct queue_project *project, uint32_t m);
void queue_task_leave(struct queue_eval *eval, struct queue_project *project, uint32_t m,
                      enum task_state state);

/* The most urgent module that waits (no suspect); false: none. */
bool queue_project_head(const struct queue_project *project, uint32_t *m);

/* The first module that waits (no suspect) in the plan's order, from `m` on; false: none. */
bool queue_project_next(struct queue_project *project, uint32_t *m);

/* ---- queue_peer.c ------------------------------------------------------------------------------
 */

struct queue_peer *queue_peer_find(const struct queue *self, uint64_t id);
void queue_peer_update(struct queue *self, const struct queue_event *event);
void queue_peer_remove(struct queue *self, struct queue_peer *peer);

/* Says whether it meets the project's needs, or may meet them. */
bool queue_peer_fits(const struct queue_peer *self, const struct queue_project *project);

/* Says whether a node other than `but` could take the project, now or after a chore. */
bool queue_has_other(const struct queue_eval *eval, const struct queue_project *project,
                     uint64_t but);

struct queue_link *queue_link_find(const struct queue_eval *eval, const struct queue_peer *peer);
struct queue_link *queue_link_get(struct queue_eval *eval, struct queue_peer *peer);
void queue_link_free(struct queue_link *self);
uint8_t queue_link_bits(const struct queue_link *self, uint32_t p);
void queue_link_set(struct queue_eval *eval, struct queue_link *link, uint32_t p, uint8_t set,
                    uint8_t clear);
void queue_link_take_ready(struct queue_eval *eval, struct queue_link *link,
                           const struct wire_claim *claim);

/* The project's first module became a more urgent one. */
void queue_link_raise(struct queue_eval *eval, struct queue_link *link, uint32_t p);

/* The ready project whose first module goes before all others; false: nothing waits. */
bool queue_link_top(struct queue_eval *eval, struct queue_link *link, uint32_t *p);

struct queue_run *queue_run_add(struct queue *self, struct queue_eval *eval,
                                struct queue_peer *peer, const struct work *work, uint64_t now_ms);
void queue_run_free(struct queue_run *run);
void queue_run_wait(struct queue_run *run, bool is_waiting);
struct queue_run *queue_run_find_chore(const struct queue_peer *peer, uint64_t eval, uint32_t p);

/* ---- queue_rest.c ------------------------------------------------------------------------------
 */

/* How long the modules of a project take, against the prediction: those that are over, or run
 * longer than predicted. Without history that is a guess, and may be far off. */
double queue_pace(const struct queue *self, const struct queue_project *project,
                  const struct queue_eval *eval, uint64_t now_ms);

/* The predicted remaining time of the modules that have been handed out, in ms. */
uint64_t queue_running_ms(const struct queue *self, const struct queue_eval *eval, uint64_t now_ms);

/* Whether a project that is not divided yet is predicted to run until it is. That only decides
 * whether other nodes prepare it. */
bool queue_seems_long(const struct queue_eval *eval, const struct queue_project *project,
                      uint64_t now_ms);

/* The last modules of a session, none of which has begun: with the start of another session they
 * take about as long as those that stay. They follow each other in the list of its node. */
struct queue_tail {
    struct queue_run *first;
    size_t count;
};

/* Of the session that has the most left; of those whose project is ready at `link`, unless that is
 * NULL. count 0: no session has so much left that another one is worth its start. */
struct queue_tail queue_tail_find(const struct queue *self, const struct queue_eval *eval,
                                  const struct queue_link *link, uint64_t now_ms);

/* ---- queue_idle.c ------------------------------------------------------------------------------
 */

/* The slots, on nodes that have the project or prepare it, in which no session runs. */
uint32_t queue_free_for(const struct queue_eval *eval, const struct queue_project *project);

/* Has it had work for as long as a preparation takes, while all nodes that have it are full? */
bool queue_is_stuck(const struct queue_eval *eval, const struct queue_project *project,
                    uint64_t now_ms);

/* The projects that another node should prepare: they are stuck, or seem long. */
size_t queue_count_needy(const struct queue_eval *eval, uint64_t now_ms);

/* Is the node full, while enough idle ones exist for all projects that nobody has? */
bool queue_is_hoarding(const struct queue_eval *eval, const struct queue_peer *peer);

/* Brings `wanted_slots` up to date. For each tick. */
void queue_review_help(struct queue_eval *eval, uint64_t now_ms);

/* ---- queue_wait.c ---------------------------------------------------------------------------- */

/* Brings `active_ms` of all evaluations up to date. For each tick. */
void queue_review_waits(struct queue *self);

/* ---- queue_part.c ------------------------------------------------------------------------------
 */

#define QUEUE_PART_MODULES 128

/* What a free slot of `claimant` gets of the last project, if all that waits of it was measured.
 * `pace` is queue_pace(). Returns how many it puts into `modules`, in the plan's order, with room
 * for QUEUE_PART_MODULES; 0 where session.h is to decide. */
size_t queue_part(const struct queue_eval *eval, struct queue_project *project,
                  const struct queue_peer *claimant, double pace, uint64_t now_ms,
                  uint32_t *modules);

/* ---- queue_offer.c -----------------------------------------------------------------------------
 */

void queue_offer(struct queue *self, struct queue_eval *eval, uint64_t now_ms,
                 struct queue_out *out);
void queue_offer_all_to(struct queue *self, struct queue_peer *peer, uint64_t now_ms,
                        struct queue_out *out);

/* ---- queue_claim.c -----------------------------------------------------------------------------
 */

void queue_claim(struct queue *self, const struct queue_event *event, struct queue_out *out);

/* Counts a module as served, once: when it begins, since a session may give the others back. */
void queue_charge(struct queue_run *run);

/* The least that is worth a session of what waits. Until a module is over, idle slots may still be
 * on their way, for which less is enough. */
uint32_t queue_least_ms(const struct queue_project *project);
uint32_t queue_prepare_ms(const struct queue *self, const struct queue_project *project);

/* ---- queue_loss.c ------------------------------------------------------------------------------
 */

enum loss {
    LOSS_NONE,
    LOSS_CLUSTER,
    LOSS_RUNNER,
    LOSS_NODE,
    LOSS_TRIAL, /* a node, under a suspect that ran apart */
};

/* Ends the attempt (freed); its task waits again, or is given up. */
void queue_lose(struct queue *self, struct queue_run *run, enum loss loss, uint64_t now_ms,
                struct queue_out *out);
/* Did that node die under it before (in an earlier life)? */
bool queue_died_under(const struct queue *self, const struct queue_peer *peer,
                      const struct work *work);
void queue_peer_lose(struct queue *self, struct queue_peer *peer, const struct queue_event *event,
                     struct queue_out *out);
void queue_give_up(struct queue *self, const struct work *work, enum blame blame,
                   struct queue_out *out);

#endif
