/* form: parses the fields of an upload's form into a `struct submit_input`. The receiver
 * (receiver.h) calls begin, data and end for each field, and then finish. It does no I/O: archives
 * are only hashed here, and the caller stores their bytes. */
#ifndef NODE_SUBMIT_FORM_H
#define NODE_SUBMIT_FORM_H

#include "node/submit/input.h"

#define FORM_JSON_FIELD "projects" /* also stands for a body that is all JSON */

/* The text fields. Their numbers continue those of enum submit_archive. */
enum form_field {
    FORM_NAME = SUBMIT_ARCHIVES,
    FORM_BY,
    FORM_OPTIONS,
    FORM_ENV,
    FORM_LAYOUT,
    FORM_JSON, /* a list of repositories, or a rerun's request */
    FORM_UNKNOWN,
};

struct submit_form {
    struct submit_input *input; /* borrowed */
    unsigned field;             /* the current field: an enum submit_archive or form_field */

    /* private */
    unsigned seen; /* a bit for each field */
    struct buf texts[FORM_UNKNOWN];
    struct hash_state hashing;
};

/* Borrows `input`, whose `kind` and `rerun_of` must be set. A list of repositories starts as
 * SUBMIT_ARCHIVE, and submit_form_finish() corrects the kind. */
void submit_form_init(struct submit_form *out, struct submit_input *input);

/* Wipes the secrets, and frees. A zeroed form is fine. */
void submit_form_fini(struct submit_form *self);

/* Begins a field. `filename` may be NULL. Only the fields of archives may be repeated (receiver.h).
 * Errors: ERR_INVALID field-twice. */
int submit_form_begin(struct submit_form *self, const char *name, const char *filename,
                      struct err *err) ERR_CHECKED;

/* Adds bytes to the current field. Errors: ERR_TOO_LARGE field-too-large. */
int submit_form_data(struct submit_form *self, const void *bytes, size_t len,
                     struct err *err) ERR_CHECKED;

void submit_form_end(struct submit_form *self);

/* Adds the path of a plain file to the digest. The name of an archive is no part of it. */
void submit_form_name_file(struct submit_form *self, const char *path);

/* After the last field: checks the combination of fields, and completes the input. Errors:
 * ERR_INVALID, ERR_UNPROCESSABLE, ERR_TOO_LARGE. */
int submit_form_finish(struct submit_form *self, struct err *err) ERR_CHECKED;

#endif
