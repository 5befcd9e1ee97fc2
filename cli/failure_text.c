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

struct exception {
    struct place first, last; /* of its frames in the project; `last` only if there are several */
    const char *message;      /* borrowed, and ends with its line; or NULL */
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

bool failure_text_put_line(const char *text, struct buf *out)
{
    owned_mem char *line = mem_strndup(text, strcspn(text, "\n"));
    buf_puts(out, FAILURE_TEXT_INDENT);
    text_safe(line, LINE_SHOWN, out);
    buf_putc(out, '\n');
    return strlen(line) <= LINE_SHOWN;
}

static void put_place(struct place place, struct buf *out)
{
    if (!place.location)
        return;
    owned_mem char *line = mem_printf("%.*s %.*s", (int)measure_location(place.location),
                                      place.location, (int)strcspn(place.code, "\n"), place.code);
    (void)failure_text_put_line(line, out);
}

/* Reads the traceback of one exception, and returns that of the next in a chain, or NULL.
 *
 * pytest's long style has the code above the location, marked with ">". Its short style has the
 * code below, and the stack of an import that hangs has only the function. A frame without source,
 * as of a compiled library, has "???" for its code and a path that looks like the project's. */
static const char *read_exception(const char *traceback, struct exception *out)
{
    const char *marked = NULL;
    *out = (struct exception){0};
    for (const char *line = traceback; *line; line = next_line(line)) {
        if (str_starts_with(line, "The above exception was the direct cause of") ||
            str_starts_with(line, "During handling of the above exception"))
            return next_line(line);
        if (!out->message && str_starts_with(line, "E "))
            out->message = line + 1 + strspn(line + 1, " ");
        size_t len = measure_location(line);
        marked = *line == '>' ? line + 1 : marked;
        if (len == 0)
            continue;
        const char *code = !str_starts_with(line + len, " in ") ? marked
                           : *next_line(line) == ' '            ? next_line(line)
                                                                : line + len;
        code = code ? code + strspn(code, " ") : NULL;
        if (is_in_project(line) && code && !str_starts_with(code, "???"))
            *(out->first.location ? &out->last : &out->first) = (struct place){line, code};
        marked = NULL;
    }
    return NULL;
}

/* Appends "raised after KeyError: 'km' at table.py:5: return FACTORS[unit]", unless `message` has
 * that exception's words. */
static void put_origin(const struct exception *origin, const char *message, struct buf *out)
{
    struct place place = origin->last.location ? origin->last : origin->first;
    if (!origin->message)
        return;
    owned_mem char *words = mem_strndup(origin->message, strcspn(origin->message, "\n"));
    owned_buf line = BUF_INIT;
    buf_printf(&line, "raised after %s", words);
    if (place.location)
        buf_printf(&line, " at %.*s %.*s", (int)measure_location(place.location), place.location,
                   (int)strcspn(place.code, "\n"), place.code);
    if (!strstr(message, words))
        (void)failure_text_put_line(buf_str(&line), out);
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
            is_whole &= failure_text_put_line(line, out);
        number++;
    }
    return is_whole;
}

bool failure_text_has_stacks(const char *message, const char *traceback)
{
    return *message && str_starts_with(traceback, message) &&
           str_starts_with(traceback + strlen(message), "\n\n");
}

bool failure_text_put(const char *message, const char *traceback, size_t lines_max, struct buf *out)
{
    if (failure_text_has_stacks(message, traceback))
        return put_lines(traceback, lines_max, true, out);
    struct exception origin, raised;
    const char *rest = read_exception(traceback, &origin);
    bool is_chain = rest != NULL;
    for (raised = origin; rest;)
        rest = read_exception(rest, &raised);
    put_place(raised.first, out);
    put_place(raised.last, out);
    bool is_whole = put_lines(message, lines_max, false, out);
    if (is_chain)
        put_origin(&origin, message, out);
    return is_whole;
}
