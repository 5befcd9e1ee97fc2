/* failure_text: formats the cause of a failed test for a terminal. Pure. */
#ifndef CLI_FAILURE_TEXT_H
#define CLI_FAILURE_TEXT_H

#include "proto/base/buf.h"

#include <stdbool.h>

#define FAILURE_TEXT_INDENT "         "

/* Appends indented lines: the places in the project that pytest's `traceback` names, and at most
 * `lines_max` lines of `message`. A traceback that begins with the message, as after a timeout,
 * replaces it. Either text may be empty. Returns whether the message is whole. */
bool failure_text_put(const char *message, const char *traceback, size_t lines_max,
                      struct buf *out);

#endif
