/* sources: GET /evaluation/<id>/sources/<project> downloads a project's files as a bundle (a
 * tar.zst archive). ?part=tests selects the instructor's tests, and ?part=listing the paths and
 * hashes of the files. A project that is stored as a patch is first merged with its base. */
#include "node/marks/names.h"
#include "node/report/project_files.h"
#include "node/report/report.h"
#include "proto/base/mem.h"
#include "runner/intake/bundle/patch.h"

#include <fcntl.h>
#include <string.h>

struct sources {
    struct project_files files;
    bool wants_listing;
};

static void send_listing(struct http_exchange *x, const struct listing *tree)
{
    char hex[HASH_HEX];
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_array(&out, "files");
    for (size_t i = 0; i < tree->count; i++) {
        const struct listing_row *row = &tree->rows[i];
        if (row->kind == LISTING_FOLDER)
            continue;
        json_out_open_object(&out);
        json_out_key_str(&out, "path", row->path);
        json_out_key_str(&out, "kind",
                         row->kind == LISTING_LINK   ? "link"
                         : row->kind == LISTING_FILE ? "file"
                                                     : "executable");
        json_out_key_str(&out, "hash", hash_hex(&row->hash, hex));
        json_out_close_object(&out);
    }
    json_out_close_array(&out);
    json_out_close_object(&out);
    http_reply_json(x, 200, &text);
}

/* Replaces the open patch with a temporary bundle of the whole tree. */
static int flatten_patch(struct pending *pending, const struct patched *tree, struct err *err)
{
    owned_fd int dir =
        open(store_tmp_dir(pending->request.backend->config.store), O_RDONLY | O_CLOEXEC);
    int fd = patched_flatten(tree, dir, &pending->blob_bytes, err);
    mem_close_at(&pending->blob_fd);
    pending->blob_fd = fd;
    return fd < 0 ? fd : 0;
}

/* Handles a bundle that ends with a listing of its files, in the pool. The listing is cut off a
 * download, because it is no part of the archive. */
static bool read_listed(struct pending *pending)
{
    const struct sources *self = (struct sources *)pending;
    struct err err = ERR_INIT;
    owned_patched tree = {0};
    int rc = patched_open(&tree, self->files.base_fd, pending->blob_fd, &err);
    if (!rc && self->wants_listing)
        send_listing(pending->request.x, &tree.merged);
    else if (!rc && self->files.base_fd >= 0)
        rc = flatten_patch(pending, &tree, &err);
    else if (!rc)
        pending->blob_bytes -= tree.bytes[PATCHED_PATCH].len + BUNDLE_LISTING_FRAME;
    if (rc)
        http_reply_problem(pending->request.x, &err);
    return false;
}

static void send_bundle(struct pending *pending)
{
    uint64_t bytes = pending->blob_bytes;
    int fd = steal_fd(&pending->blob_fd);
    struct request request = pending_end(pending);
    http_set_header(request.x, "Content-Disposition", "attachment; filename=\"sources.tar.zst\"");
    http_reply_file(request.x, 200, "application/zstd", fd, 0, bytes);
}

static void on_listed(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, read_listed, send_bundle);
}

static bool is_part(const struct request *request, const char *name)
{
    const char *part = http_query(request->x, "part");
    return strcmp(part ? part : "project", name) == 0;
}

static int find_bundle(const struct request *request, const struct doc *doc,
                       struct doc_project *out, struct err *err)
{
    bool is_tests = is_part(request, "tests"), is_listing = is_part(request, "listing");
    struct access_subject subject = access_subject_of(doc);
    if (!is_tests && !is_listing && !is_part(request, "project"))
        return err_refuse(err, ERR_INVALID, "bad-query", "part: must be project, tests or listing");
    if (is_tests && access_decide(&request->viewer, ACCESS_INSPECT, &subject, err))
        return err->code;
    if (names_stored_project(doc, http_param(request->x, "project"), out, err))
        return err->code;
    if (is_tests)
        *out = (struct doc_project){.bundle = doc->req->overlay};
    if (is_listing && !out->is_listed)
        return err_refuse(err, ERR_NOT_FOUND, "not-found", "the project has no listing");
    if (doc_hash_is_set(&out->bundle))
        return 0;
    return err_refuse(err, ERR_NOT_FOUND, "not-found", "%s",
                      is_tests ? "the evaluation has no instructor's tests"
                               : "the project has no files");
}

void sources_show(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = project_files_fini};
    struct err err = ERR_INIT;
    struct doc_project project = {0};
    if (find_bundle(request, doc, &project, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    struct sources *self = pending_new(request, &kind, sizeof *self);
    self->wants_listing = is_part(request, "listing");
    project_files_open(&self->files, doc->id, &project,
                       project.is_listed ? on_listed : send_bundle);
}
