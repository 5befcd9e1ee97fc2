/* Parses pytest's failure texts. One pass over the traceback finds the last frame in the student's
 * code and the last in the test. The message is then split at "==", and the test's source line
 * decides which side is the expected value. */
#include "node/marks/explain.h"

#include "proto/base/str.h"

#include <stdlib.h>
#include <string.h>

static struct text_span trim_span(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t'))
        at++;
    while (end > at && (end[-1] == ' ' || end[-1] == '\t' || end[-1] == '\r'))
        end--;
    return (struct text_span){at, (size_t)(end - at)};
}

static bool is_equal(struct text_span a, struct text_span b)
{
    return a.len == b.len && memcmp(a.at, b.at, a.len) == 0;
}

/* ---- places ---------------------------------------------------------------------------------- */

static bool is_student_file(const char *path, size_t len, const char *module,
                            const struct doc_grading *grading)
{
    if (path[0] == '/' || path[0] == '<' ||
        (strlen(module) == len && memcmp(path, module, len) == 0))
        return false;
    for (size_t i = 0; grading && i < grading->file_count; i++)
        if (strlen(grading->files[i]) == len && memcmp(path, grading->files[i], len) == 0)
            return false;
    return true;
}

/* Parses a line such as "calc.py:11: KeyError" or "calc.py:11: in div". Returns the length of
 * "calc.py:11", or 0 for another kind of line, and sets `path` to the length of "calc.py". The path
 * of a notebook's cell is "hw1.ipynb, cell 3". */
static size_t measure_location(const char *line, const char *end, size_t *path)
{
    static const char in_cell[] = ".ipynb, cell ";
    const char *colon = memchr(line, ':', (size_t)(end - line));
    if (!colon || colon - line < 4 || *line == ' ')
        return 0;
    const char *cell = memmem(line, (size_t)(colon - line), in_cell, strlen(in_cell));
    if (!cell && memcmp(colon - 3, ".py", 3) != 0)
        return 0;
    const char *at = colon + 1;
    while (at < end && *at >= '0' && *at <= '9')
        at++;
    *path = (size_t)(colon - line);
    return at > colon + 1 && at < end && *at == ':' ? (size_t)(at - line) : 0;
}

/* pytest's long traceback style prints the code above its location, marked with ">". The short
 * style prints it below, indented. The stacks of a timeout have no code. */
static void find_locations(const char *text, const char *module, const struct doc_grading *grading,
                           struct explanation *out)
{
    struct text_span marked = {0};
    for (const char *line = text, *end; *line; line = end + (*end != '\0')) {
        size_t path;
        end = line + strcspn(line, "\n");
        size_t len = measure_location(line, end, &path);
        if (*line == '>')
            marked = trim_span(line + 1, end);
        if (len == 0)
            continue;
        const char *next = *end ? end + 1 : end;
        struct text_span below = strncmp(line + len, ": in ", 5) == 0 && *next == ' '
                                     ? trim_span(next, next + strcspn(next, "\n"))
                                     : (struct text_span){0};
        struct text_span code = below.len > 0 ? below : marked;
        bool has_source = !is_equal(code, (struct text_span){"???", 3});
        if (has_source && is_student_file(line, path, module, grading)) {
            out->place = (struct text_span){line, len};
            out->line = code;
        } else if (strlen(module) == path && memcmp(line, module, path) == 0) {
            out->check = code;
        }
        marked = (struct text_span){0};
    }
}

/* A syntax error is in no frame: `E     File "/work/PROJECT/calc.py", line 3` */
static bool find_syntax_error(const char *text, const char *module,
                              const struct doc_grading *grading, struct explain_place *out)
{
    static const char before[] = "\nE     File \"", work[] = "/work/", after[] = "\", line ";
    const char *path = strstr(text, before);
    if (!path)
        return false;
    path += strlen(before);
    if (str_starts_with(path, work)) {
        path += strlen(work);
        path += strcspn(path, "/\"\n");
        path += *path == '/';
    }
    size_t len = strcspn(path, "\"\n");
    if (strncmp(path + len, after, strlen(after)) != 0 ||
        !is_student_file(path, len, module, grading))
        return false;
    *out = (struct explain_place){.path = {path, len},
                                  .line = (uint32_t)strtoul(path + len + strlen(after), NULL, 10)};
    return true;
}

bool explain_place(const char *longrepr, const char *module, const struct doc_grading *grading,
                   struct explain_place *out)
{
    static const char in_cell[] = ", cell ";
    struct explanation found = {0};
    if (find_syntax_error(longrepr, module, grading, out))
        return true;
    find_locations(longrepr, module, grading, &found);
    const char *at = found.place.at;
    if (!at)
        return false;
    size_t len = strcspn(at, ":");
    const char *cell = at[len - 1] == 'y' ? NULL : memmem(at, len, in_cell, strlen(in_cell));
    *out = (struct explain_place){.path = {at, cell ? (size_t)(cell - at) : len},
                                  .line = (uint32_t)strtoul(at + len + 1, NULL, 10),
                                  .cell = cell ? (uint32_t)strtoul(cell + strlen(in_cell), NULL, 10)
                                               : 0};
    return true;
}

/* ---- comparisons ----------------------------------------------------------------------------- */

/* Splits "a == b". Fails unless exactly one "==" is outside of brackets and quotes. */
static bool split_comparison(struct text_span text, struct text_span *left, struct text_span *right)
{
    int depth = 0;
    char quote = '\0';
    const char *found = NULL;
    for (const char *at = text.at, *end = at + text.len; at < end; at++) {
        if (quote) {
            at += *at == '\\' && at + 1 < end;
            quote = *at == quote && at[-1] != '\\' ? '\0' : quote;
        } else if (*at == '\'' || *at == '"') {
            quote = *at;
        } else if (strchr("([{", *at)) {
            depth++;
        } else if (strchr(")]}", *at)) {
            depth--;
        } else if (depth == 0 && end - at > 4 && memcmp(at, " == ", 4) == 0) {
            if (found)
                return false;
            found = at;
        }
    }
    if (!found || quote)
        return false;
    *left = trim_span(text.at, found);
    *right = trim_span(found + 4, text.at + text.len);
    return left->len > 0 && right->len > 0;
}

static struct text_span strip_assert(struct text_span line)
{
    static const char word[] = "assert ";
    size_t len = strlen(word);
    if (line.len <= len || memcmp(line.at, word, len) != 0)
        return (struct text_span){0};
    return trim_span(line.at + len, line.at + line.len);
}

static struct text_span strip_brackets(struct text_span text)
{
    int depth = 0;
    if (text.len < 3 || text.at[0] != '(' || memchr(text.at, ',', text.len))
        return text;
    for (size_t i = 0; i + 1 < text.len; i++) {
        depth += (text.at[i] == '(') - (text.at[i] == ')');
        if (depth == 0)
            return text;
    }
    return trim_span(text.at + 1, text.at + text.len - 1);
}

/* Says whether the left value is the expected one. The expected side appears literally in the
 * test's line `check`, or else has no call. A tie goes to the right side, because people write
 * `assert got == expected`. */
static bool expects_left(struct text_span check, struct text_span left, struct text_span right)
{
    struct text_span a, b;
    if (!check.at || !split_comparison(check, &a, &b))
        return false;
    bool is_left = is_equal(a, left), is_right = is_equal(b, right);
    if (is_left != is_right)
        return is_left;
    return !memchr(a.at, '(', a.len) && memchr(b.at, '(', b.len);
}

static void parse_comparison(const char *message, struct explanation *out)
{
    struct text_span first = trim_span(message, message + strcspn(message, "\n"));
    struct text_span shown = strip_assert(first), left, right;
    static const char error[] = "AssertionError: ";
    if (!shown.at && first.len > strlen(error) && memcmp(first.at, error, strlen(error)) == 0)
        shown = strip_assert(trim_span(first.at + strlen(error), first.at + first.len));
    /* pytest shortens long values, and may cut out their difference. */
    if (!shown.at || !split_comparison(shown, &left, &right) ||
        is_equal(strip_brackets(left), strip_brackets(right)))
        return;
    bool is_left = expects_left(strip_assert(out->check), left, right);
    out->expected = strip_brackets(is_left ? left : right);
    out->got = strip_brackets(is_left ? right : left);
}

void explain(const char *message, const char *longrepr, const char *module,
             const struct doc_grading *grading, struct explanation *out)
{
    *out = (struct explanation){0};
    if (longrepr)
        find_locations(longrepr, module, grading, out);
    if (message)
        parse_comparison(message, out);
}
