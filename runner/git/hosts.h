/* hosts: whose repositories are fetched: github.com's, gitlab.com's and those that the operator
 * names. Pure: nothing is looked up here; address.h has the addresses. */
#ifndef GIT_HOSTS_H
#define GIT_HOSTS_H

#include "proto/base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GIT_HOST_MAX   253 /* bytes of a name */
#define GIT_HTTPS_PORT 443
#define GIT_ANY_PORT   0 /* of a host: nobody said which */

/* What the operator allows beside github.com and gitlab.com: "NAME" or "NAME:PORT". Borrowed. */
struct git_hosts {
    const char *const *items;
    size_t count;
};

/* Checks one item of git_hosts. Errors: ERR_INVALID. */
int git_host_check(const char *item, struct err *err) ERR_CHECKED;

/* Reads "name" or "name:port", `len` bytes; the name becomes lower case, and the port 443 where
 * there is none. False for anything else. */
bool git_host_read(const char *text, size_t len, char host[GIT_HOST_MAX + 1], uint16_t *port);

/* Whether it is one of them. Puts the port there where it was GIT_ANY_PORT, and takes "www." away.
 */
bool git_host_is_allowed(char host[GIT_HOST_MAX + 1], uint16_t *port,
                         const struct git_hosts *hosts);

/* Whether each repository there is "owner/name", and never in a group of groups. */
bool git_host_has_flat_paths(const char *host);

#endif
