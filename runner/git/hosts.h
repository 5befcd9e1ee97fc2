/* hosts: the hosts from which a node may fetch repositories: github.com, gitlab.com, and those that
 * the operator names. The parser of URLs checks names here, without DNS; address.h checks IP
 * addresses. */
#ifndef GIT_HOSTS_H
#define GIT_HOSTS_H

#include "proto/base/err.h"

#include <stddef.h>
#include <stdint.h>

#define GIT_HOST_MAX   253 /* bytes of a name */
#define GIT_HTTPS_PORT 443
#define GIT_ANY_PORT   0 /* the URL gives no HTTPS port, so any allowed port matches */

/* The additional hosts that the operator allows, as "NAME" or "NAME:PORT". Borrowed. */
struct git_hosts {
    const char *const *items;
    size_t count;
};

/* Checks one item of git_hosts. Errors: ERR_INVALID. */
int git_host_check(const char *item, struct err *err) ERR_CHECKED;

/* Reads "name" or "name:port", `len` bytes; the name becomes lower case, and the port 443 where
 * there is none. False for anything else. */
bool git_host_read(const char *text, size_t len, char host[GIT_HOST_MAX + 1], uint16_t *port);

/* Whether the host is a default one or in `hosts`, which may be NULL. Replaces GIT_ANY_PORT by the
 * allowed port. If the name does not match, a leading "www." is removed from `host` for another
 * try. */
bool git_host_is_allowed(char host[GIT_HOST_MAX + 1], uint16_t *port,
                         const struct git_hosts *hosts);

/* Whether every repository on this host has the path "owner/name", without nested groups. */
bool git_host_has_flat_paths(const char *host);

#endif
