/* env: sends the secret environment variables of an evaluation from its leader to the nodes that
 * run its tests. Only the evaluation's replicas have them on their disks, encrypted; the links
 * between nodes are encrypted, too. */
#include "node/host/host_inner.h"

#include "proto/base/log.h"

#include <inttypes.h>

static void on_fetched(void *arg, struct blob_checked *result)
{
    (void)arg;
    if (result->err.code != ERR_NONE)
        log_debug("secret_not_fetched", "%s", result->err.text);
}

/* If the encrypted file of an unfinished evaluation is missing, this call fails, but fetches the
 * file for a later call. */
int host_open_secret(struct host *self, const struct doc *doc, struct secret *out, struct err *err)
{
    const struct secret_place place = host_secrets(self);
    const struct host_wanted wanted = {
        .eval = doc->id, .hash = &doc->req->secret, .ext = SECRET_EXT};
    int rc = secret_open(&place, doc->req, out, err);
    if (rc == ERR_NOT_FOUND && doc_hash_is_set(wanted.hash) && !doc->seal && !doc->cancel)
        host_blob(self, &wanted, on_fetched, self);
    return rc;
}

void host_send_env(struct host *self, uint64_t eval, uint64_t peer)
{
    const struct doc *doc = store_find(self->config.store, eval, NULL);
    struct secret secret = {0};
    struct err err = ERR_INIT;
    if (!doc || !doc->req)
        return;
    if (host_open_secret(self, doc, &secret, &err) != 0) {
        log_warn("env_unreadable", "eval=%" PRIu64 " %s", eval, err.text);
    } else if (peer == self->self) {
        executor_keep_env(self->executor, eval, &secret.env);
    } else {
        struct wire_msg msg = {
            .kind = WIRE_ENV,
            .env = {.eid = eval, .values = {(const uint8_t *)secret.env.bytes, secret.env.len}}};
        /* No retry is needed: the message that assigns the work follows, and fails in the same
         * way. */
        if (host_send(self, peer, &msg) != 0)
            log_debug("env_not_sent", "eval=%" PRIu64, eval);
    }
    secret_close(&secret);
}

bool host_hear_env(struct host *self, const struct wire_msg *msg)
{
    if (msg->kind != WIRE_ENV)
        return false;
    struct variables values;
    if (variables_copy(&values, (const char *)msg->env.values.data, msg->env.values.len))
        executor_keep_env(self->executor, msg->env.eid, &values);
    variables_fini(&values);
    return true;
}
