/* submitter: derives a submitter's id with a keyed hash, and counts remaining work by walking the
 * unfinished evaluations in this node's store. */
#include "node/submit/submitter.h"

#include "node/request/request.h"
#include "node/submit/client.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#define FORWARDED_MAX 16 /* further X-Forwarded-For headers are ignored */
#define NETWORK_BYTES 8  /* the IPv6 prefix that counts; a client can choose the rest */

/* ---- identity -------------------------------------------------------------------------------- */

static void find_client(const struct backend *backend, const struct http_exchange *x,
                        uint8_t out[CLIENT_BYTES])
{
    static const uint8_t v4[12] = {[10] = 0xff, [11] = 0xff};
    const char *forwarded[FORWARDED_MAX];
    size_t count = 0;
    for (size_t i = 0; i < http_header_count(x) && count < FORWARDED_MAX; i++) {
        const char *name;
        http_header_at(x, i, &name, &forwarded[count]);
        count += strcmp(name, "x-forwarded-for") == 0;
    }
    client_find(&backend->config.proxies, http_peer(x), forwarded, count, out);
    if (memcmp(out, v4, sizeof v4) != 0)
        memset(out + NETWORK_BYTES, 0, CLIENT_BYTES - NETWORK_BYTES);
}

struct submitter submitter_of(const struct backend *backend, const struct http_exchange *x)
{
    static const char purpose[] = "testmesh submitter";
    const struct key *key = &host_secrets(backend->config.host).keys->key[0];
    char user[HASH_HEX];
    uint8_t address[CLIENT_BYTES];
    uint8_t digest[crypto_generichash_BYTES_MIN];
    uint64_t id;
    crypto_generichash_state state;
    request_user(backend, x, user);
    find_client(backend, x, address);
    crypto_generichash_init(&state, key->bytes, sizeof key->bytes, sizeof digest);
    crypto_generichash_update(&state, (const uint8_t *)purpose, sizeof purpose);
    if (user[0])
        crypto_generichash_update(&state, (const uint8_t *)user, strlen(user));
    else
        crypto_generichash_update(&state, address, sizeof address);
    crypto_generichash_final(&state, digest, sizeof digest);
    memcpy(&id, digest, sizeof id);
    id &= ID_EVAL_MAX;
    return (struct submitter){.id = id ? id : 1, .is_address = !user[0]};
}

char *submitter_name(const struct viewer *viewer)
{
    if (viewer->student)
        return mem_printf("student %" PRIu64, viewer->student);
    return mem_strdup(*viewer->name ? viewer->name : "anonymous");
}

void submitter_log_refusal(const struct viewer *viewer, const struct err *err)
{
    owned_mem char *user = submitter_name(viewer);
    if (viewer->student)
        log_info("submit_refused", "%s: user=%s", err_name(err), user);
    else
        log_info("submit_refused", "%s: %s user=%s", err_name(err), err->text, user);
}

/* ---- remaining work -------------------------------------------------------------------------- */

struct backlog {
    uint64_t who;  /* selects the evaluations of this submitter */
    uint64_t node; /* if `who` is 0, selects the evaluations that this node leads */
    uint64_t modules;
    uint64_t unprepared;
};

static void count_project(const struct doc *doc, uint32_t p, struct backlog *self)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    if (doc_project_is_complete(doc, p))
        return;
    self->unprepared += !plan;
    self->modules += !plan; /* a project whose modules are unknown counts as one */
    for (uint32_t m = 0; plan && m < plan->module_count; m++)
        self->modules += !doc_result(doc, p, m);
}

static bool count_backlog(void *arg, const struct doc *doc)
{
    struct backlog *self = arg;
    bool is_counted = doc->req && !doc->cancel &&
                      (self->who ? doc->req->who == self->who
                                 : doc->fence && doc->fence->ballot.owner == self->node);
    for (uint32_t p = 0; is_counted && p < doc->req->project_count; p++)
        count_project(doc, p, self);
    return true;
}

uint64_t submitter_waiting(const struct backend *backend, uint64_t id)
{
    struct backlog backlog = {.who = id};
    store_each_unsealed(backend->config.store, count_backlog, &backlog);
    return backlog.modules;
}

uint64_t submitter_unprepared(const struct backend *backend)
{
    struct backlog backlog = {.node = host_self(backend->config.host)};
    store_each_unsealed(backend->config.store, count_backlog, &backlog);
    return backlog.unprepared;
}
