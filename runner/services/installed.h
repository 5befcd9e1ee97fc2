/* installed: finds out which of the servers that tests can use, such as PostgreSQL and Redis, are
 * installed on this machine. The functions search the file system and block. */
#ifndef RUNNER_SERVICES_INSTALLED_H
#define RUNNER_SERVICES_INSTALLED_H

#include "proto/base/buf.h"
#include "runner/services/services.h"

/* Returns the path of the server, in its newest version; owned. NULL if it is not installed. */
char *service_find_program(const struct service *self);

/* Returns the installed services as a set in which bit i stands for row i of service_all(). */
uint32_t service_find_installed(void);

/* Appends a line for each service: its program to `found`, or its packages to `missing`. */
void service_list_installed(struct buf *found, struct buf *missing);

#endif
