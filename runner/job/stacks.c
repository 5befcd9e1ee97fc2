/* A dump lists the newest thread first, and so ends with the main thread:
 *
 *     Current thread 0x00007f5c0a1b2040 (most recent call first):
 *       File "/jobs/shop/cart.py", line 10 in change
 *       File "/jobs/shop/tests/test_cart.py", line 11 in test_change
 *
 * It is ASCII, with Python's escapes for all other characters. */
#include "runner/job/stacks.h"

#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/str.h"

#include <string.h>
#include <utf8proc.h>

#define TITLE_END   " (most recent call first):"
#define BEFORE_PATH "  File \""
#define BEFORE_LINE "\", line "
#define BEFORE_NAME " in "

/* Returns an owned copy of `text` in which the escapes of printable characters are resolved. */
static char *unescape(const char *text)
{
    struct buf out = BUF_INIT;
    for (const char *at = text; *at; at++) {
        size_t digits = *at != '\\'    ? 0
                        : at[1] == 'x' ? 2
                        : at[1] == 'u' ? 4
                        : at[1] == 'U' ? 8
                                       : 0;
        owned_mem char *hex = digits ? mem_strndup(at + 2, strnlen(at + 2, digits)) : NULL;
        bool is_escape = hex && strspn(hex, "0123456789abcdef") == digits;
        int32_t point = is_escape ? (int32_t)strtoul(hex, NULL, 16) : 0;
        if (point < 0xa0 || !utf8proc_codepoint_valid(point)) {
            buf_putc(&out, *at);
            continue;
        }
        uint8_t bytes[4];
        buf_append(&out, bytes, (size_t)utf8proc_encode_char(point, bytes));
        at += 1 + digits;
    }
    return buf_steal(&out);
}

/* Returns the part of `path` below the project's folder, or NULL if it is elsewhere. */
static const char *find_in_project(const char *path, const struct stacks_paths *paths)
{
    owned_mem char *folder = mem_printf("/%s/", paths->project);
    const char *found =
        str_starts_with(path, paths->jobs) ? strstr(path + strlen(paths->jobs), folder) : NULL;
    return found ? found + strlen(folder) : NULL;
}

/* A link to a folder runs inside its repository (harness/repository.py). Returns that folder with a
 * final slash, as the path of the module reveals it, or else "". The result is owned. */
static char *find_linked_folder(const char *dump, const struct stacks_paths *paths)
{
    owned_mem char *module = mem_printf("/%s" BEFORE_LINE, paths->module);
    const char *end = strstr(dump, module);
    const char *quote = end ? memrchr(dump, '"', (size_t)(end - dump)) : NULL;
    owned_mem char *root = quote ? mem_strndup(quote + 1, (size_t)(end - quote)) : NULL;
    const char *folder = root ? find_in_project(root, paths) : NULL;
    return mem_strdup(folder ? folder : "");
}

/* The harness calls pytest from "<string>", and imports pass through "<frozen importlib…>". */
static bool is_machinery(const char *path, const struct stacks_paths *paths)
{
    return strcmp(path, "<string>") == 0 || str_starts_with(path, "<frozen importlib") ||
           str_starts_with(path, paths->harness) || strstr(path, "/_pytest/") ||
           strstr(path, "/pluggy/");
}

/* Adds `line` to `frames` if it is a frame that matters to the user. Modifies `line`. */
static void add_frame(char *line, const struct stacks_paths *paths, const char *linked_folder,
                      struct opt_list *frames)
{
    char *path = str_starts_with(line, BEFORE_PATH) ? line + strlen(BEFORE_PATH) : NULL;
    char *path_end = path ? strstr(path, BEFORE_LINE) : NULL;
    char *number = path_end ? path_end + strlen(BEFORE_LINE) : NULL;
    char *number_end = number ? number + strspn(number, "0123456789?") : NULL;
    if (!number_end || !str_starts_with(number_end, BEFORE_NAME))
        return;
    *path_end = *number_end = '\0';
    const char *own = find_in_project(path, paths);
    if (!own && is_machinery(path, paths))
        return;
    bool is_relative = own && str_starts_with(own, linked_folder);
    owned_mem char *frame =
        mem_printf("%s:%s: in %s\n", is_relative ? own + strlen(linked_folder) : path, number,
                   number_end + strlen(BEFORE_NAME));
    opt_list_add(frames, frame);
}

/* Appends a thread, unless it has no frames, and empties `frames`. */
static void put_thread(const char *title, struct opt_list *frames, struct buf *out)
{
    if (frames->count > 0)
        buf_printf(out, "%s%s (most recent call last):\n", out->len > 0 ? "\n" : "", title);
    for (size_t i = frames->count; i-- > 0;)
        buf_puts(out, frames->items[i]);
    opt_list_fini(frames);
    *frames = (struct opt_list){0};
}

void stacks_put(const char *dump, const struct stacks_paths *paths, struct buf *out)
{
    owned_mem char *text = unescape(dump);
    owned_mem char *linked_folder = find_linked_folder(text, paths);
    owned_buf threads = BUF_INIT;
    struct opt_list frames = {0};
    /* An unfinished last line is dropped: a part of a secret would escape the mask. */
    for (char *rest = text; strchr(rest, '\n');) {
        char *line = strsep(&rest, "\n");
        /* Python 3.14 ends with "Current thread's C stack trace". */
        if (str_ends_with(line, TITLE_END) && !strstr(line, "C stack trace"))
            put_thread("Another thread", &frames, &threads);
        else
            add_frame(line, paths, linked_folder, &frames);
    }
    put_thread("Main thread", &frames, &threads);
    const char *kept = buf_str(&threads);
    if (threads.len > STACKS_BYTES_MAX) {
        buf_puts(out, "[... further frames left out ...]");
        kept = strchrnul(kept + threads.len - STACKS_BYTES_MAX, '\n');
    }
    buf_puts(out, kept);
}
