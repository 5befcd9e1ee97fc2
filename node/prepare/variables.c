/* Parses secret environment variables, and masks their values in output.
 *
 * Searching for whole values is not enough, because pytest truncates long strings and Python
 * escapes some characters. Masking therefore searches for the first and for the last
 * VARIABLES_MASK_MIN bytes of a value, and extends each hit as far as it matches. A hit counts if
 * it is complete or borders on a truncation. The same is done for each part between escaped
 * characters. Hits may overlap, so all are marked first, and each marked run is then replaced. */
#include "node/prepare/variables.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/wipe.h"

#include <string.h>

#define MASK    "***"
#define ESCAPED "\n\r\t\\\"'"

bool variables_is_name(const char *name, size_t len)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";
    for (size_t i = 0; i < len; i++)
        if (name[i] == '\0' || !strchr(letters, name[i]))
            return false;
    return len > 0 && len <= 255 && (name[0] < '0' || name[0] > '9');
}

static int refuse_env(struct err *err, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "env: %s", why);
}

/* Appends NAME=VALUE. `out` has its full capacity already, so that no reallocation leaves a copy of
 * a secret behind. */
static int append_variable(struct buf *out, const char *name, const json_t *value, struct err *err)
{
    const char *text = json_string_value(value);
    if (!variables_is_name(name, strlen(name)))
        return refuse_env(err, "a name may have only letters, digits and underscores");
    if (!text || strlen(text) != json_string_length(value))
        return refuse_env(err, "each value must be a string");
    if (out->len + strlen(name) + strlen(text) + 2 > VARIABLES_BYTES)
        return refuse_env(err, "names and values have more than 32 KiB in total");
    buf_puts(out, name);
    buf_putc(out, '=');
    buf_append(out, text, strlen(text) + 1);
    return 0;
}

int variables_read(struct variables *out, char *json, size_t len, struct err *err)
{
    owned_buf bytes = BUF_INIT;
    owned_json *object = json_in_saved(json, len, NULL);
    int rc = json_is_object(object) && json_object_size(object) <= VARIABLES_MAX
                 ? 0
                 : refuse_env(err, "must be a JSON object with at most 128 names and their values");
    *out = (struct variables){0};
    explicit_bzero(json, len);
    buf_reserve(&bytes, VARIABLES_BYTES + 1);
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        const json_t *value = json_object_iter_value(at);
        rc = rc ? rc : append_variable(&bytes, json_object_iter_key(at), value, err);
        if (json_is_string(value))
            explicit_bzero((char *)(uintptr_t)json_string_value(value), json_string_length(value));
    }
    if (!rc)
        (void)variables_copy(out, bytes.data, bytes.len);
    explicit_bzero(bytes.data, bytes.len);
    return rc;
}

bool variables_copy(struct variables *out, const char *bytes, size_t len)
{
    *out = (struct variables){0};
    if (len == 0 || len > VARIABLES_BYTES || bytes[len - 1] != '\0')
        return false;
    for (const char *at = bytes; at < bytes + len; at += strlen(at) + 1)
        if (!strchr(at, '=') || !variables_is_name(at, strcspn(at, "=")))
            return false;
    *out = (struct variables){.bytes = wipe_keep(bytes, len), .len = len};
    return true;
}

void variables_fini(struct variables *self)
{
    wipe_drop(self->bytes);
    *self = (struct variables){0};
}

const char *variables_next(const struct variables *self, const char *at)
{
    at = at ? at + strlen(at) + 1 : self->bytes;
    return at && at < self->bytes + self->len ? at : NULL;
}

/* ---- masks ----------------------------------------------------------------------------------- */

/* Says whether the text may have been truncated at the offset `at`: it ends there, or pytest's
 * "..." or our own "\n[... cut" follows. */
static bool is_cut_at(const struct buf *text, size_t at)
{
    const char *rest = text->data + at;
    return at == text->len || strncmp(rest, "...", 3) == 0 || strncmp(rest, "\n[", 2) == 0;
}

static bool is_cut_before(const struct buf *text, size_t at)
{
    return at == 0 || (at >= 3 && memcmp(text->data + at - 3, "...", 3) == 0) ||
           (at >= 2 && memcmp(text->data + at - 2, "]\n", 2) == 0);
}

/* Returns the next offset of the first VARIABLES_MASK_MIN bytes of `bytes`; or SIZE_MAX. */
static size_t find_fragment(const struct buf *text, size_t from, const char *bytes)
{
    const char *at = memmem(text->data + from, text->len - from, bytes, VARIABLES_MASK_MIN);
    return at ? (size_t)(at - text->data) : SIZE_MAX;
}

/* Sets `is_secret` for the bytes of `text` that are all of `piece`, or one of its ends at a cut. */
static void mark_secret_bytes(const struct buf *text, const char *piece, size_t len,
                              bool *is_secret)
{
    if (len < VARIABLES_MASK_MIN)
        return;
    for (size_t at = find_fragment(text, 0, piece); at != SIZE_MAX;
         at = find_fragment(text, at + 1, piece)) {
        size_t count = VARIABLES_MASK_MIN;
        while (count < len && at + count < text->len && text->data[at + count] == piece[count])
            count++;
        bool is_at_dots = text->data[at + count - 1] == '.' && is_cut_at(text, at + count - 1);
        if (count == len || is_cut_at(text, at + count) || is_at_dots)
            memset(is_secret + at, true, count);
    }
    const char *last = piece + len - VARIABLES_MASK_MIN;
    for (size_t at = find_fragment(text, 0, last); at != SIZE_MAX;
         at = find_fragment(text, at + 1, last)) {
        size_t end = at + VARIABLES_MASK_MIN, count = VARIABLES_MASK_MIN;
        while (count < len && count < end && text->data[end - count - 1] == piece[len - count - 1])
            count++;
        if (is_cut_before(text, end - count) ||
            (text->data[end - count] == '.' && is_cut_before(text, end - count + 1)))
            memset(is_secret + end - count, true, count);
    }
}

void variables_mask(const struct variables *self, struct buf *text)
{
    if (self->len == 0 || text->len < VARIABLES_MASK_MIN)
        return;
    owned_mem bool *is_secret = mem_new_array(text->len, sizeof *is_secret);
    for (const char *at = variables_next(self, NULL); at; at = variables_next(self, at)) {
        const char *value = strchr(at, '=') + 1;
        mark_secret_bytes(text, value, strlen(value), is_secret);
        for (const char *part = value; strpbrk(value, ESCAPED) && *part;) {
            size_t len = strcspn(part, ESCAPED);
            mark_secret_bytes(text, part, len, is_secret);
            part += len + (part[len] != '\0');
        }
    }
    struct buf masked = BUF_INIT;
    for (size_t i = 0; i < text->len; i++) {
        if (!is_secret[i])
            buf_putc(&masked, text->data[i]);
        else if (i == 0 || !is_secret[i - 1])
            buf_puts(&masked, MASK);
    }
    explicit_bzero(text->data, text->len);
    buf_fini(text);
    *text = masked;
}

void variables_mask_text(const struct variables *self, char *text)
{
    owned_buf copy = BUF_INIT;
    size_t len = strlen(text);
    buf_append(&copy, text, len);
    variables_mask(self, &copy);
    explicit_bzero(text, len);
    memcpy(text, buf_str(&copy), copy.len);
}

/* Masks the free text in one test's result. The other fields, and the test's name before its
 * parameters, stay intact because readers of the result depend on them. */
static void mask_texts(const struct variables *self, json_t *object)
{
    static const char *const keys[] = {"test",   "message", "longrepr", "stdout",
                                       "stderr", "log",     "path",     "category",
                                       "title",  "number",  "hint",     "reports"};
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(object, keys[i], NULL);
        if (!text)
            continue;
        owned_mem char *copy = mem_strdup(text);
        variables_mask_text(self, copy + (i == 0 ? strcspn(copy, "[") : 0));
        json_object_set_new(object, keys[i], json_string_nocheck(copy));
    }
}

void variables_mask_cases(const struct variables *self, struct buf *cases)
{
    if (self->len == 0)
        return;
    struct buf masked = BUF_INIT;
    for (const char *at = buf_str(cases), *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        if (*at == '#')
            buf_putc(&masked, *at++);
        owned_json *line = json_in_parse(at, (size_t)(end - at), NULL);
        mask_texts(self, line);
        mask_texts(self, json_object_get(line, "other"));
        /* With the default of 17 digits, a time of 0.003 would become 0.0030000000000000001. */
        owned_mem char *text = json_dumps(line, JSON_COMPACT | JSON_REAL_PRECISION(15));
        buf_puts(&masked, text ? text : "null");
        buf_putc(&masked, '\n');
    }
    buf_fini(cases);
    *cases = masked;
}
