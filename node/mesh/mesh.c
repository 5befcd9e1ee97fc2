#include "node/mesh/absent.h"
#include "node/mesh/changes.h"
#include "node/mesh/clone.h"
#include "node/mesh/copies.h"
#include "node/mesh/edit.h"
#include "node/mesh/excerpt.h"
#include "node/mesh/failure.h"
#include "node/mesh/frames.h"
#include "node/mesh/joining.h"
#include "node/mesh/leader.h"
#include "node/mesh/led.h"
#include "node/mesh/members.h"
#include "node/mesh/minority.h"
#include "node/mesh/owning.h"
#include "node/mesh/pending.h"
#include "node/mesh/progress.h"
#include "node/mesh/refetch.h"
#include "node/mesh/results.h"
#include "node/mesh/secret.h"
#include "node/mesh/share.h"
#include "node/mesh/running.h"
#include "node/mesh/step.h"
#include "node/mesh/submission.h"
#include "node/mesh/submit.h"
#include "node/mesh/tree.h"
#include "node/mesh/view.h"
#include "node/mesh/execution.h"
#include "proto/base/mem.h"

#include <assert.h>

/* ---- life ------------------------------------------------------------------------------------ */

/* Whose an open evaluation was when this node last heard of it. */
static void tell_owner(void *arg, const struct doc *doc)
{
    if (doc->fence)
        step_agent(arg, (struct agent_event){
                            .kind = AGENT_OWNER, .eval = doc->id, .ballot = doc->fence->ballot});
}

/* Who cannot store what a module leaves runs none. */
static unsigned usable_slots(const struct mesh *self)
{
    return self->is_short || self->is_sick ? 0 : self->slots;
}

static void set_slots(struct mesh *self, unsigned slots, bool is_short)
{
    self->slots = slots;
    self->is_short = is_short;
    step_agent(self, (struct agent_event){.kind = AGENT_SLOTS,
                                          .slots = usable_slots(self),
                                          .capacity = self->capacity});
}

/* Announces the slots at once: a node that says that it is ready again must have some. */
static void set_fitness(struct mesh *self, bool is_short, bool is_sick)
{
    self->is_sick = is_sick;
    set_slots(self, self->slots, is_short);
    self->config.self.caps.slots = (uint16_t)usable_slots(self);
    members_announce_self(self);
}

static bool needs_copy(const void *self) { return mesh_needs_copy(self); }

static bool is_gone(const void *self, uint64_t node)
{
    const struct listed_member *member = member_list_find(mesh_member_list(self), node);
    return !member || (!member->is_live && member->status == WIRE_RETIRED);
}

struct mesh *mesh_new(const struct mesh_config *config)
{
    struct mesh *self = mem_new(sizeof *self);
    self->config = *config;
    self->self = id_node_short(&config->self.node);
    self->now_ms = config->now_ms;
    self->appends_end = &self->appends;
    self->step = step_new();
    self->swim = swim_new(&(struct swim_config){.self = config->self,
                                                .timing = config->timing,
                                                .boot = config->boot,
                                                .seed = config->seed,
                                                .now_ms = config->now_ms,
                                                .faults = config->faults});
    self->own = own_new(&(struct own_config){.node = config->self.node,
                                             .name = config->self.name,
                                             .addr = config->self.address,
                                             .gen = config->self.gen,
                                             .docs = config->docs,
                                             .seed = config->seed + 1,
                                             .now_ms = config->now_ms,
                                             .needs_copy = needs_copy,
                                             .is_gone = is_gone,
                                             .arg = self,
                                             .mutation = config->mutation});
    self->queue =
        queue_new(&(struct queue_config){.self = self->self,
                                         .seed = config->seed + 2,
                                         .fault = config->balance_fault,
                                         .prepare_timeout_ms = config->prepare_timeout_ms});
    self->agent = agent_new(&(struct agent_config){.self = self->self,
                                                   .seed = config->seed + 3,
                                                   .chores = config->chores,
                                                   .fault = config->balance_fault});
    self->sync = sync_new(&(struct sync_config){.self = self->self,
                                                .docs = config->docs,
                                                .seed = config->seed + 4,
                                                .mutation = config->mutation,
                                                .now_ms = config->now_ms});
    copies_init(self);
    joining_init(self);
    absent_init(self);
    refetch_init(self);
    set_slots(self, config->slots, false);
    config->docs->each_open(config->docs->arg, tell_owner, self);
    members_update_loads(self);
    if (wire_member_is_worker(&config->self)) /* it only reads: it never accepts or leads */
        step_own(self, (struct own_event){.kind = OWN_LEAVE});
    return self;
}

static void free_fetches(struct mesh *self)
{
    for (struct pending_fetch *at = self->fetches, *next; at; at = next) {
        next = at->next;
        if (at->incoming)
            results_free(at->incoming);
        free(at);
    }
}

void mesh_free(struct mesh *self)
{
    if (!self)
        return;
    step_free(self->step);
    pending_free_appends(self);
    free_fetches(self);
    led_free(self);
    frames_free(self);
    progress_free(self);
    failure_forget(self, 0);
    view_forget(self, 0);
    tree_forget(self, 0);
    clone_free(self);
    copies_free(self);
    joining_free(self);
    member_list_fini(&self->members);
    refetch_free(self);
    share_forget(self, 0);
    submission_free(self);
    edit_free(self);
    sync_free(self->sync);
    agent_free(self->agent);
    queue_free(self->queue);
    own_free(self->own);
    swim_free(self->swim);
    free(self);
}

/* ---- events ---------------------------------------------------------------------------------- */

static void tick(struct mesh *self)
{
    if (swim_deadline(self->swim) <= self->now_ms)
        step_swim(self, (struct swim_event){.kind = SWIM_TICK});
    if (own_deadline(self->own) <= self->now_ms)
        step_own(self, (struct own_event){.kind = OWN_TICK});
    if (queue_deadline(self->queue) <= self->now_ms)
        step_queue(self, (struct queue_event){.kind = QUEUE_TICK});
    if (agent_deadline(self->agent) <= self->now_ms)
        step_agent(self, (struct agent_event){.kind = AGENT_TICK});
    if (sync_deadline(self->sync) <= self->now_ms)
        step_sync(self, (struct sync_event){.kind = SYNC_TICK});
    if (self->led_count > 0 && self->loads_updated_ms + MEMBERS_LOAD_MS <= self->now_ms) {
        members_update_loads(self);
        running_review_waits(self);
    }
    submit_tick(self);
    edit_tick(self);
    if (minority_tick(self))
        clone_member(self);
    clone_tick(self);
    excerpt_tick(self);
    copies_tick(self);
    refetch_tick(self);
}

static void drain(struct mesh *self)
{
    if (self->is_draining)
        return;
    self->is_draining = true;
    members_announce_self(self);
    copies_drain(self);
    step_agent(self, (struct agent_event){.kind = AGENT_DRAIN});
    step_own(self, (struct own_event){.kind = OWN_LEAVE});
}

struct ids {
    uint64_t *list;
    size_t count, room;
};

static void add_id(void *arg, const struct doc *doc)
{
    struct ids *ids = arg;
    ids->list = mem_grow(ids->list, &ids->room, ids->count + 1, sizeof *ids->list);
    ids->list[ids->count++] = doc->id;
}

/* What an earlier life of this node left open. */
static void begin(struct mesh *self)
{
    struct ids open = {0};
    if (self->is_begun)
        return;
    self->is_begun = true;
    self->config.docs->each_open(self->config.docs->arg, add_id, &open);
    for (size_t i = 0; i < open.count; i++)
        step_recheck(self, open.list[i], WORK_CHORE);
    free(open.list);
}

static void take(struct mesh *self, const struct mesh_event *event)
{
    struct wire_bytes bytes = {.data = event->bytes, .len = event->len};
    switch (event->kind) {
    case MESH_TICK:
        break;
    case MESH_DATAGRAM:
        step_swim(self, (struct swim_event){.kind = SWIM_PACKET,
                                            .node = event->peer,
                                            .boot = event->boot,
                                            .addr = event->addr,
                                            .bytes = bytes,
                                            .is_unused = joining_is_unused(self)});
        break;
    case MESH_SEND_FAILED:
        step_swim(self, (struct swim_event){.kind = SWIM_SEND_FAILED, .addr = event->addr});
        break;
    case MESH_UNREACHABLE:
        step_swim(self, (struct swim_event){.kind = SWIM_UNREACHABLE, .addr = event->addr});
        break;
    case MESH_FRAME:
        frames_receive(self, event->peer, event->bytes, event->len);
        break;
    case MESH_LINK_DOWN:
        members_link_down(self, event);
        break;
    case MESH_MOVES:
        submit_moves(self, event->peer);
        break;
    case MESH_PROBED:
        step_swim(self, (struct swim_event){.kind = event->is_ok ? SWIM_CONNECTED : SWIM_REFUSED,
                                            .seq = (uint32_t)event->token});
        break;
    case MESH_JOIN:
        step_swim(self, (struct swim_event){.kind = SWIM_JOIN_ADDRESS, .addr = event->addr});
        break;
    case MESH_RETIRE:
        absent_retire(self, event->peer);
        break;
    case MESH_RESOLVED:
        joining_resolved(self, event);
        break;
    case MESH_APPENDED:
        changes_appended(self, event);
        break;
    case MESH_FETCHED:
        changes_fetched(self, event);
        break;
    case MESH_DAMAGED:
        refetch_damaged(self, &event->blob);
        break;
    case MESH_GEN_PERSISTED:
        step_swim(self, (struct swim_event){.kind = SWIM_GEN_PERSISTED, .gen = event->token});
        break;
    case MESH_SUBMIT:
        submit_take(self, event);
        break;
    case MESH_CANCEL:
        step_own(self,
                 (struct own_event){.kind = OWN_CANCEL, .id = event->eval, .token = event->token});
        break;
    case MESH_ASK:
        step_own(self,
                 (struct own_event){.kind = OWN_ASK, .id = event->eval, .token = event->token});
        break;
    case MESH_REFRESH:
        step_sync(self, (struct sync_event){.kind = SYNC_REFRESH, .token = event->token});
        break;
    case MESH_NOTE:
        pending_append(self, PENDING_NOTE, event->delta)->caller_token = event->token;
        break;
    case MESH_EDIT:
        edit_begin(self, event->token, event->edit);
        break;
    case MESH_CLONED:
        clone_ended(self, event);
        break;
    case MESH_CLONE_PROGRESS:
        clone_progress(self, event);
        break;
    case MESH_WANTS_SLOT:
        step_agent(self, (struct agent_event){.kind = AGENT_WANTS_SLOT, .work = event->work});
        break;
    case MESH_BEGUN:
        execution_begun(self, &event->work);
        break;
    case MESH_WAITS:
        step_agent(self, (struct agent_event){.kind = AGENT_WAITS, .work = event->work});
        break;
    case MESH_LONG:
        progress_report_long(self, &event->work);
        break;
    case MESH_FREED:
        step_agent(self, (struct agent_event){.kind = AGENT_FREED, .work = event->work});
        break;
    case MESH_ENDED:
        execution_ended(self, &event->ending, event->delta);
        break;
    case MESH_PROGRESS:
        progress_update(self, 0, &event->work, &event->tally);
        break;
    case MESH_EXTENDED:
        progress_extend(self, &event->work, event->extra_ms);
        break;
    case MESH_ACTIVITY:
        progress_report_activity(self, &event->work, &event->activity);
        if (event->work.m == WORK_CHORE && event->activity.seconds == 0)
            step_agent(self, (struct agent_event){.kind = AGENT_PREPARES,
                                                  .work = event->work,
                                                  .step = (enum work_step)event->activity.step});
        break;
    case MESH_STARTS:
        progress_report_startup(self, &event->work, event->start_ms);
        break;
    case MESH_SLOTS:
        self->capacity = event->capacity;
        set_slots(self, event->slots, self->is_short);
        break;
    case MESH_ROOM:
        set_fitness(self, !event->is_ok, self->is_sick);
        break;
    case MESH_HEALTH:
        set_fitness(self, self->is_short, !event->is_ok);
        break;
    case MESH_LOSSES:
        members_announce_losses(self, event->losses);
        break;
    case MESH_FREE:
        members_announce_free(self, event->free_mib);
        break;
    case MESH_DRAIN:
        drain(self);
        break;
    case MESH_VERIFY:
        self->is_drained = false;
        self->must_verify = true;
        copies_verify(self);
        drain(self);
        break;
    case MESH_LEAVE:
        absent_leave(self);
        step_sync(self, (struct sync_event){.kind = SYNC_LEAVE});
        step_swim(self, (struct swim_event){.kind = SWIM_LEAVE});
        break;
    }
}

static void tell_store_digest(struct mesh *self)
{
    uint32_t shash = (uint32_t)docs_root(self->config.docs);
    if (shash == self->shash)
        return;
    self->shash = shash;
    step_swim(self, (struct swim_event){.kind = SWIM_SHASH, .shash = shash});
}

static void tell_drained(struct mesh *self)
{
    if (!self->is_draining || self->is_drained || !self->is_agent_drained || !self->is_handed_over ||
        !copies_finish(self))
        return;
    self->is_drained = true;
    step_effect(self, MESH_DRAINED);
}

/* ---- steps ----------------------------------------------------------------------------------- */

static void act(struct mesh *self, const struct step_event *event)
{
    switch (event->kind) {
    case STEP_SWIM:
        members_step(self, &event->swim);
        break;
    case STEP_OWN:
        owning_step(self, &event->own);
        break;
    case STEP_QUEUE:
        leader_step(self, &event->queue);
        break;
    case STEP_AGENT:
        execution_step(self, &event->agent);
        break;
    case STEP_SYNC:
        owning_step_sync(self, &event->sync);
        break;
    case STEP_MESSAGE:
        frames_receive_local(self, event->msg);
        break;
    }
}

static void look(struct mesh *self, const struct step_recheck *look)
{
    if (doc_hash_is_set(&look->secret))
        secret_release(self, look->eval, &look->secret);
    else if (look->p == WORK_CHORE)
        clone_look(self, look->eval);
    else
        clone_look_project(self, look->eval, look->p);
}

/* Until nobody has anything left to say. */
static void settle(struct mesh *self)
{
    struct step_event event;
    struct step_recheck at;
    for (;;) {
        if (step_next_event(self, &event))
            act(self, &event);
        else if (step_next_recheck(self, &at))
            look(self, &at);
        else
            return;
    }
}

void mesh_step(struct mesh *self, const struct mesh_event *event, struct mesh_out *out)
{
    step_begin(self, out);
    self->now_ms = event->now_ms > self->now_ms ? event->now_ms : self->now_ms;
    self->wall_ms = event->wall_ms;
    begin(self);
    take(self, event);
    settle(self);
    tick(self);
    tell_store_digest(self);
    settle(self);
    joining_tick(self);
    absent_tick(self);
    members_announce_load(self);
    settle(self);
    tell_drained(self);
}

static uint64_t earlier(uint64_t a, uint64_t b) { return a < b ? a : b; }

uint64_t mesh_deadline(const struct mesh *self)
{
    uint64_t at = swim_deadline(self->swim);
    at = earlier(at, own_deadline(self->own));
    at = earlier(at, queue_deadline(self->queue));
    at = earlier(at, agent_deadline(self->agent));
    at = earlier(at, members_deadline(self));
    at = earlier(at, sync_deadline(self->sync));
    at = earlier(at, catch_up_deadline(self->catch_up));
    at = earlier(at, submit_deadline(self));
    at = earlier(at, edit_deadline(self));
    at = earlier(at, minority_deadline(self));
    at = earlier(at, clone_deadline(self));
    at = earlier(at, excerpt_deadline(self));
    at = earlier(at, copies_deadline(self));
    at = earlier(at, refetch_deadline(self));
    if (self->led_count > 0)
        at = earlier(at, self->loads_updated_ms + MEMBERS_LOAD_MS);
    return self->is_begun ? at : self->now_ms;
}

/* ---- questions ------------------------------------------------------------------------------- */

const struct swim *mesh_members(const struct mesh *self) { return self->swim; }

enum catch_up_state mesh_catch_up(const struct mesh *self)
{
    return catch_up_state(self->catch_up);
}

bool mesh_is_cut(const struct mesh *self, uint64_t peer) { return own_is_cut(self->own, peer); }

bool mesh_is_slot_wanted(const struct mesh *self, unsigned slot)
{
    return agent_is_slot_wanted(self->agent, slot);
}

struct mesh_load mesh_load(const struct mesh *self)
{
    struct agent_load agent = agent_load(self->agent, self->now_ms);
    struct queue_waiting waiting = queue_waiting(self->queue);
    struct mesh_load load = {.slots = agent.slots,
                             .running = agent.busy,
                             .waiting = waiting.modules + agent.waiting,
                             .waiting_ms = waiting.ms,
                             .preparing = agent.chores,
                             .started = agent_stats(self->agent).started,
                             .owned = self->led_count};
    return load;
}
