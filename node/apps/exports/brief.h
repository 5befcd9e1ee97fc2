/* brief: one-line summaries of failures, for the comments of a worksheet. Pure.
 *
 * Hidden tests are named without their messages, or only counted. */
#ifndef NODE_APPS_EXPORTS_BRIEF_H
#define NODE_APPS_EXPORTS_BRIEF_H

#include "node/marks/matrix.h"
#include "node/marks/scores.h"

struct brief_spec {
    const struct matrix *matrix;
    const struct scores *scores;
    uint32_t out_of; /* the maximum mark, in hundredths */
    bool is_html;    /* as Moodle keeps comments; else plain text */
};

/* Appends "13.33 of 20; 4 of 6 tests passed" and then a line for each test function that failed.
 * The mark is capped at the maximum. */
void brief_put(const struct brief_spec *spec, size_t project, struct buf *to);

#endif
