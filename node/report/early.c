/* early: each node that runs tests records failures as lines of JSON. A timer polls these nodes for
 * new bytes, and every complete line becomes an event. Polling pauses while the client is behind,
 * so a slow client does not make events pile up. */
#include "node/report/early.h"

#include "node/request/backend.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/child/capture.h"

#include <event2/event.h>
#include <string.h>

#define POLL_US        100000
#define LINE_MAX_BYTES (2u << 20)

/* A node that may have run tests of the evaluation. */
struct source {
    struct early *owner;
    uint64_t peer;
    uint64_t from; /* the byte offset at which the next poll starts */
    struct buf partial_line;
    bool is_runner; /* it is known to have done so */
    bool is_polling;
    struct source *next;
};

struct early {
    struct host *host;
    struct http_exchange *x;
    uint64_t eval;
    bool has_turns;
    struct event *timer;
    struct source *sources;
    size_t ticks;
};

/* Appends the event for a line, unless the line is invalid. A node that prepares the project again
 * restarts its lines, so a poll may begin in the middle of one. */
static void put_event(const struct early *self, struct buf *text, const char *line, size_t len)
{
    owned_json *value = memchr(line, '\r', len) ? NULL : json_in_parse(line, len, NULL);
    bool is_turn = self->has_turns && json_is_object(json_object_get(value, "turn"));
    if (!is_turn && !json_is_object(json_object_get(value, "result")))
        return;
    buf_printf(text, "event: %s\ndata: ", is_turn ? "turn" : "test");
    buf_append(text, line, len);
    buf_puts(text, "\n\n");
}

static void on_piece(void *arg, bool is_running, const struct capture_piece *piece)
{
    struct source *source = arg;
    owned_buf text = BUF_INIT;
    (void)is_running;
    source->is_polling = false;
    if (piece->len == 0)
        return;
    source->is_runner = true;
    source->from = piece->next;
    const char *end = piece->bytes + piece->len;
    for (const char *at = piece->bytes; at < end;) {
        const char *stop = memchr(at, '\n', (size_t)(end - at));
        if (source->partial_line.len < LINE_MAX_BYTES)
            buf_append(&source->partial_line, at, (size_t)((stop ? stop : end) - at));
        if (!stop)
            break;
        put_event(source->owner, &text, buf_str(&source->partial_line), source->partial_line.len);
        buf_clear(&source->partial_line);
        at = stop + 1;
    }
    if (text.len > 0) {
        struct http_piece *events = http_piece_new(&text);
        http_stream_send(source->owner->x, events);
        http_piece_drop(events);
    }
    if (piece->len == HOST_EARLY_BYTES) /* a full piece: poll again without delay */
        event_active(source->owner->timer, EV_TIMEOUT, 0);
}

static void poll_source(struct source *source)
{
    const struct early *self = source->owner;
    if (source->is_polling || http_stream_is_behind(self->x))
        return;
    source->is_polling = true;
    host_peek_early(self->host, self->eval, source->peer, source->from, on_piece, source);
}

static struct source *find_or_add_source(struct early *self, uint64_t peer)
{
    struct source **at = &self->sources;
    while (*at && (*at)->peer != peer)
        at = &(*at)->next;
    if (*at)
        return *at;
    *at = mem_new(sizeof **at);
    **at = (struct source){.owner = self, .peer = peer};
    return *at;
}

/* A module may fail and leave its node between two ticks, or before the stream begins. So each
 * tick also polls one more member, in turn. */
static void poll_next_member(struct early *self)
{
    const struct swim *members = host_members(self->host);
    struct swim_view view;
    swim_at(members, self->ticks++ % swim_count(members), &view);
    if (!view.is_self && view.is_compatible && view.member.st == WIRE_STATE_ALIVE)
        poll_source(find_or_add_source(self, id_node_short(&view.member.node)));
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct early *self = arg;
    owned_mem uint64_t *peers = NULL;
    size_t count = host_runners(self->host, self->eval, &peers);
    for (size_t i = 0; i < count; i++)
        find_or_add_source(self, peers[i])->is_runner = true;
    for (struct source *source = self->sources; source; source = source->next)
        if (source->is_runner)
            poll_source(source);
    poll_next_member(self);
}

struct early *early_start(const struct request *request, uint64_t eval, bool has_turns)
{
    struct early *self = mem_new(sizeof *self);
    *self = (struct early){.host = request->backend->config.host,
                           .x = request->x,
                           .eval = eval,
                           .has_turns = has_turns};
    self->timer = event_new(request->backend->config.base, -1, EV_PERSIST, on_tick, self);
    event_add(self->timer, &(struct timeval){.tv_usec = POLL_US});
    return self;
}

void early_stop(struct early *self_owned)
{
    if (!self_owned)
        return;
    for (struct source *source = self_owned->sources, *next; source; source = next) {
        next = source->next;
        host_forget(self_owned->host, source);
        buf_fini(&source->partial_line);
        free(source);
    }
    event_free(self_owned->timer);
    free(self_owned);
}
