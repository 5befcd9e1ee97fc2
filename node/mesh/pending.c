/* Keeps the running appends and fetches in two linked lists. Appends finish in order, so new ones
 * go to the tail and a lookup normally stops at the head. */
#include "node/mesh/pending.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

/* ---- appends --------------------------------------------------------------------------------- */

struct pending_append *pending_append(struct mesh *self, enum pending_purpose purpose,
                                      const struct delta *delta)
{
    struct pending_append *append = mem_new(sizeof *append);
    append->token = ++self->last_token;
    append->purpose = purpose;
    delta_copy(delta, &append->delta);
    const struct doc *doc = delta->past ? mesh_doc(self, delta->id) : NULL;
    const struct doc_req *req = doc && doc->req ? doc->req : delta->req;
    if (req)
        append->held = (struct pending_secret){.eval = delta->id, .hash = req->secret};
    *self->appends_end = append;
    self->appends_end = &append->next;
    struct mesh_effect *effect = step_effect(self, MESH_APPEND);
    effect->token = append->token;
    effect->eval = delta->id;
    effect->delta = &append->delta;
    return append;
}

struct pending_append *pending_take_append(struct mesh *self, uint64_t token)
{
    for (struct pending_append **at = &self->appends; *at; at = &(*at)->next) {
        struct pending_append *append = *at;
        if (append->token != token)
            continue;
        *at = append->next;
        if (!*at)
            self->appends_end = at;
        return append;
    }
    return NULL;
}

void pending_free_appends(struct mesh *self)
{
    while (self->appends) {
        struct pending_append *next = self->appends->next;
        delta_fini(&self->appends->delta);
        free(self->appends);
        self->appends = next;
    }
}

/* ---- fetches --------------------------------------------------------------------------------- */

struct pending_fetch *pending_fetch(struct mesh *self, const struct pending_blobs *wanted,
                                    const uint64_t *sources, size_t source_count)
{
    struct pending_fetch *fetch = mem_new(sizeof *fetch);
    struct hash *blobs = step_copy(self, wanted->blobs, wanted->count * sizeof *blobs);
    fetch->token = ++self->last_token;
    fetch->next = self->fetches;
    self->fetches = fetch;
    struct mesh_effect *effect = step_effect(self, MESH_FETCH);
    effect->token = fetch->token;
    effect->eval = fetch->kept_for = wanted->kept_for;
    effect->is_sought = fetch->is_sought = wanted->is_sought;
    effect->blobs = blobs;
    effect->blob_count = wanted->count;
    effect->secret = wanted->has_secret ? &blobs[wanted->count - 1] : NULL;
    if (wanted->exts)
        effect->exts = step_copy(self, wanted->exts, wanted->count * sizeof *wanted->exts);
    effect->sources = step_copy(self, sources, source_count * sizeof *sources);
    effect->source_count = source_count;
    return fetch;
}

struct pending_fetch *pending_take_fetch(struct mesh *self, uint64_t token)
{
    struct pending_fetch **at = &self->fetches;
    while (*at && (*at)->token != token)
        at = &(*at)->next;
    struct pending_fetch *fetch = *at;
    if (fetch)
        *at = fetch->next;
    return fetch;
}

bool pending_holds_secret(const struct mesh *self, const struct hash *secret)
{
    for (const struct pending_append *at = self->appends; at; at = at->next)
        if (mesh_is_same_hash(&at->held.hash, secret))
            return true;
    for (const struct pending_fetch *at = self->fetches; at; at = at->next)
        if (mesh_is_same_hash(&at->held.hash, secret))
            return true;
    return false;
}

void pending_stop(struct mesh *self, const struct work *work)
{
    for (struct pending_fetch *fetch = self->fetches; fetch; fetch = fetch->next)
        if (work_is_same(&fetch->work, work)) {
            fetch->is_unwanted = true;
            return;
        }
    step_effect(self, MESH_STOP)->work = *work;
}
