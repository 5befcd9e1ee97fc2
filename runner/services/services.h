/* services: the servers that can run beside the tests in a sandbox, such as PostgreSQL.
 *
 * The build makes the rows from runner/describe/describe_servers.py and the scripts in this folder.
 * A set of services is a number with a bit for each row; nodes announce and store such sets. Pure.
 */
#ifndef RUNNER_SERVICES_SERVICES_H
#define RUNNER_SERVICES_SERVICES_H

#include "proto/base/err.h"

#include <stddef.h>
#include <stdint.h>

/* No server, but a member of the same sets, so that the mesh has one way to find a fitting node:
 * the tools for extension modules, for all Pythons of a node (runner/env/build_tools.h). */
#define SERVICE_BUILD_TOOLS (UINT32_C(1) << 31)

struct service {
    const char *name;
    const char *const *aliases;  /* NULL-ended */
    const char *const *programs; /* glob patterns for the server's path; NULL-terminated */
    const char *packages;        /* the Debian packages that provide it, for messages */
    const char *script;          /* the text of the shell script that starts it in a sandbox */
};

/* Returns the table, static. */
const struct service *service_all(size_t *count);

/* Returns the bit of the service with this name or alias, in any letter case; 0 if unknown. */
uint32_t service_find(const char *name);

/* Reads names, or "none", separated by commas or whitespace. Errors: ERR_INVALID, with a sentence
 * that lists the known names. */
int service_read_set(const char *text, uint32_t *set, struct err *err) ERR_CHECKED;

/* Returns the names in `set`, separated by ", ". Owned. */
char *service_name_set(uint32_t set);

#endif
