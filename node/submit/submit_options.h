/* submit_options: the `options` field of a submission, read and checked. */
#ifndef NODE_SUBMIT_SUBMIT_OPTIONS_H
#define NODE_SUBMIT_SUBMIT_OPTIONS_H

#include "node/doc/doc.h"
#include "proto/base/json.h"
#include "runner/intake/intake.h"

#define SUBMIT_OPTIONS_MAX 65536 /* bytes of JSON */

enum submit_own { SUBMIT_OWN_UNSET, SUBMIT_OWN_SKIP, SUBMIT_OWN_COUNT, SUBMIT_OWN_KEEP };

struct submit_options {
    struct doc_options doc; /* borrows from `arena` */
    enum submit_own own_tests;
    uint32_t test_timeout_s; /* 0: unsaid, as are the next ones */
    uint32_t scale;
    bool trusts_tests;
    enum intake_layout layout;
    bool is_exact;       /* as in intake_spec; not stored */
    bool has_solution;   /* the form has that field */
    struct arena *arena; /* owned; or NULL */
};

/* Says whether `text` can tell who asked: at most 100 characters. Errors: ERR_UNPROCESSABLE. */
int submit_check_by(const char *text, struct err *err) ERR_CHECKED;

/* Reads the word of a form's field or an option. False for anything but a layout's name. */
bool submit_read_layout(const char *word, enum intake_layout *out);

/* Reads a JSON object: the options above, and the options of submit_run.h.
 * Empty text is no options. Errors: ERR_INVALID "bad-json", ERR_UNPROCESSABLE "bad-option" with
 * the option's name. */
int submit_options_read(struct submit_options *self, const char *text, size_t len,
                        struct err *err) ERR_CHECKED;

/* Says whether an option has this name. */
bool submit_option_exists(const char *name);

void submit_options_fini(struct submit_options *self);

#endif
