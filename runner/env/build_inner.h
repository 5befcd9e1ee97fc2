/* build_inner: what build.c (the order of steps) and build_command.c (what a step runs) share. */
#ifndef ENV_BUILD_INNER_H
#define ENV_BUILD_INNER_H

#include "runner/child/child.h"
#include "runner/egress/egress.h"
#include "runner/env/blame.h"
#include "runner/env/build.h"
#include "runner/env/lend.h"
#include "runner/jail/jail.h"

enum build_step {
    BUILD_RESOLVE,
    BUILD_WHEELS,
    BUILD_BUILDS,
    BUILD_PIP,
    BUILD_SIFT,
    BUILD_FIT,
    BUILD_PROBE,
    BUILD_TAKE,
    BUILD_SEEK, /* the only one without a child */
    BUILD_UNPACK,
    BUILD_LOOK,
    BUILD_PLUGINS,
    BUILD_COMPILE,
    BUILD_SEAL,
};

/* What the last installing step reached for, and did not get. */
struct build_reached {
    struct egress_refusal refusals[EGRESS_REFUSALS_MAX];
    size_t refusal_count;
    unsigned failures; /* of what it may reach */
    bool is_over;      /* its bytes were used up */
};

struct build {
    struct event_base *base; /* borrowed */
    struct build_spec spec;
    build_done_fn *done;
    void *arg;
    enum build_step step;
    enum build_step installed_by;
    bool is_direct; /* wheels without a resolver: the requirements are pins themselves */
    bool was_taken; /* another node's was looked for */
    bool was_rewritten; /* BUILD_PLUGINS has run, whatever came of it */
    int share;      /* held while this one installs what others may take; or -1 */
    struct build *next_waiting; /* for the turn */
    bool is_waiting;
    unsigned set_aside;         /* numbers the trees of attempts in vain */
    struct child *child;        /* NULL between steps */
    struct child *watcher;      /* of what is written; NULL unless an installer runs */
    struct egress_client *gate; /* NULL unless a step runs behind one */
    struct build_reached reached;
    unsigned index_errors; /* steps that ended with one */
    bool is_unbounded;     /* the lists or their packages need a pytest beyond pytest_bound.h */
    bool was_probed;       /* BUILD_PROBE has begun; it runs once at most */
    bool was_fitted;       /* likewise BUILD_FIT */
    enum build_step after_probe;
    struct event *pause;   /* before such a step is repeated */
    uint64_t deadline_ms;
    uint64_t sought_ms; /* when BUILD_SEEK began */
    char *parcel;       /* the file that the environment is unpacked from; or NULL */
    struct hash parcel_hash;
    struct buf pins; /* what the resolver chose */
    /* What became of the lists when they could not be installed as they are: build_sift.c */
    char *requirements; /* NULL: they are the request's */
    char *constraints;
    struct buf no_build; /* "--only-binary NAME\n…" */
    struct omitted_lists wanted; /* the request's */
    unsigned sifted; /* times */
    char *scratch;   /* the tree that the resolver sees */
    struct buf log;
    struct buf message;
    struct build_result result;
};

#define BUILD_TAKEN    "taken" /* what BUILD_TAKE says when there was something to take */
#define BUILD_PORTABLE "portable" /* what BUILD_SEAL is told of such an environment */
#define BUILD_LEFT_OUT "left-out" /* in the work folder: omitted_put()'s JSON; may be absent */
/* What BUILD_PLUGINS prints: in the work folder, and in the environment when it is whole. */
#define BUILD_REWRITTEN ".rewritten"

/* Whether this step ignores the dependencies that packages declare. That ends with the first line
 * that cannot be installed, since another version may need other packages. */
static inline bool build_is_resolved(const struct build *self)
{
    return self->spec.is_resolved && self->step != BUILD_SIFT &&
           self->result.omitted.lines.len == 0;
}

/* Whether another Python may still be chosen, so that no package may be built yet. */
static inline bool build_may_fit(const struct build *self)
{
    return *self->spec.other_pythons != '\0' && !self->was_fitted;
}

#define BUILD_INDEX_TRIES 3

#define BUILD_EXIT_NO_DATES 99 /* UNABLE in dated.py */
#define BUILD_EXIT_DIFFERS  98 /* DIFFERS in mirror.py */

#define BUILD_ARGS_MAX  64
#define BUILD_VARS_MAX  (ENV_SETTINGS_MAX + 22)
#define BUILD_BINDS_MAX (ENV_BINDINGS_MAX + PYTHON_BINDS_MAX + 8)

/* One step's program and what it may see. */
struct build_command {
    const char *argv[BUILD_ARGS_MAX + 1];
    size_t argc;
    const char *envp[BUILD_VARS_MAX + 1];
    size_t envc;
    struct jail_bind binds[BUILD_BINDS_MAX];
    size_t bind_count;
    char *texts[BUILD_ARGS_MAX + BUILD_VARS_MAX]; /* owned, what the above point to */
    size_t text_count;
};

/* Whether the step is an installer's, which writes to the environment and reaches an index. */
bool build_installs(const struct build *self);

/* Whether the step is a helper of ours, on the host. */
bool build_is_ours(const struct build *self);

/* Where what this build installs may be taken from and given to; `shared` is "" for nowhere. */
struct lend_place build_lend(const struct build *self);

int build_command_init(struct build_command *self, const struct build *build,
                       struct err *err) ERR_CHECKED;
void build_command_fini(struct build_command *self);

/* Starts the child of `self->step`, which is not BUILD_SEEK. `done` gets the build. */
int build_step_start(struct build *self, child_done_fn *done, struct err *err) ERR_CHECKED;

/* Makes the way out of the step that is about to start; `*fd_owned` is for its jail. */
int build_gate_open(struct build *self, int *fd_owned, struct err *err) ERR_CHECKED;

/* Notes what the step reached for, in `reached` and in the log, and ends its connections. */
void build_gate_close(struct build *self);

/* Blames what an installer was refused, or could not reach, where that may be why it failed:
 * appends a line to `message` and changes `blame`. */
void build_blame_reach(const struct build *self, struct diagnosis *blame, struct buf *message);

/* Whether lines of the lists may be left out, after a step that failed like that. */
bool build_may_sift(const struct build *self, const struct diagnosis *blame);

/* Gets ready for sift.py; `output` is what the failed step said. */
int build_sift_prepare(struct build *self, const char *output, struct err *err) ERR_CHECKED;

/* Takes its answer: from now on the lists are what is left of them. Appends to `pins` what the
 * resolver chose for these. */
int build_sift_take(struct build *self, const struct buf *json, struct buf *pins,
                    struct err *err) ERR_CHECKED;

/* Before the first step: takes the lines of `leave_out` off the lists. Errors: ERR_INVALID the lists
 * do not have these lines; ERR_IO. */
int build_sift_follow(struct build *self, struct err *err) ERR_CHECKED;
void build_sift_fini(struct build *self);

/* Looks at what the build has written until build_unwatch(), and stops its child when that is too
 * much. Without a watcher, which is logged, the seal still finds it. */
void build_watch(struct build *self);
void build_unwatch(struct build *self);

/* Makes the folders of a build, an empty environment, and the files that the installer reads. */
int build_work_make(const struct build *build, struct err *err) ERR_CHECKED;
int build_tree_make(const struct build *build, const char *dir, struct err *err) ERR_CHECKED;
int build_settings_write(const struct build *build, struct err *err) ERR_CHECKED;
int build_inputs_write(const struct build *build, struct err *err) ERR_CHECKED;

#endif
