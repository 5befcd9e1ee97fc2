/* view: an evaluation's results, reduced to what one viewer may see. Documents, events, logs and
 * lists of tests are all made from a view, which removes hidden tests by the rules of
 * node/marks/visibility.h. It does no I/O.
 *
 * The student's view lacks most warnings, all remarks, and the control runs (the tests on an empty
 * project and on the solution). If the instructor hides tests, it also lacks whatever could quote
 * them: the messages, output and returned files of their modules, errors outside of the tests, the
 * log of the preparation, and notes that name them.
 *
 * AUDIENCE_EARLY, the strictest view, also lacks the hidden tests themselves, all results of
 * modules that may have any, and the mark with the costs of failures: the sum of all points can
 * depend on hidden results.
 *
 * Students get no text from a run that included hidden tests. Its visible modules therefore have a
 * second run without them. Until the marks are published, the second run replaces the first;
 * afterwards reader.h joins the outcomes of the first with the texts of the second. */
#ifndef NODE_REPORT_VIEW_H
#define NODE_REPORT_VIEW_H

#include "node/marks/explain.h"
#include "node/marks/gaps.h"
#include "node/marks/review.h"
#include "node/marks/scores.h"
#include "node/marks/visibility.h"

struct view {
    const struct doc *doc;  /* borrowed */
    struct summary summary; /* what the viewer sees */
    struct gaps gaps;
    bool is_student;

    /* private */
    enum audience audience;
    enum audience recipient; /* `audience`, or the readers of an export */
    struct summary full;     /* unfiltered; has the projects and modules in the same order */
    struct arena *arena;     /* for the parts that differ from the document's; or NULL */
    struct review review;
    struct scores scores;
    bool has_scores;
};

/* Computes the view of `doc` for `audience`. Borrows `doc`, `review` (adjusted marks) and `live`
 * (running modules); the last two may be NULL. `gaps` comes from apps_gaps_of(). `out` must not
 * move afterwards. */
void view_init(struct view *out, const struct doc *doc, const struct doc *review,
               const struct summary_live *live, struct gaps gaps, enum audience audience);

/* Computes the staff's view for an export to `recipient`, choosing the runs that the recipient may
 * see. Hidden tests are still included, and the export must remove them. */
void view_init_export(struct view *out, const struct doc *doc, const struct doc *review,
                      struct gaps gaps, enum audience recipient);
void view_fini(struct view *self); /* a zeroed view is fine */
#define owned_view __attribute__((cleanup(view_fini))) struct view

/* Returns the points of all tests, borrowed and computed at the first call. They include the names
 * of hidden tests, so the view must not be a student's. */
const struct scores *view_scores(struct view *self);

/* The functions below take a module of `self->summary`. */

/* The run whose output the viewer may read: the module, its second run, or NULL. Borrowed. */
const struct summary_module *view_output(const struct view *self,
                                         const struct summary_module *module);

/* Whether the module's stored records must pass through second_run_join() before any other use. */
bool view_replaces_texts(const struct view *self, const struct summary_module *module);

/* The module's path for a list of tests; "" if the viewer may not know it. */
const char *view_module_name(const struct view *self, const struct summary_module *module);

/* The blob with the module's tests; NULL if it has none. */
const struct hash *view_tests_blob(const struct summary_module *module);

struct view_test {
    json_t *record;        /* owned: as in GET /evaluation/ID/tests, without project and module;
                              NULL if the viewer may not know of the test */
    bool is_nameless;      /* its name is VISIBILITY_HIDDEN_TEST */
    bool counts_as_failed; /* was skipped, and loses its points for that */
    bool has_score;        /* `score` is to be shown: the tests have another grader's format */
    struct score score;
    int64_t cost_e5;    /* the test's cost to the mark, in 1/100,000; negative for extra credit */
    bool is_hidden;     /* tells staff that students see less of the test; false for students */
    bool lacks_details; /* the viewer may not see its message and output */
};

/* Turns a stored record into what the viewer sees. Takes `record_owned`; NULL stands for the module
 * itself, which ended badly without naming a test. */
struct view_test view_test(struct view *self, const struct summary_module *module,
                           json_t *record_owned);

/* Finds the last line of the project's own code that a failed test names. Borrows from `test`. */
bool view_place(const struct view *self, const struct summary_module *module,
                const struct view_test *test, struct explain_place *out);

#endif
