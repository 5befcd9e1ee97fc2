/* feedback: a text for each student: the mark, and what failed: where in their own code, what was
 * expected and what came. Pure.
 *
 * Hidden tests have a name and no words, or are only counted. */
#ifndef NODE_APPS_EXPORTS_FEEDBACK_H
#define NODE_APPS_EXPORTS_FEEDBACK_H

#include "node/marks/scores.h"
#include "node/marks/sight.h"
#include "node/marks/teller.h"
#include "proto/base/buf.h"

#define FEEDBACK_WHOLE_MAX ((size_t)64 << 10)  /* bytes; later explanations are short */
#define FEEDBACK_TEXT_MAX  ((size_t)128 << 10) /* bytes; the rest is counted */

struct feedback_page {
    struct buf text;
    struct buf passed;      /* the output of passed tests, which follows the failures */
    size_t left_out;        /* failed tests that have no room */
    size_t hidden;          /* failed tests without a name */
    int64_t hidden_cost;    /* as scores_to_mark() has it */
    char *last_explanation; /* by the last one; equal words stand there once */
    char *own_failed_test;  /* the id of a failed test that the student has */
};

struct feedback {
    const struct scores *scores; /* borrowed */
    uint32_t out_of;             /* hundredths */
    enum audience audience;
    bool hides_any;
    struct feedback_page *texts; /* one a project of the summary */
};

void feedback_init(struct feedback *out, const struct scores *scores, uint32_t out_of,
                   enum audience audience);
void feedback_fini(struct feedback *self);

/* Writes the ends; then the texts are complete, and safe for a terminal. */
void feedback_end(struct feedback *self);

extern const struct teller feedback_teller; /* its self is a struct feedback */

/* Appends the path of a project's text in a zip: "Ana Silva/feedback.txt", or what the course
 * platform that it came from takes back. */
void feedback_put_path(const struct summary_project *project, struct buf *to);

#endif
