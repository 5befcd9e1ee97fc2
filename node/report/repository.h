/* repository: describes the repositories that an evaluation has tested. Does no I/O. */
#ifndef NODE_REPORT_REPOSITORY_H
#define NODE_REPORT_REPOSITORY_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

/* Writes "git" for project `p`, with the version that was requested; nothing for an upload. */
void repository_put(struct json_out *out, const struct doc *doc, uint32_t p);

/* Writes "git" from a project's `source` alone; nothing if that is NULL. */
void repository_put_source(struct json_out *out, const char *source);

/* Writes "options" in the form of a submission, if they and the URLs suffice to repeat the request.
 * `req` may be NULL. */
void repository_put_options(struct json_out *out, const struct doc_req *req);

#endif
