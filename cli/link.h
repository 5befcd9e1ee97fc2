/* link: distinguishes links to git repositories from local paths in the client's arguments. It
 * looks only at the text; the node decides what a link means and whether it is allowed. */
#ifndef CLI_LINK_H
#define CLI_LINK_H

#include <stddef.h>

/* Returns true for "https://…", "ssh://…", "git@host:…" and the like, and for "host.org/owner/name"
 * as browsers show it. */
bool link_is_repository(const char *text);

/* Returns whether the link's host is "github.…", "….ghe.com" or one of `servers`. Each item of
 * `servers` is a URL, HOST[:PORT] or NULL. */
bool link_is_of_github(const char *text, const char *const *servers, size_t count);

#endif
