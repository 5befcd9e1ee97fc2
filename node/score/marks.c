/* Turns the weights of test functions into marks. A first pass adds each row, the result of one
 * function in one project, to that project's earnings. A second pass adds up each project's maximum
 * from its finished modules, and divides. All arithmetic is in integers.
 *
 * "Given" modules are the instructor's, and `nota_e5` is a mark times 100,000. */
#include "node/score/marks.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <string.h>

/* The first rules round a function's share to millionths. */
#define FIRST_RULES_RESOLUTION 1000000u

/* The totals of one project; `whole` is its maximum. Points are in units of 1/WEIGHTS_POINT. */
struct sum {
    credit_wide earned; /* negative after large penalties */
    summary_wide whole;
    summary_wide neutral; /* first rules: the worth of functions that it skipped entirely */
    uint64_t passed, skipped;
    int64_t tests;
};

/* Returns the number of a function's tests that every project has. That is 0 for pooled tests,
 * which report their own points and differ between projects. */
static uint32_t common_tests(const struct weights_function *function)
{
    return function->source == WEIGHTS_BY_POOL ? 0 : function->tests;
}

static void add_row(const struct weights *weights, const struct weights_function *function,
                    const struct weights_row *row, struct sum *sums)
{
    struct sum *sum = &sums[row->p];
    struct weights_share share = weights_share(weights, function, row);
    if (function->source == WEIGHTS_BY_POOL ? weights->modules[function->module].is_unknown
                                            : function->tests == 0)
        return;
    sum->passed += share.good;
    sum->skipped += share.skipped;
    sum->tests += (int64_t)share.tests - common_tests(function);
    if (share.tests == 0 && function->source != WEIGHTS_BY_POOL)
        sum->neutral += function->worth;
    else if (rules_apply_to_tests(weights->grading, RULE_EXACT_WEIGHTS))
        sum->earned += weights_earned(weights, function, row);
    else
        sum->earned += (credit_wide)summary_share(share.good, share.tests, FIRST_RULES_RESOLUTION) *
                       (function->worth / FIRST_RULES_RESOLUTION);
}

/* Adds a module by its counts of tests alone: one of the project's own, or one of which no function
 * is known. If `worth` is 0, each test is worth one point. */
static void add_tally(const struct summary_module *module, uint64_t worth, bool skips_fail,
                      struct sum *sum)
{
    const struct summary_tally *tally = &module->tally;
    uint64_t good = summary_good(tally), tests = good + summary_bad(tally);
    uint64_t skipped = skips_fail ? tally->skipped + tally->xfailed : 0;
    tests += skipped;
    sum->skipped += skipped;
    summary_wide whole = worth ? worth : (summary_wide)tests * WEIGHTS_POINT;
    sum->whole += whole;
    sum->earned += tests > 0 ? (credit_wide)(whole * good / tests) : 0;
    sum->passed += good;
    sum->tests += (int64_t)tests;
}

static uint32_t compute_mark_e5(const struct sum *sum, uint32_t scale)
{
    summary_wide earned = sum->earned > 0 ? (summary_wide)sum->earned : 0;
    summary_wide mark_e5 = (earned * scale * 100000 * 2 + sum->whole) / (sum->whole * 2);
    return mark_e5 < UINT32_MAX ? (uint32_t)mark_e5 : UINT32_MAX;
}

static void mark_project(const struct weights *weights, struct sum *sum,
                         struct summary_project *project)
{
    const struct summary *summary = weights->summary;
    bool counts_skips = rules_apply_to_tests(weights->grading, RULE_FAILING_SKIPS);
    summary_wide given_worth = 0;
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &summary->modules[project->first_module + i];
        if (module->phase != SUMMARY_FINISHED || module->blame == BLAME_CLUSTER)
            continue;
        const struct weights_module *given =
            module->is_given ? &weights->modules[doc_given_index(weights->grading, module->path)]
                             : NULL;
        summary_wide before = sum->whole;
        if (given && !given->is_unknown)
            sum->whole += given->worth;
        else
            add_tally(module, given ? given->worth : 0, given && counts_skips, sum);
        given_worth += given ? sum->whole - before : 0;
    }
    if (weights->maximum > 0 && given_worth > 0)
        sum->whole = sum->whole - given_worth + weights->maximum;
    sum->whole -= sum->neutral;
    project->whole = sum->whole;
    project->earned = credit_clamp(sum->earned);
    project->has_score = sum->whole > 0 && doc_has_format(weights->grading);
    if (sum->whole > 0) /* otherwise the unweighted mark stays */
        project->marks.nota_e5 = compute_mark_e5(sum, summary->scale);
    if (counts_skips) {
        project->tests_passed = sum->passed;
        project->failed_skips = sum->skipped;
        project->tests_total = (uint64_t)sum->tests;
    }
}

/* ---- functions that timed out in every project ----------------------------------------------- */

static bool has_timed_out(const struct doc_rec *rec, const char *name)
{
    for (size_t i = 0; i < rec->late_count; i++)
        if (strcmp(rec->late[i], name) == 0)
            return true;
    return false;
}

static bool has_timed_out_everywhere(const struct summary *summary, const char *path,
                                     const char *name)
{
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        if (summary_has_given_result(module) && strcmp(module->path, path) == 0 &&
            !has_timed_out(module->rec, name))
            return false;
    }
    return true;
}

/* Fills `summary->late`. A function must have timed out everywhere, so the first result of each
 * module supplies all candidates. */
static void find_timed_out(struct summary *summary, const struct doc_grading *grading)
{
    owned_mem bool *seen = mem_new_array(grading->module_count, sizeof *seen);
    size_t capacity = 0;
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        if (!summary_has_given_result(module) || seen[doc_given_index(grading, module->path)])
            continue;
        seen[doc_given_index(grading, module->path)] = true;
        for (size_t k = 0; k < module->rec->late_count; k++) {
            if (!has_timed_out_everywhere(summary, module->path, module->rec->late[k]))
                continue;
            array_append(summary->late, summary->late_count, capacity,
                         (struct summary_late){.path = module->path, .name = module->rec->late[k]});
        }
    }
}

void marks_weigh(struct summary *self, const struct weights *weights)
{
    size_t count = self->project_count + self->control_count;
    owned_mem struct sum *sums = mem_new_array(count + 1, sizeof *sums);
    int64_t tests = 0; /* the expected number of tests; add_row() sums each project's difference */
    if (weights->grading->module_count == 0)
        return;
    for (size_t i = 0; i < weights->function_count; i++) {
        const struct weights_function *function = &weights->functions[i];
        tests += common_tests(function);
        for (size_t k = 0; k < weights_rows_with_controls(function); k++)
            add_row(weights, function, &function->rows[k], sums);
    }
    for (size_t p = 0; p < count; p++) {
        sums[p].tests += tests;
        mark_project(weights, &sums[p], &self->projects[p]);
    }
    find_timed_out(self, weights->grading);
}
