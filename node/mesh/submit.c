#include "node/mesh/submit.h"

#include "node/mesh/copies.h"
#include "node/mesh/home.h"
#include "node/mesh/step.h"
#include "node/mesh/submission.h"
#include "node/own/packed.h"
#include "proto/base/mem.h"

#define SENT_MS 90000 /* its home has to fetch the bundles first, which ends by itself */

static bool is_gone(const struct submission *submission, uint64_t node)
{
    for (size_t i = 0; i < submission->gone_count; i++)
        if (submission->gone[i] == node)
            return true;
    return false;
}

/* A draining node is no home, unless it is the only one: then it says so itself. */
static bool can_be_home(const struct mesh *self, const struct submission *submission, uint64_t node)
{
    struct swim_view view;
    return node != self->self && !is_gone(submission, node) &&
           swim_member(self->swim, node, &view) && !wire_member_is_worker(&view.member) &&
           view.is_compatible && !(view.member.flags & WIRE_FLAG_DRAINING);
}

static uint64_t find_home(const struct mesh *self, const struct submission *submission)
{
    size_t count;
    const uint64_t *alive = swim_alive(self->swim, &count);
    uint64_t best = self->is_draining ? 0 : self->self;
    uint64_t place = docs_placement(submission->eval);
    for (size_t i = 0; i < count; i++)
        if (can_be_home(self, submission, alive[i]) &&
            (!best || hash_weight(place, alive[i]) > hash_weight(place, best)))
            best = alive[i];
    return best ? best : self->self;
}

static void send_on(struct mesh *self, struct submission *submission)
{
    submission->home = find_home(self, submission);
    if (submission->home == self->self) {
        home_begin(self, submission);
        return;
    }
    owned_buf delta = BUF_INIT;
    packed_encode(&submission->delta, &delta);
    submission->stage = SUBMISSION_SENT;
    submission->sent_ms = self->now_ms;
    submission->until_ms = self->now_ms + SENT_MS;
    submission->rid = (uint32_t)++self->last_token;
    struct wire_msg msg = {.kind = WIRE_SUBMIT,
                           .submit = {.rid = submission->rid,
                                      .eid = submission->eval,
                                      .delta = {(const uint8_t *)delta.data, delta.len}}};
    step_send(self, submission->home, &msg);
}

static void try_next(struct mesh *self, struct submission *submission)
{
    if (submission->gone_count == SUBMISSION_GONE_MAX) {
        submission->until_ms = self->now_ms;
        return;
    }
    submission->gone[submission->gone_count++] = submission->home;
    send_on(self, submission);
}

void submit_hear_answer(struct mesh *self, uint64_t peer, const struct wire_submitted *told)
{
    struct submission *submission = submission_find(self, told->eid);
    if (!submission || submission->stage != SUBMISSION_SENT || submission->home != peer ||
        submission->rid != told->rid || told->accepted > ID_EVAL_MAX)
        return;
    if (told->why == WIRE_SUBMITTED_LEAVING || told->why == WIRE_SUBMITTED_NO_DISK)
        try_next(self, submission);
    else
        submission_respond(self, submission, *told);
}

/* The home may have taken it in before it went: the next one asks around first. */
void submit_peer_lost(struct mesh *self, uint64_t peer)
{
    for (struct submission *at = self->submissions; at; at = at->next) {
        if (at->stage == SUBMISSION_SENT && at->home == peer)
            try_next(self, at);
        for (size_t i = 0; i < at->wait_count;) {
            if (at->waits[i].peer == peer)
                at->waits[i] = at->waits[--at->wait_count];
            else
                i++;
        }
    }
}

void submit_take(struct mesh *self, const struct mesh_event *event)
{
    copies_submitted(self, event->eval);
    if (!event->delta->req || !event->delta->req->key) {
        step_own(self,
                 (struct own_event){.kind = OWN_SUBMIT, .id = event->eval, .delta = event->delta});
        return;
    }
    struct submission *submission =
        submission_add(self, event->delta, &(struct submission_waiter){.token = event->token});
    if (submission)
        send_on(self, submission);
}

void submit_hear(struct mesh *self, uint64_t peer, const struct wire_submit *submit)
{
    owned_delta delta = {0};
    struct err err = ERR_INIT;
    if (packed_decode(&submit->delta, &delta, &err) ||
        delta.id != submit->eid || !delta.req || !delta.req->key) {
        self->counters.refused_deltas++;
        return;
    }
    delta = (struct delta){.id = delta.id,
                           .req = delta.req,
                           .plans = delta.plans,
                           .plan_count = delta.plan_count,
                           .res = delta.res,
                           .res_count = delta.res_count,
                           .arena = delta.arena};
    struct submission *submission =
        submission_add(self, &delta, &(struct submission_waiter){.peer = peer, .token = submit->rid});
    if (submission) /* whoever sent it takes this node for its home */
        home_begin(self, submission);
}

/* ---- time ------------------------------------------------------------------------------------ */

/* A home passes on to two replicas what it has fetched from here, which takes twice as long. */
void submit_moves(struct mesh *self, uint64_t peer)
{
    step_own(self, (struct own_event){.kind = OWN_MOVES, .peer = peer});
    for (struct submission *at = self->submissions; at; at = at->next) {
        if (at->stage == SUBMISSION_SENT && at->home == peer)
            at->until_ms = self->now_ms + SENT_MS + 2 * (self->now_ms - at->sent_ms);
        else if (at->stage == SUBMISSION_OFFERED || at->stage == SUBMISSION_CONFIRMS)
            home_reset_timeout(self, at);
    }
}

static bool has_tick(const struct submission *submission)
{
    return submission->stage == SUBMISSION_KNOWN || submission->stage == SUBMISSION_CONFIRMS;
}

void submit_tick(struct mesh *self)
{
    for (struct submission *at = self->submissions, *next; at; at = next) {
        next = at->next;
        if (at->until_ms <= self->now_ms) {
            submission_refuse(self, at, WIRE_SUBMITTED_TOO_LATE);
        } else if (has_tick(at) && at->ask_ms <= self->now_ms) {
            home_tick(self, at);
        }
    }
}

uint64_t submit_deadline(const struct mesh *self)
{
    uint64_t first = UINT64_MAX;
    for (const struct submission *at = self->submissions; at; at = at->next) {
        uint64_t own = has_tick(at) && at->ask_ms < at->until_ms ? at->ask_ms : at->until_ms;
        first = own < first ? own : first;
    }
    return first;
}
