/* audit: verifies every file of a data folder or backup, and reports the faults to the user. The
 * commands for verify, backup and restore are built on it, and get each file through a callback. It
 * blocks and changes nothing. The folder's node may be running. */
#ifndef NODE_STORE_AUDIT_H
#define NODE_STORE_AUDIT_H

#include "node/store/id_set.h"
#include "node/store/walk.h"

/* Called after each file; 0 < done <= total. */
typedef void audit_progress_fn(size_t done, size_t total);

/* Called for each sound file, and also for a damaged log or snapshot. It is called again for a log
 * that has grown. Errors: ERR_NOT_FOUND the file is gone by now; any other code ends the audit. */
typedef int audit_file_fn(void *arg, const struct walk_file *file,
                          const struct walk_content *content, struct err *err);

/* Set the fields up to `report`, which are borrowed, and zero the rest, which receive the
 * results. */
struct audit {
    const char *root;
    enum walk_kind last; /* the last kind of file to verify, in the order of the enum */
    audit_file_fn *on_file;
    void *arg;
    audit_progress_fn *progress;
    struct buf *report; /* gets a line for each fault */

    size_t files, faults;
    uint64_t bytes;
    struct id_set results; /* the ids of the evaluations that have a sound file; sorted */
    struct id_set blobs;   /* the short hashes of the sound blobs; sorted */
};

void audit_fini(struct audit *self);

/* Runs the audit. Damaged files are counted in `faults`, and do not fail the call. Errors: any
 * error of `on_file`; ERR_BUSY the files keep changing. */
int audit_run(struct audit *self, struct err *err) ERR_CHECKED;

/* Reports a file that is damaged (ERR_CORRUPT), or that cannot be verified. */
void audit_fault(struct audit *self, const struct err *cause);

/* Turns the count of faults into the command's result. Errors: ERR_CORRUPT there were faults. */
int audit_verdict(const struct audit *self, struct err *err) ERR_CHECKED;

#endif
