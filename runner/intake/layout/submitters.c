/* Reads the students of each submission from Gradescope's submission_metadata.yml.
 *
 * The parser knows only the block style that Gradescope writes. A pair extends over all following
 * lines with deeper indentation, so unwanted keys are skipped without parsing their values. The
 * nesting is: submission folder, "submitters", and a list of students with "name", "sid" and
 * "email". */
#include "runner/intake/layout/submitters.h"

#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <string.h>
#include <strings.h>

#include <utf8proc.h>

#define MEMBERS_MAX 64   /* per group; the joined names are truncated long before that */
#define VALUE_MAX   2048 /* bytes of a value that are read */

/* ---- YAML ------------------------------------------------------------------------------------ */

/* One "key: value" of a mapping. */
struct pair {
    size_t indent; /* the key's column, after any dash of a list */
    bool is_item;  /* it begins an item of a list */
    const char *key;
    size_t key_len;    /* 0: the line has no key */
    const char *value; /* up to `end`, with the lines that are nested in it */
    const char *end;
};

static const char *next_line(const char *at)
{
    at += strcspn(at, "\r\n");
    return at + strspn(at, "\r\n");
}

static void read_line(const char *line, struct pair *out)
{
    const char *key = line + strspn(line, " ");
    const char *end = key + strcspn(key, "\r\n");
    *out = (struct pair){.is_item = key[0] == '-' && key[1] == ' '};
    if (out->is_item)
        key += 1 + strspn(key + 1, " ");
    out->indent = (size_t)(key - line);
    out->key = key + (*key == ':'); /* Ruby writes symbols as ":name" */
    const char *colon = *key == '#' ? NULL : memchr(out->key, ':', (size_t)(end - out->key));
    out->key_len = colon ? (size_t)(colon - out->key) : 0;
    out->value = colon ? colon + 1 : end;
}

static bool is_pair(const struct pair *line) { return line->key_len > 0 || line->is_item; }

/* Takes the next pair from the lines between `*at` and `end`. Returns false if there is none. */
static bool next_pair(const char **at, const char *end, struct pair *out)
{
    for (*out = (struct pair){0}; !is_pair(out); *at = next_line(*at)) {
        if (*at >= end)
            return false;
        read_line(*at, out);
    }
    for (struct pair line; *at < end; *at = next_line(*at)) {
        read_line(*at, &line);
        if (is_pair(&line) && line.indent <= out->indent)
            break;
    }
    out->end = *at;
    return true;
}

static bool has_key(const struct pair *pair, const char *key)
{
    return pair->key_len == strlen(key) && strncasecmp(pair->key, key, pair->key_len) == 0;
}

/* Decodes the escape sequence whose backslash precedes `at`, and returns its end. */
static const char *put_escaped(const char *at, struct buf *out)
{
    size_t digits = *at == 'x' ? 2 : *at == 'u' ? 4 : *at == 'U' ? 8 : 0;
    if (digits == 0 || strspn(at + 1, "0123456789abcdefABCDEF") < digits) {
        buf_append(out, strchr("\"\\/", *at) ? at : " ", 1);
        return at + 1;
    }
    owned_mem char *hex = mem_strndup(at + 1, digits);
    unsigned long code = strtoul(hex, NULL, 16);
    utf8proc_uint8_t bytes[4];
    if (code > 0 && code <= 0x10ffff && utf8proc_codepoint_valid((utf8proc_int32_t)code))
        buf_append(out, bytes, (size_t)utf8proc_encode_char((utf8proc_int32_t)code, bytes));
    return at + 1 + digits;
}

static void put_quoted(const char *at, struct buf *out)
{
    char quote = *at++;
    while (*at && (*at != quote || (quote == '\'' && *++at == quote))) {
        if (quote == '"' && at[0] == '\\' && at[1])
            at = put_escaped(at + 1, out);
        else
            buf_putc(out, *at++);
    }
}

/* Returns owned: the words of `text` with one space between them, and composed accents. */
static char *normalise_text(const char *text)
{
    owned_buf words = BUF_INIT;
    bool has_gap = false;
    for (; *text; text++) {
        bool is_space = (unsigned char)*text <= ' ' || *text == 0x7f;
        if (!is_space && has_gap && words.len > 0)
            buf_putc(&words, ' ');
        if (!is_space)
            buf_putc(&words, *text);
        has_gap = is_space;
    }
    return words.len > 0 ? (char *)utf8proc_NFC((const utf8proc_uint8_t *)words.data) : NULL;
}

/* Returns owned, or NULL for null and for a value with a tag, an alias or a structure. */
static char *read_scalar(const struct pair *pair)
{
    owned_buf text = BUF_INIT;
    owned_buf unquoted = BUF_INIT;
    size_t len = (size_t)(pair->end - pair->value);
    saved_text(pair->value, len < VALUE_MAX ? len : VALUE_MAX, &text);
    const char *at = buf_str(&text) + strspn(buf_str(&text), " \t\n");
    if (*at == '"' || *at == '\'') {
        put_quoted(at, &unquoted);
        return normalise_text(buf_str(&unquoted));
    }
    const char *comment = strstr(at, " #");
    owned_mem char *plain = mem_strndup(at, comment ? (size_t)(comment - at) : strlen(at));
    owned_mem char *value = strchr("!&*[{|>~#", *at) ? NULL : normalise_text(plain);
    return value && strcmp(value, "null") != 0 ? steal_ptr(&value) : NULL;
}

/* ---- submitters ------------------------------------------------------------------------------ */

struct members {
    char *names[MEMBERS_MAX];
    char *ids[MEMBERS_MAX];
    size_t count;
};

static void replace_text(char **text, char *with_owned)
{
    if (!with_owned)
        return;
    free(*text);
    *text = with_owned;
}

static void read_members(const struct pair *list, struct members *out)
{
    struct pair pair;
    for (const char *at = next_line(list->value); next_pair(&at, list->end, &pair);) {
        if (pair.is_item && out->count == MEMBERS_MAX)
            return;
        out->count += pair.is_item;
        if (out->count == 0)
            continue;
        char **id = &out->ids[out->count - 1];
        if (has_key(&pair, "name"))
            replace_text(&out->names[out->count - 1], read_scalar(&pair));
        else if (has_key(&pair, "sid") || (has_key(&pair, "email") && !*id))
            replace_text(id, read_scalar(&pair));
    }
}

static bool has_all(char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!texts[i])
            return false;
    return count > 0;
}

/* Joins the texts with commas, cut to STUDENT_FACT_MAX bytes. The caller frees the result. */
static char *join_texts(char *const *texts, size_t count)
{
    owned_buf whole = BUF_INIT;
    owned_buf cut = BUF_INIT;
    for (size_t i = 0; i < count; i++)
        buf_printf(&whole, "%s%s", i > 0 ? ", " : "", texts[i]);
    utf8_repair(buf_str(&whole), whole.len, STUDENT_FACT_MAX, &cut);
    return buf_steal(&cut);
}

static void report_submission(const struct pair *submission, struct members *members,
                              submitters_fn *each, void *arg)
{
    bool has_ids = has_all(members->ids, members->count);
    if (has_ids)
        qsort(members->ids, members->count, sizeof *members->ids, str_compare_items);
    owned_mem char *folder = mem_strndup(submission->key, submission->key_len);
    owned_mem char *name = join_texts(members->names, members->count);
    owned_mem char *id = has_ids ? join_texts(members->ids, members->count) : NULL;
    each(
        arg, folder,
        &(struct student_facts){.id = id, .name = name, .group = members->count > 1 ? name : NULL});
}

static void read_submission(const struct pair *submission, submitters_fn *each, void *arg)
{
    struct members members = {0};
    struct pair pair;
    for (const char *at = next_line(submission->value); next_pair(&at, submission->end, &pair);)
        if (has_key(&pair, "submitters"))
            read_members(&pair, &members);
    if (has_all(members.names, members.count))
        report_submission(submission, &members, each, arg);
    for (size_t i = 0; i < members.count; i++) {
        free(members.names[i]);
        free(members.ids[i]);
    }
}

void submitters_read(const char *text, submitters_fn *each, void *arg)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    const char *end = text + strlen(text);
    struct pair submission;
    if (str_starts_with(text, byte_order_mark))
        text += strlen(byte_order_mark);
    while (next_pair(&text, end, &submission))
        read_submission(&submission, each, arg);
}
