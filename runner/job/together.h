/* together: tracks a process that runs several test modules, and keeps a verdict (the test results
 * so far) for each. No I/O.
 *
 * The process sends a stream of records. Its own verdict decodes them and passes each to
 * together_take(). A *stage* record starts a module's *turn*, and the records after it belong to
 * that module. */
#ifndef RUNNER_JOB_TOGETHER_H
#define RUNNER_JOB_TOGETHER_H

#include "runner/job/verdict.h"

/* The memory that the test ids and texts of one process may take. As it fills up, texts are
 * dropped, those of failures last. */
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
    uint64_t us;             /* its duration as the process reports it, once it is over */
    enum job_limit met;      /* the first limit that it met, as in struct job_end */
    bool has_foreign_record; /* another process sent a record in its turn */
};

struct together {
    struct together_module *modules;
    size_t count;
    size_t *over; /* the indexes of finished modules, in order of finishing */
    size_t over_count;
    size_t reported_count; /* how many of `over` the job has reported */
    size_t now;            /* the 1-based number of the module whose turn it is; 0 for none */
    size_t bytes;          /* the memory taken by the ids and texts of all modules */
    unsigned turns;        /* the number of turns that have begun */
    bool leaves;           /* the process has announced that it starts no more modules */
    bool has_failure;      /* a finished module did not pass */
    bool is_sharing;       /* a fixture that outlives its module is being set up or torn down */
    uint64_t shared_us;    /* the time of such fixtures, as the process reports it */
    /* job_together.c, which has a clock, maintains these three: */
    uint64_t sharing_ms; /* when `is_sharing` was first seen; else 0 */
    uint64_t first_ms;   /* the time until the first test began; 0 before that */
    uint64_t lost_ms;    /* the wall time until then that `first_ms` does not count */
};

/* Borrows `paths` and `given` until together_fini(). `given` has the settings of an instructor's
 * tests, and is NULL for a project's own tests. */
void together_init(struct together *self, const char *const *paths, size_t count,
                   const struct job_given *given);
void together_fini(struct together *self);

/* Call this after the process has ended as `end` describes. Completes an unfinished module's
 * verdict from that of the process, and returns the end that applies to the module. It is not
 * blamed for a limit reached in another module's turn. */
struct job_end together_end(struct together *self, size_t module, const struct verdict *process,
                            const struct job_end *end);

/* Whether the module has failed at a limit other than time, which the process may have shared. */
bool together_has_met_limit(const struct together_module *module);

/* Frees the results of a module that has been reported. */
void together_drop(struct together *self, size_t module);

/* Applies a record that the verdict `process` has decoded and validated. Returns true if the record
 * finished a test. */
bool together_take(struct together *self, struct verdict *process, const struct record *record);

#endif
