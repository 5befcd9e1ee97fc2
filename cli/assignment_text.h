/* assignment_text: formats a node's JSON about assignments for `testmesh assignment`. Every JSON
 * argument is borrowed, and may be any value. `width` is the terminal's width in columns, or 0 if
 * the output is not a terminal. */
#ifndef CLI_ASSIGNMENT_TEXT_H
#define CLI_ASSIGNMENT_TEXT_H

#include "proto/base/buf.h"
#include "proto/base/json.h"

/* Appends a line for each of `items` of GET /assignments. */
void assignment_put_list(const json_t *items, size_t width, struct buf *out);

/* The following functions take the JSON of one assignment. */

/* Appends the assignment's name, rules, progress and warnings. */
void assignment_put_head(const json_t *assignment, struct buf *out);

/* Appends a table of the students with their marks. */
void assignment_put_students(const json_t *assignment, size_t width, struct buf *out);

/* Appends a table of one student's attempts. `assignment` must have been requested with
 * `?student=`, which lists that student with a history. */
void assignment_put_attempts(const json_t *assignment, size_t width, struct buf *out);

/* Appends the automatic marks that differ from those in `earlier`, and how many they are. */
void assignment_put_changes(const json_t *earlier, const json_t *assignment, struct buf *out);

/* Appends a line for each warning of an assignment, or of a dry run. */
void assignment_put_warnings(const json_t *response, struct buf *out);

#endif
