/* case_text: extracts the message and the output from the stored JSON record of a test case, for
 * the reports that students read. Pure. */
#ifndef NODE_MARKS_CASE_TEXT_H
#define NODE_MARKS_CASE_TEXT_H

#include "proto/base/json.h"

#define CASE_TEXT_MAX 4096 /* bytes of a message, and of an output, in the texts for students */

/* Returns all lines of the message, without pytest's traceback; "" for none. Borrowed. `module` is
 * the path of the test's module. */
const char *case_text_message(const json_t *record, const char *module);

/* Returns standard output, then standard error, as case_text_cut() leaves them; "" for none. Owned.
 */
char *case_text_output(const json_t *record, size_t max);

/* Whether the record's message says only that points are missing, while the test has printed a
 * reason. */
bool case_text_is_in_output(const json_t *record);

/* Returns `text` as plain text (plain.h), without empty lines at its ends. Above `max` bytes, a
 * line that states the limit replaces the middle: hints often come last. Owned. */
char *case_text_cut(const char *text, size_t max);

#endif
