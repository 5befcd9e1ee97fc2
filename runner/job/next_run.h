/* next_run: decides what follows a run of a test module on a node: its result, or which repeat.
 * Pure. Sessions (session.h) and the simulator carry the decision out. The leader decides when a
 * run is lost. */
#ifndef RUNNER_JOB_NEXT_RUN_H
#define RUNNER_JOB_NEXT_RUN_H

#include "proto/base/repeats.h"
#include "runner/job/disturbance.h"

/* The facts that hold for all modules of a session. */
struct repeat_policy {
    bool has_given_tests;  /* the evaluation has an instructor's tests */
    bool is_strict;        /* `job_asked.is_strict` */
    bool is_independent;   /* never with an instructor's tests */
    bool is_complete_run;  /* `job_given.is_whole` */
    bool counts_disturbed; /* load is no reason for a repeat */
    bool is_quiet;         /* the session is a repeat for load */
};

enum last_run {
    /* A shared process has ended, and the module has no result from it: */
    LAST_UNREACHED,  /* its turn never came */
    LAST_BAD_SHARED, /* it failed, or the process ended during its turn */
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
    bool has_timed_out;    /* it has used up the time limit of a module */
    bool met_shared_limit; /* of memory, disk or the like, which other modules may have used up */
    bool is_in_order;      /* it ran after all earlier modules, before its suite could be divided */
    bool may_pass_on;      /* another node could still run it (WORK_FIRST) */
};

enum next_act {
    NEXT_COUNT,     /* the result counts */
    NEXT_QUIET,     /* the module runs again on a core of its own */
    NEXT_ELSEWHERE, /* it runs again on another node */
    NEXT_ALONE,     /* it has no result yet, and runs or continues in a process of its own */
};

struct next_run {
    enum next_act act;
    uint32_t cause;    /* the set of enum repeat that this node records */
    bool is_disturbed; /* the reported result may be due to load */
};

/* Whether the module's first run is final, so that a run alone only continues with its remaining
 * tests. `runs->last` does not matter. */
bool next_run_is_once(const struct repeat_policy *policy, const struct module_runs *runs);

struct next_run next_run_decide(const struct repeat_policy *policy, const struct module_runs *runs);

#endif
