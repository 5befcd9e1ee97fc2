/* vault: says whether an instructor's stored tests come with a vault, the folder of data that each
 * job reads and deletes before any code of the project runs (runner/formats/_survey.py). Pure.
 *
 * Tests in another grader's format have one. So do plain pytest tests whose hidden functions are
 * concealed. These have no format, and only the rules that the survey has added reveal them. */
#ifndef NODE_SCORE_VAULT_H
#define NODE_SCORE_VAULT_H

#include "node/doc/doc_grading.h"

#include <string.h>

#define VAULT_FOLDER ".testmesh-formats" /* beside the instructor's files */

/* Among `doc_grading.formats` if the tests have a format, and are concealed as well. */
#define VAULT_CONCEALED_TITLE "Python tests with hidden functions"

/* Whether the setting `conceal` has changed how the tests run. `grading` may be NULL. */
static inline bool vault_conceals(const struct doc_grading *grading)
{
    for (size_t i = 0; grading && i < grading->format_count; i++)
        if (strcmp(grading->formats[i], VAULT_CONCEALED_TITLE) == 0)
            return true;
    for (size_t i = 0; grading && grading->format_count == 0 && i < grading->hidden_count; i++)
        if (grading->hidden[i].is_of_format)
            return true;
    return false;
}

/* Only with a vault can a module have a hidden part (DOC_HIDDEN_PREFIX). `grading` may be NULL. */
static inline bool vault_exists(const struct doc_grading *grading)
{
    return doc_has_format(grading) || vault_conceals(grading);
}

#endif
