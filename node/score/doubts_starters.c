/* Applies RULE_STARTER_FILES. A starter file among the tests replaces the work of those students
 * who have filled it in, so nobody passes its tests. Only those students get no mark: a student's
 * file never affects a classmate. */
#include "node/score/doubts.h"

#include "proto/base/mem.h"

#include <string.h>

#define NAMES_MAX 40

static bool has_unpassed_test(const struct weights *weights, const struct weights_module *module)
{
    for (size_t i = module->first; i < module->first + module->count; i++)
        if (doubts_counts_for_maximum(&weights->functions[i]) &&
            !doubts_is_passed(&weights->functions[i]))
            return true;
    return module->is_unknown;
}

/* Returns a module that imports or names `file`, and has a test that nobody passes; or NULL. */
static const char *find_unpassed_user(const struct weights *weights, const char *file)
{
    const struct doc_grading *grading = weights->grading;
    for (size_t i = 0; i < grading->use_count; i++) {
        const char *use = grading->uses[i], *end = strstr(use, "::");
        if (!end || strcmp(end + 2, file) != 0)
            continue;
        owned_mem char *module = mem_strndup(use, (size_t)(end - use));
        if (doc_is_given(grading, module) &&
            has_unpassed_test(weights, &weights->modules[doc_given_index(grading, module)]))
            return grading->modules[doc_given_index(grading, module)];
    }
    return NULL;
}

static bool is_replaced(const struct doc_plan *plan, const char *file)
{
    for (size_t i = 0; plan && i < plan->replacing.count; i++)
        if (strcmp(plan->replacing.items[i], file) == 0)
            return true;
    return false;
}

bool doubts_check_starter(struct doubts *self, const char *file)
{
    struct summary *summary = self->summary;
    if (!self->is_over || summary->hand_in.assignment || summary->grading->trusts_tests ||
        summary->control_count > DOC_CONTROL_SOLUTION ||
        !rules_apply_to_tests(summary->grading, RULE_STARTER_FILES))
        return false;
    const char *module = find_unpassed_user(self->weights, file);
    owned_buf names = BUF_INIT;
    size_t count = 0;
    for (uint32_t p = 0; module && p < summary->project_count; p++) {
        struct summary_project *project = &summary->projects[p];
        if (!is_replaced(doc_plan(self->doc, p), file))
            continue;
        project->has_nota = false;
        project->is_ungraded = true;
        project->message = "no mark: a file of the instructor's replaces a submitted one";
        if (count++ < NAMES_MAX)
            buf_printf(&names, "%s%s", count > 1 ? ", " : "",
                       project->student.name ? project->student.name : project->name);
    }
    if (count > NAMES_MAX)
        buf_printf(&names, " and %zu more", count - NAMES_MAX);
    if (count > 0)
        doubts_warn(
            self, "replaces", file,
            mem_printf(
                "No mark for %s, because the instructor's file %s replaces their own, and %s uses "
                "it and has a "
                "test that nobody passes. If it is a starter file, remove it from the tests.%s "
                "If the marks are right, use --trust-tests.",
                buf_str(&names), file, module, doubts_rerun_advice(self)));
    return count > 0;
}
