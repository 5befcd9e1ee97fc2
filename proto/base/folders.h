/* folders: the names of folders, such as .git, that clients and nodes skip when they upload, unpack
 * or search a project. A name is `len` bytes without a slash, and must match exactly.
 *
 * The Python code has its lists in runner/describe/describe_skip.py and
 * python/testmesh/plugin/tree.py; a test compares them with these. */
#ifndef PROTO_BASE_FOLDERS_H
#define PROTO_BASE_FOLDERS_H

#include <stddef.h>

/* In the bundle of a link to a folder: the place for the rest of its repository. */
#define FOLDERS_RESERVED   ".testmesh"
#define FOLDERS_REPOSITORY FOLDERS_RESERVED "/repository"

/* Whether a client leaves the folder out when it zips a project. */
bool folders_not_uploaded(const char *name, size_t len);

/* Returns the reason (static, for users) why a node drops the folder from an archive or a
 * repository, or NULL if it keeps it. A node drops no folder that a client would upload. */
const char *folders_why_dropped(const char *name, size_t len);

/* Whether the folder is skipped when an instructor's upload is searched for test modules. */
bool folders_not_collected(const char *name, size_t len);

/* Whether an instructor's file belongs at the top of a project even if the tests go into a folder:
 * testmesh.ini, and the lists of packages. A path with a folder does not. */
bool folders_is_read_at_top(const char *path);

#endif
