/* Applies the effects of two state machines: own, which elects leaders and decides final results,
 * and sync, which replicates documents. Each effect becomes an effect for the host, a pending
 * append or fetch, or an event for another machine. */
#include "node/mesh/owning.h"

#include "node/mesh/absent.h"
#include "node/mesh/frames.h"
#include "node/mesh/home.h"
#include "node/mesh/joining.h"
#include "node/mesh/led.h"
#include "node/mesh/members.h"
#include "node/mesh/pending.h"
#include "node/mesh/step.h"
#include "node/mesh/view.h"
#include "proto/base/mem.h"

/* ---- leadership (own) ------------------------------------------------------------------------ */

static void report_refusal(struct mesh *self, const struct own_effect *from)
{
    static const char *const reasons[] = {[OWN_TOO_FEW] = "too-few-replicas",
                                          [OWN_TOO_LATE] = "replicas-too-late",
                                          [OWN_TAKEN] = "id-taken",
                                          [OWN_NO_DISK] = "store-not-writable",
                                          [OWN_LEAVING] = "draining"};
    struct mesh_effect *effect = step_effect(self, MESH_REFUSED);
    effect->eval = from->id;
    effect->reason = reasons[from->why];
    effect->retry_s = from->retry_s;
    step_recheck(self, from->id,
                 WORK_CHORE); /* Releases a repository token that came with the refused request. */
}

static void gossip_ballot(struct mesh *self, const struct own_effect *from)
{
    struct wire_msg *msg = step_scratch(self, sizeof *msg);
    msg->kind = WIRE_FENCE;
    msg->fence = (struct wire_fence_news){.eid = from->id, .fence = from->fence, .gen = from->gen};
    step_swim(self, (struct swim_event){.kind = SWIM_NEWS, .msg = msg});
}

/* Reports the end of a read of a document: to the part of the mesh that started it, or to the
 * host. */
static void finish_read(struct mesh *self, const struct own_effect *from)
{
    if (from->token & MESH_OWN_TOKEN) {
        if (!home_read_done(self, from->token))
            frames_resume(self, from->token);
        return;
    }
    struct mesh_effect *effect = step_effect(self, MESH_ANSWER);
    effect->eval = from->id;
    effect->token = from->token;
    effect->is_ok = from->is_ok;
    effect->stale_ms = from->stale_ms;
}

/* Fetches the sources that a replica needs before it responds to a PUT. The sender has the bundles,
 * but may have deleted the repositories' token (the secret), so the other replicas are asked
 * too. */
static void fetch_for_own(struct mesh *self, const struct own_effect *effect)
{
    uint64_t sources[1 + DOC_REPS_MAX] = {effect->peer};
    size_t count = 1;
    for (size_t i = 0; effect->secret && effect->at && i < effect->at->rep_count; i++) {
        uint64_t node = id_node_short(&effect->at->reps[i]);
        if (node != self->self && node != effect->peer)
            sources[count++] = node;
    }
    struct pending_blobs wanted = {
        .blobs = effect->blobs, .count = effect->blob_count, .has_secret = effect->secret};
    struct pending_fetch *fetch = pending_fetch(self, &wanted, sources, count);
    fetch->caller_token = effect->token;
    if (effect->req)
        fetch->held = (struct pending_secret){.eval = effect->id, .hash = effect->req->secret};
}

static void apply_own_effect(struct mesh *self, const struct own_effect *effect)
{
    struct mesh_effect *out;
    switch (effect->kind) {
    case OWN_APPEND:
        pending_append(self, PENDING_OWN, effect->delta)->caller_token = effect->token;
        break;
    case OWN_SEND:
        step_send(self, effect->peer, &effect->msg);
        break;
    case OWN_FETCH:
        fetch_for_own(self, effect);
        break;
    case OWN_ACCEPTED:
        if (home_accepted(self, effect->id, effect->replicas))
            break;
        out = step_effect(self, MESH_ACCEPTED);
        out->eval = effect->id;
        out->replicas = effect->replicas;
        break;
    case OWN_REFUSED:
        if (!home_refused(self, effect->id, effect->why))
            report_refusal(self, effect);
        break;
    case OWN_ACTIVE:
        members_update_loads(self); /* The first offers depend on them. */
        led_begin(self, effect->id, effect->fence);
        break;
    case OWN_STRANDED:
        step_effect(self, MESH_RUNNING)->eval = effect->id;
        break;
    case OWN_STEPPED_DOWN:
        led_end(self, effect->id);
        break;
    case OWN_NEWS:
        gossip_ballot(self, effect);
        break;
    case OWN_FINAL:
        led_end(self, effect->id);
        step_recheck(self, effect->id, WORK_CHORE);
        view_forget(self, effect->id);
        step_effect(self, MESH_FINAL)->eval = effect->id;
        break;
    case OWN_CANCELLED:
        out = step_effect(self, MESH_CANCELLED);
        out->eval = effect->id;
        out->token = effect->token;
        out->is_ok = effect->is_ok;
        break;
    case OWN_ANSWER:
        finish_read(self, effect);
        break;
    case OWN_HANDED_OVER:
        self->is_handed_over = true;
        break;
    }
}

static void fini_own_out(void *object) { own_out_fini(object); }

void owning_step(struct mesh *self, const struct own_event *event)
{
    struct own_out *out = mem_new(sizeof *out);
    step_hold(self, out, fini_own_out);
    own_step(self->own, event, out);
    for (size_t i = 0; i < out->count; i++)
        apply_own_effect(self, &out->effects[i]);
}

/* ---- replication (sync) ---------------------------------------------------------------------- */

static void send_sync(struct mesh *self, uint64_t peer, struct wire_msg msg)
{
    if (msg.kind == WIRE_DIFF)
        msg.diff.store = (uint8_t)catch_up_store(self->catch_up);
    step_send(self, peer, &msg);
}

static void apply_sync_effect(struct mesh *self, const struct sync_effect *effect)
{
    switch (effect->kind) {
    case SYNC_APPEND:
        pending_append(self, PENDING_SYNC, effect->delta)->caller_token = effect->token;
        break;
    case SYNC_SEND:
        send_sync(self, effect->peer, effect->msg);
        break;
    case SYNC_COPIED:
        joining_step(self, (struct catch_up_event){.kind = CATCH_UP_COPIED, .peer = effect->peer});
        break;
    case SYNC_SYNCED:
        absent_send(self, effect->peer);
        step_own(self, (struct own_event){.kind = OWN_SYNCED, .peer = effect->peer});
        joining_step(self, (struct catch_up_event){.kind = CATCH_UP_ROUND,
                                                   .peer = effect->peer,
                                                   .store = effect->store});
        break;
    case SYNC_WHOLE:
        self->was_whole = true;
        step_effect(self, MESH_WHOLE);
        break;
    case SYNC_REFRESHED:
        step_effect(self, MESH_REFRESHED)->token = effect->token;
        break;
    }
}

static void fini_sync_out(void *object) { sync_out_fini(object); }

void owning_step_sync(struct mesh *self, const struct sync_event *event)
{
    struct sync_out *out = mem_new(sizeof *out);
    step_hold(self, out, fini_sync_out);
    if (event->kind == SYNC_MEMBER)
        joining_step(self, (struct catch_up_event){.kind = CATCH_UP_PEER,
                                                   .peer = event->peer,
                                                   .is_live = event->is_ok});
    sync_step(self->sync, event, out);
    for (size_t i = 0; i < out->count; i++)
        apply_sync_effect(self, &out->effects[i]);
}
