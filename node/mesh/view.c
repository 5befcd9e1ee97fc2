/* A bounded cache of the leaders' LIVE reports, with one view for each evaluation. A report
 * replaces the previous view, and wakes the watching clients (MESH_RUNNING) only if it differs. */
#include "node/mesh/view.h"

#include "node/mesh/led.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

#define VIEWS_MAX        256
#define VIEW_LIFETIME_MS 30000 /* Older reports are ignored. */

static void free_view(struct view *view)
{
    free(view->running);
    free(view->clones);
    free(view);
}

void view_forget(struct mesh *self, uint64_t eval)
{
    for (struct view **at = &self->views; *at;) {
        struct view *view = *at;
        if (eval && view->eval != eval) {
            at = &view->next;
            continue;
        }
        *at = view->next;
        self->view_count--;
        free_view(view);
    }
}

/* Inserts at the head of the list, and evicts the oldest view if the cache is full. */
static void add_view(struct mesh *self, struct view *view)
{
    view->next = self->views;
    self->views = view;
    if (++self->view_count <= VIEWS_MAX)
        return;
    struct view **at = &self->views;
    while ((*at)->next)
        at = &(*at)->next;
    free_view(*at);
    *at = NULL;
    self->view_count--;
}

const struct view *view_find(const struct mesh *self, uint64_t eval)
{
    const struct doc *doc = mesh_doc(self, eval);
    for (const struct view *view = self->views; view; view = view->next)
        if (view->eval == eval)
            return doc && doc->fence && view->received_ms + VIEW_LIFETIME_MS > self->now_ms &&
                           ballot_compare(view->ballot, doc->fence->ballot) == 0
                       ? view
                       : NULL;
    return NULL;
}

static struct mesh_running decode_attempt(const struct mesh *self, const struct wire_live *live,
                                          const struct wire_attempt *attempt)
{
    uint64_t age_ms = attempt->elapsed_ms < self->now_ms ? attempt->elapsed_ms : self->now_ms;
    return (struct mesh_running){.work = {.eval = live->eid,
                                          .p = attempt->p,
                                          .m = attempt->m,
                                          .n = attempt->n,
                                          .repeats = {.kinds = attempt->repeats},
                                          .ballot = live->fence},
                                 .peer = attempt->node,
                                 .since_ms = self->now_ms - age_ms,
                                 .tally = {.passed = attempt->passed,
                                           .failed = attempt->failed,
                                           .errors = attempt->errors,
                                           .skipped = attempt->skipped}};
}

static bool are_same_clones(const struct view *a, const struct view *b)
{
    if (a->clone_count != b->clone_count)
        return false;
    for (size_t i = 0; i < a->clone_count; i++) {
        const struct mesh_clone *x = &a->clones[i], *y = &b->clones[i];
        if (x->p != y->p || x->phase != y->phase || x->bytes != y->bytes ||
            x->objects != y->objects || x->tries != y->tries)
            return false;
    }
    return true;
}

/* An activity's line changes only together with its seconds. */
static bool is_same_preparation(const struct work_preparation *a, const struct work_preparation *b)
{
    return memcmp(a->counts, b->counts, sizeof a->counts) == 0 && a->node == b->node &&
           a->activity.seconds == b->activity.seconds;
}

/* Compares all members except the times of the modules. */
static bool is_same_view(const struct view *a, const struct view *b)
{
    if (a->count != b->count || !are_same_clones(a, b) || a->is_preparing != b->is_preparing ||
        a->step != b->step || memcmp(&a->slots, &b->slots, sizeof a->slots) != 0 ||
        !is_same_preparation(&a->preparation, &b->preparation) ||
        ballot_compare(a->ballot, b->ballot) != 0)
        return false;
    for (size_t i = 0; i < a->count; i++)
        if (!work_is_same(&a->running[i].work, &b->running[i].work) ||
            a->running[i].peer != b->running[i].peer ||
            a->running[i].work.repeats.kinds != b->running[i].work.repeats.kinds ||
            memcmp(&a->running[i].tally, &b->running[i].tally, sizeof a->running[i].tally) != 0)
            return false;
    return true;
}

/* An unknown phase is shown as the last known phase. */
static struct mesh_clone decode_clone(const struct wire_clone *clone)
{
    enum mesh_clone_phase phase = clone->phase < MESH_CLONE_PHASES
                                      ? (enum mesh_clone_phase)clone->phase
                                      : MESH_CLONE_INDEXING;
    return (struct mesh_clone){.p = clone->p,
                               .phase = phase,
                               .bytes = clone->bytes,
                               .objects = clone->objects,
                               .tries = clone->tries};
}

void view_on_live(struct mesh *self, uint64_t peer, const struct wire_live *live)
{
    if (live->fence.owner != peer || led_find(self, live->eid))
        return;
    struct view *view = mem_new(sizeof *view);
    *view = (struct view){.eval = live->eid,
                          .ballot = live->fence,
                          .received_ms = self->now_ms,
                          .is_preparing = live->preparing,
                          .slots = live->slots,
                          .preparation = live->preparation,
                          .step = live->step < WORK_STEPS ? live->step : WORK_NO_STEP,
                          .periods = periods_of(live->periods, live->period_count),
                          .running = mem_new_array(live->attempt_count + 1, sizeof *view->running),
                          .clones = mem_new_array(live->clone_count + 1, sizeof *view->clones)};
    for (size_t i = 0; i < live->attempt_count; i++)
        view->running[view->count++] = decode_attempt(self, live, &live->attempts[i]);
    for (size_t i = 0; i < live->clone_count; i++)
        view->clones[view->clone_count++] = decode_clone(&live->clones[i]);
    const struct view *old = self->views;
    while (old && old->eval != live->eid)
        old = old->next;
    if (!old || !is_same_view(old, view))
        step_effect(self, MESH_RUNNING)->eval = live->eid;
    view_forget(self, live->eid);
    add_view(self, view);
}
