/* Computes the worth of the instructor's test functions. weights_init() takes these steps:
 *
 *   1. Collect a row for each function's result (`of`) in each project (`p`), and sort the rows,
 *      so that those of one function are adjacent.
 *   2. Count each function's tests in the reference: the model solution, else the median of the
 *      class. Tests that the reference skips are excused, and count for nobody.
 *   3. Give each function its own points. Functions that report points as they run form a pool.
 *   4. Scale the functions to their module's points: first those of the format (another
 *      grader's files), then those of testmesh.ini, which therefore win.
 *   5. Add up each module.
 *
 * The controls are the runs on an empty project and on the solution. A result `is_missed` if the
 * project could not collect the function. */
#include "node/score/weights.h"

#include "node/doc/doc_runs.h"
#include "node/score/vault.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

#define MILLI (WEIGHTS_POINT / 1000)

static bool is_skip(char letter)
{
    return letter == DOC_CASE_SKIPPED || letter == DOC_CASE_XFAILED;
}

static uint64_t count_ran(const struct weights_row *row)
{
    return (uint64_t)row->result->good + row->result->bad;
}

static uint64_t count_cases(const struct weights_row *row)
{
    size_t letters = row->result->cases ? strlen(row->result->cases) : 0;
    return u64_max(letters, count_ran(row));
}

/* ---- rows and functions ---------------------------------------------------------------------- */

static int compare_rows(const void *a, const void *b)
{
    const struct weights_row *left = a, *right = b;
    if (left->module != right->module)
        return left->module < right->module ? -1 : 1;
    if (left->result->id != right->result->id)
        return left->result->id < right->result->id ? -1 : 1;
    return u64_compare(left->p, right->p);
}

/* Fills `self->rows`, sorted by module, function and project. Returns their number. */
static size_t collect_rows(struct weights *self)
{
    const struct summary *summary = self->summary;
    size_t count = 0, capacity = 0;
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        if (!summary_has_given_result(module))
            continue;
        const struct doc_rec *rec = module->rec;
        uint32_t index = doc_given_index(self->grading, module->path);
        self->rows =
            mem_grow(self->rows, &capacity, count + rec->function_count, sizeof *self->rows);
        for (size_t f = 0; f < rec->function_count; f++)
            self->rows[count++] = (struct weights_row){index, module->p, &rec->functions[f], rec};
    }
    if (count > 0)
        qsort(self->rows, count, sizeof *self->rows, compare_rows);
    return count;
}

static void collect_functions(struct weights *self)
{
    size_t count = collect_rows(self), capacity = 0, students = self->summary->project_count;
    struct weights_function *function = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct weights_row *row = &self->rows[i];
        if (!function || function->module != row->module || function->id != row->result->id) {
            struct weights_module *module = &self->modules[row->module];
            if (module->count++ == 0)
                module->first = self->function_count;
            self->functions = mem_grow(self->functions, &capacity, self->function_count + 1,
                                       sizeof *self->functions);
            function = &self->functions[self->function_count++];
            *function = (struct weights_function){
                .module = row->module, .id = row->result->id, .rows = row};
        }
        if (row->p < students)
            function->row_count++;
        else
            function->controls[row->p - students] = row;
        function->name = function->name ? function->name : row->result->name;
    }
}

/* ---- how many tests a function has ----------------------------------------------------------- */

/* Returns the median number of tests among the rows in which a test ran, or 0 if there are none. Of
 * two middle values it takes the lower, so that some project has that many. */
static uint32_t median_size(const struct weights_row *rows, size_t row_count)
{
    owned_mem uint64_t *sizes = mem_new_array(row_count + 1, sizeof *sizes);
    size_t count = 0;
    for (size_t i = 0; i < row_count; i++)
        if (count_ran(&rows[i]) > 0 && !rows[i].result->is_missed)
            sizes[count++] = count_cases(&rows[i]);
    if (count == 0)
        return 0;
    qsort(sizes, count, sizeof *sizes, u64_compare_items);
    return sizes[(count - 1) / 2] < UINT32_MAX ? (uint32_t)sizes[(count - 1) / 2] : UINT32_MAX;
}

static int compare_weights(const void *a, const void *b)
{
    const struct doc_weight *left = a, *right = b;
    if (left->module != right->module)
        return left->module < right->module ? -1 : 1;
    return u64_compare(left->id, right->id);
}

/* Returns the number of tests that a rerun has frozen for this function, or 0. */
static uint32_t kept_size(const struct doc_grading *grading,
                          const struct weights_function *function)
{
    const struct doc_weight key = {.module = function->module, .id = function->id};
    const struct doc_weight *found =
        grading->weight_count > 0
            ? bsearch(&key, grading->weights, grading->weight_count, sizeof key, compare_weights)
            : NULL;
    return found ? found->tests : 0;
}

/* Excuses the tests that all `rows` skip. Tests are told apart by their position, which only rows
 * of the reference's size have in common. */
static void excuse_common_skips(struct weights_function *self, const struct weights_row *rows,
                                size_t count)
{
    const struct weights_row *sample = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct weights_row *row = &rows[i];
        if (row->result->is_missed || count_ran(row) == 0)
            continue;
        if (count_ran(row) == count_cases(row))
            return;
        sample = count_cases(row) == self->collected ? row : sample;
    }
    if (!sample)
        return;
    owned_mem bool *excused = mem_new_array(self->collected, sizeof *excused);
    memset(excused, true, self->collected);
    for (size_t i = 0; i < count; i++) {
        const char *cases = rows[i].result->cases;
        if (cases && strlen(cases) == self->collected)
            for (size_t k = 0; k < self->collected; k++)
                excused[k] = excused[k] && is_skip(cases[k]);
    }
    for (size_t k = 0; k < self->collected; k++)
        self->tests -= excused[k];
    if (self->tests > 0 && self->tests < self->collected) {
        self->sample = sample;
        self->excused = steal_ptr(&excused);
    }
}

/* Sets a function's number of tests from `rows`, which are the reference. */
static void count_tests(const struct weights *self, struct weights_function *function,
                        const struct weights_row *rows, size_t count)
{
    uint32_t kept = kept_size(self->grading, function);
    bool is_collected = false;
    for (size_t i = 0; i < count; i++)
        is_collected = is_collected || !rows[i].result->is_missed;
    function->tests = function->collected = kept ? kept : median_size(rows, count);
    if (function->collected > 0)
        excuse_common_skips(function, rows, count);
    else if (!is_collected || !rules_apply_to_tests(self->grading, RULE_EXACT_WEIGHTS))
        function->tests = 1;
}

/* Returns true in an assignment without a solution. Each hand-in is marked alone, so no classmate
 * can be the reference. */
static bool lacks_reference(const struct weights *self)
{
    return self->summary->hand_in.assignment &&
           self->grading->control_count <= DOC_CONTROL_SOLUTION;
}

/* Returns whether a format gives the function points in a complete run, whose modules share one
 * process. Such points are part of the maximum even if every project skips the function. */
static bool has_weight_in_run(const struct weights *self, const struct weights_function *function)
{
    const struct doc_grading *grading = self->grading;
    uint32_t rule = function->rows->result->rule;
    return rule > 0 && rule <= grading->point_count && grading->points[rule - 1].is_of_format &&
           doc_run_number(grading, grading->modules[function->module]) != 0;
}

/* Counts a function's tests without excusing skips. Only a function that the request deselects gets
 * none. */
static void count_without_reference(struct weights_function *function)
{
    const struct weights_row *first = function->rows;
    bool is_deselected = count_cases(first) == 0 && first->rec->tally.deselected > 0;
    uint32_t size = median_size(function->rows, function->row_count);
    function->tests = function->collected = size > 0 ? size : !is_deselected;
}

/* Chooses the reference, and counts a function's tests. The empty project is the reference only for
 * a module that no student has run, and excuses nothing. */
static void count_function(const struct weights *self, struct weights_function *function,
                           bool has_projects)
{
    const struct weights_row *solution = function->controls[DOC_CONTROL_SOLUTION];
    const struct weights_row *empty = function->controls[DOC_CONTROL_EMPTY];
    if (self->grading->control_count > DOC_CONTROL_SOLUTION) {
        if (solution)
            count_tests(self, function, solution, 1);
    } else if (function->row_count > 0 &&
               (lacks_reference(self) || has_weight_in_run(self, function))) {
        count_without_reference(function);
    } else if (function->row_count > 0) {
        count_tests(self, function, function->rows, function->row_count);
    } else if (!has_projects && empty) {
        function->tests = count_cases(empty) > 1 ? (uint32_t)count_cases(empty) : 1;
    }
}

/* ---- what a function is worth ---------------------------------------------------------------- */

/* Returns whether the function reports its points as it runs. The solution decides, or else the
 * majority of the rows. */
static bool has_reported_points(const struct weights_function *function)
{
    const struct weights_row *solution = function->controls[DOC_CONTROL_SOLUTION];
    size_t reported = 0, collected = 0;
    if (solution && !solution->result->is_missed)
        return solution->result->credit.has_points;
    for (size_t i = 0; i < weights_rows_with_controls(function); i++) {
        reported += function->rows[i].result->credit.has_points;
        collected += !function->rows[i].result->is_missed;
    }
    return reported > 0 && 2 * reported >= collected;
}

/* Sets the source of a function's points, and its worth before the module's points are shared. */
static void assign_own_points(const struct weights *self, struct weights_function *function)
{
    const struct doc_grading *grading = self->grading;
    const struct weights_row *solution = function->controls[DOC_CONTROL_SOLUTION];
    const struct weights_row *empty = function->controls[DOC_CONTROL_EMPTY];
    uint32_t rule = (solution ? solution : empty ? empty : function->rows)->result->rule;
    if (!rules_apply_to_tests(grading, RULE_EXACT_WEIGHTS)) {
        for (size_t i = 0; i < function->row_count; i++)
            if (function->rows[i].result->milli * MILLI > function->worth)
                function->worth = function->rows[i].result->milli * MILLI;
        function->source = function->worth > 0 ? WEIGHTS_BY_SETTINGS : WEIGHTS_BY_TESTS;
    } else if (rule > 0 && rule <= grading->point_count) {
        const struct doc_points *points = &grading->points[rule - 1];
        function->rule = rule;
        function->is_extra = points->is_extra;
        function->worth = points->is_of_format && function->tests == 0 ? 0 : points->milli * MILLI;
        function->source = points->is_of_format ? WEIGHTS_BY_FORMAT : WEIGHTS_BY_SETTINGS;
    }
    bool is_skipped =
        function->tests == 0 &&
        (solution || (function->row_count > 0 && grading->control_count <= DOC_CONTROL_SOLUTION));
    if (function->source != WEIGHTS_BY_SETTINGS && function->worth == 0 && !is_skipped &&
        has_reported_points(function))
        function->source = WEIGHTS_BY_POOL;
    if (function->source == WEIGHTS_BY_TESTS)
        function->worth =
            (lacks_reference(self) ? function->tests > 0 : function->tests) * WEIGHTS_POINT;
}

/* ---- pools ----------------------------------------------------------------------------------- */

/* Adds each project's reported points to `sums`, and gives pooled functions a worth to display. */
static void sum_pool(struct weights *self, struct weights_module *module, struct credit *sums)
{
    for (size_t i = 0; i < module->count; i++) {
        struct weights_function *function = &self->functions[module->first + i];
        if (function->source != WEIGHTS_BY_POOL)
            continue;
        module->has_pool = true;
        for (size_t k = 0; k < weights_rows_with_controls(function); k++) {
            const struct weights_row *row = &function->rows[k];
            const struct credit *reported = &row->result->credit;
            if (!reported->has_points)
                continue;
            sums[row->p].points = credit_clamp(sums[row->p].points + reported->points);
            sums[row->p].earned = credit_clamp(sums[row->p].earned + reported->earned);
            module->has_pool_scores = module->has_pool_scores || reported->earned > 0;
            if (row == function->controls[DOC_CONTROL_SOLUTION] ||
                (uint64_t)reported->points > function->worth)
                function->worth = (uint64_t)reported->points;
        }
    }
}

/* Sets the maximum of a module's pool: the solution's points, or else the largest sum of any
 * project, since a project that does not compile often reports fewer tests. */
static void find_pool_maximum(struct weights *self, struct weights_module *module)
{
    const struct summary *summary = self->summary;
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    size_t count = summary->project_count + summary->control_count, largest = 0;
    owned_mem struct credit *sums = mem_new_array(count + 1, sizeof *sums);
    sum_pool(self, module, sums);
    for (size_t p = 0; p < count; p++)
        largest = sums[p].points > sums[largest].points ? p : largest;
    int64_t points = sums[largest].points;
    if (solution && sums[solution->p].points > 0)
        points = sums[solution->p].points;
    else if (solution && points == 0 && sums[solution->p].earned > 0)
        points = sums[solution->p].earned;
    else
        for (size_t p = 0; p < summary->project_count; p++)
            if (sums[p].points > 0 && sums[p].points < points)
                module->pool_setter = &summary->projects[largest];
    module->pool_points = module->pool_worth = (uint64_t)points;
}

/* ---- what a module is worth ------------------------------------------------------------------ */

static const struct doc_points *module_points(const struct doc_grading *grading, uint32_t module,
                                              bool is_of_format)
{
    const struct doc_points *found = NULL;
    for (size_t i = 0; i < grading->point_count; i++) {
        const struct doc_points *points = &grading->points[i];
        const char *path = grading->modules[module];
        if (points->is_of_format == is_of_format &&
            (is_of_format ? strcmp(points->what, path) == 0
                          : doc_selects_module(points->what, strlen(points->what), path)) &&
            (!found || strlen(points->what) > strlen(found->what)))
            found = points;
    }
    return found;
}

/* Returns whether a function keeps its own worth when its module's `points` are distributed. */
static bool is_fixed(const struct weights_function *function, const struct doc_points *points)
{
    return function->source >= (points->is_of_format ? WEIGHTS_BY_FORMAT : WEIGHTS_BY_SETTINGS);
}

/* Modules that share one rule of points: a module, and its hidden part if a format made one. */
struct group {
    struct weights_module *modules[2];
    size_t count;
    const struct doc_points *points;
};

/* Returns the group's points, less the worth of its fixed functions. */
static uint64_t remaining_points(const struct weights *self, const struct group *group)
{
    uint64_t left = group->points->milli * MILLI;
    for (size_t m = 0; m < group->count; m++) {
        for (size_t i = 0; i < group->modules[m]->count; i++) {
            const struct weights_function *function =
                &self->functions[group->modules[m]->first + i];
            if (is_fixed(function, group->points) &&
                (group->points->is_extra || !function->is_extra))
                left -= u64_min(function->worth, left);
        }
    }
    return left;
}

/* Returns the current worth of the group's pools, and of its functions that are neither fixed nor
 * extra credit. */
static summary_wide sum_scalable_worth(const struct weights *self, const struct group *group)
{
    summary_wide scalable = 0;
    for (size_t m = 0; m < group->count; m++) {
        scalable += group->modules[m]->pool_worth;
        for (size_t i = 0; i < group->modules[m]->count; i++) {
            const struct weights_function *function =
                &self->functions[group->modules[m]->first + i];
            if (!is_fixed(function, group->points) && !function->is_extra &&
                function->source != WEIGHTS_BY_POOL)
                scalable += function->worth;
        }
    }
    return scalable;
}

/* Scales the pools and the functions that are not fixed to the remaining points. Returns false if
 * they are worth nothing. */
static bool distribute_points(struct weights *self, const struct group *group)
{
    summary_wide left = remaining_points(self, group), scalable = sum_scalable_worth(self, group);
    for (size_t m = 0; scalable > 0 && m < group->count; m++) {
        struct weights_module *module = group->modules[m];
        module->pool_worth = (uint64_t)(left * module->pool_worth / scalable);
        for (size_t i = 0; i < module->count; i++) {
            struct weights_function *function = &self->functions[module->first + i];
            if (!is_fixed(function, group->points))
                function->worth =
                    (uint64_t)credit_clamp((credit_wide)(left * function->worth / scalable));
        }
    }
    return scalable > 0;
}

static void set_pool_maximum(const struct weights *self, const struct group *group)
{
    struct weights_module *module = group->modules[0];
    module->pool_points = module->pool_worth = remaining_points(self, group);
    module->pool_setter = NULL;
}

/* Returns whether the module's rule is just the pool's sum, rounded to thousandths. The sum is then
 * the more exact maximum. */
static bool is_rounded_sum(const struct weights *self, const struct group *group)
{
    return rules_apply_to_tests(self->grading, RULE_REAL_RUNNERS) &&
           (group->modules[0]->pool_points + MILLI / 2) / MILLI * MILLI ==
               remaining_points(self, group);
}

/* Weighs a module as if testmesh.ini gave it no points. */
static void weigh_functions(struct weights *self, uint32_t index)
{
    struct weights_module *module = &self->modules[index];
    const struct group group = {{module}, 1, module_points(self->grading, index, true)};
    bool has_projects = false;
    for (size_t i = 0; i < module->count; i++)
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the module has a function */
        has_projects = has_projects || self->functions[module->first + i].row_count > 0;
    for (size_t i = 0; i < module->count; i++) {
        count_function(self, &self->functions[module->first + i], has_projects);
        assign_own_points(self, &self->functions[module->first + i]);
    }
    find_pool_maximum(self, module);
    if (self->maximum > 0 || group.points)
        module->pool_setter = NULL;
    if (group.points && !module->has_pool)
        distribute_points(self, &group);
    else if (group.points && !is_rounded_sum(self, &group))
        set_pool_maximum(self, &group);
}

static void apply_settings(struct weights *self, uint32_t index)
{
    const struct doc_grading *grading = self->grading;
    const char *path = grading->modules[index];
    struct group group = {{&self->modules[index]}, 1, module_points(grading, index, false)};
    if (!group.points)
        return;
    bool is_hidden_part = str_starts_with(path, DOC_HIDDEN_PREFIX);
    owned_mem char *other = is_hidden_part ? mem_strdup(path + strlen(DOC_HIDDEN_PREFIX))
                                           : mem_printf(DOC_HIDDEN_PREFIX "%s", path);
    if (doc_is_given(grading, other) && vault_exists(grading) &&
        module_points(grading, doc_given_index(grading, other), false) == group.points)
        group.modules[group.count++] = &self->modules[doc_given_index(grading, other)];
    if (is_hidden_part && group.count > 1)
        return;
    if (!distribute_points(self, &group) && group.modules[0]->has_pool_scores)
        set_pool_maximum(self, &group);
}

static void sum_module(struct weights *self, uint32_t index)
{
    struct weights_module *module = &self->modules[index];
    const struct doc_points *points = module_points(self->grading, index, false);
    points = points ? points : module_points(self->grading, index, true);
    bool is_extra = points && points->is_extra;
    module->worth = is_extra ? 0 : module->pool_worth;
    for (size_t i = 0; i < module->count; i++) {
        struct weights_function *function = &self->functions[module->first + i];
        function->is_extra = function->is_extra || is_extra;
        if (function->source == WEIGHTS_BY_POOL)
            continue;
        if (function->tests == 0)
            function->worth = 0;
        if (!rules_apply_to_tests(self->grading, RULE_EXACT_WEIGHTS))
            function->worth -= function->worth % MILLI;
        module->worth += function->is_extra ? 0 : function->worth;
    }
    if (!rules_apply_to_tests(self->grading, RULE_EXACT_WEIGHTS))
        module->is_unknown = module->worth == 0;
    else if (module->is_unknown && points && points->milli > 0 && !is_extra)
        module->worth = points->milli * MILLI;
    else if (points)
        module->is_unknown = false;
}

/* Flags the modules whose functions are unknown. A module without functions that the reference
 * could import is known: it has no tests. */
static void find_unknown_modules(struct weights *self)
{
    const struct summary *summary = self->summary;
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    size_t first = solution ? solution->first_module : 0;
    size_t count = solution ? solution->module_count : summary->module_count;
    for (size_t m = 0; m < self->grading->module_count; m++)
        self->modules[m].is_unknown = solution || self->modules[m].count == 0;
    for (size_t i = first; i < first + count; i++) {
        const struct summary_module *module = &summary->modules[i];
        if (summary_has_given_result(module) &&
            (module->rec->function_count > 0 || summary_bad(&module->tally) == 0))
            self->modules[doc_given_index(self->grading, module->path)].is_unknown = false;
    }
}

void weights_init(struct weights *out, const struct summary *summary)
{
    assert(summary->grading);
    *out = (struct weights){.summary = summary, .grading = summary->grading};
    out->modules = mem_new_array(out->grading->module_count + 1, sizeof *out->modules);
    for (size_t i = 0; i < out->grading->point_count; i++) {
        const struct doc_points *points = &out->grading->points[i];
        if (points->is_of_format && strcmp(points->what, WEIGHTS_ALL) == 0)
            out->maximum = points->milli * MILLI;
    }
    collect_functions(out);
    find_unknown_modules(out);
    for (uint32_t m = 0; m < out->grading->module_count; m++)
        weigh_functions(out, m);
    for (uint32_t m = 0; m < out->grading->module_count; m++)
        apply_settings(out, m);
    for (uint32_t m = 0; m < out->grading->module_count; m++)
        sum_module(out, m);
}

void weights_fini(struct weights *self)
{
    for (size_t i = 0; i < self->function_count; i++)
        free(self->functions[i].excused);
    free(self->rows);
    free(self->functions);
    free(self->modules);
    *self = (struct weights){0};
}

/* ---- what a project earns -------------------------------------------------------------------- */

static struct weights_share share_without_excused(const struct weights_function *function,
                                                  const struct doc_function *result)
{
    struct weights_share share = {.tests = function->tests};
    bool has_letters = result->cases && strlen(result->cases) == function->collected;
    for (size_t k = 0; k < function->collected; k++) {
        if (function->excused[k])
            continue;
        share.good += has_letters ? result->cases[k] == DOC_CASE_GOOD : result->bad == 0;
        share.skipped += has_letters && is_skip(result->cases[k]);
    }
    return share;
}

struct weights_share weights_share(const struct weights *self,
                                   const struct weights_function *function,
                                   const struct weights_row *row)
{
    if (!rules_apply_to_tests(self->grading, RULE_FAILING_SKIPS))
        return (struct weights_share){.good = row->result->good, .tests = count_ran(row)};
    struct weights_share share = {row->result->good, count_cases(row),
                                  count_cases(row) - count_ran(row)};
    if (function->source == WEIGHTS_BY_POOL)
        return share;
    if (row->result->is_missed)
        return (struct weights_share){.tests = function->tests};
    if (count_ran(row) == 0)
        return (struct weights_share){.tests = function->tests, .skipped = function->tests};
    if (!function->excused)
        return share;
    if (share.tests == function->collected)
        return share_without_excused(function, row->result);
    /* The function's parameters differ in this project, so only the number of skips can be
     * compared. */
    uint64_t excused = function->collected - function->tests;
    excused = u64_min(excused, share.skipped);
    return (struct weights_share){share.good, share.tests - excused, share.skipped - excused};
}

bool weights_has_credit(const struct weights_function *function, const struct weights_row *row)
{
    return function->source == WEIGHTS_BY_POOL || row->result->credit.points > 0;
}

int64_t weights_convert(const struct weights *self, const struct weights_function *function,
                        const struct weights_row *row, int64_t points)
{
    const struct weights_module *module = &self->modules[function->module];
    const struct credit *reported = &row->result->credit;
    assert(weights_has_credit(function, row));
    if (function->source == WEIGHTS_BY_POOL)
        return module->pool_points == 0
                   ? points
                   : credit_clamp((credit_wide)points * module->pool_worth / module->pool_points);
    /* Where each test has one point, excused tests have none. */
    credit_wide whole = reported->has_points
                            ? reported->points
                            : (credit_wide)weights_share(self, function, row).tests * CREDIT_POINT;
    return whole > 0 ? credit_clamp((credit_wide)points * function->worth / whole) : 0;
}

int64_t weights_earned(const struct weights *self, const struct weights_function *function,
                       const struct weights_row *row)
{
    const struct credit *reported = &row->result->credit;
    struct weights_share share = weights_share(self, function, row);
    if (!weights_has_credit(function, row))
        return share.tests > 0 ? (int64_t)((summary_wide)function->worth * share.good / share.tests)
                               : 0;
    if (reported->has_points)
        return weights_convert(self, function, row, reported->earned);
    if (function->source == WEIGHTS_BY_POOL)
        return 0;
    int64_t excused_passes = (int64_t)row->result->good - (int64_t)share.good;
    return weights_convert(self, function, row, reported->earned - excused_passes * CREDIT_POINT);
}

static int compare_function_id(const void *key, const void *function)
{
    return u64_compare(*(const uint64_t *)key, ((const struct weights_function *)function)->id);
}

const struct weights_function *weights_find(const struct weights *self, uint32_t module,
                                            uint64_t id)
{
    const struct weights_module *in = &self->modules[module];
    return in->count > 0 ? bsearch(&id, &self->functions[in->first], in->count,
                                   sizeof *self->functions, compare_function_id)
                         : NULL;
}

static int compare_row_project(const void *key, const void *row)
{
    return u64_compare(*(const uint32_t *)key, ((const struct weights_row *)row)->p);
}

const struct weights_row *weights_row_of(const struct weights_function *function, uint32_t p)
{
    return bsearch(&p, function->rows, function->row_count, sizeof *function->rows,
                   compare_row_project);
}

void weights_put_excused(const struct weights_function *function, struct buf *out)
{
    const struct doc_function *sample = function->sample ? function->sample->result : NULL;
    if (!sample || !sample->skips)
        return;
    const char *line = sample->skips;
    for (size_t k = 0; strchr(line, '\n') && k < function->collected; k++) {
        size_t len = strcspn(line, "\n") + 1;
        if (function->excused[k])
            buf_append(out, line, len);
        line += is_skip(sample->cases[k]) ? len : 0;
    }
}

bool weights_lack_maximum(const struct weights *self)
{
    const struct doc_grading *grading = self->grading;
    bool has_weights = false;
    if (self->maximum > 0 || grading->control_count > DOC_CONTROL_SOLUTION)
        return false;
    for (size_t i = 0; i < grading->point_count; i++)
        has_weights |=
            grading->points[i].is_of_format &&
            (grading->points[i].milli > 0 || strcmp(grading->points[i].what, WEIGHTS_ALL) == 0);
    for (size_t i = 0; i < self->function_count; i++) {
        const struct weights_function *function = &self->functions[i];
        /* A test that no project could import has not reported its points yet. */
        bool may_report =
            has_weights && doc_run_number(grading, grading->modules[function->module]) != 0;
        if (function->rule == 0 && (function->source == WEIGHTS_BY_POOL || may_report) &&
            !module_points(grading, function->module, true))
            return true;
    }
    return false;
}
