/* outline: finds out before an upload how a node would divide some folders into projects. The
 * node's own code judges a small zip with their upper levels, ignored files included. That zip
 * never leaves this machine, and its size does not depend on the size of the folders. */
#ifndef CLI_OUTLINE_H
#define CLI_OUTLINE_H

#include "proto/base/err.h"
#include "proto/base/json.h"

/* Returns the array "projects" of runner/intake/manifest.h, owned; it is empty for a single project
 * with a faulty file. Returns NULL on errors: ERR_IO, and those of unpack_find(). */
json_t *outline_projects(char *const *folders, size_t count, struct err *err) ERR_CHECKED;

#endif
