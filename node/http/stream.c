/* stream: HTTP responses that stay open and are sent in pieces, such as server-sent events. Pieces
 * are reference-counted, so many clients can share one. Streams have the lowest priority in the
 * event loop and a limited share of the connections, so that they cannot starve ordinary
 * requests. */
#include "node/http/conn.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <event2/buffer.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#define SEND_BUFFER_BYTES (32 * 1024) /* the kernel doubles this value */
#define PIECE_TIMEOUT_MS  60000       /* for a client to read a piece, which pins memory */
#define MIN_BYTES_PER_MS  16          /* extends that timeout for large pieces */
#define STREAMS_PER_POLL  16          /* streams served before the loop checks for other events */
#define STREAM_SHARE      2           /* one in so many connections may be a stream */

/* The priorities of libevent. Events other than those of streams get the middle one by default. */
enum { PRIORITY_HIGH, PRIORITY_DEFAULT, PRIORITY_STREAM, PRIORITY_COUNT };

struct event_base *http_new_base(void)
{
    struct event_config *config = event_config_new();
    if (!config)
        return NULL;
    event_config_set_max_dispatch_interval(config, NULL, STREAMS_PER_POLL, PRIORITY_STREAM);
    struct event_base *base = event_base_new_with_config(config);
    event_config_free(config);
    if (base)
        event_base_priority_init(base, PRIORITY_COUNT);
    return base;
}

struct http_piece {
    unsigned refs;
    struct buf text;
};

struct http_piece *http_piece_new(struct buf *text_owned)
{
    struct http_piece *self = mem_new(sizeof *self);
    assert(text_owned->len > 0); /* an empty chunk would end the response */
    *self = (struct http_piece){.refs = 1, .text = buf_take(text_owned)};
    return self;
}

void http_piece_drop(struct http_piece *self)
{
    if (!self || --self->refs > 0)
        return;
    buf_fini(&self->text);
    free(self);
}

static void on_sent(const void *bytes, size_t len, void *piece)
{
    (void)bytes;
    (void)len;
    http_piece_drop(piece);
}

static struct evbuffer *get_output(const struct http_exchange *x)
{
    return bufferevent_get_output(x->conn->bev);
}

/* Limits the send buffer and the TCP timeout. By default the kernel would buffer megabytes for a
 * slow reader, and keep a dead connection for a quarter of an hour. */
static void limit_socket(const struct conn *conn)
{
    int fd = bufferevent_getfd(conn->bev);
    int bytes = SEND_BUFFER_BYTES;
    unsigned ms = 2 * conn->server->config.limits.write_ms;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
}

bool http_stream_begin(struct http_exchange *x, const char *type)
{
    struct http_server *server = x->server;
    http_gone_fn *gone = x->gone;
    size_t max_streams = server->config.limits.connections / STREAM_SHARE;
    if (server->stats.streams >= max_streams && !x->is_bodyless) {
        struct err err = ERR_INIT;
        err_refuse(&err, ERR_UNAVAILABLE, "busy-streams", "this node already has %zu open streams",
                   server->stats.streams);
        http_reply_problem(x, &err);
        return false;
    }
    answer_begin(x, 200, type, ANSWER_IN_PIECES);
    if (x->is_bodyless)
        return false;
    x->gone = gone;
    x->is_stream = true;
    x->conn->phase = CONN_STREAMING;
    server->stats.streams++;
    limit_socket(x->conn);
    (void)bufferevent_priority_set(x->conn->bev, PRIORITY_STREAM);
    return true;
}

bool http_stream_is_behind(const struct http_exchange *x)
{
    return evbuffer_get_length(get_output(x)) > 0;
}

void http_stream_send(struct http_exchange *x, struct http_piece *piece)
{
    struct evbuffer *output = get_output(x);
    size_t len = piece->text.len;
    assert(x->is_stream && x->conn->phase == CONN_STREAMING);
    piece->refs++;
    if (x->is_chunked)
        evbuffer_add_printf(output, "%zx\r\n", len);
    evbuffer_add_reference(output, piece->text.data, len, on_sent, piece);
    if (x->is_chunked)
        evbuffer_add(output, "\r\n", 2);
    x->bytes_out += len;
    conn_set_deadline(x->conn, PIECE_TIMEOUT_MS + (uint32_t)(len / MIN_BYTES_PER_MS));
}

void http_stream_end(struct http_exchange *x)
{
    assert(x->is_stream && x->conn->phase == CONN_STREAMING);
    x->gone = NULL;
    x->conn->phase = CONN_SENDING;
    (void)bufferevent_priority_set(x->conn->bev, PRIORITY_DEFAULT);
    if (x->is_chunked)
        evbuffer_add(get_output(x), "0\r\n\r\n", 5);
    conn_kick(x->conn);
}
