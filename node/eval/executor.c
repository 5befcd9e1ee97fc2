#include "node/eval/divide.h"
#include "node/eval/internal.h"

#include "loadbalance/placement.h"
#include "node/doc/doc_copy.h"
#include "node/score/lineage.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ENV_WAIT_MS 5000 /* for a leader that has to fetch its secret from a replica */

/* Without history: what a module of so many bytes may take. The order depends on it, how many share
 * a session, and whether other nodes get the project ready to help: a guess that is too low would
 * leave a new project to its first node. */
struct project *executor_project(const struct executor *self, uint64_t eval, uint32_t p)
{
    for (struct project *project = self->projects; project; project = project->next)
        if (project->eval == eval && project->p == p && !project->is_dropped)
            return project;
    return NULL;
}

const struct doc *executor_doc(const struct executor *self, uint64_t eval)
{
    return store_find(self->config.store, eval, NULL);
}

/* ---- what is known at once ------------------------------------------------------------------- */

static void keep_news(struct executor *self, const struct news *news)
{
    struct news **at = &self->news;
    while (*at)
        at = &(*at)->next;
    *at = mem_dup(news, sizeof *news);
    event_active(self->tell_news, 0, 0);
}

void executor_fail(struct executor *self, const struct work *work, enum work_end end)
{
    keep_news(self, &(struct news){.work = *work, .end = end});
}

void executor_want_slot(struct executor *self, const struct work *work)
{
    keep_news(self, &(struct news){.work = *work, .wants_slot = true});
}

static void on_tell_news(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct executor *self = arg;
    const struct executor_events *events = self->config.events;
    while (self->news) {
        owned_mem struct news *news = self->news;
        self->news = news->next;
        if (news->wants_slot)
            events->wants_slot(self->config.arg, &news->work);
        else
            events->ended(
                self->config.arg,
                &(struct work_ending){.work = news->work, .end = news->end, .blame = BLAME_CLUSTER},
                NULL);
    }
}

/* ---- secret variables ------------------------------------------------------------------------ */

static struct kept_env **env_place(struct executor *self, uint64_t eval)
{
    struct kept_env **at = &self->envs;
    while (*at && (*at)->eval != eval)
        at = &(*at)->next;
    return at;
}

static void forget_env(struct kept_env **at)
{
    owned_mem struct kept_env *kept = *at;
    if (!kept)
        return;
    *at = kept->next;
    variables_fini(&kept->values);
}

/* A new entry awaits its values. */
static struct kept_env *env_of(struct executor *self, uint64_t eval)
{
    struct kept_env **at = env_place(self, eval);
    if (!*at) {
        *at = mem_new(sizeof **at);
        (*at)->eval = eval;
        (*at)->awaited_until_ms = clock_mono_ms() + ENV_WAIT_MS;
    }
    return *at;
}

void executor_keep_env(struct executor *self, uint64_t eval, const struct variables *values)
{
    struct kept_env *env = env_of(self, eval);
    if (env->awaited_until_ms)
        (void)variables_copy(&env->values, values->bytes, values->len);
    env->awaited_until_ms = 0;
}

/* The document may be on its way here. */
void executor_sweep_env(struct executor *self)
{
    for (struct kept_env **at = &self->envs; *at;) {
        const struct doc *doc = executor_doc(self, (*at)->eval);
        if (doc ? doc->cancel || doc_is_final(doc) : (*at)->sweeps++ > 0)
            forget_env(at);
        else
            at = &(*at)->next;
    }
}

/* ---- projects -------------------------------------------------------------------------------- */

static void project_free(struct project *project)
{
    struct project **at = &project->owner->projects;
    while (*at != project)
        at = &(*at)->next;
    *at = project->next;
    if (project->postponed)
        event_free(project->postponed);
    blob_check_cancel(project->check);
    free(project->bundle_path);
    free(project->base_path);
    free(project->overlay_path);
    prepare_free(project->own);
    prepare_free(project->prepared);
    variables_fini(&project->secrets);
    buf_fini(&project->early);
    free(project);
}

void executor_settle(struct project *project)
{
    if (project->is_dropped && !project->is_preparing && !project->is_telling &&
        project->attempts == 0 && project->slot_runs == 0)
        project_free(project);
}

static void drop(struct project *project)
{
    project->is_dropped = true;
    if (project->is_preparing)
        project_cancel(project);
    executor_settle(project);
}

void executor_drop(struct executor *self, uint64_t eval)
{
    forget_env(env_place(self, eval));
    for (struct project *project = self->projects, *next; project; project = next) {
        next = project->next;
        if (project->eval == eval && !project->is_dropped)
            drop(project);
    }
}

/* ---- work ------------------------------------------------------------------------------------ */

/* The tree that the project has now: none while its repository is not cloned. */
static bool find_tree(const struct executor *self, const struct work *work, struct hash *out)
{
    const struct doc *doc = executor_doc(self, work->eval);
    struct doc_project source;
    if (!doc || !doc->req || work->p >= doc->req->project_count)
        return false;
    doc_project(doc, work->p, &source);
    *out = source.tree;
    return doc_hash_is_set(&source.bundle);
}

static bool is_of(const struct project *project, const struct hash *tree)
{
    return memcmp(&project->tree, tree, sizeof *tree) == 0;
}

/* Says whether it was prepared as its plan says, from sound files. Another leader's plan may have
 * replaced ours. */
static bool is_as_planned(const struct project *project)
{
    const struct doc_plan *plan = doc_plan(executor_doc(project->owner, project->eval), project->p);
    struct versions_basis basis;
    if (!project->has_modules)
        return false;
    project_find_basis(project, &basis);
    return !basis.is_outdated && !prepare_is_damaged(project->prepared) &&
           !(project->own && prepare_is_damaged(project->own)) &&
           (!plan || (prepare_fits_plan(project->prepared, plan) && versions_fit(&basis, plan)));
}

void executor_prepare(struct executor *self, const struct work *work)
{
    struct project *project = executor_project(self, work->eval, work->p);
    struct hash tree;
    if (executor_is_sick(self)) {
        executor_fail(self, work, WORK_CANCELLED);
        return;
    }
    bool is_known = find_tree(self, work, &tree);
    bool is_same = is_known && project && is_of(project, &tree);
    bool needs_env = is_known && executor_doc(self, work->eval)->req->env.count > 0;
    const struct kept_env *env = needs_env ? env_of(self, work->eval) : NULL;
    bool lacks_env = env && env->awaited_until_ms;
    if (!is_known || (lacks_env && clock_mono_ms() >= env->awaited_until_ms) ||
        (is_same && project->is_preparing)) {
        executor_fail(self, work, WORK_UNPREPARED);
        return;
    }
    /* A chore that failed before, or that was of another commit. */
    if (project && (!is_same || project->is_cancelled || !is_as_planned(project))) {
        drop(project);
        project = NULL;
    }
    if (!project) {
        project = mem_new(sizeof *project);
        *project = (struct project){.owner = self, .eval = work->eval, .p = work->p, .tree = tree};
        if (env && !lacks_env)
            (void)variables_copy(&project->secrets, env->values.bytes, env->values.len);
        project->next = self->projects;
        self->projects = project;
    }
    project->chore = *work;
    project->started_ms = clock_mono_ms();
    project->is_preparing = true;
    if (lacks_env)
        project_postpone(project);
    else
        project_prepare(project, executor_doc(self, work->eval));
}

void executor_start(struct executor *self, const struct work *work, unsigned slot)
{
    struct project *project = executor_project(self, work->eval, work->p);
    struct hash tree;
    if (project && find_tree(self, work, &tree) && is_of(project, &tree) && is_as_planned(project))
        attempt_start(project, work, slot);
    else
        executor_fail(self, work, WORK_REFUSED);
}

void executor_stop(struct executor *self, const struct work *work)
{
    struct project *project = executor_project(self, work->eval, work->p);
    if (work->m != WORK_CHORE)
        slot_run_stop(self, work);
    else if (project && project->is_preparing && work_is_same(&project->chore, work))
        project_cancel(project);
}

#define KIN_NAME_BYTES 32

static void name_kin(uint64_t kin, char name[static KIN_NAME_BYTES])
{
    snprintf(name, KIN_NAME_BYTES, "/tests/%016" PRIx64, kin);
}

uint32_t executor_known_ms(const struct executor *self, const struct doc *doc, uint32_t p,
                           const char *path)
{
    owned_mem char *lineage = lineage_of(doc, p);
    uint32_t known = store_duration_get(self->config.store, lineage, path);
    uint64_t kin = known ? 0 : lineage_kin(doc, p, path);
    if (kin == 0)
        return known;
    char name[KIN_NAME_BYTES];
    name_kin(kin, name);
    return store_duration_get(self->config.store, name, path);
}

/* These keys are remembered like the paths of modules, none of which begins with a slash. */
#define KNOWN_KEY "/known"

static char *make_selection_key(const struct doc *doc, const char *what)
{
    return mem_printf("/%s/%016" PRIx64, what, lineage_selection(&doc->req->options));
}

struct lineage_memory executor_recall(void *self, const struct doc *doc, uint32_t p)
{
    owned_mem char *slots_key = make_selection_key(doc, "slots");
    owned_mem char *tests_key = make_selection_key(doc, "length");
    return (struct lineage_memory){.is_known = executor_known_ms(self, doc, p, KNOWN_KEY) > 0,
                                   .start_ms = executor_known_ms(self, doc, p, EXECUTOR_START),
                                   .slots = executor_known_ms(self, doc, p, slots_key),
                                   .tests_ms = executor_known_ms(self, doc, p, tests_key)};
}

void executor_remember(struct executor *self, const struct doc *doc, uint32_t p, const char *path,
                       uint32_t ms)
{
    owned_mem char *lineage = lineage_of(doc, p);
    store_duration_put(self->config.store, lineage, path, ms);
    uint64_t kin = lineage_kin(doc, p, path);
    if (kin == 0)
        return;
    char name[KIN_NAME_BYTES];
    name_kin(kin, name);
    store_duration_put(self->config.store, name, path, ms);
}

uint32_t executor_estimate(void *arg, const struct doc *doc, uint32_t p, uint32_t m,
                           bool *is_measured)
{
    const struct executor *self = arg;
    *is_measured = false;
    if (doc->req->search)
        return batch_estimate(doc, m);
    return divide_estimate_ms(self, doc, doc_plan(doc, p), m, is_measured);
}

#define LONG_MS 3000 /* a shorter estimate may be a guess, and changes no time limit */

void executor_expect(struct executor *self, const struct work *work, uint32_t estimate_ms)
{
    const struct doc *doc = executor_doc(self, work->eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, work->p) : NULL;
    if (!plan || work->m >= plan->module_count || doc->req->search || estimate_ms < LONG_MS ||
        slices_are_part(doc_slices(plan, work->m)))
        return;
    const char *path = plan->modules[work->m].path;
    if (executor_known_ms(self, doc, work->p, path) == 0)
        executor_remember(self, doc, work->p, path, estimate_ms);
}

/* Returns NULL if the record belongs to a plan that does not count. */
static const struct doc_plan *find_plan(const struct doc *doc, const struct doc_rec *rec)
{
    const struct doc_plan *plan = doc_plan(doc, rec->p);
    return plan && plan->hash == rec->plan && rec->m < plan->module_count ? plan : NULL;
}

void executor_learn(struct executor *self, const struct delta *delta)
{
    const struct doc *doc = delta->res_count ? executor_doc(self, delta->id) : NULL;
    for (size_t i = 0; doc && doc->req && !doc->req->search && i < delta->res_count; i++) {
        const struct doc_rec *rec = &delta->res[i];
        const struct doc_plan *plan = find_plan(doc, rec);
        if (plan)
            divide_learn(self, doc, plan, rec);
    }
}

/* If all modules of a project have run, remembers how long its tests take, and how many slots it is
 * worth when it is alone. The store averages, so a cap lets a suite count as short again soon. */
static void learn_length(struct executor *self, const struct doc *doc, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    uint64_t total_ms = 0, longest_ms = 0, tests_ms = 0;
    if (doc_is_marked(doc->req, p) || !plan || plan->module_count == 0)
        return;
    for (uint32_t m = 0; m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_counted(doc, p, m);
        if (!rec || !rec->real)
            return;
        total_ms += rec->ms;
        longest_ms = u64_max(longest_ms, rec->ms);
        tests_ms += rec->length.own_ms;
    }
    owned_mem char *tests_key = make_selection_key(doc, "length");
    executor_remember(self, doc, p, tests_key, (uint32_t)u64_min(tests_ms, 2 * REPEATS_WHOLE_MS));
    bool is_one_session = plan->is_undivided || (!plan->is_divided && tests_ms < REPEATS_WHOLE_MS);
    owned_mem char *key = make_selection_key(doc, "slots");
    uint32_t slots = placement_count_slots(total_ms, is_one_session ? total_ms : longest_ms);
    if (doc->req->project_count == 1 && slots != u64_max(executor_known_ms(self, doc, p, key), 1))
        executor_remember(self, doc, p, key, slots);
}

void executor_learn_final(struct executor *self, uint64_t eval)
{
    const struct doc *doc = executor_doc(self, eval);
    if (!doc || !doc->req || doc->req->search || !doc->seal)
        return;
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        learn_length(self, doc, p);
        if (doc_plan(doc, p) && executor_known_ms(self, doc, p, KNOWN_KEY) == 0)
            executor_remember(self, doc, p, KNOWN_KEY, 1);
    }
    for (size_t i = 0; i < doc->seal->vec_count; i++) {
        const struct doc_rec *rec = &doc->seal->vec[i];
        const struct doc_plan *plan = find_plan(doc, rec);
        if (plan && executor_known_ms(self, doc, rec->p, plan->modules[rec->m].path) == 0)
            divide_learn(self, doc, plan, rec);
    }
}

const struct executor_stats *executor_stats(const struct executor *self) { return &self->stats; }

/* ---- life ------------------------------------------------------------------------------------ */

/* A sick node has no slot to give to a preparation, and the results of its modules do not count. */
static void on_health(void *arg, bool is_sound)
{
    struct executor *self = arg;
    if (self->config.events->health)
        self->config.events->health(self->config.arg, is_sound);
    if (is_sound)
        return;
    for (struct project *project = self->projects; project; project = project->next)
        if (project->is_preparing)
            project_cancel(project);
    slot_run_stop_all(self);
}

bool executor_is_sick(const struct executor *self) { return self_check_is_sick(self->check); }

struct executor *executor_new(const struct executor_config *config)
{
    struct executor *self = mem_new(sizeof *self);
    self->config = *config;
    self->stats.module = HISTOGRAM_LONG;
    self->stats.prepare = HISTOGRAM_LONG;
    self->check = self_check_new(config->prepare, on_health, self);
    self->tell_news = event_new(config->base, -1, 0, on_tell_news, self);
    return self;
}

void executor_hurry(struct executor *self) { self->is_hurried = true; }

void executor_free(struct executor *self)
{
    if (!self)
        return;
    self_check_free(self->check);
    while (self->held) {
        owned_mem struct attempt *attempt = self->held;
        self->held = attempt->next_held;
        delta_fini(&attempt->delta);
    }
    slot_run_free_all(self);
    while (self->projects)
        project_free(self->projects);
    while (self->news) {
        struct news *next = self->news->next;
        free(self->news);
        self->news = next;
    }
    while (self->envs)
        forget_env(&self->envs);
    event_free(self->tell_news);
    free(self);
}
