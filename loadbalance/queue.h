/* queue: what is left to do of every evaluation that this node owns, and who does it.
 *
 * Pull with late binding: a node asks (CLAIM) when it has a slot that is really free, and gets what
 * it can start at once. What is known of the others' load only ranks whom to
 * tell that there is work (OFFER), so stale numbers cost a message and never a bad placement.
 *
 *              ADD_MODULES              ASSIGN to a peer that is ready
 *    (unknown) -----------> waiting ---------------------------------> running ----> over
 *                              ^                                          |   MODULE_OVER, from
 *                              +---- lost, refused, no beat, too long ----+   anywhere, at any time
 *                                                                         +--> GIVE_UP, then
 *                                        lost through its own doing             MODULE_OVER
 *
 * What a slot gets:
 * - the longest module first (LPT; Graham, "Bounds on multiprocessing timing anomalies", 1969)
 *   among the projects that are ready on the claimant; one that was never measured goes before a
 *   measured one of the same estimate; one that was lost goes before all. If it is worth a share
 *   of what is left, or was lost, it goes alone.
 * - else with it others of its project, in the plan's order, as many as session.h says. They run
 *   one after the other; if the session has to make way for others, the rest comes back.
 *   Such a session has only one part of each dealt file.
 * - a module that is wanted first goes before all but lost ones. If its project is divided, its
 *   session has no other modules before it than such ones. This may cost a session, so the wish
 *   counts only if the client may stop at a failure, or the start is known to be cheap.
 * - of modules with one bond: all that wait, in one session that nobody takes anything from. They go
 *   before the unbound ones, whose length they may well exceed. An undivided project is one bond.
 * - of a project that is not divided yet (`divide_ms`): all that wait, likewise, also after a loss.
 *   Nodes may prepare it meanwhile. It is divided when a session reports that its tests have run
 *   that long, or when a module has become a suspect or was given up, since the others could not
 *   run after that one.
 * - of the last project, once each of its modules was measured: all that LPT gives to the slot
 *   until the end (longest_first.h), so that it starts once.
 * - where nothing waits: the last modules of the session that has the most left of what it has not
 *   begun, so many that both end at the same time, if that saves enough. They are cancelled
 *   there. What begins at that moment runs twice, and the first result counts. The session of a
 *   student's link keeps its modules: an endless loop would otherwise spread to every node.
 * - between a submitter's evaluations by deficit: the claimant gets the one that it asked for,
 *   unless another that it has asked for before, too, is more than a quantum of predicted
 *   work per weight behind (Shreedhar and Varghese, "Efficient fair queueing using deficit
 *   round-robin", 1995).
 *
 * Chores: a project becomes ready on a node by a chore, which is handed out as soon as what is
 * ready on the claimant would be done before one more preparation is. First a project that nobody
 * has ready and nobody prepares: one whose home the claimant is, else one that has waited for its
 * home long enough; the longest by its prediction first. Then, to help, the one with
 * the most predicted work for every slot that may run it, where the time that the claimant's
 * slots would save is more than the preparation is predicted to take (an EWMA of the measured).
 * What is left of a project is judged by how its modules did so far, too: a first guess may be far
 * off. A slot with nothing to do also helps with a project that has stood still on full nodes for
 * as long as a preparation takes, with or without a plan; a chore that has its slot does not stand
 * still. A full node gets no chore that an idle node could have. For QUEUE_HELP_MS, nodes with free
 * slots prepare a project beside its first node, until they have its `wanted_slots`. For its
 * `guessed_slots`, that time begins after QUEUE_SLOW_MS of preparation, and only idle nodes help.
 *
 * Whose fault a loss is:
 * - A runner that dies under a module while its node lives is the module's doing. The second time
 *   it is given up, blame tests.
 * - A node that dies may have been killed by any module that had begun there, or by none. The first
 *   of a session has begun when it is handed out, the others when their node says so. One that two
 *   nodes died under never runs beside another such, so that a third death tells them apart, and it
 *   waits for QUEUE_WATCH_MS first, to see whether nodes die without it, too. It is given up (blame
 *   tests) when the deaths under it, not all of one node, are at least three times one more than
 *   all the others of the last ten minutes: after three where nodes die of nothing else, and never
 *   where somebody ends nodes at random. Three, since two in a row are common then, and a wrong
 *   verdict costs a mark while one that comes late costs a restart. After QUEUE_NODE_LOSSES_MAX it
 *   is given up unproven, blame cluster.
 * - All else (not in the list of its own node, no beat, refused, never started) is the cluster's.
 *   After QUEUE_ATTEMPTS_MAX attempts it is given up, blame cluster, so that every evaluation ends.
 * - A chore that is lost with its node, or by the cluster, does not count while another node has the
 *   project or prepares it: dozens of nodes may prepare one project, and be ended together.
 *
 * A chore that failed through no fault of the project is tried on another node, and given up (blame
 * cluster) after QUEUE_PREPARES_MAX of them, or when no node is left that has not tried: the same
 * installer on the same node would only say the same again.
 *
 * A project is prepared only on nodes that meet its needs. If there is none, it waits for
 * QUEUE_LACK_MS and is then given up (blame cluster). If no node has slots, it waits without a
 * limit, unless a sick node meets its needs.
 *
 * An attempt may be passed on (enum work_turn) if another node could take it. It then waits for such
 * a node, which is given the project's chore if need be. It goes back to the first node only if
 * there is none any more, or after QUEUE_PASS_MS. A module that its node reports as lost waits for
 * another node in the same way.
 *
 * A module counts once however often it ran: an attempt is only a way to get its record, and who
 * brings the record does not matter.
 *
 * Pure: time is in the events (monotonic ms), randomness is seeded. Cannot fail: what does not fit
 * is ignored and counted.
 */
#ifndef LOADBALANCE_QUEUE_H
#define LOADBALANCE_QUEUE_H

#include "loadbalance/faults.h"
#include "proto/wire/outbox.h"

#define QUEUE_SILENCE_MS      15000 /* an attempt of a node that says nothing that long is lost */
#define QUEUE_ADOPT_MS        500   /* a new leader hears who runs what before it hands out */
#define QUEUE_HOME_MS         500   /* a project waits that long for its home to prepare it */
#define QUEUE_HELP_MS         5000
#define QUEUE_SLOW_MS         2000
#define QUEUE_VOLUNTEERS_MAX  7
#define QUEUE_OFFER_MS        400   /* between offers while work waits; longer where much does */
#define QUEUE_LACK_MS         60000
#define QUEUE_PASS_MS         300000
#define QUEUE_RUNNER_LOSSES   2
#define QUEUE_NODE_LOSSES     3
#define QUEUE_NODE_LOSSES_MAX 8
#define QUEUE_WATCH_MS        10000
#define QUEUE_LOSS_WINDOW_MS  600000
#define QUEUE_PREPARES_MAX    3 /* chores of one project that failed through the cluster's fault */
#define QUEUE_ATTEMPTS_MAX    20

struct queue_config {
    uint64_t self; /* this node, which is also a peer of its own (rtt 0) */
    uint64_t seed;
    uint32_t prepare_ms; /* how long a preparation takes as long as none was measured; 0: 5000 */
    uint32_t prepare_timeout_ms; /* of a chore, as timeout_ms of a module; 0: 1,800,000 */
    enum balance_fault fault;
};

enum queue_event_kind {
    QUEUE_TICK,     /* queue_deadline() has come */
    QUEUE_ADD_EVAL, /* eval, ballot, weight, timeout_ms, is_adopted: now ours; again with a higher
                       ballot: what runs is kept */
    QUEUE_ADD_PROJECT,  /* eval, p, has_plan, estimate_ms (of all its modules; 0: unknown), home,
                           needs, wanted_slots, guessed_slots */
    QUEUE_ADD_MODULES,  /* eval, p, modules, is_undivided, divide_ms, start_ms, may_stop: the
                           project has its plan, and these have no record */
    QUEUE_NEEDS,        /* eval, p, needs */
    QUEUE_MODULE_OVER,  /* eval, p, m, took_ms, is_typical: has a durable record */
    QUEUE_PROJECT_OVER, /* eval, p: nothing of it runs, unless it is added again */
    QUEUE_RETRY,        /* eval: tasks that were given up without a record start again */
    QUEUE_DROP,         /* eval, is_kept: sealed, cancelled, or no longer ours */
    QUEUE_MESSAGE,      /* peer, msg: a CLAIM, REFUSE or BEAT */
    QUEUE_BEGUN,        /* peer, work: a module's tests have begun to run, or a chore has a slot */
    QUEUE_LONG,         /* peer, work: the tests of its session have run for `work.divide_ms` */
    QUEUE_STARTS,       /* peer, work, took_ms: what the start of its session has cost so far */
    QUEUE_EXTENDED,     /* peer, work, extra_ms: in total, by which it may outlast its deadline */
    QUEUE_PREPARES,     /* peer, work, step: a chore has reached this step */
    QUEUE_ENDED,        /* peer, ending: reported; a module's record follows, or is there */
    QUEUE_PEER,         /* peer, load: is alive; again when its load changes */
    QUEUE_PEER_LOST,    /* peer, loss */
};

struct queue_module {
    uint32_t m;
    uint32_t estimate_ms;
    bool is_measured; /* the estimate is of this very module, not a guess */
    bool is_wanted;   /* it starts first, where its project is divided anyway */
    uint32_t deck;    /* not 0: neighbours with the same number are the parts of a dealt file */
    uint32_t bond;    /* not 0: each session with one module of this number runs all of them */
    uint64_t kin;     /* not 0: modules of other projects with the same number take about as long */
};

/* The Python and the services that a node needs to prepare a project. */
struct queue_needs {
    uint8_t python;    /* the minor version; 0: any */
    uint32_t services; /* as in `queue_load` */
};

/* Says whether a node that announces these has all that is needed. */
static inline bool queue_needs_are_met(struct queue_needs needs, uint64_t pythons,
                                       uint32_t services)
{
    return (needs.python == 0 || (pythons >> needs.python & 1)) && !(needs.services & ~services);
}

struct queue_load {
    uint32_t slots;  /* usable ones */
    uint32_t free;   /* of those */
    uint32_t eta_ms; /* until one gets free */
    uint32_t rtt_us;
    uint32_t lhm; /* local health, 0: well */
    uint64_t pythons; /* a bit for each minor version; 0: not known */
    uint32_t services; /* a bit for each; known with `pythons` */
    bool is_draining;
    bool is_sick; /* has no slots, and has lost the projects that it had ready */
};

enum queue_loss {
    QUEUE_DIED,      /* declared dead */
    QUEUE_RESTARTED, /* came back as a new life: what it ran is gone */
    QUEUE_LEFT,      /* in order */
    QUEUE_KILLED,    /* a worker has died: that is routine, and convicts no module */
};

struct queue_event {
    enum queue_event_kind kind;
    uint64_t now_ms;
    uint64_t peer;
    uint64_t eval;
    struct ballot ballot;
    uint32_t p, m;
    uint32_t took_ms; /* 0: not measured */
    bool is_typical;  /* MODULE_OVER: `took_ms` is an estimate for its kin */
    /* ADD_EVAL */
    uint32_t weight;     /* its share, ≥ 1 */
    uint64_t submitter;  /* whose it is; 0: not known */
    bool is_link;        /* the submitter is a student's link; never changes */
    uint32_t timeout_ms; /* of one module, at the executor; an attempt that takes twice that, and
                            QUEUE_SILENCE_MS to begin and to end, is lost */
    bool is_adopted;     /* taken over: others may be running parts of it (QUEUE_ADOPT_MS) */
    /* DROP */
    bool is_kept; /* what runs goes on, for the next leader */
    /* ADD_PROJECT */
    bool has_plan;
    uint32_t estimate_ms;
    uint64_t home; /* the node that should prepare it first (placement.h); 0: none */
    uint32_t wanted_slots; /* of a lone project without a plan: on so many it is prepared at once */
    uint32_t guessed_slots; /* in its place, for a project that has never run */
    struct queue_needs needs; /* also NEEDS */
    /* ADD_MODULES */
    const struct queue_module *modules;
    size_t module_count;
    bool is_undivided;
    uint32_t divide_ms; /* as in struct work; no module may have a bond unless it is 0 */
    bool may_stop;     /* the client may cancel the evaluation at a failure */
    uint32_t start_ms; /* of a session, the last time; 0: not known */
    /* PEER, PEER_LOST */
    struct queue_load load;
    enum queue_loss loss;
    struct work work;           /* BEGUN, LONG, STARTS, EXTENDED, PREPARES */
    uint32_t extra_ms;          /* EXTENDED */
    enum work_step step;        /* PREPARES */
    struct work_ending ending;  /* ENDED */
    const struct wire_msg *msg; /* MESSAGE; borrowed for the step */
};

/* Nobody will run `work`: make it a record (or a plan that says so) with `blame`, which comes back
 * as MODULE_OVER or PROJECT_OVER. */
struct queue_gave_up {
    struct work work;
    enum blame blame;
};

/* What a step fills; reused from step to step, valid until the next.
 *
 * Said are: OFFER, when there is work for somebody; ASSIGN and NOWORK, the answers to a CLAIM
 * (`plan` of the ASSIGN's work is for the caller to fill in); CANCEL; and WORK to everybody, when
 * an evaluation has come to have something to give out, or nothing more. */
struct queue_out {
    struct outbox said;
    struct queue_gave_up *gave_up;
    size_t gave_up_count;
    size_t gave_up_capacity;
};

struct queue;

/* Returns owned (queue_free). */
struct queue *queue_new(const struct queue_config *config);
void queue_free(struct queue *self);
void queue_out_fini(struct queue_out *out);

/* Takes one event and replaces `out` by what is to be done now. */
void queue_step(struct queue *self, const struct queue_event *event, struct queue_out *out);

/* When it wants its QUEUE_TICK, ms; UINT64_MAX: not at all. */
uint64_t queue_deadline(const struct queue *self);

/* The modules that wait, of all evaluations: for what is said after every step. */
struct queue_waiting {
    size_t modules;
    size_t projects; /* that no node prepares yet */
    uint64_t ms; /* predicted */
};
struct queue_waiting queue_waiting(const struct queue *self);

/* What is left of one evaluation, or of all (eval 0); looks at each of their projects. */
struct queue_left {
    size_t modules;      /* waiting */
    size_t chores;       /* projects that nobody has ready yet, or somebody prepares */
    size_t apart;        /* of those, the suspects */
    size_t running;      /* attempts, chores too */
    uint64_t waiting_ms; /* predicted, of the modules that wait */
};
struct queue_left queue_left(const struct queue *self, uint64_t eval);

/* Who has which attempt of an evaluation, in the order of projects and modules. Returns how many
 * there are and fills at most `room`. */
struct queue_attempt {
    struct work work;
    uint64_t peer;
    uint64_t since_ms; /* begun, or assigned */
    bool is_waiting;   /* it has not begun */
};
size_t queue_attempts(const struct queue *self, uint64_t eval, struct queue_attempt *list,
                      size_t room);

/* Returns the earliest step among the chores of projects that no node has ready yet. */
enum work_step queue_preparation_step(const struct queue *self, uint64_t eval);

/* Fills `work_preparation.counts` for the first `project_count` projects. Those that are being
 * cloned are not in the queue yet. */
void queue_count_steps(const struct queue *self, uint64_t eval, size_t project_count,
                       uint32_t counts[static WORK_COLLECTING + 1]);

/* If nothing of the evaluation has run for this time because of other work, returns the reason:
 * WORK_AWAITING_SLOT, WORK_AWAITING_INSTALLER or WORK_AWAITING_CHORE. Else WORK_NO_STEP. */
#define QUEUE_NOTABLE_WAIT_MS 2000
enum work_step queue_awaited(const struct queue *self, uint64_t eval);

/* Returns the current period. An evaluation without work in the queue is still being cloned. */
enum period_kind queue_period(const struct queue *self, uint64_t eval);

/* By the loads that the nodes have announced. */
struct work_slots queue_slots(const struct queue *self);

/* What was counted since the start. */
struct queue_stats {
    uint64_t assigned, chores_assigned, offers, nowork;
    uint64_t lost, adopted, given_up, duplicates;
    uint64_t taken_over; /* modules, from sessions that had not begun them */
    uint64_t ignored; /* events that fit nothing */
};
struct queue_stats queue_stats(const struct queue *self);

#endif
