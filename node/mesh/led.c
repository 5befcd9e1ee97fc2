/* Feeds the leader's queue from the document. When this node becomes the leader, it adds every
 * unfinished project, and every module of a plan (a project's list of modules) that has no result.
 * Later plans and results are passed on as they become durable. The queue is thus derived from the
 * document, and a new leader can rebuild it. */
#include "node/mesh/led.h"

#include "loadbalance/placement.h"
#include "node/doc/doc_options.h"
#include "node/doc/start_first.h"
#include "node/mesh/needs.h"
#include "node/mesh/progress.h"
#include "node/mesh/search.h"
#include "node/mesh/step.h"
#include "node/score/lineage.h"
#include "node/score/parts.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"

#define WEIGHT_OF_PRIORITY_0 101
#define TIMEOUT_MS           300000

struct led *led_find(const struct mesh *self, uint64_t eval)
{
    return byid_find(self->leds, self->led_count, eval);
}

static struct lineage_memory recall(const struct mesh *self, const struct doc *doc, uint32_t p)
{
    return self->config.recall ? self->config.recall(self->config.estimate_arg, doc, p)
                               : (struct lineage_memory){0};
}

/* The times of the modules include their start-up, so they can only refute the suite's time, which
 * may be of another project of the same name, or of files that are gone. */
static bool is_remembered_as_long(const struct mesh *self, const struct doc *doc,
                                  const struct doc_plan *plan)
{
    uint64_t sum_ms = 0;
    if (doc_is_marked(doc->req, plan->p) || recall(self, doc, plan->p).tests_ms < REPEATS_WHOLE_MS)
        return false;
    for (uint32_t m = 0; m < plan->module_count && sum_ms < REPEATS_WHOLE_MS; m++) {
        bool is_measured;
        uint32_t ms =
            self->config.estimate(self->config.estimate_arg, doc, plan->p, m, &is_measured);
        sum_ms += is_measured ? ms : 0;
    }
    return sum_ms >= REPEATS_WHOLE_MS;
}

/* Returns `work.divide_ms` for the modules that have no result yet. The other results tell a new
 * leader whether the suite has been divided. */
static uint32_t find_divide_ms(const struct mesh *self, const struct doc *doc,
                               const struct doc_plan *plan)
{
    if (doc->req->search || doc->req->options.together.count > 0 || plan->is_divided ||
        is_remembered_as_long(self, doc, plan))
        return 0;
    uint32_t limit_ms =
        doc_is_marked(doc->req, plan->p) ? REPEATS_WHOLE_MARKED_MS : REPEATS_WHOLE_MS;
    uint64_t ran_ms = 0;
    for (uint32_t m = 0; m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_result(doc, plan->p, m);
        if (rec)
            ran_ms += rec->real ? rec->length.own_ms : limit_ms;
    }
    return ran_ms < limit_ms ? limit_ms : 0;
}

static void feed_modules(struct mesh *self, const struct doc *doc, const struct doc_plan *plan)
{
    struct queue_module *modules = step_scratch(self, (plan->module_count + 1) * sizeof *modules);
    size_t count = 0;
    for (uint32_t m = 0; m < plan->module_count; m++) {
        if (doc_result(doc, plan->p, m))
            continue;
        struct queue_module *module = &modules[count++];
        module->m = m;
        module->is_wanted = start_first_has_module(doc->req, plan->modules[m].path);
        module->deck = doc_slices(plan, m).dealt ? parts_first(plan, m) + 1 : 0;
        module->bond = doc_options_find_bond(&doc->req->options, plan->modules[m].path,
                                             doc_slices(plan, m).from);
        module->kin = lineage_kin(doc, plan->p, plan->modules[m].path);
        module->estimate_ms =
            self->config.estimate(self->config.estimate_arg, doc, plan->p, m, &module->is_measured);
    }
    /* If the instructor's tests run as a whole, the project is not divided: each slot that got one
     * module would run them all. */
    bool has_runs = doc->req->grading && doc->req->grading->runs;
    bool is_undivided = plan->is_undivided || has_runs;
    step_queue(self,
               (struct queue_event){.kind = QUEUE_ADD_MODULES,
                                    .eval = doc->id,
                                    .p = plan->p,
                                    .modules = modules,
                                    .module_count = count,
                                    .is_undivided = is_undivided,
                                    .divide_ms = is_undivided ? 0 : find_divide_ms(self, doc, plan),
                                    .may_stop = doc_options_may_stop(&doc->req->options),
                                    .start_ms = recall(self, doc, plan->p).start_ms});
}

static uint64_t choose_preferred_node(const struct mesh *self, const struct doc *doc, uint32_t p,
                                      bool is_known)
{
    size_t alive_count, count = 0;
    const uint64_t *alive = swim_alive(self->swim, &alive_count);
    owned_mem struct placement_node *nodes = mem_new_array(alive_count + 1, sizeof *nodes);
    for (size_t i = 0; i < alive_count; i++) {
        struct swim_view view;
        if (!swim_member(self->swim, alive[i], &view) || !view.is_compatible ||
            view.member.caps.slots == 0 || (view.member.flags & WIRE_FLAG_DRAINING))
            continue;
        uint32_t slots = view.member.caps.slots;
        nodes[count++] = (struct placement_node){
            .id = alive[i], .slots = slots, .busy = slots - mesh_free_slots(self, &view)};
    }
    owned_mem char *lineage = lineage_of(doc, p);
    struct placement_project project = {.lineage = hash_u64(lineage, strlen(lineage)),
                                        .is_known = is_known,
                                        .upload_count = doc->req->project_count};
    return placement_choose(&project, nodes, count);
}

static bool may_have_helpers(const struct doc *doc)
{
    const struct doc_req *req = doc->req;
    return req->project_count == 1 && !doc_plan(doc, 0) && !req->options.is_undivided &&
           req->options.coverage != DOC_COVERAGE_REPORT;
}

static void add_project(struct mesh *self, const struct doc *doc, uint32_t p)
{
    struct lineage_memory memory = recall(self, doc, p);
    /* The queue prepares projects with larger estimates first. Control runs (the empty project and
     * the model solution) follow the students' projects and get 1, because all marks wait for
     * them. */
    uint32_t estimate_ms = p >= doc_student_count(doc->req);
    struct doc_project project;
    doc_project(doc, p, &project);
    bool has_help = may_have_helpers(doc);
    uint32_t guessed_slots = has_help && !memory.is_known ? project.test_files : 0;
    step_queue(self,
               (struct queue_event){.kind = QUEUE_ADD_PROJECT,
                                    .eval = doc->id,
                                    .p = p,
                                    .has_plan = doc_plan(doc, p) != NULL,
                                    .estimate_ms = estimate_ms,
                                    .needs = needs_find(self, doc, p),
                                    .home = choose_preferred_node(self, doc, p, memory.is_known),
                                    .wanted_slots = has_help ? memory.slots : 0,
                                    .guessed_slots = guessed_slots});
}

/* Returns whether project `p` may enter the queue. Uploads and complete projects may. A repository
 * may when its files are here and its commit is recorded under this leader's ballot, so that an
 * earlier leader's clone cannot replace it. */
static bool is_settled(const struct mesh *self, const struct doc *doc, const struct led *led,
                       uint32_t p)
{
    const struct docs *docs = self->config.docs;
    const struct doc_source *source = doc_source(doc, p);
    if (doc_is_uncloned(doc, p))
        return false;
    if (!source || doc_project_is_complete(doc, p))
        return true;
    return ballot_compare(source->ballot, led->ballot) == 0 &&
           docs->has_blob(docs->arg, &source->bundle);
}

void led_feed_project(struct mesh *self, const struct doc *doc, struct led *led, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    if (p >= led->fed_count || !is_settled(self, doc, led, p))
        return;
    if (led->plans[p] && !plan) { /* Its sets of versions no longer count. */
        step_queue(self, (struct queue_event){.kind = QUEUE_PROJECT_OVER, .eval = doc->id, .p = p});
        led->fed[p] = false;
    }
    led->plans[p] = plan ? plan->hash : 0;
    bool is_fed = led->fed[p];
    /* A complete project is fed again if this node's own clone then brings another commit. */
    led->fed[p] = !doc_project_is_complete(doc, p);
    if (!led->fed[p]) {
        step_queue(self, (struct queue_event){.kind = QUEUE_PROJECT_OVER, .eval = doc->id, .p = p});
        return;
    }
    if (!is_fed)
        add_project(self, doc, p);
    if (plan)
        feed_modules(self, doc, plan);
}

void led_update_needs(struct mesh *self, uint64_t eval, uint32_t p)
{
    const struct doc *doc = led_find(self, eval) ? mesh_doc(self, eval) : NULL;
    if (!doc || !doc->req || doc->req->pythons.count == 0 || p >= doc->req->project_count)
        return;
    bool is_for_all = p == doc_student_count(doc->req);
    uint32_t end = is_for_all ? (uint32_t)doc->req->project_count : p + 1;
    for (uint32_t each = is_for_all ? 0 : p; each < end; each++)
        step_queue(self, (struct queue_event){.kind = QUEUE_NEEDS,
                                              .eval = eval,
                                              .p = each,
                                              .needs = needs_find(self, doc, each)});
}

/* Returns the timeout in ms. A request may shorten the operator's limit, but not extend it. */
static uint32_t get_module_timeout(const struct mesh *self, const struct doc *doc)
{
    uint32_t allowed_ms =
        self->config.module_timeout_ms ? self->config.module_timeout_ms : TIMEOUT_MS;
    uint64_t wanted_ms = (uint64_t)doc->req->options.timeout_s * 1000;
    return wanted_ms && wanted_ms < allowed_ms ? (uint32_t)wanted_ms : allowed_ms;
}

void led_begin(struct mesh *self, uint64_t eval, struct ballot ballot)
{
    const struct doc *doc = mesh_doc(self, eval);
    if (!doc || !doc->req || doc->cancel)
        return;
    struct led *led = led_find(self, eval);
    if (!led) {
        led = mem_new(sizeof *led);
        led->eval = eval;
        led->fed = mem_new_array(doc->req->project_count + 1, sizeof *led->fed);
        led->plans = mem_new_array(doc->req->project_count + 1, sizeof *led->plans);
        led->fed_count = doc->req->project_count;
        self->leds = byid_add(self->leds, &self->led_count, &self->led_capacity, led);
    }
    led->ballot = ballot;
    led->is_adopting = false;
    led->was_stranded = own_is_stranded(self->own, eval);
    memset(led->fed, 0, led->fed_count * sizeof *led->fed);
    step_queue(self, (struct queue_event){
                         .kind = QUEUE_ADD_EVAL,
                         .eval = eval,
                         .ballot = ballot,
                         .weight = (uint32_t)(WEIGHT_OF_PRIORITY_0 + doc->req->options.priority),
                         .submitter = doc->req->who,
                         .is_link = mesh_is_by_link(doc),
                         .timeout_ms = get_module_timeout(self, doc),
                         .is_adopted = ballot.epoch > 1});
    for (uint32_t p = 0; p < doc->req->project_count; p++)
        led_feed_project(self, doc, led, p);
    search_close(self, doc, led->ballot);
    step_recheck(self, eval, WORK_CHORE);
}

void led_end(struct mesh *self, uint64_t eval)
{
    struct led *led = led_find(self, eval);
    if (!led)
        return;
    byid_remove(self->leds, &self->led_count, eval);
    free(led->fed);
    free(led->plans);
    free(led);
    step_recheck(self, eval, WORK_CHORE);
    progress_forget(self, eval, 0, WORK_CHORE);
    /* Running attempts of an unfinished evaluation continue; the next leader adopts them. */
    const struct doc *doc = mesh_doc(self, eval);
    bool is_over = !doc || doc->cancel || doc_is_final(doc);
    step_queue(self, (struct queue_event){.kind = QUEUE_DROP, .eval = eval, .is_kept = !is_over});
}

static void feed_plan(struct mesh *self, const struct doc *doc, struct led *led, uint32_t p)
{
    led_feed_project(self, doc, led, p);
    led_update_needs(self, doc->id, p);
    /* A new plan can make a complete project incomplete, so its clone may be needed again. */
    step_recheck(self, doc->id, p);
}

void led_feed_changes(struct mesh *self, const struct delta *delta, unsigned changed)
{
    const struct doc *doc = mesh_doc(self, delta->id);
    struct led *led = led_find(self, delta->id);
    if (!led || !doc)
        return;
    for (size_t i = 0; (changed & DOC_CHANGED_PLAN) && i < delta->plan_count; i++)
        feed_plan(self, doc, led, delta->plans[i].p);
    for (uint32_t p = 0; (changed & DOC_CHANGED_SET) && p < led->fed_count; p++)
        if (led->plans[p] != (doc_plan(doc, p) ? doc_plan(doc, p)->hash : 0))
            feed_plan(self, doc, led, p);
    if (!(changed & DOC_CHANGED_RES))
        return;
    for (size_t i = 0; i < delta->res_count; i++) {
        const struct doc_rec *rec = &delta->res[i];
        /* The result belongs to a plan that does not count. */
        if (!doc_result(doc, rec->p, rec->m))
            continue;
        progress_forget(self, doc->id, rec->p, rec->m);
        if (!led->fed[rec->p] && !OWN_BREAKS(self, OWN_FEED_UNSETTLED))
            continue; /* The project's commit may still be replaced. */
        step_queue(self, (struct queue_event){.kind = QUEUE_MODULE_OVER,
                                              .eval = doc->id,
                                              .p = rec->p,
                                              .m = rec->m,
                                              .took_ms = rec->real ? rec->ms : 0,
                                              .is_typical = lineage_is_typical(rec)});
    }
    search_close(self, doc, led->ballot);
    step_effect(self, MESH_RUNNING)->eval = doc->id;
}

static void add_backlog(const struct doc *doc, struct mesh_backlog *sum)
{
    for (uint32_t p = 0; doc && doc->req && p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, p);
        if (doc_project_is_complete(doc, p))
            continue;
        sum->unplanned += !plan;
        for (uint32_t m = 0; plan && m < plan->module_count; m++)
            sum->modules += !doc_result(doc, p, m);
    }
}

struct mesh_backlog mesh_backlog(const struct mesh *self)
{
    struct mesh_backlog sum = {0};
    for (size_t i = 0; i < self->led_count; i++)
        add_backlog(mesh_doc(self, self->leds[i]->eval), &sum);
    for (size_t i = 0; i < swim_count(self->swim) && !sum.has_slots; i++) {
        struct swim_view view;
        swim_at(self->swim, i, &view);
        sum.has_slots = view.member.st <= WIRE_STATE_SUSPECT && view.is_compatible &&
                        view.member.caps.slots > 0 && !(view.member.flags & WIRE_FLAG_DRAINING);
    }
    return sum;
}

void led_free(struct mesh *self)
{
    for (size_t i = 0; i < self->led_count; i++) {
        free(self->leds[i]->fed);
        free(self->leds[i]->plans);
        free(self->leds[i]);
    }
    free(self->leds);
}
