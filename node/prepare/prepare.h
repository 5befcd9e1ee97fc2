/* prepare: brings one project from its bundle to what a job needs.
 *
 *   bundle ─ materialise ─ tree ─ describe ─ environment │ compile ─ discover ─ modules
 *            └─────────── prepare_start() ─────────────┘ └── prepare_modules() ────┘
 *            some at a time, beside the slots             in a slot: it works the processor
 *
 * stages.tbl lists the stages in full, and prepare.c drives them.
 *
 * What is learnt of a tree is kept beside it, by content, so that the same sources cost nothing
 * twice:
 *
 *   DIR/<unit>/src/             the tree; <unit> = H(tree, overlay, how that is laid over it)
 *   DIR/<unit>/describe-….json  what the project says of itself
 *   DIR/<unit>/pyc-…/           byte code for one environment, a layer over src (bytecode_cache.h)
 *   DIR/<unit>/installed-…/     the project's build (stage_install.c)
 *   DIR/<unit>/set-up-…/        the tree after the set-up commands (stage_setup.c)
 *   DIR/<unit>/collected-…      what pytest collected from, by environment and arguments
 *   DIR/<program>/built/        a compiled program of a search (stage_search.c)
 *   DIR/<unit>/….manifest       of each of these; checked at the first use after a start (units.c)
 *
 * One tree is worked on by one at a time in the first half: a hundred copies of a hand-in are
 * unpacked once. What fails by the cluster's fault is tried once more after a while, when the
 * environments' store has forgotten its own failure; then it ends in `setup` as everything does
 * that can go wrong here, with whose fault it is. */
#ifndef NODE_PREPARE_PREPARE_H
#define NODE_PREPARE_PREPARE_H

#include "node/doc/doc.h"
#include "node/prepare/recipe.h"
#include "node/prepare/variables.h"
#include "node/prepare/versions.h"
#include "proto/base/opt.h"
#include "proto/wire/work.h"
#include "runner/env/describe.h"
#include "runner/env/env.h"
#include "runner/job/engine.h"

struct event_base;

struct prepare_config {
    struct event_base *base;
    struct engine *engine;    /* borrowed */
    struct env_store *envs;   /* borrowed */
    const char *dir;          /* data/cache; made when absent */
    const char *program;      /* this binary, for --helper */
    const char *runtime_dir;  /* the engine's, borrowed; gets the initial data of services */
    uint32_t services;        /* that this node offers (runner/services/services.h) */
    unsigned slot_first;      /* a slot for each place of `at_once`, then one for self-checks */
    unsigned at_once;         /* places for unpacking and describing; see proto/base/places.h */
    struct job_limits limits; /* of describe, compile and discover jobs */
    unsigned retry_ms;        /* what failed by the cluster's fault is tried once more; 0: 16,000 */
    /* Takes away a folder of `dir` that was renamed to `trash`, without blocking; `trash` is on the
     * same file system. */
    const char *trash;
    void (*remove)(void *arg, const char *path);
    void *remove_arg;
};

struct prepare_host;

/* Copies `config`. Returns owned, NULL on error. Errors: ERR_IO, ERR_UNAVAILABLE. */
struct prepare_host *prepare_host_new(const struct prepare_config *config, struct err *err);

/* All that were started must have been freed. NULL is fine. */
void prepare_host_free(struct prepare_host *self);

/* Says whether something that is being prepared, or runs, uses DIR/<tree>. */
bool prepare_host_needs(const struct prepare_host *self, const struct hash *tree);

/* Removes that folder, unless it is needed: the next project that is like it makes it again. */
void prepare_host_forget(struct prepare_host *self, const struct hash *tree);

/* Compares that folder with its manifests, off the loop. A damaged one serves no new preparation,
 * and is removed when it is not needed. `done` is called once, from the loop, unless the host is
 * freed first. Returns false, without `done`, if the folder is being checked or removed already. */
bool prepare_host_check(struct prepare_host *self, const struct hash *tree, cache_checked_fn *done,
                        void *arg);

/* As env_store_pythons(). */
const struct python *prepare_host_pythons(const struct prepare_host *self, size_t *count);

/* Returns `prepare_config.services`, with SERVICE_BUILD_TOOLS if this node has those. */
uint32_t prepare_host_services(const struct prepare_host *self);

/* The interpreter without packages, whose server runs what belongs to no project. Borrowed. */
const struct job_environment *prepare_host_bare(const struct prepare_host *self);

struct prepare_spec {
    const char *owner; /* names the user and the project; only equal ones share migrated data */
    uint64_t group;      /* the evaluation: groups share what runs at once evenly */
    const char *project; /* the folder's name in the job */
    const char *bundle_path;
    struct hash bundle;
    const char *base_path; /* if not NULL, the bundle is a patch to it, and there is no overlay */
    struct doc_base base;
    struct hash tree;
    uint32_t committed_s;     /* as in struct doc_project */
    const char *tags;         /* likewise */
    const char *overlay_path; /* NULL: none */
    struct hash overlay;
    /* The test modules that came with the overlay: these are the project's, whatever pytest would
     * find, and a folder of tests in the overlay takes the place of the project's. 0: pytest says.
     */
    const char *const *given;
    size_t given_count;
    const struct doc_req *req;       /* its options and variables count; NULL: none */
    const struct variables *secrets; /* or NULL */
    const struct doc_plan *plan;     /* binds Python and services; NULL: there is none yet */
    bool is_of_plan;                 /* and it binds the packages, too */
    const struct doc_kept *kept;     /* of a rerun: binds like a plan, and the versions; or NULL */
    const struct doc_search *search; /* the project is a search's programs; or NULL */
    /* Called from the loop, with the `arg` of `done`, when the step changes or is slow. It must not
     * call into the preparation. May be NULL. */
    void (*on_activity)(void *arg, const struct work_activity *activity);
    /* Likewise: returns the evaluation as it is now, for its sets of versions; or NULL. */
    const struct doc *(*get_doc)(void *arg);
};

struct prepared;
typedef void prepare_done_fn(void *arg, struct prepared *self);

/* Read freely; text and lists are its own. */
struct prepared {
    struct doc_setup setup; /* how it went wrong; OUTCOME_NONE: it did not. addr is not set */
    struct buf setup_log;   /* the installer's, for a blob; may be empty */
    struct describe describe;
    struct recipe recipe;       /* zeroed for a search, and until the project is described */
    enum list_kind list;        /* of `describe`; LIST_NONE until an installation has begun */
    char *requirements;         /* which file was used and why */
    struct buf compared;        /* as in struct doc_recipe; may be empty */
    const struct env *env;      /* NULL until it is there */
    struct doc_set installed;   /* of `env`, without id and time; zeroed if no set can bind it */
    struct doc_set bases[2];    /* likewise of the environments that `env` extends, in their order */
    struct doc_module *modules; /* from prepare_modules(), or the static candidates with a setup */
    size_t module_count;
    struct doc_fault fault;    /* of the collection */
    bool is_undivided;         /* something in the suite needs all of it in one process */
    bool is_divided;           /* pytest's own settings ask for several workers */
    bool may_be_node_fault;    /* as in struct verdict_result, of any job; the caller clears it */
    char python[8];            /* "3.11", also if this node lacks it; "" without `req.pythons` */
    uint32_t services;         /* that run beside its tests, also if this node lacks them */
    struct opt_list replacing; /* the instructor's files that replace or shadow the project's */
    struct opt_list replaced;  /* as in struct doc_plan */
    struct opt_list copies, unchanged; /* as in struct doc_plan */
    char *misplaced, *remedy;  /* as in struct doc_plan */
    struct opt_list placed;    /* notes about files that are taken for others (placement.h) */
    char *lost_tests;          /* its folder of tests, if the instructor's replaced it; or NULL */
    struct hash migration;     /* as in struct doc_recipe */
    bool is_over_limit; /* its failure is a limit other than the sandbox's */
    char *lacks_tools;         /* as in struct doc_plan; it outlasts a restart */
    struct prepare_work *work; /* private */
};

/* Begins with the first half. Copies `spec`. Returns owned (prepare_free). `done` is called once,
 * from the loop and never from within this call. */
struct prepared *prepare_start(struct prepare_host *host, const struct prepare_spec *spec,
                               prepare_done_fn *done, void *arg);

/* The second half, once the first ended without a setup failure; `slot` is the caller's to lend.
 * It may be repeated after its end. */
void prepare_modules(struct prepared *self, unsigned slot, prepare_done_fn *done, void *arg);

/* Says whether it has the plan's set-up and services, and lacks the same packages. */
bool prepare_fits_plan(const struct prepared *self, const struct doc_plan *plan);

/* After the second half: `doc_recipe.is_built` for its plan. */
bool prepare_is_built(const struct prepared *self);

/* Likewise `doc_recipe.is_date_open`. */
bool prepare_is_date_open(const struct prepared *self);

/* Returns the shortfall (enum work_turn) of all set-ups that were tried. */
uint8_t prepare_count_shortfall(const struct prepared *self);

/* Adds the lists that could not be installed. */
void prepare_add_failed_lists(const struct prepared *self, const struct doc *doc,
                              struct versions_basis *basis);

/* The choices for its plan. Borrows from `self`. */
struct doc_choices prepare_choices(const struct prepared *self);

/* Says whether damage has been found in its folders or its environment. It must not run tests then;
 * a half that is under way ends as cancelled, and a new preparation gets sound files. */
bool prepare_is_damaged(const struct prepared *self);

#define PREPARE_NO_START "pytest cannot start with the installed packages, even without the project's files"

/* After a self-check: says whether pytest cannot start, and the project has added no package. */
bool prepare_cannot_start(const struct prepared *self);

/* Fills what a job of this project needs in `spec`: environment, layers, project. Borrows from
 * `self`. */
void prepare_fill(const struct prepared *self, struct job_spec *spec);

/* Stops what runs; `done` comes from the loop with setup.outcome = OUTCOME_CANCELLED: the due one,
 * or that of the half that has ended once more. Twice is harmless. */
void prepare_cancel(struct prepared *self);

/* Gives the environment back and frees. No job of it may live, unless the engine is gone already.
 * NULL is fine. */
void prepare_free(struct prepared *self_owned);

#endif
