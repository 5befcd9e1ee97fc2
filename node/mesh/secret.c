#include "node/mesh/secret.h"

#include "node/mesh/led.h"
#include "node/mesh/replicas.h"
#include "node/mesh/step.h"
#include "node/mesh/submission.h"

void secret_release(struct mesh *self, uint64_t eval, const struct hash *secret)
{
    const struct doc *doc = mesh_doc(self, eval);
    bool is_its = doc && doc->req && mesh_is_same_hash(&doc->req->secret, secret);
    if (!doc_hash_is_set(secret) || !mesh_has_blob(self, secret) ||
        submission_needs(self, eval, secret) || own_is_taking(self->own, eval))
        return;
    bool is_ours = is_its && (!doc->fence || replicas_has_self(self, doc));
    if (OWN_BREAKS(self, OWN_FORGET_EARLY))
        is_ours = is_ours && led_find(self, eval);
    if (is_ours && docs_needs_secret(self->config.docs, doc))
        return;
    struct mesh_effect *effect = step_effect(self, MESH_FORGET_SECRET);
    effect->eval = eval;
    effect->secret = step_copy(self, secret, sizeof *secret);
    self->counters.secrets++;
}
