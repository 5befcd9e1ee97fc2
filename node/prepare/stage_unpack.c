/* stage_unpack: the first stage of a preparation. It unpacks the project's archive (bundle) to src/
 * in the project's cache folder (unit), and lays the instructor's tests (the overlay) over it.
 *
 * For a project that was sent as a patch to an earlier version (its base), the stage runs twice. It
 * first unpacks the base into the base's own unit, and then builds the tree from the patch and hard
 * links to the base. */
#include "node/prepare/stage.h"

#include "node/prepare/units.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/intake/given/given.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define CLASHES_FILE_MAX (4u << 20)

/* Returns the path of the report on files that clash with the overlay, owned; NULL if the overlay
 * is not compared with the project. */
static char *make_clashes_path(const struct prepare_work *work)
{
    bool compares = work->given_count > 0 || work->placement;
    return compares ? mem_printf("%s/clashes.json", work->unit) : NULL;
}

static void read_texts(const json_t *array, size_t most, struct opt_list *out)
{
    for (size_t i = 0; i < json_array_size(array) && i < most; i++)
        if (json_is_string(json_array_get(array, i)))
            opt_list_add(out, json_string_value(json_array_get(array, i)));
}

/* Copies the report on clashes into the preparation's result. A missing clashes.json means that no
 * files clash. The instructor's test modules (`given`) are filtered out here, because only the
 * request identifies those with unusual names. */
static void read_clashes(struct prepare_work *work)
{
    owned_mem char *path = make_clashes_path(work);
    owned_buf text = BUF_INIT;
    if (!path || file_read(path, CLASHES_FILE_MAX, &text, NULL))
        return;
    owned_json *clashes = json_in_parse(buf_str(&text), text.len, NULL);
    const json_t *files = json_object_get(clashes, "replacing");
    const char *lost = json_in_str(clashes, "lost_tests", NULL);
    read_texts(json_object_get(clashes, "notes"), DOC_NOTES_MAX, &work->self.placed);
    if (work->given_count == 0)
        return;
    for (size_t i = 0; i < json_array_size(files) && i < DOC_WORDS_MAX; i++) {
        const char *file = json_string_value(json_array_get(files, i));
        size_t at = 0;
        while (file && at < work->given_count && strcmp(work->given[at], file) != 0)
            at++;
        if (!file || at < work->given_count || given_is_list(file))
            continue;
        opt_list_add(&work->self.replacing, file);
        opt_list_add(&work->self.replaced,
                     json_in_str(json_object_get(clashes, "replaced"), file, ""));
        opt_list_add(&work->self.copies, json_in_str(json_object_get(clashes, "copies"), file, ""));
    }
    read_texts(json_object_get(clashes, "unchanged"), DOC_WORDS_MAX, &work->self.unchanged);
    work->self.lost_tests = lost && !work->keeps_own ? mem_strdup(lost) : NULL;
    work->self.misplaced = str_dup_or_null(json_in_str(clashes, "misplaced", NULL));
    work->self.remedy = str_dup_or_null(json_in_str(clashes, "remedy", NULL));
}

static size_t count(const struct prepare_work *work) { return work->base.src ? 2 : 1; }

static bool is_base(const struct prepare_work *work)
{
    return work->base.src && work->order.item == 0;
}

static const char *get_current_unit(const struct prepare_work *work)
{
    return is_base(work) ? work->base.unit : work->unit;
}

static char *key(struct prepare_work *work)
{
    return mem_strdup(is_base(work) ? work->base.src : work->src);
}

static char *make_settings_path(const struct prepare_work *work)
{
    return mem_printf("%s/settings", get_current_unit(work));
}

static bool load(struct prepare_work *work)
{
    /* Marks the folder as used, since the least recently used is evicted first. */
    (void)utimensat(AT_FDCWD, get_current_unit(work), NULL, 0);
    read_clashes(work);
    return true;
}

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    owned_mem char *clashes = make_clashes_path(work);
    owned_mem char *settings = make_settings_path(work);
    stage_name_output(work);
    struct materialise_spec spec = {.bundle_path = work->bundle_path,
                                    .bundle = work->bundle,
                                    .overlay_path = work->overlay_path,
                                    .overlay = work->overlay,
                                    .replaces_tests = work->given_count > 0 && !work->keeps_own,
                                    .reserves = work->given_count > 0,
                                    .finds_scripts = work->has_given_tests,
                                    .placement = work->placement,
                                    .clashes_path = clashes,
                                    .settings_dir = settings,
                                    .out_dir = work->output.fresh,
                                    .program = work->host->program};
    if (is_base(work)) {
        spec.bundle_path = work->base.bundle_path;
        spec.bundle = work->base.bundle;
    } else if (work->base.src) {
        spec.base_path = work->base.bundle_path;
        spec.base_dir = work->output.origin = mem_strdup(work->base.src);
    }
    if (file_make_dirs(get_current_unit(work), 0755, &err) ||
        operation_unpack(&work->operation, work->host->config.base, &spec, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    return STAGE_PENDING;
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    struct err err = ERR_INIT;
    if (end->helper_error)
        return stage_fail(work, BLAME_CLUSTER, "%s", end->helper_error->text);
    if (stage_keep_output(work, &err))
        return stage_fail(work, BLAME_CLUSTER, "the tree of %s: %s", work->project, err.text);
    owned_mem char *clashes = make_clashes_path(work);
    if (clashes && file_exists(clashes))
        units_record(work->host, clashes, NULL);
    owned_mem char *settings = make_settings_path(work);
    if (file_exists(settings))
        units_record(work->host, settings, NULL);
    read_clashes(work);
    return STAGE_DONE;
}

const struct stage stage_unpack = {
    .count = count, .key = key, .load = load, .start = start, .finish = finish};
