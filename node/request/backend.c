/* backend: queries about the node's state that many handlers share, such as whether it can accept
 * work, and whether its documents may be outdated or incomplete. */
#include "node/request/backend.h"

#include "node/store/losses.h"
#include "proto/base/rand.h"

int backend_check_ready(const struct backend *self, struct err *err)
{
    const char *why = NULL;
    if (self->config.is_worker && host_count_full(self->config.host) == 0)
        return err_refuse(err, ERR_UNAVAILABLE, "starting", "this worker reaches no full node");
    if (!store_writable(self->config.store, &why))
        return err_refuse(err, ERR_UNAVAILABLE, "store-not-writable", "%s",
                          why ? why : "the store is not writable");
    if (store_is_hung(self->config.store))
        return err_refuse(err, ERR_UNAVAILABLE, "store-not-writable",
                          "a sync of this node's disk has lasted for more than %d s", STORE_HUNG_S);
    if (store_repairing(self->config.store))
        return err_refuse(err, ERR_UNAVAILABLE, "repairing",
                          "some records on the disk of this node are damaged");
    if (space_is_short(self->config.space))
        return err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                          "the disk of this node is full, and the node cannot free enough space");
    return 0;
}

int backend_check_all(const struct backend *self, struct err *err)
{
    if (self->is_draining)
        return err_refuse(err, ERR_UNAVAILABLE, "draining", "this node is shutting down");
    if (backend_check_ready(self, err) || backend_check_caught_up(self, err))
        return err->code;
    if (host_is_sick(self->config.host))
        return err_refuse(err, ERR_UNAVAILABLE, "sick",
                          "this node runs no tests until it has rebuilt its files");
    return 0;
}

int backend_check_caught_up(const struct backend *self, struct err *err)
{
    if (host_catch_up(self->config.host) != CATCH_UP_WAITING)
        return 0;
    const char *upgrade = host_upgrade_advice(self->config.host);
    return err_refuse(err, ERR_UNAVAILABLE, "catching-up", "%s%s%s",
                      host_count_full(self->config.host) > 1
                          ? "this node has started, and is catching up with the other nodes"
                          : "this node has started, and reaches no other node to catch up with",
                      upgrade ? ". " : "", upgrade ? upgrade : "");
}

struct gap_causes backend_gap_causes(const struct backend *self)
{
    struct gap_causes causes = {.is_stale = host_may_be_stale(self->config.host)};
    causes.losses = store_losses(self->config.store, &causes.loss_count);
    const struct swim *swim = host_members(self->config.host);
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        causes.has_peer_lost |= !view.is_self && view.member.caps.losses > 0 &&
                                view.member.st <= WIRE_STATE_SUSPECT &&
                                !wire_member_is_worker(&view.member);
    }
    return causes;
}

uint64_t backend_draw_id(const struct backend *self)
{
    uint64_t id;
    do {
        rand_system(&id, sizeof id);
        id &= ID_EVAL_MAX;
    } while (id == 0 || store_has(self->config.store, id));
    return id;
}
