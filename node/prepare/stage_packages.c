/* stage_packages: acquires the environment (the installed packages) for a project's tests. The
 * store of environments builds and caches it.
 *
 * The first stage reports how the installation went. The second uses the environment, if the search
 * for a set-up (setup.h) has accepted it. Beside an instructor's list, the first stage installs
 * that list alone, then with the student's packages (given_set.h), and then with the student's pins
 * (given_pins.h). It skips a step that would change nothing.
 */
#include "node/prepare/stage.h"

#include "node/doc/arena.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/blame.h"
#include "runner/env/given_pins.h"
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
                   work->self.recipe.packages.needs_all ? "-strict" : "");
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
}

static enum list_kind find_wanted_list(const struct prepare_work *work)
{
    return describe_find_list(&work->self.describe, stage_get_setup(work)->list);
}

/* Nobody has asked for the lines that were guessed, so they must not fail a strict request. */
static bool is_asked_strictly(const struct prepare_work *work, enum list_kind kind)
{
    return work->self.recipe.packages.needs_all && !work->self.describe.lists[kind].is_guessed;
}

static bool needs_all(const struct prepare_work *work)
{
    enum list_kind kind = work->self.list;
    return kind != LIST_PINNED && (is_asked_strictly(work, kind) || list_is_optional(kind));
}

/* Returns the `doc_set.list` of the chosen list. */
static uint64_t name_list(const struct prepare_work *work, const struct describe_list *list)
{
    if (work->plan.set_list && work->self.list == find_wanted_list(work))
        return work->plan.set_list;
    if (work->self.list == LIST_PINNED)
        return work->extended.pinned_list;
    return versions_name_list(list, work->extended.versions, doc_python_minor(work->python),
                              work->self.recipe.packages.as_of, needs_all(work));
}

static struct repaired keep_repair(struct prepare_work *work, struct repaired repair)
{
    return (struct repaired){repair.kind, repair.kind ? stage_keep_text(work, repair.text) : NULL};
}

/* Looks up the evaluation's set of versions for the list, and copies it without the lost pins. */
static void bind_versions(struct prepare_work *work, const struct describe_list *list)
{
    const struct doc *doc = work->get_doc ? work->get_doc(work->arg) : NULL;
    const char *lost = stage_get_setup(work)->lost_pins;
    work->bound = (struct doc_set){0};
    if (!doc || !work->python)
        return;
    uint64_t name = stage_report(work)->set_list = name_list(work, list);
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
    work->bound.repair = keep_repair(work, set->repair);
    work->bound.is_aged = set->is_aged;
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

static void choose_list(struct prepare_work *work, enum list_kind kind)
{
    const struct describe_list *list = &work->self.describe.lists[kind];
    stage_release_env(work);
    work->self.installed = (struct doc_set){0};
    work->self.list = kind;
    free(work->self.requirements);
    work->self.requirements = mem_printf("%s: %s", list->source, list->why);
    report_project(work);
    bind_versions(work, list);
}

/* Applies the node's policy to a list, and adds the notes on that. */
static int read_list(struct prepare_work *work, enum list_kind kind, struct list_texts *out,
                     struct err *err)
{
    int rc = env_store_read(work->host->config.envs, &work->self.describe.lists[kind],
                            is_asked_strictly(work, kind), out, err);
    stage_report(work)->lacks_source = out->lacks_source && work->is_as_author;
    work->self.is_over_limit =
        rc && !list_is_optional(kind) && strcmp(err_name(err), "requirement-limit") == 0;
    if (rc == 0) {
        note_lines(work, MESSAGE_NONE, buf_str(&out->notes));
        note_lines(work, MESSAGE_CHANGED_REQUIREMENT, buf_str(&out->changes));
    }
    return rc;
}

/* Completes a request that has the lines of the chosen list, and starts it. */
static enum stage_result acquire(struct prepare_work *work, struct env_request request)
{
    const struct recipe_packages *packages = &work->self.recipe.packages;
    const struct describe_list *list = &work->self.describe.lists[work->self.list];
    owned_buf others = BUF_INIT;
    if (*request.requirements && setup_wants_wheels(&work->setups))
        put_other_pythons(work, &others);
    request.other_pythons = buf_str(&others);
    request.is_resolved = list->is_resolved;
    request.mirror = list->mirror;
    request.python = work->python;
    request.name = work->project;
    request.user = work->installs_as;
    request.needs_all |= needs_all(work);
    request.declared = list->declared;
    request.as_of = packages->as_of;
    bool is_wanted = work->self.list == find_wanted_list(work);
    if (is_wanted || work->self.list == LIST_FULL) /* There may be no step for pins after it. */
        request.versions = packages->versions;
    if (is_wanted)
        request.leave_out = packages->leave_out;
    if (work->bound.versions)
        request.versions = work->bound.versions;
    if (work->bound.versions && !retries_omissions(work))
        request.leave_out = work->bound.left_out ? work->bound.left_out : "";
    request.is_fresh = work->is_new && (list->is_given || !work->self.describe.is_locked);
    request.has_old_versions = !work->is_new;
    operation_acquire(&work->operation, work->host->config.envs, &request);
    if (env_must_wait(work->operation.ticket))
        stage_expect_build(work);
    return STAGE_PENDING;
}

static enum stage_result start(struct prepare_work *work)
{
    const struct describe_list *lists = work->self.describe.lists;
    owned_list_texts wanted = {0};
    struct err err = ERR_INIT;
    buf_fini(&work->self.compared);
    work->self.bases[0] = work->self.bases[1] = (struct doc_set){0};
    work->extended = (struct prepare_given){0};
    stage_report(work)->shortfall = 0;
    if (work->order.attempt == 0)
        write_job_file(work, "run.json", work->self.recipe.project_settings);
    else
        (void)stage_choose_python(work); /* The search has only versions of this node. */
    enum list_kind kind = find_wanted_list(work);
    choose_list(work, lists[kind].extends_given ? LIST_BASIC : kind);
    if (read_list(work, work->self.list, &wanted, &err))
        return fail(work, SETUP_REFUSED, err.text);
    return acquire(work, (struct env_request){.requirements = buf_str(&wanted.requirements),
                                              .constraints = buf_str(&wanted.constraints),
                                              .overrides = lists[work->self.list].overrides,
                                              /* A repair could drop a lock's hashes. */
                                              .needs_all = wanted.lacks_source});
}

static struct given_lists as_given_lists(const struct list_texts *texts,
                                         const struct describe_list *list)
{
    return (struct given_lists){buf_str(&texts->requirements), buf_str(&texts->constraints),
                                list->overrides};
}

/* A node that follows a set of versions sees no failed build, so the set has the notes. */
static const char *find_older(const struct prepare_work *work, const struct env *env)
{
    return work->bound.older ? work->bound.older : env->older;
}

/* Likewise, such a node leaves lines out without knowing why. */
static struct repaired find_repair(struct prepare_work *work, const struct env *env)
{
    return work->bound.left_out && !retries_omissions(work) ? work->bound.repair : env->repair;
}

static const char *keep_lines(struct prepare_work *work, const char *first, const char *more)
{
    owned_mem char *text = mem_printf("%s%s", first ? first : "", more);
    return arena_text(work->arena, text, strlen(text));
}

/* Records `env` as the base of the next installation, which has the list `kind`. Releases it. */
static void build_on(struct prepare_work *work, const struct env *env, const struct given_set *set,
                     enum list_kind kind)
{
    struct prepare_given *given = &work->extended;
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, find_older(work, env));
    work->self.bases[work->self.list != LIST_BASIC] = work->self.installed;
    if (!given->versions) {
        given->versions = keep_lines(work, NULL, set->versions);
        given->is_inherited = work->bound.versions && work->is_bound_inherited;
    }
    given->left_out = keep_lines(work, given->left_out, env->left_out);
    given->missing = keep_lines(work, given->missing, env->missing);
    choose_list(work, kind);
}

static enum stage_result acquire_joined(struct prepare_work *work, const struct given_join *joined)
{
    return acquire(work, (struct env_request){.requirements = buf_str(&joined->requirements),
                                              .constraints = buf_str(&joined->constraints),
                                              .overrides = buf_str(&joined->overrides),
                                              .fixed = buf_str(&joined->fixed),
                                              .preferred = buf_str(&joined->preferred)});
}

static struct given_uses find_uses(struct prepare_work *work, const struct env *env)
{
    const struct describe_list *list = &work->self.describe.lists[LIST_PINNED];
    return (struct given_uses){.graph = env_store_read_graph(work->host->config.envs, env),
                               .imports = list->imports,
                               .given_imports = list->given_imports,
                               .pins = work->extended.ignored};
}

/* Starts to install the student's pins that count, unless `env` has them. `lists` are those of
 * `env`. Students with equal bases and such pins share a set, whatever else they list. */
static enum stage_result pin(struct prepare_work *work, const struct env *env,
                             const struct given_set *set, const struct given_join *lists)
{
    owned_given_join pinned = {0};
    owned_buf versions = BUF_INIT;
    owned_buf counted = BUF_INIT;
    owned_buf held = BUF_INIT;
    packages_list_pins(env, &versions);
    const struct given_uses uses = find_uses(work, env);
    const struct given_base base = {lists, buf_str(&versions), env->missing};
    if (!given_pins_join(set, &base, &uses, &pinned, &counted, &held))
        return STAGE_DONE;
    work->extended.counted = keep_lines(work, NULL, buf_str(&counted));
    buf_printf(&versions, "%s%s%s", env->missing, buf_str(&held), buf_str(&counted));
    work->extended.pinned_list = versions_name_step(work->self.installed.list, buf_str(&versions));
    build_on(work, env, set, LIST_PINNED);
    return acquire_joined(work, &pinned);
}

/* After the instructor's list, or the student's packages beside it, have got `env`: starts the next
 * installation that changes anything. */
static enum stage_result extend(struct prepare_work *work, const struct env *env)
{
    const struct describe_list *lists = work->self.describe.lists;
    const char *lost = stage_get_setup(work)->lost_pins;
    bool is_first = work->self.list == LIST_BASIC;
    owned_list_texts given = {0};
    owned_list_texts student = {0};
    owned_given_join joined = {0};
    owned_buf versions = BUF_INIT;
    struct err err = ERR_INIT;
    if (is_first) {
        owned_buf needless = BUF_INIT;
        packages_list_pins(env, &versions);
        packages_list_needless(env, lists[LIST_FULL].supplies, &needless);
        work->extended.needless = keep_lines(work, NULL, buf_str(&needless));
    }
    bool is_refused =
        read_list(work, LIST_BASIC, &given, &err) || read_list(work, LIST_FULL, &student, &err);
    const struct given_set set = {.lists = as_given_lists(&given, &lists[LIST_BASIC]),
                                  .versions =
                                      is_first ? buf_str(&versions) : work->extended.versions,
                                  .missing = is_first ? env->missing : work->extended.missing,
                                  .needless = work->extended.needless,
                                  .lost = lost ? lost : ""};
    given_set_join(&set, as_given_lists(&student, &lists[LIST_FULL]), &joined);
    note_lines(work, MESSAGE_NONE, buf_str(&joined.notes));
    work->extended.ignored = keep_lines(work, NULL, buf_str(&joined.ignored));
    work->extended.added = keep_lines(work, NULL, buf_str(&joined.added));
    if (is_first && (is_refused || joined.adds)) {
        build_on(work, env, &set, LIST_FULL);
        return is_refused ? fail(work, SETUP_REFUSED, err.text) : acquire_joined(work, &joined);
    }
    if (find_wanted_list(work) != LIST_PINNED || joined.ignored.len == 0)
        return STAGE_DONE;
    if (is_first) { /* The student's other constraints would only split the class. */
        given_join_fini(&joined);
        joined = (struct given_join){0};
        given_set_join(&set, (struct given_lists){"", "", ""}, &joined);
    }
    return pin(work, env, &set, &joined);
}

static enum setup_failure classify(const struct env_failure *failure)
{
    if (strcmp(failure->reason, ENV_OTHER_PYTHON) == 0)
        return SETUP_LACKS_WHEELS;
    if (strcmp(failure->reason, ENV_NO_DATES) == 0)
        return SETUP_NO_DATES;
    return failure->blame == BLAME_CLUSTER ? SETUP_MESH_FAULT : SETUP_UNINSTALLED;
}

/* A package that is left out weighs more than a replaced version and an older wheel together. */
static size_t weigh_missing(const char *lines)
{
    size_t weight = 0;
    for (size_t len; *lines != '\0'; lines += len + (lines[len] == '\n')) {
        len = strcspn(lines, "\n");
        weight += memmem(lines, len, " # ", 3) ? 1 : 3;
    }
    return weight;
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
    return is_short ? weigh_missing(env->missing) + count_lines(env->older) : 0;
}

static enum stage_result report_env(struct prepare_work *work, const struct env *env)
{
    struct setup_report *report = stage_report(work);
    owned_buf pins = BUF_INIT;
    if (report->set_list) {
        const char *older = find_older(work, env);
        packages_list_pins(env, &pins);
        work->self.installed = (struct doc_set){
            .list = report->set_list,
            .versions = arena_text(work->arena, buf_str(&pins), pins.len),
            .left_out =
                *env->missing ? arena_text(work->arena, env->missing, DOC_LEFT_OUT_MAX) : NULL,
            .lost = work->bound.lost,
            .older = *older ? stage_keep_text(work, older) : NULL,
            .repair = keep_repair(work, find_repair(work, env)),
            .is_aged = env->is_aged};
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
    if ((env->is_aged || work->bound.is_aged) &&
        *work->self.describe.lists[work->self.list].requirements)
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
    if (env) {
        enum stage_result result = report_env(work, env);
        bool is_half_done = result == STAGE_DONE && work->self.list != find_wanted_list(work);
        return is_half_done ? extend(work, env) : result;
    }
    const char *pins = work->bound.versions ? work->bound.versions : work->extended.versions;
    bool is_inherited =
        work->bound.versions ? work->is_bound_inherited : work->extended.is_inherited;
    bool may_lack_pin =
        pins && !blame_is_transient(failure->reason) && !blame_has_index_error(failure->log);
    owned_mem char *pin = may_lack_pin ? blame_find_absent_pin(failure->log, pins) : NULL;
    if (pin && is_inherited)
        return fail(work, SETUP_LOST_PIN, pin);
    if (failure->compared && failure->blame == BLAME_PROJECT)
        buf_puts(&work->self.compared, failure->compared);
    enum stage_result result =
        fail(work, pin ? SETUP_MESH_FAULT : classify(failure), failure->message);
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

/* Says how `env` differs from the instructor's set, and from the student's pins. */
static void note_join(struct prepare_work *work, const struct env *env)
{
    const struct prepare_given *given = &work->extended;
    owned_buf versions = BUF_INIT;
    owned_buf notes = BUF_INIT;
    owned_buf on_pins = BUF_INIT;
    packages_list_pins(env, &versions);
    if (given->versions) {
        given_set_note_added(given->versions, given->added, buf_str(&versions), &notes);
        given_set_note_moves(given->versions, buf_str(&versions), &notes);
    }
    if (*given->ignored) {
        const struct given_uses uses = find_uses(work, env);
        given_pins_note_ignored(&uses, buf_str(&versions), given->counted ? given->counted : "",
                                env->missing, &on_pins);
    }
    note_lines(work, MESSAGE_NONE, buf_str(&notes));
    note_lines(work, MESSAGE_IGNORED_PINS, buf_str(&on_pins));
}

/* Returns the rows of a list that the node's policy has left out, in `out`. */
static void find_dropped(struct prepare_work *work, enum list_kind kind, struct list_texts *out)
{
    struct err err = ERR_INIT;
    if (env_store_read(work->host->config.envs, &work->self.describe.lists[kind], false, out, &err))
        out->dropped_count = 0;
}

/* A requirement on a folder, URL or index has been left out, but another line may have asked for
 * its name. Returns the row of a private package whose namesake is installed; or NULL. */
static const struct describe_row *note_namesakes(struct prepare_work *work, const struct env *env)
{
    owned_list_texts texts = {0};
    owned_buf installed = BUF_INIT;
    find_dropped(work, work->self.list, &texts);
    if (texts.dropped_count > 0)
        packages_list_pins(env, &installed);
    for (size_t i = 0; i < texts.dropped_count; i++) {
        const struct describe_row *row = texts.dropped[i];
        if (!*row->name || !requirements_have(buf_str(&installed), row->name))
            continue;
        if (row->kind == DESCRIBE_ROW_OFFER && !work->has_given_tests)
            return row;
        stage_note_as(work, MESSAGE_CHANGED_REQUIREMENT,
                      mem_printf("%s: the index's package %s takes the place of this requirement",
                                 row->place, row->name));
    }
    return NULL;
}

/* Records the changes to the project's own lists. Optional lists, and those above a linked folder,
 * are the choice of testmesh. */
static void judge_lists(struct prepare_work *work, const struct env *env)
{
    static const char *const remedies[] = {
        [REPAIR_LEFT_OUT] = "; if no test needs it, --fail-under 100 accepts the run",
        [REPAIR_INCOMPLETE] = "; to accept another version, name it with --with",
        [REPAIR_FAILED] = "; correct the list, or choose a version with --with"};
    const struct describe *project = &work->self.describe;
    enum list_kind declared = describe_find_list(project, LIST_FULL);
    owned_list_texts texts = {0};
    if (project->lists[LIST_OWN].requirements)
        return;
    struct repaired repair = find_repair(work, env);
    if (repair.kind)
        stage_repair(work, repair.kind, mem_printf("%s%s", repair.text, remedies[repair.kind]));
    if (work->self.list > declared)
        stage_repair(work, REPAIR_LEFT_OUT,
                     mem_printf("%s could not be installed%s", project->lists[declared].source,
                                remedies[REPAIR_LEFT_OUT]));
    find_dropped(work, declared, &texts);
    for (size_t i = 0; i < texts.dropped_count; i++) {
        const struct describe_row *row = texts.dropped[i];
        bool is_invalid = row->kind == DESCRIBE_ROW_SYNTAX;
        stage_repair(work, is_invalid ? REPAIR_FAILED : REPAIR_LEFT_OUT,
                     mem_printf("%s: left out: %s%s", row->place, row->words,
                                is_invalid ? "; correct the line" : remedies[REPAIR_LEFT_OUT]));
    }
}

static void note_unmet_python(struct prepare_work *work, const struct env *env, const char *unmet)
{
    char *note = mem_printf("the project asks for Python %s, which %s; %s is used", unmet,
                            work->self.python[0] ? "no node has" : "this node does not have",
                            env->python_version);
    stage_repair(work, REPAIR_INCOMPLETE,
                 mem_printf("%s; to accept that, use --python 3.%u", note,
                            doc_python_minor(env->python_version)));
    stage_note_as(work, MESSAGE_OTHER_PYTHON, note);
}

/* The code of the note withholds the mark (node/score/summary.c). */
static enum stage_result refuse_namesake(struct prepare_work *work, const struct describe_row *row)
{
    owned_mem char *why = mem_printf("%s: %s", row->place, row->words);
    stage_note_as(
        work, MESSAGE_UNSUPPORTED,
        mem_printf("another package needs %s, and would get its public namesake", row->name));
    return stage_fail_modules(work, BLAME_PROJECT, why);
}

/* A fallback may have changed the Python, so describe.py cannot write this note. */
static void note_untested_pythons(struct prepare_work *work, const struct env *env)
{
    owned_buf names = BUF_INIT;
    for (unsigned minor = 0; minor < 64; minor++)
        if ((work->self.describe.workflow_pythons >> minor & 1) &&
            minor != doc_python_minor(env->python_version))
            buf_printf(&names, "%s3.%u", names.len > 0 ? ", " : "", minor);
    if (names.len > 0)
        stage_note(work, mem_printf("these Pythons of the project's workflow were not tested: %s; "
                                    "--python chooses one",
                                    names.data));
}

static enum stage_result use_env(struct prepare_work *work)
{
    const char *unmet = work->self.recipe.python.unmet;
    assert(!work->self.env && work->held_env);
    const struct env *env = work->self.env = steal_ptr(&work->held_env);
    if (!env->hit && stage_count_builds(work))
        stage_warm(work, env); /* during the build */
    stage_name_python(work, env->python_version);
    note_untested_pythons(work, env);
    if (unmet)
        note_unmet_python(work, env, unmet);
    const struct prepare_given *given = &work->extended;
    owned_mem char *left_out =
        mem_printf("%s%s", given->versions ? given->left_out : "", env->left_out);
    owned_mem char *missing =
        mem_printf("%s%s", given->versions ? given->missing : "", env->missing);
    if (given->ignored)
        note_join(work, env);
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, left_out);
    const struct describe_row *replaced = note_namesakes(work, env);
    if (replaced)
        return refuse_namesake(work, replaced);
    judge_lists(work, env);
    note_lines(work, MESSAGE_CHANGED_REQUIREMENT, find_older(work, env));
    if (work->self.describe.lists[work->self.list].is_guessed)
        write_job_file(work, "given-set", given->versions); /* for own_plugins.py */
    write_job_file(work, "left-out", left_out);
    write_job_file(work, "omitted", missing);
    return work->req->options.is_mirror ? read_mirror_comparison(work) : STAGE_DONE;
}

const struct stage stage_installed = {.count = stage_once_for_tests, .start = use_env};
