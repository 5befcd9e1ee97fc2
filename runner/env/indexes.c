/* Matches the package indexes that projects name against the operator's --allow-index list, and
 * writes uv's configuration for them. */
#include "runner/env/indexes.h"

#include "proto/base/mem.h"

#include <string.h>

#define SPACES         " \t\r\n"
#define URL_CHARS      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~+:/[]"
#define FLAT_INDEX_EXT ".html"

/* Whether the URL is safe to compare by prefix: it is http(s), and has no user, no escapes and no
 * segment that starts with a dot. */
static bool is_plain_url(const char *url)
{
    size_t scheme = strncmp(url, "https://", 8) == 0 ? 8 : strncmp(url, "http://", 7) == 0 ? 7 : 0;
    return scheme > 0 && strcspn(url + scheme, "/") > 0 && url[strspn(url, URL_CHARS)] == '\0' &&
           strstr(url, "/.") == NULL;
}

static size_t len_without_slashes(const char *url)
{
    size_t len = strlen(url);
    while (len > 0 && url[len - 1] == '/')
        len--;
    return len;
}

int indexes_check(const struct opt_list *allowed, struct err *err)
{
    for (size_t i = 0; allowed != NULL && i < allowed->count; i++)
        /* The message omits the URL, which may hold a password. */
        if (!is_plain_url(allowed->items[i]))
            return err_set(err, ERR_INVALID,
                           "--allow-index takes a URL such as https://HOST/PATH, without a user, "
                           "a password or a query; PIP_EXTRA_INDEX_URL takes a password");
    return 0;
}

bool indexes_allow(const struct opt_list *allowed, const char *url)
{
    for (size_t i = 0; allowed != NULL && i < allowed->count; i++) {
        size_t len = len_without_slashes(allowed->items[i]);
        if (strncmp(url, allowed->items[i], len) == 0 && (url[len] == '\0' || url[len] == '/'))
            return is_plain_url(url);
    }
    return false;
}

void indexes_split(const struct opt_list *allowed, const char *text, struct buf *urls,
                   struct buf *rest)
{
    const size_t prefix_len = strlen(INDEXES_LINE);
    for (size_t len; *text != '\0'; text += len) {
        size_t end = strcspn(text, "\n");
        len = end + (text[end] == '\n');
        owned_mem char *url = strncmp(text, INDEXES_LINE, prefix_len) == 0
                                  ? mem_strndup(text + prefix_len, end - prefix_len)
                                  : NULL;
        if (url == NULL || !indexes_allow(allowed, url)) {
            buf_append(rest, text, len);
            continue;
        }
        owned_mem char *line = mem_printf("%.*s\n", (int)len_without_slashes(url), url);
        if (strstr(buf_str(urls), line) == NULL)
            buf_puts(urls, line);
    }
}

bool indexes_has_user(const char *url)
{
    const char *host = url + strcspn(url, "/" SPACES);
    host += strspn(host, "/");
    return memchr(host, '@', strcspn(host, "/" SPACES)) != NULL;
}

/* The indexes go into uv.toml because only that file can make uv try the next index after a 403. */
void indexes_put_uv(const char *urls, struct buf *out)
{
    for (const char *at = urls; *(at += strspn(at, SPACES)) != '\0';) {
        size_t len = strcspn(at, SPACES);
        bool is_flat =
            len > strlen(FLAT_INDEX_EXT) &&
            memcmp(at + len - strlen(FLAT_INDEX_EXT), FLAT_INDEX_EXT, strlen(FLAT_INDEX_EXT)) == 0;
        const char *absent = indexes_has_user(at) ? "" : "ignore-error-codes = [403]\n";
        buf_puts(out, "[[index]]\nurl = \"");
        for (; len > 0; at++, len--)
            buf_printf(out, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        buf_printf(out, "\"\n%s%s", absent, is_flat ? "format = \"flat\"\n" : "");
    }
}
