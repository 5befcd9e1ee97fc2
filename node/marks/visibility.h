/* visibility: decides how much students may see of a test. All views, feedback and exports use it.
 * Pure.
 *
 * Rules that hide tests (the rows of `grading->hidden`) come from testmesh.ini, or from a test
 * format: the conventions of another autograder. A test can also report a visibility as it runs. A
 * rule of testmesh.ini that names the test decides; otherwise the strictest of the others does. A
 * test whose id names no function of its module gets the strictest rule of that module. */
#ifndef NODE_MARKS_VISIBILITY_H
#define NODE_MARKS_VISIBILITY_H

#include "node/score/summary.h"
#include "proto/base/json.h"

#define VISIBILITY_HIDDEN_TEST "hidden test" /* replaces a name that students may not know */

enum audience {
    AUDIENCE_STAFF,
    AUDIENCE_STUDENT,   /* the student's view */
    AUDIENCE_PUBLISHED, /* students who read what the instructor has exported for them */
    AUDIENCE_EARLY,     /* as AUDIENCE_STUDENT, without any result or mark of hidden tests */
};

/* Returns the visibility of a test for `audience`, which is never VISIBILITY_PUBLISHED. `grading`
 * may be NULL. `test` is a whole node id or NULL for the module itself, and `reported` is from its
 * record. A test that matches no function is as hidden as the most hidden test of its module. */
enum visibility visibility_of(const struct doc_grading *grading, enum audience audience,
                              const char *module, const char *test, enum visibility reported);

/* Returns the `test` of a stored record for visibility_of(), borrowed. */
const char *visibility_id_of(const json_t *record, const char *module);

/* Returns a test's visibility for students, or VISIBILITY_PUBLISHED if publishing reveals it. */
enum visibility visibility_over_time(const struct doc_grading *grading, const char *module,
                                     const char *test, enum visibility reported);

/* Whether a module may have hidden tests, so that its message and output may quote one. */
bool visibility_hides_in(const struct doc_grading *grading, enum audience audience,
                         const struct summary_module *module);

/* Whether the texts of a module must be replaced (second_run.h), because it ran with hidden tests.
 * A hidden module keeps them once publishing has revealed all tests. */
bool visibility_replaces_texts(const struct doc_grading *grading, enum audience audience,
                               const struct summary_module *module);

/* Whether any test of the evaluation may be hidden. */
bool visibility_hides_any(const struct summary *summary, enum audience audience);

/* Whether `text`, which may be NULL, has the name of a hidden function or file. */
bool visibility_names_hidden(const struct doc_grading *grading, enum audience audience,
                             const char *text);

/* A project's message, or a replacement if it names a hidden test. Borrowed; NULL for none. */
const char *visibility_message(const struct doc_grading *grading, enum audience audience,
                               const struct summary_project *project);

/* A test's id without the folder that a format gives to the hidden part of a module. Borrowed. */
const char *visibility_plain_id(const char *test);

/* Returns the fields of a stored test that `visibility`, a result of visibility_of(), allows.
 * Owned. */
json_t *visibility_record(const json_t *record, enum visibility visibility);

#endif
