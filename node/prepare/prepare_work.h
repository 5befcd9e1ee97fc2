/* prepare_work: what the files of prepare share. */
#ifndef NODE_PREPARE_PREPARE_WORK_H
#define NODE_PREPARE_PREPARE_WORK_H

#include "node/prepare/answers.h"
#include "node/prepare/bytecode_cache.h"
#include "node/prepare/operation.h"
#include "node/prepare/order.h"
#include "node/prepare/prepare.h"
#include "node/prepare/setup.h"
#include "proto/base/places.h"

/* One describe, compile or discover job may take as long as a module, within these: a large project
 * is not unknown because its modules are short, and one that never answers does not hold a slot for
 * long. */
#define PREPARE_WALL_MIN_MS 20000
#define PREPARE_WALL_MAX_MS 120000
#define PREPARE_AT_ONCE_MAX 64

struct prepare_host {
    struct prepare_config config;
    uint64_t module_ms; /* a module's time limit, whatever those of the jobs here are */
    char *dir;
    char *program;
    char *trash;
    char *services_dir;
    struct prepare_work *works;   /* all that live */
    struct prepare_work *waiting; /* for the first half, in order of arrival */
    struct prepare_work **waiting_end;
    struct prepare_work *busy[PREPARE_AT_ONCE_MAX + PLACES_FURTHER]; /* who has a describe slot */
    struct job_environment bare;
    struct job_bind bare_binds[PYTHON_BINDS_MAX];
    char *bare_key;
    struct bytecode_cache codes;
    struct pool *pool;   /* for manifests; NULL while the host is being freed */
    struct unit **units; /* the folders that were used since the start, for byid.h */
    size_t unit_count, unit_capacity;
};

enum prepare_state {
    PREPARE_DUE,        /* `wake` starts the current item: at once, after a pause or with a slot */
    PREPARE_RUNNING,    /* inside a stage or the driver */
    PREPARE_CHECKING,   /* the item waits for the check of its folder (units.h) */
    PREPARE_PENDING,    /* the stage waits for its operation */
    PREPARE_CANCELLING, /* `wake`, or the end of the job, reports the cancellation */
    PREPARE_IDLE,       /* a half has ended */
};

/* The cached output of the current item. Owns its texts. */
struct prepare_output {
    char *path;   /* NULL: the item has none */
    char *fresh;  /* the temporary folder that is being filled; or NULL */
    char *origin; /* the output with which it shares files; or NULL */
    bool is_kept; /* `path` was found, or `fresh` was renamed to it */
};

/* The last failure of a stage; it reaches `struct prepared` only if it is final. Owns its texts. */
struct prepare_failure {
    char *message;
    char *log; /* the installer's; or NULL */
    bool lists_modules;
    enum setup_failure kind;
};

/* The base of a patched tree has a unit of its own. Owns its texts; NULL without a patch. */
struct prepare_base {
    struct hash bundle;
    char *bundle_path;
    char *unit;
    char *src;
};

/* How a student's lists were joined with the instructor's. The texts are lines in the work's arena,
 * and NULL if there was no such step. */
struct prepare_given {
    /* These describe the environments that were extended: the instructor's set, and all omissions. */
    const char *versions;
    const char *left_out, *missing; /* as in struct env */
    bool is_inherited;

    const char *needless;        /* as in struct given_set */
    const char *ignored, *added; /* as in struct given_join */
    const char *counted;         /* the ignored pins that count after all (given_pins.h) */
    uint64_t pinned_list;        /* the `doc_set.list` with these pins */
};

struct prepare_work {
    struct prepared self;
    struct prepare_host *host;

    /* The input: constant after prepare_start(). */
    struct arena *arena;       /* owns `req`, `plan`, `placement` and the trials */
    const struct doc_req *req; /* only its options and variables */
    struct recipe_plan plan;
    struct variables secrets;
    struct doc_search search;
    uint64_t group;
    uint64_t submitter; /* `doc_req.who` */
    struct turns_user installs_as;
    const char *owner; /* as in struct prepare_spec; in `arena` */
    char *project;
    char *bundle_path;
    char *overlay_path;
    struct hash bundle;
    struct hash overlay;
    struct prepare_base base;
    char **given; /* test modules that came with the overlay */
    size_t given_count;
    struct doc_words given_files; /* its other Python files; only with a set-up command */
    struct doc_words absent;      /* for `job_spec.absent`; in `arena` */
    bool has_formats;
    bool keeps_own;                          /* the project's folder of tests */
    bool has_given_tests;                    /* the request has, though this tree may not */
    bool is_as_author;                       /* doc_installs_as_author() */
    const char *tags;                        /* as in struct doc_project; in `arena` */
    const struct doc *(*get_doc)(void *arg); /* NULL if no sets of versions apply */
    bool is_new; /* its evaluation may renew versions: no rerun, attempt or mirror */
    bool is_search;
    bool was_planned_with_tools; /* it has a plan, and that has no `lacks_tools` */
    const char *folder;    /* as in struct doc_grading; or NULL */
    const char *placement; /* the rules of placement.h; or NULL */
    char *unit;            /* DIR/<unit> */
    char *src;
    char *settings; /* the layer of runner/intake/given/ini_files.h; absent without a testmesh.ini */

    /* Written by prepare_host.c. */
    struct prepare_work *next; /* of all */
    struct prepare_work *next_waiting;
    bool is_waiting;
    int describe_slot; /* -1: none held */

    /* Written by units.c. */
    struct opt_list units; /* the folders that it holds */

    /* Written by the driver. */
    struct order order;
    struct event *wake;
    enum prepare_state state;
    bool is_cancelled;
    unsigned slot;                /* of the current stage, if it has one */
    unsigned lent_slot;           /* of prepare_modules() */
    char *tree;                   /* the output that has replaced `src`; or NULL */
    struct opt_list below, above; /* the layers around the tree, bottom first */
    prepare_done_fn *done;
    void (*on_activity)(void *arg, const struct work_activity *activity); /* of prepare_spec */
    enum work_step reported_step;
    uint64_t step_ms;    /* when that began */
    struct event *watch; /* reports it while it is slow */
    void *arg;

    /* Written by the driver and by stages. It outlasts the results of the stages. */
    struct setup_search setups;

    struct answers answers; /* written by stage_ask.c; they outlast the results, too */

    /* Of the current item. */
    struct operation operation;
    struct prepare_output output;
    struct prepare_failure failure;
    struct job_bind env_binds[ENV_BINDS_MAX];

    /* The results of stages, besides those in `self`. */
    uint64_t description_key;
    const char *python;         /* the version of one of the node's interpreters; NULL: the first */
    const struct env *held_env; /* for the next stage; or NULL */
    char *run;                  /* a layer with what a run of the tests needs besides; or NULL */
    char *kept_data; /* the path of the output of `migrate`, once it is chosen */
    struct buf data_remarks; /* clauses for the note on it */
    char *services;             /* as in `job_spec`; or NULL */
    size_t service_count;
    struct env_ticket *early; /* for the build's packages, while those of the tests install; or NULL */
    struct doc_set bound; /* the versions that it installs, in `arena`; or zeroed */
    bool is_bound_inherited;
    struct prepare_given extended;
    bool is_installed; /* the project itself */
    char *fault;       /* owns self.fault.text */
};

/* prepare_host.c: all works, and the queue for the first half. Leaving and giving back what one has
 * not is harmless. A work that gets its slot is woken through `wake`. */
void prepare_add_work(struct prepare_work *work);
void prepare_drop_work(struct prepare_work *work);
void prepare_enter_queue(struct prepare_work *work);
void prepare_leave_queue(struct prepare_work *work);
void prepare_give_slot_back(struct prepare_work *work);
void prepare_remove(struct prepare_host *self, const char *path); /* logs what goes wrong */

#endif
