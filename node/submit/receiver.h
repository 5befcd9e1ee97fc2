/* receiver: takes the fields of a submission's form, and writes its archives into the staging
 * folder of the job.
 *
 * A field for an archive may bring plain files instead: one Python file or notebook, or any files
 * if the field is repeated. Their file names are their paths. They become one tar, which the intake
 * checks like any upload. */
#ifndef NODE_SUBMIT_RECEIVER_H
#define NODE_SUBMIT_RECEIVER_H

#include "node/submit/form.h"
#include "node/submit/submit_job.h"

#define RECEIVER_PARTS_MAX 2048 /* for `parts_max` of the http_form */

struct receiver {
    struct submit_form form;
    struct submit_job *job; /* borrowed */
    uint64_t bytes;         /* the total size of the archives and files so far */
    bool takes_document;    /* a single PDF, office or image file is a plain file, too */

    /* private */
    int fd; /* of the archive that is being written; or -1 */
    struct receiver_field {
        unsigned parts, archives; /* the parts so far, and how many are named like an archive */
        char *path;               /* the file name of the latest part, or NULL */
        uint64_t bytes;           /* the size of the latest part so far */
        bool is_tar;      /* the parts are being collected in a tar, not stored as they came */
        uint64_t head_at; /* in the tar: where the latest part begins */
    } fields[SUBMIT_ARCHIVES];
};

/* Borrows `job`, in whose input `kind` and `rerun_of` must be set. */
void receiver_init(struct receiver *out, struct submit_job *job);
void receiver_fini(struct receiver *self); /* a zeroed one is fine, and so is a second call */

/* Call begin, data and end for each part of the form, and finish after the last part. Errors: those
 * of form.h; ERR_UNAVAILABLE disk or disk-full; ERR_INVALID field-twice for several archives;
 * ERR_TOO_LARGE field-too-large. */
int receiver_begin(struct receiver *self, const char *name, const char *filename,
                   struct err *err) ERR_CHECKED;
int receiver_data(struct receiver *self, const void *bytes, size_t len,
                  struct err *err) ERR_CHECKED;
int receiver_end(struct receiver *self, struct err *err) ERR_CHECKED;
int receiver_finish(struct receiver *self, struct err *err) ERR_CHECKED;

#endif
