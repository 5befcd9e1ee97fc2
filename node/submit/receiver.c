/* receiver: the first part of an archive's field is written to the disk as it comes, since it is
 * usually an archive. If a second part follows, or the only part turns out to be a plain file, it
 * is rewritten as the first member of a tar. Later parts stream directly into that tar. Their size
 * is unknown at first, so each header is written again when its part ends. */
#include "node/submit/receiver.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/archive/foreign.h"
#include "runner/intake/bundle/tar.h"
#include "runner/intake/layout/documents.h"
#include "runner/intake/layout/nested.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* The size limit of a plain file. The first file is copied into the tar on the event loop. */
#define PLAIN_MAX_BYTES ((size_t)16 << 20)

void receiver_init(struct receiver *out, struct submit_job *job)
{
    *out = (struct receiver){.job = job, .fd = -1};
    submit_form_init(&out->form, submit_job_input(job));
}

void receiver_fini(struct receiver *self)
{
    if (self->job)
        mem_close_at(&self->fd);
    submit_form_fini(&self->form);
    for (size_t i = 0; i < countof(self->fields); i++)
        mem_free_at(&self->fields[i].path);
}

static int open_archive(struct receiver *self, enum submit_archive archive, struct err *err)
{
    owned_mem char *path = submit_job_archive_path(self->job, archive);
    mem_close_at(&self->fd);
    self->fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return self->fd < 0 ? submit_job_disk_error(err) : 0;
}

static int write_at(const struct receiver *self, uint64_t at, const struct buf *bytes,
                    struct err *err)
{
    if (lseek(self->fd, (off_t)at, SEEK_SET) < 0 ||
        file_write_all(self->fd, bytes->data, bytes->len, err))
        return submit_job_disk_error(err);
    return 0;
}

/* ---- plain files ----------------------------------------------------------------------------- */

static int check_plain(const struct receiver_field *field, struct err *err)
{
    assert(field->path);
    if (strlen(field->path) > ARCHIVE_PATH_MAX)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "the name of a file has more than %d bytes", ARCHIVE_PATH_MAX);
    if (field->bytes > PLAIN_MAX_BYTES)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "%.200s has more than %zu MiB; put all files into one archive",
                          field->path, PLAIN_MAX_BYTES >> 20);
    return 0;
}

/* Writes the tar header of the latest part with its size so far. The header's length depends only
 * on the path, so it can be overwritten later. Sets `content_at` to the offset after the header,
 * which is also the file position afterwards. */
static int write_head(const struct receiver *self, const struct receiver_field *field,
                      uint64_t *content_at, struct err *err)
{
    struct tar_item item = {.kind = ARCHIVE_FILE, .size_bytes = field->bytes};
    owned_buf head = BUF_INIT;
    if (check_plain(field, err))
        return err->code;
    memcpy(item.path, field->path, strlen(field->path) + 1);
    tar_put_head(&head, &item);
    *content_at = field->head_at + head.len;
    return write_at(self, field->head_at, &head, err);
}

/* Completes the latest part, and ends the tar. The next part overwrites that end. */
static int end_plain(struct receiver *self, struct receiver_field *field, struct err *err)
{
    uint64_t at = 0;
    owned_buf end = BUF_INIT;
    if (write_head(self, field, &at, err))
        return err->code;
    submit_form_name_file(&self->form, field->path);
    field->head_at = at + field->bytes + tar_padding(field->bytes);
    tar_put_end(&end);
    return write_at(self, field->head_at, &end, err);
}

/* Puts the first part into a tar. */
static int make_tar(struct receiver *self, enum submit_archive archive, struct err *err)
{
    struct receiver_field *field = &self->fields[archive];
    owned_mem char *path = submit_job_archive_path(self->job, archive);
    owned_buf content = BUF_INIT;
    uint64_t at = 0;
    if (check_plain(field, err))
        return err->code;
    if (file_read(path, PLAIN_MAX_BYTES, &content, err) || unlink(path))
        return submit_job_disk_error(err);
    field->is_tar = true;
    if (open_archive(self, archive, err) || write_head(self, field, &at, err) ||
        write_at(self, at, &content, err))
        return err->code;
    return end_plain(self, field, err);
}

static bool is_python(const char *path)
{
    const char *ending = path ? strrchr(path, '.') : NULL;
    return ending && (strcasecmp(ending, ".py") == 0 || strcasecmp(ending, ".ipynb") == 0);
}

static int read_head(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    (void)err;
    memcpy(out, (const char *)arg + offset, len);
    return 0;
}

/* Recognises an archive by its content, since it may have any name. Only the first bytes are
 * examined, because source code can contain tar's magic word "ustar" further on. */
static bool is_archive(const struct receiver *self, enum submit_archive archive)
{
    char head[8] = {0};
    enum foreign_guess guess = FOREIGN_UNKNOWN;
    const struct archive_source source = {.read_at = read_head, .arg = head, .size = sizeof head};
    owned_mem char *path = submit_job_archive_path(self->job, archive);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, head, sizeof head) > 0;
    mem_close_at(&fd);
    return is_read && foreign_guess(&source, &guess, NULL) == 0 && guess != FOREIGN_UNKNOWN;
}

/* Returns whether the only part of a field is a plain file. Many office files are zip archives, so
 * documents are recognised by their names. */
static bool is_plain(const struct receiver *self, enum submit_archive archive)
{
    const char *path = self->fields[archive].path;
    if (path && documents_include(path))
        return self->takes_document || archive == SUBMIT_SOLUTION;
    return is_python(path) && !is_archive(self, archive);
}

/* ---- the form -------------------------------------------------------------------------------- */

static struct receiver_field *field_of(struct receiver *self)
{
    return self->form.field < SUBMIT_ARCHIVES ? &self->fields[self->form.field] : NULL;
}

static int refuse_twice(enum submit_archive archive, struct err *err)
{
    return err_refuse(err, ERR_INVALID, "field-twice", "the field \"%s\" is present twice",
                      submit_archive_name(archive));
}

int receiver_begin(struct receiver *self, const char *name, const char *filename, struct err *err)
{
    if (submit_form_begin(&self->form, name, filename, err))
        return err->code;
    struct receiver_field *field = field_of(self);
    enum submit_archive archive = self->form.field;
    uint64_t at = 0;
    if (!field)
        return 0;
    filename = filename && *filename ? filename : NULL;
    if (field->parts > 0 && (!filename || !field->path))
        return refuse_twice(archive, err);
    if (field->parts == 1 && make_tar(self, archive, err))
        return err->code;
    free(field->path);
    field->path = filename ? mem_strdup(filename) : NULL;
    field->bytes = 0;
    field->parts++;
    field->archives += filename && nested_stem(filename, strlen(filename)) > 0;
    if (open_archive(self, archive, err))
        return err->code;
    return field->is_tar ? write_head(self, field, &at, err) : 0;
}

int receiver_data(struct receiver *self, const void *bytes, size_t len, struct err *err)
{
    struct receiver_field *field = field_of(self);
    if (field) {
        if (file_write_all(self->fd, bytes, len, err))
            return submit_job_disk_error(err);
        field->bytes += len;
        self->bytes += len;
    }
    return submit_form_data(&self->form, bytes, len, err);
}

int receiver_end(struct receiver *self, struct err *err)
{
    struct receiver_field *field = field_of(self);
    int rc = field && field->is_tar ? end_plain(self, field, err) : 0;
    submit_form_end(&self->form);
    mem_close_at(&self->fd);
    return rc;
}

int receiver_finish(struct receiver *self, struct err *err)
{
    for (enum submit_archive archive = 0; archive < SUBMIT_ARCHIVES; archive++) {
        const struct receiver_field *field = &self->fields[archive];
        if (field->parts > 1 && field->archives == field->parts)
            return refuse_twice(archive, err);
        if (field->parts == 1 && is_plain(self, archive) && make_tar(self, archive, err))
            return err->code;
    }
    mem_close_at(&self->fd);
    int rc = submit_form_finish(&self->form, err);
    submit_form_fini(&self->form);
    return rc;
}
