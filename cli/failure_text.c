#include "cli/failure_text.h"

#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

#define LINE_SHOWN 1000 /* bytes */

/* A frame of a traceback. Both texts are borrowed, and end with their line. */
struct place {
    const char *location, *code;
};

static const char *next_line(const char *line)
{
    const char *end = strchrnul(line, '\n');
    return end + (*end != '\0');
}

/* Returns the length of "cart.py:9:" if a line begins with such a place, else 0. */
static size_t measure_location(const char *line)
{
    size_t path = strcspn(line, ":\n");
    size_t digits = line[path] == ':' ? strspn(line + path + 1, "0123456789") : 0;
    bool is_location = digits > 0 && line[path + 1 + digits] == ':' && !strchr(" >", *line) &&
                       !str_starts_with(line, "E ");
    return is_location ? path + digits + 2 : 0;
}

static bool is_in_project(const char *line)
{
    size_t len = measure_location(line);
    return len > 0 && !strchr("/<", *line) &&
           !memmem(line, len, "/lib/python", strlen("/lib/python"));
}

/* Returns whether the line is whole. */
static bool put_line(const char *line, struct buf *out)
{
    owned_mem char *text = mem_strndup(line, strcspn(line, "\n"));
    buf_puts(out, FAILURE_TEXT_INDENT);
    text_safe(text, LINE_SHOWN, out);
    buf_putc(out, '\n');
    return strlen(text) <= LINE_SHOWN;
}

static void put_place(struct place place, struct buf *out)
{
    const char *code = place.code + strspn(place.code, " ");
    owned_mem char *line = mem_printf("%.*s %.*s", (int)measure_location(place.location),
                                      place.location, (int)strcspn(code, "\n"), code);
    (void)put_line(line, out);
}

/* Appends the first and the last frame in the project, as "tests/test_a.py:24: withdraw(3)".
 * pytest's long style has the code above the location, marked with ">". Its short style has the
 * code below, and the stack of an import that hangs has only the function. */
static void put_places(const char *traceback, struct buf *out)
{
    struct place first = {0}, last = {0};
    const char *marked = NULL;
    for (const char *line = traceback; *line; line = next_line(line)) {
        size_t len = measure_location(line);
        marked = *line == '>' ? line + 1 : marked;
        if (len == 0)
            continue;
        bool is_short = str_starts_with(line + len, " in ");
        if (is_in_project(line) && (is_short || marked))
            *(first.location ? &last : &first) =
                (struct place){line, !is_short                 ? marked
                                     : *next_line(line) == ' ' ? next_line(line)
                                                               : line + len};
        marked = NULL;
    }
    if (first.location)
        put_place(first, out);
    if (last.location)
        put_place(last, out);
}

static bool is_blank(const char *line) { return strchr("\n", line[strspn(line, " \t\r")]) != NULL; }

/* Appends at most `lines_max` lines that are not blank. Stacks lose the lines after their first, so
 * that the last frame in the project stays. */
static bool put_lines(const char *text, size_t lines_max, bool has_stacks, struct buf *out)
{
    size_t count = 0, end = lines_max, number = 0;
    for (const char *line = text; *line; line = next_line(line)) {
        count += !is_blank(line);
        end = has_stacks && count > end && is_in_project(line) ? count : end;
    }
    bool is_whole = count <= lines_max;
    for (const char *line = text; *line && number < end; line = next_line(line)) {
        if (is_blank(line))
            continue;
        if (number == 0 || end - number < lines_max)
            is_whole &= put_line(line, out);
        number++;
    }
    return is_whole;
}

bool failure_text_put(const char *message, const char *traceback, size_t lines_max, struct buf *out)
{
    if (*message && str_starts_with(traceback, message) &&
        str_starts_with(traceback + strlen(message), "\n\n"))
        return put_lines(traceback, lines_max, true, out);
    put_places(traceback, out);
    return put_lines(message, lines_max, false, out);
}
