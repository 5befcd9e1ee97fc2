/* Formats the report on an instructor's tests. A `control` is the JSON key of one of the two trial
 * runs: "empty" for the empty project, which should fail every test, or "solution" for the model
 * solution, which should pass them. "nota" is the API's name for a mark. */
#include "cli/controls.h"

#include "cli/cli.h"
#include "cli/result.h"
#include "cli/tabular.h"
#include "cli/text.h"
#include "cli/warnings.h"
#include "proto/base/mem.h"

#include <string.h>

#define PROBLEM_SHOWN 2000

static bool has_solution(const json_t *report)
{
    return json_is_object(json_object_get(report, "solution"));
}

static const json_t *control_mark(const json_t *report, const char *control)
{
    const json_t *mark = json_object_get(json_object_get(report, control), "nota");
    return json_is_number(mark) ? mark : NULL;
}

/* Adds the cell with a test's outcome in one control run. Partial credit and any outcome other than
 * `expected` are highlighted. */
static void add_outcome(struct tabular *table, const json_t *test, const char *control,
                        const char *expected)
{
    const char *outcome = json_in_str(test, control, "-");
    owned_mem char *key = mem_printf("%s_earned", control);
    double earned = json_in_real(test, key, 0);
    if (earned != 0 && earned != json_in_real(test, "points", 0))
        tabular_add(table, TEXT_ODD, "earns %.4g", earned);
    else
        tabular_add(table, strcmp(outcome, expected) == 0 ? TEXT_PLAIN : TEXT_ODD, "%s", outcome);
}

static void add_test(struct tabular *table, const json_t *test, bool with_solution)
{
    const char *visibility = json_in_str(test, "visibility", "visible");
    tabular_add(table, TEXT_PLAIN, "%s", json_in_str(test, "id", ""));
    if (json_is_integer(json_object_get(test, "cases")))
        tabular_add(table, TEXT_PLAIN, "%lld", (long long)json_in_int(test, "cases", 0));
    else
        tabular_add(table, TEXT_PLAIN, "?");
    tabular_add(table, TEXT_PLAIN, "%s%g", json_in_bool(test, "extra", false) ? "extra " : "",
                json_in_real(test, "points", 0));
    tabular_add(table, TEXT_PLAIN, "%s",
                strcmp(visibility, "visible") == 0     ? "visible"
                : strcmp(visibility, "name") == 0      ? "name only"
                : strcmp(visibility, "published") == 0 ? "if published"
                                                       : "count only");
    add_outcome(table, test, "empty", "failed");
    if (with_solution)
        add_outcome(table, test, "solution", "passed");
}

static void put_table(const json_t *report, size_t width, bool colour, struct buf *out)
{
    static const struct tabular_column columns[] = {
        {.title = "test", .kind = TABULAR_PATH},
        {.title = "cases", .kind = TABULAR_NUMBER, .drop_rank = 1},
        {.title = "points", .kind = TABULAR_NUMBER, .min_width = 10},
        {.title = "visibility", .min_width = 12},
        {.title = "empty", .min_width = 10},
        {.title = "solution"},
    };
    const json_t *tests = json_object_get(report, "tests");
    size_t count = json_array_size(tests);
    owned_tabular table = {.columns = columns,
                           .column_count = countof(columns) - (has_solution(report) ? 0 : 1)};
    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++)
        add_test(&table, json_array_get(tests, i), has_solution(report));
    tabular_put(&table, width, colour, out);
    double points = json_in_real(report, "points", 0);
    buf_printf(out, "%zu test%s, %g point%s\n\n", count, count == 1 ? "" : "s", points,
               points == 1 ? "" : "s");
}

static void put_control(const json_t *report, const char *control, const char *title,
                        struct buf *out)
{
    const json_t *mark = control_mark(report, control);
    buf_puts(out, title);
    if (mark == NULL) {
        buf_puts(out, "no mark\n");
        return;
    }
    text_mark(json_number_value(mark), out);
    buf_printf(out, " of %g\n", json_in_real(report, "scale", RESULT_SCALE));
}

static void put_verdict(const json_t *report, bool colour, struct buf *out)
{
    const json_t *problems = json_object_get(report, "problems");
    bool is_ok = json_in_bool(report, "ok", false);
    text_styled(is_ok ? TEXT_GOOD : TEXT_BAD, is_ok ? "the check passed" : "the check failed",
                colour, out);
    buf_puts(out, json_array_size(problems) > 0 ? ":\n" : "\n");
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const char *problem = json_string_value(json_array_get(problems, i));
        buf_puts(out, "  ");
        text_safe(problem != NULL ? problem : "", PROBLEM_SHOWN, out);
        buf_putc(out, '\n');
    }
}

void controls_put(const json_t *report, size_t width, bool colour, struct buf *out)
{
    if (warnings_put(report, colour, out) > 0)
        buf_putc(out, '\n');
    put_table(report, width, colour, out);
    put_control(report, "empty", "empty project: ", out);
    if (has_solution(report))
        put_control(report, "solution", "solution:      ", out);
    else
        buf_puts(out, "solution:      none; name one with --solution PATH\n");
    put_verdict(report, colour, out);
}

int controls_exit_code(const json_t *report)
{
    if (json_in_bool(report, "ok", false))
        return CLI_PASSED;
    if (strcmp(json_in_str(report, "status", ""), "cancelled") == 0)
        return CLI_CANCELLED;
    bool lacks_mark = control_mark(report, "empty") == NULL ||
                      (has_solution(report) && control_mark(report, "solution") == NULL);
    return lacks_mark && warnings_withheld(report) == NULL ? CLI_CLUSTER : CLI_FAILED;
}
