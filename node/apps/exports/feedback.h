/* feedback: writes a plain-text report for each student, for feedback.txt and feedback.zip. It has
 * the mark and each failure, with its location in the student's code and the expected and actual
 * values. Hidden tests are named without messages, or only counted. Pure.
 *
 * A message or an output that exceeds 4,096 bytes keeps its beginning and its end. After 64 KiB of
 * a report that limit is 300 bytes, and after 128 KiB failures are only counted. */
#ifndef NODE_APPS_EXPORTS_FEEDBACK_H
#define NODE_APPS_EXPORTS_FEEDBACK_H

#include "node/marks/report_writer.h"
#include "node/marks/scores.h"
#include "node/marks/visibility.h"
#include "proto/base/buf.h"

/* bytes of a page after which explanations are shortened */
#define FEEDBACK_WHOLE_MAX ((size_t)64 << 10)
/* bytes of a page after which failures are only counted */
#define FEEDBACK_TEXT_MAX ((size_t)128 << 10)

struct feedback_page {
    struct buf text;
    struct buf passed;      /* the output of passed tests, which follows the failures */
    size_t left_out;        /* failed tests beyond FEEDBACK_TEXT_MAX */
    size_t hidden;          /* failed tests whose names are hidden */
    int64_t hidden_cost;    /* their cost, in 1/100,000 of a mark */
    char *last_explanation; /* owned; an equal explanation is not repeated */
    char *own_failed_test;  /* owned: the id of a failed test in the student's own files */
};

struct feedback {
    const struct scores *scores; /* borrowed */
    uint32_t out_of;             /* the maximum mark, in hundredths */
    enum audience audience;
    bool hides_any;
    struct feedback_page *texts; /* one for each project of the summary */
};

void feedback_init(struct feedback *out, const struct scores *scores, uint32_t out_of,
                   enum audience audience);
void feedback_fini(struct feedback *self);

/* Call it after the last module. It completes the texts, and removes terminal control codes. */
void feedback_end(struct feedback *self);

extern const struct report_writer feedback_writer; /* its callbacks take a struct feedback */

/* Appends the path of a project's text in a zip: "Ana Silva/feedback.txt", or the name that Moodle
 * or Canvas needs to import it. */
void feedback_put_path(const struct summary_project *project, struct buf *to);

#endif
