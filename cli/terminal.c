#include "cli/terminal.h"

#include "cli/text.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define CLEAR_LINE "\r\x1b[2K"
#define HANG       2 /* columns by which the rest of a long line is indented */

static bool is_set(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0';
}

void terminal_init(struct terminal *self, FILE *to)
{
    const char *term = getenv("TERM");
    *self = (struct terminal){.to = to};
    self->live = isatty(fileno(to)) && term != NULL && strcmp(term, "dumb") != 0;
    self->colour = is_set("FORCE_COLOR") || (self->live && !is_set("NO_COLOR"));
}

size_t terminal_width(const struct terminal *self)
{
    struct winsize size;
    if (!isatty(fileno(self->to)))
        return 0;
    if (ioctl(fileno(self->to), TIOCGWINSZ, &size) != 0 || size.ws_col < 20)
        return 80;
    return size.ws_col;
}

void terminal_fold(const struct terminal *self, const struct buf *lines, struct buf *out)
{
    text_fold(buf_str(lines), terminal_width(self), HANG, out);
}

void terminal_clear(struct terminal *self)
{
    if (self->shown)
        fputs(CLEAR_LINE, self->to);
    self->shown = false;
}

void terminal_print(struct terminal *self, const struct buf *lines)
{
    owned_buf folded = BUF_INIT;
    terminal_fold(self, lines, &folded);
    terminal_clear(self);
    for (size_t i = 0; i < folded.len; i++)
        self->lines += folded.data[i] == '\n';
    fwrite(buf_str(&folded), 1, folded.len, self->to);
    fflush(self->to);
}

void terminal_printf(struct terminal *self, const char *fmt, ...)
{
    va_list args;
    terminal_clear(self);
    va_start(args, fmt);
    vfprintf(self->to, fmt, args);
    va_end(args);
    fflush(self->to);
}

void terminal_status(struct terminal *self, const char *line)
{
    if (!self->live)
        return;
    fprintf(self->to, CLEAR_LINE "%s", line);
    fflush(self->to);
    self->shown = true;
}
