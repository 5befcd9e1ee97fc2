#include "node/mesh/clone.h"

#include "node/mesh/clone_get.h"
#include "node/mesh/led.h"
#include "node/mesh/minority.h"
#include "node/mesh/replicas.h"
#include "node/mesh/step.h"
#include "node/mesh/tree.h"
#include "proto/base/mem.h"

#define ADOPT_MOST 64 /* sources in one delta */

/* ---- the list -------------------------------------------------------------------------------- */

static struct clone *find(const struct mesh *self, uint64_t eval, uint32_t p)
{
    for (struct clone *at = self->clones; at; at = at->next)
        if (at->work.eval == eval && at->work.p == p)
            return at;
    return NULL;
}

static struct clone *add(struct mesh *self, uint64_t eval, uint32_t p)
{
    struct clone *clone = mem_new(sizeof *clone);
    *clone = (struct clone){.work = {.eval = eval, .p = p, .m = WORK_CHORE},
                            .since_ms = self->now_ms,
                            .at_ms = self->now_ms,
                            .wait_ms = CLONE_RETRY_MS,
                            .progress = {.p = p},
                            .next = self->clones};
    return self->clones = clone;
}

static void stop(struct mesh *self, struct clone *clone)
{
    if (clone->stage == CLONE_RUNS) {
        step_effect(self, MESH_CLONE_STOP)->work = clone->work;
        self->counters.clone_stops++;
    }
    clone->stage = CLONE_RESTS;
    clone->at_ms = self->now_ms;
}

static void drop(struct mesh *self, struct clone *clone)
{
    struct clone **at = &self->clones;
    stop(self, clone);
    while (*at != clone)
        at = &(*at)->next;
    *at = clone->next;
    step_effect(self, MESH_RUNNING)->eval = clone->work.eval;
    free(clone);
}

static void drop_all(struct mesh *self, uint64_t eval)
{
    for (struct clone *at = self->clones, *next; at; at = next) {
        next = at->next;
        if (at->work.eval == eval)
            drop(self, at);
    }
}

void clone_free(struct mesh *self)
{
    for (struct clone *at = self->clones, *next; at; at = next) {
        next = at->next;
        free(at);
    }
}

/* ---- looking --------------------------------------------------------------------------------- */

static bool is_missing(const struct mesh *self, const struct doc *doc, const struct led *led,
                       uint32_t p)
{
    const struct doc_source *source = doc_source(doc, p);
    if (doc_is_uncloned(doc, p))
        return led;
    return source && !mesh_has_blob(self, &source->bundle) &&
           (replicas_has_self(self, doc) || (led && !doc_project_is_complete(doc, p)));
}

static void look(struct mesh *self, const struct doc *doc, struct led *led, uint32_t p)
{
    const struct doc_source *source = doc_source(doc, p);
    struct clone *clone = find(self, doc->id, p);
    if (!is_missing(self, doc, led, p)) {
        if (clone && clone->stage != CLONE_WRITES)
            drop(self, clone);
        if (led && !led->fed[p])
            led_feed_project(self, doc, led, p);
        return;
    }
    if (!clone)
        clone = add(self, doc->id, p);
    static const struct hash none;
    const struct hash *bundle = source ? &source->bundle : &none;
    bool is_another = !mesh_is_same_hash(bundle, &clone->bundle);
    bool is_ours = led && ballot_compare(led->ballot, clone->work.ballot) == 0;
    clone->bundle = *bundle;
    clone->has_fetch_failed = clone->has_fetch_failed && !is_another;
    if (!led)
        clone->since_ms = self->now_ms;
    if (clone->stage == CLONE_RUNS && (is_another || !is_ours))
        stop(self, clone);
    if (clone->stage == CLONE_RESTS && (is_another || clone->at_ms <= self->now_ms))
        clone_advance(self, doc, led, clone);
}

/* What another leader found and is here, or needs nothing more, is made ours. */
static bool is_to_adopt(const struct mesh *self, const struct doc *doc, const struct led *led,
                        uint32_t p)
{
    const struct doc_source *source = doc_source(doc, p);
    if (!source || ballot_compare(source->ballot, led->ballot) >= 0)
        return false;
    return mesh_has_blob(self, &source->bundle) || doc_project_is_complete(doc, p);
}

static void adopt(struct mesh *self, const struct doc *doc, struct led *led)
{
    struct doc_source list[ADOPT_MOST];
    size_t count = 0;
    for (uint32_t p = 0; p < led->fed_count && count < ADOPT_MOST && !led->is_adopting; p++) {
        if (!is_to_adopt(self, doc, led, p))
            continue;
        list[count] = *doc_source(doc, p);
        list[count++].ballot = led->ballot;
    }
    if (count == 0)
        return;
    led->is_adopting = true;
    pending_append(self, PENDING_ADOPT,
                   &(struct delta){.id = doc->id, .sources = list, .source_count = count})
        ->ending.work = (struct work){.eval = doc->id, .ballot = led->ballot};
}

/* A source under a higher ballot: somebody else leads, whose fence has not come yet. */
static void hear(struct mesh *self, const struct doc *doc, const struct led *led, uint32_t p)
{
    const struct doc_source *source = doc_source(doc, p);
    if (source && ballot_compare(source->ballot, led->ballot) > 0)
        step_own(self,
                 (struct own_event){.kind = OWN_HEARD, .id = doc->id, .fence = source->ballot});
}

static void look_at(struct mesh *self, const struct doc *doc, const struct delta *delta)
{
    struct led *led = led_find(self, doc->id);
    size_t count = delta ? delta->source_count : doc->req->project_count;
    for (size_t i = 0; i < count; i++) {
        uint32_t p = delta ? delta->sources[i].p : (uint32_t)i;
        if (p >= doc->req->project_count)
            continue;
        if (led)
            hear(self, doc, led, p);
        look(self, doc, led, p);
    }
    if (led)
        adopt(self, doc, led);
    step_recheck_secret(self, doc->id, &doc->req->secret);
}

void clone_look(struct mesh *self, uint64_t eval)
{
    const struct doc *doc = mesh_doc(self, eval);
    if (doc && doc_is_gone(doc))
        drop_all(self, eval);
    if (!doc || !doc->req)
        return;
    if (mesh_is_git(doc) && !mesh_is_over(doc)) {
        look_at(self, doc, NULL);
        return;
    }
    if (mesh_is_git(doc))
        drop_all(self, eval);
    step_recheck_secret(self, eval, &doc->req->secret);
}

void clone_look_project(struct mesh *self, uint64_t eval, uint32_t p)
{
    const struct doc *doc = mesh_doc(self, eval);
    struct doc_source source = {.p = p};
    struct delta delta = {.id = eval, .sources = &source, .source_count = 1};
    if (mesh_is_git(doc) && !mesh_is_over(doc))
        look_at(self, doc, &delta);
}

void clone_look_sources(struct mesh *self, const struct delta *delta)
{
    const struct doc *doc = mesh_doc(self, delta->id);
    if (!mesh_is_git(doc) || mesh_is_over(doc))
        return;
    for (size_t i = 0; i < delta->source_count; i++)
        tree_changed(self, doc, delta->sources[i].p);
    look_at(self, doc, delta);
}

/* ---- what comes of it ------------------------------------------------------------------------ */

/* A CLONE that was stopped may have come to its end before it heard so. */
static struct clone *running(const struct mesh *self, const struct work *work)
{
    struct clone *clone = find(self, work->eval, work->p);
    return clone && clone->stage == CLONE_RUNS && work_is_same(&clone->work, work) ? clone : NULL;
}

void clone_ended(struct mesh *self, const struct mesh_event *event)
{
    struct clone *clone = running(self, &event->work);
    const struct delta *delta = event->delta;
    if (!clone)
        return;
    if (delta && delta->source_count == 1 &&
        !(delta->sources[0].is_clusters && minority_holds_back(self, delta->id)))
        clone_write(self, clone, &delta->sources[0]);
    else
        clone_back_off(self, clone);
}

void clone_progress(struct mesh *self, const struct mesh_event *event)
{
    struct clone *clone = running(self, &event->work);
    if (!clone)
        return;
    clone->progress = event->clone;
    clone->progress.p = event->work.p;
    step_effect(self, MESH_RUNNING)->eval = event->work.eval;
}

void clone_appended(struct mesh *self, const struct work *work, bool is_ok)
{
    struct clone *clone = find(self, work->eval, work->p);
    struct led *led = led_find(self, work->eval);
    if (work->m != WORK_CHORE) { /* what was adopted */
        if (led && ballot_compare(led->ballot, work->ballot) == 0)
            led->is_adopting = false;
        if (is_ok)
            clone_look(self, work->eval);
        return;
    }
    if (!clone || clone->stage != CLONE_WRITES)
        return;
    clone_back_off(self, clone);
    if (is_ok) {
        clone->at_ms = self->now_ms;
        clone_look_project(self, work->eval, work->p);
    }
}

void clone_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok)
{
    struct clone *clone = find(self, fetch->work.eval, fetch->work.p);
    if (!clone || clone->stage != CLONE_FETCHES || clone->fetch != fetch->token)
        return;
    self->counters.bundles += is_ok && !clone->is_for_secret;
    clone->stage = CLONE_RESTS;
    clone->at_ms = self->now_ms;
    if (!is_ok && clone->is_for_secret)
        clone_back_off(self, clone);
    else if (!is_ok)
        clone->has_fetch_failed = true;
    clone_look_project(self, fetch->work.eval, fetch->work.p);
}

void clone_member(struct mesh *self)
{
    for (struct clone *at = self->clones; at; at = at->next)
        if (at->stage == CLONE_RESTS)
            at->at_ms = self->now_ms;
}

/* ---- time ------------------------------------------------------------------------------------ */

void clone_tick(struct mesh *self)
{
    for (struct clone *at = self->clones, *next; at; at = next) {
        next = at->next;
        if (at->stage == CLONE_RESTS && at->at_ms <= self->now_ms)
            clone_look_project(self, at->work.eval, at->work.p);
    }
}

uint64_t clone_deadline(const struct mesh *self)
{
    uint64_t first = UINT64_MAX;
    for (const struct clone *at = self->clones; at; at = at->next)
        if (at->stage == CLONE_RESTS && at->at_ms < first)
            first = at->at_ms;
    return first;
}

bool clone_awaits_secret(const struct mesh *self, uint64_t eval)
{
    const struct clone *at = self->clones;
    while (at && (at->work.eval != eval || at->wait_ms == CLONE_RETRY_MS))
        at = at->next;
    const struct doc *doc = at ? mesh_doc(self, eval) : NULL;
    return doc && doc->req && !mesh_has_blob(self, &doc->req->secret);
}

size_t clone_list(const struct mesh *self, uint64_t eval, struct mesh_clone *out, size_t room)
{
    size_t count = 0;
    if (!led_find(self, eval))
        return 0;
    for (const struct clone *at = self->clones; at; at = at->next) {
        if (at->work.eval != eval)
            continue;
        if (count < room) {
            out[count] = at->progress;
            out[count].tries = at->progress.tries ? at->progress.tries : at->work.n;
        }
        count++;
    }
    return count;
}
