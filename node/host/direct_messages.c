/* direct_messages: sends and dispatches the messages between nodes that bypass the mesh's state
 * machine. The host itself handles secret variables (ENV) and live output (PEEK, OUTPUT). Remote
 * scripts (CALL, RETURN) and the transfer of environments (SEEK, PARCEL) are topics, for each of
 * which another module registers its handlers, a struct host_talk. */
#include "node/host/host_inner.h"

#include "proto/base/log.h"

#include <inttypes.h>
#include <string.h>

void host_on_talk(struct host *self, enum host_topic topic, const struct host_talk *talk, void *arg)
{
    self->talk[topic] = talk;
    self->talk_arg[topic] = arg;
}

bool host_peer_is_ready(const struct swim_view *view)
{
    const struct wire_member *member = &view->member;
    return !view->is_self && view->is_compatible && member->st == WIRE_STATE_ALIVE &&
           !(member->flags & WIRE_FLAG_DRAINING);
}

/* Dispatches a received message. Returns false if it is for the mesh's state machine instead. */
bool host_hear_talk(struct host *self, uint64_t peer, const void *bytes, size_t len)
{
    enum wire_kind kind = wire_peek(bytes, len);
    struct err err = ERR_INIT;
    owned_wire_msg msg = {0};
    enum host_topic topic = kind == WIRE_SEEK || kind == WIRE_PARCEL ? HOST_PARCELS : HOST_CALLS;
    if (topic != HOST_PARCELS && kind != WIRE_CALL && kind != WIRE_RETURN && kind != WIRE_PEEK &&
        kind != WIRE_OUTPUT && kind != WIRE_ENV)
        return false;
    if (wire_decode(bytes, len, &msg, &err))
        log_warn("talk_unreadable", "node=%016" PRIx64 " %s", peer, err.text);
    else if (!host_hear_env(self, &msg) && !host_hear_peek(self, peer, &msg) && self->talk[topic] &&
             !self->is_gone)
        self->talk[topic]->hear(self->talk_arg[topic], peer, &msg);
    return true;
}

/* Tells the handlers of all topics that `peer` was lost. */
void host_lose_talk(struct host *self, uint64_t peer)
{
    for (size_t topic = 0; topic < HOST_TOPICS; topic++)
        if (self->talk[topic] && self->talk[topic]->lost)
            self->talk[topic]->lost(self->talk_arg[topic], peer);
}

int host_send(struct host *self, uint64_t peer, const struct wire_msg *msg)
{
    struct swim_view view;
    owned_buf bytes = BUF_INIT;
    if (!swim_member(mesh_members(self->mesh), peer, &view))
        return ERR_NOT_FOUND;
    wire_encode(msg, &bytes);
    int code = net_send_frame(self->net, peer, &view.member.addr, bytes.data, bytes.len);
    if (msg->kind == WIRE_ENV)
        explicit_bzero(bytes.data, bytes.len);
    return code;
}
