/* events: GET /evaluation/<id>/events and /stress/<id>/events stream progress as server-sent
 * events:
 *
 *   state   the whole document, for a client that is new or has fallen behind
 *   change  the parts that changed since the previous update
 *   test    with ?early=1: a failure that has just happened (early.h)
 *   turn    with ?turns=1 too: a slow test is running, or has ended
 *   end     the result is final, and the stream closes
 *
 * All clients with the same view of an evaluation share one `struct watched`, which refreshes the
 * document from the mesh twice a second. If it has changed, a pool thread compares it with the
 * previous version and renders the events once. A round then sends them to a few clients at a time,
 * so that hundreds of clients do not stall the event loop. Nothing is queued for a slow client: it
 * misses the changes, and gets a new `state` when it has read its backlog. */
#include "node/report/events.h"

#include "node/doc/doc_view.h"
#include "node/eval/early_failures.h"
#include "node/report/cache.h"
#include "node/report/document.h"
#include "node/report/early.h"
#include "node/report/report.h"
#include "node/report/reviews.h"
#include "node/report/search.h"
#include "node/request/app.h"
#include "node/request/pending.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <inttypes.h>
#include <string.h>

#define POLL_US           500000
#define COMMENT_TICKS     30 /* a keep-alive comment is due every 15 s */
#define STREAMS_PER_SLICE 16 /* clients served before other events of the loop may run */

/* Whether a client has received nothing yet, has received every event, or has missed one. */
enum sync_state { STREAM_NEW, STREAM_CURRENT, STREAM_BEHIND };

struct stream {
    struct pending pending;
    struct watched *watched;
    enum sync_state sync_state;
    struct early *early; /* the source of `test` events; NULL if they are not sent */
    LIST_ENTRY(stream) links;
};

struct watched {
    struct backend *backend;
    uint64_t id;
    enum audience audience; /* staff and students get different events */
    struct event *timer;
    unsigned ticks;
    bool is_refreshing;
    /* A pool thread is using this struct. Meanwhile the loop must not change the version's
     * fields. */
    bool is_rendering;
    LIST_HEAD(, stream) streams;
    struct changes_fingerprint fingerprint; /* the version of the last update */
    char etag[HTTP_ETAG];                   /* empty before the first update */
    uint64_t stale_ms;
    bool is_over;
    enum summary_status status;   /* at the last update */
    struct http_piece *state;     /* the cached `state` event; NULL until a client needs it */
    struct http_piece *broadcast; /* the round's event for up-to-date clients; or NULL */
    bool is_comment;              /* `broadcast` is only a keep-alive comment */
    bool is_comment_due;
    struct stream *next_stream; /* the next client of the round; NULL between rounds */
    struct event *resume_event; /* continues the round with its next slice */
    LIST_ENTRY(watched) links;
};

/* ---- rendering events ------------------------------------------------------------------------ */

static void put_event(struct buf *text, const char *name, const char *etag, const struct buf *data)
{
    size_t len = data->len;
    while (len > 0 && data->data[len - 1] == '\n')
        len--;
    buf_printf(text, "event: %s\n", name);
    if (etag)
        buf_printf(text, "id: %s\n", etag);
    buf_puts(text, "data: ");
    buf_append(text, buf_str(data), len);
    buf_puts(text, "\n\n");
}

static void put_end(struct buf *text, enum summary_status status)
{
    owned_buf data = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &data);
    json_out_open_object(&out);
    json_out_key_str(&out, "status", summary_status_name(status));
    json_out_close_object(&out);
    put_event(text, "end", NULL, &data);
}

/* Returns an empty comment line, which keeps an idle connection alive. */
static struct http_piece *piece_of_comment(void)
{
    struct buf text = BUF_INIT;
    buf_puts(&text, ":\n\n");
    return http_piece_new(&text);
}

static struct http_piece *piece_of_end(enum summary_status status)
{
    struct buf text = BUF_INIT;
    put_end(&text, status);
    return http_piece_new(&text);
}

/* A pool job that renders the events for one version of the document. */
struct update {
    struct pool_job work; /* must be the first field */
    struct watched *watched;
    const struct doc *doc, *review; /* snapshots (doc_view.h) once the job is submitted */
    struct host_live live;
    struct gaps gaps;
    struct view view;
    bool is_search;
    bool is_new;       /* the version differs from that of the last update */
    bool is_state_due; /* a client needs the whole document */
    struct http_piece *broadcast, *state;
};

static void put_document(const struct update *self, struct buf *data, const struct changes *only)
{
    if (self->is_search)
        search_put(self->watched->backend->config.store, data, self->doc);
    else
        document_put(data, &self->view, &self->live, self->watched->stale_ms, only);
}

/* Renders the event `name` with the parts that `only` selects, or with all parts if it is NULL. An
 * `end` event follows if the result is final. */
static struct http_piece *render_event(const struct update *self, const char *name,
                                       const struct changes *only)
{
    struct watched *watched = self->watched;
    owned_buf data = BUF_INIT;
    struct buf text = BUF_INIT;
    put_document(self, &data, only);
    put_event(&text, name, watched->etag, &data);
    if (watched->is_over)
        put_end(&text, watched->status);
    return http_piece_new(&text);
}

/* ---- clients --------------------------------------------------------------------------------- */

static void watched_free(struct watched *self)
{
    LIST_REMOVE(self, links);
    host_forget(self->backend->config.host, self);
    event_free(self->timer);
    event_free(self->resume_event);
    changes_fingerprint_fini(&self->fingerprint);
    http_piece_drop(self->state);
    http_piece_drop(self->broadcast);
    free(self);
}

/* Removes a client. on_tick() frees the `struct watched` once it has no clients. */
static void stream_fini(struct pending *pending)
{
    struct stream *self = (struct stream *)pending;
    if (self->watched->next_stream == self)
        self->watched->next_stream = LIST_NEXT(self, links);
    LIST_REMOVE(self, links);
    early_stop(self->early);
}

/* Sends an event. If the result is final, this also ends the response and frees `self`. */
static void send_piece(struct stream *self, struct http_piece *piece)
{
    http_stream_send(self->pending.request.x, piece);
    self->sync_state = STREAM_CURRENT;
    if (self->watched->is_over)
        http_stream_end(pending_end(&self->pending).x);
}

/* Returns whether the client says that it has the version `etag`. An EventSource sends
 * Last-Event-ID when it reconnects, but a new EventSource can only use ?after=. The ETag's quotes
 * are optional, because they are easily lost. */
static bool has_version(const struct http_exchange *x, const char *etag)
{
    const char *last_id = http_query(x, "after");
    if (!last_id)
        last_id = http_header(x, "last-event-id");
    if (!last_id)
        return false;
    last_id += strncmp(last_id, "W/", 2) == 0 ? 2 : 0;
    last_id += *last_id == '"';
    size_t len = strlen(etag) - 2;
    return strncmp(last_id, etag + 1, len) == 0 &&
           strspn(last_id + len, "\"") == strlen(last_id + len);
}

/* Serves a new client that has the current version already. It needs only a keep-alive comment, or
 * the `end` event. */
static void send_greeting(struct stream *to)
{
    const struct watched *watched = to->watched;
    struct http_piece *piece =
        watched->is_over ? piece_of_end(watched->status) : piece_of_comment();
    send_piece(to, piece);
    http_piece_drop(piece);
}

/* Returns whether the client needs the whole document, and is ready to receive it. */
static bool lacks_state(const struct stream *self)
{
    if (self->sync_state == STREAM_NEW)
        return !has_version(self->pending.request.x, self->watched->etag);
    return self->sync_state == STREAM_BEHIND && !http_stream_is_behind(self->pending.request.x);
}

/* Sends a client the event that it needs, unless it has not read the earlier events yet. */
static void serve_stream(struct stream *self)
{
    const struct watched *watched = self->watched;
    if (lacks_state(self)) {
        if (watched->state)
            send_piece(self, watched->state);
    } else if (self->sync_state == STREAM_NEW) {
        send_greeting(self);
    } else if (self->sync_state == STREAM_CURRENT && watched->broadcast) {
        if (!http_stream_is_behind(self->pending.request.x))
            send_piece(self, watched->broadcast);
        else if (!watched->is_comment)
            self->sync_state = STREAM_BEHIND;
    }
}

static bool is_state_awaited(const struct watched *self)
{
    for (const struct stream *at = LIST_FIRST(&self->streams); at; at = LIST_NEXT(at, links))
        if (lacks_state(at))
            return true;
    return false;
}

static void refresh_doc(struct watched *self);

/* Serves the next few clients, and schedules the rest of the round behind the loop's other events.
 * A client that connected after the rendering may still need a `state`, so the round's end starts
 * another update for it without waiting for the timer. */
static void serve_slice(struct watched *self)
{
    for (unsigned i = 0; i < STREAMS_PER_SLICE && self->next_stream; i++) {
        struct stream *at = self->next_stream;
        self->next_stream = LIST_NEXT(at, links);
        serve_stream(at);
    }
    if (self->next_stream) {
        event_add(self->resume_event, &(struct timeval){0});
        return;
    }
    http_piece_drop(steal_ptr(&self->broadcast));
    if (!self->state && is_state_awaited(self))
        refresh_doc(self);
}

static void on_resume(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    serve_slice(arg);
}

/* ---- updates --------------------------------------------------------------------------------- */

static struct http_piece *find_change(const struct update *update)
{
    struct watched *self = update->watched;
    struct changes_fingerprint fingerprint;
    struct changes changes = {0};
    struct http_piece *change = NULL;
    bool is_first = self->fingerprint.projects == NULL;
    document_fingerprint(&fingerprint, &update->view, &update->live);
    bool is_list = changes_find(&self->fingerprint, &fingerprint, &changes);
    if (!is_first)
        change = is_list && !update->is_search ? render_event(update, "change", &changes)
                                               : render_event(update, "state", NULL);
    changes_fini(&changes);
    changes_fingerprint_fini(&self->fingerprint);
    self->fingerprint = fingerprint;
    return change;
}

/* Records the update's version, and returns whether it differs from the previous one. A change of
 * `stale_ms` counts only in whole seconds. */
static bool record_version(struct watched *self, const struct update *update, uint64_t stale_ms)
{
    char etag[HTTP_ETAG];
    owned_mem char *tag =
        document_tag(update->doc, update->review, &update->live, update->gaps, self->audience);
    http_etag(tag, etag);
    if (strcmp(etag, self->etag) == 0 && stale_ms / 1000 == self->stale_ms / 1000)
        return false;
    self->is_over = doc_is_final(update->doc);
    self->status = summary_status_of(update->doc);
    self->stale_ms = stale_ms;
    memcpy(self->etag, etag, sizeof etag);
    http_piece_drop(steal_ptr(&self->state));
    return true;
}

static void begin_round(struct watched *self)
{
    self->is_comment = !self->broadcast && self->is_comment_due;
    if (self->is_comment)
        self->broadcast = piece_of_comment();
    self->is_comment_due = false;
    self->next_stream = LIST_FIRST(&self->streams);
    serve_slice(self);
}

static bool render_events(struct pool_job *work)
{
    struct update *update = (struct update *)work;
    view_init(&update->view, update->doc, update->review, &update->live.live, update->gaps,
              update->watched->audience);
    if (update->is_new)
        update->broadcast = find_change(update);
    if (update->is_state_due)
        update->state = render_event(update, "state", NULL);
    view_fini(&update->view);
    return false;
}

static void on_rendered(struct pool_job *work)
{
    owned_mem struct update *update = (struct update *)work;
    struct watched *self = update->watched;
    self->is_rendering = false;
    self->broadcast = update->broadcast;
    if (update->state)
        self->state = update->state;
    doc_view_free(update->doc);
    doc_view_free(update->review);
    host_live_fini(&update->live);
    begin_round(self);
}

/* Renders the events for `doc` if necessary, and begins a round that sends them. Does nothing while
 * another update is in progress; the next tick catches up. */
static void publish_update(struct watched *self, const struct doc *doc, uint64_t stale_ms)
{
    if (self->next_stream || self->is_rendering)
        return;
    struct gaps gaps = apps_gaps_of(self->backend, doc, self->audience);
    struct update *update = mem_new(sizeof *update);
    *update = (struct update){.work = {.step = render_events, .done = on_rendered},
                              .watched = self,
                              .doc = doc,
                              .review = reviews_of(self->backend, doc, gaps),
                              .gaps = gaps,
                              .is_search = doc->req && doc->req->search};
    host_live(self->backend->config.host, doc->id, &update->live);
    update->is_new = record_version(self, update, stale_ms);
    update->is_state_due = !self->state && is_state_awaited(self);
    if (update->is_new || update->is_state_due) {
        update->doc = doc_view_new(doc);
        update->review = reviews_snapshot(update->review);
        self->is_rendering = true;
        pool_submit(self->backend->config.pool, QUEUE_DOCUMENTS, &update->work);
        return;
    }
    host_live_fini(&update->live);
    free(update);
    begin_round(self);
}

/* Closes all streams without an `end` event. Clients then reconnect, and learn the reason from that
 * response. */
static void end_streams(struct watched *self)
{
    for (struct stream *at = LIST_FIRST(&self->streams), *next; at; at = next) {
        next = LIST_NEXT(at, links);
        http_stream_end(pending_end(&at->pending).x);
    }
}

static void on_blob(void *arg, struct blob_checked *result)
{
    struct watched *self = arg;
    const struct doc *doc = store_find(self->backend->config.store, self->id, NULL);
    (void)result;
    self->is_refreshing = false;
    if (doc)
        publish_update(self, doc, 0);
    else
        end_streams(self);
}

static void on_refreshed(void *arg, uint64_t id, bool is_known, uint64_t stale_ms)
{
    struct watched *self = arg;
    const struct doc *doc = store_find(self->backend->config.store, id, NULL);
    (void)is_known;
    const struct doc_rec *missing =
        doc ? search_find_missing(self->backend->config.store, doc) : NULL;
    if (missing) {
        host_blob(self->backend->config.host,
                  &(struct host_wanted){id, missing->node, &missing->cases, STORE_EXT_CASES,
                                        BLOB_INSPECT},
                  on_blob, self);
        return;
    }
    self->is_refreshing = false;
    if (doc)
        publish_update(self, doc, stale_ms);
    else
        end_streams(self);
}

static void refresh_doc(struct watched *self)
{
    if (self->is_refreshing)
        return;
    self->is_refreshing = true;
    if (self->is_over) /* a final document cannot change; only slow clients remain */
        on_refreshed(self, self->id, true, 0);
    else
        host_ask(self->backend->config.host, self->id, on_refreshed, self);
}

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct watched *self = arg;
    if (LIST_EMPTY(&self->streams) && !self->is_rendering) {
        watched_free(self);
        return;
    }
    if (++self->ticks % COMMENT_TICKS == 0)
        self->is_comment_due = true;
    refresh_doc(self);
}

void events_final(struct backend *self, uint64_t id)
{
    for (struct watched *at = LIST_FIRST(&self->reports->watched); at; at = LIST_NEXT(at, links))
        if (at->id == id)
            refresh_doc(at);
}

/* ---- a new client ---------------------------------------------------------------------------- */

static struct watched *find_or_add_watched(struct backend *backend, uint64_t id,
                                           enum audience audience)
{
    struct watched *self = LIST_FIRST(&backend->reports->watched);
    while (self && (self->id != id || self->audience != audience))
        self = LIST_NEXT(self, links);
    if (self)
        return self;
    self = mem_new(sizeof *self);
    *self = (struct watched){.backend = backend, .id = id, .audience = audience};
    self->timer = event_new(backend->config.base, -1, EV_PERSIST, on_tick, self);
    self->resume_event = event_new(backend->config.base, -1, 0, on_resume, self);
    event_add(self->timer, &(struct timeval){.tv_usec = POLL_US});
    LIST_INSERT_HEAD(&backend->reports->watched, self, links);
    return self;
}

void events_show(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = stream_fini};
    struct http_exchange *x = request->x;
    struct err err = ERR_INIT;
    int64_t is_early, has_turns;
    if (http_query_int(x, "early", 0, 0, 1, &is_early, &err) ||
        http_query_int(x, "turns", 0, 0, 1, &has_turns, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    if (doc->req && doc->req->hand_in.assignment == doc->id) {
        request_refuse(request, ERR_CONFLICT, "part-of-assignment",
                       "the class of an assignment has no events; ask for the assignment again");
        return;
    }
    if (request->backend->is_closing) {
        request_refuse(request, ERR_UNAVAILABLE, "draining", "this node is shutting down");
        return;
    }
    http_set_header(x, "Cache-Control", "no-store");
    http_set_header(x, "X-Accel-Buffering", "no");
    if (!http_stream_begin(x, "text/event-stream"))
        return;
    struct stream *self = pending_new(request, &kind, sizeof *self);
    self->watched = find_or_add_watched(request->backend, doc->id, request_audience(request));
    /* Early failures are not filtered for hidden tests, so students must not get them. */
    is_early =
        is_early && !request->viewer.is_student && (!doc->req || early_failures_apply(doc->req));
    self->early = is_early ? early_start(request, doc->id, has_turns) : NULL;
    LIST_INSERT_HEAD(&self->watched->streams, self, links);
    publish_update(self->watched, doc, request->stale_ms);
}

void events_end_all(struct backend *self)
{
    for (struct watched *at = LIST_FIRST(&self->reports->watched); at; at = LIST_NEXT(at, links))
        end_streams(at);
}

void events_free_all(struct backend *self)
{
    for (struct watched *at = LIST_FIRST(&self->reports->watched), *next; at; at = next) {
        next = LIST_NEXT(at, links);
        watched_free(at);
    }
}
