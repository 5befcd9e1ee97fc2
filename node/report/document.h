/* document: writes the JSON of GET /evaluation/<id> and of its event stream, and the fields that
 * other responses share with it. It does no I/O. */
#ifndef NODE_REPORT_DOCUMENT_H
#define NODE_REPORT_DOCUMENT_H

#include "node/host/host.h"
#include "node/report/changes.h"
#include "node/report/view.h"
#include "proto/base/message.h"

/* Appends the JSON, without a newline. `live` is the progress of running work, and `stale_ms` is
 * how long the evaluation's leader has been silent. `only` selects projects and modules; NULL
 * selects all. */
void document_put(struct buf *text, const struct view *view, const struct host_live *live,
                  uint64_t stale_ms, const struct changes *only);

/* Like document_put(), but includes only `project` of the view, or no project if it is NULL. */
void document_put_project(struct buf *text, const struct view *view, const struct host_live *live,
                          uint64_t stale_ms, const struct summary_project *project);

/* Hashes the document's parts for changes_find(). Free with changes_fingerprint_fini(). */
void document_fingerprint(struct changes_fingerprint *fingerprint, const struct view *view,
                          const struct host_live *live);

/* Returns owned text from which to make an ETag. It changes with all progress, but not with the
 * elapsed time of running modules. `review` may be NULL. */
char *document_tag(const struct doc *doc, const struct doc *review, const struct host_live *live,
                   struct gaps gaps, enum audience audience);

void document_put_mark(struct json_out *out, const char *key, bool is_known, uint32_t nota_e5);
void document_put_time(struct json_out *out, const char *key, uint64_t wall_ms);

/* Writes "links": the paths of an evaluation, of its tests and of its page. */
void document_put_links(struct json_out *out, uint64_t id);

/* Whether an evaluation with this status shows the mean of its marks. */
bool document_has_mean(enum summary_status status);

/* Writes "display_name" and, where known, "platform", "platform_id", "group" and "late". */
void document_put_student(struct json_out *out, const char *project,
                          const struct student_facts *student);

/* Returns false if the remark `why`, made while unpacking, does not apply to the format of the
 * instructor's tests. `grading` may be NULL. */
bool document_shows_remark(const struct doc_grading *grading, enum message message);

/* Writes a remark or an ignored file as an element of an open array. */
void document_put_row(struct json_out *out, const struct doc_ignored *row);

/* Writes "warnings" (reasons to doubt the marks) and "withheld" (why no marks are given). */
void document_put_warnings(struct json_out *out, const struct view *view);

/* Writes "warnings" about data that this node lacks, for a response that is not about one
 * evaluation. */
void document_put_gaps(struct json_out *out, struct gaps gaps);

/* Writes the fields that say where an evaluation came from: "by", "owner", "by_staff" and
 * "rerun_of". */
void document_put_origin(struct json_out *out, const char *by, const struct doc_user *user,
                         uint64_t rerun_of);

#endif
