/* link: whether a word is a link to a repository, or a path of this machine. Pure.
 *
 * What the link means, and whether it is taken, is the node's word. */
#ifndef CLI_LINK_H
#define CLI_LINK_H

#include <stdbool.h>
#include <stddef.h>

/* "https://…", "ssh://…", "git@host:…", and "host.org/owner/name" as browsers show it. */
bool link_is_repository(const char *text);

/* Whether its host is named "github.…" or "….ghe.com", or is one of `servers`. These are URLs,
 * HOST[:PORT] or NULL. */
bool link_is_of_github(const char *text, const char *const *servers, size_t count);

#endif
