/* Writes the report on an instructor's tests: a verdict, the marks of the control runs (an empty
 * project and the model solution), and each test function's points, visibility and outcomes. */
#include "node/apps/exports/checkup.h"

#include "node/marks/mark.h"
#include "node/marks/visibility.h"
#include "node/score/weights.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static const char *const control_names[DOC_CONTROLS] = {"empty", "solution"};
static const char *const earned_names[DOC_CONTROLS] = {"empty_earned", "solution_earned"};

static const char *outcome_of(const struct weights_row *row)
{
    if (!row)
        return NULL;
    return row->result->bad > 0 ? "failed" : row->result->good > 0 ? "passed" : "skipped";
}

/* Extra credit must not make up for a test that the solution fails. */
static bool loses_points(const struct weights *weights)
{
    for (size_t i = 0; i < weights->function_count; i++) {
        const struct weights_function *function = &weights->functions[i];
        const struct weights_row *row = function->controls[DOC_CONTROL_SOLUTION];
        if (row && row->result->bad > 0 && !function->is_extra &&
            weights_earned(weights, function, row) < (int64_t)function->worth)
            return true;
    }
    return false;
}

static void put_verdict(struct json_out *out, const struct weights *weights)
{
    const struct summary *summary = weights->summary;
    const struct summary_project *empty = summary_control(summary, DOC_CONTROL_EMPTY);
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    const char *problems[4];
    size_t count = 0;
    if (summary->hand_in.assignment && rules_apply_to_tests(weights->grading, RULE_REAL_RUNNERS) &&
        weights_lack_maximum(weights))
        problems[count++] = "The tests state no maximum, so each attempt would be measured against "
                            "its own sum of points. Set \"maximum\" in testmesh.ini, or name a "
                            "solution.";
    if (!mark_is_known(empty) || (solution && !mark_is_known(solution))) {
        problems[count++] = "The control runs have not finished.";
    } else if (summary->withheld) {
        problems[count++] = summary->withheld;
    } else {
        /* A set-up may need a student's files, so a solution decides whether it works. */
        if (empty->outcome == OUTCOME_SETUP_FAILED && !solution)
            problems[count++] = "The tests cannot be set up.";
        if (summary_has_full_marks(empty))
            problems[count++] =
                "An empty project gets full marks. If the model solution lies among "
                "the tests, name it with the key \"solution\" in testmesh.ini, or "
                "with --solution.";
        if (solution && (!summary_has_full_marks(solution) || loses_points(weights)))
            problems[count++] = "The solution does not get full marks.";
    }
    json_out_key_bool(out, "ok", count == 0);
    json_out_key_array(out, "problems");
    for (size_t i = 0; i < count; i++)
        json_out_str(out, problems[i]);
    json_out_close_array(out);
}

static void put_controls(struct json_out *out, const struct summary *summary)
{
    for (enum doc_control which = 0; which < DOC_CONTROLS; which++) {
        const struct summary_project *control = summary_control(summary, which);
        json_out_key(out, control_names[which]);
        if (!control) {
            json_out_null(out);
            continue;
        }
        json_out_open_object(out);
        json_out_key(out, "nota");
        if (mark_is_known(control))
            json_out_real(out, control->marks.nota_e5 / 1e5, 5);
        else
            json_out_null(out);
        json_out_close_object(out);
    }
}

struct line {
    char *id;
    const struct weights_function *function;
};

static int by_id(const void *a, const void *b)
{
    return strcmp(((const struct line *)a)->id, ((const struct line *)b)->id);
}

static void put_test(struct json_out *out, const struct weights *weights, const struct line *line)
{
    const struct doc_grading *grading = weights->grading;
    const struct weights_function *function = line->function;
    enum visibility reported = VISIBILITY_ALL;
    for (size_t i = 0; i < weights_rows_with_controls(function); i++)
        if (function->rows[i].result->credit.visibility > reported)
            reported = function->rows[i].result->credit.visibility;
    json_out_open_object(out);
    json_out_key_str(out, "id", line->id);
    json_out_key(out, "cases");
    const struct weights_row *empty = function->controls[DOC_CONTROL_EMPTY];
    if (function->collected > 0)
        json_out_uint(out, function->collected);
    else if (empty && !empty->result->is_missed && function->tests > 0 && function->row_count == 0)
        json_out_uint(out, function->tests);
    else
        json_out_null(out);
    json_out_key_real(out, "points", (double)function->worth / WEIGHTS_POINT, 3);
    json_out_key_bool(out, "extra", function->is_extra);
    json_out_key_str(out, "visibility",
                     visibility_name(visibility_over_time(
                         grading, grading->modules[function->module], line->id, reported)));
    for (enum doc_control which = 0; which < DOC_CONTROLS; which++)
        json_out_key_str(out, control_names[which], outcome_of(function->controls[which]));
    for (enum doc_control which = 0; which < DOC_CONTROLS; which++) {
        const struct weights_row *row = function->controls[which];
        if (row && row->result->credit.is_reported)
            json_out_key_real(out, earned_names[which],
                              (double)weights_earned(weights, function, row) / WEIGHTS_POINT, 3);
    }
    json_out_close_object(out);
}

static void put_tests(struct json_out *out, const struct weights *weights)
{
    const struct doc_grading *grading = weights->grading;
    owned_mem struct line *lines = mem_new_array(weights->function_count + 1, sizeof *lines);
    double points = 0;
    for (size_t i = 0; i < weights->function_count; i++) {
        const struct weights_function *function = &weights->functions[i];
        lines[i] = (struct line){mem_printf("%s::%s", grading->modules[function->module],
                                            function->name ? function->name : "?"),
                                 function};
    }
    for (size_t m = 0; m < grading->module_count; m++)
        points += (double)weights->modules[m].worth / WEIGHTS_POINT;
    if (weights->maximum > 0)
        points = (double)weights->maximum / WEIGHTS_POINT;
    qsort(lines, weights->function_count, sizeof *lines, by_id);
    json_out_key_real(out, "points", points, 3);
    json_out_key_array(out, "tests");
    for (size_t i = 0; i < weights->function_count; i++) {
        put_test(out, weights, &lines[i]);
        free(lines[i].id);
    }
    json_out_close_array(out);
}

void checkup_put(struct json_out *out, const struct summary *summary)
{
    assert(summary->control_count > 0);
    owned_weights weights;
    weights_init(&weights, summary);
    put_verdict(out, &weights);
    put_controls(out, summary);
    put_tests(out, &weights);
}
