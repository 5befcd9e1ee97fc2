#include "node/report/download.h"

#include "proto/base/mem.h"

struct download {
    struct pending pending;
    const struct download_kind *kind;
    struct pending_blob blob;
};

static void respond(struct pending *pending)
{
    const struct download *self = (struct download *)pending;
    const struct download_kind *kind = self->kind;
    struct pending_blob blob = self->blob;
    uint64_t bytes = pending->blob_bytes;
    int fd = steal_fd(&pending->blob_fd);
    struct request request = pending_end(pending);
    if (fd < 0) {
        struct err err = ERR_INIT;
        pending_blob_error(&blob, fd, kind->reason, kind->message, &err);
        http_reply_problem(request.x, &err);
        return;
    }
    if (kind->disposition)
        http_set_header(request.x, "Content-Disposition", kind->disposition);
    http_reply_file(request.x, 200, kind->type, fd, 0, bytes);
}

void download_blob(const struct request *request, uint64_t eval, const struct hash *blob,
                   uint64_t node, const struct download_kind *kind)
{
    static const struct pending_kind pending_kind = {0};
    struct download *self = pending_new(request, &pending_kind, sizeof *self);
    self->kind = kind;
    self->blob = (struct pending_blob){*blob, kind->ext, node};
    pending_open_blob(&self->pending, eval, &self->blob, respond);
}
