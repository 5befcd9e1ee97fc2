/* After a fault, a key may have several evaluations. The confirmed one with the smallest id is
 * chosen, so that nodes with the same documents agree. */
#include "node/mesh/keys.h"

#include "node/mesh/standing.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

#define HINT_LIFETIME_MS 5000

static void prefer(struct wire_found *best, const struct wire_found *other)
{
    if (!best->eid || other->eid < best->eid)
        *best = *other;
}

static bool is_gone(const struct mesh *self, uint64_t eval)
{
    struct docs_info info;
    return self->config.docs->info(self->config.docs->arg, eval, &info) && info.is_gone;
}

static struct wire_found find_stored(const struct mesh *self, uint64_t key_hash)
{
    struct wire_found best = {0};
    owned_mem uint64_t *ids = NULL;
    size_t count = docs_find_family(self->config.docs, key_hash, &ids);
    for (size_t i = 0; i < count; i++) {
        const struct doc *doc = mesh_doc(self, ids[i]);
        unsigned replicas = doc && doc->req && doc->req->key_hash == key_hash
                                ? standing_count_confirmed(self, doc)
                                : 0;
        if (replicas > 0)
            prefer(&best, &(struct wire_found){.key_hash = key_hash,
                                               .eid = doc->id,
                                               .body = doc->req->body,
                                               .replicas = (uint8_t)replicas});
    }
    return best;
}

struct wire_found mesh_find_key(const struct mesh *self, uint64_t key_hash)
{
    struct wire_found best = find_stored(self, key_hash);
    for (size_t i = 0; i < MESH_HINTS; i++) {
        const struct key_hint *hint = &self->hints[i];
        if (hint->found.key_hash == key_hash && self->now_ms < hint->until_ms &&
            !is_gone(self, hint->found.eid))
            prefer(&best, &hint->found);
    }
    return best;
}

void keys_on_read(struct mesh *self, uint64_t peer, const struct wire_read *read)
{
    struct wire_msg msg = {.kind = WIRE_FOUND};
    struct docs_info info;
    if (!self->config.docs->info(self->config.docs->arg, read->eid, &info))
        msg.found = find_stored(self, read->eid);
    if (msg.found.eid)
        step_send(self, peer, &msg);
}

void keys_on_found(struct mesh *self, const struct wire_found *found)
{
    self->hints[self->hint_count++ % MESH_HINTS] =
        (struct key_hint){.found = *found, .until_ms = self->now_ms + HINT_LIFETIME_MS};
}
