/* rerun_request: what is to run again of an evaluation, and what becomes of the rest. Pure.
 *
 *     {"only": "failed", "projects": ["group-003"], "by": "course desk"}
 *
 *     {"changes": {"removed": ["old.py"]}, "options": {"pytest_args": ["-k ring"]}}
 *
 * All of it is optional: without `only` and `projects` everything runs again, or, where projects
 * were sent anew, these alone. */
#ifndef NODE_SUBMIT_RERUN_REQUEST_H
#define NODE_SUBMIT_RERUN_REQUEST_H

#include "node/doc/doc.h"
#include "node/submit/rerun_kept.h"

struct submit_options;

struct rerun_request {
    bool is_failed; /* only modules that did not pass */
    char **projects;
    size_t project_count; /* 0: all */
    char *by;             /* or NULL */
    bool has_changes;     /* the files that are sent are those that changed of the only project */
    char **removed;       /* paths of it that are gone */
    size_t removed_count;
    char *options; /* JSON of submit_options.h, in the place of the earlier ones; or NULL */
    const struct submit_options *asked; /* these options as read; the caller lends it, or NULL */
    /* Not of the JSON: the root of the only project that was sent, in its upload. Borrowed; or
     * NULL. */
    const char *folder;
    struct rerun_logs logs; /* not of the JSON either: those of the earlier evaluation */
};

/* Reads a JSON object; empty text is one without members. rerun_request_fini() in any case.
 * Errors: ERR_INVALID bad-json, ERR_UNPROCESSABLE unprocessable. */
int rerun_request_read(struct rerun_request *self, const char *text, size_t len,
                       struct err *err) ERR_CHECKED;
void rerun_request_fini(struct rerun_request *self);

/* The options of a new evaluation may have "changes": {"of": ID, "removed": […]}. Moves that key
 * out of the JSON text, into `self` and `of`. Errors: ERR_UNPROCESSABLE unprocessable. */
int rerun_request_take_changes(struct rerun_request *self, struct buf *options,
                               uint64_t *earlier_id, struct err *err) ERR_CHECKED;

/* Builds in `out` (delta_fini) the submission that runs `earlier` again: its request, with the
 * projects of `sent` in the place of their students' (rerun_match.h), or beside them; and the plans
 * and results that are kept, which say `cached`: none where the request has options of its own,
 * which are those of `sent`. Of `sent` count the projects, what was left out of them, created_ms,
 * body, key, by and user. A result blamed on the cluster is never kept. The caller gives the
 * delta its id. Errors: ERR_NOT_FOUND project-not-found, ERR_UNPROCESSABLE
 * archive-too-many-projects, env-missing and those of rerun_match(). */
int rerun_delta(const struct doc *earlier, const struct rerun_request *request,
                const struct doc_req *sent, struct delta *out, struct err *err) ERR_CHECKED;

#endif
