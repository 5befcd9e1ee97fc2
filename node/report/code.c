/* code: GET /evaluation/<id>/code/<project>[/<path>] lists a project's files, shows one as text, or
 * downloads it. A pool thread scans the project's bundle (the archive of its files) for each
 * request. The instructor's tests are in another bundle, so they never appear here. */
#include "node/marks/names.h"
#include "node/report/project_files.h"
#include "node/report/report.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"
#include "runner/intake/archive/spool.h"
#include "runner/intake/bundle/patch.h"

#include <fcntl.h>
#include <string.h>

#define FILES_MAX      5000              /* files that a list shows */
#define TEXT_MAX_BYTES ((size_t)1 << 20) /* longer files are truncated */

struct code {
    struct project_files files;
    bool is_list;
    char *left_out;    /* as in struct doc_project; owned */
    struct spool copy; /* of the file, for a download */
};

static int walk_files(const struct project_files *files, const struct bundle_visitor *visitor,
                      void *arg, struct beside_reader *out, struct err *err)
{
    int fd = files->pending.blob_fd;
    return fd < 0 ? 0 : patched_walk_project(files->base_fd, fd, visitor, arg, out, err);
}

/* ---- the list -------------------------------------------------------------------------------- */

struct list {
    struct json_out out;
    size_t count;
};

static bool is_listed(const struct tar_item *item)
{
    return item->kind == ARCHIVE_FILE || *item->target;
}

static int list_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct list *self = arg;
    (void)err;
    if (!is_listed(item) || self->count++ >= FILES_MAX)
        return 0;
    json_out_open_object(&self->out);
    json_out_key_str(&self->out, "path", item->path);
    json_out_key_uint(&self->out, "bytes", item->size_bytes);
    if (*item->target)
        json_out_key_str(&self->out, "link", item->target);
    json_out_close_object(&self->out);
    return 0;
}

static int put_list(const struct code *self, struct buf *to, struct err *err)
{
    static const struct bundle_visitor visitor = {.begin = list_item};
    struct list list = {0};
    struct beside_reader beside = {0};
    json_out_init(&list.out, to);
    json_out_open_object(&list.out);
    json_out_key_array(&list.out, "files");
    if (walk_files(&self->files, &visitor, &list, &beside, err))
        return err->code;
    json_out_close_array(&list.out);
    json_out_key_uint(&list.out, "more", list.count > FILES_MAX ? list.count - FILES_MAX : 0);
    json_out_key_str(&list.out, "left_out", self->left_out);
    json_out_key_str(&list.out, "root", beside.root);
    json_out_close_object(&list.out);
    return 0;
}

/* ---- one file -------------------------------------------------------------------------------- */

struct file {
    const char *path;
    bool is_found;
    uint64_t bytes;
    char *link;         /* a note with a symbolic link's target; NULL for a regular file */
    struct buf content; /* the file's content, up to TEXT_MAX_BYTES */
    struct spool *copy; /* if set, all content is written here instead; borrowed */
};

static void file_fini(struct file *self)
{
    buf_fini(&self->content);
    free(self->link);
}

static int begin_file(void *arg, const struct tar_item *item, struct err *err)
{
    struct file *self = arg;
    if (self->is_found)
        return err_set(err, ERR_CANCELLED, "the rest of the bundle is not needed");
    self->is_found = is_listed(item) && strcmp(item->path, self->path) == 0;
    self->bytes = item->size_bytes;
    if (self->is_found && *item->target)
        self->link = mem_printf("This is a symbolic link to %s.", item->target);
    return 0;
}

static int take_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct file *self = arg;
    size_t free_bytes = TEXT_MAX_BYTES - self->content.len;
    if (self->is_found && self->copy)
        return spool_write(self->copy, bytes, len, err);
    if (self->is_found)
        buf_append(&self->content, bytes, len < free_bytes ? len : free_bytes);
    return 0;
}

/* Zeros alone do not make a file binary: PowerShell's >> appends UTF-16 to any text. */
static bool is_binary(const struct buf *bytes, const struct buf *text)
{
    const char *at = buf_str(bytes);
    bool is_utf16 = strncmp(at, "\xff\xfe", 2) == 0 || strncmp(at, "\xfe\xff", 2) == 0;
    return !is_utf16 && memchr(at, '\0', bytes->len) && saved_is_garbled(buf_str(text));
}

/* Returns the length of the content without a UTF-8 character that truncation has split. Such a
 * fragment would make the whole file look like another encoding. */
static size_t whole_length(const struct file *self)
{
    size_t len = self->content.len;
    for (size_t cut = 0; cut < 4 && self->bytes > len; cut++)
        if (utf8_is_valid(self->content.data, len - cut))
            return len - cut;
    return len;
}

static void put_text(const struct file *self, struct buf *to)
{
    struct json_out out;
    owned_buf text = BUF_INIT;
    size_t bad_line = saved_decode(buf_str(&self->content), whole_length(self), &text);
    bool is_text = !self->link && !is_binary(&self->content, &text);
    const char *note = self->link;
    if (is_text && bad_line)
        note = "This file is not UTF-8, so some characters may be missing.";
    json_out_init(&out, to);
    json_out_open_object(&out);
    json_out_key_str(&out, "path", self->path);
    json_out_key_uint(&out, "bytes", self->bytes);
    json_out_key_str(&out, "text", is_text ? buf_str(&text) : NULL);
    json_out_key_str(&out, "note", note);
    json_out_key_bool(&out, "truncated", self->bytes > self->content.len);
    json_out_close_object(&out);
}

static int read_file(const struct project_files *files, struct file *file, struct err *err)
{
    static const struct bundle_visitor visitor = {.begin = begin_file, .content = take_content};
    int rc = walk_files(files, &visitor, file, NULL, err);
    if (rc && rc != ERR_CANCELLED)
        return rc;
    return file->is_found ? 0
                          : err_refuse(err, ERR_NOT_FOUND, "file-not-found",
                                       "the project has no file %.200s", file->path);
}

static int put_file(const struct project_files *files, const char *path, struct buf *to,
                    struct err *err)
{
    __attribute__((cleanup(file_fini))) struct file file = {.path = path};
    if (read_file(files, &file, err))
        return err->code;
    put_text(&file, to);
    return 0;
}

/* ---- a download ------------------------------------------------------------------------------ */

/* The size of the file is not known yet, so that of its project stands for it. */
static int request_space(const struct request *request, const struct doc_project *project,
                         struct err *err)
{
    return space_request(request->backend->config.space, project->bytes)
               ? 0
               : err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                            "the disk of this node has no room for this download now");
}

/* Unpacks the file into `self->copy`, so that memory does not grow with its size. */
static int copy_file(struct code *self, struct err *err)
{
    const struct request *request = &self->files.pending.request;
    owned_fd int dir = open(store_tmp_dir(request->backend->config.store), O_RDONLY | O_CLOEXEC);
    if (spool_open(&self->copy, dir, err))
        return err->code;
    __attribute__((cleanup(file_fini))) struct file file = {.path = http_param(request->x, "path"),
                                                            .copy = &self->copy};
    if (read_file(&self->files, &file, err))
        return err->code;
    return file.link ? err_refuse(err, ERR_NOT_FOUND, "file-not-found",
                                  "%.200s is a symbolic link, and has no content", file.path)
                     : 0;
}

static bool copy_in_pool(struct pending *pending)
{
    struct err err = ERR_INIT;
    if (copy_file((struct code *)pending, &err))
        http_reply_problem(pending->request.x, &err);
    return false;
}

/* With these headers no browser renders the file, whatever it contains. They have no file name,
 * because browsers take that from the URL. */
static void send_copy(struct pending *pending)
{
    struct spool *copy = &((struct code *)pending)->copy;
    uint64_t bytes = copy->source.size;
    int fd = steal_fd(&copy->fd);
    struct request request = pending_end(pending);
    http_set_header(request.x, "Content-Disposition", "attachment");
    http_reply_file(request.x, 200, "application/octet-stream", fd, 0, bytes);
}

static void download(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, copy_in_pool, send_copy);
}

/* ---- the request ----------------------------------------------------------------------------- */

static int put_response(const struct code *self, struct buf *to, struct err *err)
{
    const struct request *request = &self->files.pending.request;
    return self->is_list ? put_list(self, to, err)
                         : put_file(&self->files, http_param(request->x, "path"), to, err);
}

static bool respond_in_pool(struct pending *pending)
{
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    if (put_response((struct code *)pending, &text, &err))
        http_reply_problem(pending->request.x, &err);
    else
        http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void respond(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, respond_in_pool, NULL);
}

static void fini(struct pending *pending)
{
    struct code *self = (struct code *)pending;
    project_files_fini(pending);
    spool_close(&self->copy);
    free(self->left_out);
}

static void start_request(const struct request *request, const struct doc *doc, bool is_list)
{
    static const struct pending_kind kind = {.fini = fini};
    struct err err = ERR_INIT;
    struct doc_project project;
    int64_t is_download = 0;
    if ((!is_list && http_query_int(request->x, "download", 0, 0, 1, &is_download, &err)) ||
        names_stored_project(doc, http_param(request->x, "project"), &project, &err) ||
        (is_download && request_space(request, &project, &err))) {
        http_reply_problem(request->x, &err);
        return;
    }
    struct code *self = pending_new(request, &kind, sizeof *self);
    self->is_list = is_list;
    self->left_out = str_dup_or_null(project.left_out);
    self->copy.fd = -1;
    project_files_open(&self->files, doc->id, &project, is_download ? download : respond);
}

void code_list(const struct request *request, const struct doc *doc)
{
    start_request(request, doc, true);
}

void code_show(const struct request *request, const struct doc *doc)
{
    start_request(request, doc, false);
}
