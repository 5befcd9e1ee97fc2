#include "runner/intake/archive/inflate.h"

#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "runner/intake/archive/deflate64.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <zip.h>
#include <zlib.h>

/* libzip looks for the end record in the last 64 KiB and takes whatever has its signature. So much
 * nothing in front of ours keeps strangers' bytes out of its sight. */
#define QUIET_BYTES (66u << 10)

static const struct archive_fault bad_crc = {"archive-bad-crc", "is damaged: its checksum is wrong",
                                             false};
static const struct archive_fault bad_size = {"archive-size-lie",
                                              "does not have the size that it states", false};
static const struct archive_fault bad_data = {"archive-bad-data",
                                              "is damaged and cannot be unpacked", false};

struct inflate {
    const struct archive_source *source;
    const struct archive_source *unpacked;
    const struct archive_fault *fault;
    uint64_t data_bytes; /* the archive's own, in front of our directory */
    struct buf tail;     /* our directory, the quiet zone, the end record */
    uint64_t at;         /* where libzip reads */
    struct err broken;   /* what the source said last */
    zip_error_t zip_error;
    zip_t *zip;
    zip_file_t *file;
    const struct archive_entry *entry;
    zip_uint64_t index; /* of the next entry in our directory */
    uint64_t got;       /* inflated bytes of this entry */

    struct deflate64 *wide; /* for an entry in Deflate64, of which `file` gives the packed bytes */
    uLong wide_crc;
};

static void put_u16(struct buf *to, unsigned value)
{
    buf_putc(to, (char)value);
    buf_putc(to, (char)(value >> 8));
}

static void put_u32(struct buf *to, uint64_t value)
{
    assert(value <= UINT32_MAX);
    put_u16(to, (unsigned)(value & 0xffff));
    put_u16(to, (unsigned)(value >> 16));
}

/* A central header whose name is a number: nothing here needs the real one. */
static void put_central(struct buf *to, const struct archive_entry *entry, unsigned number)
{
    buf_append(to, "PK\1\2", 4);
    put_u16(to, 20); /* written by, needed to read: version 2.0 */
    put_u16(to, 20);
    put_u16(to, 0); /* flags */
    put_u16(to, entry->method);
    put_u32(to, 0x00210000); /* 1980-01-01 00:00 */
    put_u32(to, entry->crc);
    put_u32(to, entry->packed_bytes);
    put_u32(to, entry->size_bytes);
    put_u16(to, 8); /* the name; no extra field, no comment */
    put_u16(to, 0);
    put_u16(to, 0);
    put_u16(to, 0); /* disk, attributes */
    put_u16(to, 0);
    put_u32(to, 0);
    put_u32(to, entry->header_offset);
    buf_printf(to, "%08u", number);
}

static bool has_content(const struct archive_entry *entry)
{
    return !entry->skipped && !entry->is_stored &&
           (entry->kind == ARCHIVE_FILE || entry->kind == ARCHIVE_LINK);
}

static bool is_packed(const struct archive_entry *entry)
{
    return has_content(entry) && !entry->is_unpacked && !entry->fault;
}

/* Returns the number of entries in it. */
static unsigned put_tail(struct inflate *self, const struct archive *archive, size_t first,
                         size_t end)
{
    unsigned count = 0;
    for (size_t i = first; i < end; i++)
        if (is_packed(&archive->entries[i]))
            put_central(&self->tail, &archive->entries[i], count++);
    assert(count <= INFLATE_ENTRIES_MAX);
    size_t directory_bytes = self->tail.len;
    memset(buf_reserve(&self->tail, QUIET_BYTES), 0, QUIET_BYTES);
    buf_added(&self->tail, QUIET_BYTES);
    buf_append(&self->tail, "PK\5\6\0\0\0\0", 8);
    put_u16(&self->tail, count);
    put_u16(&self->tail, count);
    put_u32(&self->tail, directory_bytes);
    put_u32(&self->tail, self->data_bytes);
    put_u16(&self->tail, 0);
    return count;
}

static zip_int64_t source_read(struct inflate *self, void *out, zip_uint64_t len)
{
    uint64_t whole = self->data_bytes + self->tail.len;
    if (len > whole - self->at)
        len = whole - self->at;
    if (self->at >= self->data_bytes) {
        memcpy(out, self->tail.data + (self->at - self->data_bytes), len);
    } else {
        if (len > self->data_bytes - self->at)
            len = self->data_bytes - self->at;
        if (self->source->read_at(self->source->arg, self->at, out, len, &self->broken)) {
            zip_error_set(&self->zip_error, ZIP_ER_READ, 0);
            return -1;
        }
    }
    self->at += len;
    return (zip_int64_t)len;
}

static zip_int64_t source_seek(struct inflate *self, void *data, zip_uint64_t len)
{
    zip_int64_t to = zip_source_seek_compute_offset(self->at, self->data_bytes + self->tail.len,
                                                    data, len, &self->zip_error);
    if (to < 0)
        return -1;
    self->at = (uint64_t)to;
    return 0;
}

static zip_int64_t source_do(void *arg, void *data, zip_uint64_t len, zip_source_cmd_t command)
{
    struct inflate *self = arg;
    zip_stat_t *st = data;
    int what = (int)command;
    if (what == ZIP_SOURCE_OPEN)
        self->at = 0;
    if (what == ZIP_SOURCE_OPEN || what == ZIP_SOURCE_CLOSE || what == ZIP_SOURCE_FREE)
        return 0;
    if (what == ZIP_SOURCE_READ)
        return source_read(self, data, len);
    if (what == ZIP_SOURCE_SEEK)
        return source_seek(self, data, len);
    if (what == ZIP_SOURCE_TELL)
        return (zip_int64_t)self->at;
    if (what == ZIP_SOURCE_ERROR)
        return zip_error_to_data(&self->zip_error, data, len);
    if (what == ZIP_SOURCE_SUPPORTS)
        return zip_source_make_command_bitmap(
            ZIP_SOURCE_OPEN, ZIP_SOURCE_READ, ZIP_SOURCE_CLOSE, ZIP_SOURCE_STAT, ZIP_SOURCE_ERROR,
            ZIP_SOURCE_FREE, ZIP_SOURCE_SEEK, ZIP_SOURCE_TELL, ZIP_SOURCE_SUPPORTS, -1);
    if (what == ZIP_SOURCE_STAT) {
        zip_stat_init(st);
        st->size = self->data_bytes + self->tail.len;
        st->valid |= ZIP_STAT_SIZE;
        return sizeof *st;
    }
    zip_error_set(&self->zip_error, ZIP_ER_OPNOTSUPP, 0);
    return -1;
}

struct inflate *inflate_new(const struct archive *archive, size_t first, size_t end,
                            struct inflate_sources from, struct err *err)
{
    struct inflate *self = mem_new(sizeof *self);
    self->source = from.packed;
    self->unpacked = from.unpacked;
    self->data_bytes = archive->data_bytes;
    zip_error_init(&self->zip_error);
    if (put_tail(self, archive, first, end) == 0)
        return self; /* all is unpacked; libzip opens no empty directory behind other bytes */
    zip_error_t why;
    zip_error_init(&why);
    zip_source_t *view = zip_source_function_create(source_do, self, &why);
    if (view)
        self->zip = zip_open_from_source(view, ZIP_RDONLY, &why);
    if (!self->zip) {
        err_set(err, ERR_INTERNAL, "libzip does not open our own directory: %s",
                zip_error_strerror(&why));
        zip_source_free(view);
        zip_error_fini(&why);
        inflate_free(self);
        return NULL;
    }
    zip_error_fini(&why);
    return self;
}

void inflate_free(struct inflate *self)
{
    if (!self)
        return;
    if (self->file)
        zip_fclose(self->file);
    if (self->zip)
        zip_discard(self->zip);
    free(self->wide);
    zip_error_fini(&self->zip_error);
    buf_fini(&self->tail);
    free(self);
}

static int blame(struct inflate *self, const struct archive_fault *fault, struct err *err)
{
    self->fault = fault;
    return err_refuse(err, ERR_UNPROCESSABLE, fault->reason, "%s %s", self->entry->path,
                      fault->why);
}

static int failed(struct inflate *self, const zip_error_t *why, struct err *err)
{
    if (self->broken.code) {
        *err = self->broken;
        return err->code;
    }
    int code = zip_error_code_zip(why);
    if (code == ZIP_ER_MEMORY || code == ZIP_ER_INTERNAL)
        return err_set(err, ERR_INTERNAL, "libzip: error %d", code);
    return blame(self,
                 code == ZIP_ER_CRC      ? &bad_crc
                 : code == ZIP_ER_INCONS ? &bad_size
                                         : &bad_data,
                 err);
}

const struct archive_fault *inflate_fault(const struct inflate *self) { return self->fault; }

static ssize_t read_packed(void *arg, void *out, size_t size) { return zip_fread(arg, out, size); }

int inflate_next(struct inflate *self, const struct archive_entry *entry, struct err *err)
{
    assert(has_content(entry));
    if (self->file)
        zip_fclose(self->file);
    self->file = NULL;
    mem_free_at(&self->wide);
    self->entry = entry;
    self->got = 0;
    if (entry->is_unpacked)
        return 0;
    bool is_wide = entry->method == ZIP_CM_DEFLATE64;
    self->file = zip_fopen_index(self->zip, self->index++, is_wide ? ZIP_FL_COMPRESSED : 0);
    if (!self->file)
        return failed(self, zip_get_error(self->zip), err);
    self->wide = is_wide && entry->packed_bytes > 0 ? deflate64_new(read_packed, self->file) : NULL;
    self->wide_crc = 0;
    return 0;
}

static ssize_t read_unpacked(struct inflate *self, void *out, size_t size, struct err *err)
{
    uint64_t left = self->entry->size_bytes - self->got;
    size_t len = left < size ? (size_t)left : size;
    int rc = self->unpacked->read_at(self->unpacked->arg, self->entry->header_offset + self->got,
                                     out, len, err);
    self->got += len;
    return rc ? rc : (ssize_t)len;
}

ssize_t inflate_read(struct inflate *self, void *out, size_t size, struct err *err)
{
    if (self->entry->is_unpacked)
        return read_unpacked(self, out, size, err);
    zip_int64_t got =
        self->wide ? deflate64_read(self->wide, out, size) : zip_fread(self->file, out, size);
    if (got < 0)
        return failed(self, zip_file_get_error(self->file), err);
    self->got += (uint64_t)got;
    if (self->got > self->entry->size_bytes || (got == 0 && self->got != self->entry->size_bytes))
        return blame(self, &bad_size, err);
    if (self->wide && got > 0)
        self->wide_crc = crc32_z(self->wide_crc, out, (size_t)got);
    else if (self->wide && self->wide_crc != self->entry->crc)
        return blame(self, &bad_crc, err);
    return (ssize_t)got;
}

size_t inflate_peek(const struct archive *archive, const struct archive_entry *entry,
                    struct inflate_sources from, char *out, size_t size)
{
    struct err err = ERR_INIT;
    size_t at = (size_t)(entry - archive->entries);
    size_t len = 0;
    struct inflate *self = inflate_new(archive, at, at + 1, from, &err);
    ssize_t got = self && inflate_next(self, entry, &err) == 0 ? 1 : 0;
    while (got > 0 && len < size && (got = inflate_read(self, out + len, size - len, &err)) > 0)
        len += (size_t)got;
    inflate_free(self);
    return got < 0 ? 0 : strnlen(out, len);
}
