/* leave: the response to POST /kill?verify=1. It has a line of JSON with the progress of the
 * hand-over four times a second, and its last line tells the outcome. */
#include "node/api/handlers.h"
#include "node/request/pending.h"

#define EVERY_MS 250

static void send_progress(struct http_exchange *x, struct mesh_hand_over progress)
{
    static const char *const statuses[] = {[MESH_HANDING_OVER] = "handing-over",
                                           [MESH_HASHING] = "hashing",
                                           [MESH_VERIFIED] = "verified",
                                           [MESH_TOO_FEW_COPIES] = "too-few-copies",
                                           [MESH_UNVERIFIED] = "unverified"};
    struct buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "status", statuses[progress.stage]);
    json_out_key_uint(&out, "done", progress.total - progress.remaining);
    json_out_key_uint(&out, "total", progress.total);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    struct http_piece *piece = http_piece_new(&text);
    http_stream_send(x, piece);
    http_piece_drop(piece);
}

static void report_progress(struct pending *self)
{
    const struct backend_config *config = &self->request.backend->config;
    struct mesh_hand_over progress = host_hand_over(config->host);
    if (!store_writable(config->store, NULL)) /* Such a node leaves without a hand-over. */
        progress.stage = MESH_UNVERIFIED;
    send_progress(self->request.x, progress);
    if (progress.stage > MESH_HASHING)
        http_stream_end(pending_end(self).x);
    else
        pending_sleep(self, EVERY_MS, report_progress);
}

void leave_and_report(struct http_exchange *x, void *arg)
{
    static const struct pending_kind kind = {0};
    struct request request = request_of(arg, x);
    const struct backend_config *config = &request.backend->config;
    if (!http_stream_begin(x, "application/x-ndjson"))
        return;
    config->leave(config->leave_arg, true);
    report_progress(pending_new(&request, &kind, sizeof(struct pending)));
}
