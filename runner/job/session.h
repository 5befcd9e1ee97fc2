/* session: runs modules of one project in one slot, and tells each one's result.
 *
 * First all of them in one process, as `python -m pytest` does: what passes there has passed. Then
 * each of the others once more by itself, in a fresh copy of the tree and with full limits, unless
 * the session is strict; what counts of both is verdict_join()'s to say. One module alone runs
 * once. Where the first process had only a part of the project, what fails gets one with all that
 * stands before it, too, if the project seems to take less than SESSION_SUITE_MS. An undivided
 * session runs the whole suite, whichever of its modules it was asked for. session_plan.h has the
 * rules.
 *
 * A module that is a part of a file (slices.h) gets neither of these runs: its first result counts.
 *
 * Nor do the modules of a complete run (`job_given.is_whole`), whose session must be undivided. If
 * a test ends their process, they continue together in a new one.
 *
 * With `may_defer` the session does not start that process: it gives such a module back, before its
 * run alone if it can. One session with `is_from_start` then serves those of all sessions.
 *
 * The end of a process may bring a fault, files and the coverage. They go with the results of its
 * modules that have not been told by then. That is the last module at least, and all of them where
 * the request depends on it: results are recorded one by one, and this node may die in between.
 *
 * Calls, callbacks and threads are as engine.h has them. */
#ifndef RUNNER_JOB_SESSION_H
#define RUNNER_JOB_SESSION_H

#include "runner/job/engine.h"

#define SESSION_SUITE_MS 60000

/* The paths of the modules of one process travel in one packet, with five more bytes each. */
#define SESSION_PATHS_BYTES 98304

struct session;

struct session_spec {
    const struct job_spec *job;  /* what is the same for all: kind and modules are of no account */
    const char *const *suite;    /* all modules of the project, in the order of pytest */
    const uint32_t *known_ms;    /* what each took the last time; 0: not known */
    const struct slices *slices; /* of each; NULL: none is sliced */
    size_t suite_count;
    const size_t *modules; /* what is to run: places in the suite, ascending */
    size_t module_count;
    bool may_defer;
    bool is_from_start; /* its first process has all modules that stand before its own */
};

/* `module` counts in the list of what is to run. */
struct session_callbacks {
    /* Its tests run. A quick module may be over without this call. */
    void (*turn)(void *arg, size_t module);
    /* It had its turn, and waits for another one: to run alone, or behind all others. */
    void (*waits)(void *arg, size_t module);
    void (*progress)(void *arg, size_t module, const struct job_counts *counts);
    /* Once for each module but those that are left; lent as that of job_callbacks.done is. */
    void (*over)(void *arg, size_t module, struct job_result *result);
    /* The session had no time for it; or, `is_deferred`, it failed without those before it. */
    void (*left)(void *arg, size_t module, bool is_deferred);
    /* The last word; the session is freed when it returns. */
    void (*done)(void *arg);
    /* As in job_callbacks. May be NULL, together with `has_slot`. */
    void (*timed_out)(void *arg);
    /* Asked before each job, and before a job continues after `timed_out`; `module` is any wanted
     * one. After false the session has no process, and no limit counts, until session_resume(). */
    bool (*has_slot)(void *arg, size_t module);
};

/* Copies `spec` and borrows `callbacks`. Never fails: what cannot run is over with OUTCOME_LOST.
 * Returns borrowed, valid until `done` returns. */
struct session *session_start(struct event_base *base, struct engine *engine,
                              const struct session_spec *spec,
                              const struct session_callbacks *callbacks, void *arg);

/* The result of a module is not wanted, or another session has it now: the process leaves it out if
 * it has not begun. It is over with the process at the latest, with OUTCOME_CANCELLED or better. */
void session_cancel(struct session *self, size_t module);

/* Continues in `slot`, from the loop. May be called from within `has_slot`. */
void session_resume(struct session *self, unsigned slot);

/* To be called about once a second. `is_wanted`: others wait for its slot. A session that has had
 * its time (session_plan_is_late()) begins no other module. Returns what the start of its shared
 * process has cost so far, in ms; 0 before there is one. */
uint32_t session_look(struct session *self, bool is_wanted);

/* Its node is about to stop: from the next look on, a costly start earns it no more time. */
void session_hurry(struct session *self);

/* What a module has printed so far in the process that runs it now; NULL where none does. */
const struct capture *session_printed(const struct session *self, size_t module);

/* The sum of job_forgiven_ms() over its jobs so far. */
uint64_t session_forgiven_ms(const struct session *self);

/* Frees it without a word. The engine must be gone. */
void session_free(struct session *self_owned);

#endif
