#include "runner/intake/archive/name.h"

#include "proto/base/utf8.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <utf8proc.h>

#define ELSEWHERE "\xe2\x80\xa6" /* "…": where a name without a place of its own lies */

char *name_show(const uint8_t *raw, size_t len, char out[NAME_SHOW_MAX])
{
    size_t at = 0;
    for (size_t i = 0, step; i < len; i += step) {
        step = utf8_length(raw + i, len - i);
        bool control =
            raw[i] < 0x20 || raw[i] == 0x7f || (raw[i] == 0xc2 && raw[i + (step > 1)] < 0xa0);
        if (at > NAME_SHOW_MAX - 16) { /* room for one more of either form, and the dots */
            memcpy(out + at, "...", 3);
            at += 3;
            break;
        }
        if (step > 0 && !control) {
            memcpy(out + at, raw + i, step);
            at += step;
            continue;
        }
        step += step == 0;
        for (size_t k = 0; k < step; k++)
            at += (size_t)snprintf(out + at, 5, "\\x%02x", raw[i + k]);
    }
    out[at] = '\0';
    return out;
}

#define FAULT(name, reason, why) static const struct archive_fault name = {reason, why, false}
#define LOST(name, why)          static const struct archive_fault name = {"archive-escape", why, true}
FAULT(is_empty, "archive-bad-name", "is empty");
FAULT(is_long, "archive-bad-name", "is longer than 1024 bytes");
FAULT(is_no_utf8, "archive-bad-name", "is marked as UTF-8 but is not valid UTF-8");
FAULT(has_nul, "archive-bad-name", "contains a NUL character");
FAULT(has_control, "archive-bad-name", "contains a control character");
FAULT(has_empty_part, "archive-bad-name", "contains an empty folder name");
FAULT(has_long_part, "archive-bad-name", "contains a name of more than 255 bytes");
FAULT(climbs, "archive-escape", "leads out of a folder");
FAULT(is_deep, "archive-too-deep", "is nested in too many folders");
LOST(is_absolute, "is an absolute path");
LOST(has_drive, "starts with a drive letter");
LOST(climbs_out, "leads out of the archive");

/* A name on its way: plain text first, then a path. */
struct reading {
    const struct archive_fault *fault; /* the first */
    char *out;
    size_t len;
    uint32_t depth;
    uint32_t depth_max;
    char text[3 * ARCHIVE_PATH_MAX + 1];
    size_t text_len;
};

static void fail(struct reading *self, const struct archive_fault *fault)
{
    if (!self->fault)
        self->fault = fault;
}

/* C1 controls (U+0080..U+009F) steer terminals as escape sequences do. */
static bool is_control(utf8proc_int32_t c) { return c < 0x20 || (c >= 0x7f && c < 0xa0); }

/* Makes UTF-8 with slashes of any bytes. */
static void transcode(struct reading *self, const uint8_t *raw, size_t len, enum codepage page)
{
    bool is_utf8 = utf8_is_valid((const char *)raw, len);
    for (size_t i = 0; i < len;) {
        utf8proc_int32_t c = raw[i];
        if (is_utf8)
            i += (size_t)utf8proc_iterate(raw + i, (utf8proc_ssize_t)(len - i), &c);
        else
            i++;
        if (!is_utf8 && c >= 0x80)
            c = (utf8proc_int32_t)codepage_character(page, (uint8_t)c);
        if (is_control(c)) {
            fail(self, c == 0 ? &has_nul : &has_control);
            c = c < 0x20 ? 0x2400 + c : 0xfffd; /* its picture */
        }
        self->text_len += (size_t)utf8proc_encode_char(
            c == '\\' ? '/' : c, (utf8proc_uint8_t *)self->text + self->text_len);
    }
    self->text[self->text_len] = '\0';
}

/* Whether a text has marks, or parts of syllables, that stand for themselves. Without them there is
 * nothing to compose, and characters that have a twin in Unicode stay as they are. */
static bool is_taken_apart(const struct reading *self)
{
    const uint8_t *text = (const uint8_t *)self->text;
    utf8proc_int32_t c;
    for (size_t at = 0; at < self->text_len;) {
        at += (size_t)utf8proc_iterate(text + at, (utf8proc_ssize_t)(self->text_len - at), &c);
        utf8proc_category_t kind = utf8proc_category(c);
        if (kind == UTF8PROC_CATEGORY_MN || kind == UTF8PROC_CATEGORY_MC ||
            (c >= 0x1100 && c < 0x1200))
            return true;
    }
    return false;
}

static void compose(struct reading *self)
{
    if (!is_taken_apart(self))
        return;
    char *composed = (char *)utf8proc_NFC((const utf8proc_uint8_t *)self->text);
    size_t len = composed ? strlen(composed) : sizeof self->text;
    if (len < sizeof self->text) {
        memcpy(self->text, composed, len + 1);
        self->text_len = len;
    }
    free(composed);
}

static bool add_part(struct reading *self, const char *part, size_t len)
{
    if (len == 0)
        fail(self, &has_empty_part);
    else if (len == 2 && part[0] == '.' && part[1] == '.')
        fail(self, &climbs);
    else if (len > ARCHIVE_PART_MAX)
        fail(self, &has_long_part);
    else if (self->len + len + 1 > ARCHIVE_PATH_MAX)
        fail(self, &is_long);
    else if (self->depth == self->depth_max)
        fail(self, &is_deep);
    else {
        if (self->len > 0)
            self->out[self->len++] = '/';
        memcpy(self->out + self->len, part, len);
        self->len += len;
        self->depth++;
        return true;
    }
    return false;
}

/* Ends at the first part that cannot be; false then. */
static bool add_parts(struct reading *self, size_t at, size_t text_len)
{
    for (size_t end; at <= text_len; at = end + 1) {
        const char *part = self->text + at;
        const char *slash = memchr(part, '/', text_len - at);
        end = slash ? (size_t)(slash - self->text) : text_len;
        bool is_here = end - at == 1 && part[0] == '.';
        if (!is_here && !add_part(self, part, end - at))
            return false;
    }
    return true;
}

/* Puts the entry into the last folder of its name that there can be. */
static void add_elsewhere(struct reading *self)
{
    while (self->len > 0 && (self->depth >= self->depth_max ||
                             self->len + 1 + strlen(ELSEWHERE) > ARCHIVE_PATH_MAX)) {
        const char *slash = memrchr(self->out, '/', self->len);
        self->len = slash ? (size_t)(slash - self->out) : 0;
        self->depth--;
    }
    self->len += (size_t)sprintf(self->out + self->len, "%s" ELSEWHERE, self->len > 0 ? "/" : "");
}

/* Returns where the text begins that could be a place: behind a root, a drive, or steps up. */
static size_t skip_outside(struct reading *self)
{
    for (size_t at = 0;;) {
        const char *text = self->text + at;
        char letter = (char)(text[0] | 0x20);
        const struct archive_fault *fault = NULL;
        if (text[0] == '/')
            fault = &is_absolute;
        else if (letter >= 'a' && letter <= 'z' && text[1] == ':')
            fault = &has_drive;
        else if (text[0] == '.' && text[1] == '.' && (text[2] == '/' || text[2] == '\0'))
            fault = &climbs_out;
        else
            return at;
        if (at == 0)
            self->fault = fault;
        at += text[0] == '/' ? 1 : 2;
    }
}

static void read_name(struct reading *self, const uint8_t *raw, size_t len,
                      const struct name_reading *how, bool *folder)
{
    if (len == 0)
        fail(self, &is_empty);
    if (len > ARCHIVE_PATH_MAX)
        fail(self, &is_long);
    if (how->is_flagged && !utf8_is_valid((const char *)raw, len))
        fail(self, &is_no_utf8);
    transcode(self, raw, len < ARCHIVE_PATH_MAX ? len : ARCHIVE_PATH_MAX, how->page);
    if (!how->is_kept)
        compose(self);
    size_t at = skip_outside(self);
    *folder = self->text_len > at && self->text[self->text_len - 1] == '/';
    if (!add_parts(self, at, self->text_len - *folder))
        add_elsewhere(self);
    self->out[self->len] = '\0';
}

const struct archive_fault *name_place(const uint8_t *raw, size_t len,
                                       const struct name_reading *how,
                                       char out[ARCHIVE_PATH_MAX + 1], bool *folder)
{
    struct reading self = {.out = out, .depth_max = how->depth_max};
    read_name(&self, raw, len, how, folder);
    return self.fault;
}

int name_decode(const uint8_t *raw, size_t len, uint32_t depth_max, char out[ARCHIVE_PATH_MAX + 1],
                bool *folder, struct err *err)
{
    const struct name_reading how = {.depth_max = depth_max, .is_flagged = true, .is_kept = true};
    const struct archive_fault *fault = name_place(raw, len, &how, out, folder);
    char shown[NAME_SHOW_MAX];
    return fault ? err_refuse(err, ERR_UNPROCESSABLE, fault->reason,
                              "the archive contains \"%s\", which %s", name_show(raw, len, shown),
                              fault->why)
                 : 0;
}
