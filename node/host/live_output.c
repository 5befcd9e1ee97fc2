/* live_output: gets the output of a running module, or the test failures so far (early failures),
 * for clients that follow an evaluation. If the module runs on this node, the executor has the
 * data. Otherwise a PEEK message asks the node that runs it, which responds with OUTPUT. A request
 * that fails or times out gives an empty piece, and the caller polls again. */
#include "node/host/host_inner.h"

#include "node/eval/early_failures.h"
#include "proto/base/mem.h"

#include <event2/event.h>

#define RESPONSE_TIMEOUT_S 2
#define EARLY_FAILURES     UINT32_MAX /* as a module's index, asks for the early failures */

/* A PEEK that waits for its response, which has the same request id, `rid`. */
struct peek {
    struct host *host;
    uint32_t rid;
    uint64_t peer;
    struct event *timer;
    host_printed_fn *done;
    void *arg;
    struct peek *next;
};

static void peek_free(struct peek *self)
{
    struct peek **at = &self->host->peeks;
    while (*at != self)
        at = &(*at)->next;
    *at = self->next;
    event_free(self->timer);
    free(self);
}

static void finish_peek(struct peek *self, bool is_running, const struct capture_piece *piece)
{
    host_printed_fn *done = self->done;
    void *arg = self->arg;
    peek_free(self);
    done(arg, is_running, piece);
}

static void on_timeout(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    finish_peek(arg, true, &(struct capture_piece){0});
}

/* ---- output on this node --------------------------------------------------------------------- */

static bool read_early_failures(const struct host *self, const struct host_peek *query,
                                struct capture_piece *piece)
{
    const struct buf *lines = early_failures_lines(self->executor, query->eval);
    *piece = (struct capture_piece){0};
    if (!lines)
        return false;
    size_t from = query->from <= lines->len ? (size_t)query->from : 0;
    size_t len = lines->len - from < HOST_EARLY_BYTES ? lines->len - from : HOST_EARLY_BYTES;
    *piece = (struct capture_piece){
        .from = from, .next = from + len, .bytes = buf_str(lines) + from, .len = len};
    return true;
}

/* Copies the captured output to `text`, from which `piece` borrows. Returns whether the module runs
 * on this node. */
static bool read_local_output(const struct host *self, const struct host_peek *query,
                              struct buf *text, struct capture_piece *piece)
{
    if (query->m == EARLY_FAILURES)
        return read_early_failures(self, query, piece);
    const struct capture *printed =
        executor_printed(self->executor, query->eval, query->p, query->m);
    *piece = (struct capture_piece){0};
    if (!printed)
        return false;
    capture_text(printed, text);
    capture_cut(buf_str(text), text->len, query->from, piece);
    return true;
}

static void serve_peek(struct host *self, uint64_t peer, const struct wire_peek *request)
{
    owned_buf text = BUF_INIT;
    struct capture_piece piece;
    const struct host_peek query = {request->eid, request->p, request->m, request->from};
    bool is_running = read_local_output(self, &query, &text, &piece);
    struct wire_msg msg = {.kind = WIRE_OUTPUT,
                           .output = {.rid = request->rid,
                                      .is_running = is_running,
                                      .from = piece.from,
                                      .left_out = piece.left_out,
                                      .next = piece.next,
                                      .bytes = {(const uint8_t *)piece.bytes, piece.len}}};
    int lost = host_send(self, peer, &msg);
    (void)lost; /* the peer will ask again */
}

/* ---- output on other nodes ------------------------------------------------------------------- */

static void handle_response(struct host *self, uint64_t peer, const struct wire_output *response)
{
    struct peek *at = self->peeks;
    while (at && (at->rid != response->rid || at->peer != peer))
        at = at->next;
    if (at)
        finish_peek(at, response->is_running,
                    &(struct capture_piece){.from = response->from,
                                            .left_out = response->left_out,
                                            .next = response->next,
                                            .bytes = (const char *)response->bytes.data,
                                            .len = response->bytes.len});
}

bool host_hear_peek(struct host *self, uint64_t peer, const struct wire_msg *msg)
{
    if (msg->kind == WIRE_PEEK)
        serve_peek(self, peer, &msg->peek);
    else if (msg->kind == WIRE_OUTPUT)
        handle_response(self, peer, &msg->output);
    else
        return false;
    return true;
}

/* Returns the node that runs module `m` of project `p`; 0 if none does. */
static uint64_t find_running_node(const struct host *self, const struct host_peek *query)
{
    owned_mem struct mesh_running *running = NULL;
    size_t count = mesh_running(self->mesh, query->eval, &running);
    for (size_t i = 0; i < count; i++)
        if (running[i].work.p == query->p && running[i].work.m == query->m)
            return running[i].peer;
    return 0;
}

static void send_peek(struct host *self, uint64_t peer, const struct host_peek *query,
                      host_printed_fn *done, void *arg)
{
    struct peek *peek = mem_new(sizeof *peek);
    *peek = (struct peek){.host = self,
                          .rid = (uint32_t)++self->last_token,
                          .peer = peer,
                          .done = done,
                          .arg = arg,
                          .next = self->peeks};
    self->peeks = peek;
    peek->timer = evtimer_new(self->config.base, on_timeout, peek);
    event_add(peek->timer, &(struct timeval){.tv_sec = RESPONSE_TIMEOUT_S});
    const struct wire_msg msg = {.kind = WIRE_PEEK,
                                 .peek = {peek->rid, query->eval, query->p, query->m, query->from}};
    if (host_send(self, peer, &msg))
        finish_peek(peek, true, &(struct capture_piece){0});
}

static void read_output_at(struct host *self, uint64_t peer, const struct host_peek *query,
                           host_printed_fn *done, void *arg)
{
    owned_buf text = BUF_INIT;
    struct capture_piece piece;
    if (peer && peer != self->self)
        send_peek(self, peer, query, done, arg);
    else
        done(arg, read_local_output(self, query, &text, &piece) || peer != 0, &piece);
}

void host_peek(struct host *self, const struct host_peek *query, host_printed_fn *done, void *arg)
{
    read_output_at(self, find_running_node(self, query), query, done, arg);
}

void host_peek_early(struct host *self, uint64_t eval, uint64_t peer, uint64_t from,
                     host_printed_fn *done, void *arg)
{
    read_output_at(self, peer, &(struct host_peek){.eval = eval, .m = EARLY_FAILURES, .from = from},
                   done, arg);
}

size_t host_runners(const struct host *self, uint64_t eval, uint64_t **out_owned)
{
    owned_mem struct mesh_running *running = NULL;
    size_t count = mesh_running(self->mesh, eval, &running);
    *out_owned = mem_new_array(count + 1, sizeof **out_owned);
    for (size_t i = 0; i < count; i++)
        (*out_owned)[i] = running[i].peer;
    (*out_owned)[count] = self->self;
    return count + 1;
}

void host_forget_peeks(struct host *self, const void *arg)
{
    for (struct peek *at = self->peeks, *next; at; at = next) {
        next = at->next;
        if (at->arg == arg)
            peek_free(at);
    }
}

void host_free_peeks(struct host *self)
{
    for (struct peek *at = self->peeks, *next; at; at = next) {
        next = at->next;
        peek_free(at);
    }
}
