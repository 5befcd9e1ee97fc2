/* stage_packages: acquires the environment (the installed packages) for a project's tests. The
 * store of environments builds and caches it.
 *
 * The first stage reports how the installation went. The second uses the environment, if the search
 * for a set-up (setup.h) has accepted it. */
#include "node/prepare/stage.h"

#include "node/doc/arena.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/blame.h"
#include "runner/env/packages.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

static_assert(ENV_MISSING_MAX <= DOC_LEFT_OUT_MAX, "a plan names all that is left out");

/* Whether the option `with` chooses a version of the package with which `note` begins. */
static bool is_overruled_by_user(const struct doc_words *with, const char *note)
{
    for (size_t i = 0; i < with->count; i++)
        if (strpbrk(with->items[i], "<=>") && requirements_name_same_package(with->items[i], note))
            return true;
    return false;
}

/* Adds each line of `text` as a note for the user. The user's own choices are no caveats. */
static void note_lines(struct prepare_work *work, enum message message, const char *text)
{
    for (size_t len; *text != '\0'; text += len + (text[len] == '\n')) {
        len = strcspn(text, "\n");
        stage_note_as(work,
                      is_overruled_by_user(&work->req->options.with, text) ? MESSAGE_NONE : message,
                      mem_strndup(text, len));
    }
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

/* Makes `text` visible to later jobs as .testmesh/<name>. The file lies in a folder of its own,
 * which requests with the same description of the project share. */
static void write_job_file(struct prepare_work *work, const char *name, const char *text)
{
    if (!text || *text == '\0')
        return;
    owned_mem char *layer =
        mem_printf("%s/" CACHE_RUN_PREFIX "%016" PRIx64 "%s", work->unit, work->description_key,
                   work->self.recipe.packages.is_strict ? "-strict" : "");
    owned_mem char *folder = mem_printf("%s/.testmesh", layer);
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    struct err err = ERR_INIT;
    if (file_make_dirs(folder, 0755, &err) ||
        cache_write_file(path, text, strlen(text), 0644, &err)) {
        log_warn("run_not_kept", "%s", err.text);
        return;
    }
    free(work->run);
    work->run = steal_ptr(&layer);
}

/* Returns a mask with bit N set if this node has a newer Python 3.N that may be tried. */
static uint64_t find_newer_pythons(const struct prepare_work *work)
{
    if (!work->self.describe.may_need_newer || !work->python)
        return 0;
    size_t count = 0;
    uint64_t minors = 0;
    const struct python *local = env_store_pythons(work->host->config.envs, &count);
    for (size_t i = 0; i < count; i++) {
        unsigned minor = doc_python_minor(local[i].version);
        if (minor > doc_python_minor(work->python) && minor < 64)
            minors |= UINT64_C(1) << minor;
    }
    return minors;
}

/* The report outlasts the description, so it gets a copy of all that a fallback may ask for. */
static void report_project(struct prepare_work *work)
{
    const struct describe *project = &work->self.describe;
    const struct recipe_setup *setup = &work->self.recipe.setup;
    struct setup_report *report = stage_report(work);
    owned_buf commands = BUF_INIT;
    for (size_t i = 0; setup->is_of_tox && i < setup->commands.count; i++)
        buf_printf(&commands, "`%s`, ", setup->commands.items[i]);
    report->tox = stage_keep_text(work, project->tox);
    report->tox_commands = stage_keep_text(work, buf_str(&commands));
    report->is_locked = project->is_locked;
    report->is_date_open = project->is_date_open;
    report->is_python_declared = project->is_python_declared;
    report->is_borrowed = project->lists[LIST_OWN].requirements && work->self.list != LIST_OWN;
    report->has_answers = work->answers.count > 0;
    report->newer_pythons = find_newer_pythons(work);
    report->list = work->self.list;
    report->shorter_list = describe_find_list(project, report->list + 1);
    const char *shorter = describe_name_source(&project->lists[report->shorter_list]);
    report->source = stage_keep_text(work, project->lists[report->list].source);
    report->shorter_source = shorter ? stage_keep_text(work, shorter) : "no packages";
    report->is_installed = false;
    report->shortfall = 0;
}

/* Looks up the evaluation's set of versions for the list, and copies it without the lost pins. */
static void bind_versions(struct prepare_work *work, const struct describe_list *list,
                          bool is_strict)
{
    const struct doc *doc = work->get_doc ? work->get_doc(work->arg) : NULL;
    const char *lost = stage_get_setup(work)->lost_pins;
    work->bound = (struct doc_set){0};
    if (!doc || !work->python)
        return;
    uint64_t name = stage_report(work)->set_list =
        work->plan.set_list ? work->plan.set_list
                            : versions_name_list(list, doc_python_minor(work->python),
                                                 work->self.recipe.packages.as_of, is_strict);
    const struct doc_set *set = doc_find_set(doc, name, &work->is_bound_inherited);
    if (!set)
        return;
    owned_mem char *pins = mem_strdup(set->versions);
    owned_mem char *dropped = mem_printf(" %s,", lost && work->is_bound_inherited ? lost : "");
    owned_buf kept = BUF_INIT;
    for (char *rest = pins; rest && *rest != '\0';) {
        const char *pin = strsep(&rest, "\n");
        owned_mem char *word = mem_printf(" %s,", pin);
        if (strstr(dropped, word))
            work->bound.lost = lost;
        else
            buf_printf(&kept, "%s\n", pin);
    }
    work->bound.versions = arena_text(work->arena, buf_str(&kept), DOC_VERSIONS_MAX);
    work->bound.left_out = arena_text(work->arena, set->left_out, DOC_LEFT_OUT_MAX);
    work->bound.older = stage_keep_text(work, set->older);
}

/* The packages that an inherited set lacks may be available by now. */
static bool retries_omissions(struct prepare_work *work)
{
    return work->bound.left_out && work->is_bound_inherited &&
           !stage_get_setup(work)->keeps_omissions;
}

/* If the list has a set of versions, or is the optional one of a plan, it has been installed. */
static enum stage_result fail(struct prepare_work *work, enum setup_failure kind, const char *why)
{
    bool was_installed =
        work->bound.versions || (work->plan.list && list_is_optional(work->self.list));
    if (was_installed && (kind == SETUP_REFUSED || kind == SETUP_UNINSTALLED))
        kind = SETUP_MESH_FAULT;
    bool is_ours = kind == SETUP_MESH_FAULT || kind == SETUP_NO_DATES || kind == SETUP_LOST_PIN ||
                   kind == SETUP_LACKS_MORE;
    enum stage_result result =
        stage_fail_modules(work, is_ours ? BLAME_CLUSTER : BLAME_PROJECT, why);
    work->failure.kind = kind;
    return result;
}

/* Appends the versions for `env_request.other_pythons`. */
static void put_other_pythons(const struct prepare_work *work, struct buf *out)
{
    const struct describe *project = &work->self.describe;
    for (size_t i = 0; i < project->other_python_count; i++) {
        const char *local = stage_find_python(work, project->other_pythons[i]);
        if (local)
            buf_printf(out, "%s ", local);
    }
}

static enum stage_result start(struct prepare_work *work)
{
    const struct recipe_packages *packages = &work->self.recipe.packages;
    struct env_store *envs = work->host->config.envs;
    owned_list_texts wanted = {0};
    struct err err = ERR_INIT;
    stage_release_env(work);
    buf_fini(&work->self.compared);
    work->self.installed = (struct doc_set){0};
    if (work->order.attempt == 0)
        write_job_file(work, "run.json", work->self.recipe.project_settings);
    else
        (void)stage_choose_python(work); /* The search has only versions of this node. */
    work->self.list = describe_find_list(&work->self.describe, stage_get_setup(work)->list);
    const struct describe_list *list = &work->self.describe.lists[work->self.list];
    bool is_optional = list_is_optional(work->self.list);
    free(work->self.requirements);
    work->self.requirements = mem_printf("%s: %s", list->source, list->why);
    report_project(work);
    bind_versions(work, list, packages->is_strict || is_optional);
    int rc = env_store_read(envs, list, packages->is_strict, &wanted, &err);
    stage_report(work)->lacks_source =
        wanted.lacks_source && work->is_as_author && rules_have(work->rules, RULE_PACKAGE_ORIGINS);
    work->self.is_over_limit =
        rc && !is_optional && strcmp(err_name(&err), "requirement-limit") == 0;
    if (rc)
        return fail(work, SETUP_REFUSED, err.text);
    note_lines(work, MESSAGE_NONE, buf_str(&wanted.notes));
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, buf_str(&wanted.changes));
    owned_buf others = BUF_INIT;
    if (wanted.requirements.len > 0 && setup_wants_wheels(&work->setups))
        put_other_pythons(work, &others);
    struct env_request request = {.requirements = buf_str(&wanted.requirements),
                                  .other_pythons = buf_str(&others),
                                  .constraints = buf_str(&wanted.constraints),
                                  .overrides = list->overrides,
                                  .is_resolved = list->is_resolved,
                                  .mirror = list->mirror,
                                  .python = work->python,
                                  .name = work->project,
                                  .versions = packages->versions,
                                  .is_strict = packages->is_strict || is_optional,
                                  .as_of = packages->as_of,
                                  .leave_out = packages->leave_out};
    if (work->bound.versions)
        request.versions = work->bound.versions;
    if (work->bound.versions && !retries_omissions(work))
        request.leave_out = work->bound.left_out ? work->bound.left_out : "";
    request.is_fresh = work->is_new && !work->self.describe.is_locked;
    request.has_old_versions = !work->is_new;
    operation_acquire(&work->operation, envs, &request);
    if (env_must_wait(work->operation.ticket))
        stage_expect_build(work);
    return STAGE_PENDING;
}

static enum setup_failure classify(const struct env_failure *failure)
{
    if (strcmp(failure->reason, ENV_OTHER_PYTHON) == 0)
        return SETUP_LACKS_WHEELS;
    if (strcmp(failure->reason, ENV_NO_DATES) == 0)
        return SETUP_NO_DATES;
    return failure->blame == BLAME_CLUSTER ? SETUP_MESH_FAULT : SETUP_UNINSTALLED;
}

/* A node that follows a set of versions sees no failed build, so the set has the notes. */
static const char *find_older(const struct prepare_work *work, const struct env *env)
{
    return work->bound.older ? work->bound.older : env->older;
}

/* Conflicts of versions are the same on every node, and a set of versions leaves no choice. */
static size_t count_shortfall(struct prepare_work *work, const struct operation_end *end)
{
    const struct env *env = end->env;
    if (work->bound.versions && !retries_omissions(work))
        return work->bound.lost != NULL;
    if (!env)
        return strcmp(end->env_failure->reason, ENV_FAILED_BUILD) == 0 ||
               strcmp(end->env_failure->reason, ENV_NOT_FOUND) == 0;
    bool is_short = env->has_missing_from_index || env->has_failed_build;
    return is_short ? count_lines(env->missing) + count_lines(env->older) : 0;
}

static enum stage_result report_env(struct prepare_work *work, const struct env *env)
{
    struct setup_report *report = stage_report(work);
    owned_buf pins = BUF_INIT;
    if (report->set_list) {
        const char *older = rules_have(work->rules, RULE_OLDER_WHEELS) ? find_older(work, env) : "";
        packages_list_pins(env, &pins);
        work->self.installed = (struct doc_set){
            .list = report->set_list,
            .versions = arena_text(work->arena, buf_str(&pins), pins.len),
            .left_out =
                *env->missing ? arena_text(work->arena, env->missing, DOC_LEFT_OUT_MAX) : NULL,
            .lost = work->bound.lost,
            .older = *older ? stage_keep_text(work, older) : NULL};
    }
    struct doc_set expected = work->bound;
    if (retries_omissions(work)) {
        if (!versions_lacks_no_more(&work->self.installed, &expected) ||
            !requirements_pins_agree(buf_str(&pins), expected.versions))
            return fail(work, SETUP_LACKS_MORE, "the inherited versions cannot be installed");
        expected.left_out = work->self.installed.left_out;
    }
    if (expected.versions && !versions_agree(&expected, &work->self.installed))
        return fail(work, SETUP_MESH_FAULT,
                    "this node's installer takes other versions of the packages than the "
                    "evaluation has chosen");
    if (env->is_aged && *work->self.describe.lists[work->self.list].requirements)
        stage_note(work, mem_strdup("the packages may have newer versions: the node's check for "
                                    "them has failed, or is still running"));
    report->is_installed = true;
    report->left_out_count = count_lines(env->left_out);
    return STAGE_DONE;
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct env *env = work->held_env = end->env;
    const struct env_failure *failure = end->env_failure;
    if (env ? env->has_failed_build : strcmp(failure->reason, ENV_FAILED_BUILD) == 0)
        stage_note_failed_build(work, work->python);
    stage_report(work)->shortfall += count_shortfall(work, end);
    if (env)
        return report_env(work, env);
    bool may_lose_pin = work->bound.versions && work->is_bound_inherited &&
                        !blame_is_transient(failure->reason) &&
                        !blame_has_index_error(failure->log);
    owned_mem char *pin =
        may_lose_pin ? blame_find_absent_pin(failure->log, work->bound.versions) : NULL;
    if (pin)
        return fail(work, SETUP_LOST_PIN, pin);
    if (failure->compared && failure->blame == BLAME_PROJECT)
        buf_puts(&work->self.compared, failure->compared);
    enum stage_result result = fail(work, classify(failure), failure->message);
    work->failure.log = str_dup_or_null(failure->log);
    return result;
}

const struct stage stage_packages = {
    .count = stage_once_for_tests, .start = start, .finish = finish, .is_judged = true};

/* A mirrored run copies the caller's environment. Reads the report on how the copy compares with
 * it. */
static enum stage_result read_mirror_comparison(struct prepare_work *work)
{
    owned_mem char *path = mem_printf("%s/" ENV_COMPARED, work->self.env->dir);
    struct err err = ERR_INIT;
    if (file_read(path, DOC_VERSIONS_MAX, &work->self.compared, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    return STAGE_DONE;
}

static enum stage_result use_env(struct prepare_work *work)
{
    const char *unmet = work->self.recipe.python.unmet;
    assert(!work->self.env && work->held_env);
    const struct env *env = work->self.env = steal_ptr(&work->held_env);
    if (!env->hit && stage_count_builds(work))
        stage_warm(work, env); /* during the build */
    stage_name_python(work, env->python_version);
    if (unmet)
        stage_note_as(work, MESSAGE_OTHER_PYTHON,
                      mem_printf("the project asks for Python %s, which %s; %s is used", unmet,
                                 work->self.python[0] ? "no node has" : "this node does not have",
                                 env->python_version));
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, env->left_out);
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, find_older(work, env));
    write_job_file(work, "left-out", env->left_out);
    write_job_file(work, "omitted", env->missing);
    return work->req->options.is_mirror ? read_mirror_comparison(work) : STAGE_DONE;
}

const struct stage stage_installed = {.count = stage_once_for_tests, .start = use_env};
