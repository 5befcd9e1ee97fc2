/* points: formats criteria, and the points that a student has for them. Does no I/O.
 *
 * `student` is the JSON of a project in an evaluation, of a student in an assignment, or the
 * response to giving points. With criteria, its "mark" is the total or the adjusted mark, and the
 * automatic mark must not be shown in its place. All text is made safe for a terminal. */
#ifndef CLI_POINTS_H
#define CLI_POINTS_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

#define POINTS_TESTS_MARK "tests' mark" /* the label of a mark that ignores points by hand */

/* Returns whether a student, an evaluation or an assignment has criteria. `object` may be NULL. */
bool points_have_criteria(const json_t *object);

/* Returns whether criteria exist, but the marks in `object` ignore them: it is an attempt, or a
 * project whose points do not count or are not published. */
bool points_are_ignored(const json_t *object);

/* Returns whether the student's "mark" is a complete total of criteria, and not an adjustment. */
bool points_have_total(const json_t *student);

/* Returns whether the student has no mark only because a criterion has no points. */
bool points_are_incomplete(const json_t *student);

/* Appends the student's "mark", or "incomplete", or "-". */
void points_put_mark(const json_t *student, struct buf *out);

/* Appends the criteria of any object as the command takes them: "tests=10 style=4". */
void points_put_criteria(const json_t *object, struct buf *out);

/* Appends "tests 8/10, style -/4". */
void points_put_brief(const json_t *student, struct buf *out);

/* Appends lines: `name` with the mark out of `scale`, each criterion with its points and comment,
 * and the node's reasons for the mark. */
void points_put_student(const json_t *student, const char *name, double scale, struct buf *out);

#endif
