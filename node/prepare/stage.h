/* stage: the interface between the driver (prepare.c) and a stage, and helpers for stages.
 *
 * For each item (order.h) the driver calls:
 *
 *   key ─ cached? ─ load ────────────────────────── STAGE_DONE
 *            └───── start ─ (operation ─ finish)* ─ result
 *
 * A stage calls neither the driver nor another stage, and never sees a cancellation. */
#ifndef NODE_PREPARE_STAGE_H
#define NODE_PREPARE_STAGE_H

#include "node/prepare/prepare_work.h"
#include "proto/base/json.h"

/* Where later jobs see a stage's output. */
enum stage_layer {
    STAGE_NO_LAYER,
    STAGE_BELOW_TREE, /* it replaces no file of the project or the instructor */
    STAGE_ABOVE_TREE,
    STAGE_AS_TREE, /* it replaces the tree and the layers of the earlier stages */
};

struct stage {
    /* The condition: the number of items, 0 to skip the stage. Pure; called at any time. */
    size_t (*count)(const struct prepare_work *work);
    /* Optional. Returns the path of the item's cached output, owned; NULL if it is not cached. The
     * other functions find it in `work->output.path`. Its folder is from units_hold(). */
    char *(*key)(struct prepare_work *work);
    /* Optional. Takes the output that exists at that path. Returns false if it is unusable. */
    bool (*load)(struct prepare_work *work);
    /* Both return STAGE_PENDING exactly if they have started `work->operation`. A stage that starts
     * none needs no `finish`. */
    enum stage_result (*start)(struct prepare_work *work);
    enum stage_result (*finish)(struct prepare_work *work, const struct operation_end *end);
    enum stage_layer layer;
};

#define STAGE(name, slot, remedy) extern const struct stage stage_##name;
#include "node/prepare/stages.tbl"
#undef STAGE

/* A `count`: one item for a project, none for a search. */
size_t stage_once_for_tests(const struct prepare_work *work);

/* ---- results --------------------------------------------------------------------------------- */

/* Sets `work->failure`. Returns STAGE_BROKEN for BLAME_CLUSTER, else STAGE_FAILED. */
enum stage_result stage_fail(struct prepare_work *work, enum blame blame, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), warn_unused_result));

/* The same, and the plan lists the files that look like modules, so that they count as failed. */
enum stage_result stage_fail_modules(struct prepare_work *work, enum blame blame,
                                     const char *message) __attribute__((warn_unused_result));

/* Adds a note for the user, unless it is there already. */
void stage_note(struct prepare_work *work, char *text_owned);

/* Replaces the modules. Copies `paths`. `sizes` are in bytes, and may be NULL. */
void stage_set_modules(struct prepare_work *work, char *const *paths, const uint64_t *sizes,
                       size_t count);

/* Replaces the modules by the instructor's, or else by the files that look like modules. */
void stage_use_candidates(struct prepare_work *work);

/* Sets `self.python` to the minor version, if the request lists the Pythons of the mesh. */
void stage_name_python(struct prepare_work *work, const char *version);

/* Notes that the version `other` replaces `work->python`, which was a wish. */
void stage_note_other_python(struct prepare_work *work, const char *other);

/* Starts to acquire the environment of a tool or a build backend: all of `requirements`, for the
 * project's Python and without a date. Returns STAGE_PENDING. */
enum stage_result stage_acquire_tools(struct prepare_work *work, const char *requirements);

/* Releases `work->held_env`, if any. */
void stage_release_env(struct prepare_work *work);

/* ---- cached folders -------------------------------------------------------------------------- */

/* The folder with the project's files: `work->src`, or the output that has replaced it. */
const char *stage_tree(const struct prepare_work *work);

/* Adds a list of texts to the hash for a key. */
void stage_hash_strings(struct hash_state *state, const char *const *words, size_t count);

/* The key of a layer of the tree. It includes the environment and the project's name, since a job's
 * output may contain the paths of both. Returns owned. */
char *stage_layer_key(const struct prepare_work *work, const char *kind);

/* The key that this layer has in a preparation of the base alone, without set-up commands. */
char *stage_base_layer_key(const struct prepare_work *work, const char *kind);

/* Chooses `work->output.fresh`. The driver removes that folder unless the stage keeps it. */
void stage_name_output(struct prepare_work *work);

/* The same, and creates the folder. Errors: ERR_IO. */
int stage_open_output(struct prepare_work *work, struct err *err) ERR_CHECKED;

/* Renames the folder to the key, and gives it a manifest. Equal projects may be prepared side by
 * side; the first folder stays. Errors: ERR_IO. */
int stage_keep_output(struct prepare_work *work, struct err *err) ERR_CHECKED;

/* The same for an output that is one file; the last one stays. Errors: ERR_IO. */
int stage_keep_file(const struct prepare_work *work, const struct buf *content,
                    struct err *err) ERR_CHECKED;

/* ---- jobs ------------------------------------------------------------------------------------ */

/* A job on the tree alone, in the stage's slot, that writes to the open output, if any. `env` is
 * NULL for the interpreter without packages. prepare_fill() makes it a job like those of the tests.
 * Borrows from `work`. */
struct job_spec stage_job(struct prepare_work *work, enum job_kind kind, const struct env *env);

/* Returns STAGE_PENDING, or fails with STAGE_BROKEN. */
enum stage_result stage_start_job(struct prepare_work *work, const struct job_spec *spec);

/* Starts a helper whose response is not needed. `argv` and the errors are as in helper.h. */
int stage_start_helper(struct prepare_work *work, const char *const *argv,
                       struct err *err) ERR_CHECKED;

/* The JSON that a job returned, owned; NULL if it is invalid or larger than 64 KiB. */
json_t *stage_read_report(const struct job_result *result);

/* The result borrows from `env` and from `binds`, which has room for ENV_BINDS_MAX. */
struct job_environment stage_environment(const struct env *env, struct job_bind *binds);

#endif
