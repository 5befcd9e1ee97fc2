/* document: an evaluation as JSON, and the pieces that other responses share with it. Pure. */
#ifndef NODE_REPORT_DOCUMENT_H
#define NODE_REPORT_DOCUMENT_H

#include "node/host/host.h"
#include "node/report/changes.h"
#include "node/report/view.h"

/* Appends the document, without a newline. `only` selects projects and modules; NULL: all. */
void document_put(struct buf *text, const struct view *view, const struct host_live *live,
                  uint64_t stale_ms, const struct changes *only);

/* The same with only `project`, which is one of the view's or NULL for none. */
void document_put_project(struct buf *text, const struct view *view, const struct host_live *live,
                          uint64_t stale_ms, const struct summary_project *project);

/* Fills `picture` (changes_fingerprint_fini) with hashes of the document's parts. */
void document_fingerprint(struct changes_fingerprint *fingerprint, const struct view *view,
                          const struct host_live *live);

/* Text for an ETag; owned. It changes with all progress, but not with the clocks of running
 * modules. `review` may be NULL. */
char *document_tag(const struct doc *doc, const struct doc *review, const struct host_live *live,
                   struct gaps gaps, enum audience audience);

void document_put_mark(struct json_out *out, const char *key, bool is_known, uint32_t nota_e5);
void document_put_time(struct json_out *out, const char *key, uint64_t wall_ms);

/* Whether an evaluation with this status shows the mean of its marks. */
bool document_has_mean(enum summary_status status);

/* "display_name", and the known ones of "platform", "platform_id", "group" and "late". */
void document_put_student(struct json_out *out, const char *project,
                          const struct student_facts *student);

/* False for a remark of the intake that does not apply to these tests. `grading` may be NULL. */
bool document_shows_remark(const struct doc_grading *grading, const char *why);

/* "warnings" and "withheld". */
void document_put_warnings(struct json_out *out, const struct view *view);

/* "warnings", for a response that is not about one evaluation. */
void document_put_gaps(struct json_out *out, struct gaps gaps);

/* "by", "owner", "by_staff" and "rerun_of". */
void document_put_origin(struct json_out *out, const char *by, const struct doc_user *user,
                         uint64_t rerun_of);

#endif
