/* answers: who of the API waits for what. They are told when a step is done with, since what they
 * do then may be the next one. */
#include "node/host/host_inner.h"

#include "proto/base/byid.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static struct waiter *add_waiter(struct host *self, enum waiter_kind kind, uint64_t eval, void *arg)
{
    struct waiter *waiter = mem_new(sizeof *waiter);
    *waiter = (struct waiter){
        .kind = kind, .eval = eval, .token = ++self->last_token, .arg = arg, .next = self->waiters};
    self->waiters = waiter;
    return waiter;
}

static void ask_mesh(struct host *self, struct mesh_event event)
{
    if (self->is_gone)
        host_answer_alone(self);
    else
        host_feed(self, event);
}

void host_submit(struct host *self, const struct delta *delta, host_submit_fn *done, void *arg)
{
    struct waiter *waiter = add_waiter(self, WAITER_SUBMIT, delta->id, arg);
    waiter->submit = done;
    ask_mesh(self,
             (struct mesh_event){
                 .kind = MESH_SUBMIT, .eval = delta->id, .token = waiter->token, .delta = delta});
}

void host_cancel(struct host *self, uint64_t id, host_cancel_fn *done, void *arg)
{
    struct waiter *waiter = add_waiter(self, WAITER_CANCEL, id, arg);
    waiter->cancel = done;
    ask_mesh(self, (struct mesh_event){.kind = MESH_CANCEL, .eval = id, .token = waiter->token});
}

void host_ask(struct host *self, uint64_t id, host_ask_fn *done, void *arg)
{
    struct waiter *waiter = add_waiter(self, WAITER_ASK, id, arg);
    waiter->ask = done;
    ask_mesh(self, (struct mesh_event){.kind = MESH_ASK, .eval = id, .token = waiter->token});
}

static void cancel_found(void *self, uint64_t id, bool is_known, uint64_t stale_ms)
{
    (void)is_known;
    (void)stale_ms;
    host_cancel(self, id, NULL, NULL);
}

void host_withdraw(struct host *self, uint64_t id)
{
    if (store_has(self->config.store, id))
        host_cancel(self, id, NULL, NULL);
    else
        host_ask(self, id, cancel_found, self);
}

void host_refresh(struct host *self, host_done_fn *done, void *arg)
{
    struct waiter *waiter = add_waiter(self, WAITER_REFRESH, 0, arg);
    waiter->refresh = done;
    ask_mesh(self, (struct mesh_event){.kind = MESH_REFRESH, .token = waiter->token});
}

void host_note(struct host *self, const struct delta *delta, host_note_fn *done, void *arg)
{
    struct waiter *waiter = add_waiter(self, WAITER_NOTE, delta->id, arg);
    waiter->note = done;
    ask_mesh(self,
             (struct mesh_event){.kind = MESH_NOTE, .token = waiter->token, .delta = delta});
}

static void explain(const struct host *self, struct err *err, const char *reason);

void host_edit(struct host *self, const struct mesh_edit *edit, host_edit_fn *done, void *arg)
{
    if (self->is_gone) {
        struct err err = ERR_INIT;
        explain(self, &err, "store-not-writable");
        done(arg, &err, NULL);
        return;
    }
    struct waiter *waiter = add_waiter(self, WAITER_EDIT, edit->deltas[0].id, arg);
    waiter->edit = done;
    host_feed(self, (struct mesh_event){.kind = MESH_EDIT, .token = waiter->token, .edit = edit});
}

void host_forget(struct host *self, const void *arg)
{
    host_forget_blobs(self, arg);
    host_forget_peeks(self, arg);
    for (struct waiter *waiter = self->waiters; waiter; waiter = waiter->next)
        if (waiter->arg == arg)
            waiter->ask = NULL;
    for (struct answer *answer = self->answers; answer; answer = answer->next)
        if (answer->waiter && answer->waiter->arg == arg)
            answer->waiter->ask = NULL;
}

/* ---- what is said ---------------------------------------------------------------------------- */

/* A submission without a key has an id of its own, and is answered by it. */
static struct waiter *take_waiter(struct host *self, const struct mesh_effect *effect)
{
    bool by_id = !effect->token;
    for (struct waiter **at = &self->waiters; *at; at = &(*at)->next) {
        struct waiter *waiter = *at;
        if (by_id ? waiter->kind == WAITER_SUBMIT && waiter->eval == effect->eval
                  : waiter->token == effect->token) {
            *at = waiter->next;
            return waiter;
        }
    }
    return NULL;
}

static struct answer *add_answer(struct host *self)
{
    struct answer *answer = mem_new(sizeof *answer);
    answer->err = (struct err)ERR_INIT;
    *self->answers_end = answer;
    self->answers_end = &answer->next;
    return answer;
}

/* The words for people; problems.tbl has the rest. */
static void explain(const struct host *self, struct err *err, const char *reason)
{
    static const char *const texts[][2] = {
        {"too-few-replicas",
         "fewer than two nodes can be reached, and uploads and edits must be stored on two"},
        {"edit-unconfirmed",
         "no second node confirmed the edit in time; it may yet take effect, or be lost"},
        {"replicas-too-late", "the other nodes did not confirm in time that they have stored it"},
        {"store-not-writable", "the store of this node is not writable"},
        {"draining", "this node is shutting down"}};
    if (strcmp(reason, "id-taken") == 0) {
        err_set(err, ERR_CONFLICT, "another evaluation has this id");
        return;
    }
    if (strcmp(reason, "idempotency-key-reused") == 0) {
        err_refuse(err, ERR_UNPROCESSABLE, "idempotency-key-reused",
                   "this Idempotency-Key belongs to another request");
        return;
    }
    const char *upgrade =
        strcmp(reason, "too-few-replicas") == 0 ? host_upgrade_advice(self) : NULL;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        if (strcmp(texts[i][0], reason) == 0)
            err_refuse(err, ERR_UNAVAILABLE, texts[i][0], "%s%s%s", texts[i][1],
                       upgrade ? ". " : "", upgrade ? upgrade : "");
}

void host_note_answer(struct host *self, const struct mesh_effect *effect)
{
    struct waiter *waiter = take_waiter(self, effect);
    if (!waiter)
        return;
    struct answer *answer = add_answer(self);
    answer->waiter = waiter;
    answer->eval = effect->eval;
    answer->is_ok = effect->is_ok;
    answer->replicas = effect->replicas;
    answer->retry_s = effect->retry_s;
    answer->stale_ms = effect->stale_ms;
    answer->lacks_copy = effect->lacks_copy;
    if (effect->reason)
        explain(self, &answer->err, effect->reason);
}

void host_tell_refreshed(struct host *self)
{
    for (struct waiter **at = &self->waiters; *at;) {
        struct waiter *waiter = *at;
        if (waiter->kind == WAITER_REFRESH && waiter->token <= self->refreshed) {
            *at = waiter->next;
            add_answer(self)->waiter = waiter;
        } else {
            at = &waiter->next;
        }
    }
    host_tell_answers(self);
}

void host_answer_alone(struct host *self)
{
    while (self->waiters) {
        struct waiter *waiter = self->waiters;
        self->waiters = waiter->next;
        struct answer *answer = add_answer(self);
        answer->waiter = waiter;
        answer->eval = waiter->eval;
        answer->stale_ms = clock_mono_ms() - self->left_ms;
        if (waiter->kind == WAITER_SUBMIT)
            explain(self, &answer->err, "draining");
        else if (waiter->kind == WAITER_EDIT)
            explain(self, &answer->err, "edit-unconfirmed");
    }
    host_tell_answers(self);
}

static void log_end(const struct host *self, uint64_t eval)
{
    struct store_entry entry;
    if (!store_entry(self->config.store, eval, &entry)) {
        log_info("eval_done", "id=%" PRIu64 " status=deleted", eval);
        return;
    }
    const char *verdict = suite_verdict_name(entry.verdict);
    log_info("eval_done", "id=%" PRIu64 " status=%s verdict=%s duration_ms=%" PRIu64, eval,
             summary_status_name(entry.status), verdict ? verdict : "none", entry.eval_ms);
}

void host_note_final(struct host *self, uint64_t eval)
{
    log_end(self, eval);
    owned_mem struct revision *gone = byid_find(self->revisions, self->revision_count, eval);
    if (gone)
        byid_remove(self->revisions, &self->revision_count, eval);
    add_answer(self)->eval = eval;
}

const char *host_why_one_copy(const struct host *self)
{
    static const char note[] = "There is only one copy of this, because all other nodes have been "
                               "stopped. They copy it when they run again.";
    return mesh_is_left_alone(self->mesh) ? note : NULL;
}

static void tell_edit(const struct host *self, const struct answer *answer)
{
    static const char one_copy[] =
        "Only one copy of this change is confirmed. Other nodes apply it when they reach this "
        "node; if this node is lost before that, repeat the change.";
    if (!answer->is_ok)
        log_warn("edit_failed", "id=%" PRIu64 " code=%s", answer->eval, err_name(&answer->err));
    const char *note = answer->lacks_copy ? one_copy : host_why_one_copy(self);
    answer->waiter->edit(answer->waiter->arg, answer->is_ok ? NULL : &answer->err,
                         answer->is_ok ? note : NULL);
}

static void tell(struct host *self, const struct answer *answer)
{
    const struct waiter *waiter = answer->waiter;
    if (!waiter) {
        if (self->on_final)
            self->on_final(self->on_final_arg, answer->eval);
        return;
    }
    if (!waiter->ask) /* forgotten, whichever it was */
        return;
    switch (waiter->kind) {
    case WAITER_SUBMIT:
        waiter->submit(waiter->arg, &answer->err, answer->eval, answer->replicas, answer->retry_s);
        break;
    case WAITER_CANCEL:
        waiter->cancel(waiter->arg, answer->is_ok);
        break;
    case WAITER_ASK:
        waiter->ask(waiter->arg, answer->eval, answer->is_ok, answer->stale_ms);
        break;
    case WAITER_EDIT:
        tell_edit(self, answer);
        break;
    case WAITER_REFRESH:
        waiter->refresh(waiter->arg);
        break;
    case WAITER_NOTE:
        waiter->note(waiter->arg, answer->is_ok);
        break;
    }
}

static struct answer *take_answer(struct host *self)
{
    struct answer *answer = self->answers;
    self->answers = answer->next;
    if (!self->answers)
        self->answers_end = &self->answers;
    return answer;
}

void host_tell_answers(struct host *self)
{
    if (self->is_stepping || self->is_answering)
        return;
    self->is_answering = true;
    while (self->answers) {
        struct answer *answer = take_answer(self);
        tell(self, answer);
        free(answer->waiter);
        free(answer);
    }
    self->is_answering = false;
}

void host_touch(struct host *self, uint64_t eval)
{
    struct revision *at = byid_find(self->revisions, self->revision_count, eval);
    if (!at) {
        at = mem_new(sizeof *at);
        at->eval = eval;
        self->revisions =
            byid_add(self->revisions, &self->revision_count, &self->revision_room, at);
    }
    at->count = ++self->revision;
}

void host_free_answers(struct host *self)
{
    while (self->answers) {
        struct answer *answer = take_answer(self);
        free(answer->waiter);
        free(answer);
    }
    for (struct waiter *at = self->waiters, *next; at; at = next) {
        next = at->next;
        free(at);
    }
    for (size_t i = 0; i < self->revision_count; i++)
        free(self->revisions[i]);
    free(self->revisions);
}
