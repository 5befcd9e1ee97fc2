/* env: the secret variables of an evaluation, from its leader to the nodes that run its tests. Only
 * replicas have them on their disks, encrypted; links are encrypted, too. */
#include "node/host/host_inner.h"

#include "proto/base/log.h"

#include <inttypes.h>

void host_send_env(struct host *self, uint64_t eval, uint64_t peer)
{
    const struct doc *doc = store_find(self->config.store, eval, NULL);
    const struct secret_place place = host_secrets(self);
    struct secret secret = {0};
    struct err err = ERR_INIT;
    if (!doc || !doc->req)
        return;
    if (secret_open(&place, doc->req, &secret, &err) != 0) {
        log_warn("env_unreadable", "eval=%" PRIu64 " %s", eval, err.text);
    } else if (peer == self->self) {
        executor_keep_env(self->executor, eval, &secret.env);
    } else {
        struct wire_msg msg = {
            .kind = WIRE_ENV,
            .env = {.eid = eval, .values = {(const uint8_t *)secret.env.bytes, secret.env.len}}};
        if (host_send(self, peer, &msg) != 0) /* the ASSIGN behind it fails the same way */
            log_debug("env_not_sent", "eval=%" PRIu64, eval);
    }
    secret_close(&secret);
}

bool host_hear_env(struct host *self, const struct wire_msg *msg)
{
    if (msg->kind != WIRE_ENV)
        return false;
    struct variables values;
    if (variables_take(&values, (const char *)msg->env.values.data, msg->env.values.len))
        executor_keep_env(self->executor, msg->env.eid, &values);
    variables_fini(&values);
    return true;
}
