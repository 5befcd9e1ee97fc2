/* rerun_request: the body of POST /evaluation/<id>/rerun, which selects the work to repeat. The
 * other results are reused. It does no I/O. Two examples:
 *
 *     {"only": "failed", "projects": ["group-003"], "by": "course desk"}
 *     {"changes": {"removed": ["old.py"]}, "options": {"pytest_args": ["-k ring"]}}
 *
 * All fields are optional. Without "only" and "projects", the uploaded projects run again, or all
 * projects if there is no upload. */
#ifndef NODE_SUBMIT_RERUN_REQUEST_H
#define NODE_SUBMIT_RERUN_REQUEST_H

#include "node/doc/doc.h"
#include "node/submit/rerun_kept.h"

struct submit_options;

struct rerun_request {
    bool is_failed;               /* repeat only the modules that did not pass */
    bool trusts_tests;            /* as the option, but the other options stay */
    bool is_forced;               /* set by the caller, as in struct submit_input */
    bool has_tests, has_solution; /* the form has these archives */
    char **projects;
    size_t project_count; /* 0 if the request names no projects */
    char *by;             /* the name that the sender gives for themselves, or NULL */
    bool has_changes;     /* the upload has only the changed files of the single project */
    char **removed;       /* the paths to delete from that project */
    size_t removed_count;
    char *options;                      /* JSON that replaces the earlier options, or NULL */
    const struct submit_options *asked; /* the parsed `options`; borrowed, or NULL */
    /* Set by the caller if the upload has a single project: its path in the upload. Borrowed, or
     * NULL. */
    const char *folder;
    struct rerun_logs logs; /* filled by the caller: the earlier evaluation's setup logs */
};

/* Parses a JSON object; empty text counts as {}. Call rerun_request_fini() even after an error.
 * Errors: ERR_INVALID bad-json, ERR_UNPROCESSABLE unprocessable. */
int rerun_request_read(struct rerun_request *self, const char *text, size_t len,
                       struct err *err) ERR_CHECKED;
void rerun_request_fini(struct rerun_request *self);

/* The options of a new evaluation may have "changes": {"of": ID, "removed": […]}. Moves that key
 * out of the JSON text, into `self` and `earlier_id`. Errors: ERR_UNPROCESSABLE unprocessable. */
int rerun_request_take_changes(struct rerun_request *self, struct buf *options,
                               uint64_t *earlier_id, struct err *err) ERR_CHECKED;

/* Builds the initial document of a rerun of `earlier`. The caller sets the id of `out`, and frees
 * it with delta_fini().
 *
 * `sent` describes the new upload. It supplies the sender, the time, the Idempotency-Key and any
 * new options, and its projects replace or join the earlier ones (rerun_match.h). Reused results
 * are marked `cached`. No result is reused if the request has new options, and a fault of the mesh
 * never is.
 *
 * Errors: ERR_NOT_FOUND project-not-found; ERR_UNPROCESSABLE archive-too-many-projects,
 * env-missing; ERR_CONFLICT slip; and the errors of rerun_match(). */
int rerun_delta(const struct doc *earlier, const struct rerun_request *request,
                const struct doc_req *sent, struct delta *out, struct err *err) ERR_CHECKED;

#endif
