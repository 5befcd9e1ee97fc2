/* view: an evaluation as a viewer may see it. Pure. Documents, events, logs and lists of tests are
 * all made from a view, which removes hidden tests by the rules of node/marks/sight.h.
 *
 * The student's view has no warnings, remarks or control runs. If the instructor hides tests, it
 * also lacks whatever could quote them: the messages, output and returned files of their modules,
 * errors outside of the tests, the log of the preparation, and notes that name them.
 *
 * AUDIENCE_EARLY also lacks the hidden tests themselves, all results of modules that may have any,
 * and the mark with the costs of failures: the sum of all points can depend on hidden results.
 *
 * Students get no text of a complete run with hidden tests. Until the marks are published, the
 * second run of a visible module takes its place; afterwards reader.h joins the two. */
#ifndef NODE_REPORT_VIEW_H
#define NODE_REPORT_VIEW_H

#include "node/marks/explain.h"
#include "node/marks/gaps.h"
#include "node/marks/review.h"
#include "node/marks/scores.h"
#include "node/marks/sight.h"

struct view {
    const struct doc *doc;  /* borrowed */
    struct summary summary; /* what the viewer sees */
    struct gaps gaps;
    bool is_student;

    /* private */
    enum audience audience;
    enum audience recipient; /* `audience`, or the readers of an export */
    struct summary full;     /* has the same projects and modules, in the same order */
    struct arena *arena;     /* for the parts that differ from the document's; or NULL */
    struct review review;
    struct scores scores;
    bool has_scores;
};

/* Borrows `doc`, its `review` and `live`; the last two may be NULL. `out` must not move afterwards.
 */
void view_init(struct view *out, const struct doc *doc, const struct doc *review,
               const struct summary_live *live, struct gaps gaps, enum audience audience);

/* The staff's view, with the runs that `recipient` may see. The export hides tests itself. */
void view_init_export(struct view *out, const struct doc *doc, const struct doc *review,
                      struct gaps gaps, enum audience recipient);
void view_fini(struct view *self); /* a zeroed view is fine */
#define owned_view __attribute__((cleanup(view_fini))) struct view

/* The points of the tests, computed at the first call. Borrowed. They have the real names, so the
 * view must not be a student's. */
const struct scores *view_scores(struct view *self);

/* The functions below take a module of `self->summary`. */

/* The run whose output the viewer may read: the module, its second run, or NULL. Borrowed. */
const struct summary_module *view_output(const struct view *self,
                                         const struct summary_module *module);

/* Whether the module's stored records must pass through second_join() before any other use. */
bool view_replaces_texts(const struct view *self, const struct summary_module *module);

/* The module's path for a list of tests; "" if the viewer may not know it. */
const char *view_module_name(const struct view *self, const struct summary_module *module);

/* The blob with the module's tests; NULL if it has none. */
const struct hash *view_tests_blob(const struct summary_module *module);

struct view_test {
    json_t *record;        /* owned: as in GET /evaluation/ID/tests, without project and module;
                              NULL if the viewer may not know of the test */
    bool is_nameless;      /* its name is SIGHT_HIDDEN_TEST */
    bool counts_as_failed; /* was skipped, and loses its points for that */
    bool has_score;        /* the evaluation has a format */
    struct score score;
    int64_t cost_e5;    /* what the mark has lost by it; negative for extra credit */
    bool is_hidden;     /* from students, in whole or in part; false in their own view */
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
