/* state: `struct mesh`, which is private to node/mesh/, and small queries on it.
 *
 * The mesh combines five state machines: swim (membership), own (leadership), sync (replication),
 * queue (the work that this node hands out) and agent (this node's slots). The files below connect
 * them. They call each other without cycles, roughly from the top down:
 *
 *   mesh                          handles an event, and all events that follow from it
 *   owning, members, frames       apply the effects of own, sync and swim; route messages
 *   changes                       reacts to finished appends and fetches
 *   submit, home, submission      handle requests with an Idempotency-Key
 *   keys                          finds the evaluation of such a key
 *   edit                          stores a user's change on two nodes
 *   running, standing, view       report the status of an evaluation
 *   refetch, copies, keeper       keep three copies of every file
 *   clone, clone_get, secret      obtain repositories, and delete their access tokens
 *   leader, led, give_up, needs   drive the queue
 *   minority                      holds back faults of the mesh in a partition
 *   execution, assigned           drive the agent
 *   excerpt                       sends a worker its part of a document
 *   results, share, ending        bring each result to two nodes
 *   joining                       decides whether this node has caught up
 *   absent, member_list           remember the full nodes that are not running
 *   search                        ends a stress test at its first failure
 *   tree, failure, progress       keep temporary state beside the documents
 *   pending, step                 track running I/O, and the events of one step
 *   replicas, evidence, counters  are small helpers */
#ifndef NODE_MESH_STATE_H
#define NODE_MESH_STATE_H

#include "loadbalance/agent.h"
#include "loadbalance/queue.h"
#include "node/doc/arena.h"
#include "node/mesh/mesh.h"
#include "node/sync/sync.h"

#include <string.h>

#define MESH_SHARE_BUCKETS 256
#define MESH_HINTS         256

/* This bit marks the token of a read that the mesh started itself, not for a client. */
#define MESH_OWN_TOKEN (UINT64_C(1) << 63)

/* Counts of rejected input and of other events since the start, for monitoring. */
struct mesh_counters {
    uint64_t bad_frames;
    uint64_t unknown_messages;
    uint64_t refused_deltas;
    uint64_t clones;      /* Clones of repositories that were started. */
    uint64_t clone_stops; /* Clones that were stopped as unnecessary. */
    uint64_t bundles;     /* Cloned projects that were fetched from peers. */
    uint64_t copies;      /* Offered files that were missing here. */
    uint64_t secrets;     /* Access tokens that were deleted. */
    uint64_t other_trees; /* Attempts that used a commit that has been replaced. */
};

/* A peer's FOUND (keys.h). */
struct key_hint {
    struct wire_found found;
    uint64_t until_ms;
};

struct mesh {
    struct mesh_config config;
    uint64_t self;
    struct swim *swim;
    struct own *own;
    struct queue *queue;
    struct agent *agent;
    struct sync *sync;
    struct catch_up *catch_up;
    struct member_list members;
    struct join_name *join_names; /* One for each value of --join. */
    uint64_t now_ms;
    uint64_t wall_ms;
    uint64_t last_token;
    struct pending_append *appends; /* In the order of their tokens. */
    struct pending_append **appends_end;
    struct pending_fetch *fetches;
    struct led **leds; /* The evaluations that this node leads, sorted by id. */
    size_t led_count, led_capacity;
    struct deferred *deferreds; /* Messages that wait for their document. */
    size_t deferred_count;
    struct progress *progress;
    struct failure *failures;
    /* Results that wait for a second copy, hashed by project and module. */
    struct share *shares[MESH_SHARE_BUCKETS];
    struct clone *clones;
    struct refetch *refetch;
    struct copies *copies;
    /* The commit for which each git project is prepared here. */
    struct treed *treed;
    struct view *views;
    size_t view_count;
    struct submission *submissions;
    size_t submission_count;
    struct key_hint hints[MESH_HINTS]; /* A ring. */
    size_t hint_count;
    struct edit *edits;
    uint64_t loads_updated_ms;
    uint64_t slots_announced_ms;
    uint64_t polled_ms; /* When this worker last reread its unfinished documents. */
    bool is_poll_wanted;
    uint32_t shash; /* The store's digest, as last given to swim. */
    bool is_begun;  /* The first step has checked the unfinished documents. */
    bool is_short;  /* The disk is short of space. */
    bool is_sick;
    unsigned slots;    /* The number of slots, even while `is_short` or `is_sick` disables them. */
    unsigned capacity; /* As in AGENT_SLOTS. */
    bool was_whole;    /* The store has once had everything that the live peers had. */
    bool is_draining;
    bool must_verify; /* MESH_VERIFY has come. */
    bool is_agent_drained;
    bool is_handed_over;
    bool is_drained;
    struct mesh_counters counters;
    struct step *step; /* The events and memory of the current step. */
};

static inline const struct doc *mesh_doc(const struct mesh *self, uint64_t eval)
{
    return self->config.docs->find(self->config.docs->arg, eval);
}

/* Returns whether a node is alive or suspected, and runs this release. */
static inline bool mesh_is_live(const struct mesh *self, uint64_t node)
{
    struct swim_view view;
    return swim_member(self->swim, node, &view) && view.member.st <= WIRE_STATE_SUSPECT &&
           view.is_compatible;
}

static inline bool mesh_is_worker(const struct mesh *self, uint64_t node)
{
    struct swim_view view;
    return swim_member(self->swim, node, &view) && wire_member_is_worker(&view.member);
}

/* Returns the free slots of a member by its last load; all slots if there is none. */
static inline uint32_t mesh_free_slots(const struct mesh *self, const struct swim_view *view)
{
    const struct wire_load *load = swim_load(self->swim, id_node_short(&view->member.node));
    uint32_t slots = view->member.caps.slots;
    if (!load)
        return slots;
    uint32_t unused = load->running < slots ? slots - load->running : 0;
    bool is_exact = load->free_slots < UINT8_MAX;
    return is_exact && load->free_slots < unused ? load->free_slots : unused;
}

/* Returns whether a node is live, and not a worker. */
static inline bool mesh_is_full_node(const struct mesh *self, uint64_t node)
{
    return mesh_is_live(self, node) && !mesh_is_worker(self, node);
}

/* Returns whether the blob is stored here. An unset hash names no blob, and counts as present. */
static inline bool mesh_has_blob(const struct mesh *self, const struct hash *blob)
{
    const struct docs *docs = self->config.docs;
    return !doc_hash_is_set(blob) || docs->has_blob(docs->arg, blob);
}

static inline bool mesh_is_git(const struct doc *doc)
{
    return doc && doc->req && doc->req->kind == DOC_GIT;
}

static inline bool mesh_is_over(const struct doc *doc) { return doc->cancel || doc_is_final(doc); }

/* Returns whether a student handed the evaluation in through a personal link. For downloads and
 * retries, the submitter (`who`) is the assignment itself. */
static inline bool mesh_is_by_link(const struct doc *doc)
{
    return doc->req->hand_in.student != 0 && doc->req->who != doc->req->hand_in.assignment;
}

static inline bool mesh_is_same_hash(const struct hash *a, const struct hash *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

#endif
