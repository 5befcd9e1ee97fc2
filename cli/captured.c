#include "cli/captured.h"

#include "cli/failure_text.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

static const char *const keys[] = {"log", "stdout", "stderr"};

/* Iterates over the lines of one captured text. */
struct lines {
    const char *rest;
    size_t frame_indent; /* of the library's frame whose code is being skipped; or 0 */
    bool has_skipped;
};

static bool is_library_frame(const char *text, size_t len)
{
    static const char library[] = "/lib/python";
    return str_starts_with(text, "File \"<") ||
           (str_starts_with(text, "File \"") && memmem(text, len, library, strlen(library)));
}

/* Returns the next line to show, which ends at a newline or with the text. NULL at the end. */
static const char *next_line(struct lines *self)
{
    while (*self->rest) {
        const char *line = self->rest;
        size_t len = strcspn(line, "\n"), indent = strspn(line, " \t\r");
        self->rest += len + (line[len] == '\n');
        if (indent == len || (self->frame_indent > 0 && indent > self->frame_indent))
            continue;
        self->frame_indent = is_library_frame(line + indent, len - indent) ? indent : 0;
        if (self->frame_indent > 0)
            self->has_skipped = true;
        else if (strspn(line + indent, "^~") < len - indent) /* these only underline the code */
            return line;
    }
    return NULL;
}

static size_t count_lines(const json_t *test, const char *key)
{
    struct lines lines = {.rest = json_in_str(test, key, "")};
    size_t count = 0;
    while (next_line(&lines))
        count++;
    return count;
}

size_t captured_count_lines(const json_t *test)
{
    size_t total = 0;
    for (size_t i = 0; i < countof(keys); i++) {
        size_t count = count_lines(test, keys[i]);
        total += count + (count > 0);
    }
    return total;
}

static bool put_line(const char *line, struct buf *out)
{
    owned_mem char *plain = str_strip_escapes(line, strcspn(line, "\n"));
    owned_mem char *indented = mem_printf("  %s", plain);
    return failure_text_put_line(indented, out);
}

/* Appends the last `shown` of the `count` lines of one text, under a title. */
static bool put_end(const json_t *test, const char *key, size_t count, size_t shown,
                    struct buf *out)
{
    struct lines lines = {.rest = json_in_str(test, key, "")};
    bool is_whole = shown == count;
    if (shown > 0)
        buf_printf(out, FAILURE_TEXT_INDENT "%s %s:\n", is_whole ? "captured" : "end of captured",
                   key);
    for (const char *line; (line = next_line(&lines)); count--)
        if (count <= shown)
            is_whole &= put_line(line, out);
    return is_whole && !lines.has_skipped;
}

bool captured_put(const json_t *test, size_t lines_max, struct buf *out)
{
    size_t counts[countof(keys)], shown[countof(keys)] = {0}, room = lines_max;
    bool is_whole = true;
    for (size_t i = 0; i < countof(keys); i++)
        counts[i] = count_lines(test, keys[i]);
    for (size_t turn = 0; turn < lines_max * countof(keys); turn++) {
        size_t i = turn % countof(keys), cost = shown[i] == 0 ? 2 : 1; /* with the title */
        if (shown[i] < counts[i] && cost <= room) {
            shown[i]++;
            room -= cost;
        }
    }
    for (size_t i = 0; i < countof(keys); i++)
        is_whole &= put_end(test, keys[i], counts[i], shown[i], out);
    return is_whole;
}
