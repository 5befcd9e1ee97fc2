#include "node/mesh/members.h"

#include "node/mesh/absent.h"
#include "node/mesh/clone.h"
#include "node/mesh/copies.h"
#include "node/mesh/leader.h"
#include "node/mesh/step.h"
#include "node/mesh/submit.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

/* ---- what the others hear -------------------------------------------------------------------- */

static bool takes_part(const struct swim_view *view)
{
    return view->is_compatible &&
           (view->member.st == WIRE_STATE_ALIVE || view->member.st == WIRE_STATE_SUSPECT);
}

static void tell_load(struct mesh *self, uint64_t peer, const struct swim_view *view)
{
    const struct wire_load *load = swim_load(self->swim, peer);
    if (wire_member_is_worker(&self->config.self)) /* it leads nothing */
        return;
    struct queue_load known = {.slots = view->member.caps.slots,
                               .free = mesh_free_slots(self, view),
                               .eta_ms = load ? load->eta_ms : 0,
                               .rtt_us = view->is_self ? 0 : view->rtt_ms * 1000,
                               .pythons = view->member.caps.pythons,
                               .services = view->member.caps.services,
                               .is_draining = view->member.flags & WIRE_FLAG_DRAINING,
                               .is_sick = view->member.flags & WIRE_FLAG_SICK};
    step_queue(self, (struct queue_event){.kind = QUEUE_PEER, .peer = peer, .load = known});
}

void members_update_loads(struct mesh *self)
{
    self->loads_updated_ms = self->now_ms;
    for (size_t i = 0; i < swim_count(self->swim); i++) {
        struct swim_view view;
        swim_at(self->swim, i, &view);
        if (takes_part(&view))
            tell_load(self, id_node_short(&view.member.node), &view);
    }
}

static void lose(struct mesh *self, uint64_t node, enum queue_loss loss)
{
    step_queue(self, (struct queue_event){.kind = QUEUE_PEER_LOST, .peer = node, .loss = loss});
    step_agent(self, (struct agent_event){.kind = AGENT_PEER_LOST, .peer = node});
    submit_peer_lost(self, node);
}

static void tell_machines(struct mesh *self, const struct swim_view *view, enum swim_what what)
{
    uint64_t node = id_node_short(&view->member.node);
    enum wire_state st = view->member.st;
    bool is_there = takes_part(view);
    struct own_member member = {.node = view->member.node,
                                .gen = view->member.gen,
                                .state = st == WIRE_STATE_LEFT ? OWN_LEFT
                                         : is_there            ? OWN_ALIVE
                                                               : OWN_DEAD,
                                .is_refused = view->is_refused,
                                .is_apart = st <= WIRE_STATE_SUSPECT && !view->is_compatible,
                                .is_draining = view->member.flags & WIRE_FLAG_DRAINING};
    bool is_full = !wire_member_is_worker(&view->member);
    if (what == SWIM_RESTART)
        lose(self, node, QUEUE_RESTARTED);
    else if (!is_there)
        lose(self, node, st == WIRE_STATE_LEFT ? QUEUE_LEFT : is_full ? QUEUE_DIED : QUEUE_KILLED);
    /* own and sync know only full nodes, and a worker does not synchronise its store. */
    if (is_full)
        step_own(self, (struct own_event){.kind = OWN_MEMBER, .member = member});
    else if (!is_there)
        step_own(self, (struct own_event){.kind = OWN_PROBE_END, .peer = node});
    if (is_full && !mesh_is_worker(self, self->self) && what != SWIM_CHANGED)
        step_sync(self, (struct sync_event){.kind = SYNC_MEMBER, .peer = node, .is_ok = is_there});
    if (is_full && !mesh_is_worker(self, self->self))
        member_list_observe(&self->members, &view->member, self->now_ms);
    copies_member(self, view);
    if (is_there)
        tell_load(self, node, view);
    if (is_there && is_full && what != SWIM_CHANGED)
        clone_member(self);
}

static void on_member(struct mesh *self, const struct swim_effect *told)
{
    struct swim_view view;
    struct mesh_effect *effect = step_effect(self, MESH_MEMBER);
    effect->peer = told->node;
    effect->what = told->what;
    if (!swim_member(self->swim, told->node, &view))
        return;
    effect->addr = view.member.addr;
    /* A suspect is a member still: what it has is taken away when it is dead. */
    if (!view.is_self && told->what != SWIM_SUSPECT && told->what != SWIM_ALIVE)
        tell_machines(self, &view, told->what);
}

/* ---- news ------------------------------------------------------------------------------------ */

static bool is_final(const struct mesh *self, uint64_t eval)
{
    struct docs_info info;
    return self->config.docs->info(self->config.docs->arg, eval, &info) && info.is_final;
}

static void on_told(struct mesh *self, const struct wire_msg *msg)
{
    if (msg->kind == WIRE_FENCE) {
        const struct wire_fence_news *news = &msg->fence;
        step_own(self,
                 (struct own_event){.kind = OWN_HEARD, .id = news->eid, .fence = news->fence});
        bool is_foreign = mesh_is_worker(self, self->self) && !mesh_doc(self, news->eid);
        if (!is_final(self, news->eid) && !is_foreign) /* nobody would tell the agent to forget it */
            step_agent(self, (struct agent_event){
                                 .kind = AGENT_OWNER, .eval = news->eid, .ballot = news->fence});
        return;
    }
    const struct wire_work *work = &msg->work;
    const struct doc *doc = mesh_doc(self, work->eid);
    size_t peers;
    (void)swim_alive(self->swim, &peers);
    leader_on_ballot(self, work->eid, work->fence);
    /* Who has not got the request yet hears of it by an OFFER. */
    if (doc && doc->req && !doc_is_final(doc) && !doc->cancel && work->fence.owner != self->self)
        step_agent(self, (struct agent_event){.kind = AGENT_MESSAGE,
                                              .peer = work->fence.owner,
                                              .submitter = doc->req->who,
                                              .is_link = mesh_is_by_link(doc),
                                              .msg = step_copy(self, msg, sizeof *msg),
                                              .peers = (uint32_t)peers});
}

/* ---- effects --------------------------------------------------------------------------------- */

static void send_datagram(struct mesh *self, const struct swim_effect *from)
{
    struct mesh_effect *effect = step_effect(self, MESH_SEND_DATAGRAM);
    effect->addr = from->addr;
    effect->peer = from->node;
    effect->bytes = step_copy(self, from->bytes.data, from->bytes.len);
    effect->len = from->bytes.len;
}

static void exit_with(struct mesh *self, enum swim_exit why)
{
    struct mesh_effect *effect = step_effect(self, MESH_EXIT);
    effect->reason = why == SWIM_EXIT_COPY ? "copied-node" : "generation-exhausted";
}

/* Workers do not probe each other: there may be thousands. */
static void doubt(struct mesh *self, uint64_t peer)
{
    struct swim_view view;
    if (!mesh_is_worker(self, peer))
        step_own(self, (struct own_event){.kind = OWN_DOUBT, .peer = peer});
    else if (!mesh_is_worker(self, self->self) && swim_member(self->swim, peer, &view) &&
             takes_part(&view))
        step_own(self, (struct own_event){.kind = OWN_PROBE, .peer = peer});
}

static void act(struct mesh *self, const struct swim_effect *effect)
{
    struct mesh_effect *out;
    switch (effect->kind) {
    case SWIM_SEND:
        send_datagram(self, effect);
        break;
    case SWIM_SEND_FRAME:
        step_send_to(self, effect->node, &effect->addr, effect->msg);
        break;
    case SWIM_CONNECT:
        out = step_effect(self, MESH_PROBE);
        out->peer = effect->node;
        out->addr = effect->addr;
        out->token = effect->seq;
        doubt(self, effect->node);
        break;
    case SWIM_PERSIST_GEN:
        step_effect(self, MESH_PERSIST_GEN)->gen = effect->gen;
        break;
    case SWIM_MEMBER:
        on_member(self, effect);
        break;
    case SWIM_TOLD:
        on_told(self, effect->msg);
        break;
    case SWIM_SHASH_DIFFERS:
        step_sync(self, (struct sync_event){.kind = SYNC_DIFFERS, .peer = effect->node});
        break;
    case SWIM_STRANGER:
        out = step_effect(self, MESH_STRANGER);
        out->peer = effect->node;
        out->addr = effect->addr;
        break;
    case SWIM_LEFT_DONE:
        absent_left(self);
        step_effect(self, MESH_GONE);
        break;
    case SWIM_EXIT:
        exit_with(self, effect->exit);
        break;
    }
}

void members_step(struct mesh *self, const struct swim_event *event)
{
    struct swim_out out = {0};
    struct swim_event dated = *event;
    dated.wall_ms = self->wall_ms;
    swim_step(self->swim, &dated, &out);
    for (size_t i = 0; i < out.count; i++)
        act(self, &out.effects[i]);
    swim_out_fini(&out);
}

void members_link_down(struct mesh *self, const struct mesh_event *event)
{
    if (event->link_end == MESH_LINK_LOST)
        step_swim(self, (struct swim_event){.kind = SWIM_LINK_LOST, .node = event->peer});
    if (event->link_end != MESH_LINK_BYE)
        doubt(self, event->peer);
    step_own(self, (struct own_event){.kind = OWN_LINK_DOWN, .peer = event->peer});
    step_sync(self, (struct sync_event){.kind = SYNC_LINK_DOWN, .peer = event->peer});
    if (event->link_end != MESH_LINK_BYE)
        step_sync(self, (struct sync_event){.kind = SYNC_DOUBT, .peer = event->peer});
    submit_peer_lost(self, event->peer);
    copies_link_down(self, event->peer, event->link_end == MESH_LINK_LOST);
}

/* ---- own load -------------------------------------------------------------------------------- */

void members_announce_self(struct mesh *self)
{
    struct wire_member *member = step_scratch(self, sizeof *member);
    struct swim_view view;
    swim_member(self->swim, self->self, &view);
    *member = self->config.self;
    const uint32_t changing = WIRE_FLAG_DRAINING | WIRE_FLAG_FULL | WIRE_FLAG_SICK;
    member->flags = (view.member.flags & ~changing) | (self->is_sick ? WIRE_FLAG_SICK : 0) |
                    (self->is_draining || self->is_short ? WIRE_FLAG_DRAINING : 0) |
                    (self->is_short ? WIRE_FLAG_FULL : 0);
    step_swim(self, (struct swim_event){.kind = SWIM_SELF, .member = member});
}

void members_announce_free(struct mesh *self, uint32_t free_mib)
{
    uint32_t told = self->config.self.caps.free_mib;
    if ((free_mib > told ? free_mib - told : told - free_mib) <= told / 10)
        return;
    self->config.self.caps.free_mib = free_mib;
    members_announce_self(self);
}

void members_announce_losses(struct mesh *self, uint32_t losses)
{
    if (losses == self->config.self.caps.losses)
        return;
    self->config.self.caps.losses = losses;
    members_announce_self(self);
}

uint64_t members_deadline(const struct mesh *self)
{
    uint32_t slots = agent_load(self->agent, self->now_ms).slots;
    bool is_told = slots == self->config.self.caps.slots;
    return is_told ? UINT64_MAX : self->slots_announced_ms + MEMBERS_SLOTS_MS;
}

static void tell_own_slots(struct mesh *self, uint32_t slots)
{
    if (members_deadline(self) > self->now_ms)
        return;
    self->slots_announced_ms = self->now_ms;
    self->config.self.caps.slots = (uint16_t)slots;
    members_announce_self(self);
}

void members_announce_load(struct mesh *self)
{
    struct agent_load agent = agent_load(self->agent, self->now_ms);
    tell_own_slots(self, agent.slots);
    struct queue_waiting waiting = queue_waiting(self->queue);
    struct wire_load load = {
        .free_slots = (uint8_t)(agent.free < UINT8_MAX ? agent.free : UINT8_MAX),
        .queued = (uint16_t)u64_min(waiting.modules + agent.waiting, UINT16_MAX),
        .preparing = (uint16_t)u64_min(waiting.projects + agent.chores, UINT16_MAX),
        .running = (uint16_t)agent.busy,
        /* It falls with the clock by itself: told when it changes otherwise. */
        .eta_ms = agent.free > 0 ? 0 : agent.eta_ms};
    const struct wire_load *told = swim_load(self->swim, self->self);
    if (told && load.free_slots == told->free_slots && load.queued == told->queued &&
        load.running == told->running && load.preparing == told->preparing)
        return;
    step_swim(self, (struct swim_event){.kind = SWIM_LOAD, .load = load});
}
