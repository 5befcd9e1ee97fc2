/* terminal: lines that stay, and one line below them that changes. */
#ifndef CLI_TERMINAL_H
#define CLI_TERMINAL_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct terminal {
    FILE *to;    /* borrowed */
    bool live;   /* a screen that can take back what it shows */
    bool colour; /* live, unless NO_COLOR forbids it (no-color.org); always with FORCE_COLOR */
    bool shown;  /* a status line is there now */
    size_t lines; /* that stay, so far */
};

void terminal_init(struct terminal *self, FILE *to);

/* Columns; 0 where there is no screen. */
size_t terminal_width(const struct terminal *self);

/* Appends `lines`, those that are wider than the screen broken between words. */
void terminal_fold(const struct terminal *self, const struct buf *lines, struct buf *out);

/* Writes text of whole lines above the status line; terminal_print() folds them. */
void terminal_print(struct terminal *self, const struct buf *lines);
void terminal_printf(struct terminal *self, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Shows `line` as the status, in place of the one before; nothing where no screen is. */
void terminal_status(struct terminal *self, const char *line);
void terminal_clear(struct terminal *self);

#endif
