/* project: from a bundle to a tree, an environment and a plan. */
#include "node/prepare/job_options.h"
#include "node/doc/doc_runs.h"
#include "node/doc/unordered.h"
#include "node/eval/divide.h"
#include "node/eval/internal.h"
#include "node/prepare/recipe_text.h"

#include "node/score/summary.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/child/tree.h"
#include "runner/env/packages.h"

#include <assert.h>
#include <event2/event.h>
#include <inttypes.h>
#include <string.h>
#include <sys/sysinfo.h>

#define POSTPONE_US 200000
#define BUSY_ONE_IN 4 /* processors: with more in use, a machine has no volunteers */

/* ---- the end of a chore ---------------------------------------------------------------------- */

static void keep_log(struct store *store, const struct buf *log, struct hash *out)
{
    if (log->len == 0)
        return;
    *out = hash_of(log->data, log->len);
    store_put_blob(store, log->data, log->len, STORE_EXT_SET_UP, NULL, NULL);
}

/* What went well is told by what is installed; the words of a step that failed, and did not matter,
 * stand below it as comments, so that the whole installs the same again. */
static void put_set_up(const struct prepared *prepared, struct buf *out)
{
    const char *log = buf_str(&prepared->setup_log);
    if (prepared->setup.outcome != OUTCOME_NONE || !prepared->env) {
        buf_puts(out, log);
        return;
    }
    packages_list(prepared->env, out);
    for (const char *line = log; *line;) {
        size_t len = strcspn(line, "\n");
        buf_puts(out, "# ");
        buf_append(out, line, len);
        buf_putc(out, '\n');
        line += len + (line[len] == '\n');
    }
}

static void count(struct executor_stats *stats, enum work_end end, enum blame blame,
                  uint64_t took_ms)
{
    if (end == WORK_CANCELLED)
        stats->projects_cancelled++;
    else if (end == WORK_UNPREPARED)
        stats->projects_failed[blame == BLAME_CLUSTER ? BLAME_CLUSTER : BLAME_PROJECT]++;
    else
        histogram_add(&stats->prepare, took_ms * 1000);
}

/* Adds the work and its time to `ending`. */
static void tell_ending(struct project *project, struct work_ending ending, const struct delta *delta)
{
    struct executor *self = project->owner;
    uint64_t took_ms = clock_mono_ms() - project->started_ms;
    ending.work = project->chore;
    ending.took_ms = took_ms < UINT32_MAX ? (uint32_t)took_ms + 1 : UINT32_MAX;
    project->is_preparing = false;
    count(&self->stats, ending.end, ending.blame, took_ms);
    project->is_telling = true;
    self->config.events->ended(self->config.arg, &ending, delta);
    project->is_telling = false;
    executor_settle(project);
}

static void tell_end(struct project *project, enum work_end end, enum blame blame,
                     const struct delta *delta)
{
    tell_ending(project, (struct work_ending){.end = end, .blame = blame}, delta);
}

static const struct doc_grading *grading_of(const struct project *project)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    return doc && doc->req ? doc->req->grading : NULL;
}

static int by_path(const void *a, const void *b)
{
    return strcmp(((const struct doc_module *)a)->path, ((const struct doc_module *)b)->path);
}

/* Keeps the modules that the request chose. */
static size_t choose_modules(const struct doc_options *options, struct doc_module *all,
                             size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_chosen = options->path_count == 0;
        const char *path = all[i].path; /* a module's hidden part is chosen with it */
        path += strncmp(path, DOC_HIDDEN_PREFIX, strlen(DOC_HIDDEN_PREFIX)) == 0 ? strlen(DOC_HIDDEN_PREFIX) : 0;
        for (size_t k = 0; k < options->path_count && !is_chosen; k++)
            is_chosen = path_is_in(path, options->paths[k]);
        if (is_chosen)
            all[kept++] = all[i];
    }
    return kept;
}

/* The modules of the plan; those of the instructor's replace the project's of the same path.
 * Returns an owned array that borrows its paths. */
static struct doc_module *list_modules(const struct project *project, const struct prepared *from,
                                       size_t *count)
{
    const struct prepared *own = from == project->prepared ? project->own : NULL;
    size_t own_count = own ? own->module_count : 0;
    struct doc_module *all = mem_new_array(from->module_count + own_count + 1, sizeof *all);
    *count = from->module_count;
    if (*count > 0)
        memcpy(all, from->modules, *count * sizeof *all);
    for (size_t i = 0; i < own_count; i++)
        if (!doc_is_given(grading_of(project),
                          doc_strip_second_run(grading_of(project), own->modules[i].path)))
            all[(*count)++] = own->modules[i];
    if (own_count > 0)
        qsort(all, *count, sizeof *all, by_path);
    const struct doc *doc = executor_doc(project->owner, project->eval);
    if (doc && doc->req)
        *count = choose_modules(&doc->req->options, all, *count);
    return all;
}

/* Appends the second runs to an owned array of modules. They borrow their paths from `paths`. */
static void add_second_runs(const struct doc_grading *grading, struct doc_module **modules,
                            size_t *count, struct opt_list *paths)
{
    size_t first_count = *count, capacity = *count;
    for (size_t i = 0; i < first_count; i++) {
        const struct doc_module first = (*modules)[i];
        if (!doc_has_second_run(grading, first.path))
            continue;
        owned_mem char *path = mem_printf(DOC_SECOND_RUN_PREFIX "%s", first.path);
        opt_list_add(paths, path);
        *modules = mem_grow(*modules, &capacity, *count + 1, sizeof **modules);
        (*modules)[(*count)++] = (struct doc_module){paths->items[paths->count - 1], first.bytes};
    }
}

/* Returns owned; NULL if the folder was not replaced, or its tests run all the same. */
static char *say_lost_tests(const struct project *project)
{
    const char *folder = project->prepared->lost_tests;
    return folder && !project->own
               ? mem_printf("its folder %s was replaced by the instructor's; own_tests = keep in "
                            "testmesh.ini keeps it",
                            folder)
               : NULL;
}

/* Returns an owned array that borrows its texts. `first` may be NULL. */
static const char **list_notes(const struct prepared *prepared, const char *first,
                               size_t module_count, size_t *count)
{
    const struct describe *describe = &prepared->describe;
    const char **all =
        mem_new_array(prepared->placed.count + describe->note_count + 4, sizeof *all);
    all[0] = first;
    *count = first != NULL;
    for (size_t i = 0; i < prepared->placed.count; i++)
        all[(*count)++] = prepared->placed.items[i];
    for (size_t i = 0; i < describe->note_count; i++)
        all[(*count)++] = describe->notes[i];
    if (module_count == 0 && prepared->module_count > 0)
        all[(*count)++] = "it has tests, but none in the files and folders that were chosen";
    if (*count > DOC_NOTES_MAX) { /* the last ones are from the later stages, and say more */
        memmove(&all[DOC_NOTES_MAX / 2], &all[*count - DOC_NOTES_MAX / 2], DOC_NOTES_MAX / 2 * sizeof *all);
        all[DOC_NOTES_MAX / 2] = "further notes are left out here: a project may have 64";
        *count = DOC_NOTES_MAX;
    }
    return all;
}

/* Returns the request if the project runs pytest; NULL for a stress test or after a deletion. */
static const struct doc_req *find_pytest_request(const struct project *project)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    return doc && doc->req && !doc->req->search ? doc->req : NULL;
}

/* Adds the error of the collection, and decides whether the suite runs in one process. */
static void add_collection(const struct project *project, const struct prepared *prepared,
                           struct doc_plan *plan)
{
    const struct doc_req *req = find_pytest_request(project);
    if (!req || plan->setup.outcome != OUTCOME_NONE)
        return;
    const struct doc_options *options = &req->options;
    const struct prepared *own = project->own ? project->own : prepared;
    bool is_asked = recipe_is_undivided(&own->recipe) || options->coverage == DOC_COVERAGE_REPORT;
    bool fits = job_options_fits_one_process(plan->modules, plan->module_count);
    plan->fault = own->fault;
    plan->is_undivided = fits && (is_asked || own->is_undivided);
    struct setting_value dist = prepared->recipe.settings[SETTING_DIST];
    bool has_workers =
        unordered_is_asked(options) || (own->is_divided && !doc_is_marked(req, plan->p));
    plan->is_divided = !plan->is_undivided &&
                       (!fits || (dist.origin != FROM_DEFAULT && dist.number != DIST_NO) ||
                        project_is_independent(project) || has_workers);
    if (fits || !(is_asked || own->is_undivided))
        return;
    plan->is_over_limit = true;
    plan->setup = (struct doc_setup){
        .outcome = OUTCOME_SETUP_FAILED,
        .blame = BLAME_PROJECT,
        .message = "the suite is too large for one process: the limit is 1000 test modules, "
                   "whose paths have 96 KiB in total"};
}

/* `plan` may borrow from `division` then. `notes` are the plan's, with room for one more. */
static void add_parts(const struct project *project, const struct prepared *prepared,
                      const char **notes, struct division *division, struct doc_plan *plan)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    if (!doc || !doc->req || doc->req->search)
        return;
    if (prepared->recipe.settings[SETTING_DIST].number != DIST_LOAD)
        return;
    const char *note = divide_plan(project->owner, doc, division, plan);
    if (note && plan->note_count < DOC_NOTES_MAX)
        notes[plan->note_count++] = note;
}

/* Sets the plan's `note_codes`. Returns the array that they borrow, owned. */
static const char **add_note_codes(const struct project *project, const struct describe *describe,
                                   struct doc_plan *plan)
{
    const struct doc_req *req = find_pytest_request(project);
    bool has_caveats = req && !doc_has_given_tests(req);
    const char **codes = mem_new_array(plan->note_count + 1, sizeof *codes);
    for (size_t i = 0; i < plan->note_count; i++) {
        codes[i] = "";
        for (size_t j = 0; j < describe->note_count; j++) {
            if (plan->notes[i] != describe->notes[j] || describe->note_messages[j] == MESSAGE_NONE ||
                (!has_caveats && message_is_caveat(describe->note_messages[j])))
                continue;
            codes[i] = message_code(describe->note_messages[j]);
            plan->note_codes = (struct doc_words){codes, plan->note_count};
        }
    }
    return codes;
}

/* Stores the recipe, if the preparation has got that far. `plan` borrows from `line` then. */
static void add_recipe(const struct project *project, const struct prepared *prepared,
                       struct buf *line, struct buf *unset, struct doc_plan *plan)
{
    const struct doc_req *req = find_pytest_request(project);
    owned_buf versions = BUF_INIT;
    owned_buf ini = BUF_INIT;
    if (!req || !plan->python || !plan->requirements)
        return;
    if (prepared->env)
        packages_list_pins(prepared->env, &versions);
    const struct describe_list *list = &prepared->describe.lists[prepared->list];
    const struct recipe_text text = {.recipe = &prepared->recipe,
                                     .source = describe_name_source(list),
                                     .project = &prepared->describe,
                                     .req = req,
                                     .plan = plan,
                                     .versions = buf_str(&versions)};
    recipe_put_line(&text, line);
    recipe_put_ini(&text, &ini, unset);
    plan->recipe.unset = unset->len > 0 ? buf_str(unset) : NULL;
    variables_mask(&project->secrets, &ini);
    plan->recipe.line = buf_str(line);
    keep_log(project->owner->config.store, &ini, &plan->recipe.ini);
}

/* The plan may borrow from `text` then. It must have its recipe. */
static void add_repair(const struct project *project, const struct prepared *prepared,
                       struct buf *text, struct doc_plan *plan)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    const struct doc_req *req = find_pytest_request(project);
    const struct doc_choices *choices = &plan->recipe.choices;
    const struct describe *describe = &prepared->describe;
    struct doc_project source;
    if (!req || doc_has_given_tests(req))
        return;
    doc_project(doc, project->p, &source);
    if (choices->as_of && choices->todays_error) {
        buf_printf(text, "the tests need the packages of %s, because with today's: %.400s; "
                   "to ask for that date, use --as-of %s", choices->as_of, choices->todays_error,
                   choices->as_of);
        plan->repair = (struct repaired){REPAIR_FAILED, buf_str(text)};
    } else if (describe->repair) {
        plan->repair = (struct repaired){describe->repair, describe->repair_text};
    } else if (source.lacks.submodule) {
        plan->repair = (struct repaired){
            REPAIR_LEFT_OUT, "a submodule is missing; upload a clone with its submodules"};
    }
}

static const char *find_lack_of_tools(const struct project *project)
{
    const char *of_own = project->own ? project->own->lacks_tools : NULL;
    return of_own ? of_own : project->prepared->lacks_tools;
}

void project_find_basis(const struct project *project, struct versions_basis *out)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    const struct prepared *halves[] = {project->prepared, project->own};
    size_t count = !doc ? 0 : project->own ? 2 : 1;
    *out = (struct versions_basis){0};
    for (size_t i = 0; i < count; i++) {
        struct doc_set outcomes[] = {halves[i]->installed, halves[i]->bases[0],
                                     halves[i]->bases[1]};
        for (size_t k = 0; k < countof(outcomes); k++) {
            outcomes[k].chosen_ms = clock_wall_ms();
            if (outcomes[k].versions)
                versions_add(out, doc, outcomes[k]);
        }
    }
    for (size_t i = 0; i < count; i++)
        prepare_add_failed_lists(halves[i], doc, out);
}

/* `prepared`: the one that failed, else the project's first. */
static void tell_plan(struct project *project, const struct prepared *prepared, enum work_end end,
                      enum blame blame)
{
    struct executor *self = project->owner;
    size_t module_count, note_count;
    owned_mem struct doc_module *modules = list_modules(project, prepared, &module_count);
    __attribute__((cleanup(opt_list_fini))) struct opt_list second_paths = {0};
    add_second_runs(grading_of(project), &modules, &module_count, &second_paths);
    owned_mem char *lost_tests = say_lost_tests(project);
    owned_mem const char **notes = list_notes(prepared, lost_tests, module_count, &note_count);
    struct doc_plan plan = {.p = project->p,
                            .ballot = project->chore.ballot,
                            .tree = project->tree,
                            .requirements = prepared->requirements,
                            .notes = notes,
                            .note_count = note_count,
                            .setup = prepared->setup,
                            .python = prepared->python[0] ? prepared->python : NULL,
                            .services = prepared->services,
                            .replacing = doc_words_of(&project->prepared->replacing),
                            .replaced = doc_words_of(&project->prepared->replaced),
                            .copies = doc_words_of(&project->prepared->copies),
                            .unchanged = doc_words_of(&project->prepared->unchanged),
                            .misplaced = project->prepared->misplaced,
                            .remedy = project->prepared->remedy,
                            .is_over_limit = prepared->is_over_limit && prepared->setup.message,
                            .recipe = {.choices = prepare_choices(prepared),
                                       .is_built = prepare_is_built(prepared),
                                       .migration = prepared->migration,
                                       .compared = prepared->compared.data},
                            .lacks_tools = find_lack_of_tools(project),
                            .modules = modules,
                            .module_count = module_count};
    if (find_pytest_request(project)) {
        plan.recipe.list = list_number(prepared->list);
        plan.recipe.is_locked = prepared->describe.is_locked;
        plan.recipe.is_date_open = prepare_is_date_open(prepared);
    }
    add_collection(project, prepared, &plan);
    owned_buf repair = BUF_INIT;
    add_repair(project, prepared, &repair, &plan);
    __attribute__((cleanup(divide_fini))) struct division division = {0};
    add_parts(project, prepared, notes, &division, &plan);
    struct versions_basis basis = {0};
    struct delta delta = {.id = project->eval, .plans = &plan, .plan_count = 1};
    if (blame != BLAME_CLUSTER)
        project_find_basis(project, &basis);
    if (!basis.lacks_room) {
        plan.uses = basis.uses;
        plan.use_count = basis.use_count;
        delta.sets = (struct doc_sets){basis.proposed, basis.proposed_count};
    } else if (plan.note_count < DOC_NOTES_MAX) {
        notes[plan.note_count++] = "the versions of its packages may differ between nodes: an "
                                   "evaluation fixes at most 1 MiB of them, and 64 KiB for a list";
    }
    if (plan.python && prepared->env && *prepared->env->missing)
        plan.left_out = prepared->env->missing;
    if (prepared->env && hash_from_hex(&plan.env, prepared->env->key))
        plan.env = (struct hash){0};
    if (plan.setup.outcome != OUTCOME_NONE)
        plan.setup.addr = self->config.address;
    owned_buf recipe = BUF_INIT;
    owned_buf unset = BUF_INIT;
    add_recipe(project, prepared, &recipe, &unset, &plan);
    owned_mem const char **codes = add_note_codes(project, &prepared->describe, &plan);
    owned_buf log = BUF_INIT;
    put_set_up(prepared, &log);
    keep_log(self->config.store, &log, &plan.setup.log);
    tell_end(project, end, blame, &delta);
}

static bool has_plan(const struct project *project)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    return doc && doc_plan(doc, project->p);
}

/* Says whether the evaluation has chosen other versions meanwhile. The leader repeats a cancelled
 * chore, which then knows them. */
static bool cancel_if_outdated(struct project *project)
{
    struct versions_basis basis;
    project_find_basis(project, &basis);
    if (basis.is_outdated)
        tell_end(project, WORK_CANCELLED, BLAME_CLUSTER, NULL);
    return basis.is_outdated;
}

/* Says whether the project has a plan that this preparation need not replace. A copied plan may
 * have versions that the index has lost. */
static bool has_lasting_plan(const struct project *project)
{
    const struct doc *doc = executor_doc(project->owner, project->eval);
    struct versions_basis basis;
    project_find_basis(project, &basis);
    return has_plan(project) && !versions_replace(&basis, doc_plan(doc, project->p));
}

/* A failure by the project's fault is its plan; one by the cluster's is for the owner to judge:
 * another node may do better. Where there is a plan, somebody has done better, and it is no fault
 * of the project. */
static void tell_failure(struct project *project, const struct prepared *prepared)
{
    const struct doc_setup *setup = &prepared->setup;
    if (setup->outcome == OUTCOME_CANCELLED)
        tell_end(project, WORK_CANCELLED, BLAME_CLUSTER, NULL);
    else if (setup->blame == BLAME_CLUSTER || has_plan(project))
        tell_plan(project, prepared, WORK_UNPREPARED, BLAME_CLUSTER);
    else
        tell_plan(project, prepared, WORK_UNPREPARED, BLAME_PROJECT);
}

/* ---- its two halves -------------------------------------------------------------------------- */

static void on_self_check(void *arg, bool is_sound)
{
    struct project *project = arg;
    prepare_done_fn *next = project->after_check;
    project->after_check = NULL;
    if (prepare_cannot_start(project->busy))
        project->busy->setup = (struct doc_setup){
            .outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_CLUSTER, .message = PREPARE_NO_START};
    if (project->is_cancelled || !is_sound)
        tell_end(project, project->is_cancelled ? WORK_CANCELLED : WORK_LOST, BLAME_CLUSTER, NULL);
    else
        next(project, project->busy);
}

/* Calls `next` for the half that has ended; after a self-check, if anything in it has failed. */
static void end_half(struct project *project, struct prepared *prepared, prepare_done_fn *next)
{
    enum outcome outcome = prepared->setup.outcome;
    bool wants_run = prepared->may_be_node_fault;
    assert(prepared == project->busy);
    prepared->may_be_node_fault = false;
    if (outcome == OUTCOME_CANCELLED || (outcome == OUTCOME_NONE && !wants_run)) {
        next(project, prepared);
        return;
    }
    project->after_check = next;
    self_check_request(project->owner->check, prepared, wants_run, on_self_check, project);
}

static prepare_done_fn take_environment, take_modules;

static void on_environment(void *arg, struct prepared *half) { end_half(arg, half, take_environment); }

static void on_modules(void *arg, struct prepared *half) { end_half(arg, half, take_modules); }

static void take_modules(void *arg, struct prepared *prepared)
{
    struct project *project = arg;
    if (prepared->setup.blame != BLAME_CLUSTER && cancel_if_outdated(project))
        return;
    if (prepared->setup.outcome != OUTCOME_NONE) {
        tell_failure(project, prepared);
        return;
    }
    if (project->own && prepared != project->own) {
        project->busy = project->own;
        prepare_modules(project->own, project->slot, on_modules, project);
        return;
    }
    project->has_modules = true;
    if (has_lasting_plan(project))
        tell_end(project, WORK_DONE, BLAME_NONE, NULL);
    else
        tell_plan(project, project->prepared, WORK_DONE, BLAME_NONE);
}

static void start(struct project *project, const struct doc *doc, bool is_own);

/* Before a project does without a package that this node could not find or build, another node is
 * to try. Returns whether the chore has ended for that. */
static bool pass_on_if_short(struct project *project, const struct prepared *prepared)
{
    const struct work *chore = &project->chore;
    uint8_t shortfall = prepare_count_shortfall(prepared);
    bool may_pass = chore->turn == WORK_FIRST || (chore->turn == WORK_SECOND && chore->shortfall > 0);
    if (!may_pass || shortfall <= chore->shortfall || has_plan(project) ||
        prepared->setup.outcome == OUTCOME_CANCELLED)
        return false;
    log_info("chore_passed_on", "eval=%" PRIu64 " project=%u", project->eval, project->p);
    struct work_ending ending = {.end = WORK_CANCELLED, .is_passed_on = true, .shortfall = shortfall};
    tell_ending(project, ending, NULL);
    return true;
}

static void take_environment(void *arg, struct prepared *prepared)
{
    struct project *project = arg;
    struct executor *self = project->owner;
    const struct doc_grading *grading = grading_of(project);
    if (prepared->setup.blame != BLAME_CLUSTER &&
        (cancel_if_outdated(project) || pass_on_if_short(project, prepared)))
        return;
    if (prepared->setup.outcome != OUTCOME_NONE)
        tell_failure(project, prepared);
    else if (grading && grading->module_count > 0 && grading->counts_own && !project->own)
        start(project, executor_doc(self, project->eval), true);
    else
        self->config.events->wants_slot(self->config.arg, &project->chore);
}

void executor_give_slot(struct executor *self, const struct work *work, unsigned slot)
{
    if (work->m != WORK_CHORE) {
        slot_run_resume(self, work, slot);
        return;
    }
    struct project *project = executor_project(self, work->eval, work->p);
    if (!project || !project->is_preparing || project->is_cancelled ||
        !work_is_same(&project->chore, work))
        return;
    project->busy = project->prepared;
    project->slot = slot;
    prepare_modules(project->prepared, slot, on_modules, project);
}

struct prepared *project_prepared(const struct project *project, bool is_given)
{
    return project->own && !is_given ? project->own : project->prepared;
}

bool project_is_independent(const struct project *project)
{
    return project->prepared->recipe.settings[SETTING_INDEPENDENT].number;
}

static void on_postponed(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    tell_end(arg, WORK_CANCELLED, BLAME_CLUSTER, NULL);
}

static void pause_before(struct project *project, event_callback_fn next)
{
    assert(!project->postponed);
    project->postponed = evtimer_new(project->owner->config.base, next, project);
    event_add(project->postponed, &(struct timeval){.tv_usec = POSTPONE_US});
}

void project_postpone(struct project *project)
{
    project->is_cancelled = true;
    pause_before(project, on_postponed);
}

void project_cancel(struct project *project)
{
    project->is_cancelled = true;
    if (project->busy && !project->after_check)
        prepare_cancel(project->busy);
}

static void on_activity(void *arg, const struct work_activity *activity)
{
    const struct project *project = arg;
    const struct executor_config *config = &project->owner->config;
    if (config->events->activity)
        config->events->activity(config->arg, &project->chore, activity);
}

static const struct doc *get_doc(void *arg)
{
    const struct project *project = arg;
    return executor_doc(project->owner, project->eval);
}

/* Its own tests run in the tree without what was sent along. */
static void start(struct project *project, const struct doc *doc, bool is_own)
{
    struct executor *self = project->owner;
    const struct doc_grading *grading = doc->req->grading;
    struct doc_project source;
    doc_project(doc, project->p, &source);
    bool has_overlay = !is_own && doc_hash_is_set(&doc->req->overlay);
    struct prepared **to = is_own ? &project->own : &project->prepared;
    owned_mem char *identity = summary_identity(doc, project->p);
    owned_mem char *owner = mem_printf("%" PRIu64 " %s", doc->req->user.id, identity);
    *to = prepare_start(
        self->config.prepare,
        &(struct prepare_spec){.group = project->eval,
                               .owner = owner,
                               .project = source.name,
                               .bundle_path = project->bundle_path,
                               .bundle = source.bundle,
                               .base_path = project->base_path,
                               .base = project->base,
                               .tree = source.tree,
                               .committed_s = source.committed_s,
                               .tags = source.tags,
                               .overlay_path = has_overlay ? project->overlay_path : NULL,
                               .overlay = doc->req->overlay,
                               .req = doc->req,
                               .plan = doc_plan(doc, project->p),
                               .is_of_plan = !is_own,
                               .kept = source.kept ? &doc->req->kept[source.kept - 1] : NULL,
                               .secrets = &project->secrets,
                               .on_activity = on_activity,
                               .get_doc = get_doc,
                               .search = doc->req->search,
                               .given = has_overlay && grading ? grading->modules : NULL,
                               .given_count = has_overlay && grading ? grading->module_count : 0},
        on_environment, project);
    project->busy = *to;
}

/* ---- its bundles ----------------------------------------------------------------------------- */

static blob_check_fn on_checked;

static void check(struct project *project, const struct hash *bundle, enum blob_access access)
{
    project->check = blob_check_start(project->owner->config.store, bundle, STORE_EXT_BUNDLE,
                                      access, on_checked, project);
}

/* The project may have been deleted, or cloned at another commit, during a check. */
static bool is_current(const struct project *project, const struct doc *doc)
{
    struct doc_project source;
    if (!doc || !doc->req || project->p >= doc->req->project_count)
        return false;
    doc_project(doc, project->p, &source);
    return memcmp(&source.tree, &project->tree, sizeof source.tree) == 0;
}

/* After a quarantine the chore goes back to its leader. The next attempt fetches the bundle. */
static void on_checked(void *arg, struct blob_checked *result)
{
    struct project *project = arg;
    const struct doc *doc = executor_doc(project->owner, project->eval);
    bool is_quarantined =
        !result->path && project->had_bundles && result->err.code != ERR_UNAVAILABLE;
    project->check = NULL;
    if (is_quarantined || project->is_cancelled || !is_current(project, doc)) {
        tell_end(project, WORK_CANCELLED, BLAME_CLUSTER, NULL);
        return;
    }
    if (!result->path) {
        log_warn("bundle_not_fetched", "%s", result->err.text);
        tell_end(project, WORK_UNPREPARED, BLAME_CLUSTER, NULL);
        return;
    }
    bool has_base = doc_hash_is_set(&project->base.bundle);
    char **path = !project->bundle_path             ? &project->bundle_path
                  : has_base && !project->base_path ? &project->base_path
                                                    : &project->overlay_path;
    *path = mem_strdup(result->path);
    if (has_base && !project->base_path)
        check(project, &project->base.bundle, BLOB_BASE);
    else if (!project->overlay_path && doc_hash_is_set(&doc->req->overlay))
        check(project, &doc->req->overlay, BLOB_INSPECT);
    else
        start(project, doc, false);
}

static void check_bundles(struct project *project, const struct doc *doc)
{
    const struct store *store = project->owner->config.store;
    const struct hash *overlay = &doc->req->overlay;
    struct doc_project source;
    assert(!project->check && !project->bundle_path);
    doc_project(doc, project->p, &source);
    project->base = source.base;
    const struct hash *base = &source.base.bundle;
    project->had_bundles =
        store_has_blob(store, &source.bundle, STORE_EXT_BUNDLE) &&
        (!doc_hash_is_set(base) || store_has_blob(store, base, STORE_EXT_BUNDLE)) &&
        (!doc_hash_is_set(overlay) || store_has_blob(store, overlay, STORE_EXT_BUNDLE));
    check(project, &source.bundle, BLOB_INSPECT);
}

/* On a machine that it shares with the first node, a volunteer would slow down a set-up that
 * computes. So it begins only if the processors have been mostly idle during its pause. */
static void on_machine_watched(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct project *project = arg;
    const struct doc *doc = executor_doc(project->owner, project->eval);
    uint64_t now_ms = clock_mono_ms();
    uint64_t capacity_ms = (now_ms - project->started_ms) * (uint64_t)get_nprocs();
    bool is_busy = tree_machine_ms(now_ms) > project->machine_ms + capacity_ms / BUSY_ONE_IN;
    event_free(steal_ptr(&project->postponed));
    if (is_busy || project->is_cancelled || !is_current(project, doc))
        tell_end(project, WORK_CANCELLED, BLAME_CLUSTER, NULL);
    else
        check_bundles(project, doc);
}

void project_prepare(struct project *project, const struct doc *doc)
{
    if (project->prepared) { /* ready from an earlier chore */
        executor_want_slot(project->owner, &project->chore);
    } else if (project->chore.turn == WORK_VOLUNTEER) {
        project->machine_ms = tree_machine_ms(project->started_ms);
        pause_before(project, on_machine_watched);
    } else {
        check_bundles(project, doc);
    }
}
