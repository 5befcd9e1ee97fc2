/* Reports the projects that a backup has as a patch, but without the earlier archive (base) that
 * the patch applies to. Evaluations that have expired or were deleted (`past`), or that are old
 * enough for their files to have been evicted, are exempt. */
#include "node/store/needed_bases.h"

#include "node/store/blob_file.h"
#include "node/store/store_inner.h"
#include "proto/base/mem.h"

#include <inttypes.h>

void needed_bases_fini(struct needed_bases *self)
{
    records_fini(&self->patched);
    id_set_fini(&self->past);
}

void needed_bases_add(struct needed_bases *self, const struct doc *doc)
{
    owned_id_set bases = {0};
    const struct delta delta = {
        .id = doc->id, .req = doc->req, .bases = doc->bases, .base_count = doc->base_count};
    doc_each_base(doc, id_set_add_hash, &bases);
    if (doc->past)
        id_set_add(&self->past, doc->id);
    else if (bases.count > 0)
        records_join(&self->patched, &delta);
}

/* Says whether the project's patch is among the `copied` blobs, while its base is neither among
 * them nor in the backup already. */
static bool lacks_base(const struct doc_project *project, const struct id_set *copied,
                       const char *backup)
{
    const struct hash *base = &project->base.bundle;
    if (!doc_hash_is_set(base) || !id_set_has(copied, hash_short(&project->bundle)) ||
        id_set_has(copied, hash_short(base)))
        return false;
    struct err cause = ERR_INIT;
    owned_mem char *path = store_blob_path_in(backup, base, STORE_EXT_BUNDLE);
    owned_fd int fd = blob_file_open(path, base, BLOB_INSPECT, &cause);
    return fd < 0;
}

void needed_bases_check(struct needed_bases *self, struct audit *source, const char *backup)
{
    uint64_t evicted_ms = store_evicted_before_ms(store_read_evicted(source->root));
    id_set_sort(&self->past);
    for (size_t i = 0; i < self->patched.count; i++) {
        const struct doc *doc = self->patched.docs[i];
        if (!doc->req || id_set_has(&self->past, doc->id) || doc->req->created_ms < evicted_ms)
            continue;
        for (uint32_t p = 0; p < doc->req->project_count; p++) {
            struct doc_project project;
            doc_project(doc, p, &project);
            if (!lacks_base(&project, &source->blobs, backup))
                continue;
            source->faults++;
            buf_printf(source->report,
                       "missing: the base of the sources of evaluation %" PRIu64
                       "; repeat the backup, or first save a node that has it\n",
                       doc->id);
        }
    }
}
