/* prepare_work: what the files of prepare share. */
#ifndef NODE_PREPARE_PREPARE_WORK_H
#define NODE_PREPARE_PREPARE_WORK_H

#include "node/prepare/codes.h"
#include "node/prepare/prepare.h"
#include "node/prepare/search_report.h"
#include "runner/intake/intake.h"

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
    struct prepare_work *busy[PREPARE_AT_ONCE_MAX]; /* who has a describe slot */
    struct job_environment bare;
    struct job_bind bare_binds[PYTHON_BINDS_MAX];
    char *bare_key;
    struct codes codes;
};

/* What a job leaves, beside the tree: it is filled under another name. */
struct prepare_layer {
    char *path;  /* NULL: none is wanted */
    char *fresh; /* being filled; or NULL */
};

struct prepare_work {
    struct prepared self;
    struct prepare_host *host;
    struct prepare_work *next; /* of all */
    struct prepare_work *next_waiting;
    bool is_waiting;
    bool was_retried;
    bool is_strict;          /* all that it requires is installed, or it fails */
    struct arena *arena;     /* owns `req` */
    const struct doc_req *req; /* only its options and variables */
    bool has_given_tests;    /* the request has, though this tree may not */
    struct variables secrets;
    char *fault; /* owns self.fault.text */
    bool is_search;
    struct doc_search search;
    struct prepare_layer programs[SEARCH_PROGRAMS]; /* of a search: those that are compiled */
    unsigned built;                                 /* how many of the programs were looked at */
    unsigned list;        /* that is tried: describe.full, where there is one, then describe.list */
    char *wished_python;  /* while the node's first one is tried in its place; or NULL */
    bool was_asked_again; /* for its modules or static files */
    uint64_t group;
    int describe_slot; /* -1: none held */
    char *project;
    char *bundle_path;
    char *overlay_path;
    struct hash bundle;
    struct hash overlay;
    char **given; /* test modules that came with the overlay */
    size_t given_count;
    const char *planned_python; /* in `arena`; NULL without a plan that names one */
    const char *planned_list;   /* `requirements` of a plan that binds the packages; else NULL */
    const char *leave_out;      /* with it: as in struct env_request */
    bool is_python_unmet;       /* none is what the project asks for */
    bool compares;  /* the overlay with the project */
    const char *placement; /* the rules of placement.h, in `arena`; or NULL */
    bool keeps_own; /* the project's folder of tests */
    char *unit; /* DIR/<unit> */
    char *src;
    char *src_fresh; /* being unpacked */
    char *run;       /* a layer with what a run of the tests needs besides; or NULL */
    struct prepare_layer pyc;
    struct prepare_layer installed;
    struct prepare_layer collected; /* Django's static files */
    struct prepare_layer initial;   /* the data of a service, which belongs to no tree */
    uint32_t usable_services;       /* those of the plan, if there is one; else of the mesh */
    char *services;                 /* as in `job_spec`; or NULL */
    const struct env *build_env;    /* what its build asks for, while that is due */
    void (*build_ready)(struct prepare_work *work);
    unsigned rounds; /* in which the build asked for more */
    struct materialise *materialise;
    struct env_ticket *ticket;
    struct job *job;
    struct event *later; /* calls `then` from the loop */
    void (*then)(struct prepare_work *work);
    bool is_cancelled;
    unsigned slot;
    prepare_done_fn *done;
    void *arg;
    char *message; /* owns setup.message */
    struct job_bind env_binds[ENV_BINDS_MAX];
};

/* prepare_host.c: all works, and the queue for the first half. Leaving and giving back what one has
 * not is harmless. */
void prepare_add_work(struct prepare_work *work);
void prepare_drop_work(struct prepare_work *work);
void prepare_enter_queue(struct prepare_work *work);
void prepare_leave_queue(struct prepare_work *work);
void prepare_give_slot_back(struct prepare_work *work);
void prepare_remove(struct prepare_host *self, const char *path); /* logs what goes wrong */

/* prepare.c */
void prepare_first_half(struct prepare_work *work);
void prepare_later(struct prepare_work *work, void (*then)(struct prepare_work *work));
char *prepare_in_unit(const struct prepare_work *work, const char *name); /* returns owned */

/* How a half ends: well, badly, or because nobody wants it any more. */
void prepare_finish(struct prepare_work *work);
void prepare_fail(struct prepare_work *work, enum blame blame, const char *message);
void prepare_cancelled(struct prepare_work *work);

/* Fails by the mesh's fault, for something that waiting here does not bring. Returns false. */
bool prepare_fail_without(struct prepare_work *work, char *why_owned);

void prepare_set_modules(struct prepared *self, char *const *paths, const uint64_t *sizes,
                         size_t count);
void prepare_use_candidates(struct prepared *self);
void prepare_use_given(struct prepared *self);
void prepare_note(struct prepared *self, char *text_owned); /* for the user */

/* prepare_layer.c. `open` makes the folder for a job, `keep` gives it its name, where the first to
 * end stays: equal projects may be prepared side by side. `drop` removes what was begun, if
 * anything. */
void prepare_layer_name(struct prepare_layer *self, char *path_owned);

/* For the environment and the folder's name, since what a job leaves may contain the paths of both.
 */
void prepare_layer_name_here(const struct prepare_work *work, struct prepare_layer *self,
                             const char *kind);
bool prepare_layer_is_there(const struct prepare_layer *self);
int prepare_layer_open(struct prepare_layer *self, struct err *err) ERR_CHECKED;
int prepare_layer_keep(struct prepare_work *work, struct prepare_layer *self,
                       struct err *err) ERR_CHECKED;
void prepare_layer_drop(struct prepare_work *work, struct prepare_layer *self);
void prepare_layer_fini(struct prepare_layer *self);

/* prepare_modules.c */
void prepare_compile(struct prepare_work *work);
void prepare_discover(struct prepare_work *work);
/* In the environment of the tests, on all layers that are there; sets the rest of `spec`. */
void prepare_start_job(struct prepare_work *work, struct job_spec *spec,
                       const struct job_callbacks *callbacks);
void prepare_fill_environment(struct prepare_work *work, const struct env *env,
                              struct job_spec *spec);

/* prepare_editable.c. In the first half, once there is an environment: returns false when nothing
 * is to be installed; else the half ends when all is there that the installation needs. In the
 * second: installs where that is due, and goes on with prepare_compile(). */
bool prepare_editable_begin(struct prepare_work *work);
void prepare_editable_install(struct prepare_work *work);
void prepare_editable_free(struct prepare_work *work);

/* prepare_search.c. Instead of all that pytest needs: compiles the programs, and plans the batches.
 */
void prepare_search(struct prepare_work *work);
void prepare_fill_search(struct prepare_work *work, struct job_spec *spec);

/* prepare_static.c: runs `manage.py collectstatic` where tests cannot do without, and goes on with
 * prepare_discover(). */
void prepare_static(struct prepare_work *work);

/* ---- prepare_services.c ---------------------------------------------------------------------- */

/* Appends the arguments of describe.py that name the request's services, one on each line. */
void prepare_put_services(const struct prepare_work *work, struct buf *out);

/* Sets `self.services` and `services` from the description, with notes. Ends the first half, and
 * returns false, if the project cannot run here with them. */
bool prepare_choose_services(struct prepare_work *work);

/* In the second half: makes the initial data that is missing, and goes on with
 * prepare_editable_install(). */
void prepare_services(struct prepare_work *work);

/* ---- prepare_python.c ------------------------------------------------------------------------ */

/* Appends the arguments of describe.py that name interpreters, one on each line. */
void prepare_put_pythons(const struct prepare_work *work, struct buf *out);

/* Sets `describe.python` to this node's interpreter of the version that the project runs on. Ends
 * the first half, and returns false, if there is none. */
bool prepare_pin_python(struct prepare_work *work);

/* This node's version that is equal, else its first with the same minor one, borrowed; NULL if it has none. */
const char *prepare_own_python(const struct prepare_work *work, const char *version);

/* Sets `self->python`. */
void prepare_name_python(struct prepared *self, const char *version);

#endif
