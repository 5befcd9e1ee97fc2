/* stage: the interface between the driver of a preparation (prepare.c) and its stages, and helpers
 * for stages. A stage is one step in making a project runnable, such as unpacking it or installing
 * its packages. All stages share the state in struct prepare_work.
 *
 * A stage runs once for each of its items (most have one). For each item the driver calls:
 *
 *   key ─ cached? ─ load ────────────────────────── STAGE_DONE
 *            └───── start ─ (operation ─ finish)* ─ result
 *
 * A stage calls neither the driver nor another stage, and never sees a cancellation. */
#ifndef NODE_PREPARE_STAGE_H
#define NODE_PREPARE_STAGE_H

#include "node/prepare/prepare_work.h"
#include "proto/base/json.h"

/* Where later jobs see a stage's output. A job's files are a stack of folders (layers), one of
 * which is the tree: the project's unpacked files. */
enum stage_layer {
    STAGE_NO_LAYER,
    STAGE_BELOW_TREE, /* it replaces no file of the project or the instructor */
    STAGE_ABOVE_TREE,
    STAGE_AS_TREE, /* it replaces the tree and the layers of the earlier stages */
};

struct stage {
    /* Returns the number of items, 0 to skip the stage. It must be pure, and may be called at any
     * time. */
    size_t (*count)(const struct prepare_work *work);
    /* Optional. Returns the path of the item's cached output, owned; NULL if it is not cached. The
     * other functions find it in `work->output.path`. Its folder is from units_hold(). */
    char *(*key)(struct prepare_work *work);
    /* Optional. Loads the output that exists at that path. Returns false if it is unusable. */
    bool (*load)(struct prepare_work *work);
    /* `start` begins the item, and `finish` receives the result of each asynchronous operation.
     * Both return STAGE_PENDING exactly if they have started `work->operation`. A stage that starts
     * none needs no `finish`. */
    enum stage_result (*start)(struct prepare_work *work);
    enum stage_result (*finish)(struct prepare_work *work, const struct operation_end *end);
    enum stage_layer layer;
    /* Optional. The line that users see while the stage's job is slow and has printed nothing. */
    const char *activity;
    bool is_judged; /* setup_next() decides after its success, too */
};

#define STAGE(name, slot, remedy) extern const struct stage stage_##name;
#include "node/prepare/stages.tbl"
#undef STAGE

/* A `count` callback: returns 1 for a project with tests, and 0 for a stress test. */
size_t stage_once_for_tests(const struct prepare_work *work);

/* ---- results --------------------------------------------------------------------------------- */

/* Sets `work->failure`. Returns STAGE_BROKEN for BLAME_CLUSTER, else STAGE_FAILED. */
enum stage_result stage_fail(struct prepare_work *work, enum blame blame, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), warn_unused_result));

/* Like stage_fail(), but the files that look like test modules are also listed as failed. */
enum stage_result stage_fail_modules(struct prepare_work *work, enum blame blame,
                                     const char *message) __attribute__((warn_unused_result));

/* The set-up to follow, and the report on it. Texts in the report need stage_keep_text(). */
static inline const struct setup *stage_get_setup(const struct prepare_work *work)
{
    return &work->setups.current->setup;
}
static inline struct setup_report *stage_report(struct prepare_work *work)
{
    return &work->setups.current->report;
}

/* Returns a copy that lasts as long as `work`. NULL stays NULL. */
const char *stage_keep_text(struct prepare_work *work, const char *text);

/* Adds a note for the user, unless it is there already. */
void stage_note(struct prepare_work *work, char *text_owned);

/* The same for a note that programs act on. */
void stage_note_as(struct prepare_work *work, enum message message, char *text_owned);

/* Records that the tests will not run as the project declares. The first of the gravest kind
 * counts. `text_owned` is as in struct repaired. */
void stage_repair(struct prepare_work *work, enum repair_kind kind, char *text_owned);

/* Called after a build for this Python has failed; NULL is the first. If this node lacks a
 * compiler or the headers, the failure may not be the project's, and the driver decides what
 * follows at the end of the half. */
void stage_note_failed_build(struct prepare_work *work, const char *python);

/* Replaces the project's list of test modules. Copies `paths`. `sizes` are in bytes, and may be
 * NULL. */
void stage_set_modules(struct prepare_work *work, char *const *paths, const uint64_t *sizes,
                       size_t count);

/* Replaces the modules by the instructor's, or else by the files that look like modules. */
void stage_use_candidates(struct prepare_work *work);

/* Returns this node's equal version, else its first with the same minor version; borrowed. Returns
 * NULL if there is none. */
const char *stage_find_python(const struct prepare_work *work, const char *version);
/* The same for the evaluation's default version. */
const char *stage_find_default_python(const struct prepare_work *work);

/* Records the minor version ("3.12") in `work->self.python`, if the request lists the Pythons of
 * the mesh. */
void stage_name_python(struct prepare_work *work, const char *version);

/* Sets `work->python` to this node's interpreter for the current set-up, and names it. Returns
 * false if the node lacks it. */
bool stage_choose_python(struct prepare_work *work);

/* The environment of a tool or a build backend gets all of `requirements`, for the project's Python
 * and without a limit on release dates. The request borrows them. */
struct env_request stage_request_tools(const struct prepare_work *work, const char *requirements);

/* Starts to acquire such an environment. Returns STAGE_PENDING. */
enum stage_result stage_acquire_tools(struct prepare_work *work, const char *requirements);

/* Returns 1 if the project is built. All its modules run with a declared build, or all without. */
size_t stage_count_builds(const struct prepare_work *work);

/* Starts to install the packages of the project's build, if it has one, so that they are ready when
 * those of the tests are. Failures are left to the stage that needs them. */
void stage_expect_build(struct prepare_work *work);

/* Starts the server of an environment ahead of its first job, if the node has nothing else to do.
 */
void stage_warm(struct prepare_work *work, const struct env *env);

/* Releases `work->held_env`, if any. */
void stage_release_env(struct prepare_work *work);

/* ---- cached folders -------------------------------------------------------------------------- */

/* Returns the folder with the project's files: `work->src`, or the output that has replaced it. */
const char *stage_tree(const struct prepare_work *work);

/* Adds a list of texts to the hash for a key. */
void stage_hash_strings(struct hash_state *state, const char *const *words, size_t count);

/* Returns the cache path of a layer whose name begins with `kind`, owned. It depends on the
 * environment and the project's name, since a job's output may contain the paths of both. */
char *stage_layer_key(const struct prepare_work *work, const char *kind);

/* For a project that was sent as a patch to an earlier version (its base): returns the path that
 * the layer has when the base is prepared alone, without set-up commands. Returns owned. */
char *stage_base_layer_key(const struct prepare_work *work, const char *kind);

/* Chooses `work->output.fresh`, the temporary folder for the stage's output. The driver removes
 * that folder unless the stage keeps it. */
void stage_name_output(struct prepare_work *work);

/* Calls stage_name_output(), and creates the folder. Errors: ERR_IO. */
int stage_open_output(struct prepare_work *work, struct err *err) ERR_CHECKED;

/* Renames the temporary folder to its cache path, and records its checksums. If equal projects are
 * prepared side by side, the first folder stays. Errors: ERR_IO. */
int stage_keep_output(struct prepare_work *work, struct err *err) ERR_CHECKED;

/* Caches an output that is a single file, replacing any earlier one. Errors: ERR_IO. */
int stage_keep_file(const struct prepare_work *work, const struct buf *content,
                    struct err *err) ERR_CHECKED;

/* ---- jobs ------------------------------------------------------------------------------------ */

/* Returns a job that sees only the tree, runs in the stage's slot and writes to the open output, if
 * any. `env` is NULL for the interpreter without packages. Call prepare_fill() to add the layers
 * and services that tests get. The result borrows from `work`. */
struct job_spec stage_job(struct prepare_work *work, enum job_kind kind, const struct env *env);

/* Starts the job. Returns STAGE_PENDING, or STAGE_BROKEN if it cannot be started. */
enum stage_result stage_start_job(struct prepare_work *work, const struct job_spec *spec);

/* Starts a helper, a child process of this program, and ignores its output. `argv` and the errors
 * are those of helper_start(). */
int stage_start_helper(struct prepare_work *work, const char *const *argv,
                       struct err *err) ERR_CHECKED;

/* Returns the JSON that a job has reported, owned; NULL if it is invalid or larger than 64 KiB. */
json_t *stage_read_report(const struct job_result *result);

/* Describes `env` for a job. The result borrows from `env` and from `binds`, an array of
 * ENV_BINDS_MAX mounts that this call fills. */
struct job_environment stage_environment(const struct env *env, struct job_bind *binds);

#endif
