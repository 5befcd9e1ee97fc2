/* sim: a cluster of nodes in one thread, with a false clock, network, disk, runner and users.
 *
 * The nodes are real: each is a struct mesh, and every message is sealed, encoded and decoded as
 * between processes. The world around them is a heap of events in virtual time. Whatever is left to
 * chance comes from streams of numbers that the seed starts, one for each source of it; so a seed
 * is a whole history, and taking a fault away does not reshuffle the rest.
 *
 *   world.c   the heap, the run, the two phases (faults, then calm)     net.c     datagrams
 *   node.c    one node: boot, death, events in, effects out             links.c   streams
 *   disk.c    log, sync, torn tails, what readers see                   runner.c  chores
 *   session.c modules, those of a slot one after the other
 *   load.c    users who submit, poll, cancel                            cloner.c  repositories
 *   faults.c  what goes wrong                                           chart.c   --trace
 *   check.c   what must hold, with the list of rules
 *
 * (Swarm testing: Groce et al. 2012. The method is FoundationDB's and TigerBeetle's.) */
#ifndef TESTS_SIM_SIM_H
#define TESTS_SIM_SIM_H

#include "node/mesh/mesh.h"
#include "node/prepare/versions.h"
#include "node/score/parts.h"
#include "node/doc/doc.h"
#include "proto/base/buf.h"
#include "proto/base/rand.h"
#include "proto/wire/seal.h"

#include <stdio.h>

#define SIM_FULL_MAX  8
#define SIM_NODES_MAX 12 /* with workers */
#define SIM_EVALS_MAX 128
#define SIM_MS        UINT64_C(1000) /* virtual time is in microseconds */
#define SIM_S         (1000 * SIM_MS)
#define SIM_NEVER     UINT64_MAX

enum sim_mode {
    SIM_CRASH,    /* processes die and come back */
    SIM_PART,     /* and the network is cut in two, or one way */
    SIM_PERM,     /* and some never come back */
    SIM_DISK,     /* and some come back without what they had */
    SIM_BLACKOUT, /* and all die at once */
    SIM_MODES
};

enum sim_git {
    SIM_GIT_SOME, /* in half of the seeds some evaluations are of repositories */
    SIM_GIT_NONE,
    SIM_GIT_ALL, /* in each */
};

const char *sim_mode_name(enum sim_mode mode);
bool sim_mode_parse(const char *name, enum sim_mode *out);

struct sim_options {
    uint64_t seed;
    enum sim_mode mode;
    enum sim_git git;
    unsigned nodes;             /* 0: drawn from 3 … 8 */
    unsigned workers;           /* beside these */
    enum own_mutation mutation; /* a rule that every node breaks */
    uint32_t swim_faults;       /* enum swim_fault, likewise */
    enum balance_fault balance_fault; /* likewise */
    enum parts_fault parts_fault;     /* likewise */
    FILE *trace;                /* NULL: none */
    bool is_quiet;              /* violations are counted, not printed */
    bool is_scripted;           /* no users and no faults but those that a scenario makes */
};

struct sim;

struct sim *sim_new(const struct sim_options *options);
void sim_free(struct sim *self_owned);

/* Runs both phases. Returns how many violations there were; each was printed once. */
unsigned sim_run(struct sim *self);

/* Of everything that happened so far. */
uint64_t sim_hash(const struct sim *self);

/* ---- inside ---------------------------------------------------------------------------------- */

enum sim_kind {
    SIM_TICK,     /* node */
    SIM_DATAGRAM, /* node; a: its sender; b: was changed on the way; bytes: sealed */
    SIM_UNSENT,   /* node; a: whom it had meant */
    SIM_LINK,     /* node; a: peer; b: connection; c: enum link_news */
    SIM_PROBED,   /* node; a: token; b: connected; c: refused */
    SIM_SYNCED,   /* node: its disk has finished what it began */
    SIM_GEN,      /* node; a: generation */
    SIM_FETCHED,  /* node; a: token; b: ok; bytes: the hashes */
    SIM_LEAVE,    /* node; a: its work is handed over; else it waits for that no longer */
    SIM_PROGRESS, /* node; a: which piece of work */
    SIM_WORKED,   /* node; a: which piece of work has come to its end */
    SIM_CLONING,  /* node; a: which clone is half done */
    SIM_CLONED,   /* node; a: which clone has come to its end */
    SIM_BOOT,     /* node */
    SIM_BOOTED,   /* node: its generation is durable */
    SIM_USER,     /* a: enum user_act; b: evaluation */
    SIM_FAULT,    /* a: enum fault; b … */
    SIM_CALM,     /* the second phase begins */
    SIM_WATCH,    /* the second phase: is all well? */
    SIM_KINDS
};

struct sim_event {
    uint64_t at_us;
    uint64_t order; /* events of one time happen as they were made */
    enum sim_kind kind;
    uint32_t node;
    uint32_t life; /* of the node; 0: of any */
    uint64_t a, b, c;
    void *bytes; /* owned */
    size_t len;
};

struct sim_line { /* one append that is not durable */
    uint64_t token;
    char *bytes; /* owned: as in the log */
    size_t len;
};

struct sim_disk {
    struct rand rand;
    struct doc **docs; /* durable, in the order in which they came */
    size_t doc_count, doc_room;
    struct docs_digests digests;
    struct sim_line *lines;
    size_t line_count, line_room;
    size_t syncing; /* of them, the first so many are on their way */
    bool has_failed;
    struct hash *blobs;
    size_t blob_count, blob_room;
    struct sim_loss {
        uint64_t eval;
        enum docs_loss kind;
    } *losses; /* see damage.h */
    size_t loss_count, loss_room;
};

/* What really runs on a node. */
struct sim_job {
    uint64_t ticket;
    struct work work;
    unsigned slot;
    enum sim_job_kind {
        SIM_JOB_PREPARE,  /* the part of a chore that needs no slot */
        SIM_JOB_WAITS,    /* for one */
        SIM_JOB_DISCOVER, /* the part that has one */
        SIM_JOB_SITS,     /* a module of a session; another one runs */
        SIM_JOB_MODULE,
        SIM_JOB_REFUSED, /* a module of a project that is not ready any more */
    } kind;
    const char *python; /* that it is prepared for, or runs on; static, or NULL */
    const char *versions; /* likewise */
    bool has_slot;
    bool is_starting; /* the first of a session */
    bool has_waited;  /* it did not pass, and runs again behind the others */
    bool is_quiet;    /* it has been repeated for load */
    bool is_stopped;
    uint64_t step; /* of the node, that began it */
    uint64_t began_us;
    uint64_t session_us; /* when its session began */
    uint64_t plan; /* hash that the module counts in */
    struct slices slices;
    uint32_t tests; /* of its whole file */
    struct hash tree;
};

struct sim_ready { /* a project that a chore got ready */
    struct work work;
    struct hash tree;
    const char *python, *versions; /* static, or NULL */
};

struct sim_clone {
    uint64_t ticket;
    struct work work;
    unsigned commit;
};

struct sim_end { /* one side of a connection between two nodes */
    bool is_up;
    bool is_opening;
    uint64_t conn;
    struct sim_line *frames; /* token: when it was sent */
    size_t frame_count, frame_room;
    bool is_pumping;
    uint64_t peer_id; /* who was meant, or said so */
};

struct sim_clock {
    uint64_t boot_us;
    uint64_t base_ms; /* what the monotonic clock showed then */
    int64_t drift_ppm;
    int64_t wall_ms; /* offset */
};

struct sim_node {
    unsigned index;
    struct id_node nid;
    uint64_t id;
    char label[8];
    char address[24];
    struct wire_addr addr;
    struct lineage_memory memory; /* of every project */
    bool is_up;
    bool is_booting;
    bool is_host_down; /* silent, where a dead process alone is refused */
    bool is_gone;      /* for ever */
    bool is_leaving;   /* in order, to come back */
    bool is_joining;   /* durable: its first copy is unfinished */
    uint64_t drained_gen;   /* of its last process that has begun to drain */
    uint64_t refreshed;     /* the token of its last MESH_REFRESHED */
    struct buf member_list; /* durable, as the next one is */
    uint64_t gen;
    uint32_t life;
    uint64_t up_since_us;
    uint64_t paused_until_us;
    uint64_t tick_us;
    uint64_t step;
    unsigned slots, spares, chores;
    struct sim_clock clock;
    struct rand rand;
    struct mesh *mesh; /* NULL while down */
    struct mesh_out out;
    struct seal *seal;
    struct docs docs;
    struct sim_disk disk;
    struct sim_job *jobs;
    size_t job_count, job_room;
    struct sim_ready *ready;
    size_t ready_count, ready_room;
    struct sim_clone *clones;
    size_t clone_count, clone_room;
    struct rand clone_rand;
    struct sim_end ends[SIM_NODES_MAX];
};

struct sim_path { /* one direction between two nodes */
    struct rand rand;
    bool is_cut;
    uint32_t loss_ppm, dup_ppm, flip_ppm;
    uint64_t delay_us, jitter_us;
    uint64_t clogged_until_us;
};

/* How strong what goes wrong is; drawn once a seed. */
struct sim_swarm {
    uint64_t fault_us; /* length of the first phase */
    uint32_t loss_ppm, dup_ppm, flip_ppm;
    uint64_t delay_us, jitter_us;
    uint64_t sync_us; /* typical */
    uint32_t slow_sync_ppm;
    unsigned crashes, leaves, cuts, pauses, clogs, breaks, disk_errors, clock_jumps;
    uint64_t cut_us; /* longest */
    bool has_git;
    bool has_killers, has_hangs, has_flaky, has_losses, has_unready, has_variants, has_dates;
    unsigned evals, cancels;
    uint32_t tempt_ppm; /* a node dies at the very moment that something of weight happens on it */
};

struct sim_question { /* that a node has been asked and must answer */
    uint64_t token;   /* 0: a submission */
    uint64_t eval;
    unsigned node;
    uint32_t life;
    uint64_t asked_us;
};
#define SIM_QUESTIONS_MAX 256

/* One evaluation as its user knows it. With `req.key_hash`, the user's entry has that hash as its id
 * and never has a document. load_find() adds an entry for each id that a home draws for it. */
struct sim_eval {
    uint64_t id;
    struct sim_eval *request;  /* the entry that the user submits: this one, unless it was drawn */
    struct sim_eval *accepted; /* of such an entry: the last evaluation that got a 202; or NULL */
    bool is_probe; /* made in the calm: it must be taken */
    bool is_git;
    bool is_keyed;  /* sent again with its Idempotency-Key until somebody says 202 */
    unsigned tries; /* submissions */
    unsigned at;    /* where the last one went */
    uint32_t at_life;
    bool is_pending; /* no answer yet */
    bool is_acked;
    bool is_alone; /* its node knew no other when it was submitted */
    unsigned replicas;
    uint64_t holders[SIM_NODES_MAX +
                     DOC_REPS_MAX]; /* ids of nodes that had it when it was acknowledged */
    size_t holder_count;
    bool has_derived_id; /* its id is the hash of its key, as that of an assignment is */
    bool cancel_wanted, cancel_acked;
    bool purge_wanted, purge_acked; /* deleted everywhere */
    uint64_t purged_at;             /* the node that said so */
    unsigned finals, let_go;        /* bits of nodes that have had its result, that let it go */
    bool is_done_seen; /* some node showed a result that is not provisional: */
    uint64_t vector;   /* this one */
    unsigned committed; /* bits of nodes that have shown a result that is not provisional */
    bool has_two_results; /* of majorities: it needs a warning by the end */
    uint64_t fence_us; /* when its newest fence was first durable anywhere */
    struct ballot fence;
    struct doc_req req; /* owned, by `arena` */
    uint32_t hang_ms; /* in a scenario: the time that each of its modules takes; or 0 */
    uint32_t install_ms; /* in a scenario: the time that each of its preparations takes longer */
    struct delta kept;  /* of an earlier run: its plans and results; likewise */
    struct arena *arena;
    uint32_t losses; /* runs of its modules that left no record */
};

struct sim_filter; /* a scenario's hand in the network (scenario.h) */

struct sim {
    struct sim_options options;
    struct sim_swarm swarm;
    struct rand rand, user_rand, fault_rand, git_rand;
    uint64_t now_us;
    uint64_t order;
    uint64_t hash;
    uint64_t events;
    struct sim_event *heap;
    size_t heap_count, heap_room;
    unsigned node_count; /* full nodes; they come first */
    unsigned all_count;  /* with workers */
    struct sim_node nodes[SIM_NODES_MAX];
    struct sim_path paths[SIM_NODES_MAX][SIM_NODES_MAX];
    struct sim_eval evals[SIM_EVALS_MAX];
    size_t eval_count;
    struct sim_question questions[SIM_QUESTIONS_MAX];
    size_t question_count;
    uint64_t next_conn, next_ticket, next_token, next_eval;
    bool is_calm;
    uint64_t calm_us;
    uint64_t progress_us;  /* a module ended for the first time */
    uint64_t held_us; /* when a leader last held a fault of the mesh back */
    uint64_t disturbed_us; /* a node came or went, or the calm began */
    bool is_over;
    unsigned disks_lost, gone;
    unsigned violations;
    const char *first_violation; /* its id */
    uint64_t check_idle_us;      /* somebody was busy, or nothing waited */
    bool is_members_late;
    struct keys keys;
    struct check *check;
    const struct sim_filter *filter;
    unsigned commit; /* of all repositories, in a scenario */
    unsigned unready; /* bits of the nodes on which every preparation fails, likewise */
    uint64_t setup_us; /* that a preparation spends longer in its slot, likewise */
    uint32_t test_files; /* of the projects in scenario_placement.c */
};

/* world.c */
void sim_push(struct sim *self, const struct sim_event *event_owned);
void sim_mix(struct sim *self, uint64_t value);
void sim_mix_bytes(struct sim *self, const void *bytes, size_t len);
bool sim_step(struct sim *self); /* one event; false: none is left or the run is over */
uint64_t sim_draw(struct rand *rand, uint64_t low, uint64_t high); /* both included */
bool sim_chance(struct rand *rand, uint32_t ppm);
uint64_t sim_hash3(uint64_t seed, uint64_t a, uint64_t b, uint64_t c);

/* node.c */
void node_leave(struct sim *self, unsigned index);
void node_drain(struct sim *self, unsigned index, enum mesh_event_kind how); /* a chosen way of that */ /* gives away what it has, and goes */
void node_init(struct sim *self, unsigned index);
void node_fini(struct sim_node *node);
void node_boot(struct sim *self, unsigned index); /* a new process; harmless when it is up */
enum node_death {
    NODE_KILLED, /* the process: what it wrote is safe, others see the end of its streams */
    NODE_POWER,  /* the host: what was not synced is lost or torn, and nobody is told */
    NODE_LEFT,   /* the process, in order: others hear a goodbye */
};
void node_crash(struct sim *self, unsigned index, enum node_death how);
void node_set_spares(struct sim *self, struct sim_node *node, unsigned spares); /* it must be up */
void node_lose_disk(struct sim *self, unsigned index); /* while it is down: it will be a stranger */
void node_event(struct sim *self, const struct sim_event *event);
void node_step(struct sim *self, struct sim_node *node, struct mesh_event *event);
uint64_t node_mono_ms(const struct sim *self, const struct sim_node *node);
uint64_t node_wall_ms(const struct sim *self, const struct sim_node *node);
struct sim_node *node_by_id(struct sim *self, uint64_t id); /* up or down; NULL: nobody any more */
struct sim_node *node_by_addr(struct sim *self, const struct wire_addr *addr);

/* net.c, links.c */
void net_init(struct sim *self);
void net_calm(struct sim *self);
uint64_t net_delay_us(struct sim *self, unsigned from, unsigned to);
void net_send_for(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void net_event(struct sim *self, const struct sim_event *event);
void net_probe_for(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
enum links_break { LINK_BYE, LINK_RESET };
void links_send(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void links_event(struct sim *self, const struct sim_event *event);
void links_break(struct sim *self, unsigned a, unsigned b, enum links_break how);
void links_node_down(struct sim *self, struct sim_node *node, enum node_death how);

/* disk.c */
void disk_init(struct sim *self, struct sim_node *node);
void disk_fini(struct sim_disk *disk);
struct docs disk_docs(struct sim_node *node);
void disk_append(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void disk_synced(struct sim *self, struct sim_node *node);
void disk_crash(struct sim *self, struct sim_node *node, bool is_power);
void disk_fail(struct sim *self, struct sim_node *node);
void disk_let_go(struct sim *self, struct sim_node *node, struct doc *doc); /* by itself, as old */
/* Frees `doc`, and puts `by_owned` in its place, unless that is NULL. */
void disk_replace(struct sim_disk *disk, struct doc *doc, struct doc *by_owned);
uint64_t disk_sync_us(struct sim *self, struct sim_node *node);
struct doc *disk_find(const struct sim_disk *disk, uint64_t eval); /* NULL: none */
enum docs_loss disk_loss(const struct sim_disk *disk, uint64_t eval);
bool disk_has_blob(const struct sim_disk *disk, const struct hash *hash);
void disk_add_blob(struct sim_disk *disk, const struct hash *hash);
void disk_remove_blob(struct sim_disk *disk, const struct hash *hash);
void disk_fetch(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void disk_fetched(struct sim *self, struct sim_node *node, const struct sim_event *event);

/* runner.c, session.c */
void runner_prepare(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void runner_give_slot(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void runner_start(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void runner_stop(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void runner_event(struct sim *self, struct sim_node *node, const struct sim_event *event);
void runner_crash(struct sim *self, struct sim_node *node);

/* cloner.c: repositories, and secrets */
void cloner_start(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void cloner_stop(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void cloner_event(struct sim *self, struct sim_node *node, const struct sim_event *event);
void cloner_crash(struct sim_node *node);
void cloner_forget(struct sim *self, struct sim_node *node, const struct hash *secret);
/* Says whether an unfinished document of the node names the secret. */
bool cloner_is_named(const struct sim_node *node, const struct hash *secret, bool if_cancelled);
void cloner_sweep(struct sim *self, struct sim_node *node);
void cloner_check(struct sim *self, struct sim_node *node);
void cloner_check_source(struct sim *self, const struct sim_node *node, uint64_t eval,
                         const struct doc_source *source);
bool cloner_is_there(const struct sim *self, uint64_t eval, uint32_t p); /* else it fails */
struct hash cloner_tree(const struct sim *self, uint64_t eval, uint32_t p, unsigned commit);

/* load.c */
void load_init(struct sim *self);
void load_fini(struct sim *self);
void load_event(struct sim *self, const struct sim_event *event);
void load_effect(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void load_check_answers(struct sim *self);
struct sim_eval *load_find(struct sim *self, uint64_t eval);
struct sim_eval *load_make(struct sim *self, unsigned projects);
void load_give_key(struct sim_eval *eval); /* an Idempotency-Key */
struct sim_eval *load_make_git(struct sim *self, unsigned projects);
struct sim_eval *load_make_again(struct sim *self, unsigned projects);
struct sim_eval *load_make_search(struct sim *self);

/* Says whether a node has the bundles that are needed to run what the submission left to do. */
bool load_has_bundles(const struct sim_node *node, const struct sim_eval *eval);
void load_cancel(struct sim *self, struct sim_eval *eval);
void load_purge(struct sim *self, struct sim_eval *eval, unsigned at);
void load_submit(struct sim *self, struct sim_eval *eval, unsigned at);

/* faults.c */
void faults_draw(struct sim *self);
void faults_plan(struct sim *self);
void faults_event(struct sim *self, const struct sim_event *event);
void faults_heal(struct sim *self);                               /* all cuts */
void faults_tempt(struct sim *self, const struct sim_node *node); /* to strike there and now */
void faults_cut(struct sim *self, unsigned a, unsigned b, bool both);

/* check.c */
struct check *check_new(void);
void check_free(struct check *self_owned);
void check_violation(struct sim *self, const char *id, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
void check_forget(struct sim *self, struct sim_node *node); /* it is another one now */
/* Is another member known that has not left? */
bool check_knows_others(struct sim *self, const struct sim_node *node);
void check_booted(struct sim *self, struct sim_node *node);
void check_catch_up_begins(struct sim *self, const struct sim_node *node); /* a full node starts */
void check_caught_up(struct sim *self, const struct sim_node *node);
void check_invariants(struct sim *self, const struct sim_node *node); /* after each step */
void check_effect(struct sim *self, struct sim_node *node, const struct mesh_effect *effect);
void check_joined(struct sim *self, struct sim_node *node, const struct doc *doc, unsigned changed);
void check_read(struct sim *self, struct sim_node *node, uint64_t eval);
void check_ran(struct sim *self, uint64_t eval, const struct doc_rec *rec);
void check_evidence_made(struct sim *self, const struct sim_node *node, const struct hash *blob);
void check_lost(struct sim *self, uint64_t eval, uint32_t p, uint32_t m);
/* How often a module was begun. */
unsigned check_runs(struct sim *self, const struct work *work);
/* It may hold the secret of `eval` from now on; and: it has one. */
void check_may_hold(struct sim *self, uint64_t node, uint64_t eval);
void check_holds(struct sim *self, const struct sim_node *node, const struct hash *blob);
/* It was given a slot, or needs none; and: a module's tests begin. */
void check_started(struct sim *self, struct sim_node *node, const struct sim_job *job);
void check_begun(struct sim *self, const struct work *work);
void check_long(struct sim *self, const struct work *work);
void check_division(struct sim *self, const struct sim_node *node, const struct doc *doc,
                    const struct work *work);
/* In the second phase: says whether all that must come true in time has. */
bool check_is_settled(struct sim *self, const char **id, struct buf *why);
void check_end(struct sim *self);

/* chart.c */
void chart_print(const struct sim *self, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void chart_frame(const struct sim *self, unsigned from, unsigned to, const char *how,
                 const void *bytes, size_t len);
void chart_packet(const struct sim *self, unsigned from, unsigned to, const char *how,
                  const void *bytes, size_t len);
#define SIM_CHART(self, ...)                                                                       \
    do {                                                                                           \
        if ((self)->options.trace)                                                                 \
            chart_print(self, __VA_ARGS__);                                                        \
    } while (0)

/* some.c: things that must happen now and then; a run of many seeds in which one of them never did
 * has tested less than it seems. */
enum sim_some {
#define X(name, text) SOME_##name,
#include "tests/sim/some.def"
#undef X
    SOME_COUNT
};
void some_count(enum sim_some what);
uint64_t some_get(enum sim_some what);
void some_print(FILE *to);
#define SOMETIMES(name) some_count(SOME_##name)

/* ---- workers.c ------------------------------------------------------------------------------- */

bool workers_is_one(const struct sim *self, const struct sim_node *node);

/* Gives a starting node its role. In half of the seeds with workers, full nodes run no tests. */
void workers_announce(const struct sim *self, struct sim_node *node, struct wire_member *member);

/* check_joined(), with the rules for workers. */
void workers_check_joined(struct sim *self, struct sim_node *node, const struct doc *doc,
                          unsigned changed);
bool workers_have_forgotten(const struct sim *self, struct buf *why);

/* ---- pythons.c ------------------------------------------------------------------------------- */

void pythons_announce(const struct sim *self, const struct sim_node *node, struct wire_caps *caps);
unsigned pythons_slowdown(const struct sim *self); /* one node may have to do all of a project */
bool pythons_is_one_lost(const struct sim *self);  /* no living node with slots has a version */
void pythons_request(const struct sim *self, struct doc_req *req);

/* The version that a chore finds for its project; NULL where the request lists none. */
const char *pythons_choose(const struct sim *self, const struct sim_node *node,
                           const struct work *chore, bool *is_here);
bool pythons_is_same(const char *a, const char *b);

/* I25: the final results of a project are of one version. */
void pythons_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc);

/* ---- resolver.c ------------------------------------------------------------------------------ */

/* The versions that a chore installs, static; NULL in a seed without sets. */
const char *resolver_choose(const struct sim *self, const struct sim_node *node,
                            const struct work *chore);

/* As project_find_basis() of the real node. */
void resolver_find_basis(const struct sim *self, const struct sim_node *node,
                         const struct work *work, const char *versions, struct versions_basis *out);
void resolver_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc);

/* ---- divided.c ------------------------------------------------------------------------------- */

#define DIVIDED_PARTS_MAX 3

void divided_request(const struct sim *self, struct doc_req *req);
/* `plan` may borrow `modules` and `slices` then, which have DIVIDED_PARTS_MAX places for each file. */
void divided_plan(const struct sim_node *node, const struct doc *doc, struct doc_module *modules,
                  struct slices *slices, struct doc_plan *plan);
void divided_start(struct sim_job *job, const struct doc_plan *plan);
void divided_record(const struct sim_job *job, struct doc_rec *rec);
void divided_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc);

#endif
