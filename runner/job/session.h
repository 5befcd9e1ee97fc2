/* session: runs test modules of one project in one slot of a node, and reports each module's
 * result. Each process that it starts is a job of the engine (engine.h), whose rules for callbacks
 * and threads apply.
 *
 * next_run.h decides on repeats. A module gets up to three runs. First, all modules share one
 * process, as under `python -m pytest`, and a pass there is final. Second, unless the session is
 * strict, each other module runs alone in a fresh copy of the project with full limits;
 * verdict_join() combines the two runs. Third, if it still fails and some of its predecessors in
 * the suite did not run before it, the suite runs from its start, provided that it is short (enum
 * session_order). A session with a single module skips the shared process.
 *
 * An *undivided* session runs the whole suite, or else its `bond`, whichever modules it was asked
 * for. Only the first run counts for a part of a divided file (slices.h), and in a complete run
 * (`job_given.is_whole`).
 * The latter must be undivided; if a test ends its process, the modules continue together in a new
 * one. A module in which a test has met `job_asked.test_timeout_ms` gets no further run either.
 *
 * The session may defer a module that needs the third run to the caller, if possible before the
 * second. One session with SESSION_FROM_START then serves such modules of all sessions.
 *
 * The end of a process may yield an error outside of the tests, files and coverage. These are
 * attached to the results not yet reported: at least the last module's, and all of them if the
 * request depends on it, since results are recorded one by one and this node may die in between. */
#ifndef RUNNER_JOB_SESSION_H
#define RUNNER_JOB_SESSION_H

#include "proto/base/repeats.h"
#include "runner/job/engine.h"

/* The paths of the modules of one process travel in one packet, with five more bytes each. */
#define SESSION_PATHS_BYTES 98304

struct session;

struct session_spec {
    const struct job_spec *job; /* the template for all jobs; its kind and modules are ignored */
    const char *const *suite;   /* all modules of the project, in the order of pytest */
    const uint32_t *known_ms;   /* each module's last duration; 0 if unknown */
    /* For each module, whether an undivided session runs it; NULL for all. With SESSION_FROM_START,
     * the modules before these run too. */
    const bool *bond;
    /* Each module's length in this evaluation, or zeros. If NULL, wall times decide on the length
     * of the suite, and results have no `length`. */
    const struct run_length *lengths;
    const struct slices *slices; /* the part of each module to run; NULL if none is divided */
    size_t suite_count;
    const size_t *modules; /* the modules to run, as ascending indexes into `suite` */
    size_t module_count;
    /* For each of `modules`, a set of enum repeat: why its failure in an earlier session does not
     * count. A module with a cause runs alone. May be NULL. */
    const uint32_t *repeat_causes;
    const bool *may_pass_on; /* for each of `modules`, as in struct module_runs; may be NULL */
    const uint32_t *alike;   /* likewise: `repeats.alike`, where a repeat skips the order; or 0 */
    enum session_order order;
    bool is_independent;    /* each module has its full time and one run */
    bool counts_disturbed;  /* load is no reason for a repeat */
    bool outlasts_failures; /* a failure that gets no run alone is no reason to end its process */
    bool may_skip_order;    /* as in struct repeat_policy */
    bool counts_wall_start; /* the wall time of its start extends the session, not the job's own */
    uint32_t unknown_ms;    /* the least limit among others for a module without `known_ms` */
};

/* In the callbacks and functions below, `module` is an index into `session_spec.modules`. */
struct session_callbacks {
    /* The module's tests have started. A quick module may finish without this call. */
    void (*turn)(void *arg, size_t module);
    /* A run has ended after `took_ms` (with `lengths`, its `own_ms`), or was cut short (0).
     * `repeats` has its failures, and the reason for a repeat, if that is known. It may be called
     * twice for one run, and may be NULL. */
    void (*ran)(void *arg, size_t module, uint64_t took_ms, struct repeats repeats);
    /* The module has run, and waits for another run or for the end of its process. */
    void (*waits)(void *arg, size_t module);
    void (*progress)(void *arg, size_t module, const struct job_counts *counts);
    /* Reports the result, once for each module that is not passed to `left`. `result` is borrowed
     * for the call, and its `next` may ask the caller for a repeat. */
    void (*over)(void *arg, size_t module, struct job_result *result);
    /* Returns a module without a result. Either the session had no time for it, or (`is_deferred`)
     * it failed and must run after its predecessors. */
    void (*left)(void *arg, size_t module, bool is_deferred);
    /* The last callback. The session is freed when it returns. */
    void (*done)(void *arg);
    /* A process has ended after a test's timeout, or at another time limit while its slot is
     * wanted. Its job is done or suspended. May be NULL, together with `has_slot`. */
    void (*timed_out)(void *arg);
    /* Asks whether the session still has its slot, before each job and before a job continues after
     * `timed_out`. `module` is any unfinished one. After false, no process runs and no limit counts
     * until session_resume(). */
    bool (*has_slot)(void *arg, size_t module);
};

/* Starts a session. Copies `spec` and borrows `callbacks`. Never fails: a module that cannot run
 * ends with OUTCOME_LOST. The returned pointer is valid until `done` returns. */
struct session *session_start(struct event_base *base, struct engine *engine,
                              const struct session_spec *spec,
                              const struct session_callbacks *callbacks, void *arg);

/* Cancels a module whose result is not wanted, or that another session now has. The process skips
 * it unless it has begun. It is reported when the process ends at the latest, with
 * OUTCOME_CANCELLED or its real result. */
void session_cancel(struct session *self, size_t module);

/* Continues in `slot`, from the loop. May be called from within `has_slot`. */
void session_resume(struct session *self, unsigned slot);

/* Call this about once a second. `is_wanted` means that other work waits for the slot. A session
 * that has used up its time (session_plan_is_late()) starts no further module. Returns the start-up
 * cost of its shared process so far in ms, or 0 before there is one. */
uint32_t session_poll(struct session *self, bool is_wanted);

/* Call this when the node is about to stop. From the next session_poll() on, a costly start-up no
 * longer extends the session's time. */
void session_hurry(struct session *self);

/* Returns its current job, borrowed; or NULL. */
const struct job *session_job(const struct session *self);

/* Returns a running module's output so far, borrowed, or NULL if it is not running. */
const struct capture *session_printed(const struct session *self, size_t module);

/* Returns the time that the limits of the session's jobs have not counted: waiting to start,
 * waiting for a CPU, and pauses of the node. */
uint64_t session_forgiven_ms(const struct session *self);

/* Frees the session without calling any callback. The engine must have been freed. */
void session_free(struct session *self_owned);

#endif
