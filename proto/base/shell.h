/* shell: quotes arguments for the commands that messages suggest, so that users can paste them into
 * a POSIX shell. */
#ifndef BASE_SHELL_H
#define BASE_SHELL_H

#include "proto/base/buf.h"

/* Appends `text` as one word, in single quotes unless no character of it needs them. */
void shell_put_word(const char *text, struct buf *out);

#endif
