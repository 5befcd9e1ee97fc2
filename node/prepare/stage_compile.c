/* stage_compile: the stages that compile a project's sources once for all its jobs. Byte code only
 * saves time, so the tests also run without it.
 *
 * A project that was sent as a patch to an earlier version (its base) reuses the base's byte code,
 * in four stages. Any other project has only the last. Each output is a folder in the cache folder
 * (unit) of the project or of its base:
 *
 *   base_code   DIR/<base's unit>/pyc-…/   the byte code of the base
 *   kept_code   DIR/<unit>/kept-pyc-…/     links to that, for the unchanged sources
 *   changed     DIR/<unit>/changed-…/      links to the other sources
 *   compile     DIR/<unit>/new-pyc-…/      their byte code; or pyc-…/ for all sources */
#include "node/prepare/stage.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

/* Below this size, a job of its own costs more than compiling in each process. */
#define COMPILED_MIN_BYTES (24u << 10)

/* A project is compiled if it is large; an instructor's tests count. A stress test never is. */
static size_t count(const struct prepare_work *work)
{
    return !work->is_search && work->self.describe.python_bytes >= COMPILED_MIN_BYTES;
}

static size_t count_if_patched(const struct prepare_work *work)
{
    return work->base.src ? count(work) : 0;
}

static char *base_key(struct prepare_work *work) { return stage_base_layer_key(work, "pyc"); }

static char *kept_key(struct prepare_work *work) { return stage_layer_key(work, "kept-pyc"); }

static char *changed_key(struct prepare_work *work) { return stage_layer_key(work, "changed"); }

/* Returns the folder of the changed sources, owned; NULL if all sources are to be compiled. */
static char *find_changed(struct prepare_work *work)
{
    owned_mem char *kept = kept_key(work);
    owned_mem char *changed = changed_key(work);
    return work->base.src && file_exists(kept) && file_exists(changed) ? steal_ptr(&changed) : NULL;
}

static char *key(struct prepare_work *work)
{
    owned_mem char *changed = find_changed(work);
    return stage_layer_key(work, changed ? "new-pyc" : "pyc");
}

static enum stage_result skip_bytecode(const struct err *err)
{
    log_warn("compile_not_kept", "%s", err->text);
    return STAGE_DONE;
}

/* ---- jobs ------------------------------------------------------------------------------------ */

static bool load(struct prepare_work *work)
{
    bytecode_cache_touch(&work->host->codes, work->output.path);
    return true;
}

/* Compiles the folder `sources`. The job is given the byte code of a recent job to reuse. */
static enum stage_result start_job(struct prepare_work *work, const char *sources)
{
    struct err err = ERR_INIT;
    bytecode_cache_touch(&work->host->codes, work->output.path);
    if (stage_open_output(work, &err))
        return skip_bytecode(&err);
    bytecode_cache_seed(&work->host->codes, work->output.path, work->output.fresh);
    struct job_spec spec = stage_job(work, JOB_COMPILE, work->self.env);
    spec.layers[0] = sources;
    return stage_start_job(work, &spec);
}

static enum stage_result start_base(struct prepare_work *work)
{
    return start_job(work, work->base.src);
}

static enum stage_result start(struct prepare_work *work)
{
    owned_mem char *changed = find_changed(work);
    return start_job(work, changed ? changed : stage_tree(work));
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct verdict_result *verdict = &end->job->verdict;
    struct err err = ERR_INIT;
    if (verdict->outcome != OUTCOME_PASSED ||
        !bytecode_cache_save(work->output.path, work->output.fresh))
        log_warn("compile_failed", "project=%s %s", work->project, verdict->message);
    else if (stage_keep_output(work, &err))
        return skip_bytecode(&err);
    return STAGE_DONE;
}

/* ---- hard links, made by the helper process "share" ------------------------------------------ */

static enum stage_result start_kept(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    const char *code = work->output.origin = base_key(work);
    if (stage_open_output(work, &err))
        return skip_bytecode(&err);
    const char *const argv[] = {
        "share", "code", stage_tree(work), work->base.src, code, work->output.fresh, NULL};
    return stage_start_helper(work, argv, &err) ? skip_bytecode(&err) : STAGE_PENDING;
}

static enum stage_result start_changed(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    const char *tree = work->output.origin = mem_strdup(stage_tree(work));
    if (stage_open_output(work, &err))
        return skip_bytecode(&err);
    const char *const argv[] = {"share", "changed", tree, work->base.src, work->output.fresh, NULL};
    return stage_start_helper(work, argv, &err) ? skip_bytecode(&err) : STAGE_PENDING;
}

static enum stage_result finish_links(struct prepare_work *work, const struct operation_end *end)
{
    struct err err = ERR_INIT;
    if (end->helper_error)
        return skip_bytecode(end->helper_error);
    return stage_keep_output(work, &err) ? skip_bytecode(&err) : STAGE_DONE;
}

const struct stage stage_base_code = {.count = count_if_patched,
                                      .key = base_key,
                                      .load = load,
                                      .start = start_base,
                                      .finish = finish};

const struct stage stage_kept_code = {.count = count_if_patched,
                                      .key = kept_key,
                                      .start = start_kept,
                                      .finish = finish_links,
                                      .layer = STAGE_ABOVE_TREE};

const struct stage stage_changed = {
    .count = count_if_patched, .key = changed_key, .start = start_changed, .finish = finish_links};

const struct stage stage_compile = {.count = count,
                                    .key = key,
                                    .load = load,
                                    .start = start,
                                    .finish = finish,
                                    .layer = STAGE_ABOVE_TREE,
                                    .activity = "compiling the project to byte code"};
