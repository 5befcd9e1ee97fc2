/* Lists the files of an evaluation, and responds to offers of copies. A keeper is one of the three
 * nodes that should have these files. It responds to an offer (KEEP) with KEPT: at once if it
 * refuses or needs no file, and otherwise when its fetch from the sender has ended. */
#include "node/mesh/keeper.h"

#include "node/mesh/step.h"
#include "node/store/ext.h"

#include <assert.h>

static const char *const exts[WIRE_FILE_KINDS] = {[WIRE_FILE_BUNDLE] = STORE_EXT_BUNDLE,
                                                  [WIRE_FILE_CASES] = STORE_EXT_CASES,
                                                  [WIRE_FILE_OUTPUT] = STORE_EXT_OUTPUT,
                                                  [WIRE_FILE_RETURNED] = STORE_EXT_FILES,
                                                  [WIRE_FILE_SET_UP] = STORE_EXT_SET_UP};

/* ---- listing the files of an evaluation ------------------------------------------------------ */

bool keeper_find_inventory(const struct mesh *self, uint64_t eval, struct inventory *out)
{
    const struct docs *docs = self->config.docs;
    if (docs->inventory && docs->inventory(docs->arg, eval, out))
        return true;
    const struct doc *doc = mesh_doc(self, eval);
    if (!doc || doc->digest == 0)
        return false;
    inventory_init(out, doc);
    return true;
}

bool keeper_has_file(const struct mesh *self, const struct wire_file *file)
{
    const struct docs *docs = self->config.docs;
    assert(file->kind < WIRE_FILE_KINDS);
    return docs->has_blob_as ? docs->has_blob_as(docs->arg, &file->hash, exts[file->kind])
                             : mesh_has_blob(self, &file->hash);
}

struct pending_blobs keeper_blobs(struct mesh *self, uint64_t eval, const struct wire_file *files,
                                  size_t count)
{
    struct hash *blobs = step_scratch(self, count * sizeof *blobs);
    const char **kinds = step_scratch(self, count * sizeof *kinds);
    for (size_t i = 0; i < count; i++) {
        assert(files[i].kind < WIRE_FILE_KINDS);
        blobs[i] = files[i].hash;
        kinds[i] = exts[files[i].kind];
    }
    return (struct pending_blobs){.blobs = blobs, .exts = kinds, .count = count, .kept_for = eval};
}

/* ---- receiving an offer ---------------------------------------------------------------------- */

static void send_kept(struct mesh *self, uint64_t peer, uint32_t rid, bool is_ok)
{
    step_send(self, peer,
              &(struct wire_msg){.kind = WIRE_KEPT, .kept = {.rid = rid, .is_ok = is_ok}});
}

/* Files are evicted in the order of their last use, so the store's eviction time tells which
 * evaluations have lost theirs. */
bool keeper_is_unwanted(const struct mesh *self, const struct docs_info *info)
{
    const struct docs *docs = self->config.docs;
    if (self->is_short || info->is_gone)
        return true;
    return info->is_final && !info->is_kept && docs->evicted_ms &&
           info->created_ms < docs->evicted_ms(docs->arg) &&
           !(docs->keeps_class && docs->keeps_class(docs->arg, info->id));
}

static size_t count_fetches(const struct mesh *self)
{
    size_t count = 0;
    for (const struct pending_fetch *at = self->fetches; at; at = at->next)
        count += at->offerer != 0;
    return count;
}

/* A document with another request under the same id never becomes final through its twin. */
static bool awaits_result(const struct mesh *self, const struct docs_info *info)
{
    const struct doc *doc = info->is_final ? NULL : mesh_doc(self, info->id);
    return !info->is_final && !(doc && (doc->conflicts & DOC_TWO_REQUESTS));
}

/* An offer is refused until the document is here, because files are deleted through the document
 * that names them. */
void keeper_on_keep(struct mesh *self, uint64_t peer, const struct wire_keep *keep)
{
    const struct docs *docs = self->config.docs;
    struct docs_info info;
    struct wire_file files[WIRE_KEEP_MAX];
    size_t count = 0, absent = 0;
    /* A draining node refuses, unless its disk is full (`is_short`): peers cannot see that such a
     * node drains, and would wait for it. */
    bool is_leaving = self->is_draining && !self->is_short;
    if (!self->copies || is_leaving || !docs->info(docs->arg, keep->eid, &info) ||
        (keep->is_final && awaits_result(self, &info)) ||
        count_fetches(self) >= KEEPER_FETCHES_MAX) {
        send_kept(self, peer, keep->rid, false);
        return;
    }
    size_t offered = keeper_is_unwanted(self, &info) ? 0 : keep->file_count;
    for (size_t i = 0; i < offered; i++) {
        const struct wire_file *file = &keep->files[i];
        if (file->kind >= WIRE_FILE_KINDS)
            continue;
        bool is_absent = !keeper_has_file(self, file);
        absent += is_absent;
        if (is_absent || keep->must_hash)
            files[count++] = *file;
    }
    if (count == 0) {
        send_kept(self, peer, keep->rid, true);
        return;
    }
    struct pending_blobs wanted = keeper_blobs(self, keep->eid, files, count);
    struct pending_fetch *fetch = pending_fetch(self, &wanted, &peer, 1);
    fetch->offerer = peer;
    fetch->caller_token = keep->rid;
    fetch->brings_files = absent > 0;
    self->counters.copies += absent;
}

void keeper_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok)
{
    send_kept(self, fetch->offerer, (uint32_t)fetch->caller_token, is_ok);
}
