/* The working memory of one mesh_step(): a FIFO queue of events for the state machines, a second
 * one of rechecks, and the objects that events and effects borrow. Those objects are freed only
 * when the next step begins, because the host reads the effects after the step has returned. */
#include "node/mesh/step.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define EFFECT_ARENA_BYTES 4096

struct hold {
    void (*fini)(void *object);
    void *object;
};

struct step {
    struct mesh_out *out;
    struct step_event *events;
    size_t event_next, event_count, event_capacity;
    struct step_recheck *rechecks;
    size_t recheck_next, recheck_count, recheck_capacity;
    struct hold *holds;
    size_t hold_count, hold_capacity;
};

/* ---- memory and effects ---------------------------------------------------------------------- */

struct step *step_new(void) { return mem_new(sizeof(struct step)); }

static void release_held_objects(struct step *self)
{
    for (size_t i = 0; i < self->hold_count; i++) {
        self->holds[i].fini(self->holds[i].object);
        free(self->holds[i].object);
    }
    self->hold_count = 0;
}

void step_free(struct step *self)
{
    release_held_objects(self);
    free(self->events);
    free(self->rechecks);
    free(self->holds);
    free(self);
}

void step_begin(struct mesh *self, struct mesh_out *out)
{
    release_held_objects(self->step);
    if (out->arena)
        arena_free(out->arena);
    out->arena = arena_new(EFFECT_ARENA_BYTES);
    out->count = 0;
    self->step->out = out;
}

void step_hold(struct mesh *self, void *object, void (*fini)(void *object))
{
    struct step *step = self->step;
    array_append(step->holds, step->hold_count, step->hold_capacity,
                 (struct hold){.fini = fini, .object = object});
}

void *step_scratch(struct mesh *self, size_t bytes)
{
    return arena_take(self->step->out->arena, bytes);
}

void *step_copy(struct mesh *self, const void *bytes, size_t len)
{
    void *copy = step_scratch(self, len + 1);
    return len ? memcpy(copy, bytes, len) : copy;
}

struct mesh_effect *step_effect(struct mesh *self, enum mesh_effect_kind kind)
{
    struct mesh_out *out = self->step->out;
    out->effects = mem_grow(out->effects, &out->capacity, out->count + 1, sizeof *out->effects);
    struct mesh_effect *effect = &out->effects[out->count++];
    *effect = (struct mesh_effect){.kind = kind};
    return effect;
}

void mesh_out_fini(struct mesh_out *self)
{
    free(self->effects);
    if (self->arena)
        arena_free(self->arena);
    *self = (struct mesh_out){0};
}

/* ---- events ---------------------------------------------------------------------------------- */

static void enqueue_event(struct mesh *self, struct step_event event)
{
    struct step *step = self->step;
    array_append(step->events, step->event_count, step->event_capacity, event);
}

void step_own(struct mesh *self, struct own_event event)
{
    event.now_ms = self->now_ms;
    event.wall_ms = self->wall_ms;
    enqueue_event(self, (struct step_event){.kind = STEP_OWN, .own = event});
}

void step_agent(struct mesh *self, struct agent_event event)
{
    event.now_ms = self->now_ms;
    enqueue_event(self, (struct step_event){.kind = STEP_AGENT, .agent = event});
}

void step_queue(struct mesh *self, struct queue_event event)
{
    event.now_ms = self->now_ms;
    enqueue_event(self, (struct step_event){.kind = STEP_QUEUE, .queue = event});
}

void step_swim(struct mesh *self, struct swim_event event)
{
    event.now_ms = self->now_ms;
    enqueue_event(self, (struct step_event){.kind = STEP_SWIM, .swim = event});
}

void step_sync(struct mesh *self, struct sync_event event)
{
    event.now_ms = self->now_ms;
    enqueue_event(self, (struct step_event){.kind = STEP_SYNC, .sync = event});
}

bool step_next_event(struct mesh *self, struct step_event *out)
{
    struct step *step = self->step;
    if (step->event_next == step->event_count) {
        step->event_next = step->event_count = 0;
        return false;
    }
    *out = step->events[step->event_next++];
    return true;
}

/* ---- rechecks -------------------------------------------------------------------------------- */

static bool is_same_recheck(const struct step_recheck *a, const struct step_recheck *b)
{
    return a->eval == b->eval && a->p == b->p &&
           memcmp(&a->secret, &b->secret, sizeof a->secret) == 0;
}

static void enqueue_recheck(struct mesh *self, struct step_recheck recheck)
{
    struct step *step = self->step;
    for (size_t i = step->recheck_next; i < step->recheck_count; i++)
        if (is_same_recheck(&step->rechecks[i], &recheck))
            return;
    array_append(step->rechecks, step->recheck_count, step->recheck_capacity, recheck);
}

void step_recheck(struct mesh *self, uint64_t eval, uint32_t p)
{
    enqueue_recheck(self, (struct step_recheck){.eval = eval, .p = p});
}

void step_recheck_secret(struct mesh *self, uint64_t eval, const struct hash *secret)
{
    if (doc_hash_is_set(secret))
        enqueue_recheck(self, (struct step_recheck){.eval = eval, .secret = *secret});
}

bool step_next_recheck(struct mesh *self, struct step_recheck *out)
{
    struct step *step = self->step;
    if (step->recheck_next == step->recheck_count) {
        step->recheck_next = step->recheck_count = 0;
        return false;
    }
    *out = step->rechecks[step->recheck_next++];
    return true;
}

/* ---- messages -------------------------------------------------------------------------------- */

void step_send_to(struct mesh *self, uint64_t peer, const struct wire_addr *addr,
                  const struct wire_msg *msg)
{
    owned_buf bytes = BUF_INIT;
    assert(peer != self->self);
    wire_encode(msg, &bytes);
    struct mesh_effect *effect = step_effect(self, MESH_SEND_FRAME);
    effect->peer = peer;
    effect->addr = *addr;
    effect->bytes = step_copy(self, bytes.data, bytes.len);
    effect->len = bytes.len;
}

void step_send(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    struct swim_view view;
    if (peer == self->self)
        enqueue_event(self, (struct step_event){.kind = STEP_MESSAGE,
                                                .msg = step_copy(self, msg, sizeof *msg)});
    else if (swim_member(self->swim, peer, &view))
        step_send_to(self, peer, &view.member.addr, msg);
}
