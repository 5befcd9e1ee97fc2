/* rerun_match: finds the earlier project that each uploaded project of a rerun replaces. It does no
 * I/O, and takes linear time.
 *
 * Projects are paired by the learning platform's id, then by display name, then by project name,
 * ignoring letter case. Two different ids of one platform are never paired. An upload with a single
 * project also matches if a folder in its path has the name of an earlier project, or if the
 * earlier evaluation has a single project too and they do not both come from a platform. */
#ifndef NODE_SUBMIT_RERUN_MATCH_H
#define NODE_SUBMIT_RERUN_MATCH_H

#include "node/doc/doc.h"

#define RERUN_UNMATCHED SIZE_MAX

/* Sets `earlier_of[i]` to the index in `earlier` of project i of `sent`, or to RERUN_UNMATCHED.
 * Each earlier project is matched at most once, and control projects never. If `sent` has one
 * project, `folder` is its path in the upload, or NULL. Errors: ERR_UNPROCESSABLE if a project
 * without an id matches several students of the same name; with a NULL `err` it stays unmatched. */
int rerun_match(const struct doc_req *earlier, const struct doc_req *sent, const char *folder,
                size_t *earlier_of, struct err *err);

/* Returns the end of `folder`, which may be NULL, after the part that names the project. Returns
 * NULL if nothing follows, or if a platform has named the student. */
const char *rerun_find_inner(const char *folder, const struct doc_project *project);

/* Says whether two paths name the same folder, or one inside the other. Letter case and versions of
 * a name do not count. */
bool rerun_is_same_folder(const char *a, const char *b);

#endif
