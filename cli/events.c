#include "cli/events.h"

#include <string.h>

static void set_text(struct buf *to, const char *value)
{
    buf_clear(to);
    buf_puts(to, value);
}

static bool end_event(struct events *self, events_fn *fn, void *arg)
{
    bool keep_reading = true;
    if (self->has_data)
        keep_reading = fn(arg, self->name.len > 0 ? buf_str(&self->name) : "message",
                          buf_str(&self->id), &self->data);
    self->has_data = false;
    buf_clear(&self->name);
    buf_clear(&self->data);
    return keep_reading;
}

static void parse_field(struct events *self, char *line)
{
    char *value = strchr(line, ':');
    if (value == line) /* a comment */
        return;
    if (value != NULL)
        *value++ = '\0';
    else
        value = line + strlen(line);
    value += *value == ' ';
    if (strcmp(line, "event") == 0) {
        set_text(&self->name, value);
    } else if (strcmp(line, "id") == 0) {
        set_text(&self->id, value);
    } else if (strcmp(line, "data") == 0) {
        if (self->has_data)
            buf_putc(&self->data, '\n');
        buf_puts(&self->data, value);
        self->has_data = true;
    }
}

static bool end_line(struct events *self, events_fn *fn, void *arg)
{
    bool keep_reading = true;
    if (self->line.len == 0)
        keep_reading = end_event(self, fn, arg);
    else
        parse_field(self, self->line.data);
    buf_clear(&self->line);
    return keep_reading;
}

/* A line ends with "\n", "\r" or "\r\n", which may come in two pieces. */
bool events_feed(struct events *self, const char *bytes, size_t len, size_t max, events_fn *fn,
                 void *arg)
{
    const char *end = bytes + len;
    while (bytes < end) {
        if (self->after_return && *bytes == '\n')
            bytes++;
        self->after_return = false;
        const char *stop = bytes;
        while (stop < end && *stop != '\n' && *stop != '\r')
            stop++;
        if ((size_t)(stop - bytes) > max - self->line.len - self->data.len)
            return false;
        buf_append(&self->line, bytes, (size_t)(stop - bytes));
        if (stop == end)
            return true;
        self->after_return = *stop == '\r';
        bytes = stop + 1;
        if (!end_line(self, fn, arg))
            return false;
    }
    return true;
}

void events_fini(struct events *self)
{
    buf_fini(&self->line);
    buf_fini(&self->name);
    buf_fini(&self->id);
    buf_fini(&self->data);
}
