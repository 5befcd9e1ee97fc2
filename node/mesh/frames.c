#include "node/mesh/frames.h"

#include "node/mesh/absent.h"
#include "node/mesh/assigned.h"
#include "node/mesh/copies.h"
#include "node/mesh/edit.h"
#include "node/mesh/excerpt.h"
#include "node/mesh/home.h"
#include "node/mesh/keeper.h"
#include "node/mesh/keys.h"
#include "node/mesh/leader.h"
#include "node/mesh/led.h"
#include "node/mesh/results.h"
#include "node/mesh/running.h"
#include "node/mesh/step.h"
#include "node/mesh/submit.h"
#include "node/mesh/view.h"
#include "proto/base/mem.h"

/* Frames that wait for their document; more are dropped, and sent again by who wants something. */
#define DEFERRED_MAX   256
#define DEFERRED_BYTES (256u << 10) /* of one; the longest list of work has half of that */

/* A frame that waits until this node has read the document it is about. */
struct deferred {
    uint64_t token;
    uint64_t peer;
    void *bytes;
    size_t len;
    struct deferred *next;
};

/* ---- what waits for its document ------------------------------------------------------------- */

static void defer(struct mesh *self, uint64_t peer, uint64_t eval, const void *bytes, size_t len)
{
    if (self->deferred_count >= DEFERRED_MAX || len > DEFERRED_BYTES)
        return;
    uint64_t token = MESH_OWN_TOKEN | ++self->last_token;
    struct deferred *deferred = mem_new(sizeof *deferred);
    deferred->token = token;
    deferred->peer = peer;
    deferred->bytes = mem_dup(bytes, len);
    deferred->len = len;
    deferred->next = self->deferreds;
    self->deferreds = deferred;
    self->deferred_count++;
    /* A worker's document may name an old leader: only the sender knows what it has assigned. */
    uint64_t from = mesh_is_worker(self, self->self) ? peer : 0;
    step_own(self, (struct own_event){.kind = OWN_ASK, .id = eval, .peer = from, .token = token});
}

static void fini_deferred(void *what)
{
    struct deferred *deferred = what;
    free(deferred->bytes);
}

static void take_frame(struct mesh *self, uint64_t peer, const void *bytes, size_t len,
                       bool is_deferred);

void frames_resume(struct mesh *self, uint64_t token)
{
    struct deferred **at = &self->deferreds;
    while (*at && (*at)->token != token)
        at = &(*at)->next;
    struct deferred *deferred = *at;
    if (!deferred)
        return;
    *at = deferred->next;
    self->deferred_count--;
    step_hold(self, deferred, fini_deferred);
    take_frame(self, deferred->peer, deferred->bytes, deferred->len, true);
}

/* ---- frames ---------------------------------------------------------------------------------- */

static void to_own(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    step_own(self, (struct own_event){.kind = OWN_MESSAGE, .peer = peer, .msg = msg});
}

static void to_sync(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    step_sync(self, (struct sync_event){.kind = SYNC_MESSAGE, .peer = peer, .msg = msg});
}

static void to_swim(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    step_swim(self, (struct swim_event){.kind = SWIM_FRAME, .node = peer, .msg = msg});
}

static void fini_msg(void *what) { wire_msg_fini(what); }

static void take_talk(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    switch ((int)msg->kind) {
    case WIRE_MSYNC:
    case WIRE_MFULL:
        to_swim(self, peer, msg);
        break;
    case WIRE_READ:
        if (!(msg->read.rid & OWN_RID_SYNC)) { /* somebody wants to know, and not a copy alone */
            running_send(self, peer, msg->read.eid);
            keys_on_read(self, peer, &msg->read);
        }
        to_own(self, peer, msg);
        break;
    case WIRE_LIVE:
        view_on_live(self, peer, &msg->live);
        break;
    case WIRE_FOUND:
        keys_on_found(self, &msg->found);
        break;
    case WIRE_SUBMIT:
        submit_hear(self, peer, &msg->submit);
        break;
    case WIRE_SUBMITTED:
        submit_hear_answer(self, peer, &msg->submitted);
        break;
    case WIRE_PUT:
        to_own(self, peer, msg);
        break;
    case WIRE_PUT_OK:
        if (!(msg->put_ok.rid & OWN_RID_SYNC))
            to_own(self, peer, msg);
        else if (!home_put_ok(self, peer, &msg->put_ok))
            edit_put_ok(self, peer, &msg->put_ok);
        break;
    case WIRE_PUT_LOW:
        if (!(msg->put_low.rid & OWN_RID_SYNC) || !home_put_low(self, &msg->put_low))
            to_own(self, peer, msg);
        break;
    case WIRE_DOC:
        if (msg->doc.rid & OWN_RID_SYNC)
            to_sync(self, peer, msg);
        else
            to_own(self, peer, msg);
        break;
    case WIRE_ABSENT:
        absent_merge(self, &msg->absent);
        break;
    case WIRE_FLUSH:
    case WIRE_FLUSHED:
    case WIRE_SYNC:
    case WIRE_DIFF:
    case WIRE_DELTA:
        to_sync(self, peer, msg);
        break;
    default:
        self->counters.unknown_messages++;
        break;
    }
}

/* Workers take part in membership and read excerpts. Their documents never leave them: a READ is
 * only a probe of the link. */
static void take_worker_talk(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    bool is_worker = mesh_is_worker(self, self->self);
    if (msg->kind == WIRE_MSYNC || msg->kind == WIRE_MFULL)
        to_swim(self, peer, msg);
    else if (msg->kind == WIRE_READ && !is_worker)
        excerpt_send(self, peer, &msg->read);
    else if (msg->kind == WIRE_READ)
        step_send(self, peer,
                  &(struct wire_msg){.kind = WIRE_DOC,
                                     .doc = {.rid = msg->read.rid, .eid = msg->read.eid}});
    else if (msg->kind == WIRE_DOC && is_worker)
        to_own(self, peer, msg);
    else if (msg->kind == WIRE_DOC)
        step_own(self, (struct own_event){.kind = OWN_PROBE_END, .peer = peer});
    else
        self->counters.unknown_messages++;
}

/* A node may have prepared a project and never bring its plan here: a helper (WORK_HELPER), or a
 * worker whose leader has died. Until there is a plan, it can be assigned the project again. */
static const struct wire_msg *without_unplanned(struct mesh *self, const struct wire_msg *claim)
{
    uint64_t eval = claim->claim.eid;
    const struct doc *doc = led_find(self, eval) ? mesh_doc(self, eval) : NULL;
    struct wire_msg *known = step_copy(self, claim, sizeof *claim);
    uint32_t *ready = step_scratch(self, (claim->claim.ready_count + 1) * sizeof *ready);
    known->claim.ready = ready;
    known->claim.ready_count = 0;
    for (size_t i = 0; doc && i < claim->claim.ready_count; i++)
        if (doc_plan(doc, claim->claim.ready[i]))
            ready[known->claim.ready_count++] = claim->claim.ready[i];
    return known;
}

static void take_work(struct mesh *self, uint64_t peer, const struct wire_msg *msg)
{
    switch ((int)msg->kind) {
    case WIRE_NOWORK:
    case WIRE_CANCEL:
        step_agent(self, (struct agent_event){.kind = AGENT_MESSAGE, .peer = peer, .msg = msg});
        break;
    case WIRE_CLAIM:
    case WIRE_BEAT:
        if (msg->kind == WIRE_CLAIM)
            msg = without_unplanned(self, msg);
        step_queue(self, (struct queue_event){.kind = QUEUE_MESSAGE, .peer = peer, .msg = msg});
        break;
    case WIRE_REFUSE:
        leader_on_refuse(self, peer, msg);
        break;
    case WIRE_RESULT:
        results_receive(self, peer, &msg->result);
        break;
    case WIRE_RESULT_OK:
        assigned_confirmed(self, peer, &msg->result_ok);
        break;
    case WIRE_KEEP:
        keeper_on_keep(self, peer, &msg->keep);
        break;
    case WIRE_KEPT:
        copies_on_kept(self, peer, &msg->kept);
        break;
    case WIRE_SCARCE:
        copies_on_scarce(self, peer, &msg->scarce);
        break;
    case WIRE_PROGRESS:
        leader_on_progress(self, peer, &msg->progress);
        break;
    default:
        if (mesh_is_worker(self, self->self) || mesh_is_worker(self, peer))
            take_worker_talk(self, peer, msg);
        else
            take_talk(self, peer, msg);
        break;
    }
}

/* Returns the evaluation whose document it must wait for; 0: it is done. */
static uint64_t take_message(struct mesh *self, uint64_t peer, const struct wire_msg *msg,
                             bool can_wait)
{
    if (msg->kind == WIRE_OFFER) {
        leader_on_ballot(self, msg->offer.eid, msg->offer.fence);
        return assigned_offer(self, peer, msg) ? 0 : msg->offer.eid;
    }
    if (msg->kind == WIRE_ASSIGN)
        return assigned_work(self, peer, msg, can_wait) ? 0 : msg->assign.eid;
    take_work(self, peer, msg);
    return 0;
}

void frames_receive_local(struct mesh *self, const struct wire_msg *msg)
{
    (void)take_message(self, self->self, msg, false);
}

/* Nobody leads under epoch 0, and nothing that came of it could be kept. */
static bool is_led(const struct wire_msg *msg)
{
    return (msg->kind != WIRE_OFFER || msg->offer.fence.epoch > 0) &&
           (msg->kind != WIRE_ASSIGN || msg->assign.fence.epoch > 0);
}

static void take_frame(struct mesh *self, uint64_t peer, const void *bytes, size_t len,
                       bool is_deferred)
{
    struct err err = ERR_INIT;
    struct wire_msg *msg = mem_new(sizeof *msg);
    step_hold(self, msg, fini_msg);
    if (wire_decode(bytes, len, msg, &err) || !is_led(msg)) {
        self->counters.bad_frames++;
        return;
    }
    uint64_t eval = take_message(self, peer, msg, !is_deferred);
    if (eval && !is_deferred)
        defer(self, peer, eval, bytes, len);
}

void frames_receive(struct mesh *self, uint64_t peer, const void *bytes, size_t len)
{
    if (peer == self->self) /* there is no link to oneself that could carry an answer */
        self->counters.bad_frames++;
    else
        take_frame(self, peer, bytes, len, false);
}

void frames_free(struct mesh *self)
{
    for (struct deferred *at = self->deferreds, *next; at; at = next) {
        next = at->next;
        free(at->bytes);
        free(at);
    }
}
