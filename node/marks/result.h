/* result: the sentences about a project's result that feedback, worksheet comments and tables
 * share, so that all of them agree. `out_of_hundredths` is the maximum to scale a mark to. Pure. */
#ifndef NODE_MARKS_RESULT_H
#define NODE_MARKS_RESULT_H

#include "node/marks/scores.h"
#include "proto/base/buf.h"

#define RESULT_SKIPPED "skipped, counts as failed"

#define RESULT_NO_DETAILS "the details of some tests are not available"

#define RESULT_MAY_CHANGE "This result is provisional and may be replaced."

/* Tells students why marks are withheld. The real reason would name the instructor's files. */
#define RESULT_WITHHELD "the instructor has to check the tests first"

/* Whether extra credit has raised the mark above the maximum. */
bool result_is_over(const struct summary_project *project);

/* Appends the mark, limited to the maximum, with `point` as its decimal separator. */
void result_put_capped(const struct summary_project *project, uint32_t out_of_hundredths,
                       char point, struct buf *to);

/* Appends "a worksheet caps it at 20". */
void result_put_cap(uint32_t out_of_hundredths, struct buf *to);

/* Appends, between `before` and `after`, why the mark is provisional, late, incomplete or
 * adjusted: "Handed in 2 days late, which costs 4.00." or "The mark was adjusted from 13.33:
 * COMMENT". Appends nothing if none applies. The text is for students; the caller removes control
 * codes. */
void result_put_changes(const struct summary_project *project, uint32_t out_of_hundredths,
                        const char *before, const char *after, struct buf *to);

/* Appends `before` and one sentence of result_put_changes(). Returns false if it does not apply. */
enum result_change {
    RESULT_PROVISIONAL,
    RESULT_DEDUCTED,
    RESULT_INCOMPLETE,
    RESULT_ADJUSTED,
    RESULT_CHANGES
};
bool result_put_change(const struct summary_project *project, enum result_change change,
                       uint32_t out_of_hundredths, const char *before, struct buf *to);

/* Writes those sentences as the field "mark_reasons" of an open object. */
void result_put_reasons(const struct summary_project *project, struct json_out *out);

/* Appends a line for each criterion, "style: 3 of 4. COMMENT"; nothing without criteria. */
void result_put_points(const struct summary_project *project, struct buf *to);

/* Appends "4 of 6 tests passed" between two texts; nothing for a project without tests. */
void result_put_count(const struct summary_project *project, const char *before, const char *after,
                      struct buf *to);

/* Says whether a test was skipped or failed as expected, and loses points for that. `test` is its
 * node id, `reported` the credit in its stored record, and `letter` pytest's letter for its
 * outcome. */
bool result_is_lost_skip(const struct scores *scores, const struct summary_module *module,
                         const char *test, const struct credit *reported, char letter);

#endif
