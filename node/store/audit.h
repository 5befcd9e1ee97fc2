/* audit: verifies a whole data folder or backup for a command, and reports to the user. It blocks
 * and changes nothing. The folder's node may be running. */
#ifndef NODE_STORE_AUDIT_H
#define NODE_STORE_AUDIT_H

#include "node/store/id_set.h"
#include "node/store/walk.h"

/* Called after each file; 0 < done <= total. */
typedef void audit_progress_fn(size_t done, size_t total);

/* Called for each sound file, and for a damaged file of records; again if the log has grown.
 * Errors: ERR_NOT_FOUND the file is gone by now; any other code ends the audit. */
typedef int audit_file_fn(void *arg, const struct walk_file *file,
                          const struct walk_content *content, struct err *err);

/* Set the first fields, which are borrowed, and leave the others zero. */
struct audit {
    const char *root;
    enum walk_kind last; /* later kinds are left out */
    audit_file_fn *on_file;
    void *arg;
    audit_progress_fn *progress;
    struct buf *report; /* gets a line for each fault */

    size_t files, faults;
    uint64_t bytes;
    struct id_set results; /* the evaluations that have a sound file; sorted */
    struct id_set blobs;   /* that are sound; sorted */
};

void audit_fini(struct audit *self);

/* Damaged files are counted in `faults`, and do not fail the call. Errors: any error of `on_file`;
 * ERR_BUSY the files keep changing. */
int audit_run(struct audit *self, struct err *err) ERR_CHECKED;

/* Reports a file that is damaged (ERR_CORRUPT), or that cannot be verified. */
void audit_fault(struct audit *self, const struct err *cause);

/* Errors: ERR_CORRUPT there were faults. */
int audit_verdict(const struct audit *self, struct err *err) ERR_CHECKED;

#endif
