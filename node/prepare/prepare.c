/* The driver: runs the stages that order.h chooses, and owns slots, caching, cancellation and
 * failure. It knows no stage by name.
 *
 *   DUE <──> RUNNING <──> PENDING        prepare_cancel(): DUE, PENDING or IDLE
 *    ^          │                                                 │
 *    │          v                                                 v
 *    └─────── IDLE <──────────────────────────────────────── CANCELLING
 *  prepare_modules()
 *
 * CHECKING is DUE while units.c verifies the folder of the item.
 */
#include "node/prepare/prepare.h"

#include "node/doc/arena.h"
#include "node/doc/doc_copy.h"
#include "node/prepare/activity.h"
#include "node/prepare/stage.h"
#include "node/prepare/unit_name.h"
#include "node/prepare/units.h"
#include "node/score/vault.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/env/env_uv.h"
#include "runner/env/requirements.h"
#include "runner/services/services.h"

#include <assert.h>
#include <event2/event.h>
#include <string.h>

#define RETRY_MS 16000 /* the environments' store remembers a failure of the cluster for 15 s */

static const struct stage *const stages[ORDER_ROWS] = {
#define STAGE(name, slot, remedy) &stage_##name,
#include "node/prepare/stages.tbl"
#undef STAGE
};

static struct timeval after_ms(unsigned ms)
{
    return (struct timeval){.tv_sec = ms / 1000, .tv_usec = (suseconds_t)(ms % 1000) * 1000};
}

static void wake_soon(struct prepare_work *work, enum prepare_state state)
{
    assert(!operation_is_pending(&work->operation) && !work->is_waiting);
    work->state = state;
    event_del(work->wake);
    event_active(work->wake, EV_TIMEOUT, 0);
}

static struct order_items count_items(const struct prepare_work *work)
{
    struct order_items items;
    for (size_t row = 0; row < ORDER_ROWS; row++)
        items.counts[row] = stages[row]->count(work);
    return items;
}

/* Times the current step, and calls on_watch() until the half ends. */
static void start_watch(struct prepare_work *work)
{
    struct timeval interval = after_ms(WORK_ACTIVITY_MS);
    work->step_ms = clock_mono_ms();
    if (work->on_activity)
        event_add(work->watch, &interval);
}

static void report_step(struct prepare_work *work, enum work_step step)
{
    if (!work->on_activity || step == work->reported_step)
        return;
    work->reported_step = step;
    start_watch(work);
    work->on_activity(work->arg, &(struct work_activity){.step = (uint8_t)step});
}

/* The step of the pending operation. */
static enum work_step find_step(const struct prepare_work *work)
{
    const struct env_ticket *ticket = work->operation.ticket;
    return ticket && env_awaits_installer(ticket) ? WORK_AWAITING_INSTALLER
                                                  : order_step(&work->order);
}

static void on_watch(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct prepare_work *work = arg;
    struct work_activity activity;
    if (work->state == PREPARE_PENDING)
        report_step(work, find_step(work));
    else if (work->is_waiting)
        report_step(work, WORK_AWAITING_CHORE);
    if (activity_find_slow_step(work, stages[work->order.row]->activity, &activity))
        work->on_activity(work->arg, &activity);
}

/* ---- one item -------------------------------------------------------------------------------- */

/* Returns false if the work has to wait for the slot of its stage. */
static bool take_slot(struct prepare_work *work)
{
    if (order_slot(&work->order) != ORDER_SLOT_QUEUED) {
        prepare_give_slot_back(work);
        work->slot = work->lent_slot;
        return true;
    }
    if (work->describe_slot >= 0) {
        work->slot = work->host->config.slot_first + (unsigned)work->describe_slot;
        return true;
    }
    work->state = PREPARE_DUE;
    prepare_enter_queue(work);
    return false;
}

/* Sets the path of the item's output. Returns false if the work has to wait for a check. */
static bool find_output(struct prepare_work *work)
{
    const struct stage *stage = stages[work->order.row];
    struct prepare_output *output = &work->output;
    assert(work->order.item < stage->count(work));
    assert(!output->path && !output->fresh);
    output->path = stage->key ? stage->key(work) : NULL;
    if (!output->path || units_admit(work, output->path))
        return true;
    mem_free_at(&output->path);
    work->state = PREPARE_CHECKING;
    return false;
}

static enum stage_result start_item(struct prepare_work *work)
{
    const struct stage *stage = stages[work->order.row];
    struct prepare_output *output = &work->output;
    output->is_kept =
        output->path && file_exists(output->path) && (!stage->load || stage->load(work));
    return output->is_kept ? STAGE_DONE : stage->start(work);
}

/* A repeated second half finds the same layers again. */
static void add_layer(struct opt_list *layers, const char *path)
{
    for (size_t i = 0; i < layers->count; i++)
        if (strcmp(layers->items[i], path) == 0)
            return;
    opt_list_add(layers, path);
}

static void replace_tree(struct prepare_work *work, const char *path)
{
    if (work->tree) /* a repeated second half */
        return;
    work->tree = mem_strdup(path);
    opt_list_fini(&work->below);
    opt_list_fini(&work->above);
}

static void close_item(struct prepare_work *work)
{
    enum stage_layer layer = stages[work->order.row]->layer;
    struct prepare_output *output = &work->output;
    if (output->is_kept && layer == STAGE_AS_TREE)
        replace_tree(work, output->path);
    else if (output->is_kept && layer != STAGE_NO_LAYER)
        add_layer(layer == STAGE_BELOW_TREE ? &work->below : &work->above, output->path);
    if (output->fresh)
        prepare_remove(work->host, output->fresh);
    free(output->path);
    free(output->fresh);
    free(output->origin);
    *output = (struct prepare_output){0};
}

/* ---- how a half ends ------------------------------------------------------------------------- */

/* After a build has failed for which this node lacks the tools: leaves the project to a node that
 * has them (node/mesh/needs.h). If there is none, the tests run, but no failure is the project's. */
static void blame_missing_tools(struct prepare_work *work)
{
    struct prepared *self = &work->self;
    uint32_t tools_of_mesh = work->req->services & SERVICE_BUILD_TOOLS;
    bool has_failed = self->setup.outcome != OUTCOME_NONE;
    if (has_failed && self->setup.blame != BLAME_PROJECT)
        return;
    if (has_failed || tools_of_mesh || work->was_planned_with_tools)
        self->setup = (struct doc_setup){
            .outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_CLUSTER, .message = self->lacks_tools};
    self->services |= tools_of_mesh;
}

static void add_note(void *work, enum message message, const char *text)
{
    stage_note_as(work, message, mem_strdup(text));
}

/* The caller's `done` may free `work`. A plan or a failure that was derived from damaged files says
 * nothing about the project; the leader repeats a cancelled preparation. */
static void end_half(struct prepare_work *work)
{
    assert(work->state == PREPARE_RUNNING || work->state == PREPARE_CANCELLING);
    assert(!operation_is_pending(&work->operation) && !work->is_waiting);
    setup_explain(&work->setups, add_note, work);
    if (work->self.lacks_tools)
        blame_missing_tools(work);
    if (prepare_is_damaged(&work->self))
        work->self.setup = (struct doc_setup){.outcome = OUTCOME_CANCELLED};
    work->state = PREPARE_IDLE;
    prepare_give_slot_back(work);
    report_step(work, WORK_NO_STEP);
    event_del(work->watch);
    work->done(work->arg, &work->self);
}

static void end_failed(struct prepare_work *work, enum blame blame)
{
    const struct prepare_failure *failure = &work->failure;
    assert(failure->message);
    if (failure->lists_modules)
        stage_use_candidates(work);
    if (failure->log)
        buf_puts(&work->self.setup_log, failure->log);
    work->self.setup = (struct doc_setup){
        .outcome = OUTCOME_SETUP_FAILED, .blame = blame, .message = failure->message};
    if (blame == BLAME_CLUSTER)
        log_warn("prepare_failed", "project=%s why=%s", work->project, failure->message);
    end_half(work);
}

static void end_cancelled(struct prepare_work *work)
{
    assert(work->is_cancelled);
    close_item(work);
    work->self.setup = (struct doc_setup){.outcome = OUTCOME_CANCELLED};
    end_half(work);
}

static void forget_results(struct prepare_work *work)
{
    struct prepared *self = &work->self;
    if (self->env)
        env_release(work->host->config.envs, steal_ptr(&self->env));
    stage_release_env(work);
    self->migration = (struct hash){0};
    if (work->early)
        env_cancel(steal_ptr(&work->early));
    stage_set_modules(work, NULL, NULL, 0);
    self->recipe = (struct recipe){0};
    work->python = NULL;
    self->list = LIST_NONE;
    self->installed = self->bases[0] = self->bases[1] = (struct doc_set){0};
    describe_fini(&self->describe);
    buf_fini(&self->setup_log);
    buf_fini(&self->compared);
    mem_free_at(&self->requirements);
    opt_list_fini(&self->replacing);
    opt_list_fini(&self->replaced);
    opt_list_fini(&self->copies);
    opt_list_fini(&self->unchanged);
    opt_list_fini(&self->placed);
    mem_free_at(&self->lost_tests);
    mem_free_at(&self->misplaced);
    mem_free_at(&self->remedy);
    opt_list_fini(&work->below);
    opt_list_fini(&work->above);
    mem_free_at(&work->run);
    mem_free_at(&work->kept_data);
    buf_fini(&work->data_remarks);
    mem_free_at(&work->services);
    work->service_count = 0;
    mem_free_at(&work->tree);
    work->is_installed = self->is_undivided = self->is_divided = false;
    self->fault = (struct doc_fault){0};
    mem_free_at(&work->fault);
}

static void restart(struct prepare_work *work)
{
    unsigned ms = work->host->config.retry_ms ? work->host->config.retry_ms : RETRY_MS;
    struct timeval pause = after_ms(ms);
    log_warn("prepare_retry", "project=%s in_ms=%u why=%s", work->project, ms,
             work->failure.message);
    prepare_give_slot_back(work);
    forget_results(work);
    work->state = PREPARE_DUE;
    event_add(work->wake, &pause);
}

/* ---- from item to item ----------------------------------------------------------------------- */

/* Lets the search for a set-up decide on a result. Returns the result that counts. */
static enum stage_result judge(struct prepare_work *work, enum stage_result result)
{
    struct setup_report *report = stage_report(work);
    bool has_failed = result == STAGE_FAILED || result == STAGE_BROKEN;
    if (!has_failed && (result != STAGE_DONE || !stages[work->order.row]->is_judged))
        return result;
    report->failure = has_failed ? work->failure.kind : SETUP_NO_FAILURE;
    report->error = has_failed ? stage_keep_text(work, work->failure.message) : NULL;
    enum setup_move move = setup_next(&work->setups);
    assert(move != SETUP_TRY_PACKAGES || work->order.row == ORDER_ROW_packages);
    return move == SETUP_TRY_PACKAGES ? STAGE_AGAIN
           : move == SETUP_TRY_ANEW   ? STAGE_REVISED
                                      : result;
}

/* Returns true if the next item is to start now. Otherwise `work` may have been freed. */
static bool take_result(struct prepare_work *work, enum stage_result result)
{
    assert(work->state == PREPARE_RUNNING && !work->is_cancelled);
    assert((result == STAGE_PENDING) == operation_is_pending(&work->operation));
    if (result == STAGE_PENDING) {
        work->state = PREPARE_PENDING;
        report_step(work, find_step(work));
        return false;
    }
    close_item(work);
    result = judge(work, result);
    struct order_items items = count_items(work);
    switch (order_next(&work->order, &items, result)) {
    case ORDER_RUN:
        if (result == STAGE_DONE)
            return true;
        wake_soon(work, PREPARE_DUE); /* outside the callback of the attempt that failed */
        break;
    case ORDER_REVISE:
        forget_results(work);
        wake_soon(work, PREPARE_DUE);
        break;
    case ORDER_RESTART:
        restart(work);
        break;
    case ORDER_END:
        end_half(work);
        break;
    case ORDER_FAIL:
        end_failed(work, result == STAGE_BROKEN ? BLAME_CLUSTER : BLAME_PROJECT);
        break;
    }
    return false;
}

static void run_items(struct prepare_work *work)
{
    while (take_slot(work) && find_output(work))
        if (!take_result(work, start_item(work)))
            return;
}

static void on_wake(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct prepare_work *work = arg;
    if (work->state == PREPARE_CANCELLING) {
        end_cancelled(work);
        return;
    }
    assert(work->state == PREPARE_DUE && !work->is_waiting);
    work->state = PREPARE_RUNNING;
    run_items(work);
}

static void on_operation(void *arg, const struct operation_end *end)
{
    struct prepare_work *work = arg;
    if (work->state == PREPARE_CANCELLING) {
        assert(end->job);
        end_cancelled(work);
        return;
    }
    assert(work->state == PREPARE_PENDING);
    work->state = PREPARE_RUNNING;
    work->self.may_be_node_fault |= end->job && end->job->verdict.may_be_node_fault;
    bool repeats =
        end->job && end->job->verdict.blame == BLAME_CLUSTER && order_may_repeat(&work->order);
    if (take_result(work, repeats ? STAGE_LOST : stages[work->order.row]->finish(work, end)))
        run_items(work);
}

/* ---- the start ------------------------------------------------------------------------------- */

static void keep_given_files(struct prepare_work *work, const struct doc_grading *grading)
{
    size_t count = grading->file_count;
    work->given_files =
        (struct doc_words){arena_texts(work->arena, grading->files, count, DOC_PATH_MAX), count};
    work->has_formats = doc_has_format(grading);
}

static void keep_absent(struct prepare_work *work, const struct doc_grading *grading)
{
    const char **paths = arena_take_array(work->arena, grading->module_count + 1, sizeof *paths);
    const char *folder = grading->folder ? grading->folder : "";
    size_t count = 0;
    for (size_t i = 0; i <= grading->module_count; i++) {
        owned_mem char *path = mem_printf("%s%s%s", folder, *folder ? "/" : "",
                                          i == 0 ? VAULT_FOLDER : grading->modules[i - 1]);
        if (i == 0 || doc_selector_file_len(path) > 0)
            paths[count++] = arena_text(work->arena, path, strlen(path));
    }
    work->absent = (struct doc_words){paths, count};
}

/* A stored plan may name its list only in words. Today's description need not have that list, so
 * such a plan binds neither the packages nor the build. */
static bool has_unnumbered_list(const struct doc_plan *plan)
{
    return plan->requirements && !plan->recipe.list;
}

/* A plan of the rerun replaces all of this but the versions. */
static void keep_earlier(struct prepare_work *work, const struct prepare_spec *spec)
{
    const struct doc_kept *kept = doc_copy_kept(work->arena, spec->kept, 1);
    setup_bind(&work->setups, kept->python, spec->is_of_plan ? &kept->choices : NULL);
    work->plan.versions = spec->is_of_plan ? kept->versions : NULL;
}

static void keep_request(struct prepare_work *work, const struct prepare_spec *spec)
{
    struct doc_req req = {0};
    if (spec->req)
        req = (struct doc_req){.options = spec->req->options,
                               .kind = spec->req->kind,
                               .services = spec->req->services,
                               .given_services = spec->req->given_services,
                               .given_setup = spec->req->given_setup,
                               .given_as_of = spec->req->given_as_of,
                               .given_variables = spec->req->given_variables,
                               .pythons = spec->req->pythons,
                               .given_python = spec->req->given_python};
    work->arena = arena_new(1024);
    work->req = doc_copy_req(work->arena, &req);
    work->owner = arena_text(work->arena, spec->owner ? spec->owner : "", DOC_TEXT_MAX);
    work->plan.services = req.services;
    setup_init(&work->setups, work->arena, spec->req, spec->committed_s);
    if (spec->kept)
        keep_earlier(work, spec);
    if (spec->plan && spec->plan->python) {
        setup_bind(&work->setups, spec->plan->python,
                   spec->is_of_plan ? &spec->plan->recipe.choices : NULL);
        work->plan.services = spec->plan->services;
    }
    if (spec->plan && spec->plan->python && spec->is_of_plan && !has_unnumbered_list(spec->plan)) {
        const char *left_out = spec->plan->left_out ? spec->plan->left_out : "";
        work->plan.list = arena_text(work->arena, spec->plan->requirements, DOC_TEXT_MAX);
        work->plan.leave_out = arena_text(work->arena, left_out, DOC_LEFT_OUT_MAX);
        work->plan.tox = arena_text(work->arena, spec->plan->recipe.choices.tox, DOC_TEXT_MAX);
        work->plan.list_kind = spec->plan->recipe.list;
        work->plan.set_list = spec->plan->use_count > 0 ? spec->plan->uses[0].list : 0;
        work->plan.is_built = spec->plan->recipe.is_built;
        work->plan.unanswered =
            arena_text(work->arena, spec->plan->recipe.choices.unanswered, DOC_TEXT_MAX);
    }
    work->was_planned_with_tools = spec->plan && !spec->plan->lacks_tools;
    work->has_given_tests = spec->req && doc_has_given_tests(spec->req);
    if (spec->req && !req.options.is_mirror) {
        /* The plugin sends its new runs as reruns. */
        bool is_rerun = spec->req->rerun_of && !req.options.has_own_command;
        work->is_new = !is_rerun && !spec->req->hand_in.student;
        work->get_doc = spec->get_doc;
    }
    work->is_as_author = spec->req && doc_installs_as_author(spec->req);
    work->tags = arena_text(work->arena, spec->tags, DOC_NAME_MAX);
    bool has_given_modules = work->has_given_tests && spec->given_count > 0;
    work->keeps_own = has_given_modules && spec->req->grading->keeps_own;
    if (spec->overlay_path && spec->req && spec->req->grading) {
        work->placement = arena_text(work->arena, spec->req->grading->placement, DOC_PLACEMENT_MAX);
        work->folder = arena_text(work->arena, spec->req->grading->folder, DOC_PATH_MAX);
    }
    if (has_given_modules)
        keep_absent(work, spec->req->grading);
    if (has_given_modules && (req.given_setup || req.options.setup))
        keep_given_files(work, spec->req->grading);
    if (spec->secrets)
        (void)variables_copy(&work->secrets, spec->secrets->bytes, spec->secrets->len);
}

static void keep_base(struct prepare_work *work, const struct prepare_spec *spec)
{
    assert(!spec->overlay_path);
    work->base.bundle = spec->base.bundle;
    work->base.bundle_path = mem_strdup(spec->base_path);
    work->base.unit = units_hold(work, unit_name(&spec->base.tree, NULL, NULL));
    work->base.src = mem_printf("%s/src", work->base.unit);
}

struct prepared *prepare_start(struct prepare_host *host, const struct prepare_spec *spec,
                               prepare_done_fn *done, void *arg)
{
    struct prepare_work *work = mem_new(sizeof *work);
    work->self.work = work;
    work->host = host;
    work->describe_slot = -1;
    work->on_activity = spec->on_activity;
    work->submitter = spec->req ? spec->req->who : 0;
    work->installs_as = (struct turns_user){.id = work->submitter};
    if (spec->req && spec->req->hand_in.student != 0)
        work->installs_as = (struct turns_user){.id = spec->req->hand_in.assignment,
                                                .student = spec->req->hand_in.student};
    work->group = spec->group;
    keep_request(work, spec);
    work->is_search = spec->search != NULL;
    if (spec->search)
        work->search = *spec->search;
    work->project = mem_strdup(spec->project);
    work->bundle_path = mem_strdup(spec->bundle_path);
    work->overlay_path = spec->overlay_path ? mem_strdup(spec->overlay_path) : NULL;
    work->bundle = spec->bundle;
    work->overlay = spec->overlay;
    work->given = mem_new_array(spec->given_count + 1, sizeof *work->given);
    for (size_t i = 0; i < spec->given_count; i++)
        work->given[work->given_count++] = mem_strdup(spec->given[i]);
    work->unit = units_hold(work, unit_name(&spec->tree, spec->overlay_path ? &spec->overlay : NULL,
                                            spec->req ? spec->req->grading : NULL));
    work->src = mem_printf("%s/src", work->unit);
    work->settings = mem_printf("%s/settings", work->unit);
    if (spec->base_path)
        keep_base(work, spec);
    work->done = done;
    work->arg = arg;
    work->state = PREPARE_DUE;
    work->wake = event_new(host->config.base, -1, 0, on_wake, work);
    work->watch = event_new(host->config.base, -1, EV_PERSIST, on_watch, work);
    work->operation = (struct operation){.done = on_operation, .arg = work};
    if (!work->req->options.is_mirror)
        env_store_expect(host->config.envs);
    start_watch(work);
    prepare_add_work(work);
    prepare_enter_queue(work);
    return &work->self;
}

void prepare_modules(struct prepared *self, unsigned slot, prepare_done_fn *done, void *arg)
{
    struct prepare_work *work = self->work;
    assert(work->state == PREPARE_IDLE || work->state == PREPARE_CANCELLING);
    assert(self->env || work->is_search);
    struct order_items items = count_items(work);
    order_begin_second_half(&work->order, &items);
    work->lent_slot = slot;
    work->done = done;
    work->arg = arg;
    wake_soon(work, work->is_cancelled ? PREPARE_CANCELLING : PREPARE_DUE);
}

/* ---- the end --------------------------------------------------------------------------------- */

bool prepare_is_built(const struct prepared *self)
{
    return self->recipe.build.is_declared && self->work->is_installed;
}

bool prepare_fits_plan(const struct prepared *self, const struct doc_plan *plan)
{
    if (!plan->python)
        return true;
    if (strcmp(plan->python, self->python) != 0 || plan->services != self->services)
        return false;
    return has_unnumbered_list(plan) ||
           (doc_choice_is_equal(plan->recipe.choices.tox, self->recipe.tox) &&
            doc_choice_is_equal(plan->recipe.choices.as_of, self->recipe.packages.as_of) &&
            plan->recipe.list == list_number(self->list) &&
            plan->recipe.is_built == prepare_is_built(self) &&
            (plan->lacks_tools || !self->lacks_tools) &&
            answers_agree(&self->work->answers, plan->recipe.choices.unanswered) &&
            strcmp(plan->left_out ? plan->left_out : "", self->env->missing) == 0);
}

struct doc_choices prepare_choices(const struct prepared *self)
{
    const struct setup *setup = stage_get_setup(self->work);
    return (struct doc_choices){.tox = self->recipe.tox,
                                .tox_failure = setup->tox_note,
                                .as_of = self->recipe.packages.as_of,
                                .todays_error = setup->todays_error,
                                .python_date = setup->is_date_for_python ? setup->date : NULL,
                                .unanswered = self->work->answers.unanswered.data};
}

void prepare_add_failed_lists(const struct prepared *self, const struct doc *doc,
                              struct versions_basis *basis)
{
    for (const struct setup_trial *each = self->work->setups.latest; each; each = each->earlier)
        if (each->report.set_list && setup_has_failed_list(&each->report))
            versions_add(basis, doc, (struct doc_set){.list = each->report.set_list});
}

uint8_t prepare_count_shortfall(const struct prepared *self)
{
    uint64_t sum = 0;
    for (const struct setup_trial *each = self->work->setups.latest; each; each = each->earlier)
        sum += each->report.shortfall;
    return (uint8_t)u64_min(sum, UINT8_MAX);
}

bool prepare_is_date_open(const struct prepared *self)
{
    return self->describe.is_date_open && !setup_has_tried_date(&self->work->setups) &&
           env_store_uv(self->work->host->config.envs).source; /* pip knows no dates */
}

bool prepare_is_damaged(const struct prepared *self)
{
    return units_are_damaged(self->work) || (self->env && self->env->is_damaged);
}

bool prepare_cannot_start(const struct prepared *self)
{
    const struct describe_list *list = &self->describe.lists[self->list];
    return self->env && self->env->cannot_start && !self->work->req->options.is_mirror &&
           (list->is_given || requirements_have_only(list->requirements, "pytest"));
}

void prepare_cancel(struct prepared *self)
{
    struct prepare_work *work = self->work;
    assert(work->state != PREPARE_RUNNING);
    if (work->is_cancelled)
        return;
    work->is_cancelled = true;
    work->state = PREPARE_CANCELLING;
    prepare_leave_queue(work);
    operation_cancel(&work->operation);
    if (!operation_is_pending(&work->operation))
        wake_soon(work, PREPARE_CANCELLING);
}

void prepare_free(struct prepared *self_owned)
{
    if (!self_owned)
        return;
    struct prepare_work *work = self_owned->work;
    assert(work->state != PREPARE_RUNNING);
    prepare_leave_queue(work);
    prepare_drop_work(work);
    operation_fini(&work->operation);
    event_free(work->wake);
    event_free(work->watch);
    prepare_give_slot_back(work);
    forget_results(work);
    units_release(work);
    free(work->self.lacks_tools);
    free(work->project);
    free(work->bundle_path);
    free(work->overlay_path);
    for (size_t i = 0; i < work->given_count; i++)
        free(work->given[i]);
    free(work->given);
    free(work->unit);
    free(work->src);
    free(work->settings);
    free(work->base.bundle_path);
    free(work->base.unit);
    free(work->base.src);
    free(work->output.path);
    free(work->output.fresh);
    free(work->output.origin);
    free(work->failure.message);
    free(work->failure.log);
    answers_fini(&work->answers);
    variables_fini(&work->secrets);
    arena_free(work->arena);
    free(work);
}
