/* cgroup_files: locates this process's control groups and reads their files, for cgroup versions 1
 * and 2. It serves cgroup.c, which limits child processes, and quota.c, which reads the node's own
 * limits. */
#ifndef RUNNER_CHILD_CGROUP_FILES_H
#define RUNNER_CHILD_CGROUP_FILES_H

#include "proto/base/buf.h"

#include <stddef.h>
#include <stdint.h>

/* Appends the file `name` of a group's folder to `out`. Returns 0, or an error code. */
int cgroup_read(const char *folder, const char *name, struct buf *out);

/* Returns the number at the start of a file, or 0 if there is none. */
uint64_t cgroup_read_number(const char *folder, const char *name);

/* Returns the number after `key` in a file of "key value" lines, or 0 if there is none. */
uint64_t cgroup_read_keyed(const char *folder, const char *name, const char *key);

/* Writes the path of the first mount that has this file system type and, unless it is NULL, this
 * option (the controller, in version 1). Returns false if there is none. */
bool cgroup_find_mount(const char *type, const char *option, char *out, size_t size);

/* Finds this process's group in the hierarchy of a controller, as a path below its mount: "" for
 * the root. The controller "" stands for version 2. In a container the path may be the host's. */
bool cgroup_find_path(const char *controller, char *out, size_t size);

#endif
