/* client: finds the IP address of a client behind reverse proxies, to tell anonymous submitters
 * apart. It does no I/O.
 *
 * Each proxy appends its client's address to X-Forwarded-For. Anybody can forge that header, so an
 * entry counts only if a trusted proxy (--trusted-proxy) added it. The header is therefore read
 * from its end, up to the first address that is not a trusted proxy. */
#ifndef NODE_SUBMIT_CLIENT_H
#define NODE_SUBMIT_CLIENT_H

#include "runner/git/address.h"

#define CLIENT_BYTES 16 /* IPv4 as ::ffff:a.b.c.d */

/* Writes the client's address to `out`. `peer` is the numeric "address:port" of the connection, and
 * `forwarded` holds the X-Forwarded-For values in the order received. If an entry is invalid, the
 * result is the proxy that added it. */
void client_find(const struct git_networks *proxies, const char *peer, const char *const *forwarded,
                 size_t count, uint8_t out[CLIENT_BYTES]);

#endif
