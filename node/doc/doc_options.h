/* doc_options: the table of the options that a request stores. Pure.
 *
 * Each field of `struct doc_options` has one row. The rows drive copying, encoding, decoding and
 * the protocol version here, and the check of a submission in node/submit/submit_run.h. An option
 * that is zero, false, NULL or empty is unset: it is not encoded and needs no version. */
#ifndef NODE_DOC_DOC_OPTIONS_H
#define NODE_DOC_DOC_OPTIONS_H

#include "node/doc/field.h"

/* How a submission writes the value. */
enum doc_option_form {
    DOC_FORM_PLAIN,     /* as the JSON value of its type */
    DOC_FORM_CHOICE,    /* one of `choices` */
    DOC_FORM_PATHS,     /* a list of paths, as people write them */
    DOC_FORM_VARIABLES, /* an object, stored as a list of NAME=VALUE */
    DOC_FORM_SERVICES,  /* a list of names, stored as a set */
    DOC_FORM_DATE,      /* as doc_read_date() reads it */
    DOC_FORM_RESERVED,  /* only as false or 0 */
    DOC_FORM_DERIVED,   /* not at all: another option sets it */
};

#define DOC_OPTION_CHOICES_MAX 4

struct doc_option {
    struct field field; /* the stored form; submissions use the same key */
    unsigned version;   /* the first protocol version that knows it */

    /* The rest applies only to submissions, so a stricter rule never refuses a stored document. */
    enum doc_option_form form;
    int32_t min, max;                            /* of a number */
    bool (*fits)(const char *text);              /* of a text or an item; NULL: any fits */
    const char *choices[DOC_OPTION_CHOICES_MAX]; /* by the stored number */
    const char *why; /* follows the name in a refusal; needed for texts, lists and choices */
};

/* In the order of the encoding. */
extern const struct doc_option doc_options_rows[];
extern const size_t doc_options_row_count;

/* The value of any option. Only the field for its type is non-zero. */
struct doc_option_value {
    int64_t number; /* also a flag */
    const char *text;
    struct doc_words list;
};

/* `self` borrows the texts of `value`, which is within the limit of `row`. */
void doc_options_set(struct doc_options *self, const struct doc_option *row,
                     struct doc_option_value value);

/* Replaces the texts and lists of `self` with copies in `arena`. Long texts are cut. */
void doc_options_copy(struct doc_options *self, struct arena *arena);

/* Write and read the key "options" of a request. Errors of reading: see take.h. */
void doc_options_put(const struct doc_options *self, struct json_out *json);
void doc_options_take(struct doc_options *self, struct take *in, const json_t *req);

/* Returns the name of an option that is set, and that `version` does not know; or NULL. */
const char *doc_options_find_newer(const struct doc_options *self, unsigned version);

/* Returns the first protocol version that knows all options that are set; at least 1. */
unsigned doc_options_version(const struct doc_options *self);

#endif
