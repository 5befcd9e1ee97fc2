/* internal: what executor.c (who has what), project.c (how projects get ready) and attempt.c
 * (modules and their records) and slot_run.c (what a slot runs) share. */
#ifndef NODE_EVAL_INTERNAL_H
#define NODE_EVAL_INTERNAL_H

#include "node/eval/executor.h"
#include "node/prepare/search_report.h"
#include "node/prepare/self_check.h"
#include "node/store/blob_check.h"

struct event;
struct slot_run;

/* One project of one evaluation on this node. */
struct project {
    struct executor *owner;
    uint64_t eval;
    uint32_t p;
    struct hash tree;          /* that it is ready of, or will be (doc_project()) */
    struct variables secrets;  /* owned */
    struct neighbours neighbours;
    struct buf early;          /* early_failures_lines(); owned */
    struct event *postponed;   /* a pause before the preparation; or NULL */
    uint64_t machine_ms;       /* a volunteer: tree_machine_ms() at `started_ms` */
    struct blob_check *check;  /* of its bundle, then of the overlay or the base; or NULL */
    bool had_bundles;          /* when their checks began */
    struct doc_base base;      /* when the checks began */
    char *base_path;           /* owned; NULL until verified, or without a base */
    char *bundle_path;         /* owned; NULL until verified */
    char *overlay_path;        /* likewise */
    struct prepared *prepared; /* NULL: not begun */
    /* Where the instructor's tests were sent along and the project's own count as well: these run
     * in a tree without the others. Ready after `prepared`. */
    struct prepared *own;
    struct prepared *busy; /* the one of both that gets ready */
    unsigned slot;         /* lent for the second half */
    struct work chore;
    uint64_t started_ms; /* of the chore */
    bool is_preparing;   /* a chore is under way: from executor_prepare() to its end */
    prepare_done_fn *after_check; /* not NULL: `busy` waits for a self-check */
    bool is_divided;     /* a session here has had only a part of its suite */
    bool has_modules;    /* it got to its end once */
    bool is_cancelled;   /* its preparation takes no further slot, and serves no further chore */
    bool is_dropped;     /* freed with its last job */
    bool is_telling;     /* that its chore is over: what is asked for meanwhile must not free it */
    size_t attempts;     /* that are not over */
    size_t slot_runs;       /* likewise */
    struct project *next;
};

/* One module in a slot. */
struct attempt {
    struct project *project;
    struct work work;
    unsigned slot;
    uint64_t plan; /* hash of the one that `work.m` counts in */
    uint32_t n;    /* over all ballots, as people count */
    uint64_t start_ms; /* 0: not yet */
    uint64_t extra_ms; /* by which it may outlast its ordinary deadline */
    bool is_repeat;    /* of a disturbed run, here or elsewhere: it gets a core, and runs once */
    bool is_divided;   /* as in struct doc_rec */
    uint32_t repeat_ms; /* as in struct doc_rec */
    uint64_t earned_ms; /* `extra_ms`, and what is too little to report yet */
    char repeated[160]; /* why this node repeats it, as in struct job_result */
    uint32_t plain_failures; /* of the first run, if it had only DISTURBANCE_PLAIN; else 0 */
    const struct prepared *prepared; /* that it runs in */
    bool needs_check;                /* its end waits for a self-check */
    struct work_ending ending;       /* meanwhile */
    struct delta delta;              /* likewise; owned, and may be empty */
    struct attempt *next_held;
};

/* What was known at once, and is told from the loop. */
struct news {
    struct work work;
    bool wants_slot; /* else it ended */
    enum work_end end;
    struct news *next;
};

/* The secret variables of an evaluation. */
struct kept_env {
    uint64_t eval;
    struct variables values;
    unsigned sweeps; /* that did not find its document */
    uint64_t awaited_until_ms; /* not 0: the values have not come */
    struct kept_env *next;
};

struct executor {
    struct executor_config config;
    struct project *projects;
    struct slot_run *slot_runs;
    struct self_check *check;
    struct attempt *held; /* that wait for it */
    struct news *news;
    struct kept_env *envs;
    struct event *tell_news;
    struct executor_stats stats;
    bool is_hurried;
};

/* ---- executor.c ------------------------------------------------------------------------------ */

struct project *executor_project(const struct executor *self, uint64_t eval, uint32_t p);
const struct doc *executor_doc(const struct executor *self, uint64_t eval);

/* How long a module took in this project, else in those with the same instructor's tests; 0: not
 * known. */
uint32_t executor_known_ms(const struct executor *self, const struct doc *doc, uint32_t p,
                           const char *path);

/* Remembers a duration: of the module at `path`, or of EXECUTOR_START. */
#define EXECUTOR_START "" /* no module's path */
void executor_remember(struct executor *self, const struct doc *doc, uint32_t p, const char *path,
                       uint32_t ms);

/* Ends work that could not be begun, from the loop; blame cluster. */
void executor_fail(struct executor *self, const struct work *work, enum work_end end);

/* Tells from the loop that a chore wants its slot. */
void executor_want_slot(struct executor *self, const struct work *work);

/* Frees a project that is dropped and at rest. */
void executor_settle(struct project *project);

/* ---- project.c ------------------------------------------------------------------------------- */

void project_prepare(struct project *project, const struct doc *doc);

/* Compares what it has installed with the evaluation's sets of versions. `out` borrows from it. */
void project_find_basis(const struct project *project, struct versions_basis *out);

/* What a module of the project runs in. */
struct prepared *project_prepared(const struct project *project, bool is_given);

/* Whether its request or its testmesh.ini says that the modules of a ready project are independent. */
bool project_is_independent(const struct project *project);

/* Instead of project_prepare(): gives the chore back to its leader after a short pause. */
void project_postpone(struct project *project);

void project_cancel(struct project *project);

/* ---- batch.c --------------------------------------------------------------------------------- */

/* Starts a batch of a search, as engine_start() does. */
struct job *batch_start(const struct attempt *attempt, const struct doc *doc,
                        const struct job_callbacks *callbacks, void *arg, struct err *err);

/* Fills what the batch came to into `rec`, which borrows from `report`. Both are freed by the
 * caller. Errors: as search_report_read(). */
int batch_judge(const struct attempt *attempt, const struct doc *doc,
                const struct job_result *result, struct search_report *report, struct doc_rec *rec,
                struct err *err) ERR_CHECKED;

/* How long a batch may take, where nothing is known: all of a search are alike, so that they run in
 * their order. */
uint32_t batch_estimate(const struct doc *doc, uint32_t m);

/* ---- attempt.c ------------------------------------------------------------------------------- */

void attempt_start(struct project *project, const struct work *work, unsigned slot);

/* Counts of the tests so far. */
void attempt_progress(const struct attempt *attempt, const struct job_counts *counts);

/* The attempt may outlast its ordinary deadline by `extra_ms` in total: forgiven time, and the time
 * to wait for and run a repeat. Called whenever that has grown by a second or more. */
void attempt_extend(struct attempt *attempt, uint64_t extra_ms);

/* Tells what came of it. Each frees the attempt. */
void attempt_over(struct attempt *attempt, struct job_result *result);
void attempt_end(struct attempt *attempt, enum work_end end, enum blame blame,
                 const struct delta *delta);

/* It was stopped before it began: its end is told from the loop. */
void attempt_drop(struct attempt *attempt);

/* ---- slot_run.c ------------------------------------------------------------------------------ */

/* Begins with the next turn of the loop, together with others of the same slot. */
void slot_run_add(struct attempt *attempt);
void slot_run_stop(struct executor *executor, const struct work *work);
void slot_run_stop_all(struct executor *executor);

/* Continues the run of `work` in `slot`. Does nothing unless that run has yielded. */
void slot_run_resume(struct executor *executor, const struct work *work, unsigned slot);
void slot_run_free_all(struct executor *executor);

#endif
