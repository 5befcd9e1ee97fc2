/* failure_text: formats the cause of a failed test for a terminal. Pure. */
#ifndef CLI_FAILURE_TEXT_H
#define CLI_FAILURE_TEXT_H

#include "proto/base/buf.h"

#define FAILURE_TEXT_INDENT "         "

/* Appends the first line of `text`, indented and made safe. Returns whether that line is whole. */
bool failure_text_put_line(const char *text, struct buf *out);

/* Returns whether `traceback` is the message and the stacks of a test that hung or crashed. */
bool failure_text_has_stacks(const char *message, const char *traceback);

/* Appends indented lines: the places in the project that pytest's `traceback` names, at most
 * `lines_max` lines of `message`, and the exception that began a chain. A traceback with stacks
 * replaces the message. Either text may be empty. Returns whether the message is whole. */
bool failure_text_put(const char *message, const char *traceback, size_t lines_max,
                      struct buf *out);

#endif
