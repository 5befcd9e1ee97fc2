/* next_run: decides what follows a run of a test module on a node: its result, or which repeat.
 * Pure. Sessions (session.h) and the simulator carry the decision out.
 *
 * The leader decides on the rest, which needs the whole mesh: whether a suite is short enough for
 * the run in order (loadbalance/queue_order.c), and when a run is lost. */
#ifndef RUNNER_JOB_NEXT_RUN_H
#define RUNNER_JOB_NEXT_RUN_H

#include "proto/base/repeats.h"
#include "proto/wire/work.h"
#include "runner/job/disturbance.h"

/* The fate of a module that has failed without its predecessors. The session guesses the length of
 * the suite from the durations that it knows. */
enum session_order {
    SESSION_ORDERS,     /* if the suite seems short, this session runs it from its start */
    SESSION_DEFERS,     /* if it seems short, the module is returned without a result */
    SESSION_ASKS,       /* the caller decides. The module is returned, or its result is kept */
    SESSION_FROM_START, /* the first process runs all predecessors */
    SESSION_UNORDERED,  /* the failure stands */
};

/* The facts that hold for all modules of a session. */
struct repeat_policy {
    enum session_order order;
    bool is_never_alone;     /* strict mode, or independent modules */
    bool is_complete_run;    /* `job_given.is_whole` */
    bool counts_disturbed;   /* load is no reason for a repeat */
    bool neighbours_suffice; /* see neighbours.h */
    bool is_short_suite;     /* by the durations that the session knows */
    bool may_skip_order;     /* a repeat for load may leave out the earlier modules */
    bool is_quiet;           /* the session is a repeat for load */
};

enum last_run {
    /* A shared process has ended, and the module has no result from it: */
    LAST_UNREACHED,     /* its turn never came */
    LAST_SLOW,          /* the process was stopped, because the module held others up */
    LAST_INTERRUPTED,   /* the process ended during its turn for another reason */
    LAST_FAILED_SHARED, /* it ran to its end; impossible if next_run_is_once() */
    /* The module has a result: */
    LAST_GOOD,
    LAST_BAD,
    LAST_MESH_FAULT, /* it could not be set up, by a fault of the mesh */
    LAST_CUT_OFF,    /* it was lost or cancelled */
};

/* A module's runs so far. */
struct module_runs {
    enum last_run last;
    enum disturbance_kind disturbance; /* of its result */
    bool is_tampered;
    bool is_unwanted;
    bool is_part;            /* of a divided file */
    bool has_timed_out;      /* a test has met `job_asked.test_timeout_ms` */
    bool lacks_predecessors; /* some earlier module of the suite did not run in its process */
    bool fails_alike; /* its runs among others and alone had the same failures and messages */
    bool fails_anew;  /* a repeat that skipped the order has not had those */
    bool may_pass_on; /* another node could still run it (WORK_FIRST) */
};

enum next_act {
    /* These report the result to the session's caller: */
    NEXT_COUNT,     /* the result counts */
    NEXT_KEEP,      /* it counts only if the leader finds the suite too long for a run in order */
    NEXT_QUIET,     /* the module runs again on a core of its own */
    NEXT_ELSEWHERE, /* it runs again on another node */
    /* These report none: */
    NEXT_ALONE,    /* it runs, or continues, in a process of its own */
    NEXT_IN_ORDER, /* this session runs the suite from its start */
    NEXT_DEFER,    /* it returns to the leader, which gathers the modules for that run */
};

struct next_run {
    enum next_act act;
    uint32_t cause;          /* the enum repeat that this node records, or 0 */
    bool needs_predecessors; /* a bad result may be due to the lack of the earlier modules */
    bool skips_order;        /* with NEXT_QUIET after a run in order: only the module runs again */
    bool is_disturbed;       /* the reported result may be due to load */
};

/* Whether the module's first run is final, so that a run alone only continues with its remaining
 * tests. `runs->last` does not matter. */
bool next_run_is_once(const struct repeat_policy *policy, const struct module_runs *runs);

struct next_run next_run_decide(const struct repeat_policy *policy, const struct module_runs *runs);

/* Translates the leader's order. With `leader_measures`, the leader decides by the measured length
 * of the suite whether it runs in order. Otherwise the session's estimate decides. */
enum session_order next_run_order(enum work_order order, bool leader_measures);

#endif
