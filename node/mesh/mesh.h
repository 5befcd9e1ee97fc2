/* mesh: everything that a node decides together with others, as one machine.
 *
 * It composes the machines that each know one thing and passes between them what the others must
 * hear:
 *
 *   swim     who is there                        own    who may dispatch and seal an evaluation
 *   queue    what is left, and who gets it       agent  this node's slots, and whose work they take
 *   sync     makes stores equal
 *
 *   datagram ─> swim ─ member came, died, left ─> own, queue, agent, sync
 *   frame ───> (by kind) swim | own | queue | agent | sync
 *   appended ─> whoever asked for it; and what became true of a document: own, queue, agent
 *
 * The node drives it with a real network, disk and runner (node/host/host.h), the simulator with
 * false ones (tests/sim): it is the same code. So a node is told events and does effects, and what
 * it does must keep these promises:
 *
 * - Every MESH_APPEND is answered by one MESH_APPENDED, in the order of their tokens, when it is
 *   durable and joined (docs.find() shows it), or has failed. Nothing else changes a document.
 * - What docs.find() shows is durable. It does not change within a step.
 * - Frames between two nodes come in their order or not at all; a break is told (MESH_LINK_DOWN) on
 *   each side that lives. Datagrams may be lost, doubled and late.
 * - MESH_FETCH hashes each blob, also one that is here already, and replaces a damaged one.
 * - The blobs that a delta of MESH_ENDED names are durable here.
 * - A START or PREPARE is answered by one MESH_ENDED, a FETCH by one MESH_FETCHED, also when they
 *   were stopped. A CLONE is answered by one MESH_CLONED, unless it was stopped.
 *
 * Messages to the node itself never leave the machine. A step cannot fail; what makes no sense from
 * outside is ignored and counted. */
#ifndef NODE_MESH_MESH_H
#define NODE_MESH_MESH_H

#include "loadbalance/faults.h"
#include "node/own/own.h"
#include "node/doc/docs.h"
#include "node/mesh/member_list.h"
#include "node/score/lineage.h"
#include "node/swim/swim.h"
#include "node/sync/catch_up.h"
#include "proto/wire/wire.h"
#include "proto/wire/work.h"

struct mesh;

/* How long a module will take, from what this node remembers; `is_measured` when it is of this very
 * module and not a guess. */
typedef uint32_t mesh_estimate_fn(void *arg, const struct doc *doc, uint32_t p, uint32_t m,
                                  bool *is_measured);

struct mesh_config {
    struct wire_member self; /* as others will see it; its gen is durable */
    uint64_t boot;           /* random, of this process */
    uint64_t seed;
    uint64_t now_ms;
    uint64_t wall_ms;
    struct swim_timing timing; /* SWIM_TIMING */
    const struct docs *docs;   /* borrowed */
    mesh_estimate_fn *estimate;
    struct lineage_memory (*recall)(void *arg, const struct doc *doc, uint32_t p); /* may be NULL */
    void *estimate_arg;
    unsigned slots;             /* modules at a time */
    unsigned chores;            /* projects that are prepared beside each other */
    uint32_t module_timeout_ms; /* a module's, as long as its request does not say less; 0: 300 s */
    uint32_t prepare_timeout_ms; /* a chore's; 0: 30 minutes */
    bool allow_single;           /* acknowledge with one copy although others were known */
    bool has_joins;              /* it has addresses of other nodes that are in no member list */
    const char *member_list;     /* as last stored, or NULL; read only by mesh_new() */
    size_t join_count;           /* the values of --join that catching up waits for */
    struct catch_up_config catch_up; /* zero for a worker, as is `join_count` */
    enum own_mutation mutation;  /* the simulator's: a rule to break on purpose, as is the next */
    uint32_t faults;             /* enum swim_fault */
    enum balance_fault balance_fault; /* likewise */
};

/* Returns owned; copies `config` but for what it borrows. */
struct mesh *mesh_new(const struct mesh_config *config);
void mesh_free(struct mesh *self);

enum mesh_link_end {
    MESH_LINK_BYE,  /* said goodbye */
    MESH_LINK_LOST, /* was up and broke */
    MESH_LINK_FAILED, /* could not be opened */
};

enum mesh_event_kind {
    MESH_TICK, /* the deadline has come, or any time */

    MESH_DATAGRAM,    /* addr, peer, boot, bytes: opened and not a replay */
    MESH_SEND_FAILED, /* addr: the system refused a datagram */
    MESH_FRAME,       /* peer, bytes */
    MESH_LINK_DOWN,   /* peer, link_end */
    MESH_MOVES,       /* peer: it fetches a bundle from here, and asks for more */
    MESH_PROBED,      /* token, is_ok: `peer` itself answers there; else refused. In vain, or
                         another node answers: say nothing. (Who only sees that something listens
                         would keep a member alive whose address a stranger has now) */
    MESH_UNREACHABLE, /* addr: the kernel says that nothing listens there */
    MESH_JOIN,        /* addr: where others may be */
    MESH_RETIRE,      /* peer: this member will not return; ignored if it is live */
    MESH_RESOLVED,    /* addrs: MESH_JOIN for all addresses of the name number `token`; at least
                         one. The numbers below `join_count` are the values of --join */

    MESH_APPENDED, /* token, is_ok, changed */
    MESH_FETCHED,  /* token, is_ok */
    MESH_DAMAGED,  /* blob: it was quarantined, or is listed as lost */
    MESH_GEN_PERSISTED,

    MESH_SUBMIT, /* eval, delta: the request, and what is kept of an earlier run; the blobs
                    of delta_bundles() are durable here. With a key (req->key):
                    token; `eval` is the key's hash, and another node may have it, or
                    become its leader */
    MESH_CANCEL, /* eval, token */
    MESH_ASK,    /* eval, token: the newest that can be had of a document */
    MESH_REFRESH, /* token, larger than all before it: get the changes that other nodes show */
    MESH_NOTE,   /* token, delta: facts alone (doc_facts.h), or that an evaluation is deleted
                    (doc_purge()), to be kept and told to all */
    MESH_EDIT,   /* token, edit: the same for a user, who waits for a second copy (edit.h) */

    MESH_CLONED,         /* work, delta: one source (or its failure), its bundle durable here */
    MESH_CLONE_PROGRESS, /* work, clone: how far it is; whenever it changes, but not too often */

    MESH_WANTS_SLOT, /* work: a chore that can go on when it gets a slot; or a module whose
                        session yields its slot */
    MESH_BEGUN,      /* work: the tests of a module have begun to run */
    MESH_WAITS,      /* work: they have run, and wait for another run (MESH_BEGUN) or for the end of
                        their process */
    MESH_LONG,       /* work: the tests of its session have run for `work.divide_ms`; repeated while
                        the session lasts, since the leader may change */
    MESH_FREED,      /* work: its slot is free, its end will come */
    MESH_ENDED,      /* ending, delta: the record of a module or the plan of a chore, to be
                        appended; NULL if there is none to keep. With WORK_UNPREPARED and blame
                        cluster: the plan that tells why, if no node does better */
    MESH_PROGRESS,   /* work, tally */
    MESH_EXTENDED,   /* work, extra_ms: in total, by which a module may outlast its deadline */
    MESH_STARTS,     /* work, start_ms: what the start of a module's session has cost so far */
    MESH_ACTIVITY,   /* work, activity: what a chore is doing, or a session whose start hangs */

    MESH_SLOTS, /* slots: so many modules may run here from now on; capacity: as in AGENT_SLOTS */
    MESH_ROOM,  /* is_ok: the disk has room for new work; else it takes none until it has */
    MESH_HEALTH, /* is_ok: the node is sound; else it runs nothing until it is */
    MESH_FREE,  /* free_mib: the free space of the disk has been measured */
    MESH_LOSSES, /* losses: the losses of the store have been counted */
    MESH_DRAIN, /* takes no new work; hands over what it owns */
    MESH_VERIFY, /* as MESH_DRAIN, also after one; MESH_DRAINED waits until all copies are hashed */
    MESH_LEAVE, /* after MESH_DRAIN has come to its end, or instead */
};

/* How far the clone of a repository is. */
enum mesh_clone_phase {
    MESH_CLONE_WAITING, /* for its turn, or to try again */
    MESH_CLONE_CONNECTING,
    MESH_CLONE_RECEIVING,
    MESH_CLONE_INDEXING, /* and being packed */
    MESH_CLONE_PHASES
};

struct mesh_clone {
    uint32_t p;
    enum mesh_clone_phase phase;
    uint64_t bytes;   /* received */
    uint32_t objects; /* received */
    uint32_t tries;   /* begun, from 1; 0: none yet */
};

#define MESH_EDIT_DOCS 2

struct mesh_edit {
    /* The subject, and a document that depends on it or zeros. Each has doc_purge() or any number of
     * facts; with no facts, the document is only copied. */
    struct delta deltas[MESH_EDIT_DOCS];
    bool is_removal; /* it revokes or deletes, and so succeeds without a second node */
};

struct mesh_event {
    enum mesh_event_kind kind;
    uint64_t now_ms;  /* monotonic */
    uint64_t wall_ms; /* for what people read, and what a seal carries; decides nothing */
    struct wire_addr addr;
    uint64_t peer;
    uint64_t boot;
    uint64_t token;
    uint64_t eval;
    struct hash blob;
    const void *bytes; /* borrowed during the step, as all below */
    size_t len;
    const struct wire_addr *addrs;
    size_t addr_count;
    const struct delta *delta;
    const struct mesh_edit *edit;
    bool is_ok;
    enum err_code code; /* of an append that failed */
    enum mesh_link_end link_end;
    unsigned changed; /* enum doc_change */
    struct work work;
    struct work_ending ending;
    struct doc_tally tally;
    uint32_t extra_ms;
    uint32_t start_ms;
    struct work_activity activity;
    struct mesh_clone clone;
    unsigned slots, capacity;
    uint32_t free_mib, losses;
};

enum mesh_effect_kind {
    MESH_SEND_DATAGRAM, /* addr, bytes: to be sealed */
    MESH_SEND_FRAME,    /* peer, addr, bytes: over its link, opened when there is none */
    MESH_PROBE,         /* token, addr, peer: a link to it, or one that is up */

    MESH_APPEND,      /* token, delta: borrowed until its MESH_APPENDED was given */
    MESH_FETCH,       /* token, blobs, sources: all of these blobs, from any of these peers. One of
                         them may be `secret`: to be kept as such (node/eval/secret.h). With `eval` they
                         are copies to keep (copies.h), and its deletion ends the fetch */
    MESH_PERSIST_GEN, /* gen */

    MESH_ACCEPTED,  /* eval, token, replicas: durable on so many; now say 202. With a key, `eval`
                       may differ from that of MESH_SUBMIT */
    MESH_REFUSED,   /* eval, token, reason, retry_s */
    MESH_CANCELLED, /* token, is_ok: the wish is durable */
    MESH_NOTED,     /* token, is_ok: the facts are durable here. Of MESH_EDIT: eval, token, and
                       either reason, or is_ok and lacks_copy */
    MESH_ANSWER,    /* token, is_ok: docs.find() has what could be had; stale_ms */
    MESH_REFRESHED, /* token: every MESH_REFRESH up to this one is done, or its time is up */

    MESH_CLONE,         /* work: get the repository of project work.p; doc_project()'s source says
                           which, with its commit where an earlier leader had found it */
    MESH_CLONE_STOP,    /* work: it is not wanted; all of work.eval when work.p is WORK_CHORE */
    MESH_FORGET_SECRET, /* eval, secret: this node needs it no more (if statuses are to be told: not
                           after the last of them). A secret that no open document names when the
                           node starts, or that was meant for a submission that is REFUSED and that
                           no document names, is nobody's: its host forgets it unasked */

    MESH_PREPARE,   /* work: begin a chore; its bundles are here */
    MESH_GIVE_SLOT, /* work, slot: a chore, or the session of a module, may go on */
    MESH_START,     /* work, slot: run a module, after those that this step starts there */
    MESH_STOP,      /* work: its result is not wanted */
    MESH_SEND_ENV,  /* eval, peer: it needs the values of `doc_req.env`, before the next frame */
    MESH_DROP,      /* eval: nothing of it will be started here any more */

    MESH_RUNNING, /* eval: what runs of it has changed (mesh_running()); for who watches */
    MESH_FINAL,   /* eval: its result stands */
    MESH_WHOLE,   /* this store has all that any member has */
    MESH_CATCH_UP, /* mesh_catch_up() has changed */
    MESH_MEMBER,  /* peer, what: for logs and links */
    MESH_MEMBER_LIST, /* mesh_member_list() has changed, and must be stored */
    MESH_STRANGER, /* peer, addr: as SWIM_STRANGER; for the log */
    MESH_DRAINED, /* nothing runs here, and other nodes have its roles and files */
    MESH_GONE,    /* the leave has been told: the process may end */
    MESH_EXIT,    /* reason: go at once, and do not come back without a person */
};

struct mesh_effect {
    enum mesh_effect_kind kind;
    struct wire_addr addr;
    uint64_t peer;
    uint64_t token;
    uint64_t eval;
    const void *bytes; /* borrowed until the next step, as all below */
    size_t len;
    const struct delta *delta;
    const struct hash *blobs;
    size_t blob_count;
    const struct hash *secret; /* FETCH: one of the blobs; NULL: none of them */
    const char *const *exts;   /* FETCH: what each is (evidence.h); NULL: all are bundles */
    bool is_sought;            /* FETCH: a blob that no source has is a loss (refetch.h) */
    const uint64_t *sources;
    size_t source_count;
    uint64_t gen;
    uint64_t stale_ms;
    unsigned replicas;
    const char *reason; /* a name from the table of problems */
    uint32_t retry_s;
    bool is_ok;
    bool lacks_copy; /* NOTED: there are other full nodes, and none has confirmed this removal */
    struct work work;
    unsigned slot;
    uint32_t estimate_ms; /* START: the leader's */
    struct doc_tally tally;
    enum swim_what what;
};

/* The list that a step fills; owns what its effects borrow. */
struct mesh_out {
    struct mesh_effect *effects;
    size_t count;
    size_t capacity;
    struct arena *arena;
};

void mesh_out_fini(struct mesh_out *self);

/* Takes one event and replaces `out` by what is to be done now. Effects may borrow from the event,
 * too: what it borrows must live until they are done. */
void mesh_step(struct mesh *self, const struct mesh_event *event, struct mesh_out *out);

/* When it wants MESH_TICK next, in ms of now_ms; UINT64_MAX: not before another event. */
uint64_t mesh_deadline(const struct mesh *self);

/* Borrowed until the next step: who is there, for /network and /nodes. */
const struct swim *mesh_members(const struct mesh *self);

enum catch_up_state mesh_catch_up(const struct mesh *self);

/* Says whether no live member is at the value of --join with this index. */
bool mesh_is_join_silent(const struct mesh *self, size_t index);

/* Borrowed until the next step. */
const struct member_list *mesh_member_list(const struct mesh *self);

/* Says whether other nodes may have accepted changes that are missing here. A change is stored on
 * two nodes, so that takes two lost peers, or the only one. A peer is lost by sync_has_lost(), and
 * for a day after its death. Also true in the state CATCH_UP_STALE, and false in CATCH_UP_WAITING,
 * when no data is served. */
bool mesh_may_be_stale(const struct mesh *self);

/* Says whether another full node should be running: one is live or dead, or this node has an
 * address to join and has never met a member. */
bool mesh_expects_peer(const struct mesh *self);

/* Says whether uploads and edits are refused unless a second node stores them. */
bool mesh_needs_copy(const struct mesh *self);

/* Says whether there are other full members, and all have stopped in order. */
bool mesh_is_left_alone(const struct mesh *self);

/* See own_is_cut(). */
bool mesh_is_cut(const struct mesh *self, uint64_t peer);

/* How an evaluation stands, for one that was submitted again. */
enum mesh_standing {
    MESH_UNKNOWN,
    MESH_UNSURE,       /* there is a document; whether it was acknowledged is not known here */
    MESH_ACKNOWLEDGED, /* it will come to its end */
    MESH_WITHDRAWN,    /* cancelled before anything of it ran: the id is burnt */
};

/* `replicas`: so many have it at least, if it was acknowledged. */
enum mesh_standing mesh_standing(const struct mesh *self, uint64_t eval, unsigned *replicas);

/* Returns the evaluation that a retry with this `doc_req.key_hash` gets; its `eid` is 0 if there is
 * none. After a MESH_ASK of the hash, that includes what the key's replicas know. */
struct wire_found mesh_find_key(const struct mesh *self, uint64_t key_hash);

/* Says whether this node must keep a secret that came with a submission under the id `eval`. */
bool mesh_needs_secret(const struct mesh *self, uint64_t eval, const struct hash *secret);

/* Which modules of an evaluation run where, as far as this node knows: owned array (free). For one
 * that another node leads: as that told with its last answer to MESH_ASK. */
struct mesh_running {
    struct work work;
    uint64_t peer;
    uint64_t since_ms; /* of now_ms */
    struct doc_tally tally;
};
size_t mesh_running(const struct mesh *self, uint64_t eval, struct mesh_running **out_owned);

/* Which repositories of an evaluation are being cloned, and how far that is; known as
 * mesh_running() is. Owned array (free). */
size_t mesh_cloning(const struct mesh *self, uint64_t eval, struct mesh_clone **out_owned);

/* Says whether somebody gets a project of an evaluation ready; known as mesh_running() is. */
bool mesh_is_preparing(const struct mesh *self, uint64_t eval);

/* Returns the earliest step that one of its projects is in; known as mesh_running() is. */
enum work_step mesh_preparation_step(const struct mesh *self, uint64_t eval);

/* Counts its projects in each step, and has a slow step of a lone project or a slow import of any;
 * known as mesh_running() is. */
struct work_preparation mesh_preparation(const struct mesh *self, uint64_t eval);

/* The mesh's slots while the step is WORK_AWAITING_SLOT; zeros if no slot is awaited. */
struct work_slots mesh_awaited_slots(const struct mesh *self, uint64_t eval);

/* The periods so far, as the leader has last reported them; none without such a report. */
struct periods mesh_periods(const struct mesh *self, uint64_t eval);

/* How busy this node is, as leader and as executor. */
struct mesh_load {
    unsigned slots;
    size_t running;      /* here */
    size_t waiting;      /* of evaluations that this node owns, ready to be assigned */
    uint64_t waiting_ms; /* predicted */
    size_t preparing;    /* here */
    size_t owned;        /* evaluations */
    uint64_t started;    /* modules here, since the start */
};
struct mesh_load mesh_load(const struct mesh *self);

/* The unfinished work of the evaluations that this node leads. Counting visits every module. */
struct mesh_backlog {
    size_t modules;   /* without a result */
    size_t unplanned; /* projects */
    bool has_slots;   /* some member takes work */
};
struct mesh_backlog mesh_backlog(const struct mesh *self);

/* The evaluations whose files a node has, and of which it knows too few copies. */
struct mesh_scarce {
    uint32_t count;
    uint64_t evals[WIRE_SCARCE_MAX]; /* the first ones */
    size_t eval_count;
};

/* For another node than this one: its last report while it lives. */
struct mesh_scarce mesh_scarce(const struct mesh *self, uint64_t node);

/* The number of documents whose files this node still has to offer to another one. */
size_t mesh_unconfirmed(const struct mesh *self);

/* The part of that number whose copies were confirmed before, and only are to be checked again. */
size_t mesh_unverified(const struct mesh *self);

/* How far a draining node has come with its files. The last three are outcomes. */
enum mesh_hand_over_stage {
    MESH_HANDING_OVER,
    MESH_HASHING,
    MESH_VERIFIED,       /* enough other nodes have hashed their copies */
    MESH_TOO_FEW_COPIES, /* the live ones have, but they are too few, or none */
    MESH_UNVERIFIED,     /* the time for hashing has run out */
};

struct mesh_hand_over {
    enum mesh_hand_over_stage stage;
    size_t remaining, total; /* documents, in this stage */
};

struct mesh_hand_over mesh_hand_over(const struct mesh *self);

/* Should the session in a slot end, so that others can have it? See agent_is_slot_wanted(). */
bool mesh_is_slot_wanted(const struct mesh *self, unsigned slot);

/* Calls `fn` for each counter of each machine ("swim", "own", …); those of one machine together. */
typedef void mesh_counter_fn(void *arg, const char *part, const char *name, uint64_t value);
void mesh_each_counter(const struct mesh *self, mesh_counter_fn *fn, void *arg);

#endif
