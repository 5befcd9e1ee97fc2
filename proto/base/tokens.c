/* Extracts secret tokens from pasted text and from files. Buffers get their full size in advance,
 * because growing one would leave an unwiped copy of the secrets on the heap. */
#include "proto/base/tokens.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/private.h"
#include "proto/base/saved.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_MAX ((size_t)1 << 20)
#define READ_MAX 16384 /* the bytes that file_read() reserves for each read */

static void skip_bytes(const char **text, size_t *len, size_t bytes)
{
    *text += bytes;
    *len -= bytes;
}

static void skip_word(const char **text, size_t *len, const char *word)
{
    size_t bytes = strlen(word);
    if (*len > bytes && strncasecmp(*text, word, bytes) == 0 && strchr(" \t", (*text)[bytes]))
        skip_bytes(text, len, bytes + 1);
    saved_trim(text, len);
}

/* Returns whether `word` is the last word of a name: "token" in "GITHUB_TOKEN" and "authToken", but
 * not "key" in "monkey". */
static bool ends_with_word(const char *name, size_t len, const char *word)
{
    size_t start = len - strlen(word);
    if (strlen(word) > len || strncasecmp(name + start, word, strlen(word)) != 0)
        return false;
    return start == 0 || !isalpha((unsigned char)name[start - 1]) ||
           (islower((unsigned char)name[start - 1]) && isupper((unsigned char)name[start]));
}

/* Returns whether the first `name` bytes are a login, as in "deploy-token:…". A variable's name
 * would have no dash, and a header or setting would have a space after its colon. */
static bool is_login(const char *text, size_t name, size_t len)
{
    if (name + 1 >= len || text[name] != ':' || text[name + 1] == ' ' || !memchr(text, '-', name))
        return false;
    for (size_t i = 0; i < name; i++)
        if (isupper((unsigned char)text[i]))
            return false;
    return true;
}

/* Returns the length of a prefix such as "GITHUB_TOKEN =", or 0. A token may itself contain "=", as
 * base64 does at its end. */
static size_t name_length(const char *text, size_t len)
{
    static const char *const suffixes[] = {"token", "key", "pat", "secret", "authorization"};
    size_t name = 0;
    while (name < len && text[name] && !strchr(" \t=:\"'", text[name]))
        name++;
    size_t at = name;
    while (at < len && (text[at] == ' ' || text[at] == '\t'))
        at++;
    if (at + 1 >= len || (text[at] != '=' && text[at] != ':') || text[at + 1] == '=' ||
        is_login(text, name, len))
        return 0;
    for (size_t i = 0; i < countof(suffixes); i++)
        if (ends_with_word(text, name, suffixes[i]))
            return at + 1;
    return 0;
}

void token_narrow(const char **text, size_t *len)
{
    saved_unquote(text, len);
    skip_word(text, len, "export");
    skip_bytes(text, len, name_length(*text, *len));
    saved_unquote(text, len);
    skip_word(text, len, "bearer");
    saved_unquote(text, len);
    saved_trim(text, len);
}

static size_t length_before_comment(const char *line, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (line[i] == '#' && (i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t'))
            return i;
    return len;
}

static int parse_lines(char *text, token_fn *fn, void *arg, struct err *err)
{
    int rc = 0;
    for (unsigned number = 1; *text && !rc; number++) {
        size_t line_len = strcspn(text, "\n"), len = length_before_comment(text, line_len);
        const char *token = text;
        bool is_last = text[line_len] == '\0';
        token_narrow(&token, &len);
        text[(size_t)(token - text) + len] = '\0';
        if (saved_is_garbled(token))
            rc = err_set(err, ERR_INVALID, "line %u " SAVED_NOT_UTF8, number);
        else if (len > 0 && (rc = fn(arg, token, err)))
            (void)err_wrap(err, "line %u", number);
        text += line_len + !is_last;
    }
    return rc;
}

int tokens_each(const void *bytes, size_t len, token_fn *fn, void *arg, struct err *err)
{
    owned_buf text = BUF_INIT;
    buf_reserve(&text, 3 * len + 1); /* decoding at most triples the length */
    saved_text(bytes, len, &text);
    int rc = len > 0 ? parse_lines(text.data, fn, arg, err) : 0;
    explicit_bzero(text.data, text.capacity);
    return rc;
}

struct counter {
    token_fn *fn;
    void *arg;
    size_t count;
};

static int count_token(void *arg, const char *token, struct err *err)
{
    struct counter *self = arg;
    self->count++;
    return self->fn(self->arg, token, err);
}

int tokens_read(const char *path, token_fn *fn, void *arg, struct err *err)
{
    struct stat st;
    owned_buf text = BUF_INIT;
    struct counter counter = {.fn = fn, .arg = arg};
    if (stat(path, &st) == 0 && !private_to(&st, geteuid()))
        return err_set(err, ERR_INVALID,
                       "%.300s: other users can read it (mode %04o); run chmod 600 on it %s", path,
                       (unsigned)(st.st_mode & 07777), PRIVATE_HINT_FOR_SECRETS);
    buf_reserve(&text, FILE_MAX + (size_t)2 * READ_MAX); /* enough that it is never reallocated */
    if (file_read(path, FILE_MAX, &text, err)) {
        explicit_bzero(text.data, text.capacity);
        return err->code;
    }
    int rc = tokens_each(text.data, text.len, count_token, &counter, err);
    explicit_bzero(text.data, text.capacity);
    if (rc)
        return err_wrap(err, "%.300s", path);
    return counter.count > 0 ? 0 : err_set(err, ERR_INVALID, "%.300s: contains no token", path);
}
