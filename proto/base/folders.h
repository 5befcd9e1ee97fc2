/* folders: the names of folders that are skipped, one list for each purpose. Pure.
 * A name is `len` bytes without a slash and is matched whole, with its letter case.
 * Python has its lists in runner/describe/describe_skip.py and python/testmesh/plugin/tree.py;
 * tests/it/test_skip.py compares them with these. */
#ifndef PROTO_BASE_FOLDERS_H
#define PROTO_BASE_FOLDERS_H

#include <stdbool.h>
#include <stddef.h>

/* Whether a client leaves the folder out when it zips a project. */
bool folders_not_uploaded(const char *name, size_t len);

/* Returns the reason (static, for users) why a node drops the folder from an archive or a
 * repository, or NULL if it keeps it. A node drops no folder that a client would upload. */
const char *folders_why_dropped(const char *name, size_t len);

/* Whether the files of given tests in the folder are never test modules. */
bool folders_not_collected(const char *name, size_t len);

#endif
