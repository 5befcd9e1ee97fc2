/* call_peers: finds the peers that can run scripts, and sends scripts and results to them. */
#include "node/apps/scripts/call_inner.h"

#include "proto/base/mem.h"

#include <string.h>

/* ---- finding peers --------------------------------------------------------------------------- */

struct calls_peer *call_list_peers(const struct call_host *host, size_t *count)
{
    const struct swim *swim = host_members(host->config.host);
    struct calls_peer *peers = mem_new_array(swim_count(swim) + 1, sizeof *peers);
    *count = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        /* A worker takes no scripts, because they would die with it. */
        if (host_peer_is_ready(&view) && !wire_member_is_worker(&view.member))
            peers[(*count)++] = (struct calls_peer){.node = id_node_short(&view.member.node),
                                                    .slots = view.member.caps.slots};
    }
    return peers;
}

/* ---- sending --------------------------------------------------------------------------------- */

static struct wire_bytes to_wire_bytes(const struct buf *from)
{
    return (struct wire_bytes){.data = (const uint8_t *)from->data, .len = from->len};
}

/* The request id is the low 32 bits of the call's id. No two live calls are 2^32 ids apart. */
bool call_send(struct call *self, uint64_t peer)
{
    return host_send(self->host->config.host, peer,
                     &(struct wire_msg){.kind = WIRE_CALL,
                                        .call = {.rid = (uint32_t)self->id,
                                                 .limit_ms = self->limit_ms,
                                                 .is_apart = self->is_apart,
                                                 .source = to_wire_bytes(&self->source),
                                                 .input = to_wire_bytes(&self->input),
                                                 .args = to_wire_bytes(&self->args)}}) == 0;
}

void call_send_cancel(const struct call_host *host, uint64_t id, uint64_t peer)
{
    (void)!host_send(
        host->config.host, peer,
        &(struct wire_msg){.kind = WIRE_CALL, .call = {.rid = (uint32_t)id, .is_over = true}});
}

static void put_result(const struct call_result *result, struct wire_return *out, struct buf *names,
                       struct buf *contents, uint32_t *sizes)
{
    const struct files *files = &result->files;
    for (size_t i = 0; i < files->count; i++) {
        const struct file *file = &files->list[i];
        buf_append(names, file->name, strlen(file->name) + 1);
        if (file->content.len > 0)
            buf_append(contents, file->content.data, file->content.len);
        sizes[i] = (uint32_t)file->content.len;
    }
    out->outcome = (uint8_t)result->outcome;
    out->exit_code = (uint16_t)result->exit_code;
    out->took_ms = result->took_ms;
    out->output = to_wire_bytes(&result->output);
    out->errors = to_wire_bytes(&result->errors);
    out->names = to_wire_bytes(names);
    out->sizes = sizes;
    out->size_count = files->count;
    out->contents = to_wire_bytes(contents);
    out->left_out = files->left_out;
}

/* A failure to send is ignored, because the peer's call will time out. */
void call_return(const struct call *self, enum wire_how_returned how,
                 const struct call_result *result)
{
    owned_buf names = BUF_INIT;
    owned_buf contents = BUF_INIT;
    uint32_t sizes[FILES_MAX];
    struct wire_msg msg = {.kind = WIRE_RETURN,
                           .returned = {.rid = self->rid, .how = (uint8_t)how}};
    if (how == WIRE_RETURN_DONE)
        put_result(result, &msg.returned, &names, &contents, sizes);
    (void)!host_send(self->host->config.host, self->peer, &msg);
}
