/* session: runs test modules of one project in one slot of a node, and reports each module's
 * result. Each process that it starts is a job of the engine (engine.h), whose rules for callbacks
 * and threads apply.
 *
 * The modules share one process, as under `python -m pytest`. If that process ends early, the
 * interrupted module continues alone and the others share a new one. A session with a single module
 * skips the shared process. next_run.h decides on repeats: with an instructor's tests, a module
 * that failed may run again alone in a fresh copy of the project, and verdict_join() combines the
 * runs.
 *
 * An *undivided* session runs the whole suite, or else its `bond`, whichever modules it was asked
 * for. A complete run (`job_given.is_whole`) must be undivided; if a test ends its process, the
 * modules continue together in a new one.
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
    const bool *bond; /* for each module, whether an undivided session runs it; NULL for all */
    const struct slices *slices; /* the part of each module to run; NULL if none is divided */
    size_t suite_count;
    const size_t *modules; /* the modules to run, as ascending indexes into `suite` */
    size_t module_count;
    const bool *may_pass_on; /* for each of `modules`, as in struct module_runs; may be NULL */
    /* Until its tests have run this long, it neither returns nor skips a module. */
    uint32_t whole_ms;
    bool is_from_start;   /* its first process also runs the earlier modules, without results */
    bool has_given_tests; /* as in struct repeat_policy, like the next two */
    bool is_independent;
    bool counts_disturbed;
    bool outlasts_failures; /* a failure is no reason to end its process */
};

/* In the callbacks and functions below, `module` is an index into `session_spec.modules`. */
struct session_callbacks {
    /* The module's tests have started. A quick module may finish without this call. */
    void (*turn)(void *arg, size_t module);
    /* The module has run, and waits for another run or for the end of its process. `cause` is the
     * enum repeat for which it will run again, or 0. */
    void (*waits)(void *arg, size_t module, uint32_t cause);
    void (*progress)(void *arg, size_t module, const struct job_counts *counts);
    /* Reports the result, once for each module that is not passed to `left`. `result` is borrowed
     * for the call, and its `next` may ask the caller for a repeat. */
    void (*over)(void *arg, size_t module, struct job_result *result);
    /* Returns a module for which the session had no time. */
    void (*left)(void *arg, size_t module);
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

/* Returns how long its tests have run, as job_tests_ms() counts. It never decreases. */
uint64_t session_tests_ms(struct session *self);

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
