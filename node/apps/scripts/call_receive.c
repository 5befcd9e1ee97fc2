/* call_receive: handles the messages of peers about scripts. CALL asks this node to run or to stop
 * a script, and RETURN brings the result of a script that this node has sent to the peer. */
#include "node/apps/scripts/call_inner.h"
#include "node/apps/scripts/request.h"
#include "proto/base/mem.h"

#include <string.h>

/* Tier 0 means no sandbox, unless the peer announces no Python: then it announces no tier
 * either. */
static bool is_unsandboxed(const struct call_host *host, uint64_t peer)
{
    struct swim_view view;
    return swim_member(host_members(host->config.host), peer, &view) &&
           view.member.caps.pythons != 0 && view.member.caps.tier == 0;
}

static void copy_bytes(struct wire_bytes from, struct buf *out)
{
    if (from.len > 0)
        buf_append(out, from.data, from.len);
}

static struct call *find_received(const struct call_host *host, uint64_t peer, uint32_t rid)
{
    struct call *call = host->list;
    while (call && (call->peer != peer || call->rid != rid))
        call = call->next;
    return call;
}

static void receive_call(struct call_host *host, uint64_t peer, const struct wire_call *msg)
{
    struct call *call = find_received(host, peer, msg->rid);
    if (msg->is_over && call)
        call_drop(call);
    if (msg->is_over || call)
        return;
    uint32_t limit_ms = msg->limit_ms < REQUEST_MS_MAX ? msg->limit_ms : REQUEST_MS_MAX;
    struct call_spec spec = {.limit_ms = limit_ms ? limit_ms : 1, .is_apart = msg->is_apart};
    copy_bytes(msg->source, &spec.source);
    copy_bytes(msg->input, &spec.input);
    copy_bytes(msg->args, &spec.args);
    call = call_new(host, &spec);
    call->peer = peer;
    call->rid = msg->rid;
    if (!host->is_closed) {
        call_step(host,
                  (struct calls_event){.kind = CALLS_FROM_PEER, .id = call->id, .peer = peer});
        return;
    }
    call_return(call, WIRE_RETURN_BUSY, NULL);
    call_free(call);
}

/* Returns false when names, sizes and contents do not fit each other. */
static bool take_files(const struct wire_return *msg, struct files *out)
{
    const char *name = (const char *)msg->names.data;
    const char *names_end = name + msg->names.len;
    size_t at = 0;
    out->left_out = msg->left_out;
    out->list = mem_new_array(msg->size_count + 1, sizeof *out->list);
    for (size_t i = 0; i < msg->size_count; i++) {
        const char *end = name < names_end ? memchr(name, 0, (size_t)(names_end - name)) : NULL;
        if (!end || end == name || msg->sizes[i] > msg->contents.len - at)
            return false;
        struct file *file = &out->list[out->count++];
        file->name = mem_strdup(name);
        copy_bytes((struct wire_bytes){msg->contents.data + at, msg->sizes[i]}, &file->content);
        at += msg->sizes[i];
        name = end + 1;
    }
    return name == names_end && at == msg->contents.len;
}

static bool take_result(const struct wire_return *msg, struct call_result *out)
{
    *out =
        (struct call_result){.outcome = msg->outcome < OUTCOME_COUNT ? msg->outcome : OUTCOME_ERROR,
                             .exit_code = msg->exit_code,
                             .took_ms = msg->took_ms};
    copy_bytes(msg->output, &out->output);
    copy_bytes(msg->errors, &out->errors);
    return take_files(msg, &out->files);
}

static struct call *find_sent(const struct call_host *host, uint64_t peer, uint32_t rid)
{
    struct call *call = host->list;
    while (call && (call->sent_to != peer || (uint32_t)call->id != rid))
        call = call->next;
    return call;
}

static void receive_return(struct call_host *host, uint64_t peer, const struct wire_return *msg)
{
    struct call *call = find_sent(host, peer, msg->rid);
    struct call_result result = {0};
    if (!call)
        return; /* the call was cancelled, or is no longer with this peer */
    uint64_t id = call->id;
    call->sent_to = 0;
    bool is_done = msg->how == WIRE_RETURN_DONE && take_result(msg, &result);
    result.is_unsandboxed = is_unsandboxed(host, peer);
    call_step(host, (struct calls_event){.kind = CALLS_RETURNED,
                                         .id = id,
                                         .how = is_done                        ? CALLS_DONE
                                                : msg->how == WIRE_RETURN_BUSY ? CALLS_BUSY
                                                                               : CALLS_FAILED});
    if (is_done && (call = call_find(host, id)))
        call_complete(call, NULL, &result);
    buf_fini(&result.output);
    buf_fini(&result.errors);
    files_fini(&result.files);
}

static void on_message(void *arg, uint64_t peer, const struct wire_msg *msg)
{
    if (msg->kind == WIRE_CALL)
        receive_call(arg, peer, &msg->call);
    else
        receive_return(arg, peer, &msg->returned);
}

static void on_peer_lost(void *arg, uint64_t peer)
{
    const struct call_host *host = arg;
    for (struct call *call = host->list; call; call = call->next)
        call->sent_to = call->sent_to == peer ? 0 : call->sent_to;
    call_step(arg, (struct calls_event){.kind = CALLS_LOST, .peer = peer});
}

const struct host_talk call_talk = {.hear = on_message, .lost = on_peer_lost};
