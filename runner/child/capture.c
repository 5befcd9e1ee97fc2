#include "runner/child/capture.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

void capture_init(struct capture *self, size_t head_max, size_t tail_max)
{
    *self = (struct capture){.head_max = head_max, .tail_max = tail_max};
}

void capture_fini(struct capture *self)
{
    buf_fini(&self->head);
    free(self->tail);
    self->tail = NULL;
    self->tail_len = 0;
}

static void tail_add(struct capture *self, const char *bytes, size_t len)
{
    if (len > self->tail_max) {
        bytes += len - self->tail_max;
        len = self->tail_max;
    }
    size_t first = self->tail_max - self->tail_at;
    if (first > len)
        first = len;
    memcpy(self->tail + self->tail_at, bytes, first);
    memcpy(self->tail, bytes + first, len - first);
    self->tail_at = (self->tail_at + len) % self->tail_max;
    self->tail_len += len;
    if (self->tail_len > self->tail_max)
        self->tail_len = self->tail_max;
}

void capture_add(struct capture *self, const void *bytes, size_t len)
{
    self->total_bytes += len;
    size_t room = self->head_max - self->head.len;
    size_t head = len < room ? len : room;
    buf_append(&self->head, bytes, head);
    if (head == len || self->tail_max == 0)
        return;
    if (!self->tail)
        self->tail = mem_new(self->tail_max);
    tail_add(self, (const char *)bytes + head, len - head);
}

uint64_t capture_dropped(const struct capture *self)
{
    return self->total_bytes - self->head.len - self->tail_len;
}

void capture_text(const struct capture *self, struct buf *out)
{
    buf_append(out, self->head.data, self->head.len);
    uint64_t dropped = capture_dropped(self);
    if (dropped > 0)
        buf_printf(out, "\n[... %llu bytes left out ...]\n", (unsigned long long)dropped);
    if (self->tail_len == 0)
        return;
    size_t start = (self->tail_at + self->tail_max - self->tail_len) % self->tail_max;
    size_t first = self->tail_max - start;
    if (first > self->tail_len)
        first = self->tail_len;
    buf_append(out, self->tail + start, first);
    buf_append(out, self->tail, self->tail_len - first);
}

/* Appends a line without control characters, a terminal's control sequences and indentation. */
static void put_plain(const char *at, const char *end, struct buf *out)
{
    size_t before = out->len;
    owned_mem char *line = str_strip_escapes(at, (size_t)(end - at));
    for (const char *c = line; *c; c++) {
        if ((unsigned char)*c > ' ')
            buf_putc(out, *c);
        else if (out->len > before)
            buf_putc(out, ' ');
    }
}

void capture_last_line(const struct capture *self, struct buf *out)
{
    owned_buf text = BUF_INIT;
    capture_text(self, &text);
    bool is_cut = capture_dropped(self) > 0;
    const char *first = buf_str(&text) + (is_cut ? text.len - self->tail_len : 0);
    const char *end = NULL; /* of the line that is being passed, backwards */
    size_t before = out->len;
    for (const char *at = buf_str(&text) + text.len; at > first && out->len == before; at--) {
        if (at[-1] != '\n' && at[-1] != '\r')
            continue;
        if (end)
            put_plain(at, end, out);
        end = at - 1;
    }
    if (end && !is_cut && out->len == before)
        put_plain(first, end, out);
}

/* The first and the last part of a text, and what was dropped between them. */
struct halves {
    size_t head_len;
    uint64_t dropped;
    const char *tail;
    size_t tail_len;
};

static struct halves halves_of(const char *text, size_t len)
{
    struct halves self = {.head_len = len, .tail = text + len};
    char line[64];
    int line_len = 0;
    if (len <= CAPTURE_HEAD_BYTES)
        return self;
    size_t rest = len - CAPTURE_HEAD_BYTES;
    snprintf(line, sizeof line, "%.*s", rest < sizeof line ? (int)rest : (int)sizeof line - 1,
             text + CAPTURE_HEAD_BYTES);
    if (sscanf(line, "\n[... %" SCNu64 " bytes left out ...]%n", &self.dropped, &line_len) != 1 ||
        line_len == 0 || line[line_len] != '\n')
        return (struct halves){.head_len = len, .tail = text + len};
    self.head_len = CAPTURE_HEAD_BYTES;
    self.tail = text + CAPTURE_HEAD_BYTES + line_len + 1;
    self.tail_len = len - (size_t)(self.tail - text);
    return self;
}

/* How many bytes at the end are the beginning of a character of UTF-8 that goes on. */
static size_t begun_character(const char *bytes, size_t len)
{
    for (size_t back = 1; back <= 3 && back <= len; back++) {
        unsigned char c = (unsigned char)bytes[len - back];
        if (c >= 0xc0)
            return back < (c >= 0xf0 ? 4u : c >= 0xe0 ? 3u : 2u) ? back : 0;
        if (c < 0x80)
            return 0;
    }
    return 0;
}

void capture_cut(const char *text, size_t len, uint64_t from, struct capture_piece *out)
{
    struct halves halves = halves_of(text, len);
    uint64_t tail_from = halves.head_len + halves.dropped;
    if (from > tail_from + halves.tail_len)
        from = 0;
    *out = (struct capture_piece){.from = from};
    if (from < halves.head_len) {
        out->bytes = text + from;
        out->len = halves.head_len - (size_t)from;
    } else {
        out->left_out = from < tail_from ? tail_from - from : 0;
        uint64_t skipped = from + out->left_out - tail_from;
        out->bytes = halves.tail + skipped;
        out->len = halves.tail_len - (size_t)skipped;
    }
    size_t begun = begun_character(out->bytes, out->len);
    if (begun < out->len)
        out->len -= begun;
    out->next = from + out->left_out + out->len;
}
