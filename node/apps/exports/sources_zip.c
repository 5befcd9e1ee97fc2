/* sources_zip: GET /evaluation/<id>/sources.zip returns a folder with the files of each project.
 *
 * The store has a project as a "bundle", an archive that may be a patch on a base bundle. Missing
 * bundles are fetched from peers. libzip reads the content of its entries only when it closes the
 * zip, so the bundles are unpacked into one spool file first, a project in each step. Memory
 * therefore does not grow with the files. */
#include "node/apps/exports/handlers.h"
#include "node/request/pending.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "runner/intake/bundle/patch.h"

#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <zip.h>

#define DISK_COPIES 2 /* the spool and the zip */

struct sources_zip {
    struct pending pending;
    uint64_t eval;
    char **names;
    struct hash *bundles; /* of each project, then the base of each; unset for none */
    size_t count, next;
    size_t missing;                   /* bundles that the last fetch asked for */
    char *folder, *spool_path, *path; /* temporary */
    int spool;
    uint64_t spooled_bytes;
    zip_t *zip; /* NULL before the first step and after the last one */
    struct buf left_out;
    struct err err;
};

static void fini(struct pending *pending)
{
    struct sources_zip *self = (struct sources_zip *)pending;
    if (self->zip)
        zip_discard(self->zip);
    mem_close_at(&self->spool);
    store_remove_tmp(pending->request.backend->config.store, self->folder);
    for (size_t p = 0; p < self->count; p++)
        free(self->names[p]);
    free(self->names);
    free(self->bundles);
    free(self->folder);
    free(self->spool_path);
    free(self->path);
    buf_fini(&self->left_out);
}

/* ---- the zip, in the pool -------------------------------------------------------------------- */

static int report_zip_error(struct sources_zip *self, struct err *err)
{
    return err_set(err, ERR_IO, "the zip cannot be written: %s", zip_strerror(self->zip));
}

/* Entries are not compressed, because the step that closes the zip cannot be interrupted. */
static int add_entry(struct sources_zip *self, const char *path, zip_source_t *source_owned,
                     struct err *err)
{
    zip_int64_t at =
        source_owned ? zip_file_add(self->zip, path, source_owned, ZIP_FL_ENC_UTF_8) : -1;
    if (at < 0)
        zip_source_free(source_owned);
    return at < 0 || zip_set_file_compression(self->zip, (zip_uint64_t)at, ZIP_CM_STORE, 0)
               ? report_zip_error(self, err)
               : 0;
}

static int begin_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct sources_zip *self = arg;
    (void)err;
    if (item->kind == ARCHIVE_LINK)
        buf_printf(&self->left_out, "%s/%s: a symbolic link\n", self->names[self->next],
                   item->path);
    return 0;
}

static int spool_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct sources_zip *self = arg;
    self->spooled_bytes += len;
    return file_write_all(self->spool, bytes, len, err);
}

static int end_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct sources_zip *self = arg;
    if (item->kind != ARCHIVE_FILE)
        return 0;
    owned_mem char *path = mem_printf("sources/%s/%s", self->names[self->next], item->path);
    zip_source_t *source = /* to libzip, the length 0 means the rest of the file */
        item->size_bytes == 0
            ? zip_source_buffer(self->zip, NULL, 0, 0)
            : zip_source_file(self->zip, self->spool_path, self->spooled_bytes - item->size_bytes,
                              (zip_int64_t)item->size_bytes);
    return add_entry(self, path, source, err);
}

static int add_project(struct sources_zip *self, struct err *err)
{
    static const struct bundle_visitor visitor = {begin_item, spool_content, end_item};
    struct pending_blob bundle = {self->bundles[self->next], STORE_EXT_BUNDLE, 0};
    struct err why = ERR_INIT;
    const struct store *store = self->pending.request.backend->config.store;
    const struct hash *base = &self->bundles[self->count + self->next];
    owned_fd int fd = store_open_blob(store, &bundle.hash, bundle.ext, NULL);
    owned_fd int base_fd = -1;
    int rc = fd;
    if (rc >= 0 && doc_hash_is_set(base)) {
        bundle.hash = *base;
        rc = base_fd = store_open_blob(store, base, bundle.ext, NULL);
    }
    if (rc >= 0)
        return patched_walk_project(base_fd, fd, &visitor, self, NULL, err);
    if (pending_blob_error(&bundle, rc, NULL, "no reachable node has the files", &why) !=
        ERR_NOT_FOUND)
        return err_set(err, why.code, "%s", why.text);
    buf_printf(&self->left_out, "%s: %s\n", self->names[self->next],
               doc_hash_is_set(&bundle.hash) ? why.text : "the project has no files");
    return 0;
}

static int open_zip(struct sources_zip *self, struct err *err)
{
    if (file_make_dirs(self->folder, 0700, err))
        return err->code;
    self->spool = open(self->spool_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    self->zip = self->spool < 0 ? NULL : zip_open(self->path, ZIP_CREATE, NULL);
    return self->zip ? 0 : err_set(err, ERR_IO, "create a temporary file: %m");
}

static int close_zip(struct sources_zip *self, struct err *err)
{
    const struct buf *text = &self->left_out;
    if (zip_get_num_entries(self->zip, 0) == 0)
        return err_refuse(err, ERR_NOT_FOUND, "not-found",
                          "no reachable node has files of any project. %.*s",
                          (int)strcspn(buf_str(text), "\n"), buf_str(text));
    if (text->len > 0 && add_entry(self, "left-out.txt",
                                   zip_source_buffer(self->zip, text->data, text->len, 0), err))
        return err->code;
    if (zip_close(self->zip))
        return report_zip_error(self, err);
    self->zip = NULL;
    return 0;
}

static bool step(struct pending *pending)
{
    struct sources_zip *self = (struct sources_zip *)pending;
    if (!self->zip && open_zip(self, &self->err))
        return false;
    bool is_last = self->next == self->count;
    int rc = is_last ? close_zip(self, &self->err) : add_project(self, &self->err);
    self->next++;
    return !rc && !is_last;
}

/* ---- the request ----------------------------------------------------------------------------- */

static void respond(struct pending *pending)
{
    struct sources_zip *self = (struct sources_zip *)pending;
    struct err err = self->err;
    struct stat st = {0};
    owned_fd int fd = open(self->path, O_RDONLY | O_CLOEXEC);
    if (!err.code && (fd < 0 || fstat(fd, &st)))
        err_set(&err, ERR_IO, "read the zip back: %m");
    struct request request = pending_end(pending);
    if (err.code) {
        http_reply_problem(request.x, &err);
        return;
    }
    http_set_header(request.x, "Content-Disposition", "attachment; filename=\"sources.zip\"");
    http_reply_file(request.x, 200, "application/zip", steal_fd(&fd), 0, (uint64_t)st.st_size);
}

static size_t list_bundles(const struct sources_zip *self, bool are_here, struct pending_blob *out)
{
    const struct store *store = self->pending.request.backend->config.store;
    size_t count = 0;
    for (const struct hash *at = self->bundles; at < self->bundles + 2 * self->count; at++)
        if (doc_hash_is_set(at) && store_has_blob(store, at, STORE_EXT_BUNDLE) == are_here)
            out[count++] = (struct pending_blob){*at, STORE_EXT_BUNDLE, 0};
    return count;
}

/* A fetch has a time limit, so it is repeated while it brings bundles. */
static void fetch_bundles(struct pending *pending)
{
    struct sources_zip *self = (struct sources_zip *)pending;
    owned_mem struct pending_blob *blobs = mem_new_array(2 * self->count + 1, sizeof *blobs);
    size_t before = self->missing;
    self->missing = list_bundles(self, false, blobs);
    if (self->missing > 0 && self->missing < before)
        pending_get_blobs(pending, self->eval, blobs, self->missing, fetch_bundles);
    else
        pending_work(pending, QUEUE_REPORTS, step, respond);
}

/* The first round verifies the bundles that are here, so that damaged ones count as missing. */
static void verify_bundles(struct sources_zip *self)
{
    owned_mem struct pending_blob *blobs = mem_new_array(2 * self->count + 1, sizeof *blobs);
    size_t count = list_bundles(self, true, blobs);
    if (count > 0)
        pending_get_blobs(&self->pending, self->eval, blobs, count, fetch_bundles);
    else
        fetch_bundles(&self->pending);
}

void sources_zip(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = fini};
    struct sources_zip *self = pending_new(request, &kind, sizeof *self);
    uint64_t random, bytes = 0;
    rand_system(&random, sizeof random);
    self->eval = doc->id;
    self->count = doc->req ? doc_student_count(doc->req) : 0;
    self->missing = SIZE_MAX;
    self->spool = -1;
    self->folder =
        mem_printf("%s/sources-%016" PRIx64, store_tmp_dir(request->backend->config.store), random);
    self->spool_path = mem_printf("%s/spool", self->folder);
    self->path = mem_printf("%s/zip", self->folder);
    self->names = mem_new_array(self->count + 1, sizeof *self->names);
    self->bundles = mem_new_array(2 * self->count + 1, sizeof *self->bundles);
    for (size_t p = 0; p < self->count; p++) {
        struct doc_project project;
        doc_project(doc, (uint32_t)p, &project);
        self->names[p] = mem_strdup(project.name);
        self->bundles[p] = project.bundle;
        self->bundles[self->count + p] = project.base.bundle;
        bytes += project.bytes;
    }
    if (space_request(request->backend->config.space, bytes * DISK_COPIES)) {
        verify_bundles(self);
        return;
    }
    err_refuse(&self->err, ERR_UNAVAILABLE, "disk-full",
               "the disk of this node has no room for this zip now");
    respond(&self->pending);
}
