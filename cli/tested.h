/* tested: describes the repositories of an evaluation. Does no I/O. */
#ifndef CLI_TESTED_H
#define CLI_TESTED_H

#include "cli/result.h"

/* Returns the owned name under which lists show an item of GET /evaluation. It is OWNER/NAME for
 * a repository that was sent without a name, and the first names for several. */
char *tested_run_name(const json_t *item);

/* Returns the owned OWNER/NAME of a project or of an item, or NULL if it is no repository. */
char *tested_repository(const json_t *subject);

/* Appends a line for each repository, with its version and a link. */
void tested_put(const struct result *result, struct buf *out);

#endif
