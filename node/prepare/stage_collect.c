/* stage_collect: lets pytest list the modules, unless the list is known without it. */
#include "node/prepare/stage.h"

#include "node/prepare/job_options.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

#define MODULES_FILE_MAX (16u << 20)

#define UNRUN_BYTES_MAX 2000 /* of the names in one note */

#define PYTEST_INTERRUPTED 2 /* its exit status after a collection error */

#define SUITE_SHARE 4 /* of the sources of a project are tests, about */

/* Says whether the recipe may change which files pytest collects, against a run without options. */
static bool has_say(const struct prepare_work *work)
{
    const struct recipe_variables *variables = &work->self.recipe.variables;
    for (size_t i = 0; i < variables->count; i++)
        if (variables->sources[i] != FROM_REQUEST || strncmp(variables->items[i], "CI=", 3) != 0)
            return true;
    return work->secrets.len > 0 || work->self.recipe.pytest.is_command;
}

static bool needs_pytest(const struct prepare_work *work)
{
    if (work->req->options.is_mirror) /* the caller lists the modules: describe_listed.py */
        return !work->self.describe.is_simple;
    return work->given_count == 0 &&
           (!work->self.describe.is_simple || has_say(work) || work->is_installed || work->tree);
}

/* By everything that the job is given. Returns owned; NULL with secrets, which leave no trace. */
static char *modules_path(struct prepare_work *work)
{
    const struct recipe *recipe = &work->self.recipe;
    const struct doc_options *options = &work->req->options;
    const char *const texts[] = {work->self.env->key,
                                 work->tree ? work->tree : "",
                                 work->is_installed ? "installed" : "",
                                 work->run ? work->run : "",
                                 work->services ? work->services : "",
                                 recipe->pytest.directory ? recipe->pytest.directory : "",
                                 options->has_strict_verdicts ? "strict" : "",
                                 options->coverage == DOC_COVERAGE_DATA ? "data" : "",
                                 "names", "workers"};
    struct hash_state state;
    struct hash key;
    char hex[HASH_HEX];
    if (work->secrets.len > 0 || !needs_pytest(work))
        return NULL;
    hash_init(&state);
    stage_hash_strings(&state, texts, countof(texts));
    stage_hash_strings(&state, recipe->pytest.args.items,
                     recipe->pytest.is_command ? recipe->pytest.args.count : 0);
    size_t others = recipe->variables.count; /* the request's come last */
    while (others > 0 && recipe->variables.sources[others - 1] == FROM_REQUEST)
        others--;
    stage_hash_strings(&state, recipe->variables.items + others, recipe->variables.count - others);
    stage_hash_strings(&state, recipe->variables.items, others);
    hash_final(&state, &key);
    return mem_printf("%s/collected-%.32s", work->unit, hash_hex(&key, hex));
}

/* pytest refuses two modules of one name only if one process imports both, which those of an
 * independent suite may not. `clash` is the harness's sentence about them, or NULL. */
static void take_name_clash(struct prepare_work *work, const char *clash)
{
    if (!clash || work->has_given_tests || !work->self.recipe.settings[SETTING_INDEPENDENT].number)
        return;
    work->self.is_undivided = true;
    stage_note(work, mem_printf("the suite runs in one process, because %s", clash));
}

static bool read_modules(struct prepare_work *work)
{
    owned_buf text = BUF_INIT;
    if (file_read(work->output.path, MODULES_FILE_MAX, &text, NULL))
        return false;
    owned_json *kept = json_in_parse(buf_str(&text), text.len, NULL);
    const json_t *list = json_object_get(kept, "modules");
    if (!json_is_array(list))
        return false;
    work->self.is_undivided = json_in_bool(kept, "undivided", false);
    work->self.is_divided = json_in_bool(kept, "divided", false);
    size_t count = json_array_size(list);
    owned_mem char **paths = mem_new_array(count, sizeof *paths);
    owned_mem uint64_t *sizes = mem_new_array(count, sizeof *sizes);
    for (size_t i = 0; i < count; i++) {
        const json_t *module = json_array_get(list, i);
        const char *name = json_in_str(module, "path", NULL);
        if (!name)
            return false;
        union {
            const char *in;
            char *out;
        } borrowed = {.in = name};
        paths[i] = borrowed.out;
        sizes[i] = (uint64_t)json_in_int(module, "bytes", 0);
    }
    stage_set_modules(work, paths, sizes, count);
    take_name_clash(work, json_in_str(kept, "clash", NULL));
    return true;
}

static void keep_modules(const struct prepare_work *work, const char *clash)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    struct err err = ERR_INIT;
    if (!work->output.path)
        return;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_bool(&out, "undivided", work->self.is_undivided);
    json_out_key_bool(&out, "divided", work->self.is_divided);
    json_out_key_str(&out, "clash", clash);
    json_out_key(&out, "modules");
    json_out_open_array(&out);
    for (size_t i = 0; i < work->self.module_count; i++) {
        json_out_open_object(&out);
        json_out_key_str(&out, "path", work->self.modules[i].path);
        json_out_key_uint(&out, "bytes", work->self.modules[i].bytes);
        json_out_close_object(&out);
    }
    json_out_close_array(&out);
    json_out_close_object(&out);
    if (stage_keep_file(work, &text, &err))
        log_warn("modules_not_kept", "%s", err.text);
}

/* A module that stands for a whole suite imports the rest of it: by its own size, long ones would
 * begin last. */
static void weigh_lone_module(struct prepare_work *work)
{
    uint64_t likely = work->self.describe.python_bytes / SUITE_SHARE;
    if (work->self.module_count == 1 && work->self.modules[0].bytes < likely)
        work->self.modules[0].bytes = likely;
}

static int compare_paths(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

/* Names the files that have tests and are not among the modules. */
static void note_unrun(struct prepare_work *work)
{
    const struct prepared *self = &work->self;
    owned_mem const char **paths = mem_new_array(self->module_count + 1, sizeof *paths);
    owned_buf names = BUF_INIT;
    size_t more = 0;
    for (size_t i = 0; i < self->module_count; i++)
        paths[i] = self->modules[i].path;
    qsort(paths, self->module_count, sizeof *paths, compare_paths);
    for (size_t i = 0; i < self->describe.test_file_count; i++) {
        const char *path = self->describe.test_files[i];
        if (bsearch(&path, paths, self->module_count, sizeof *paths, compare_paths))
            continue;
        if (names.len < UNRUN_BYTES_MAX)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", path);
        else
            more++;
    }
    if (more > 0)
        buf_printf(&names, " and %zu more", more);
    if (names.len > 0)
        stage_note(work,
                   mem_printf("files with tests that were not run, because pytest does not "
                              "collect them by their name, their folder or its settings "
                              "(python_files, testpaths, collect_ignore)%s: %s",
                              work->tree ? ", or the set-up command removed them" : "",
                              buf_str(&names)));
}

/* Whoever has no module learns what would have been one. */
static void finish_discovery(struct prepare_work *work)
{
    struct describe *describe = &work->self.describe;
    weigh_lone_module(work);
    if (work->self.module_count == 0 && describe->near)
        stage_note_as(work, MESSAGE_NO_TESTS, steal_ptr(&describe->near));
    else if (!work->self.recipe.pytest.is_command)
        note_unrun(work);
}

static void set_fault(struct prepare_work *work, const char *text, int exit_code)
{
    free(work->fault);
    work->fault = mem_strdup(text);
    variables_mask_text(&work->secrets, work->fault);
    work->self.fault = (struct doc_fault){.text = work->fault, .exit_code = exit_code};
}

/* pytest has looked at every file and folder. */
static void take_modules(struct prepare_work *work, const struct job_result *result)
{
    owned_mem char **paths = mem_new_array(result->module_count, sizeof *paths);
    owned_mem uint64_t *sizes = mem_new_array(result->module_count, sizeof *sizes);
    owned_json *report = json_in_parse(buf_str(&result->blob), result->blob.len, NULL);
    const char *fault = json_in_str(report, "fault", NULL);
    const char *clash = json_in_str(report, "clash", NULL);
    for (size_t i = 0; i < result->module_count; i++) {
        paths[i] = result->modules[i].path;
        sizes[i] = result->modules[i].bytes;
    }
    stage_set_modules(work, paths, sizes, result->module_count);
    work->self.is_undivided = json_in_bool(report, "undivided", false);
    work->self.is_divided = json_in_bool(report, "divided", false);
    take_name_clash(work, clash);
    if (fault)
        set_fault(work, fault, json_in_bool(report, "goes_on", false) ? 1 : PYTEST_INTERRUPTED);
    else if (result->verdict.outcome == OUTCOME_PASSED)
        keep_modules(work, clash);
}

/* pytest could not start or go on (a broken conftest, say). Each file that looks like a module
 * tells so in its own words; but only pytest knows which files a command line means. */
static void take_failure(struct prepare_work *work, struct job_result *result)
{
    struct describe *describe = &work->self.describe;
    const struct buf *cause = &result->records->internal;
    char *message = result->verdict.message;
    variables_mask_text(&work->secrets, message);
    log_info("discover_failed", "project=%s %s", work->project, message);
    if (!work->self.recipe.pytest.is_command)
        stage_use_candidates(work);
    if (work->self.module_count > 0)
        return;
    set_fault(work, cause->len > 0 ? buf_str(cause) : message,
              result->verdict.exit_code > 0 ? result->verdict.exit_code : 1);
    free(describe->near);
    describe->near = mem_printf("no tests found: %s", message);
}

static bool load(struct prepare_work *work)
{
    if (!read_modules(work))
        return false;
    finish_discovery(work);
    return true;
}

static enum stage_result start(struct prepare_work *work)
{
    if (!needs_pytest(work)) {
        stage_use_candidates(work);
        if (work->given_count == 0)
            finish_discovery(work);
        return STAGE_DONE;
    }
    struct job_spec spec = stage_job(work, JOB_DISCOVER, work->self.env);
    prepare_fill(&work->self, &spec);
    recipe_fill_job(&work->self.recipe, &work->req->options, &work->secrets, &spec);
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    struct job_result *result = end->job;
    if (result->verdict.blame == BLAME_CLUSTER)
        return stage_fail_modules(work, BLAME_CLUSTER, result->verdict.message);
    if (result->records->is_counted && !result->verdict.tampered)
        take_modules(work, result);
    else
        take_failure(work, result);
    finish_discovery(work);
    return STAGE_DONE;
}

const struct stage stage_collect = {.count = stage_once_for_tests,
                                    .key = modules_path,
                                    .load = load,
                                    .start = start,
                                    .finish = finish};
