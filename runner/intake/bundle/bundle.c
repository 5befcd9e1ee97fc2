#include "runner/intake/bundle/bundle.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/bundle/beside.h"
#include "runner/intake/bundle/listing.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* From here on the writer waits for the disk, so that whoever keeps the bundle, and others with it,
 * need not. */
#define WRITTEN_OUT_BYTES (1u << 20)
#define LISTING_BYTES_MAX (256u << 20)

static void set(ZSTD_CCtx *context, ZSTD_cParameter what, int value)
{
    size_t rc = ZSTD_CCtx_setParameter(context, what, value);
    assert(!ZSTD_isError(rc));
}

void bundle_writer_init(struct bundle_writer *self)
{
    *self = (struct bundle_writer){.fd = -1};
    self->context = ZSTD_createCCtx();
    assert(self->context);
    set(self->context, ZSTD_c_compressionLevel, BUNDLE_LEVEL);
    set(self->context, ZSTD_c_windowLog, BUNDLE_WINDOW_LOG);
    set(self->context, ZSTD_c_checksumFlag, 1);
    self->packed_size = ZSTD_CStreamOutSize();
    self->packed = mem_new(self->packed_size);
}

void bundle_writer_fini(struct bundle_writer *self)
{
    mem_close_at(&self->fd);
    ZSTD_freeCCtx(self->context);
    buf_fini(&self->piece);
    buf_fini(&self->listing);
    free(self->packed);
    self->packed = NULL;
}

void bundle_writer_begin(struct bundle_writer *self, int fd_owned)
{
    mem_close_at(&self->fd);
    self->fd = fd_owned;
    ZSTD_CCtx_reset(self->context, ZSTD_reset_session_only);
    hash_init(&self->bundle);
    hash_init(&self->tree);
    hash_init(&self->project_tree);
    self->has_record = false;
    self->bundle_bytes = self->content_left = 0;
    self->padding = 0;
    buf_clear(&self->piece);
    buf_clear(&self->listing);
}

static int write_packed(struct bundle_writer *self, const void *bytes, size_t len, struct err *err)
{
    hash_update(&self->bundle, bytes, len);
    self->bundle_bytes += len;
    int rc = file_write_all(self->fd, bytes, len, err);
    if (rc && (errno == ENOSPC || errno == EDQUOT))
        return err_refuse(err, ERR_UNAVAILABLE, "disk-full", "there is no space for the upload");
    return rc;
}

/* Compresses the first `len` bytes of the piece and drops them. */
static int flush(struct bundle_writer *self, size_t len, ZSTD_EndDirective mode, struct err *err)
{
    ZSTD_inBuffer in = {self->piece.data, len, 0};
    if (!self->is_listed)
        hash_update(&self->tree, self->piece.data, len);
    size_t left;
    do {
        ZSTD_outBuffer out = {self->packed, self->packed_size, 0};
        left = ZSTD_compressStream2(self->context, &out, &in, mode);
        if (ZSTD_isError(left))
            return err_set(err, ERR_INTERNAL, "compress: %s", ZSTD_getErrorName(left));
        int rc = out.pos > 0 ? write_packed(self, self->packed, out.pos, err) : 0;
        if (rc)
            return rc;
    } while (in.pos < in.size || (mode == ZSTD_e_end && left > 0));
    buf_consume(&self->piece, len);
    return 0;
}

static int flush_whole_pieces(struct bundle_writer *self, struct err *err)
{
    int rc = 0;
    while (!rc && self->piece.len >= BUNDLE_PIECE)
        rc = flush(self, BUNDLE_PIECE, ZSTD_e_continue, err);
    return rc;
}

static void list_content(struct bundle_writer *self, const void *bytes, size_t len)
{
    hash_update(&self->tree, bytes, len);
    if (self->content_left == 0)
        hash_final(&self->tree, (struct hash *)(self->listing.data + self->hash_at));
}

static void list_item(struct bundle_writer *self, const struct tar_item *item)
{
    struct listing_row row = listing_row_of(item);
    self->hash_at = self->listing.len + LISTING_AT_HASH;
    listing_put_row(&self->listing, &row);
    hash_init(&self->tree);
    if (item->kind == ARCHIVE_FILE)
        list_content(self, "", 0);
}

static int write_listing(struct bundle_writer *self, struct err *err)
{
    const uint32_t head[] = {htole32(ZSTD_MAGIC_SKIPPABLE_START),
                             htole32((uint32_t)(self->listing.len + sizeof(uint32_t)))};
    hash_init(&self->tree);
    hash_update(&self->tree, buf_str(&self->listing), self->listing.len);
    buf_append(&self->listing, &head[1], sizeof head[1]);
    int rc = write_packed(self, head, sizeof head, err);
    return rc ? rc : write_packed(self, self->listing.data, self->listing.len, err);
}

int bundle_read_listing(int fd, struct buf *out, struct err *err)
{
    uint32_t head[2], tail = 0;
    struct stat st;
    if (fstat(fd, &st))
        return err_set(err, ERR_IO, "measure a bundle: %m");
    bool has_tail = pread(fd, &tail, sizeof tail, st.st_size - (off_t)sizeof tail) == sizeof tail;
    off_t at = st.st_size - le32toh(tail);
    size_t len = le32toh(tail) - sizeof tail;
    if (!has_tail || len > LISTING_BYTES_MAX ||
        pread(fd, head, sizeof head, at - (off_t)sizeof head) != sizeof head ||
        le32toh(head[0]) != ZSTD_MAGIC_SKIPPABLE_START || head[1] != tail ||
        pread(fd, buf_reserve(out, len), len, at) != (ssize_t)len)
        return err_set(err, ERR_CORRUPT, "the bundle is damaged: its listing cannot be read");
    buf_added(out, len);
    return 0;
}

/* Call it after appending to the piece, which had `from` bytes before. */
static void hash_project(struct bundle_writer *self, size_t from)
{
    if (self->has_record && self->is_project)
        hash_update(&self->project_tree, self->piece.data + from, self->piece.len - from);
}

int bundle_writer_item(struct bundle_writer *self, const struct tar_item *item, struct err *err)
{
    assert(self->content_left == 0);
    size_t from = self->piece.len;
    self->is_project = !path_is_in(item->path, BESIDE_FOLDER);
    self->has_record |= !self->is_project;
    tar_put_head(&self->piece, item);
    hash_project(self, from);
    self->content_left = item->kind == ARCHIVE_FILE ? item->size_bytes : 0;
    self->padding = tar_padding(self->content_left);
    if (self->is_listed)
        list_item(self, item);
    return flush_whole_pieces(self, err);
}

int bundle_writer_bytes(struct bundle_writer *self, const void *bytes, size_t len, struct err *err)
{
    static const char zeros[TAR_BLOCK];
    assert(len <= self->content_left);
    size_t from = self->piece.len;
    buf_append(&self->piece, bytes, len);
    self->content_left -= len;
    if (self->is_listed && len > 0)
        list_content(self, bytes, len);
    if (self->content_left == 0)
        buf_append(&self->piece, zeros, self->padding);
    hash_project(self, from);
    return flush_whole_pieces(self, err);
}

int bundle_writer_end(struct bundle_writer *self, struct bundle_facts *out, struct err *err)
{
    assert(self->content_left == 0);
    size_t from = self->piece.len;
    self->is_project = true;
    tar_put_end(&self->piece);
    hash_project(self, from);
    int rc = flush_whole_pieces(self, err);
    if (!rc)
        rc = flush(self, self->piece.len, ZSTD_e_end, err);
    if (!rc && self->is_listed)
        rc = write_listing(self, err);
    if (rc)
        return rc;
    if (self->bundle_bytes >= WRITTEN_OUT_BYTES && fsync(self->fd))
        return err_set(err, ERR_IO, "sync a bundle: %m");
    mem_close_at(&self->fd);
    hash_final(&self->bundle, &out->bundle);
    hash_final(&self->tree, &out->tree);
    if (self->has_record)
        hash_final(&self->project_tree, &out->project_tree);
    out->bundle_bytes = self->bundle_bytes;
    out->is_listed = self->is_listed;
    return 0;
}

void bundle_reader_init(struct bundle_reader *self, int fd)
{
    *self = (struct bundle_reader){.fd = fd};
    self->context = ZSTD_createDCtx();
    assert(self->context);
    size_t rc = ZSTD_DCtx_setParameter(self->context, ZSTD_d_windowLogMax, BUNDLE_WINDOW_MAX);
    assert(!ZSTD_isError(rc));
    hash_init(&self->bundle);
    self->packed_size = ZSTD_DStreamInSize();
    self->packed = mem_new(self->packed_size);
    self->in.src = self->packed;
}

void bundle_reader_fini(struct bundle_reader *self)
{
    ZSTD_freeDCtx(self->context);
    free(self->packed);
    self->packed = NULL;
}

/* Reads more of the file. Returns the bytes read, 0 at its end. */
static ssize_t refill(struct bundle_reader *self, struct err *err)
{
    ssize_t got;
    do
        got = read(self->fd, self->packed, self->packed_size);
    while (got < 0 && errno == EINTR);
    if (got < 0)
        return err_set(err, ERR_IO, "read a bundle: %m");
    hash_update(&self->bundle, self->packed, (size_t)got);
    self->in = (ZSTD_inBuffer){self->packed, (size_t)got, 0};
    return got;
}

int bundle_reader_read(struct bundle_reader *self, void *out, size_t len, struct err *err)
{
    ZSTD_outBuffer room = {out, len, 0};
    while (room.pos < room.size) {
        size_t before_in = self->in.pos;
        size_t before_out = room.pos;
        size_t rc = self->frame_over ? 0 : ZSTD_decompressStream(self->context, &room, &self->in);
        if (ZSTD_isError(rc))
            return err_set(err, ERR_CORRUPT, "the bundle is damaged: %s", ZSTD_getErrorName(rc));
        if (self->frame_over)
            return err_set(err, ERR_CORRUPT, "the bundle is damaged: it ends too early");
        self->frame_over = rc == 0 && (self->in.pos > before_in || room.pos > before_out);
        if (room.pos == room.size || self->frame_over || self->in.pos < self->in.size)
            continue;
        ssize_t got = refill(self, err);
        if (got < 0)
            return (int)got;
        if (got == 0)
            return err_set(err, ERR_CORRUPT, "the bundle is damaged: it ends too early");
    }
    return 0;
}

/* The frame's last bytes give no content: the decompressor is asked for a byte that must not come.
 */
int bundle_reader_end(struct bundle_reader *self, const struct hash *want, struct err *err)
{
    char byte;
    while (!self->frame_over) {
        ZSTD_outBuffer room = {&byte, 1, 0};
        size_t rc = ZSTD_decompressStream(self->context, &room, &self->in);
        if (ZSTD_isError(rc) || room.pos > 0)
            return err_set(err, ERR_CORRUPT, "the bundle is damaged: extra bytes after its end");
        self->frame_over = rc == 0;
        ssize_t got = self->frame_over ? 1 : refill(self, err);
        if (got < 0)
            return (int)got;
        if (got == 0)
            return err_set(err, ERR_CORRUPT, "the bundle is damaged: it ends too early");
    }
    ssize_t more = self->in.pos < self->in.size ? 1 : refill(self, err);
    owned_buf listing = BUF_INIT;
    if (more > 0 && bundle_read_listing(self->fd, &listing, NULL) == 0)
        while (more > 0)
            more = refill(self, err);
    if (more < 0)
        return (int)more;
    struct hash got;
    hash_final(&self->bundle, &got);
    if (more > 0 || memcmp(&got, want, sizeof got) != 0)
        return err_set(err, ERR_CORRUPT, "the content of the bundle does not match its hash");
    return 0;
}
