/* survey: detects the format of an instructor's tests, such as a Gradescope autograder, while they
 * are being submitted.
 *
 * The tests are extracted into a folder, which runner/formats/_survey.py reads in a sandbox without
 * running any of it. If it finds a format, it also writes the tests as the projects get them, with
 * the answers concealed, and perhaps a model solution. */
#ifndef NODE_SUBMIT_SURVEY_H
#define NODE_SUBMIT_SURVEY_H

#include "node/request/backend.h"

struct survey;

struct survey_spec {
    const struct intake_project *tests;
    const char *question; /* JSON: the arguments of Tree in runner/formats/__init__.py */
    const char *folder;   /* is created for the output, NAME.tar; the caller removes it */
    unsigned slot;        /* a free slot of the job engine */
};

/* Called once, from the loop; the survey is gone afterwards. `report` is JSON, and NULL with `err`.
 * Both are borrowed. Errors: ERR_UNPROCESSABLE "tests-refused" if reading the tests exceeds the
 * memory limit; else ERR_INTERNAL. */
typedef void survey_done_fn(void *arg, const char *report, const struct err *err);

/* Copies `spec`, and borrows `config`. Returns NULL on error. Errors: ERR_IO, ERR_UNAVAILABLE. */
struct survey *survey_start(const struct backend_config *config, const struct survey_spec *spec,
                            survey_done_fn *done, void *arg, struct err *err);

/* Frees a survey without calling `done`. Allowed only at shutdown, after the job engine has
 * stopped. Accepts NULL. */
void survey_drop(struct survey *self_owned);

#endif
