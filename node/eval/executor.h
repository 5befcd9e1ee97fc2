/* executor: runs on this node what owners of evaluations, here or elsewhere, gave to it.
 *
 * It decides nothing: which work, in which slot and when to stop is the mesh's word (mesh.h); how a
 * project gets ready is prepare's, how a module ends is the engine's. What came of it is handed
 * over as a delta, which counts when the mesh has made it durable.
 *
 *   executor_prepare ─ bundle, tree, environment ─> wants_slot ─ executor_give_slot ─ byte code,
 *       modules ─> ended: the plan, where there was none
 *   executor_start ─ one module in its slot ─> begun, progress … ─> ended: its record
 *
 * Modules of one project that are started in the same slot run there one after the other.
 *
 * The document of the evaluation is in the store, and the project's bundles among its blobs, before
 * anything is asked for. */
#ifndef NODE_EVAL_EXECUTOR_H
#define NODE_EVAL_EXECUTOR_H

#include "node/prepare/prepare.h"
#include "node/score/lineage.h"
#include "node/store/store.h"
#include "proto/wire/work.h"

struct executor;

/* Called from the loop, never from within a call to the executor. */
struct executor_events {
    /* A chore needs a slot. Or the session of a module yields its slot, because a test timed out.
     * Both wait for executor_give_slot(). */
    void (*wants_slot)(void *arg, const struct work *work);

    /* The module's own tests begin to run. May be NULL. */
    void (*begun)(void *arg, const struct work *work);

    /* They have run, and wait for another run or for the end of their process. Until then the
     * module holds nothing up. May be NULL. */
    void (*waits)(void *arg, const struct work *work);

    /* The tests in the module's slot have run for `work->divide_ms`. It is repeated every second.
     * May be NULL. */
    void (*runs_long)(void *arg, const struct work *work);
    void (*progress)(void *arg, const struct work *work, const struct doc_tally *tally);

    /* The module may outlast its deadline by so much in total. May be NULL. */
    void (*extended)(void *arg, const struct work *work, uint32_t extra_ms);

    /* The start of the module's session has cost so much by now. May be NULL. */
    void (*starts)(void *arg, const struct work *work, uint32_t start_ms);

    /* A chore has reached another step, or a step or an import is slow. May be NULL. */
    void (*activity)(void *arg, const struct work *work, const struct work_activity *activity);

    /* Do others wait for this slot? May be NULL: never. */
    bool (*is_wanted)(void *arg, unsigned slot);

    /* A self-check has failed, or the rebuild after it has passed. May be NULL. */
    void (*health)(void *arg, bool is_sound);

    /* The slots of all living nodes. */
    size_t (*slots)(void *arg);

    /* Returns the owned name of a node, living or dead; NULL if this node does not know it. */
    char *(*name)(void *arg, uint64_t node);

    /* Once for each executor_prepare() and executor_start(). `delta` (borrowed, or NULL) is a
     * record or a plan; with WORK_UNPREPARED and blame cluster it is the plan that tells why, in
     * case that no node does better. */
    void (*ended)(void *arg, const struct work_ending *ending, const struct delta *delta);
};

struct executor_config {
    struct event_base *base;
    struct store *store; /* borrowed, as are the next ones */
    struct engine *engine;
    struct prepare_host *prepare;
    const char *address;      /* this node's, as results carry it */
    struct job_limits limits; /* of a module */
    bool counts_disturbed;    /* a disturbed run is taken as any other */
    char tier;                /* of the sandbox: 'A', 0 for none */
    const struct executor_events *events;
    void *arg;
};

/* Returns owned. */
struct executor *executor_new(const struct executor_config *config);

/* Frees, without a word. The engine must be gone: no job is alive. NULL is fine. */
void executor_free(struct executor *self);

/* Copies the secret variables of an evaluation, which its preparations need. They stay in memory
 * until executor_drop(), or until executor_sweep_env() finds that the evaluation is not open. */
void executor_keep_env(struct executor *self, uint64_t eval, const struct variables *values);
void executor_sweep_env(struct executor *self);

void executor_prepare(struct executor *self, const struct work *work);
void executor_give_slot(struct executor *self, const struct work *work, unsigned slot);
void executor_start(struct executor *self, const struct work *work, unsigned slot);

/* What ran here since the start. Modules that had a runner count once each, by how they ended; so
 * do projects that were got ready. */
struct executor_stats {
    uint64_t modules[OUTCOME_COUNT][BLAME_COUNT];
    struct histogram module;    /* wall time of those that came to an end of their own */
    struct summary_tally tests; /* of all of them */
    uint64_t rounds;            /* of searches */
    uint64_t projects_failed[BLAME_COUNT];
    uint64_t projects_cancelled;
    struct histogram prepare; /* projects that got ready, from the chore's start */
};
const struct executor_stats *executor_stats(const struct executor *self);

/* Its result is not wanted; `ended` still comes. What is not known is ignored. */
void executor_stop(struct executor *self, const struct work *work);

/* From a failed self-check until a rebuild passes. All work is given back meanwhile. */
bool executor_is_sick(const struct executor *self);

/* The node is about to stop: sessions end without regard to what their start has cost. */
void executor_hurry(struct executor *self);

/* What a module that runs here has printed so far; NULL where it does not run, or has secret
 * variables, which are masked only at its end. Borrowed until the loop goes on. */
const struct capture *executor_printed(const struct executor *self, uint64_t eval, uint32_t p,
                                       uint32_t m);

/* Nothing of this evaluation will be asked for any more: gives its environments back when the last
 * job has ended. */
void executor_drop(struct executor *self, uint64_t eval);

/* How long a module will take, from what this node remembers, else from its size (a
 * mesh_estimate_fn whose arg is the executor). */
uint32_t executor_estimate(void *self, const struct doc *doc, uint32_t p, uint32_t m,
                           bool *is_measured);

/* Returns this node's memory of a project. `self` is the executor. */
struct lineage_memory executor_recall(void *self, const struct doc *doc, uint32_t p);

/* Takes the leader's estimate as the last duration of a module that has none here. A worker hears
 * of no other node's results, and would end a long module in a session as if it hung. */
void executor_expect(struct executor *self, const struct work *work, uint32_t estimate_ms);

/* Remembers how long modules took, wherever they ran: records as they come. */
void executor_learn(struct executor *self, const struct delta *delta);

/* Learns from the final result of an evaluation: its projects, the length of a lone one, and the
 * durations that are still unknown. Gossip can miss a record, or bring it before its plan. */
void executor_learn_final(struct executor *self, uint64_t eval);

#endif
