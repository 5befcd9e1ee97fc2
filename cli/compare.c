/* Compares an earlier evaluation (`a`) with a later one (`b`) by their grids, the tables of outcome
 * letters. The tests are matched by name once; then the two sorted lists of projects are merged,
 * and each common project is compared letter by letter. */
#include "cli/compare.h"

#include "cli/labels.h"
#include "cli/points.h"
#include "cli/text.h"
#include "proto/base/grade.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

#define NAME_SHOWN    300
#define PROJECT_WIDTH 40

/* ---- joining --------------------------------------------------------------------------------- */

struct named_index {
    const char *name;
    size_t index;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(((const struct named_index *)a)->name, ((const struct named_index *)b)->name);
}

/* Returns an owned array that gives, for each test of `b`, its index in `a` or SIZE_MAX. Also
 * counts the tests that only one side has. */
static size_t *join_tests(struct compare *self)
{
    const struct grid *a = self->a.grid, *b = self->b.grid;
    owned_mem struct named_index *sorted_tests =
        mem_new_array(a->test_count + 1, sizeof *sorted_tests);
    size_t *earlier_index = mem_new_array(b->test_count + 1, sizeof *earlier_index);
    for (size_t i = 0; i < a->test_count; i++)
        sorted_tests[i] = (struct named_index){a->tests[i] + self->a.folder_len, i};
    qsort(sorted_tests, a->test_count, sizeof *sorted_tests, compare_names);
    self->a.test_count = a->test_count;
    self->b.test_count = 0;
    for (size_t i = 0; i < b->test_count; i++) {
        const struct named_index wanted = {.name = b->tests[i] + self->b.folder_len};
        const struct named_index *found =
            bsearch(&wanted, sorted_tests, a->test_count, sizeof *sorted_tests, compare_names);
        earlier_index[i] = found != NULL ? found->index : SIZE_MAX;
        self->a.test_count -= found != NULL;
        self->b.test_count += found == NULL;
    }
    return earlier_index;
}

/* Returns the length of "tests/" or "test/" if all tests are in that folder, or else 0. */
static size_t measure_folder(const struct grid *grid)
{
    bool is_singular = grid->test_count > 0 && str_starts_with(grid->tests[0], "test/");
    const char *folder = is_singular ? "test/" : "tests/";
    for (size_t i = 0; i < grid->test_count; i++)
        if (!str_starts_with(grid->tests[i], folder))
            return 0;
    return strlen(folder);
}

/* Like join_tests(). If no name is on both sides, the tests may have entered or left that folder.
 */
static size_t *join_moved_tests(struct compare *self)
{
    owned_mem size_t *earlier_index = join_tests(self);
    if (self->b.test_count < self->b.grid->test_count)
        return steal_ptr(&earlier_index);
    self->a.folder_len = measure_folder(self->a.grid);
    self->b.folder_len = measure_folder(self->b.grid);
    return join_tests(self);
}

/* Returns -1 for a failure or an error, 1 for a pass, and 0 for any other outcome. */
static int outcome_sign(char letter)
{
    return grid_is_bad(letter) ? -1 : letter == '.' || letter == 'X' ? 1 : 0;
}

/* Records the points that a test earned before and after, when its outcome sign is unchanged.
 * Returns whether they differ. */
static bool compare_credit(const struct compare *self, const char *project, size_t earlier_index,
                           struct compare_change *change)
{
    struct grid_credit then, now;
    bool had_value = grid_credit(self->a.grid, project, self->a.grid->tests[earlier_index], &then);
    bool has_value = grid_credit(self->b.grid, project, change->test, &now);
    if (!had_value && !has_value)
        return false;
    double share = outcome_sign(change->after) > 0; /* without partial credit: all or nothing */
    if (!had_value)
        then = (struct grid_credit){share * now.points, now.points};
    if (!has_value)
        now = (struct grid_credit){share * then.points, then.points};
    change->earned_before = then.earned;
    change->earned_after = now.earned;
    change->is_credit_change = true;
    return then.earned != now.earned;
}

static void compare_letters(struct compare_row *row, const struct compare *self,
                            const size_t *earlier_index, const char *before, const char *after)
{
    row->changes = mem_new_array(self->b.grid->test_count + 1, sizeof *row->changes);
    for (size_t i = 0; i < self->b.grid->test_count; i++) {
        if (earlier_index[i] == SIZE_MAX)
            continue;
        struct compare_change change = {
            .test = self->b.grid->tests[i], .before = before[earlier_index[i]], .after = after[i]};
        int now = outcome_sign(change.after), then = outcome_sign(change.before);
        if (now == then && !compare_credit(self, row->project, earlier_index[i], &change))
            continue;
        row->changes[row->change_count++] = change;
        row->passing += now > 0 && then < 0;
        row->failing += now < 0 && then >= 0;
    }
}

/* Writes a project's mark out of `scale`, exact and in hundredths. Returns false if it has none. */
static bool find_mark(const struct result *result, const char *name, double scale, double *mark,
                      uint64_t *shown)
{
    const struct result_project *project = result_find(result, name);
    if (project == NULL || !project->has_nota)
        return false;
    *mark = project->nota * (scale / result->scale);
    *shown = grade_convert(grade_from_real(project->nota), (uint32_t)result->scale,
                           (uint32_t)scale * 100);
    return true;
}

static void add_row(struct compare *self, const size_t *earlier_index, const struct grid_row *a,
                    const struct grid_row *b)
{
    struct compare_row *row = &self->rows[self->row_count++];
    row->project = b->project;
    row->label = labels_of(self->b.result->labels, b->project);
    row->has_before =
        find_mark(self->a.result, a->project, self->scale, &row->before, &row->before_shown);
    row->has_after =
        find_mark(self->b.result, b->project, self->scale, &row->after, &row->after_shown);
    compare_letters(row, self, earlier_index, a->letters, b->letters);
    self->passing += row->passing;
    self->failing += row->failing;
}

static void add_unmatched(struct compare_side *side, const char *project)
{
    side->projects[side->project_count++] = project;
}

/* The merge relies on both grids having their projects in byte order. */
void compare_init(struct compare *out, const struct grid *a, const struct result *a_result,
                  const struct grid *b, const struct result *b_result)
{
    *out = (struct compare){.a = {.grid = a, .result = a_result},
                            .b = {.grid = b, .result = b_result},
                            .scale = b_result->scale};
    out->a.projects = mem_new_array(a->row_count + 1, sizeof(void *));
    out->b.projects = mem_new_array(b->row_count + 1, sizeof(void *));
    out->rows = mem_new_array(b->row_count + 1, sizeof *out->rows);
    owned_mem size_t *earlier_index = join_moved_tests(out);
    for (size_t i = 0, k = 0; i < a->row_count || k < b->row_count;) {
        int order = i == a->row_count   ? 1
                    : k == b->row_count ? -1
                                        : strcmp(a->rows[i].project, b->rows[k].project);
        if (order < 0)
            add_unmatched(&out->a, a->rows[i++].project);
        else if (order > 0)
            add_unmatched(&out->b, b->rows[k++].project);
        else
            add_row(out, earlier_index, &a->rows[i++], &b->rows[k++]);
    }
}

void compare_fini(struct compare *self)
{
    for (size_t i = 0; i < self->row_count; i++)
        free(self->rows[i].changes);
    free(self->rows);
    free(self->a.projects);
    free(self->b.projects);
    *self = (struct compare){0};
}

/* ---- a table --------------------------------------------------------------------------------- */

/* Returns whether points by hand exist beside the compared marks, which are always the tests'. */
static bool omits_points(const struct compare *self)
{
    return self->a.result->has_criteria || self->b.result->has_criteria;
}

static bool is_changed(const struct compare_row *row)
{
    return row->change_count > 0 || row->has_before != row->has_after ||
           row->before_shown != row->after_shown;
}

static void put_mark(bool has_value, uint64_t hundredths, int width, struct buf *out)
{
    owned_buf mark = BUF_INIT;
    grade_put(hundredths, '.', &mark);
    buf_printf(out, "%*s", width, has_value ? buf_str(&mark) : "-");
}

/* Appends a list such as "now pass: test_mul[1-2], test_div", of the changed tests whose new
 * outcome_sign() is `wanted`. */
static void put_tests(const struct compare *self, const struct compare_row *row, int wanted,
                      const char *title, struct buf *out)
{
    owned_mem const char **tests = mem_new_array(row->change_count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < row->change_count; i++)
        if (!row->changes[i].is_credit_change && outcome_sign(row->changes[i].after) == wanted)
            tests[count++] = row->changes[i].test;
    if (count == 0)
        return;
    buf_printf(out, "  %s: ", title);
    grid_put_list(self->b.grid, tests, count, out);
}

/* Appends the changes of partial credit, such as "points: test_mul 2 -> 3". */
static void put_credits(const struct compare *self, const struct compare_row *row, struct buf *out)
{
    const char *prefix = "  points: ";
    for (size_t i = 0; i < row->change_count; i++) {
        const char *test = row->changes[i].test;
        if (!row->changes[i].is_credit_change)
            continue;
        buf_puts(out, prefix);
        grid_put_list(self->b.grid, &test, 1, out);
        buf_printf(out, " %g -> %g", row->changes[i].earned_before, row->changes[i].earned_after);
        prefix = ", ";
    }
}

static void put_row(const struct compare *self, const struct compare_row *row, size_t name_width,
                    bool colour, struct buf *out)
{
    owned_buf name = BUF_INIT;
    owned_buf marks = BUF_INIT;
    text_safe(row->label, NAME_SHOWN, &name);
    text_cell(buf_str(&name), name_width, true, out);
    buf_putc(out, ' ');
    put_mark(row->has_before, row->before_shown, 6, &marks);
    buf_puts(&marks, " -> ");
    put_mark(row->has_after, row->after_shown, 5, &marks);
    text_styled(row->after < row->before   ? TEXT_BAD
                : row->after > row->before ? TEXT_GOOD
                                           : TEXT_PLAIN,
                buf_str(&marks), colour, out);
    put_tests(self, row, 1, "now pass", out);
    put_tests(self, row, -1, "now fail", out);
    put_tests(self, row, 0, "no result now", out);
    put_credits(self, row, out);
    buf_putc(out, '\n');
}

static void put_unmatched(const struct compare_side *side, const char *ordinal, struct buf *out)
{
    for (size_t i = 0; i < side->project_count; i++) {
        buf_puts(out, i > 0 ? ", " : "only in the ");
        if (i == 0)
            buf_printf(out, "%s: ", ordinal);
        text_safe(labels_of(side->result->labels, side->projects[i]), NAME_SHOWN, out);
    }
    if (side->project_count > 0)
        buf_putc(out, '\n');
    if (side->test_count > 0)
        buf_printf(out, "%zu test%s only in the %s\n", side->test_count,
                   side->test_count == 1 ? " is" : "s are", ordinal);
}

static void put_folder(const struct compare_side *side, const char *after, struct buf *out)
{
    owned_mem char *folder = mem_strndup(side->grid->tests[0], side->folder_len);
    text_safe(*folder ? folder : "the top folder", NAME_SHOWN, out);
    buf_puts(out, after);
}

void compare_put_pairing(const struct compare *self, struct buf *out)
{
    if (self->a.folder_len + self->b.folder_len == 0 ||
        self->b.test_count == self->b.grid->test_count)
        return;
    put_folder(&self->a, " of the first is compared with ", out);
    put_folder(&self->b, " of the second", out);
}

void compare_put_table(const struct compare *self, bool colour, struct buf *out)
{
    size_t name_width = 0, changed = 0;
    for (size_t i = 0; i < self->row_count; i++) {
        size_t len = text_columns(self->rows[i].label);
        if (!is_changed(&self->rows[i]))
            continue;
        changed++;
        name_width = len > name_width ? len : name_width;
    }
    if (changed > 0 && omits_points(self))
        buf_puts(out, "the " POINTS_TESTS_MARK "s, without points by hand:\n");
    name_width = name_width < PROJECT_WIDTH ? name_width : PROJECT_WIDTH;
    for (size_t i = 0; i < self->row_count; i++)
        if (is_changed(&self->rows[i]))
            put_row(self, &self->rows[i], name_width, colour, out);
    buf_printf(out, "%zu of %zu projects changed: %zu tests pass now, %zu fail now\n", changed,
               self->row_count, self->passing, self->failing);
    put_unmatched(&self->a, "first", out);
    put_unmatched(&self->b, "second", out);
}

/* ---- JSON ------------------------------------------------------------------------------------ */

static const char *outcome_of_letter(char letter)
{
    static const struct {
        char letter;
        const char *name;
    } outcomes[] = {{'.', "passed"},  {'F', "failed"},  {'E', "error"},
                    {'s', "skipped"}, {'x', "xfailed"}, {'X', "xpassed"}};
    for (size_t i = 0; i < countof(outcomes); i++)
        if (outcomes[i].letter == letter)
            return outcomes[i].name;
    return NULL;
}

static void put_number(struct json_out *out, const char *key, bool has_value, double number)
{
    json_out_key(out, key);
    if (has_value)
        json_out_real(out, number, 5);
    else
        json_out_null(out);
}

static void put_earned(struct json_out *out, const struct compare_row *row)
{
    bool is_open = false;
    for (size_t i = 0; i < row->change_count; i++) {
        if (!row->changes[i].is_credit_change)
            continue;
        if (!is_open) {
            json_out_key_object(out, "earned");
        }
        is_open = true;
        json_out_key_array(out, row->changes[i].test);
        json_out_real(out, row->changes[i].earned_before, 5);
        json_out_real(out, row->changes[i].earned_after, 5);
        json_out_close_array(out);
    }
    if (is_open)
        json_out_close_object(out);
}

static void put_project(struct json_out *out, const struct compare_row *row)
{
    json_out_key_object(out, row->project);
    put_number(out, "mark_before", row->has_before, row->before);
    put_number(out, "mark", row->has_after, row->after);
    json_out_key_object(out, "tests");
    for (size_t i = 0; i < row->change_count; i++) {
        json_out_key_array(out, row->changes[i].test);
        json_out_str(out, outcome_of_letter(row->changes[i].before));
        json_out_str(out, outcome_of_letter(row->changes[i].after));
        json_out_close_array(out);
    }
    json_out_close_object(out);
    put_earned(out, row);
    json_out_close_object(out);
}

static void put_names(struct json_out *out, const char *key, const struct compare_side *side)
{
    json_out_key_array(out, key);
    for (size_t i = 0; i < side->project_count; i++)
        json_out_str(out, side->projects[i]);
    json_out_close_array(out);
}

void compare_put_json(const struct compare *self, struct buf *text)
{
    struct json_out out;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_object(&out, "projects");
    for (size_t i = 0; i < self->row_count; i++)
        if (is_changed(&self->rows[i]))
            put_project(&out, &self->rows[i]);
    json_out_close_object(&out);
    if (omits_points(self))
        json_out_key_bool(&out, "tests_only", true);
    put_names(&out, "only_first", &self->a);
    put_names(&out, "only_second", &self->b);
    json_out_close_object(&out);
    buf_putc(text, '\n');
}
