/* Writes a short comment for one student from the matrix of test outcomes. Each failed test
 * function gets a line, "NAME: MESSAGE". Consecutive functions with the same message share a line,
 * so a message is held back until a different one appears. */
#include "node/apps/exports/brief.h"

#include "node/marks/mark.h"
#include "node/marks/plain.h"
#include "node/marks/result.h"
#include "node/marks/visibility.h"
#include "proto/base/mem.h"

#include <string.h>

#define LINES_MAX   12
#define MESSAGE_MAX 200

struct writer {
    const struct brief_spec *spec;
    struct buf *to;
    size_t lines;
    size_t hidden;                       /* failed tests whose names students may not see */
    const char *pending_message;         /* the message that will end the current line; or NULL */
    bool is_pending_skip;                /* `pending_message` is the reason of a skip, or "" */
    const struct summary_module *module; /* the last one that was looked up, or NULL */
};

static void put_text(struct writer *self, const char *raw, size_t len)
{
    static const struct {
        char c;
        const char *entity;
    } entities[] = {{'&', "&amp;"}, {'<', "&lt;"}, {'>', "&gt;"}, {'"', "&quot;"}};
    owned_mem char *part = mem_strndup(raw, len);
    owned_mem char *text = plain_text(part);
    for (size_t i = 0; text[i]; i++) {
        const char *entity = NULL;
        for (size_t k = 0; self->spec->is_html && k < countof(entities); k++)
            entity = text[i] == entities[k].c ? entities[k].entity : entity;
        if (entity)
            buf_puts(self->to, entity);
        else
            buf_putc(self->to, text[i]);
    }
}

static void put_break(struct writer *self)
{
    buf_puts(self->to, self->spec->is_html ? "<br>" : "\n");
}

/* Returns the test's id without its module, and sets `len` to its length without parameters. */
static const char *find_function_name(const char *test, const char *module, size_t *len)
{
    size_t path = strlen(module);
    if (strncmp(test, module, path) == 0 && strncmp(test + path, "::", 2) == 0)
        test += path + 2;
    *len = strcspn(test, "[");
    return test;
}

static bool is_same_function(const struct matrix *matrix, size_t a, size_t b)
{
    size_t a_len, b_len;
    const char *left = find_function_name(matrix->tests[a], matrix->modules[a], &a_len);
    const char *right = find_function_name(matrix->tests[b], matrix->modules[b], &b_len);
    return matrix->modules[a] == matrix->modules[b] && a_len == b_len &&
           memcmp(left, right, a_len) == 0;
}

/* Ends the current line with the first non-empty line of the pending message. */
static void put_message(struct writer *self)
{
    const char *message = self->pending_message;
    self->pending_message = NULL;
    if (!message)
        return;
    message += strspn(message, " \r\n\t");
    size_t len = strcspn(message, "\r\n");
    buf_puts(self->to, self->is_pending_skip ? ": " RESULT_SKIPPED : "");
    buf_puts(self->to, len > 0 ? ": " : "");
    if (len > MESSAGE_MAX) {
        for (len = MESSAGE_MAX; ((unsigned char)message[len] & 0xc0) == 0x80;)
            len--;
        put_text(self, message, len);
        buf_puts(self->to, "…");
    } else {
        put_text(self, message, len);
    }
}

static const struct summary_module *find_module(struct writer *self, size_t p, const char *path)
{
    const struct summary *summary = self->spec->matrix->summary;
    const struct summary_project *project = &summary->projects[p];
    const struct summary_module *modules = &summary->modules[project->first_module];
    size_t last = self->module ? (size_t)(self->module - modules) : 0;
    for (size_t i = 0; i < project->module_count; i++) { /* tests come in the order of modules */
        self->module = &modules[(last + i) % project->module_count];
        if (strcmp(self->module->path, path) == 0)
            return self->module;
    }
    return NULL;
}

static const struct credit *get_credit(const struct matrix *matrix, size_t p, size_t t)
{
    static const struct credit none;
    const struct matrix_format_info *cell = matrix_format_info(matrix, p, t);
    return cell ? &cell->format_info->credit : &none;
}

static bool has_failed(struct writer *self, size_t p, size_t t)
{
    const struct matrix *matrix = self->spec->matrix;
    char letter = matrix_letter(matrix, p, t);
    if (!cell_is_skip(letter))
        return cell_is_bad(letter);
    const struct summary_module *module = find_module(self, p, matrix->modules[t]);
    return module && result_is_lost_skip(self->spec->scores, module, matrix->tests[t],
                                         get_credit(matrix, p, t), letter);
}

static enum visibility get_visibility(const struct matrix *matrix, size_t p, size_t t)
{
    /* The module's own row is an error or a skip. A failure with its id is a nameless test. */
    bool is_module =
        strcmp(matrix->tests[t], matrix->modules[t]) == 0 && matrix_letter(matrix, p, t) != 'F';
    return visibility_of(matrix->summary->grading, AUDIENCE_PUBLISHED, matrix->modules[t],
                         is_module ? NULL : matrix->tests[t], get_credit(matrix, p, t)->visibility);
}

/* Writes the name of a function with `count` tests, of which `bad` failed. `first` is the column of
 * the first failure. */
static void put_name(struct writer *self, size_t p, size_t first, size_t bad, size_t count)
{
    const struct matrix *matrix = self->spec->matrix;
    const struct matrix_format_info *cell =
        count == 1 ? matrix_format_info(matrix, p, first) : NULL;
    struct score score = cell ? matrix_score(matrix, self->spec->scores, cell) : (struct score){0};
    size_t len;
    const char *name = find_function_name(matrix->tests[first], matrix->modules[first], &len);
    if (cell && cell->format_info->title)
        put_text(self, cell->format_info->title, strlen(cell->format_info->title));
    else
        put_text(self, name, len);
    if (count > 1) {
        buf_printf(self->to, " (%zu of %zu)", bad, count);
    } else if (score.is_partial && !matrix->summary->withheld) {
        buf_puts(self->to, " (");
        score_put(score, self->to);
        buf_putc(self->to, ')');
    }
}

/* One line for the tests[from … end-1] of a function. */
static void put_function(struct writer *self, size_t p, size_t from, size_t end)
{
    const struct matrix *matrix = self->spec->matrix;
    size_t bad = 0, first = end;
    for (size_t t = end; t-- > from;) {
        if (!has_failed(self, p, t))
            continue;
        if (get_visibility(matrix, p, t) == VISIBILITY_COUNT) {
            self->hidden++;
            continue;
        }
        bad++;
        first = t;
    }
    if (bad == 0)
        return;
    bool is_hidden = get_visibility(matrix, p, first) != VISIBILITY_ALL;
    const char *message = is_hidden ? NULL : matrix->messages[p * matrix->test_count + first];
    bool is_skip = cell_is_skip(matrix_letter(matrix, p, first));
    message = is_skip && !message ? "" : message;
    if (message && self->pending_message && is_skip == self->is_pending_skip &&
        strcmp(message, self->pending_message) == 0) {
        buf_puts(self->to, ", ");
    } else if (self->lines++ < LINES_MAX) {
        put_message(self);
        put_break(self);
        self->pending_message = message;
        self->is_pending_skip = is_skip;
    } else {
        return;
    }
    put_name(self, p, first, bad, end - from);
}

static void put_head(struct writer *self, size_t p)
{
    const struct summary_project *project = &self->spec->matrix->summary->projects[p];
    if (mark_is_known(project)) {
        result_put_capped(project, self->spec->out_of, '.', self->to);
        buf_puts(self->to, " of ");
        mark_put_whole(self->spec->out_of, '.', self->to);
    } else {
        buf_puts(self->to, "no mark");
    }
    result_put_count(project, "; ", "", self->to);
    if (result_is_over(project)) {
        put_break(self);
        mark_put(project, self->spec->out_of, '.', self->to);
        buf_puts(self->to, " with extra credit, capped at the maximum");
    }
    owned_buf changes = BUF_INIT;
    result_put_points(project, &changes);
    result_put_changes(project, self->spec->out_of, "", "", &changes);
    for (const char *line = buf_str(&changes); *line; line += *line == '\n') {
        put_break(self);
        put_text(self, line, strcspn(line, "\n"));
        line += strcspn(line, "\n");
    }
    const char *message =
        visibility_message(self->spec->matrix->summary->grading, AUDIENCE_PUBLISHED, project);
    if (message) {
        put_break(self);
        put_text(self, message, strcspn(message, "\n"));
    }
}

void brief_put(const struct brief_spec *spec, size_t p, struct buf *to)
{
    struct writer writer = {.spec = spec, .to = to};
    const struct matrix *matrix = spec->matrix;
    put_head(&writer, p);
    for (size_t from = 0, end; from < matrix->test_count; from = end) {
        for (end = from + 1; end < matrix->test_count && is_same_function(matrix, from, end);)
            end++;
        put_function(&writer, p, from, end);
    }
    put_message(&writer);
    if (writer.lines > LINES_MAX) {
        put_break(&writer);
        buf_printf(to, "and %zu more", writer.lines - LINES_MAX);
    }
    if (writer.hidden > 0) {
        put_break(&writer);
        buf_printf(to, "%zu hidden test%s failed", writer.hidden, writer.hidden == 1 ? "" : "s");
    }
    if (matrix->lacks_details[p]) {
        put_break(&writer);
        buf_puts(to, RESULT_NO_DETAILS);
    }
}
