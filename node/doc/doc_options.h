/* doc_options: the table of the options that a client can submit with a request.
 *
 * Each member of `struct doc_options` has one row. Like any field of a document, the row drives
 * copying, encoding and decoding. It also gives the rules by which node/submit validates the
 * option. An option that is zero, false, NULL or empty is unset, and is not encoded. */
#ifndef NODE_DOC_DOC_OPTIONS_H
#define NODE_DOC_DOC_OPTIONS_H

#include "node/doc/field.h"

/* How a submission writes the value. */
enum doc_option_form {
    DOC_FORM_PLAIN,     /* as the JSON value of its type */
    DOC_FORM_CHOICE,    /* one of `choices` */
    DOC_FORM_PATHS,     /* a list of paths, as people write them */
    DOC_FORM_VARIABLES, /* an object, stored as a list of NAME=VALUE */
    DOC_FORM_SERVICES,  /* a list of names of services, stored as a bit set */
    DOC_FORM_DATE,      /* a date with the year first, or "none" */
    DOC_FORM_RESERVED,  /* only false or 0 is accepted */
    DOC_FORM_DERIVED,   /* it cannot be submitted: another option sets it */
};

#define DOC_OPTION_CHOICES_MAX 4

struct doc_option {
    struct field field; /* the stored form; submissions use the same key */

    /* The rest applies only to submissions, so a stricter rule never refuses a stored document. */
    enum doc_option_form form;
    int32_t min, max;                            /* the range of a number */
    bool (*fits)(const char *text);              /* validates a text or list item; may be NULL */
    const char *choices[DOC_OPTION_CHOICES_MAX]; /* the words, indexed by the stored number */
    /* The error message for a wrong value, which follows the option's name. Texts, lists and
     * choices need one. */
    const char *why;
};

/* All options, in the order in which they are encoded. */
extern const struct doc_option doc_options_rows[];
extern const size_t doc_options_row_count;

/* The value of any option. Only the field for its type is non-zero. */
struct doc_option_value {
    int64_t number; /* a boolean is 0 or 1 */
    const char *text;
    struct doc_words list;
};

/* Sets the option of `row`. `value` must be within the row's limit; `self` borrows its texts. */
void doc_options_set(struct doc_options *self, const struct doc_option *row,
                     struct doc_option_value value);

/* Returns the static word of an option of DOC_FORM_CHOICE. */
const char *doc_options_choice(const struct doc_options *self, const struct doc_option *row);

/* Replaces the texts and lists of `self` with copies in `arena`. Long texts are cut. */
void doc_options_copy(struct doc_options *self, struct arena *arena);

/* These write and read the key "options" of a request. An invalid value sets `in->err`. */
void doc_options_put(const struct doc_options *self, struct json_out *json);
void doc_options_take(struct doc_options *self, struct take *in, const json_t *req);

/* Says whether any option is set. */
bool doc_options_has_any(const struct doc_options *self);

/* Whether the client may stop the run for its failures: pytest has got --maxfail. */
bool doc_options_may_stop(const struct doc_options *self);

/* The option "together" numbers modules; those with the same number (a bond) run in one process, in
 * the order of pytest. In mirror mode it may list a file several times. Entry i of the file then
 * stands for its slice i, and the last entry for all remaining slices. The caller's list of tests
 * says which tests these are. */
#define DOC_BONDS 1000

/* Returns how many entries of "together" apply to the file at `path`. */
size_t doc_options_count_bonds(const struct doc_options *self, const char *path);

/* Returns the bond of the file's part that begins at `slice`: less than DOC_BONDS, or 0 for none.
 */
uint32_t doc_options_find_bond(const struct doc_options *self, const char *path, size_t slice);

#endif
