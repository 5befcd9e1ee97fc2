/* state: what the parts of the mesh share. Each part has a header of its own, and uses only parts
 * below it, which tests/check_layers.py holds:
 *
 *   mesh                          takes an event, then what follows from it until nothing does
 *   owning, members, frames       what own, sync and swim want done; messages
 *   changes                       what an append or a fetch was for, and what it makes true
 *   submit, home, submission      requests under an Idempotency-Key
 *   edit                          a user's change, on two disks
 *   running, standing, view       what people ask about an evaluation
 *   copies, keeper                three copies of every file
 *   clone, clone_get, secret      repositories
 *   leader, led, give_up          what this node leads
 *   worker, assigned              what it executes
 *   excerpt                       the part of a document that a worker gets
 *   share, results, ending        how results get to two nodes
 *   joining                       whether this node has caught up
 *   search                        where a search ends
 *   tree, failure, progress       notes that are kept beside the documents
 *   pending, step                 what the disk and others were asked for; what lives for one step
 *   replicas, evidence, counters */
#ifndef NODE_MESH_STATE_H
#define NODE_MESH_STATE_H

#include "loadbalance/agent.h"
#include "loadbalance/queue.h"
#include "node/doc/arena.h"
#include "node/mesh/mesh.h"
#include "node/sync/sync.h"

#include <string.h>

#define MESH_SHARE_BUCKETS 256

/* Tokens that the mesh made itself, for questions of its own. */
#define MESH_OWN_TOKEN (UINT64_C(1) << 63)

/* What was not understood or refused, by reason, since the start. */
struct mesh_counters {
    uint64_t bad_frames;
    uint64_t unknown_messages;
    uint64_t refused_deltas;
    uint64_t clones;      /* of repositories, begun */
    uint64_t clone_stops; /* of them, not wanted any more */
    uint64_t bundles;     /* fetched, to keep or to lead on from */
    uint64_t copies;      /* files that were offered, and missing here */
    uint64_t secrets;     /* forgotten */
    uint64_t other_trees; /* work that was about another commit than counts now */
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
    struct join_name *join_names; /* config.join_count; see joining.c */
    uint64_t now_ms;
    uint64_t wall_ms;
    uint64_t last_token;
    struct pending_append *appends; /* in the order of their tokens */
    struct pending_append **appends_end;
    struct pending_fetch *fetches;
    struct led **leds; /* by id */
    size_t led_count, led_capacity;
    struct deferred *deferreds; /* see frames.c, as the names of the next ones say where they are */
    size_t deferred_count;
    struct progress *progress;
    struct failure *failures;
    struct share *shares[MESH_SHARE_BUCKETS]; /* by (p, m) */
    struct clone *clones;
    struct refetch *refetch;
    struct copies *copies;
    struct treed *treed;
    struct view *views;
    size_t view_count;
    struct submission *submissions;
    size_t submission_count;
    struct edit *edits;
    uint64_t loads_updated_ms;
    uint64_t slots_announced_ms;
    uint64_t polled_ms; /* see excerpt.h, also for the next one */
    bool is_poll_wanted;
    struct wire_load load;
    uint32_t shash[DOC_VERSION]; /* as in struct swim_event */
    bool is_load_due;
    bool is_begun; /* the documents were looked at once */
    bool is_short; /* of room on the disk */
    bool is_sick;
    unsigned slots; /* whatever it is short of */
    bool is_draining;
    bool is_agent_drained;
    bool is_handed_over;
    bool is_drained;
    struct mesh_counters counters;
    struct step *step; /* the one that goes on */
};

static inline const struct doc *mesh_doc(const struct mesh *self, uint64_t eval)
{
    return self->config.docs->find(self->config.docs->arg, eval);
}

/* See doc_version(). */
static inline unsigned mesh_version_of(const struct mesh *self, uint64_t eval)
{
    struct docs_info info;
    return self->config.docs->info(self->config.docs->arg, eval, &info) ? info.version
                                                                        : DOC_VERSION;
}

/* Says whether a node is there and speaks at least this version of the protocol. */
static inline bool mesh_speaks(const struct mesh *self, uint64_t node, unsigned version)
{
    struct swim_view view;
    return swim_member(self->swim, node, &view) && view.member.st <= WIRE_STATE_SUSPECT &&
           view.version >= version;
}

static inline bool mesh_is_worker(const struct mesh *self, uint64_t node)
{
    struct swim_view view;
    return swim_member(self->swim, node, &view) && wire_member_is_worker(&view.member);
}

/* Says whether a node is there, is compatible and is no worker. */
static inline bool mesh_is_full_node(const struct mesh *self, uint64_t node)
{
    return mesh_speaks(self, node, WIRE_VERSION_MIN) && !mesh_is_worker(self, node);
}

/* Also where there is none to be had. */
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

/* Whether a student's link sent it. The submitter of downloads and retries is the assignment. */
static inline bool mesh_is_by_link(const struct doc *doc)
{
    return doc->req->hand_in.student != 0 && doc->req->who != doc->req->hand_in.assignment;
}

static inline bool mesh_is_same_hash(const struct hash *a, const struct hash *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

#endif
