/* Unpacks the archives inside an upload. Each is copied to a temporary file (a spool) for random
 * access, and unpacked into the upload's spool. Exceeding a project's limit fails that project;
 * exceeding the limit of the whole upload fails the upload. */
#include "runner/intake/layout/nested_open.h"

#include "proto/base/mem.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/archive/foreign.h"
#include "runner/intake/layout/nested.h"
#include "runner/intake/layout/unpack.h"

#include <string.h>

#define BUFFER_BYTES    ((size_t)64 << 10)
#define MIB_SHIFT       20
#define NAMES_DIVISOR   4
#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)

struct opener {
    struct archive *archive;
    const struct nested_spec *spec;
    size_t count;        /* entries before anything was opened */
    struct spool packed; /* a copy of the current archive */
    uint64_t bytes_left; /* that the current project may still unpack */
    char buffer[BUFFER_BYTES];
};

/* Copies the upload's entry number `at` into `self->packed`. */
static int copy_archive(struct opener *self, size_t at, struct err *err)
{
    const struct archive_entry *entry = &self->archive->entries[at];
    uint64_t max_bytes = self->spec->layout->limits.project_bytes;
    if (entry->size_bytes > max_bytes)
        return REFUSED("archive-too-large", "it has %llu MiB; a project may have %llu",
                       (unsigned long long)entry->size_bytes >> MIB_SHIFT,
                       (unsigned long long)max_bytes >> MIB_SHIFT);
    ssize_t rc = spool_cut(&self->packed, 0, err);
    if (rc)
        return (int)rc;
    struct inflate *inflate = inflate_new(self->archive, at, at + 1, self->spec->from, err);
    rc = inflate ? inflate_next(inflate, entry, err) : err->code;
    while (!rc && (rc = inflate_read(inflate, self->buffer, BUFFER_BYTES, err)) > 0)
        rc = spool_write(&self->packed, self->buffer, (size_t)rc, err);
    inflate_free(inflate);
    return (int)rc;
}

/* Unpacks `self->packed` into `inner`. On failure, its content is removed from the spool again. */
static int unpack_copy(struct opener *self, bool is_zip, struct archive *inner, struct err *err)
{
    const struct archive_limits *limits = &self->spec->layout->limits;
    struct spool *spool = self->spec->spool;
    uint64_t begin = spool->source.size;
    uint64_t total = limits->total_bytes > begin ? limits->total_bytes - begin : 0;
    const struct unpack_spec spec = {.limits = limits,
                                     .spool = spool,
                                     .bytes_max =
                                         self->bytes_left < total ? self->bytes_left : total,
                                     .bytes_named = limits->project_bytes,
                                     .count_max = limits->project_entry_count};
    int rc = is_zip ? 0 : unpack_try(&self->packed.source, &spec, err);
    if (!rc)
        rc = unpack(inner, &self->packed.source, &spec, err);
    if (!rc) {
        self->bytes_left -= spool->source.size - begin;
        return 0;
    }
    bool is_upload_limit = rc == ERR_UNPROCESSABLE && total < self->bytes_left &&
                           strcmp(err->reason, "archive-too-large") == 0;
    struct err cut = ERR_INIT;
    if (spool_cut(spool, begin, &cut)) {
        *err = cut;
        return err->code;
    }
    /* The limit of the whole upload is not the fault of this one project. */
    return is_upload_limit ? err_set(err, ERR_TOO_LARGE, "all archives together") : rc;
}

/* Limits the memory for one archive's names, so that one student cannot use up the upload's. */
static int check_names(const struct archive *inner, const struct archive_limits *limits,
                       struct err *err)
{
    uint64_t max_bytes = limits->name_bytes / NAMES_DIVISOR;
    return inner->name_bytes <= max_bytes
               ? 0
               : REFUSED("archive-too-large", "its names need more than %llu MiB",
                         (unsigned long long)max_bytes >> MIB_SHIFT);
}

/* Replaces the archive's entry by its content, or handles the error `rc` of unpacking it. */
static int place_result(struct opener *self, const struct nested *nested,
                        const struct archive *inner, int rc, const struct err *cause,
                        struct err *err)
{
    const struct archive_limits *limits = &self->spec->layout->limits;
    if (rc == ERR_UNPROCESSABLE)
        return nested_fail(self->archive, self->count, nested, cause, limits, err);
    if (rc == ERR_TOO_LARGE)
        return REFUSED("archive-too-large", "the archives in the upload contain more than %llu MiB",
                       (unsigned long long)limits->total_bytes >> MIB_SHIFT);
    if (rc) {
        *err = *cause;
        return rc;
    }
    if (self->archive->count + inner->count > limits->entry_count)
        return REFUSED("archive-too-many-entries",
                       "the upload and the archives in it contain more than %u files and folders",
                       limits->entry_count);
    return nested_place(self->archive, self->count, nested, inner, limits, err);
}

static int open_archive(struct opener *self, const struct nested *nested, struct err *err)
{
    struct err cause = ERR_INIT;
    struct archive inner = {0};
    enum foreign_guess guess = FOREIGN_UNKNOWN;
    uint64_t begin = self->spec->spool->source.size;
    int rc = copy_archive(self, nested->entry, &cause);
    if (!rc)
        rc = foreign_guess(&self->packed.source, &guess, &cause);
    if (!rc && guess == FOREIGN_UNKNOWN && !nested->is_named)
        return 0; /* it is no archive */
    if (!rc)
        rc = unpack_copy(self, guess == FOREIGN_ZIP, &inner, &cause);
    if (!rc)
        rc = check_names(&inner, &self->spec->layout->limits, &cause);
    bool is_data = !rc && nested->is_guess && !nested_has_python(&inner);
    rc = is_data ? spool_cut(self->spec->spool, begin, err)
                 : place_result(self, nested, &inner, rc, &cause, err);
    archive_fini(&inner);
    return rc;
}

/* Archives in the same student's folder form one project, and share its size limit. */
static bool is_same_folder(const struct archive *archive, const struct nested *a,
                           const struct nested *b)
{
    return a->folder_len == b->folder_len &&
           memcmp(archive->entries[a->entry].path, archive->entries[b->entry].path,
                  a->folder_len) == 0;
}

static int open_archives(struct opener *self, const struct nested_list *list, struct err *err)
{
    int rc = spool_open(&self->packed, self->spec->dir_fd, err);
    for (size_t i = 0; !rc && i < list->count; i++) {
        if (i == 0 || list->items[i].is_project ||
            !is_same_folder(self->archive, &list->items[i - 1], &list->items[i]))
            self->bytes_left = self->spec->layout->limits.project_bytes;
        rc = open_archive(self, &list->items[i], err);
    }
    spool_close(&self->packed);
    archive_sort_unique(self->archive);
    return rc;
}

int nested_open(struct archive *archive, const struct nested_spec *spec, struct err *err)
{
    struct nested_list list;
    nested_find(&list, archive, spec->layout);
    owned_mem struct opener *opener = mem_new(sizeof *opener);
    opener->archive = archive;
    opener->spec = spec;
    opener->count = archive->count;
    int rc = 0;
    if (list.count > NESTED_MAX)
        rc = REFUSED("archive-too-many-projects", "the archive has more than %d inner archives",
                     NESTED_MAX);
    else if (list.count > 0)
        rc = open_archives(opener, &list, err);
    nested_fini(&list);
    return rc;
}
