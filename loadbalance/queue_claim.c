/* What a claim gets. */
#include "loadbalance/queue_inner.h"
#include "loadbalance/session.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

uint32_t queue_prepare_ms(const struct queue *self, const struct queue_project *project)
{
    return project->prepare_ms ? project->prepare_ms : self->prepare_ms;
}

uint32_t queue_least_ms(const struct queue_project *project)
{
    uint32_t least_ms = session_least_ms(project->start_ms);
    return project->thought_ms > 0 ? least_ms : session_gain_ms(project->start_ms);
}

void queue_charge(struct queue_run *run)
{
    struct queue_eval *eval = run->eval;
    if (run->is_charged)
        return;
    run->is_charged = true;
    if (eval->served > eval->queue->turn)
        eval->queue->turn = eval->served;
    eval->served += queue_task_find(eval, &run->work)->estimate_ms / eval->weight + 1;
}

/* ---- modules --------------------------------------------------------------------------------- */

struct grant {
    struct queue *self;
    struct queue_eval *eval;
    struct queue_peer *peer;
    struct queue_link *link;
    uint64_t now_ms;
    struct queue_out *out;
    size_t given; /* items */
    uint16_t sessions;
    bool is_idle; /* the claimant has a slot with nothing to do */
    bool is_helper; /* its chore runs beside the one that finds the plan */
};

static enum work_turn turn_of(const struct grant *grant, const struct queue_project *project,
                              const struct queue_task *task)
{
    if (grant->is_helper)
        return grant->eval->guessed_slots > 0 ? WORK_VOLUNTEER : WORK_HELPER;
    if (task->is_second)
        return WORK_SECOND;
    return !task->bond && queue_has_other(grant->eval, project, grant->peer->id) ? WORK_FIRST : WORK_ONLY;
}

/* The claimant passed it on, and another node may still come for it. */
static bool is_for_others(const struct grant *grant, const struct queue_project *project,
                          const struct queue_task *task)
{
    return task->passed_by == grant->peer->id && grant->now_ms < task->passed_ms + QUEUE_PASS_MS &&
           queue_has_other(grant->eval, project, grant->peer->id);
}

/* `session` is its number in the message, 0 where it runs alone; `is_first` of it. */
static void give(struct grant *grant, uint32_t p, uint32_t m, uint16_t session, bool is_first)
{
    struct queue_eval *eval = grant->eval;
    struct queue_task *task =
        m == WORK_CHORE ? &eval->projects[p].chore : &eval->projects[p].modules[m];
    struct work work = {.eval = eval->id, .p = p, .m = m, .n = ++task->n, .ballot = eval->ballot};
    task->repeats.kinds |= (task->lost_on ? REPEAT_LOST : 0u) | (task->is_second ? REPEAT_LOAD : 0u);
    struct wire_job_ref job = {.p = p,
                               .m = m,
                               .n = work.n,
                               .est_ms = task->estimate_ms,
                               .session = session,
                               .shortfall = task->shortfall,
                               .follows_loss = task->lost_on != 0,
                               .lost_on = task->lost_on,
                               .turn = (uint8_t)turn_of(grant, &eval->projects[p], task),
                               .divide_ms = eval->projects[p].divide_ms,
                               .repeats = (uint8_t)task->repeats.kinds,
                               .failures = task->repeats.failures};
    if (grant->given++ == 0)
        outbox_add(&grant->out->said, grant->peer->id, WIRE_ASSIGN)->assign =
            (struct wire_assign){.eid = eval->id, .fence = eval->ballot};
    outbox_add_item(&grant->out->said, &job, sizeof job);
    struct queue_run *run = queue_run_add(grant->self, eval, grant->peer, &work, grant->now_ms);
    if (m == WORK_CHORE)
        return;
    eval->active_ms = grant->now_ms;
    run->is_starting = is_first;
    grant->self->session += is_first;
    run->session = session ? grant->self->session : 0;
    queue_run_wait(run, !is_first);
    grant->self->stats.assigned++;
    if (is_first)
        queue_charge(run);
}

/* A suspect runs beside no other, after a while, and on a node that it has not been seen to die on:
 * only another node's death tells the module from the node. Where there is none, on the same. */
static bool may_have_suspect(const struct grant *grant, const struct work *work)
{
    const struct queue_task *task = queue_task_find(grant->eval, work);
    if (!queue_task_is_suspect(task))
        return true;
    if (grant->peer->apart > 0 || task->not_before_ms > grant->now_ms)
        return false;
    return task->not_before_ms + QUEUE_WATCH_MS <= grant->now_ms ||
           !queue_died_under(grant->self, grant->peer, work);
}

static bool waits_in_bond(const struct queue_task *task, uint32_t bond)
{
    return task->state == TASK_WAITING && task->bond == bond && !queue_task_is_suspect(task);
}

/* The modules of a bond stay in one session, also after a loss: each session runs all of them.
 * Bond 0 is a project that is not divided yet.
 * False: they do not fit into this message, so the next claim gets them. */
static bool give_bond(struct grant *grant, struct queue_project *project, uint32_t bond)
{
    size_t count = 0;
    for (uint32_t m = 0; m < project->module_capacity; m++)
        count += waits_in_bond(&project->modules[m], bond);
    if (grant->given > 0 && grant->given + count >= QUEUE_ASSIGN_MAX)
        return false;
    bool is_first = true;
    grant->sessions++;
    for (uint32_t m = 0; m < project->module_capacity && grant->given < QUEUE_ASSIGN_MAX; m++) {
        if (!waits_in_bond(&project->modules[m], bond))
            continue;
        queue_task_leave(grant->eval, project, m, TASK_RUNNING);
        give(grant, project->p, m, grant->sessions, is_first);
        is_first = false;
    }
    return true;
}

static bool give_suspect(struct grant *grant)
{
    struct queue_eval *eval = grant->eval;
    for (size_t i = 0; i < eval->suspect_count; i++) {
        struct work work = eval->suspects[i];
        if (!(queue_link_bits(grant->link, work.p) & LINK_READY) || !may_have_suspect(grant, &work) ||
            is_for_others(grant, &eval->projects[work.p], queue_task_find(eval, &work)))
            continue;
        const struct queue_task *task = queue_task_find(eval, &work);
        if ((task->bond || eval->projects[work.p].divide_ms) && !queue_task_is_suspect(task))
            return give_bond(grant, &eval->projects[work.p], task->bond);
        queue_task_leave(eval, &eval->projects[work.p], work.m, TASK_RUNNING);
        give(grant, work.p, work.m, 0, true);
        return true;
    }
    return false;
}

/* Projects whose modules are not known yet. */
static uint64_t count_unplanned(const struct queue_eval *eval)
{
    uint64_t count = 0;
    for (uint32_t p = 0; p < eval->project_count; p++)
        count +=
            eval->projects[p].is_known && !eval->projects[p].has_plan && !eval->projects[p].is_over;
    return count;
}

/* Each project without a plan is taken to be as long as this one. */
static uint32_t share_of(const struct grant *grant, const struct queue_project *project,
                         const struct queue_task *urgent, double pace)
{
    const struct queue_eval *eval = grant->eval;
    uint64_t project_ms = (uint64_t)((double)project->waiting_ms * pace);
    uint64_t running_ms = queue_running_ms(grant->self, eval, grant->now_ms) - project->behind_ms;
    return session_share_ms(&(struct session_state){
        .project_ms = project_ms,
        .left_ms =
            eval->waiting_ms - project->waiting_ms + (1 + count_unplanned(eval)) * project_ms,
        .running_ms = running_ms + (uint64_t)((double)project->behind_ms * pace),
        .slots = grant->self->slots,
        .least_ms = queue_least_ms(project),
        .start_ms = project->start_ms,
        .is_guess = project->thought_ms == 0 && !urgent->is_measured});
}

/* Does a module wait that is wanted first, while the project needs more than this session? */
static bool has_wanted(const struct queue_project *project, bool is_part)
{
    uint32_t m;
    return is_part && queue_project_head(project, &m) && project->modules[m].is_wanted;
}

static bool is_divided(const struct queue_project *project, uint32_t share_ms, double pace)
{
    return project->running > 0 || share_ms < (uint64_t)((double)project->waiting_ms * pace);
}

/* The most urgent module and others, in the plan's order. All but the first begin when the one
 * before has ended. */
static void give_session(struct grant *grant, struct queue_project *project, uint32_t urgent,
                         uint32_t share_ms, double pace)
{
    uint64_t sum_ms = (uint64_t)(project->modules[urgent].estimate_ms * pace);
    bool is_first = true;
    bool is_part = is_divided(project, share_ms, pace);
    uint32_t last_deck = 0;
    grant->sessions++;
    for (uint32_t m = 0; queue_project_next(project, &m);) {
        uint32_t deck = m == urgent ? 0 : project->modules[m].deck;
        bool has_sibling = deck && (deck == last_deck || deck == project->modules[urgent].deck);
        if (project->modules[m].bond || (is_part && has_sibling) ||
            (!project->modules[m].is_wanted && has_wanted(project, is_part))) {
            m++;
            continue;
        }
        uint32_t expected_ms = (uint32_t)(project->modules[m].estimate_ms * pace);
        bool has_room = grant->given + 1 < QUEUE_ASSIGN_MAX;
        if (m < urgent && !(has_room && session_fits_module(sum_ms, expected_ms, share_ms)))
            m = urgent;
        else if (m > urgent && !(has_room && session_fits_module(sum_ms, expected_ms, share_ms)))
            return;
        last_deck = project->modules[m].deck;
        sum_ms += m == urgent ? 0 : expected_ms;
        queue_task_leave(grant->eval, project, m, TASK_RUNNING);
        give(grant, project->p, m, grant->sessions, is_first);
        is_first = false;
    }
}

static bool give_part(struct grant *grant, struct queue_project *project, double pace)
{
    uint32_t modules[QUEUE_PART_MODULES];
    size_t count = queue_part(grant->eval, project, grant->peer, pace, grant->now_ms, modules);
    uint16_t session = count > 1 ? ++grant->sessions : 0;
    for (size_t i = 0; i < count; i++) {
        queue_task_leave(grant->eval, project, modules[i], TASK_RUNNING);
        give(grant, project->p, modules[i], session, i == 0);
    }
    return count > 0;
}

/* What one slot gets: the most urgent module alone, if it is worth a share or was lost before; else
 * others of its project go with it. */
static bool give_slot(struct grant *grant)
{
    uint32_t p;
    uint32_t m;
    if (give_suspect(grant))
        return true;
    if (!queue_link_top(grant->eval, grant->link, &p))
        return false;
    struct queue_project *project = &grant->eval->projects[p];
    (void)queue_project_head(project, &m);
    const struct queue_task *task = &project->modules[m];
    if (task->bond || project->divide_ms)
        return give_bond(grant, project, task->bond);
    if (task->losses == 0) {
        double pace = queue_pace(grant->self, project, grant->eval, grant->now_ms);
        uint32_t least_ms = queue_least_ms(project);
        uint32_t share_ms = share_of(grant, project, task, pace);
        if (!has_wanted(project, is_divided(project, share_ms, pace)) &&
            give_part(grant, project, pace))
            return true;
        if (task->estimate_ms * pace < (share_ms > least_ms ? share_ms : least_ms)) {
            give_session(grant, project, m, share_ms, pace);
            return true;
        }
    }
    queue_task_leave(grant->eval, project, m, TASK_RUNNING);
    give(grant, p, m, 0, true);
    return true;
}

static uint32_t give_modules(struct grant *grant, uint32_t slots)
{
    uint32_t used = 0;
    while (used < slots && grant->given < QUEUE_ASSIGN_MAX && give_slot(grant))
        used++;
    return used;
}

/* Nothing waits: the slot gets the last modules of a session that has not begun them. Should one
 * begin there at this moment, then it runs twice, and the first result counts. */
static bool take_over(struct grant *grant)
{
    struct queue_tail tail = queue_tail_find(grant->self, grant->eval, grant->link, grant->now_ms);
    if (tail.count == 0)
        return false;
    uint32_t p = tail.first->work.p;
    owned_mem uint32_t *modules = mem_new_array(tail.count, sizeof *modules);
    queue_cancel(tail.first, tail.count, grant->out);
    for (size_t i = 0; i < tail.count; i++) {
        struct queue_run *run = tail.first;
        tail.first = run->next;
        modules[i] = run->work.m;
        queue_run_free(run);
    }
    grant->given = 0; /* what was said before is closed */
    grant->sessions++;
    for (size_t i = 0; i < tail.count; i++)
        give(grant, p, modules[i], grant->sessions, i == 0);
    grant->self->stats.taken_over += tail.count;
    grant->eval->looked_ms = 0;
    return true;
}

/* ---- chores ---------------------------------------------------------------------------------- */

/* Is what is ready there done before one more project could be? */
static bool will_run_dry(const struct grant *grant)
{
    uint64_t enough = (uint64_t)grant->self->prepare_ms * grant->peer->load.slots;
    uint64_t sum = 0;
    for (size_t i = 0; i < grant->link->heap_count && sum <= enough; i++) {
        const struct queue_project *project = &grant->eval->projects[grant->link->heap[i].p];
        if (project->slots > 0)
            sum += project->waiting_ms * grant->link->slots / project->slots;
    }
    return sum <= enough;
}

static uint64_t size_of(const struct queue_project *project)
{
    return project->has_plan ? project->waiting_ms : project->estimate_ms;
}

static bool is_at_home(const struct grant *grant, const struct queue_project *project)
{
    return project->home == grant->peer->id;
}

/* A home that is not there is none. */
static bool is_left_to_its_home(const struct grant *grant, const struct queue_project *project)
{
    if (!project->home || is_at_home(grant, project) || grant->now_ms >= project->home_until_ms)
        return false;
    const struct queue_peer *home = queue_peer_find(grant->self, project->home);
    return home && queue_peer_fits(home, project) && project->chore.passed_by != home->id;
}

static bool is_before(const struct grant *grant, const struct queue_project *a,
                      const struct queue_project *b)
{
    if (is_at_home(grant, a) != is_at_home(grant, b))
        return is_at_home(grant, a);
    return size_of(a) > size_of(b);
}

static const struct queue_project *first_unready(const struct grant *grant)
{
    const struct queue_project *best = NULL;
    if (grant->eval->unready == 0)
        return NULL;
    for (uint32_t p = 0; p < grant->eval->project_count; p++) {
        const struct queue_project *project = &grant->eval->projects[p];
        struct work work = {.eval = grant->eval->id, .p = p, .m = WORK_CHORE};
        if (!project->is_unready || !queue_peer_fits(grant->peer, project) ||
            !may_have_suspect(grant, &work) || is_left_to_its_home(grant, project) ||
            (!project->has_plan && is_for_others(grant, project, &project->chore)) ||
            (queue_link_bits(grant->link, p) & LINK_FAILED))
            continue;
        if (!best || is_before(grant, project, best))
            best = project;
    }
    return best;
}

/* What has not begun, as it was predicted. */
static uint64_t left_of(const struct queue_project *project)
{
    return project->waiting_ms + project->behind_ms;
}

/* Others have the project ready. A slot with nothing to do helps where something is left when it
 * can; else the time that the claimant's slots would save counts. */
static bool is_worth_helping(const struct grant *grant, const struct queue_project *project)
{
    uint64_t mine = grant->peer->load.slots;
    uint64_t theirs = project->slots;
    double pace = queue_pace(grant->self, project, grant->eval, grant->now_ms);
    uint64_t left_ms = (uint64_t)((double)left_of(project) * pace) / theirs;
    uint64_t saved_ms = grant->is_idle ? left_ms : left_ms * mine / (theirs + mine);
    return saved_ms > queue_prepare_ms(grant->self, project);
}

static bool may_help(const struct grant *grant, const struct queue_project *project)
{
    const uint8_t not_again = LINK_READY | LINK_PREPARING | LINK_FAILED;
    return project->slots > 0 && project->held_until_ms == 0 &&
           !queue_task_is_suspect(&project->chore) && queue_peer_fits(grant->peer, project) &&
           !(queue_link_bits(grant->link, project->p) & not_again);
}

/* A project of which a module was passed on by the only node that has it ready. */
static const struct queue_project *first_passed_on(const struct grant *grant)
{
    for (size_t i = 0; i < grant->eval->suspect_count; i++) {
        const struct work *work = &grant->eval->suspects[i];
        const struct queue_project *project = &grant->eval->projects[work->p];
        if (project->modules[work->m].passed_by && project->ready + project->preparing == 1 &&
            may_help(grant, project))
            return project;
    }
    return NULL;
}

static const struct queue_project *most_behind(const struct grant *grant)
{
    const struct queue_project *best = NULL;
    for (uint32_t p = 0; p < grant->eval->project_count; p++) {
        const struct queue_project *project = &grant->eval->projects[p];
        if (left_of(project) == 0 || !may_help(grant, project) ||
            (project->behind_ms == 0 && project->waiting <= queue_free_for(grant->eval, project)))
            continue;
        if (project->divide_ms > 0 && !queue_seems_long(grant->eval, project, grant->now_ms) &&
            (project->running > 0 || queue_free_for(grant->eval, project) > 0))
            continue; /* one slot is enough */
        if (!best || left_of(project) / project->slots > left_of(best) / best->slots)
            best = project;
    }
    return best && is_worth_helping(grant, best) ? best : NULL;
}

static const struct queue_project *first_stuck(const struct grant *grant)
{
    for (uint32_t p = 0; p < grant->eval->project_count; p++) {
        const struct queue_project *project = &grant->eval->projects[p];
        if (may_help(grant, project) && queue_is_stuck(grant->eval, project, grant->now_ms))
            return project;
    }
    return NULL;
}

static bool may_volunteer(const struct grant *grant, const struct queue_project *project)
{
    const struct queue_peer *peer = grant->peer;
    return peer->running == 0 && peer->load.free == peer->load.slots &&
           project->slots < grant->eval->guessed_slots &&
           project->ready + project->preparing <= QUEUE_VOLUNTEERS_MAX;
}

/* The only project, while it is being prepared on fewer slots than it wants. */
static const struct queue_project *find_short_of_slots(const struct grant *grant)
{
    const struct queue_project *project = grant->eval->projects;
    if (grant->eval->guessed_slots > 0 && !may_volunteer(grant, project))
        return NULL;
    return grant->eval->wanted_slots > 0 && may_help(grant, project) ? project : NULL;
}

static void give_chores(struct grant *grant, uint32_t chores, uint32_t free_slots)
{
    while (chores > 0 && grant->given < QUEUE_ASSIGN_MAX && will_run_dry(grant)) {
        const struct queue_project *project = first_passed_on(grant);
        if (!project && !grant->is_idle && queue_is_hoarding(grant->eval, grant->peer))
            return;
        if (!project)
            project = first_unready(grant);
        if (!project)
            project = most_behind(grant);
        if (!project && grant->is_idle)
            project = first_stuck(grant);
        grant->is_helper = !project && grant->is_idle;
        if (grant->is_helper)
            project = find_short_of_slots(grant);
        if (!project)
            return;
        if (grant->eval->guessed_slots > 0 && !grant->is_helper)
            grant->eval->help_until_ms = grant->now_ms + QUEUE_SLOW_MS + QUEUE_HELP_MS;
        grant->eval->wanted_slots -= (uint32_t)u64_min(free_slots, grant->eval->wanted_slots);
        grant->is_idle = grant->is_idle && grant->peer->running + 1 < grant->peer->load.slots;
        uint32_t p = project->p;
        give(grant, p, WORK_CHORE, 0, true);
        queue_link_set(grant->eval, grant->link, p, LINK_PREPARING, 0);
        grant->self->stats.chores_assigned++;
        chores--;
    }
}

/* ---- whose turn ------------------------------------------------------------------------------ */

/* The evaluation that is furthest behind, of those that the node has asked for and can start. Turns
 * of submitters are the agent's to give, who knows of all leaders. */
static struct queue_eval *furthest_behind(const struct queue *self, uint64_t submitter,
                                          const struct queue_peer *peer)
{
    struct queue_eval *best = NULL;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct queue_eval *eval = self->evals[i];
        uint32_t p;
        if (eval->waiting == 0 || eval->submitter != submitter ||
            (best && eval->served >= best->served))
            continue;
        struct queue_link *link = queue_link_find(eval, peer);
        if (link && link->claimed_ms > 0 && queue_link_top(eval, link, &p))
            best = eval;
    }
    return best;
}

static struct grant grant_of(struct queue *self, struct queue_eval *eval, struct queue_peer *peer,
                             const struct queue_event *event, struct queue_out *out)
{
    return (struct grant){.self = self,
                          .eval = eval,
                          .peer = peer,
                          .link = queue_link_get(eval, peer),
                          .now_ms = event->now_ms,
                          .out = out};
}

static void refuse(struct queue *self, const struct queue_event *event,
                   const struct queue_eval *eval, struct queue_out *out)
{
    const struct wire_claim *claim = &event->msg->claim;
    outbox_add(&out->said, event->peer, WIRE_NOWORK)->nowork =
        (struct wire_work){.eid = claim->eid,
                           .fence = eval ? eval->ballot : claim->fence,
                           .queued = eval ? queue_queued(eval) : 0};
    self->stats.nowork++;
}

static uint32_t serve_other(struct queue *self, const struct queue_eval *eval,
                            struct queue_peer *peer, const struct queue_event *event,
                            struct queue_out *out)
{
    struct queue_eval *other = furthest_behind(self, eval->submitter, peer);
    if (!other || other == eval || event->now_ms < other->adopt_until_ms ||
        other->served + QUEUE_QUANTUM_MS >= eval->served)
        return 0;
    struct grant grant = grant_of(self, other, peer, event, out);
    return give_modules(&grant, event->msg->claim.slots);
}

void queue_claim(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    const struct wire_claim *claim = &event->msg->claim;
    struct queue_eval *eval = queue_eval_find(self, claim->eid);
    struct queue_peer *peer = queue_peer_find(self, event->peer);
    if (!peer)
        self->stats.ignored++;
    if (!eval || !peer) {
        refuse(self, event, eval, out);
        return;
    }
    struct grant grant = grant_of(self, eval, peer, event, out);
    grant.link->claimed_ms = event->now_ms ? event->now_ms : 1;
    grant.link->lacks_room = claim->chores == 0;
    queue_link_take_ready(eval, grant.link, claim);
    if (peer->load.is_draining || peer->load.is_sick || event->now_ms < eval->adopt_until_ms) {
        grant.link->is_hungry = true;
        refuse(self, event, eval, out);
        return;
    }
    uint32_t used = serve_other(self, eval, peer, event, out);
    used += give_modules(&grant, claim->slots - used);
    while (used < claim->slots && take_over(&grant))
        used++;
    grant.is_idle = used < claim->slots;
    grant.link->is_hungry = grant.is_idle;
    give_chores(&grant, claim->chores, claim->slots - used);
    if (out->said.count == 0)
        refuse(self, event, eval, out);
}
