/* The list of the undecided submissions that have an Idempotency-Key. Concurrent requests with the
 * same key and body share one entry, and all get the same response: a local client as an effect,
 * and a forwarding node as a SUBMITTED message. */
#include "node/mesh/submission.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/copies.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

#define SUBMISSIONS_MAX 256

struct submission *submission_find(const struct mesh *self, uint64_t eval)
{
    for (struct submission *at = self->submissions; at; at = at->next)
        if (at->eval == eval)
            return at;
    return NULL;
}

bool submission_needs(const struct mesh *self, const struct hash *secret)
{
    for (const struct submission *at = self->submissions; at; at = at->next)
        if (mesh_is_same_hash(&at->delta.req->secret, secret))
            return true;
    return false;
}

static void fini_submission(void *object)
{
    struct submission *submission = object;
    delta_fini(&submission->delta);
}

/* The memory is held until the end of the step, because queued events may borrow from it. */
static void remove_submission(struct mesh *self, struct submission *submission)
{
    struct submission **at = &self->submissions;
    while (*at != submission)
        at = &(*at)->next;
    *at = submission->next;
    self->submission_count--;
    step_hold(self, submission, fini_submission);
    step_recheck_secret(self, submission->eval, &submission->delta.req->secret);
}

void submission_free(struct mesh *self)
{
    for (struct submission *at = self->submissions, *next; at; at = next) {
        next = at->next;
        delta_fini(&at->delta);
        free(at);
    }
}

bool submission_has_body(const struct submission *self, const struct hash *body)
{
    return mesh_is_same_hash(&self->delta.req->body, body);
}

/* ---- responses ------------------------------------------------------------------------------- */

static const char *const reasons[] = {[WIRE_SUBMITTED_TOO_FEW] = "too-few-replicas",
                                      [WIRE_SUBMITTED_TOO_LATE] = "replicas-too-late",
                                      [WIRE_SUBMITTED_TAKEN] = "id-taken",
                                      [WIRE_SUBMITTED_NO_DISK] = "store-not-writable",
                                      [WIRE_SUBMITTED_LEAVING] = "draining",
                                      [WIRE_SUBMITTED_OTHER] = "idempotency-key-reused"};

static void respond_to_waiter(struct mesh *self, const struct submission_waiter *to,
                              const struct wire_submitted *response)
{
    if (to->peer) {
        struct wire_msg msg = {.kind = WIRE_SUBMITTED, .submitted = *response};
        msg.submitted.rid = (uint32_t)to->token;
        step_send(self, to->peer, &msg);
        return;
    }
    bool is_ok = response->why == WIRE_SUBMITTED_OK;
    bool is_known = response->why < sizeof reasons / sizeof *reasons;
    struct mesh_effect *effect = step_effect(self, is_ok ? MESH_ACCEPTED : MESH_REFUSED);
    effect->eval = response->accepted ? response->accepted : response->eid;
    effect->token = to->token;
    effect->replicas = response->replicas;
    effect->retry_s = response->retry_s;
    if (!is_ok)
        effect->reason = reasons[is_known ? response->why : WIRE_SUBMITTED_TOO_LATE];
}

void submission_respond(struct mesh *self, struct submission *submission,
                        struct wire_submitted response)
{
    response.eid = submission->eval;
    copies_submitted(self, response.accepted);
    for (size_t i = 0; i < submission->wait_count; i++)
        respond_to_waiter(self, &submission->waits[i], &response);
    remove_submission(self, submission);
}

void submission_refuse(struct mesh *self, struct submission *submission,
                       enum wire_why_submitted why)
{
    uint16_t retry_s = why == WIRE_SUBMITTED_TAKEN || why == WIRE_SUBMITTED_OTHER
                           ? 0
                           : (uint16_t)SUBMISSION_RETRY_S;
    submission_respond(self, submission,
                       (struct wire_submitted){.why = (uint8_t)why, .retry_s = retry_s});
}

void submission_accept(struct mesh *self, struct submission *submission, uint64_t eval,
                       unsigned replicas)
{
    submission_respond(self, submission,
                       (struct wire_submitted){
                           .why = WIRE_SUBMITTED_OK,
                           .accepted = eval,
                           .replicas = (uint8_t)(replicas < UINT8_MAX ? replicas : UINT8_MAX)});
}

/* ---- new requests ---------------------------------------------------------------------------- */

static bool add_waiter(struct submission *submission, const struct submission_waiter *waits)
{
    if (submission->wait_count == SUBMISSION_WAITS_MAX)
        return false;
    submission->waits[submission->wait_count++] = *waits;
    return true;
}

struct submission *submission_add(struct mesh *self, const struct delta *delta,
                                  const struct submission_waiter *from)
{
    struct wire_submitted refusal = {
        .eid = delta->id, .why = WIRE_SUBMITTED_TOO_LATE, .retry_s = SUBMISSION_RETRY_S};
    struct submission *present = submission_find(self, delta->id);
    if (present && !submission_has_body(present, &delta->req->body)) {
        refusal.why = WIRE_SUBMITTED_OTHER;
        refusal.retry_s = 0;
        respond_to_waiter(self, from, &refusal);
        return NULL;
    }
    if (present ? !add_waiter(present, from) : self->submission_count >= SUBMISSIONS_MAX) {
        respond_to_waiter(self, from, &refusal);
        return NULL;
    }
    if (present)
        return NULL;
    struct submission *submission = mem_new(sizeof *submission);
    submission->eval = delta->id;
    delta_copy(delta, &submission->delta);
    (void)add_waiter(submission, from);
    submission->next = self->submissions;
    self->submissions = submission;
    self->submission_count++;
    return submission;
}
