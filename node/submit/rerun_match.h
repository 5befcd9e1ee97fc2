/* rerun_match: which projects of an upload are those of an earlier evaluation. Pure; linear time.
 *
 * Projects are paired by the platform's id, then by display name, then by project name; letter case
 * does not count. Two different ids of one platform are never paired. An upload with one project
 * has two more ways: a folder on the way to its code has the name of an earlier project, or the
 * earlier evaluation has one project too, and they do not both come from a platform. */
#ifndef NODE_SUBMIT_RERUN_MATCH_H
#define NODE_SUBMIT_RERUN_MATCH_H

#include "node/doc/doc.h"

#define RERUN_UNMATCHED SIZE_MAX

/* Writes for each project of `sent` the number of its project in `earlier`, or RERUN_UNMATCHED. No
 * number is written twice, and none of a control. `folder` is the root of the only project of
 * `sent` in its upload, or NULL.
 * Errors: ERR_UNPROCESSABLE unprocessable, if a project without an id fits several namesakes. */
int rerun_match(const struct doc_req *earlier, const struct doc_req *sent, const char *folder,
                size_t *earlier_of, struct err *err) ERR_CHECKED;

#endif
