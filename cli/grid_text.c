/* Formats a grid, the outcome of every test in every project, as a list of failures or as a table
 * of letters. Tests have pytest's ids, "module.py::function[parameters]", which are abbreviated
 * where possible. A table that is wider than the terminal is printed in several blocks. */
#include "cli/grid.h"
#include "cli/labels.h"
#include "cli/text.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

#define NAME_SHOWN     300
#define MESSAGE_SHOWN  300
#define NAMES_WIDTH    100 /* the width of a list of projects without a usable terminal width */
#define SHORT_MESSAGE  12  /* the length of "assert False" */
#define PARAMETERS_MAX 4
#define COLUMNS_MAX    100 /* with more tests, only the failing ones get a column */
#define PROJECT_WIDTH  40
#define COUNT_WIDTH    6

/* ---- names of tests -------------------------------------------------------------------------- */

/* Returns the part of a test id after "module.py::". */
static const char *skip_module_path(const char *test)
{
    const char *colons = strstr(test, "::");
    return colons != NULL ? colons + 2 : test;
}

static size_t function_length(const char *test)
{
    const char *name = skip_module_path(test);
    return (size_t)(name - test) + strcspn(name, "[");
}

/* Returns whether all tests belong to one module, whose path can then be omitted. */
static bool is_one_module(const struct grid *self)
{
    for (size_t i = 1; i < self->test_count; i++) {
        size_t len = (size_t)(skip_module_path(self->tests[i]) - self->tests[i]);
        if (len != (size_t)(skip_module_path(self->tests[0]) - self->tests[0]) ||
            memcmp(self->tests[0], self->tests[i], len) != 0)
            return false;
    }
    return true;
}

/* Points `at` to a test's parameters, the "1-2" of "test_mul[1-2]", and returns their length. */
static size_t find_parameters(const char *test, const char **at)
{
    size_t function = function_length(test), len = strlen(test);
    *at = test + (function < len ? function + 1 : len);
    return len > function + 1 ? len - function - 2 : 0;
}

static bool has_numeric_parameter(const char *test, long *out)
{
    const char *at;
    size_t len = find_parameters(test, &at);
    char *end;
    *out = strtol(at, &end, 10);
    return len > 0 && len < 10 && end == at + len && *at >= '0' && *at <= '9';
}

/* Appends the parameters of several tests, such as "[1-3, 7, a]". Consecutive numbers become a
 * range. */
static void put_parameters(const char *const *tests, size_t count, struct buf *out)
{
    owned_buf list = BUF_INIT;
    size_t shown = 0, i = 0;
    while (i < count && shown < PARAMETERS_MAX) {
        const char *at;
        size_t len = find_parameters(tests[i], &at), last = i;
        long first, next;
        while (last + 1 < count && has_numeric_parameter(tests[i], &first) &&
               has_numeric_parameter(tests[last + 1], &next) &&
               next == first + (long)(last + 1 - i))
            last++;
        buf_puts(&list, shown++ > 0 ? ", " : "");
        buf_append(&list, at, len);
        if (last > i) {
            len = find_parameters(tests[last], &at);
            buf_printf(&list, "-%.*s", (int)len, at);
        }
        i = last + 1;
    }
    if (i < count)
        buf_puts(&list, ", …");
    buf_putc(out, '[');
    text_safe(buf_str(&list), NAME_SHOWN, out);
    buf_putc(out, ']');
}

/* A module that could not be collected is listed like a test, under its path. */
static void put_count(const struct grid_failure *failure, struct buf *out)
{
    size_t modules = 0;
    for (size_t i = 0; i < failure->test_count; i++)
        modules += skip_module_path(failure->tests[i]) == failure->tests[i];
    size_t tests = failure->test_count - modules;
    if (tests > 0)
        buf_printf(out, "%zu test%s%s", tests, tests > 1 ? "s" : "", modules > 0 ? " and " : "");
    if (modules > 0)
        buf_printf(out, "%zu module%s", modules, modules > 1 ? "s" : "");
}

void grid_put_tests(const struct grid *self, const struct grid_failure *failure, struct buf *out)
{
    const char *first = failure->tests[0];
    size_t len = function_length(first);
    for (size_t i = 1; i < failure->test_count; i++) {
        if (function_length(failure->tests[i]) != len ||
            memcmp(failure->tests[i], first, len) != 0) {
            buf_puts(out, failure->test_count == self->test_count ? "all " : "");
            put_count(failure, out);
            return;
        }
    }
    const char *from = is_one_module(self) ? skip_module_path(first) : first;
    owned_mem char *name = mem_strndup(from, len - (size_t)(from - first));
    text_safe(name, NAME_SHOWN, out);
    if (first[len] == '[')
        put_parameters(failure->tests, failure->test_count, out);
}

void grid_put_list(const struct grid *self, const char **tests, size_t count, struct buf *out)
{
    for (size_t from = 0, end; from < count; from = end) {
        size_t len = function_length(tests[from]);
        for (end = from + 1; end < count && function_length(tests[end]) == len &&
                             memcmp(tests[end], tests[from], len) == 0;)
            end++;
        const struct grid_failure same_function = {.tests = tests + from, .test_count = end - from};
        buf_puts(out, from > 0 ? ", " : "");
        grid_put_tests(self, &same_function, out);
    }
}

/* ---- failures -------------------------------------------------------------------------------- */

/* Appends the first line of a failure message. A line as short as "assert False" explains nothing,
 * so pytest's following "where" line is added. */
static void put_first_line(const char *message, struct buf *out)
{
    static const char where[] = "+  where ";
    message += strspn(message, " \r\n\t");
    size_t len = strcspn(message, "\r\n");
    owned_mem char *line = mem_strndup(message, len);
    text_safe(line, MESSAGE_SHOWN, out);
    const char *next = message + len + strspn(message + len, " \r\n\t");
    if (len > SHORT_MESSAGE || strncmp(next, where, strlen(where)) != 0)
        return;
    next += strlen(where);
    owned_mem char *more = mem_strndup(next, strcspn(next, "\r\n"));
    buf_puts(out, ", where ");
    text_safe(more, MESSAGE_SHOWN, out);
}

/* Appends as many of a failure's projects as fit into `width`: "Ana Silva, Rui Costa and 14
 * more". */
static void put_names(const struct grid *self, const struct grid_failure *failure, size_t width,
                      struct buf *out)
{
    size_t used = 0, i = 0;
    for (; i < failure->project_count; i++) {
        owned_buf name = BUF_INIT;
        text_safe(labels_of(self->labels, failure->projects[i]), NAME_SHOWN, &name);
        used += text_columns(buf_str(&name)) + 2;
        if (i > 0 && used > width)
            break;
        buf_puts(out, i > 0 ? ", " : "");
        buf_puts(out, buf_str(&name));
    }
    if (i < failure->project_count)
        buf_printf(out, " and %zu more", failure->project_count - i);
}

void grid_put_credit(struct grid_credit credit, struct buf *out)
{
    buf_printf(out, "%g", credit.earned);
    if (credit.points > 0)
        buf_printf(out, " of %g", credit.points);
    buf_puts(out, (credit.points > 0 ? credit.points : credit.earned) == 1 ? " point" : " points");
}

/* Mentions partial credit, if there is any. The points are given only if the failure is a single
 * test for which all its projects earned the same. */
static void put_partial(const struct grid *self, const struct grid_failure *failure,
                        struct buf *out)
{
    struct grid_credit first = {0}, credit;
    size_t partial = 0, same = 0;
    for (size_t p = 0; p < failure->project_count; p++) {
        for (size_t t = 0; t < failure->test_count; t++) {
            if (!grid_credit(self, failure->projects[p], failure->tests[t], &credit))
                continue;
            first = partial++ == 0 ? credit : first;
            same += credit.earned == first.earned && credit.points == first.points;
        }
    }
    if (partial == 0)
        return;
    buf_puts(out, " (");
    if (failure->test_count == 1 && same == failure->project_count)
        grid_put_credit(first, out);
    else
        buf_puts(out, "partial credit");
    buf_putc(out, ')');
}

static void put_failure(const struct grid *self, const struct grid_failure *failure, size_t width,
                        bool colour, struct buf *out)
{
    owned_buf tests = BUF_INIT;
    bool is_one = failure->project_count == 1;
    grid_put_tests(self, failure, &tests);
    buf_puts(out, "  ");
    text_styled(TEXT_BAD, buf_str(&tests), colour, out);
    buf_puts(out, ": ");
    if (is_one)
        text_safe(labels_of(self->labels, failure->projects[0]), NAME_SHOWN, out);
    else
        buf_printf(out, "%zu projects", failure->project_count);
    put_partial(self, failure, out);
    if (failure->message[0] != '\0') {
        buf_puts(out, ", ");
        put_first_line(failure->message, out);
    }
    if (!is_one) {
        buf_puts(out, "\n      ");
        put_names(self, failure, width > 40 ? width - 20 : NAMES_WIDTH, out);
    }
    buf_putc(out, '\n');
}

void grid_put_failures(const struct grid *self, size_t max, size_t width, bool colour,
                       struct buf *out)
{
    size_t shown = self->failure_count < max ? self->failure_count : max;
    for (size_t i = 0; i < shown; i++)
        put_failure(self, &self->failures[i], width, colour, out);
    if (shown < self->failure_count)
        buf_printf(out, "  … and %zu more\n", self->failure_count - shown);
}

/* ---- letters --------------------------------------------------------------------------------- */

/* The tests that are shown, and how many projects fail each. */
struct columns {
    size_t *tests;
    size_t *failed;
    size_t count;
    size_t from, end;  /* the range of columns in the block that is being printed */
    size_t name_width; /* the width of the projects' names */
};

static void choose_columns(const struct grid *self, bool all, struct columns *out)
{
    bool is_short = self->test_count <= COLUMNS_MAX;
    out->tests = mem_new_array(self->test_count + 1, sizeof *out->tests);
    out->failed = mem_new_array(self->test_count + 1, sizeof *out->failed);
    for (size_t t = 0; t < self->test_count; t++) {
        size_t failed = 0;
        for (size_t p = 0; p < self->row_count; p++)
            failed += grid_is_bad(self->rows[p].letters[t]);
        if (failed == 0 && !all && !is_short)
            continue;
        out->tests[out->count] = t;
        out->failed[out->count++] = failed;
    }
}

static void put_legend(const struct grid *self, const struct columns *columns, bool colour,
                       struct buf *out)
{
    owned_buf head = BUF_INIT;
    buf_printf(&head, "%*s %*s  test\n", COUNT_WIDTH, "column", COUNT_WIDTH, "fail");
    text_styled(TEXT_BOLD, buf_str(&head), colour, out);
    for (size_t i = 0; i < columns->count; i++) {
        owned_buf failed = BUF_INIT;
        buf_printf(&failed, "%*zu", COUNT_WIDTH, columns->failed[i]);
        buf_printf(out, "%*zu ", COUNT_WIDTH, i + 1);
        text_styled(columns->failed[i] > 0 ? TEXT_BAD : TEXT_DIM, buf_str(&failed), colour, out);
        buf_puts(out, "  ");
        const char *test = self->tests[columns->tests[i]];
        const char *title = json_in_str(json_object_get(self->json, "titles"), test, NULL);
        text_safe(test, NAME_SHOWN, out);
        if (title != NULL && strstr(test, title) == NULL) {
            buf_puts(out, "  ");
            text_safe(title, NAME_SHOWN, out);
        }
        buf_putc(out, '\n');
    }
}

/* Appends the column numbers, each written vertically. */
static void put_numbers(const struct columns *columns, struct buf *out)
{
    size_t unit = 1;
    while (columns->end / unit >= 10)
        unit *= 10;
    for (; unit > 0; unit /= 10) {
        buf_printf(out, "%*s  ", (int)columns->name_width, "");
        for (size_t i = columns->from + 1; i <= columns->end; i++)
            buf_putc(out, i >= unit ? (char)('0' + i / unit % 10) : ' ');
        buf_putc(out, '\n');
    }
}

static void put_row(const struct grid *self, const struct grid_row *row,
                    const struct columns *columns, bool colour, struct buf *out)
{
    owned_buf name = BUF_INIT;
    text_safe(labels_of(self->labels, row->project), NAME_SHOWN, &name);
    text_cell(buf_str(&name), columns->name_width, true, out);
    buf_puts(out, "  ");
    for (size_t i = columns->from; i < columns->end; i++) {
        const char letter[] = {row->letters[columns->tests[i]], '\0'};
        struct grid_credit credit;
        if (grid_credit(self, row->project, self->tests[columns->tests[i]], &credit) &&
            credit.earned > 0)
            text_styled(TEXT_ODD, credit.earned > credit.points ? "+" : "p", colour, out);
        else
            text_styled(grid_is_bad(letter[0]) ? TEXT_BAD : TEXT_PLAIN, letter, colour, out);
    }
    buf_putc(out, '\n');
}

void grid_put_letters(const struct grid *self, bool all, size_t width, bool colour, struct buf *out)
{
    struct columns columns = {0};
    size_t name_width = strlen("project");
    choose_columns(self, all, &columns);
    for (size_t p = 0; p < self->row_count; p++) {
        size_t len = text_columns(labels_of(self->labels, self->rows[p].project));
        name_width = len > name_width ? len : name_width;
    }
    name_width = name_width < PROJECT_WIDTH ? name_width : PROJECT_WIDTH;
    put_legend(self, &columns, colour, out);
    if (columns.count < self->test_count)
        buf_printf(out, "%*s %*s  %zu more tests that nobody fails: --all\n", COUNT_WIDTH, "",
                   COUNT_WIDTH, "0", self->test_count - columns.count);
    size_t step = width > name_width + 12 ? width - name_width - 2 : columns.count;
    for (columns.name_width = name_width; columns.from < columns.count;
         columns.from = columns.end) {
        size_t left = columns.count - columns.from;
        columns.end = columns.from + (left < step ? left : step);
        buf_putc(out, '\n');
        put_numbers(&columns, out);
        for (size_t p = 0; p < self->row_count; p++)
            put_row(self, &self->rows[p], &columns, colour, out);
    }
    free(columns.tests);
    free(columns.failed);
}
