/* Parses the names of git hosts, and matches them against the hosts that a node may fetch from. */
#include "runner/git/hosts.h"

#include "proto/base/mem.h"
#include "runner/git/ascii.h"

#include <string.h>

static const char *const default_hosts[] = {"github.com", "gitlab.com"};

static bool is_name_char(char c) { return ascii_is_alnum(c) || c == '-' || c == '.'; }

bool git_host_read(const char *text, size_t len, char host[GIT_HOST_MAX + 1], uint16_t *port)
{
    size_t at = 0;
    while (at < len && at < GIT_HOST_MAX && is_name_char(text[at])) {
        host[at] = ascii_lower(text[at]);
        at++;
    }
    host[at] = '\0';
    if (at == 0 || host[0] == '.' || host[0] == '-' || host[at - 1] == '.' || strstr(host, ".."))
        return false;
    *port = GIT_HTTPS_PORT;
    if (at == len)
        return true;
    unsigned long number = 0;
    size_t digits = 0;
    if (text[at++] != ':')
        return false;
    for (; at < len && ascii_is_digit(text[at]) && digits < 6; at++, digits++)
        number = number * 10 + (unsigned long)(text[at] - '0');
    *port = (uint16_t)number;
    return at == len && digits > 0 && number > 0 && number <= UINT16_MAX;
}

int git_host_check(const char *item, struct err *err)
{
    char host[GIT_HOST_MAX + 1];
    uint16_t port;
    return git_host_read(item, strlen(item), host, &port)
               ? 0
               : err_set(err, ERR_INVALID, "%.100s: must be a host's name, or NAME:PORT", item);
}

static bool matches_item(const char *item, const char *host, uint16_t *port)
{
    char name[GIT_HOST_MAX + 1];
    uint16_t item_port;
    if (!git_host_read(item, strlen(item), name, &item_port) || strcmp(name, host) != 0 ||
        (*port != GIT_ANY_PORT && *port != item_port))
        return false;
    *port = item_port;
    return true;
}

static bool matches_any(const char *host, uint16_t *port, const char *const *items, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (matches_item(items[i], host, port))
            return true;
    return false;
}

bool git_host_is_allowed(char host[GIT_HOST_MAX + 1], uint16_t *port, const struct git_hosts *hosts)
{
    static const char www[] = "www.";
    const size_t skip = sizeof www - 1;
    for (;;) {
        if (matches_any(host, port, default_hosts, countof(default_hosts)) ||
            (hosts && matches_any(host, port, hosts->items, hosts->count)))
            return true;
        if (strncmp(host, www, skip) != 0)
            return false;
        size_t len = strlen(host) - skip;
        memmove(host, host + skip, len);
        memset(host + len, 0, skip);
    }
}

bool git_host_has_flat_paths(const char *host)
{
    static const char *const names[] = {"github.com", "bitbucket.org", "codeberg.org", "gitea.com"};
    for (size_t i = 0; i < countof(names); i++)
        if (strcmp(host, names[i]) == 0)
            return true;
    return false;
}
