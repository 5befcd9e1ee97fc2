/* cgroup_files: where this process's control groups are, and what their files say. */
#ifndef RUNNER_CHILD_CGROUP_FILES_H
#define RUNNER_CHILD_CGROUP_FILES_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Appends the file `name` of a group's folder to `out`; not 0 when that cannot be read. */
int cgroup_read(const char *folder, const char *name, struct buf *out);

/* The number that a file begins with; 0 when there is none. */
uint64_t cgroup_read_number(const char *folder, const char *name);

/* The number behind `key` in a file of lines "key value"; 0 when there is none. */
uint64_t cgroup_read_keyed(const char *folder, const char *name, const char *key);

/* Finds where a hierarchy is mounted: the first mount of this type and, for version 1, with this
 * option. */
bool cgroup_find_mount(const char *type, const char *option, char *out, size_t size);

/* Finds this process's group in the hierarchy of a controller, as a path below its mount: "" for
 * the root. The controller "" stands for version 2. In a container the path may be the host's. */
bool cgroup_find_path(const char *controller, char *out, size_t size);

#endif
