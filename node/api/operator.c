/* operator: what only who runs the node may ask: to join a mesh, to take no more work, to end. */
#include "node/api/api.h"
#include "node/api/handlers.h"
#include "node/request/app.h"
#include "node/request/pending.h"
#include "node/store/losses.h"

#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static void answer(struct http_exchange *x, int code, const char *status)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "status", status);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_reply_json(x, code, &text);
}

struct durable_answer {
    struct pending pending;
    const char *status; /* static */
};

static void on_durable(void *arg)
{
    struct durable_answer *self = arg;
    const char *status = self->status;
    struct http_exchange *x = pending_end(&self->pending).x;
    if (x)
        answer(x, 200, status);
}

/* The state must outlive its client, because store_after() cannot be withdrawn. */
static void keep_waiting(struct pending *self) { (void)self; }

/* Responds with 200 when the store has finished all writes that are queued now. */
static void answer_when_durable(struct backend *backend, struct http_exchange *x,
                                const char *status)
{
    static const struct pending_kind kind = {.on_gone = keep_waiting};
    struct request request = request_of(backend, x);
    struct durable_answer *self = pending_new(&request, &kind, sizeof *self);
    self->status = status;
    store_after(backend->config.store, on_durable, self);
}

void operator_join(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    const struct buf *body = http_body(x);
    struct err err = ERR_INIT;
    owned_json *json = json_in_saved(buf_str(body), body->len, &err);
    const char *address = json ? json_in_str(json, "address", NULL) : NULL;
    if (!address || !*address)
        err_refuse(&err, ERR_INVALID, "bad-join", "send {\"address\": \"HOST:PORT\"}");
    else if (host_forbids_peers(self->config.host))
        err_set(&err, ERR_CONFLICT,
                "a node with tokens needs a mesh key to join. " HOST_KEY_ADVICE);
    else if (host_join(self->config.host, address, &err))
        err_refuse(&err, ERR_INVALID, "bad-join", "\"%.80s\" is not an address", address);
    if (err.code != ERR_NONE)
        http_reply_problem(x, &err);
    else
        answer(x, 202, "joining");
}

void operator_acknowledge(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    const struct buf *body = http_body(x);
    struct err err = ERR_INIT;
    owned_json *json = json_in_saved(buf_str(body), body->len, &err);
    const char *loss = json ? json_in_str(json, "loss", "") : "";
    uint64_t id = 0;
    if (strcmp(loss, "all") != 0 && (!id_eval_parse(loss, &id) || id == 0))
        err_refuse(&err, ERR_INVALID, "bad-loss", "loss: expected the id of a loss, or \"all\"");
    else if (store_acknowledge(self->config.store, id, &err) == ERR_NOT_FOUND)
        err_refuse(&err, ERR_NOT_FOUND, "loss-not-found", "this node has no such loss");
    apps_on_acknowledged(self);
    if (err.code != ERR_NONE)
        http_reply_problem(x, &err);
    else
        answer_when_durable(self, x, "acknowledged");
}

/* An id may have all its digits, as in /nodes, or the first 16, as in the log. */
static bool is_named(const struct listed_member *member, const char *text)
{
    owned_mem char *id = mem_printf("%016" PRIx64, member->id);
    return strncasecmp(text, id, strlen(id)) == 0 || strcmp(text, member->name) == 0 ||
           strcmp(text, member->address) == 0;
}

/* Names and addresses get reused, so a member that is absent is preferred, and then a live one. */
static int retire_member(struct host *host, const char *text, struct err *err)
{
    const struct member_list *list = host_member_list(host);
    size_t named = 0, live = 0, absent = 0;
    uint64_t id = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_member *member = list->members[i];
        if (!is_named(member, text))
            continue;
        named++;
        live += member->is_live;
        absent += member_list_is_absent(member);
        id = member_list_is_absent(member) ? member->id : id;
    }
    if (named == 0)
        return err_refuse(err, ERR_NOT_FOUND, "member-not-found",
                          "no other full node has the name, address or id \"%.80s\"", text);
    if (absent > 1)
        return err_refuse(err, ERR_INVALID, "bad-member",
                          "\"%.80s\" stands for %zu missing nodes: use their ids", text, absent);
    if (absent == 0 && live > 0)
        return err_refuse(err, ERR_CONFLICT, "member-is-live", "\"%.80s\" is running", text);
    if (absent == 1)
        host_retire(host, id);
    return 0;
}

void operator_retire(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    const struct buf *body = http_body(x);
    struct err err = ERR_INIT;
    owned_json *json = json_in_saved(buf_str(body), body->len, &err);
    const char *node = json ? json_in_str(json, "node", "") : "";
    if (!*node)
        err_refuse(&err, ERR_INVALID, "bad-member", "node: expected a name, an address or an id");
    if (!*node || retire_member(self->config.host, node, &err))
        http_reply_problem(x, &err);
    else
        answer_when_durable(self, x, "retired");
}

void operator_drain(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    log_info("node_draining", "why=operator");
    api_drain(self);
    host_drain(self->config.host);
    answer(x, 202, "draining");
}

void operator_kill(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    struct err err = ERR_INIT;
    int64_t must_verify;
    if (http_query_int(x, "verify", 0, 0, 1, &must_verify, &err)) {
        http_reply_problem(x, &err);
    } else if (must_verify && !self->config.is_worker) {
        leave_and_report(x, arg);
    } else {
        answer(x, 202, "leaving");
        self->config.leave(self->config.leave_arg, false);
    }
}
