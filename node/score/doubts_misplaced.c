/* Withholds the marks if the instructor's files seem to be placed where the tests cannot work.
 *
 * A "witness" is a project whose plan has a sign of that (runner/intake/given/misplaced.h). The
 * sign counts only if some test with points fails for every witness. If the solution is a witness,
 * it decides alone. Otherwise half of the class must be witnesses. A single project and the
 * attempts at an assignment then get only a warning, so that no student decides about another's
 * mark. */
#include "node/score/doubts.h"

#include "node/score/symptoms.h"
#include "proto/base/mem.h"

/* Returns the project's plan if it has a sign; else NULL. */
static const struct doc_plan *find_sign(const struct doubts *self, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(self->doc, p);
    return plan && plan->misplaced && plan->remedy ? plan : NULL;
}

/* Returns how many witnesses fail the function; 0 if one passes it. The witness is `control`, or
 * the witnesses are students if that is NULL. */
static size_t count_failing(const struct doubts *self, const struct weights_function *function,
                            const struct summary_project *control)
{
    size_t failing = 0;
    for (size_t i = 0; i < weights_rows_with_controls(function); i++) {
        const struct weights_row *row = &function->rows[i];
        bool is_asked = control ? row->p == control->p : i < function->row_count;
        if (!is_asked || !find_sign(self, row->p))
            continue;
        if (row->result->bad == 0 && row->result->good > 0)
            return 0;
        failing += row->result->bad > 0;
    }
    return failing;
}

static size_t count_most_failing(const struct doubts *self, const struct summary_project *control)
{
    size_t most = 0;
    for (size_t i = 0; i < self->weights->function_count; i++) {
        const struct weights_function *function = &self->weights->functions[i];
        size_t failing = function->worth > 0 ? count_failing(self, function, control) : 0;
        most = failing > most ? failing : most;
    }
    return most;
}

static void distrust_placement(struct doubts *self, const struct doc_plan *sign, const char *whom)
{
    owned_mem char *finding = mem_printf("a test fails for %s: %s", whom, sign->misplaced);
    doubts_distrust(self, "misplaced", "", finding, sign->remedy);
}

static void warn_of_placement(struct doubts *self, const struct doc_plan *sign)
{
    doubts_warn(self, "misplaced", "",
                mem_printf("Tests may fail because %s. %s", sign->misplaced, sign->remedy));
}

static void check_students(struct doubts *self)
{
    struct summary *summary = self->summary;
    const struct doc_plan *sign = NULL;
    for (uint32_t p = 0; !sign && p < summary->project_count; p++)
        sign = find_sign(self, p);
    size_t failing = sign ? count_most_failing(self, NULL) : 0;
    if (failing == 0)
        return;
    if (!self->is_over && !summary->hand_in.assignment) {
        summary->is_undecided |= !summary->grading->trusts_tests;
    } else if (2 * failing < summary->project_count) {
        return;
    } else if (summary->hand_in.assignment || failing < SYMPTOMS_CLASS_MIN) {
        warn_of_placement(self, sign);
    } else {
        owned_mem char *whom = mem_printf("%zu of %zu projects", failing, summary->project_count);
        distrust_placement(self, sign, whom);
    }
}

void doubts_check_misplaced(struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    const struct summary_project *empty = summary_control(summary, DOC_CONTROL_EMPTY);
    if (summary->withheld ||
        (solution && rules_apply_to_tests(summary->grading, RULE_SOLUTION_DECIDES)))
        return;
    if (solution && find_sign(self, solution->p)) {
        if (count_most_failing(self, solution) > 0)
            distrust_placement(self, find_sign(self, solution->p), "the solution");
    } else if (summary->project_count > 0) {
        check_students(self);
    } else if (count_most_failing(self, empty) > 0) { /* a check, or a new assignment */
        warn_of_placement(self, find_sign(self, empty->p));
    }
}
