/* How the instructor's tests make the marks of a class under the first rules, which stored
 * evaluations keep. */
#include "node/score/marks.h"

#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define PROJECTS 5

static const struct doc_project projects[PROJECTS] = {{.name = "ana", .source = "c.zip"},
                                                      {.name = "bea", .source = "c.zip"},
                                                      {.name = "cy", .source = "c.zip"},
                                                      {.name = "dan", .source = "c.zip"},
                                                      {.name = "eva", .source = "c.zip"}};
static const char *const given[] = {"tests/test_calc.py", "tests/test_more.py"};
/* The last one is a student's own. */
static const struct doc_module modules[] = {
    {"tests/test_calc.py", 1}, {"tests/test_more.py", 1}, {"tests/test_own.py", 1}};
static struct doc *doc;
static struct summary sum;

static void hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), 0);
}

/* A class of `count` whose projects have all modules. */
static void begin(size_t count, struct doc_grading grading)
{
    grading.modules = given;
    grading.module_count = countof(given);
    struct doc_req req = {.created_ms = 1,
                          .name = "class",
                          .grading = &grading,
                          .projects = projects,
                          .project_count = count};
    summary_fini(&sum);
    doc_free(doc);
    doc = doc_new(7);
    hear((struct delta){.req = &req});
    for (uint32_t p = 0; p < count; p++) {
        struct doc_plan plan = {
            .p = p, .ballot = {1, 1}, .modules = modules, .module_count = countof(modules)};
        hear((struct delta){.plans = &plan, .plan_count = 1});
    }
}

static struct doc_rec record(uint32_t p, uint32_t m)
{
    return (struct doc_rec){.p = p,
                            .plan = doc_plan(doc, p)->hash,
                            .m = m,
                            .ballot = {1, 1},
                            .n = 1,
                            .node = 1,
                            .addr = "h:1",
                            .real = true,
                            .outcome = OUTCOME_PASSED};
}

/* A function as the first release stores it. */
struct first_function {
    uint64_t id;
    uint32_t good, bad, milli;
};

/* What a project's module came to, function by function. */
static void ended(uint32_t p, uint32_t m, const struct first_function *from, size_t count)
{
    struct doc_rec rec = record(p, m);
    owned_mem struct doc_function *functions = mem_new_array(count + 1, sizeof *functions);
    for (size_t i = 0; i < count; i++)
        functions[i] = (struct doc_function){
            .id = from[i].id, .good = from[i].good, .bad = from[i].bad, .milli = from[i].milli};
    rec.functions = functions;
    rec.function_count = count;
    for (size_t i = 0; i < count; i++) {
        rec.tally.passed += functions[i].good;
        rec.tally.failed += functions[i].bad;
    }
    hear((struct delta){.res = &rec, .res_count = 1});
}

#define ENDED(p, m, ...)                                                                           \
    ended((p), (m), (struct first_function[]){__VA_ARGS__},                                        \
          sizeof((struct first_function[]){__VA_ARGS__}) / sizeof(struct first_function))

static void own_tests(uint32_t p, uint32_t passed, uint32_t failed)
{
    struct doc_rec rec = record(p, 2);
    rec.tally = (struct doc_tally){.passed = passed, .failed = failed};
    hear((struct delta){.res = &rec, .res_count = 1});
}

/* Holds a mark against what it must be, in thousandths. */
static void mark_is(uint32_t p, uint32_t milli)
{
    summary_fini(&sum);
    summary_init(&sum, doc, NULL);
    uint32_t got = (sum.projects[p].marks.nota_e5 + 50) / 100;
    if (got != milli)
        fail_msg("%s has %u.%03u, not %u.%03u", sum.projects[p].name, got / 1000, got % 1000,
                 milli / 1000, milli % 1000);
}

static int tear_down(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(doc);
    doc = NULL;
    return 0;
}

static void test_a_function_counts_as_the_median_project_has_it(void **unused)
{
    (void)unused;
    /* Function 1 has three tests, for ana only one; function 2 has one. */
    begin(3, (struct doc_grading){0});
    ENDED(0, 0, {1, 1, 0, 0}, {2, 0, 1, 0});
    ENDED(1, 0, {1, 0, 3, 0}, {2, 1, 0, 0});
    ENDED(2, 0, {1, 2, 1, 0}, {2, 1, 0, 0});
    mark_is(0, 15000);
    mark_is(1, 5000);
    mark_is(2, 15000); /* (3 * 2/3 + 1) / 4 */
}

static void test_one_function_of_three_never_beats_all_three(void **unused)
{
    (void)unused;
    begin(3, (struct doc_grading){0});
    ENDED(0, 0, {1, 1, 0, 0});
    ENDED(1, 0, {1, 1, 0, 0}, {2, 1, 0, 0}, {3, 0, 1, 0});
    ENDED(2, 0, {1, 0, 1, 0}, {2, 0, 1, 0}, {3, 0, 1, 0});
    mark_is(0, 6667);
    mark_is(1, 13333);
    mark_is(2, 0);
}

static void test_what_was_skipped_counts_for_neither_side(void **unused)
{
    (void)unused;
    begin(2, (struct doc_grading){0});
    ENDED(0, 0, {1, 1, 0, 0}, {2, 0, 0, 0});
    ENDED(1, 0, {1, 1, 0, 0}, {2, 0, 1, 0});
    mark_is(0, 20000);
    mark_is(1, 10000);
}

static void test_points_of_functions_and_modules(void **unused)
{
    (void)unused;
    static const struct doc_points points[] = {{.what = "test_calc.py", .milli = 10000}};
    /* Function 1 has 4 points of its own; 2 and 3 share the 6 that are left of the module's ten. */
    begin(2, (struct doc_grading){.points = points, .point_count = 1, .scale = 100});
    ENDED(0, 0, {1, 1, 0, 4000}, {2, 1, 0, 0}, {3, 0, 1, 0});
    ENDED(1, 0, {1, 0, 1, 4000}, {2, 1, 0, 0}, {3, 1, 0, 0});
    mark_is(0, 70000);
    mark_is(1, 60000);
    /* A module without points has one for each test. */
    ENDED(0, 1, {1, 2, 0, 0});
    ENDED(1, 1, {1, 0, 2, 0});
    mark_is(0, 75000);
    mark_is(1, 50000);
}

static void test_own_tests_count_where_they_are_asked_for(void **unused)
{
    (void)unused;
    begin(1, (struct doc_grading){.counts_own = true});
    ENDED(0, 0, {1, 0, 1, 0});
    own_tests(0, 3, 0);
    mark_is(0, 15000);
}

static void test_what_has_not_run_yet_is_not_held_against_anybody(void **unused)
{
    (void)unused;
    begin(2, (struct doc_grading){0});
    ENDED(0, 0, {1, 1, 0, 0});
    ENDED(1, 0, {1, 1, 0, 0});
    ENDED(1, 1, {1, 0, 5, 0});
    mark_is(0, 20000);
    mark_is(1, 3333);
}

static void test_a_project_that_could_not_be_set_up_has_nothing(void **unused)
{
    (void)unused;
    begin(2, (struct doc_grading){0});
    struct doc_plan plan = {.p = 1,
                            .ballot = {2, 1},
                            .setup = {.outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_PROJECT},
                            .modules = modules,
                            .module_count = 2};
    hear((struct delta){.plans = &plan, .plan_count = 1});
    ENDED(0, 0, {1, 1, 0, 0});
    mark_is(0, 20000);
    mark_is(1, 0);
}

static void late(uint32_t p, const char *name)
{
    struct doc_rec rec = record(p, 0);
    rec.functions = &(struct doc_function){.id = 1, .bad = 1};
    rec.function_count = 1;
    rec.late = &name;
    rec.late_count = name != NULL;
    hear((struct delta){.res = &rec, .res_count = 1});
}

static void test_a_limit_that_nobody_meets_is_named(void **unused)
{
    (void)unused;
    begin(3, (struct doc_grading){0});
    late(0, "test_slow");
    late(1, "test_slow");
    mark_is(0, 0);
    assert_int_equal(sum.late_count, 1);
    assert_string_equal(sum.late[0].path, "tests/test_calc.py");
    assert_string_equal(sum.late[0].name, "test_slow");
    late(2, NULL);
    mark_is(0, 0);
    assert_int_equal(sum.late_count, 0);
}

static void test_what_students_do_not_see(void **unused)
{
    (void)unused;
    static const struct doc_hidden rows[] = {
        {.what = "test_secret.py", .is_named = true},
        {.what = "test_calc.py::test_corner", .is_named = false},
        {.what = "TestBig", .is_named = false},
        {.what = "test_secret.py::test_b", .is_named = false}};
    static const struct {
        const char *module, *test;
        int row;
    } cases[] = {
        {"tests/test_secret.py", "tests/test_secret.py::test_a", 0},
        {"tests/test_secret.py", "tests/test_secret.py", 0},
        {"tests/test_secret.py", "tests/test_secret.py::test_b[1]", 3},
        {"tests/not_test_secret.py", "tests/not_test_secret.py::test_a", -1},
        {"tests/test_calc.py", "tests/test_calc.py::test_corner[a::test_x]", 1},
        {"tests/test_calc.py", "tests/test_calc.py::test_corners", -1},
        {"tests/test_calc.py", "tests/test_calc.py::TestBig::test_x", 2},
        {"tests/test_calc.py", "tests/test_calc.py::test_x[::TestBig]", -1},
    };
    const struct doc_grading grading = {.hidden = rows, .hidden_count = countof(rows)};
    for (size_t i = 0; i < countof(cases); i++)
        if (doc_find_hiding_rule(&grading, cases[i].module, cases[i].test) !=
            (cases[i].row < 0 ? NULL : &rows[cases[i].row]))
            fail_msg("%s", cases[i].test);
}

/* Whatever the projects collected: no mark is over the scale, who has all right has it whole, who
 * has nothing right has 0, and more right is never less. */
static void test_marks_of_random_classes(void **unused)
{
    (void)unused;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        struct rand rand;
        rand_init(&rand, seed);
        begin(PROJECTS, (struct doc_grading){0});
        size_t functions = 1 + rand_below(&rand, 6);
        for (uint32_t p = 0; p < PROJECTS; p++) {
            struct first_function list[6];
            for (size_t f = 0; f < functions; f++) {
                uint32_t tests = 1 + (uint32_t)rand_below(&rand, 4);
                uint32_t good = p == 0   ? tests
                                : p == 1 ? 0
                                         : (uint32_t)rand_below(&rand, tests + 1);
                list[f] = (struct first_function){f + 1, good, tests - good, 0};
                if (p == 3) { /* as the one before, with one test less wrong */
                    const struct doc_rec *before = doc_result(doc, 2, 0);
                    list[f] = (struct first_function){f + 1, before->functions[f].good,
                                                      before->functions[f].bad, 0};
                    uint32_t mended = list[f].bad > 0 && f == 0;
                    list[f].bad -= mended;
                    list[f].good += mended;
                }
            }
            ended(p, 0, list, functions);
        }
        mark_is(0, 20000);
        mark_is(1, 0);
        uint32_t less = sum.projects[2].marks.nota_e5, more = sum.projects[3].marks.nota_e5;
        if (less > more || more > 2000000)
            fail_msg("seed %llu: %u and %u", (unsigned long long)seed, less, more);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_function_counts_as_the_median_project_has_it),
        cmocka_unit_test(test_one_function_of_three_never_beats_all_three),
        cmocka_unit_test(test_what_was_skipped_counts_for_neither_side),
        cmocka_unit_test(test_points_of_functions_and_modules),
        cmocka_unit_test(test_own_tests_count_where_they_are_asked_for),
        cmocka_unit_test(test_what_has_not_run_yet_is_not_held_against_anybody),
        cmocka_unit_test(test_a_project_that_could_not_be_set_up_has_nothing),
        cmocka_unit_test(test_a_limit_that_nobody_meets_is_named),
        cmocka_unit_test(test_what_students_do_not_see),
        cmocka_unit_test(test_marks_of_random_classes),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
