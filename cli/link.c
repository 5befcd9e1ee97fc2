#include "cli/link.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

/* Returns whether `text` has the form "host.org/owner/name". The host must have a dot, and end with
 * at least two letters. */
static bool has_host(const char *text)
{
    size_t len = strcspn(text, ":/");
    size_t tld_start = len;
    while (tld_start > 0 && isalpha((unsigned char)text[tld_start - 1]))
        tld_start--;
    for (size_t i = 0; i < len; i++)
        if (!isalnum((unsigned char)text[i]) && text[i] != '-' && text[i] != '.')
            return false;
    const char *owner = text + len + strcspn(text + len, "/");
    return tld_start > 1 && text[tld_start - 1] == '.' && len - tld_start >= 2 && text[0] != '.' &&
           owner[0] == '/' && owner[1] != '/' && strchr(owner + 1, '/') != NULL;
}

bool link_is_repository(const char *text)
{
    static const char *const prefixes[] = {"https://", "http://", "ssh://", "git://", "git@"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (strncasecmp(text, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return has_host(text);
}

struct host {
    char name[256];     /* in lower case; empty if there is none */
    unsigned long port; /* the web port; 0 for an ssh link, whose port does not reveal it */
};

/* Extracts the host of a link. It must find the same host as the node's URL parser
 * (runner/git/url.c), or none. */
static struct host parse_host(const char *text)
{
    struct host host = {.port = 0};
    const char *scheme_end = strstr(text, "://");
    bool is_web = strncasecmp(text, "https://", 8) == 0 || strncasecmp(text, "http://", 7) == 0;
    bool is_ssh = strncasecmp(text, "ssh://", 6) == 0 || strncasecmp(text, "git://", 6) == 0;
    const char *at = scheme_end ? scheme_end + 3 : text;
    const char *user_end = memrchr(at, '@', strcspn(at, "/?#"));
    at = user_end ? user_end + 1 : at;
    size_t len = strcspn(at, ":/?#");
    if ((scheme_end && !is_web && !is_ssh) || len >= sizeof host.name)
        return host;
    for (size_t i = 0; i < len; i++)
        host.name[i] = (char)tolower((unsigned char)at[i]);
    if (is_web || (!is_ssh && !user_end))
        host.port = at[len] == ':' ? strtoul(at + len + 1, NULL, 10) : 443;
    return host;
}

bool link_is_of_github(const char *text, const char *const *servers, size_t count)
{
    static const char *const patterns[] = {"github.?*", "www.github.com", "?*.ghe.com"};
    const struct host host = parse_host(text);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], host.name, 0) == 0)
            return true;
    for (size_t i = 0; i < count && host.name[0]; i++) {
        const struct host server = parse_host(servers[i] ? servers[i] : "");
        if (strcmp(host.name, server.name) == 0 && (host.port == 0 || host.port == server.port))
            return true;
    }
    return false;
}
