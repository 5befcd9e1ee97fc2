/* together: what the records of a process say that runs several modules: one verdict for each.
 *
 * A part of verdict: that of the process takes each packet and hands over what belongs to a module,
 * which is whatever stands behind the `stage` that names it. Pure. */
#ifndef RUNNER_JOB_TOGETHER_H
#define RUNNER_JOB_TOGETHER_H

#include "runner/job/verdict.h"

/* Of ids and texts that one process may have us hold. Texts are dropped first, those of
 * failures last. */
#define TOGETHER_BYTES ((size_t)4 * VERDICT_IDS_BYTES)

enum together_state {
    TOGETHER_UNSEEN,    /* not collected, or not yet */
    TOGETHER_COLLECTED, /* its tests are known, none has begun */
    TOGETHER_BEGUN,
    TOGETHER_OVER,
};

struct together_module {
    struct verdict verdict;
    enum together_state state;
    uint64_t us; /* that it had the process, once it is over; its own word */
};

struct together {
    struct together_module *modules;
    size_t count;
    size_t *over; /* those that are, in the order of their ends */
    size_t over_count;
    size_t reported_count;  /* of those, for whoever tells what came of them */
    size_t now;             /* whose turn it is, counted from 1; 0: nobody's */
    size_t bytes;           /* of ids and texts held, of all modules */
    unsigned turns;         /* that have begun */
    bool leaves;            /* the process has had its time: no other module begins */
    bool has_failure;       /* a module is over that did not pass */
    bool is_sharing;        /* a fixture that outlives the module is set up, or torn down */
    uint64_t shared_us;     /* that such fixtures took; the word of the process */
    uint64_t shared_now_us; /* the part of it that lies in the current turn */
    /* For whoever keeps the time: */
    uint64_t sharing_ms; /* when `is_sharing` was first seen; else 0 */
    uint64_t first_ms;   /* that it took until the first test; 0: not yet */
};

/* Borrows the `paths` and `given` (NULL for the project's own) for as long as it lives. */
void together_init(struct together *self, const char *const *paths, size_t count,
                   const struct job_given *given);
void together_fini(struct together *self);

/* The process has ended as `end` says. Completes the verdict of a module that is not over with what
 * `process` knows, and returns how it ended for that module: a module that was only waiting for
 * another turn is not blamed for a limit. */
struct job_end together_end(struct together *self, size_t module, const struct verdict *process,
                            const struct job_end *end);

/* Frees what is held of a module that is told. */
void together_drop(struct together *self, size_t module);

/* Takes what `process` has read and found to be in order. Returns true when a test was finished by
 * it. */
bool together_take(struct together *self, struct verdict *process, const struct record *record);

#endif
