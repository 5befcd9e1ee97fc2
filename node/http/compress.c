/* compress: compresses (packs) text responses with gzip, if they are larger than a packet and the
 * client accepts it. On the event loop, a large body is compressed in slices, so that other clients
 * are served in between. */
#include "node/http/conn.h"
#include "node/http/media.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>
#include <zlib.h>

#define PACKET_BYTES 1400
#define SLICE_BYTES  ((size_t)128 << 10) /* takes about a millisecond */
#define LEVEL        1                   /* the fastest; a document still shrinks to a twentieth */
#define GZIP_WINDOW  (15 + 16)           /* for zlib: the largest window, and a gzip header */

struct compression {
    struct http_exchange *x;
    int status;
    char *type;
    const unsigned char *bytes;
    size_t len;
    size_t offset;
    evbuffer_ref_cleanup_cb done; /* frees the bytes; NULL: borrowed */
    struct buf out;
    z_stream stream;
    struct event *next_slice;
};

bool pack_accepted(const struct http_exchange *x)
{
    const char *accepted = x->has_head ? http_header(x, "accept-encoding") : NULL;
    return accepted && media_accepts(accepted, "gzip");
}

static void compression_free(struct compression *self)
{
    deflateEnd(&self->stream);
    if (self->done)
        self->done(self->bytes, self->len, NULL);
    if (self->next_slice)
        event_free(self->next_slice);
    buf_fini(&self->out);
    free(self->type);
    free(self);
}

static void on_gone(void *arg) { compression_free(arg); }

/* Compresses the next slice. Returns whether it was the last. */
static bool compress_slice(struct compression *self)
{
    size_t len = self->len - self->offset < SLICE_BYTES ? self->len - self->offset : SLICE_BYTES;
    bool is_last = self->offset + len == self->len;
    size_t capacity = deflateBound(&self->stream, len) + 64;
    self->stream.next_in = (z_const Bytef *)(uintptr_t)(self->bytes + self->offset);
    self->stream.avail_in = (uInt)len;
    self->stream.next_out = (Bytef *)buf_reserve(&self->out, capacity);
    self->stream.avail_out = (uInt)capacity;
    int code = deflate(&self->stream, is_last ? Z_FINISH : Z_SYNC_FLUSH);
    assert(code == (is_last ? Z_STREAM_END : Z_OK) && self->stream.avail_in == 0);
    buf_added(&self->out, capacity - self->stream.avail_out);
    self->offset += len;
    return is_last;
}

static void send_compressed(struct compression *self)
{
    struct http_exchange *x = self->x;
    struct buf out = buf_take(&self->out);
    owned_mem char *type = steal_ptr(&self->type);
    int status = self->status;
    compression_free(self);
    http_on_gone(x, NULL, NULL);
    http_set_header(x, "Content-Encoding", "gzip");
    x->is_packed = true;
    http_reply_take(x, status, type, &out);
}

static void on_next_slice(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct compression *self = arg;
    if (compress_slice(self))
        send_compressed(self);
    else
        /* A zero timeout lets the loop poll for I/O first, which event_active() would not. */
        event_add(self->next_slice, &(struct timeval){0});
}

/* Returns true if it has taken over the response, and false if that is to be sent uncompressed. */
bool pack_answer(struct http_exchange *x, const struct answer *answer)
{
    if (x->is_packed || answer->status != 200 || answer->len <= PACKET_BYTES ||
        !media_is_text(answer->type) || !pack_accepted(x))
        return false;
    struct compression *self = mem_new(sizeof *self);
    *self = (struct compression){.x = x,
                                 .status = answer->status,
                                 .type = mem_strdup(answer->type),
                                 .bytes = answer->bytes,
                                 .len = answer->len,
                                 .done = answer->done};
    if (deflateInit2(&self->stream, LEVEL, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY) != Z_OK)
        abort();      /* out of memory */
    if (x->is_held) { /* this runs in a worker thread, which may block */
        while (!compress_slice(self))
            ;
        send_compressed(self);
        return true;
    }
    self->next_slice = event_new(x->server->base, -1, 0, on_next_slice, self);
    http_on_gone(x, on_gone, self);
    on_next_slice(-1, 0, self);
    return true;
}
