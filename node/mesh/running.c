/* Reports which modules and clones of an evaluation are running. The leader reads that from its
 * queue. Any other node combines its own attempts with the leader's last report, which is cached as
 * a `struct view`. */
#include "node/mesh/running.h"

#include "node/mesh/clone.h"
#include "node/mesh/led.h"
#include "node/mesh/progress.h"
#include "node/mesh/step.h"
#include "node/mesh/view.h"
#include "proto/base/mem.h"

#define SLOW_LIFETIME_MS (5 * WORK_ACTIVITY_MS / 2)

static size_t list_assigned_modules(const struct mesh *self, uint64_t eval,
                                    struct mesh_running **out_owned)
{
    size_t attempt_total = queue_attempts(self->queue, eval, NULL, 0);
    size_t count = 0;
    owned_mem struct queue_attempt *attempts = mem_new_array(attempt_total + 1, sizeof *attempts);
    *out_owned = mem_new_array(attempt_total + 1, sizeof **out_owned);
    queue_attempts(self->queue, eval, attempts, attempt_total);
    for (size_t i = 0; i < attempt_total; i++)
        if (attempts[i].work.m != WORK_CHORE && !attempts[i].is_waiting)
            (*out_owned)[count++] =
                (struct mesh_running){.work = attempts[i].work,
                                      .peer = attempts[i].peer,
                                      .since_ms = attempts[i].since_ms,
                                      .tally = progress_tally(self, &attempts[i].work)};
    return count;
}

/* Lists the modules that run on this node; the local agent knows them without the leader's
 * report. */
static size_t list_local_modules(const struct mesh *self, uint64_t eval, struct mesh_running *list)
{
    owned_mem struct wire_running *items = mem_new_array(AGENT_SLOTS_MAX, sizeof *items);
    size_t found = agent_items(self->agent, eval, self->now_ms, items, AGENT_SLOTS_MAX);
    size_t count = 0;
    for (size_t i = 0; i < found && i < AGENT_SLOTS_MAX; i++)
        if (items[i].phase == WORK_RUNNING && items[i].work.m != WORK_CHORE)
            list[count++] = (struct mesh_running){.work = items[i].work,
                                                  .peer = self->self,
                                                  .since_ms = self->now_ms - items[i].elapsed_ms,
                                                  .tally = progress_tally(self, &items[i].work)};
    return count;
}

size_t mesh_running(const struct mesh *self, uint64_t eval, struct mesh_running **out_owned)
{
    if (led_find(self, eval))
        return list_assigned_modules(self, eval, out_owned);
    const struct view *view = view_find(self, eval);
    *out_owned = mem_new_array(AGENT_SLOTS_MAX + (view ? view->count : 0) + 1, sizeof **out_owned);
    size_t count = list_local_modules(self, eval, *out_owned);
    for (size_t i = 0; view && i < view->count; i++)
        if (view->running[i].peer != self->self)
            (*out_owned)[count++] = view->running[i];
    return count;
}

size_t mesh_cloning(const struct mesh *self, uint64_t eval, struct mesh_clone **out_owned)
{
    bool is_led = led_find(self, eval) != NULL;
    const struct view *view = is_led ? NULL : view_find(self, eval);
    size_t count = is_led ? clone_list(self, eval, NULL, 0) : view ? view->clone_count : 0;
    *out_owned = mem_new_array(count + 1, sizeof **out_owned);
    if (is_led)
        clone_list(self, eval, *out_owned, count);
    for (size_t i = 0; view && i < count; i++)
        (*out_owned)[i] = view->clones[i];
    return count;
}

bool mesh_is_preparing(const struct mesh *self, uint64_t eval)
{
    if (led_find(self, eval))
        return queue_left(self->queue, eval).chores > 0 || clone_list(self, eval, NULL, 0) > 0;
    const struct view *view = view_find(self, eval);
    return view && view->is_preparing;
}

/* Returns the step of an evaluation that waits, and else WORK_NO_STEP. */
static enum work_step find_wait(const struct mesh *self, const struct led *led)
{
    if (led->hold == LED_HOLDING || clone_awaits_secret(self, led->eval))
        return WORK_AWAITING_MAJORITY;
    return queue_awaited(self->queue, led->eval);
}

enum work_step mesh_preparation_step(const struct mesh *self, uint64_t eval)
{
    const struct led *led = led_find(self, eval);
    if (led && find_wait(self, led) != WORK_NO_STEP)
        return find_wait(self, led);
    if (led)
        return clone_list(self, eval, NULL, 0) > 0 ? WORK_CLONING
                                                   : queue_preparation_step(self->queue, eval);
    if (own_is_stranded(self->own, eval))
        return WORK_AWAITING_MAJORITY;
    const struct view *view = view_find(self, eval);
    return view ? view->step : WORK_NO_STEP;
}

struct work_slots mesh_awaited_slots(const struct mesh *self, uint64_t eval)
{
    if (queue_awaited(self->queue, eval) == WORK_AWAITING_SLOT)
        return queue_slots(self->queue);
    const struct view *view = led_find(self, eval) ? NULL : view_find(self, eval);
    return view ? view->slots : (struct work_slots){0};
}

static size_t count_projects(const struct mesh *self, uint64_t eval)
{
    const struct doc *doc = mesh_doc(self, eval);
    return doc_student_count(doc ? doc->req : NULL);
}

/* Several nodes or sessions may report. The first stays until it falls silent or goes on. */
void running_take_activity(struct mesh *self, uint64_t peer, const struct work *work,
                           const struct work_activity *activity)
{
    struct led *led = led_find(self, work->eval);
    if (!led ||
        (led->slow.node && (led->slow.node != peer || !work_is_same(&led->slow_work, work))))
        return;
    size_t count = count_projects(self, work->eval);
    bool is_lone_step =
        count == 1 && activity->step == queue_preparation_step(self->queue, work->eval);
    bool is_shown =
        activity->seconds > 0 && work->p < count && (activity->is_import || is_lone_step);
    if (is_shown || led->slow.node)
        step_effect(self, MESH_RUNNING)->eval = work->eval;
    led->slow = is_shown
                    ? (struct work_preparation){.node = peer, .p = work->p, .activity = *activity}
                    : (struct work_preparation){0};
    led->slow_work = *work;
    led->slow_until_ms = self->now_ms + SLOW_LIFETIME_MS;
}

struct work_preparation mesh_preparation(const struct mesh *self, uint64_t eval)
{
    const struct led *led = led_find(self, eval);
    if (!led) {
        const struct view *view = view_find(self, eval);
        return view ? view->preparation : (struct work_preparation){0};
    }
    struct work_preparation preparation = led->slow;
    queue_count_steps(self->queue, eval, count_projects(self, eval), preparation.counts);
    preparation.counts[WORK_CLONING] = (uint32_t)clone_list(self, eval, NULL, 0);
    return preparation;
}

void running_review_waits(struct mesh *self)
{
    for (size_t i = 0; i < self->led_count; i++) {
        struct led *led = self->leds[i];
        enum work_step wait = find_wait(self, led);
        struct work_slots slots = mesh_awaited_slots(self, led->eval);
        bool has_expired = led->slow.node && led->slow_until_ms <= self->now_ms;
        if (has_expired)
            led->slow = (struct work_preparation){0};
        if (has_expired || wait != led->wait || memcmp(&slots, &led->slots, sizeof slots) != 0)
            step_effect(self, MESH_RUNNING)->eval = led->eval;
        led->wait = wait;
        led->slots = slots;
    }
}

struct periods mesh_periods(const struct mesh *self, uint64_t eval)
{
    const struct view *view = led_find(self, eval) ? NULL : view_find(self, eval);
    return view ? view->periods : *own_periods(self->own, eval);
}

/* ---- reports to other nodes ------------------------------------------------------------------ */

/* Returns the progress of the clones as an owned array for a LIVE message. */
static struct wire_clone *encode_clones(const struct mesh *self, uint64_t eval, size_t *count)
{
    owned_mem struct mesh_clone *clones = NULL;
    *count = mesh_cloning(self, eval, &clones);
    *count = *count < WIRE_CLONES_MAX ? *count : WIRE_CLONES_MAX;
    struct wire_clone *encoded = mem_new_array(*count + 1, sizeof *encoded);
    for (size_t i = 0; i < *count; i++)
        encoded[i] = (struct wire_clone){
            .p = clones[i].p,
            .phase = (uint8_t)clones[i].phase,
            .bytes = clones[i].bytes,
            .objects = clones[i].objects,
            .tries = (uint16_t)(clones[i].tries < UINT16_MAX ? clones[i].tries : UINT16_MAX)};
    return encoded;
}

void running_send(struct mesh *self, uint64_t peer, uint64_t eval)
{
    const struct led *led = led_find(self, eval);
    if (!led || peer == self->self)
        return;
    owned_mem struct mesh_running *running = NULL;
    size_t count = mesh_running(self, eval, &running);
    count = count < WIRE_RUNNING_MAX ? count : WIRE_RUNNING_MAX;
    owned_mem struct wire_attempt *attempts = mem_new_array(count + 1, sizeof *attempts);
    for (size_t i = 0; i < count; i++)
        attempts[i] =
            (struct wire_attempt){.p = running[i].work.p,
                                  .m = running[i].work.m,
                                  .n = (uint16_t)running[i].work.n,
                                  .repeats = (uint8_t)running[i].work.repeats.kinds,
                                  .node = running[i].peer,
                                  .elapsed_ms = (uint32_t)(self->now_ms - running[i].since_ms),
                                  .passed = running[i].tally.passed,
                                  .failed = running[i].tally.failed,
                                  .errors = running[i].tally.errors,
                                  .skipped = running[i].tally.skipped};
    size_t clone_count;
    owned_mem struct wire_clone *clones = encode_clones(self, eval, &clone_count);
    const struct periods *periods = own_periods(self->own, eval);
    struct wire_msg msg = {.kind = WIRE_LIVE,
                           .live = {.eid = eval,
                                    .fence = led->ballot,
                                    .preparing = mesh_is_preparing(self, eval),
                                    .step = (uint8_t)mesh_preparation_step(self, eval),
                                    .slots = mesh_awaited_slots(self, eval),
                                    .preparation = mesh_preparation(self, eval),
                                    .attempts = attempts,
                                    .attempt_count = count,
                                    .clones = clones,
                                    .clone_count = clone_count,
                                    .periods = periods->items,
                                    .period_count = periods->count}};
    step_send(self, peer, &msg);
}
