/* Withholds the marks if the whole class shows that the instructor's tests are at fault. Either an
 * import fails for the model solution (without one, for every project that reaches it), so the
 * tests probably lack a package. Or every project gets full marks, even an empty one ("free
 * marks"). While results are outstanding, such a suspicion only leaves the marks undecided. */
#include "node/score/doubts.h"

#include "node/score/lacking.h"
#include "node/score/symptoms.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* Reports a missing package. `key` identifies an import that failed in `first` or in a later
 * project. */
static void report_failed_import(struct doubts *self, const struct summary_project *first,
                                 uint32_t key, const char *affected, const char *other_cause)
{
    const struct summary *summary = self->summary;
    owned_mem char *line = NULL;
    for (size_t p = first->p; !line && p < summary->project_count + summary->control_count; p++)
        line = symptoms_find_import(summary, &summary->projects[p], key);
    assert(line);
    int len = (int)strcspn(line, " ");
    owned_mem char *finding =
        mem_printf("the import of %.*s in%s, fails for %s", len, line, line + len, affected);
    owned_mem char *advice = mem_printf("Either the tests lack a package, which belongs in a "
                                        "requirements.txt beside them, or %s.",
                                        other_cause);
    doubts_distrust(self, "missing-package", "", finding, advice);
}

/* Returns the name of a missing Python module that costs the solution points in `module`; owned, or
 * NULL. The result's notes are searched too, since they hold the failed cells of an imported
 * notebook. */
static char *find_missing_package(const struct weights *weights,
                                  const struct summary_module *module)
{
    const struct doc_rec *rec = module->rec;
    uint32_t index = doc_given_index(weights->grading, module->path);
    bool loses_points = false;
    if (weights->modules[index].is_unknown)
        return lacking_find(rec->message);
    for (size_t f = 0; f < rec->function_count; f++) {
        const struct doc_function *result = &rec->functions[f];
        const struct weights_function *function = weights_find(weights, index, result->id);
        /* A grader reports a file that it cannot load as one test without points. */
        bool may_hide_points = function->source == WEIGHTS_BY_POOL && function->rule == 0;
        if (result->bad == 0 || (function->worth == 0 && !may_hide_points))
            continue;
        if (result->lacks)
            return mem_strdup(result->lacks);
        loses_points = true;
    }
    return loses_points ? lacking_find(rec->notes) : NULL;
}

static void check_solution(struct doubts *self, const struct summary_project *solution)
{
    for (size_t i = 0; i < solution->module_count; i++) {
        const struct summary_module *module = &self->summary->modules[solution->first_module + i];
        owned_mem char *name =
            summary_has_given_result(module) ? find_missing_package(self->weights, module) : NULL;
        if (!name)
            continue;
        owned_mem char *finding = mem_printf(
            "the solution fails tests of %s for lack of the module %s", module->path, name);
        doubts_distrust(self, "missing-package", module->path, finding,
                        "Name its package in a requirements.txt beside the tests, or add the "
                        "module to the solution.");
        return;
    }
}

/* Says whether the empty project is still to run, and no result so far is below full marks. */
static bool may_have_free_marks(const struct summary *summary, const struct symptoms *all)
{
    for (size_t p = 0; p < summary->project_count; p++)
        if (all[p].is_known && !summary_has_full_marks(&summary->projects[p]))
            return false;
    return summary_control(summary, DOC_CONTROL_EMPTY)->phase != SUMMARY_FINISHED;
}

void doubts_check_class(struct doubts *self)
{
    struct summary *summary = self->summary;
    if (!rules_apply_to_tests(summary->grading, RULE_CLASS_SYMPTOMS) || summary->withheld)
        return;
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    bool is_narrow = solution && !rules_apply_to_tests(summary->grading, RULE_SOLUTION_DECIDES);
    uint32_t key = is_narrow ? symptoms_of(summary, solution).imports[0] : 0;
    if (key)
        report_failed_import(self, solution, key, "the solution",
                             "nobody submitted that module as a part of the solution");
    else if (is_narrow && rules_apply_to_tests(summary->grading, RULE_SOLUTION_IMPORTS))
        check_solution(self, solution);
    owned_mem struct symptoms *all = mem_new_array(summary->project_count + 1, sizeof *all);
    for (size_t p = 0; p < summary->project_count; p++)
        all[p] = symptoms_of(summary, &summary->projects[p]);
    struct symptoms_shared shared = symptoms_share(all, summary->project_count);
    size_t lacking = solution ? 0 : shared.lacking;
    /* An assignment can always get more hand-ins, so the attempts marked so far decide. */
    bool is_assignment = summary->hand_in.assignment != 0;
    if (!self->is_over && !is_assignment) {
        summary->is_undecided |=
            !summary->grading->trusts_tests &&
            (lacking || shared.free_marks || may_have_free_marks(summary, all));
    } else if (lacking >= SYMPTOMS_CLASS_MIN) {
        owned_mem char *affected = mem_printf("all %zu projects that reach it", lacking);
        report_failed_import(self, summary->projects, shared.import, affected,
                             "nobody submitted that module");
    } else if (shared.free_marks >= (is_assignment ? SYMPTOMS_CLASS_MIN : 1)) {
        doubts_distrust(
            self, "all-pass", "", SYMPTOMS_FREE_MARKS,
            "The tests may import a solution that lies among them: remove it, or name it with "
            "the key \"solution\" in testmesh.ini or with --solution.");
    }
}

void doubts_withhold_attempt(struct summary *summary)
{
    struct doubts self = {.summary = summary, .capacity = summary->warning_count};
    assert(summary->hand_in.student);
    doubts_withhold(&self, "class-withheld", "",
                    mem_strdup("This attempt gets no mark while the marks of its assignment are "
                               "withheld. The assignment's warnings give the reason."));
    summary->projects[0].has_nota = summary->has_mean_nota = false;
}
