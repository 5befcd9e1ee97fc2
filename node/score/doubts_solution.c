/* Applies RULE_SOLUTION_DECIDES. If the model solution fails a test that counts
 * towards the maximum, the tests are at fault, or they start in the wrong place. Without a
 * solution, a data file that the class looks for in the wrong place shows the same. */
#include "node/score/doubts.h"

#include "node/score/lacking.h"
#include "node/score/symptoms.h"
#include "node/score/vault.h"
#include "proto/base/mem.h"

#include <string.h>

#define NONE_PASS_MIN 3 /* projects */
#define OTHER_CURES                                                                                \
    "If the tests must start in a folder of each project, or need another Python or a package, "   \
    "set `folder`, `python` or `dependencies` in testmesh.ini."

/* The lines of `doc_function.sought`. */
struct sought {
    char *path; /* owns all three */
    const char *place, *folder;
};

static struct sought read_sought(const char *text)
{
    char *rest = mem_strdup(text);
    struct sought sought = {.path = strsep(&rest, "\n")};
    sought.place = rest ? strsep(&rest, "\n") : "";
    sought.folder = rest ? rest : "";
    return sought;
}

/* Returns the cause and the remedy as whole sentences, owned. */
static char *explain_sought(const char *text)
{
    const struct sought sought = read_sought(text);
    const char *folder = *sought.folder ? sought.folder : "FOLDER";
    char *advice = mem_printf("%s is not found, but there is %s. If your course runs `cd %s; "
                              "pytest`, set `folder = %s` in testmesh.ini.",
                              sought.path, sought.place, folder, folder);
    free(sought.path);
    return advice;
}

static char *name_test(const struct weights *weights, const struct weights_function *function)
{
    const char *path = weights->grading->modules[function->module];
    return function->name ? mem_printf("%s::%s", path, function->name)
                          : mem_printf("a test in %s", path);
}

/* A grader reports a file that it cannot load as one test without points. */
bool doubts_counts_for_maximum(const struct weights_function *function)
{
    bool may_hide_points = function->source == WEIGHTS_BY_POOL && function->rule == 0;
    return !function->is_extra && (function->worth > 0 || may_hide_points);
}

bool doubts_is_passed(const struct weights_function *function)
{
    for (size_t i = 0; i < function->row_count; i++)
        if (function->rows[i].result->bad == 0 && function->rows[i].result->good > 0)
            return true;
    return false;
}

/* ---- with a solution ------------------------------------------------------------------------- */

/* Returns a sentence to precede the advice on a failure in the module `path`, or "". */
static const char *suspect_concealing(const struct doc_grading *grading, const char *path)
{
    if (!vault_conceals(grading))
        return "";
    return doc_find_hiding_rule(grading, path, path)
               ? "Hidden functions run apart from the other files' tests. If this one depends on "
                 "them, set `conceal = no` in testmesh.ini, which lets a submission read it. "
               : "The visible tests run without the hidden functions. If this one depends on them, "
                 "set `conceal = no` in testmesh.ini, which lets a submission read them. ";
}

/* `test` is a test or a module of `module`, and `failure` the function's result or NULL. The kind
 * of the warning and the remedy follow from the evidence. */
static void distrust_solution(struct doubts *self, const struct summary_module *module,
                              const char *test, const struct doc_function *failure)
{
    const struct doc_rec *rec = module->rec;
    const struct doc_plan *plan = doc_plan(self->doc, rec->p);
    const char *error = failure && failure->error ? failure->error : rec->message;
    owned_mem char *lacking = lacking_find(failure ? rec->notes : rec->message);
    const char *missing = failure && failure->lacks ? failure->lacks : lacking;
    const char *kind = "solution-fails";
    owned_mem char *finding =
        mem_printf("the solution fails %s (%s)", test, error ? error : "no message");
    owned_mem char *advice = NULL;
    bool is_of_folder = false;
    if (missing) {
        kind = "missing-package";
        advice = mem_printf("It lacks the module %s. Name its package in a requirements.txt beside "
                            "the tests, or add the module to the solution.",
                            missing);
    } else if (plan && plan->misplaced && plan->remedy) {
        kind = "misplaced";
        advice = mem_printf("Perhaps %s. %s", plan->misplaced, plan->remedy);
    } else if (failure && failure->sought) {
        advice = explain_sought(failure->sought);
        is_of_folder = true;
    } else {
        advice = mem_strdup(
            "Correct the solution or the test, or give the test no points. " OTHER_CURES);
    }
    owned_mem char *whole =
        mem_printf("%s%s", suspect_concealing(self->doc->req->grading, module->path), advice);
    if (is_of_folder)
        doubts_distrust_folder(self, finding, whole);
    else
        doubts_distrust(self, kind, "", finding, whole);
}

static void check_solution(struct doubts *self, const struct summary_project *solution)
{
    const struct weights *weights = self->weights;
    for (size_t i = 0; i < solution->module_count; i++) {
        const struct summary_module *module = &self->summary->modules[solution->first_module + i];
        if (!summary_has_given_result(module))
            continue;
        const struct weights_module *known =
            &weights->modules[doc_given_index(weights->grading, module->path)];
        if (known->is_unknown && summary_is_bad(module->outcome)) {
            distrust_solution(self, module, module->path, NULL);
            return;
        }
        for (size_t f = known->first; f < known->first + known->count; f++) {
            const struct weights_function *function = &weights->functions[f];
            const struct weights_row *row = function->controls[DOC_CONTROL_SOLUTION];
            if (!row || !row->result->fails || !doubts_counts_for_maximum(function))
                continue;
            owned_mem char *test = name_test(weights, function);
            distrust_solution(self, module, test, row->result);
            return;
        }
    }
}

/* ---- without a solution ---------------------------------------------------------------------- */

static bool is_same_path(const char *sought, const char *other)
{
    return other && strncmp(sought, other, strcspn(sought, "\n") + 1) == 0;
}

/* If nobody passes the function, returns the missing file that most projects share, and their
 * number in `count`. Otherwise returns NULL. */
static const char *find_shared_sought(const struct weights_function *function, size_t *count)
{
    const char *found = NULL;
    *count = 0;
    if (doubts_is_passed(function))
        return NULL;
    for (size_t i = 0; i < function->row_count && *count < SYMPTOMS_CLASS_MIN; i++) {
        const char *sought = function->rows[i].result->sought;
        size_t same = 0;
        for (size_t k = i; sought && k < function->row_count; k++)
            same += is_same_path(sought, function->rows[k].result->sought);
        found = same > *count ? sought : found;
        *count = same > *count ? same : *count;
    }
    return found;
}

static void check_class(struct doubts *self)
{
    struct summary *summary = self->summary;
    const struct weights *weights = self->weights;
    for (size_t f = 0; f < weights->function_count; f++) {
        size_t count;
        const char *sought = find_shared_sought(&weights->functions[f], &count);
        if (!sought || !doubts_counts_for_maximum(&weights->functions[f]))
            continue;
        if (!self->is_over && !summary->hand_in.assignment) {
            summary->is_undecided |= !summary->grading->trusts_tests;
            return;
        }
        if (count < SYMPTOMS_CLASS_MIN)
            continue;
        owned_mem char *test = name_test(weights, &weights->functions[f]);
        owned_mem char *finding =
            mem_printf("nobody passes %s, and %zu projects fail it for the same file", test, count);
        owned_mem char *advice = explain_sought(sought);
        if (summary->hand_in.assignment)
            doubts_warn(self, "misplaced", "",
                        mem_printf("The marks may be too low: %s. %s", finding, advice));
        else
            doubts_distrust_folder(self, finding, advice);
        return;
    }
}

/* The upload is refused only if the order within one file shows the danger. */
static void check_concealing(struct doubts *self)
{
    const struct weights *weights = self->weights;
    for (size_t f = 0; self->is_over && f < weights->function_count; f++) {
        const struct weights_function *function = &weights->functions[f];
        const char *advice =
            suspect_concealing(weights->grading, weights->grading->modules[function->module]);
        if (!*advice || function->row_count < SYMPTOMS_CLASS_MIN || doubts_is_passed(function))
            continue;
        owned_mem char *test = name_test(weights, function);
        doubts_warn(self, "concealed", "",
                    mem_printf("Nobody passes %s. %sA solution would show that.", test, advice));
        return;
    }
}

/* ---- in both cases --------------------------------------------------------------------------- */

/* Even a solution that passes may have another layout or other packages than the class. The early
 * attempts at an assignment may well fail everything. */
static void check_any_passes(struct doubts *self)
{
    struct summary *summary = self->summary;
    size_t failing = 0;
    bool has_tests = false; /* else check_worth() has the better reason */
    for (size_t f = 0; f < self->weights->function_count; f++) {
        const struct weights_function *function = &self->weights->functions[f];
        has_tests = has_tests || function->tests > 0;
        for (size_t i = 0; i < function->row_count; i++)
            if (function->rows[i].result->good > 0 || function->rows[i].result->credit.earned > 0)
                return;
    }
    for (size_t p = 0; p < summary->project_count; p++)
        failing += summary_has_run(summary, &summary->projects[p]) ||
                   summary->projects[p].phase != SUMMARY_FINISHED;
    if (!has_tests || failing < NONE_PASS_MIN || summary->hand_in.assignment)
        return;
    owned_mem char *finding = mem_printf("none of the %zu projects passes any test", failing);
    if (self->is_over)
        doubts_distrust(self, "none-pass", "", finding, "Look at their failures. " OTHER_CURES);
    else
        summary->is_undecided |= !summary->grading->trusts_tests;
}

void doubts_check_solution(struct doubts *self)
{
    const struct summary_project *solution = summary_control(self->summary, DOC_CONTROL_SOLUTION);
    if (!rules_apply_to_tests(self->summary->grading, RULE_SOLUTION_DECIDES) ||
        self->summary->withheld)
        return;
    if (solution)
        check_solution(self, solution);
    else
        check_class(self);
    if (!self->summary->withheld)
        check_any_passes(self);
    if (!solution && !self->summary->withheld)
        check_concealing(self);
}
