/* submit_options: parses and validates the JSON in the field `options` of a submission, before
 * anything is unpacked. It does no I/O. */
#ifndef NODE_SUBMIT_SUBMIT_OPTIONS_H
#define NODE_SUBMIT_SUBMIT_OPTIONS_H

#include "node/doc/doc.h"
#include "proto/base/json.h"
#include "runner/intake/intake.h"

#define SUBMIT_OPTIONS_MAX 65536 /* bytes of JSON */

/* The path for notes about the tests. They need one, since a rerun drops notes without a path. */
#define SUBMIT_TESTS_PATH "tests"

/* The marking of an evaluation that gets new tests. It stays unless they or the options change it.
 */
struct submit_earlier {
    bool is_set;
    bool is_class; /* `own_tests` and `scale` stay too; they are not set for an assignment */
    bool has_solution;
    enum setting_own_tests own_tests;
    bool is_timeout_chosen; /* the instructor set `test_timeout_ms` */
    bool may_be_of_format;  /* otherwise, a format may have set it */
    uint32_t test_timeout_ms, scale;
    size_t student_count;
};

struct submit_options {
    struct submit_earlier earlier;
    struct doc_options doc;         /* the options for running tests; borrows from `arena` */
    struct setting_value own_tests; /* without its text */
    uint32_t test_timeout_s;        /* this field and the next three are 0 if not given */
    uint32_t scale;
    bool trusts_tests;
    enum intake_layout layout;
    bool is_exact;       /* the option `exact`, for unpacking (intake_spec); not stored */
    bool has_solution;   /* the form has the field "solution" */
    struct arena *arena; /* owned; or NULL */
};

/* Checks that the field "by", the sender's name, has at most 100 characters. Errors:
 * ERR_UNPROCESSABLE. */
int submit_check_by(const char *text, struct err *err) ERR_CHECKED;

/* Parses the name of an archive's layout: auto, one, class or whole. Returns false for other text
 * and for NULL. */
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
