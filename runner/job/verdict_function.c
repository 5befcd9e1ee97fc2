/* Groups the results of an instructor's ("given") test module by function, and finds each
 * function's points.
 *
 * The harness lists the functions in the module's source before it reports any test. A listed
 * function that is never collected, for example after a failed import, becomes an error and so
 * still counts in the mark. If several rules for points match a function, the FIT_ weights rank
 * them. */
#include "runner/job/verdict_function.h"

#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_problem.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* ---- points ---------------------------------------------------------------------------------- */

enum {
    FIT_MARKER = 1,
    FIT_NAME = 2,
    FIT_EXACT = 1 << 16,
    FIT_PATH = 1 << 17,
    FIT_SETTINGS = 1 << 19
};

/* Whether `part` is the last segments of `path`, as "test_calc.py" is of "tests/test_calc.py". */
static bool is_path_suffix(const char *part, size_t part_len, const char *path)
{
    size_t len = strlen(path);
    return part_len <= len && memcmp(path + len - part_len, part, part_len) == 0 &&
           (part_len == len || path[len - part_len - 1] == '/');
}

/* Scores a pattern against the name, or the rest of it after any "::". Exact matches and longer
 * patterns score higher, and no match is 0. */
static unsigned score_name(const char *pattern, const char *name)
{
    unsigned len = (unsigned)strnlen(pattern, FIT_EXACT - FIT_NAME - 1);
    for (const char *at = name; at; at = strstr(at, "::"), at = at ? at + 2 : NULL) {
        if (strcmp(pattern, at) == 0)
            return FIT_EXACT + FIT_NAME + len;
        if (fnmatch(pattern, at, 0) == 0)
            return FIT_NAME + len;
    }
    return 0;
}

unsigned verdict_points_fit(const struct job_points *points, const char *module, const char *name)
{
    const char *pattern = points->test;
    if (!pattern)
        return 0;
    const char *path_end = strstr(pattern, "::");
    size_t len = path_end ? (size_t)(path_end - pattern) : 0;
    if (len > 0 && is_path_suffix(pattern, len, module)) {
        unsigned fit = score_name(path_end + 2, name);
        if (fit)
            return FIT_PATH + fit;
    }
    return score_name(pattern, name);
}

static bool has_marker(const struct record *record, const char *marker)
{
    struct cursor markers = record->listed.markers;
    struct cursor_text text;
    for (size_t i = 0; i < record->listed.marker_count; i++) {
        if (cursor_str(&markers, RECORD_MARKER_MAX, &text) && cursor_text_is(text, marker))
            return true;
    }
    return false;
}

/* Returns the best rule for a function. A rule in testmesh.ini beats one from another grader's
 * format; then the most specific wins, and then the first. `record` has the function's markers, or
 * is NULL. */
static struct job_points find_points(const struct verdict *self, const char *name,
                                     const struct record *record)
{
    const struct job_given *given = self->given;
    unsigned best = 0;
    struct job_points found = {0};
    for (size_t i = 0; i < given->point_count; i++) {
        const struct job_points *points = &given->points[i];
        unsigned fit = verdict_points_fit(points, self->module, name);
        if (!fit && record && points->marker && has_marker(record, points->marker))
            fit = FIT_MARKER;
        if (fit && !points->is_of_format)
            fit += FIT_SETTINGS;
        if (fit > best) {
            best = fit;
            found = *points;
        }
    }
    return found;
}

/* ---- functions ------------------------------------------------------------------------------- */

/* Returns the function of this name, adding it if necessary, or NULL if there are too many. */
static struct verdict_function *find_or_add_function(struct verdict *self, const char *name,
                                                     size_t len, const struct record *record)
{
    uint64_t id = hash_u64(name, len);
    struct verdict_function *function = byid_find(self->functions, self->function_count, id);
    if (function)
        return function;
    if (self->function_count == VERDICT_FUNCTIONS_MAX) {
        self->excess = "the module has more than 4096 test functions, which is the limit";
        return NULL;
    }
    function = mem_new(sizeof(*function));
    *function = (struct verdict_function){.sum = {.id = id}, .name = mem_strndup(name, len)};
    const struct job_points points = find_points(self, function->name, record);
    function->sum.milli = points.milli;
    function->sum.rule = points.rule;
    self->functions =
        byid_add(self->functions, &self->function_count, &self->function_capacity, function);
    return function;
}

void verdict_list(struct verdict *self, const struct record *record)
{
    struct cursor_text name = record->listed.name;
    if (!self->given || self->case_count > 0 || self->listed_count > VERDICT_FUNCTIONS_MAX)
        return;
    struct verdict_function *function = find_or_add_function(self, name.data, name.len, record);
    if (!function)
        return;
    self->id_bytes += name.len + sizeof(*function);
    array_append(self->listed, self->listed_count, self->listed_capacity, function);
}

/* Returns a test's function, whose name is the test id without the module's path and the
 * parameters. */
static struct verdict_function *find_case_function(struct verdict *self,
                                                   const struct verdict_case *test)
{
    size_t len = strlen(self->module);
    const char *name = test->id;
    if (strncmp(name, self->module, len) == 0 && strncmp(name + len, "::", 2) == 0)
        name += len + 2;
    return find_or_add_function(self, name, strcspn(name, "["), NULL);
}

/* Returns the failure or skip of a collector (a module or class) that contains `id`, or NULL. */
static struct verdict_problem *find_problem(const struct verdict *self, const char *id)
{
    for (size_t i = 0; i < self->problem_count; i++) {
        size_t len = strlen(self->problems[i].id);
        if (strncmp(id, self->problems[i].id, len) == 0 && strncmp(id + len, "::", 2) == 0)
            return &self->problems[i];
    }
    return NULL;
}

static char *explain_missing(const struct verdict *self, const struct verdict_problem *problem,
                             const char *why)
{
    static const char prefix[] = "ModuleNotFoundError: ";
    if (!problem)
        return *why ? mem_strndup(why, strcspn(why, "\n"))
                    : mem_printf("%s contains it, but it was not collected", self->module);
    const char *cause = problem->message;
    if (strncmp(cause, prefix, sizeof(prefix) - 1) == 0)
        cause += sizeof(prefix) - 1;
    return strcmp(problem->id, self->module) == 0
               ? mem_printf("%s cannot be imported: %s", self->module, cause)
               : mem_strdup(cause);
}

static void add_missing_test(struct verdict *self, const struct verdict_function *function,
                             const char *why, const char *detail)
{
    owned_mem char *id = mem_printf("%s::%s", self->module, function->name);
    struct verdict_problem *problem = find_problem(self, id);
    if (problem && !problem->failed)
        return;
    owned_mem char *text = explain_missing(self, problem, why);
    struct verdict_case *test = verdict_add_case(self, id, strlen(id));
    test->called = test->finished = test->is_missed = true;
    verdict_case_fail(test, text);
    if (problem && strcmp(problem->id, self->module) == 0)
        test->message = MESSAGE_IMPORT_FAILED;
    if (problem && !problem->is_told)
        test->texts[CASE_LONGREPR] = mem_strdup(problem->longrepr);
    else if (!problem && detail)
        test->texts[CASE_LONGREPR] = mem_strdup(detail);
    if (problem)
        problem->is_told = true;
}

void verdict_miss_functions(struct verdict *self, const char *why, const char *output)
{
    const char *detail = self->internal.len ? buf_str(&self->internal) : output;
    for (size_t i = 0; i < self->case_count; i++) {
        struct verdict_function *function = find_case_function(self, &self->cases[i]);
        if (function)
            function->has_tests = true;
    }
    for (size_t i = 0; i < self->listed_count; i++) {
        if (self->listed[i]->has_tests)
            continue;
        add_missing_test(self, self->listed[i], why, *why ? detail : NULL);
        self->listed[i]->has_tests = true;
        detail = NULL; /* only the first missing test shows the output */
    }
}

static int by_case_id(const void *a, const void *b)
{
    return strcmp((*(const struct verdict_case *const *)a)->id,
                  (*(const struct verdict_case *const *)b)->id);
}

static void add_credit(struct credit *sum, struct credit test)
{
    sum->is_reported = sum->is_reported || test.is_reported;
    sum->has_points = sum->has_points || test.has_points;
    sum->is_withheld = sum->is_withheld || test.is_withheld;
    sum->points = credit_clamp(sum->points + test.points);
    sum->earned = credit_clamp(sum->earned + test.earned);
    sum->visibility = test.visibility > sum->visibility ? test.visibility : sum->visibility;
}

static void add_failure(const struct verdict *self, struct job_function *sum,
                        const struct verdict_case *test)
{
    const char *message = test->texts[CASE_MESSAGE];
    if (!sum->error && verdict_case_credit(test).earned <= 0)
        sum->error = message ? message : "";
    if (!sum->sought)
        sum->sought = test->is_missed ? self->sought : test->sought;
    sum->bad++;
}

static void add_case(const struct verdict *self, struct verdict_function *function,
                     const struct verdict_case *test)
{
    static const char letters[] = {[CASE_PASSED] = '.',  [CASE_SKIPPED] = 's', [CASE_XFAILED] = 'x',
                                   [CASE_XPASSED] = '.', [CASE_FAILED] = 'F',  [CASE_ERROR] = 'F'};
    char letter = letters[test->worst];
    const char *parameters = strchr(test->id + strnlen(test->id, strlen(self->module)), '[');
    buf_putc(&function->cases, letter);
    if (letter == '.')
        function->sum.good++;
    else if (letter == 'F')
        add_failure(self, &function->sum, test);
    else if (parameters)
        buf_printf(&function->skips, "%.*s\n", (int)strcspn(parameters, "\n"), parameters);
    function->sum.is_missed = function->sum.is_missed || test->is_missed;
    add_credit(&function->sum.credit, verdict_case_credit(test));
    if (test->late)
        function->sum.late = function->name;
}

void verdict_sum_functions(struct verdict *self)
{
    for (size_t i = 0; i < self->function_count; i++) { /* reset the totals of an earlier call */
        struct job_function *sum = &self->functions[i]->sum;
        *sum = (struct job_function){.id = sum->id, .milli = sum->milli, .rule = sum->rule};
        buf_clear(&self->functions[i]->cases);
        buf_clear(&self->functions[i]->skips);
    }
    free(self->sums);
    /* Sort the tests by id, so that a position means the same test in every project. */
    owned_mem const struct verdict_case **order =
        mem_new_array(self->case_count + 1, sizeof(struct verdict_case *));
    for (size_t i = 0; i < self->case_count; i++)
        order[i] = &self->cases[i];
    qsort(order, self->case_count, sizeof(struct verdict_case *), by_case_id);
    for (size_t i = 0; i < self->case_count; i++) {
        struct verdict_function *function = find_case_function(self, order[i]);
        if (function && !order[i]->removed)
            add_case(self, function, order[i]);
    }
    self->sums = mem_new_array(self->function_count + 1, sizeof(*self->sums));
    for (size_t i = 0; i < self->function_count; i++) {
        const struct verdict_function *function = self->functions[i];
        self->sums[i] = function->sum;
        if (!function->sum.credit.is_reported)
            self->sums[i].credit.points = self->sums[i].credit.earned = 0;
        self->sums[i].name = function->name;
        self->sums[i].cases = buf_str(&function->cases);
        self->sums[i].skips = buf_str(&function->skips);
    }
}

void verdict_drop_functions(struct verdict *self)
{
    for (size_t i = 0; i < self->function_count; i++) {
        free(self->functions[i]->name);
        buf_fini(&self->functions[i]->cases);
        buf_fini(&self->functions[i]->skips);
        free(self->functions[i]);
    }
    free(self->functions);
    free(self->listed);
    free(self->sums);
}
