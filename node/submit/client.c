#include "node/submit/client.h"

#include <arpa/inet.h>
#include <string.h>

/* Parses "192.0.2.1", "192.0.2.1:4711", "2001:db8::1" or "[2001:db8::1]:4711", ignoring whitespace
 * around it. `out` is unchanged on failure. */
static bool read_address(const char *text, size_t len, uint8_t out[CLIENT_BYTES])
{
    char address[INET6_ADDRSTRLEN];
    struct git_network network;
    for (; len > 0 && (*text == ' ' || *text == '\t'); len--)
        text++;
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t'))
        len--;
    const char *colon = memchr(text, ':', len);
    if (len > 0 && *text == '[') {
        const char *end = memchr(text, ']', len);
        len = end ? (size_t)(end - text) - 1 : 0;
        text++;
    } else if (colon && !memchr(colon + 1, ':', len - (size_t)(colon + 1 - text))) {
        len = (size_t)(colon - text);
    }
    if (len == 0 || len >= sizeof address || memchr(text, '/', len))
        return false;
    memcpy(address, text, len);
    address[len] = '\0';
    if (git_network_parse(&network, address, NULL))
        return false;
    memcpy(out, network.bytes, CLIENT_BYTES);
    return true;
}

/* Walks one X-Forwarded-For header from right to left, replacing `out` with the next entry as long
 * as `out` is a trusted proxy. Returns true if all entries were used, so that the walk continues in
 * the previous header. */
static bool follow_proxies(const struct git_networks *proxies, const char *list,
                           uint8_t out[CLIENT_BYTES])
{
    for (size_t end = strlen(list);; end--) {
        size_t begin = end;
        while (begin > 0 && list[begin - 1] != ',')
            begin--;
        if (!git_networks_have(proxies, out) || !read_address(list + begin, end - begin, out))
            return false;
        if (begin == 0)
            return true;
        end = begin;
    }
}

void client_find(const struct git_networks *proxies, const char *peer, const char *const *forwarded,
                 size_t count, uint8_t out[CLIENT_BYTES])
{
    memset(out, 0, CLIENT_BYTES);
    if (!read_address(peer, strlen(peer), out))
        return;
    while (count > 0 && follow_proxies(proxies, forwarded[count - 1], out))
        count--;
}
