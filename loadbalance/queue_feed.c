/* What there is to do, as the documents say it. */
#include "loadbalance/queue_inner.h"
#include "loadbalance/session.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

/* Resets the failures and the ready nodes of a project whose plan no longer counts. */
static void forget_chores(struct queue_eval *eval, struct queue_project *project)
{
    project->chore = (struct queue_task){.n = project->chore.n};
    project->failures = 0;
    for (size_t i = 0; i < eval->link_count; i++)
        queue_link_set(eval, eval->links[i], project->p, 0, LINK_READY | LINK_FAILED);
}

void queue_add_project(struct queue *self, const struct queue_event *event)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    const struct queue_project *known = eval ? queue_project_find(eval, event->p) : NULL;
    if (!eval || (known && !known->is_over) || !queue_project_add(eval, event->p)) {
        self->stats.ignored++;
        return;
    }
    struct queue_project *project = &eval->projects[event->p];
    if (known && !event->has_plan)
        forget_chores(eval, project);
    project->is_over = false;
    project->has_plan = event->has_plan;
    project->estimate_ms = event->estimate_ms;
    project->needs = event->needs;
    project->home = event->home;
    project->home_until_ms = event->now_ms + QUEUE_HOME_MS;
    project->chore.estimate_ms = queue_prepare_ms(self, project);
    eval->wanted_slots = event->wanted_slots > 1 ? event->wanted_slots : 0;
    eval->guessed_slots = event->guessed_slots;
    eval->help_until_ms = event->now_ms + QUEUE_HELP_MS;
    queue_project_refresh(eval, project);
}

void queue_needs(struct queue *self, const struct queue_event *event)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    struct queue_project *project = eval ? queue_project_find(eval, event->p) : NULL;
    if (!project || (project->needs.python == event->needs.python &&
                     project->needs.services == event->needs.services))
        return;
    project->needs = event->needs;
    eval->is_news = true;
}

static void module_over(struct queue_eval *eval, struct queue_project *project, uint32_t m,
                        struct queue_out *out)
{
    struct queue_task *task = &project->modules[m];
    if (task->run) {
        if (!task->run->is_ended)
            queue_cancel(task->run, 1, out);
        queue_run_free(task->run);
    }
    if (task->state == TASK_WAITING)
        queue_task_leave(eval, project, m, TASK_OVER);
    task->state = TASK_OVER;
}

/* A session that begins with a wanted module cannot get the modules before it, so these may need a
 * further session. That is worth it if a failure may end the run, or the start is known to be
 * cheap. */
static bool may_start_wanted_first(const struct queue *self, const struct queue_project *project,
                                   const struct queue_event *event)
{
    uint64_t work_ms = 0;
    for (size_t i = 0; i < event->module_count; i++)
        work_ms += event->modules[i].estimate_ms;
    return event->may_stop ||
           (project->start_ms > 0 &&
            !session_is_costly(project->start_ms, work_ms / u64_max(self->slots, 1)));
}

/* The list is all that is left of the project's plan. Another plan may have taken its place (two
 * nodes that prepared it at the same time found different modules): then what was over is to be
 * done again, and what it does not have is over. */
void queue_add_modules(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    struct queue_project *project = eval ? queue_project_add(eval, event->p) : NULL;
    if (!project) {
        self->stats.ignored++;
        return;
    }
    project->is_over = false;
    if (project->running == 0 || project->divide_ms > 0) /* else it runs in parts already */
        project->divide_ms = event->divide_ms;
    project->start_ms = project->start_ms ? project->start_ms : event->start_ms;
    project->has_plan = true;
    eval->wanted_slots = 0;
    project->held_until_ms = 0; /* and its evaluation counts anew with the next tick */
    /* A plan that was on its way when the chore was given up replaces that end. */
    if (project->chore.state == TASK_GIVEN_UP && !BALANCE_BREAKS(self, BALANCE_STAY_GIVEN_UP))
        project->chore.state = TASK_NONE;
    owned_mem bool *is_left = mem_new_array(project->module_capacity + 1, sizeof *is_left);
    for (size_t i = 0; i < event->module_count; i++)
        if (event->modules[i].m < project->module_capacity)
            is_left[event->modules[i].m] = true;
    for (uint32_t m = 0; m < project->module_capacity; m++)
        if (project->modules[m].state != TASK_NONE && !is_left[m])
            module_over(eval, project, m, out);
    bool may_start_first = may_start_wanted_first(self, project, event);
    for (size_t i = 0; i < event->module_count; i++) {
        const struct queue_module *module = &event->modules[i];
        struct queue_task *task = queue_task_add(project, module->m);
        if (!task || task->state == TASK_WAITING || task->state == TASK_RUNNING ||
            (task->state == TASK_OVER && BALANCE_BREAKS(self, BALANCE_KEEP_OLD_PLAN))) {
            self->stats.ignored++;
            continue;
        }
        task->estimate_ms = module->estimate_ms ? module->estimate_ms : 1;
        task->deck = module->deck;
        task->bond = event->is_undivided ? 1 : module->bond;
        if (BALANCE_BREAKS(self, BALANCE_IGNORE_BONDS))
            task->bond = 0;
        task->is_measured = module->is_measured;
        task->is_wanted = module->is_wanted && may_start_first;
        task->kin = module->kin;
        task->repeats = (struct repeats){0};
        queue_task_wait(eval, project, module->m);
    }
    queue_project_refresh(eval, project);
}

/* How long it took against how long was thought: what is left is judged by it. */
static void learn(struct queue_project *project, const struct queue_event *event)
{
    struct queue_task *task = &project->modules[event->m];
    uint32_t took_ms = event->took_ms;
    if (took_ms == 0 || task->state == TASK_NONE || task->state == TASK_OVER)
        return;
    project->spent_ms += took_ms;
    project->thought_ms += task->estimate_ms;
}

/* The first result of a module that was only guessed replaces the guesses of its kin that wait. */
static void teach_kin(struct queue_eval *eval, const struct queue_task *task, uint32_t took_ms)
{
    if (task->kin == 0 || task->is_measured || took_ms == 0)
        return;
    for (uint32_t p = 0; p < eval->project_count; p++) {
        struct queue_project *project = &eval->projects[p];
        for (uint32_t m = 0; project->waiting > 0 && m < project->module_capacity; m++) {
            struct queue_task *other = &project->modules[m];
            if (other->kin != task->kin || other->is_measured || other->state != TASK_WAITING)
                continue;
            queue_task_leave(eval, project, m, TASK_NONE);
            other->estimate_ms = took_ms;
            other->is_measured = true;
            queue_task_wait(eval, project, m);
        }
    }
}

void queue_module_over(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    struct queue_project *project = eval ? queue_project_add(eval, event->p) : NULL;
    if (project && queue_task_add(project, event->m)) {
        learn(project, event);
        module_over(eval, project, event->m, out);
        if (event->is_typical)
            teach_kin(eval, &project->modules[event->m], event->took_ms);
    } else {
        self->stats.ignored++;
    }
}

static void stop_chores(const struct queue_eval *eval, uint32_t p, struct queue_out *out)
{
    for (size_t i = 0; i < eval->link_count; i++) {
        if (!(queue_link_bits(eval->links[i], p) & LINK_PREPARING))
            continue;
        struct queue_run *run = queue_run_find_chore(eval->links[i]->peer, eval->id, p);
        if (!run)
            continue;
        if (!run->is_ended)
            queue_cancel(run, 1, out);
        queue_run_free(run);
    }
}

void queue_project_over(struct queue *self, const struct queue_event *event, struct queue_out *out)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    struct queue_project *project = eval ? queue_project_add(eval, event->p) : NULL;
    if (!project) {
        self->stats.ignored++;
        return;
    }
    project->is_over = true;
    eval->wanted_slots = 0;
    for (uint32_t m = 0; m < project->module_capacity; m++)
        if (project->modules[m].state != TASK_NONE)
            module_over(eval, project, m, out);
    stop_chores(eval, event->p, out);
    queue_project_refresh(eval, project);
}

static void retry_project(struct queue_eval *eval, struct queue_project *project)
{
    if (project->chore.state == TASK_GIVEN_UP) {
        project->chore = (struct queue_task){.estimate_ms = project->chore.estimate_ms,
                                             .n = project->chore.n};
        project->failures = 0;
        for (size_t i = 0; i < eval->link_count; i++)
            queue_link_set(eval, eval->links[i], project->p, 0, LINK_FAILED);
    }
    for (uint32_t m = 0; m < project->module_capacity; m++) {
        struct queue_task *task = &project->modules[m];
        if (task->state != TASK_GIVEN_UP)
            continue;
        task->losses = task->runner_losses = task->node_losses = 0;
        task->passed_by = 0;
        queue_task_wait(eval, project, m);
    }
    queue_project_refresh(eval, project);
}

void queue_retry(struct queue *self, const struct queue_event *event)
{
    struct queue_eval *eval = queue_eval_find(self, event->eval);
    for (size_t p = 0; eval && p < eval->project_count; p++)
        if (eval->projects[p].is_known && !eval->projects[p].is_over)
            retry_project(eval, &eval->projects[p]);
}
