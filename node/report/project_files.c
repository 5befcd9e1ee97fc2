#include "node/report/project_files.h"

#include "proto/base/mem.h"

static void refuse_missing_blob(struct pending *pending, const struct pending_blob *blob)
{
    struct err err = ERR_INIT;
    pending_blob_error(blob, pending->blob_fd, "sources-gone", "no reachable node has the files",
                       &err);
    http_reply_problem(pending_end(pending).x, &err);
}

static void on_bundle(struct pending *pending)
{
    struct project_files *self = (struct project_files *)pending;
    if (pending->blob_fd < 0)
        refuse_missing_blob(pending, &self->bundle);
    else
        self->then(pending);
}

static void on_base(struct pending *pending)
{
    struct project_files *self = (struct project_files *)pending;
    if (pending->blob_fd < 0) {
        refuse_missing_blob(pending, &self->base);
        return;
    }
    self->base_fd = steal_fd(&pending->blob_fd);
    pending_open_blob(pending, self->eval, &self->bundle, on_bundle);
}

/* The base comes first, because a deletion may replace it at any time. */
void project_files_open(struct project_files *self, uint64_t eval,
                        const struct doc_project *project, pending_fn *then)
{
    self->base_fd = -1;
    self->eval = eval;
    self->bundle = (struct pending_blob){project->bundle, STORE_EXT_BUNDLE, 0};
    self->base = (struct pending_blob){project->base.bundle, STORE_EXT_BUNDLE, 0};
    self->then = then;
    if (doc_hash_is_set(&self->base.hash))
        pending_open_blob(&self->pending, eval, &self->base, on_base);
    else if (doc_hash_is_set(&self->bundle.hash))
        pending_open_blob(&self->pending, eval, &self->bundle, on_bundle);
    else
        then(&self->pending);
}

void project_files_fini(struct pending *pending)
{
    mem_close_at(&((struct project_files *)pending)->base_fd);
}
