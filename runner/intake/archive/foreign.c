/* Reads tar, 7z and rar uploads with libarchive, and translates its errors into reasons for users.
 * In this file, struct archive and struct archive_entry are libarchive's types. */
#include "runner/intake/archive/foreign.h"

#include "proto/base/mem.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <locale.h>
#include <stdckdint.h>
#include <string.h>

#define BUFFER_BYTES     ((size_t)64 << 10)
#define TAR_MAGIC_OFFSET 257u

struct foreign {
    const struct archive_source *source;
    uint64_t at;
    struct err source_err; /* set if reading the source has failed */
    struct archive *reader;
    bool is_open;
    bool has_format;        /* libarchive has recognised the format */
    bool has_lost_position; /* a skip has failed, so no more content can be read */
    char buffer[BUFFER_BYTES];
};

int foreign_guess(const struct archive_source *source, enum foreign_guess *out, struct err *err)
{
    static const struct {
        size_t at;
        size_t len;
        const char *magic;
        enum foreign_guess guess;
    } magics[] = {
        {0, 4, "PK\3\4", FOREIGN_ZIP},
        {0, 4, "PK\5\6", FOREIGN_ZIP},
        {0, 2, "\x1f\x8b", FOREIGN_OTHER},
        {0, 3, "BZh", FOREIGN_OTHER},
        {0, 6,
         "\xfd"
         "7zXZ",
         FOREIGN_OTHER},
        {0, 4, "\x28\xb5\x2f\xfd", FOREIGN_OTHER},
        {0, 6, "7z\xbc\xaf\x27\x1c", FOREIGN_OTHER},
        {0, 6, "Rar!\x1a\7", FOREIGN_OTHER},
        {TAR_MAGIC_OFFSET, 5, "ustar", FOREIGN_OTHER},
    };
    char head[TAR_MAGIC_OFFSET + 5] = {0};
    size_t len = source->size < sizeof head ? (size_t)source->size : sizeof head;
    int rc = source->read_at(source->arg, 0, head, len, err);
    *out = FOREIGN_UNKNOWN;
    for (size_t i = 0; !rc && i < countof(magics); i++)
        if (magics[i].at + magics[i].len <= len &&
            memcmp(head + magics[i].at, magics[i].magic, magics[i].len) == 0)
            *out = magics[i].guess;
    return rc;
}

void foreign_prepare(void) { setlocale(LC_CTYPE, "C.UTF-8"); }

static la_ssize_t on_read(struct archive *reader, void *arg, const void **out)
{
    struct foreign *self = arg;
    uint64_t left = self->source->size - self->at;
    size_t len = left < BUFFER_BYTES ? (size_t)left : BUFFER_BYTES;
    if (self->source->read_at(self->source->arg, self->at, self->buffer, len, &self->source_err)) {
        archive_set_error(reader, EIO, "it cannot be read");
        return -1;
    }
    self->at += len;
    *out = self->buffer;
    return (la_ssize_t)len;
}

static la_int64_t on_seek(struct archive *reader, void *arg, la_int64_t offset, int whence)
{
    struct foreign *self = arg;
    la_int64_t from = whence == SEEK_SET   ? 0
                      : whence == SEEK_CUR ? (la_int64_t)self->at
                                           : (la_int64_t)self->source->size;
    la_int64_t to;
    (void)reader;
    if (ckd_add(&to, from, offset) || to < 0 || (uint64_t)to > self->source->size)
        return ARCHIVE_FATAL;
    self->at = (uint64_t)to;
    return to;
}

static la_int64_t on_skip(struct archive *reader, void *arg, la_int64_t len)
{
    struct foreign *self = arg;
    uint64_t left = self->source->size - self->at;
    uint64_t step = len < 0 ? 0 : (uint64_t)len < left ? (uint64_t)len : left;
    (void)reader;
    self->at += step;
    return (la_int64_t)step;
}

/* Formats and filters are enabled one by one, because libarchive's "all" includes some that start
 * other programs. */
struct foreign *foreign_open(const struct archive_source *source)
{
    struct foreign *self = mem_new(sizeof *self);
    self->source = source;
    self->reader = archive_read_new();
    if (!self->reader)
        abort();
    archive_read_support_filter_gzip(self->reader);
    archive_read_support_filter_bzip2(self->reader);
    archive_read_support_filter_xz(self->reader);
    archive_read_support_filter_zstd(self->reader);
    archive_read_support_format_tar(self->reader);
    archive_read_support_format_7zip(self->reader);
    archive_read_support_format_rar(self->reader);
    archive_read_support_format_rar5(self->reader);
    archive_read_set_read_callback(self->reader, on_read);
    archive_read_set_seek_callback(self->reader, on_seek);
    archive_read_set_skip_callback(self->reader, on_skip);
    archive_read_set_callback_data(self->reader, self);
    return self;
}

void foreign_close(struct foreign *self)
{
    if (self)
        archive_read_free(self->reader);
    free(self);
}

static int explain_failure(struct foreign *self, struct err *err)
{
    if (self->source_err.code) {
        *err = self->source_err;
        return err->code;
    }
    /* If the names are encrypted too, only the error message reveals the encryption. libarchive
     * must not be asked about encrypted entries before it has chosen a format. */
    const char *message = archive_error_string(self->reader);
    if ((self->has_format && archive_read_has_encrypted_entries(self->reader) > 0) ||
        (message && strstr(message, "ncrypt")))
        return err_refuse(err, ERR_UNPROCESSABLE, "archive-encrypted",
                          "the archive is encrypted; send it without a password");
    enum foreign_guess guess = FOREIGN_OTHER;
    if (!self->has_format && foreign_guess(self->source, &guess, err))
        return err->code;
    if (guess != FOREIGN_OTHER)
        return err_refuse(err, ERR_UNPROCESSABLE, "archive-not-zip",
                          "this is not a zip, tar, 7z or rar archive");
    return err_refuse(err, ERR_UNPROCESSABLE, "archive-bad-data",
                      "the archive is damaged, or uses an unsupported compression");
}

static enum foreign_kind kind_of(struct archive_entry *entry)
{
    switch (archive_entry_filetype(entry)) {
    case AE_IFREG:
    case 0:
        return FOREIGN_FILE;
    case AE_IFDIR:
        return FOREIGN_FOLDER;
    case AE_IFLNK:
        return FOREIGN_LINK;
    default:
        return FOREIGN_DEVICE;
    }
}

/* Prefers the UTF-8 form of a name. 7z and rar store Unicode, but a tar may have any encoding. */
static const char *utf8_or_raw(const char *text, const char *raw)
{
    return text ? text : raw ? raw : "";
}

int foreign_next(struct foreign *self, struct foreign_item *out, struct err *err)
{
    struct archive_entry *entry;
    int rc = self->is_open ? ARCHIVE_OK : archive_read_open1(self->reader);
    self->is_open = true;
    if (rc >= ARCHIVE_WARN)
        do
            rc = archive_read_next_header(self->reader, &entry);
        while (rc == ARCHIVE_RETRY);
    self->has_format |= archive_format(self->reader) != 0;
    if (rc == ARCHIVE_EOF && self->has_format)
        return 0;
    if (rc < ARCHIVE_WARN || rc == ARCHIVE_EOF)
        return explain_failure(self, err);
    errno = 0; /* libarchive exits if a name cannot be converted and an earlier ENOMEM is left */
    const char *hard_link =
        utf8_or_raw(archive_entry_hardlink_utf8(entry), archive_entry_hardlink(entry));
    const char *link = utf8_or_raw(archive_entry_symlink_utf8(entry), archive_entry_symlink(entry));
    *out = (struct foreign_item){
        .name = utf8_or_raw(archive_entry_pathname_utf8(entry), archive_entry_pathname(entry)),
        .target = *hard_link ? hard_link : link,
        .kind = *hard_link ? FOREIGN_HARD_LINK : kind_of(entry),
        .executable = (archive_entry_perm(entry) & 0111) != 0,
        .is_encrypted = archive_entry_is_encrypted(entry)};
    if (archive_entry_size_is_set(entry) && archive_entry_size(entry) > 0)
        out->size_bytes = (uint64_t)archive_entry_size(entry);
    return 1;
}

ssize_t foreign_read(struct foreign *self, void *out, size_t size, struct err *err)
{
    la_ssize_t got;
    if (self->has_lost_position)
        return explain_failure(self, err);
    do
        got = archive_read_data(self->reader, out, size);
    while (got == ARCHIVE_RETRY);
    return got < 0 ? explain_failure(self, err) : got;
}

void foreign_skip(struct foreign *self)
{
    if (archive_format(self->reader) == ARCHIVE_FORMAT_7ZIP)
        self->has_lost_position |= archive_read_data_skip(self->reader) < ARCHIVE_WARN;
}
