#include "node/mesh/secret.h"

#include "node/mesh/led.h"
#include "node/mesh/pending.h"
#include "node/mesh/replicas.h"
#include "node/mesh/step.h"
#include "node/mesh/submission.h"
#include "proto/base/mem.h"

static bool is_needed_for(const struct mesh *self, uint64_t eval, const struct hash *secret)
{
    const struct doc *doc = mesh_doc(self, eval);
    if (!doc || !doc->req || !mesh_is_same_hash(&doc->req->secret, secret))
        return false;
    bool is_ours = !doc->fence || replicas_has_self(self, doc);
    if (OWN_BREAKS(self, OWN_FORGET_EARLY))
        is_ours = is_ours && led_find(self, eval);
    return is_ours && docs_needs_secret(self->config.docs, doc);
}

/* A request that was forwarded to two homes has given its secret to two evaluations. */
bool mesh_needs_secret(const struct mesh *self, uint64_t eval, const struct hash *secret)
{
    if (submission_needs(self, secret) || pending_holds_secret(self, secret))
        return true;
    owned_mem uint64_t *family = NULL;
    size_t count = docs_find_family(self->config.docs, eval, &family);
    for (size_t i = 0; i < count; i++)
        if (is_needed_for(self, family[i], secret))
            return true;
    return false;
}

void secret_release(struct mesh *self, uint64_t eval, const struct hash *secret)
{
    if (!doc_hash_is_set(secret) || !mesh_has_blob(self, secret) ||
        mesh_needs_secret(self, eval, secret))
        return;
    struct mesh_effect *effect = step_effect(self, MESH_FORGET_SECRET);
    effect->eval = eval;
    effect->secret = step_copy(self, secret, sizeof *secret);
    self->counters.secrets++;
}
