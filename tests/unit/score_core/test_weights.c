/* The marks and warnings of a class with controls. */
#include "node/score/weights.h"

#include "node/doc/doc_json.h"
#include "node/score/kept_weights.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define FUNCTIONS 3
#define STUDENTS  6
#define CASES     4
#define NO_MARK   UINT32_MAX

/* One project: a letter for each test of each function. "!" could not be collected, and "" lies in
 * a module that skipped itself. */
struct work {
    const char *functions[FUNCTIONS];
    const char *replacing;
    bool is_pending;
    bool is_lost;
};

struct course {
    struct work students[STUDENTS];
    struct work empty;    /* zero: it collects nothing */
    struct work solution; /* zero: there is none */
    struct doc_grading grading;
    uint32_t rules[FUNCTIONS];
};

static const char *const given[] = {"tests/test_a.py"};
static const char *const names[FUNCTIONS] = {"test_f", "test_g", "test_h"};
static const struct doc_module module = {"tests/test_a.py", 1};
static struct doc *doc;
static struct summary sum;

static void hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), 0);
}

static struct doc_function function_of(const struct course *course, size_t f, const char *letters)
{
    struct doc_function function = {.id = f + 1, .name = names[f], .rule = course->rules[f]};
    function.is_missed = strcmp(letters, "!") == 0;
    for (const char *at = letters; *at; at++) {
        function.good += *at == '.';
        function.bad += *at == 'F' || *at == '!';
    }
    if (strlen(letters) != function.good && strlen(letters) != function.bad)
        function.cases = letters;
    return function;
}

static void hand_in(const struct course *course, uint32_t p, const struct work *work)
{
    struct doc_function functions[FUNCTIONS];
    struct doc_plan plan = {.p = p,
                            .ballot = {1, 1},
                            .replacing = {&work->replacing, work->replacing != NULL},
                            .modules = &module,
                            .module_count = 1};
    hear((struct delta){.plans = &plan, .plan_count = 1});
    struct doc_rec rec = {.p = p,
                          .plan = doc_plan(doc, p)->hash,
                          .ballot = {1, 1},
                          .n = 1,
                          .addr = "h:1",
                          .outcome = work->is_lost ? OUTCOME_LOST : OUTCOME_FAILED,
                          .blame = work->is_lost ? BLAME_CLUSTER : BLAME_NONE,
                          .functions = functions};
    for (size_t f = 0; f < FUNCTIONS && course->students[0].functions[f]; f++)
        functions[rec.function_count++] =
            function_of(course, f, work->functions[f] ? work->functions[f] : "!");
    if (!work->is_pending)
        hear((struct delta){.res = &rec, .res_count = 1});
}

static int tear_down(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(steal_ptr(&doc));
    return 0;
}

static void grade(const struct course *course)
{
    struct doc_project projects[STUDENTS + DOC_CONTROLS];
    struct doc_grading grading = course->grading;
    uint32_t count = 0;
    while (count < STUDENTS && course->students[count].functions[0])
        count++;
    grading.modules = given;
    grading.module_count = 1;
    grading.switches.seed = 1;
    grading.control_count = course->solution.functions[0] ? 2 : 1;
    for (size_t p = 0; p < countof(projects); p++)
        projects[p] = (struct doc_project){.name = "p", .source = "c.zip"};
    tear_down(NULL);
    doc = doc_new(7);
    hear((struct delta){.req = &(struct doc_req){.name = "class",
                                                 .grading = &grading,
                                                 .projects = projects,
                                                 .project_count = count + grading.control_count}});
    for (uint32_t p = 0; p < count; p++)
        hand_in(course, p, &course->students[p]);
    hand_in(course, count, &course->empty);
    if (course->solution.functions[0])
        hand_in(course, count + 1, &course->solution);
    summary_init(&sum, doc, NULL);
}

/* In hundredths. */
static uint32_t mark_of(uint32_t p)
{
    return sum.projects[p].has_nota ? (sum.projects[p].marks.nota_e5 + 500) / 1000 : NO_MARK;
}

static bool warns(const char *kind)
{
    for (size_t i = 0; i < sum.warning_count; i++)
        if (strcmp(sum.warnings[i].kind, kind) == 0)
            return true;
    return false;
}

#define WORK(...)                                                                                  \
    {                                                                                              \
        .functions = { __VA_ARGS__ }                                                               \
    }

static void test_a_skip_fails_unless_every_project_skips(void **unused)
{
    (void)unused;
    grade(&(struct course){
        .students = {WORK(".", "s", "s.x"), WORK(".", "F", "sFx"), WORK("!", "!", "!")}});
    assert_int_equal(mark_of(0), 1333);
    assert_int_equal(mark_of(1), 667);
    assert_int_equal(sum.projects[2].tests_total, 3);
    assert_int_equal(sum.projects[0].failed_skips, 1);
    assert_true(warns("no-weight"));
    grade(&(struct course){.students = {WORK(".", ""), WORK(".", "s")}});
    assert_int_equal(mark_of(0), 2000);
    grade(&(struct course){.students = {WORK("s"), WORK("")}});
    assert_non_null(sum.withheld);
}

static void test_the_solution_sets_the_weights_and_the_excuses(void **unused)
{
    (void)unused;
    struct course course = {.students = {WORK(".", "!", "."), WORK(".", "F.s.", "F")},
                            .solution = WORK(".", "s...", "s")};
    grade(&course);
    assert_int_equal(mark_of(0), 500);
    assert_int_equal(mark_of(1), 1500);
    assert_int_equal(sum.projects[1].tests_passed, 3);
    assert_int_equal(sum.project_count, 2);
    assert_int_equal(sum.executed, 2);
    course.solution.is_pending = true;
    grade(&course);
    assert_true(mark_of(0) == NO_MARK && sum.is_undecided && !sum.withheld && !sum.incomplete);
    course.solution = (struct work){.functions = {"."}, .is_lost = true};
    grade(&course);
    assert_true(mark_of(0) == NO_MARK && sum.incomplete);
    assert_non_null(strstr(sum.withheld, "a fault of the mesh"));
}

static void test_points_of_zero_and_extra_credit(void **unused)
{
    (void)unused;
    const struct doc_points points[] = {{.what = "test_a.py", .milli = 10000},
                                        {.what = "test_g", .milli = 0},
                                        {.what = "test_h", .milli = 5000, .is_extra = true}};
    grade(&(struct course){.students = {WORK("...", "F", "."), WORK("F.F", ".", "F")},
                           .grading = {.points = points, .point_count = countof(points)},
                           .rules = {0, 2, 3}});
    assert_int_equal(mark_of(0), 3000);
    assert_int_equal(mark_of(1), 667);
    assert_int_equal(sum.warning_count, 0);
}

static void test_marks_are_withheld_if_half_of_the_class_ends_as_the_empty_project(void **unused)
{
    (void)unused;
    const struct work hidden = {.functions = {".", "F"}, .replacing = "tests/calc.py"};
    struct course course = {.students = {hidden, hidden, WORK("F", "."), WORK(".", ".")},
                            .empty = WORK(".", "F")};
    grade(&course);
    assert_true(mark_of(3) == NO_MARK && sum.withheld && !sum.has_mean_nota && !sum.incomplete);
    course.students[1].is_pending = true;
    grade(&course);
    assert_true(mark_of(3) == NO_MARK && !sum.withheld);
    course.students[1].is_pending = false;
    course.students[4] = course.students[3];
    grade(&course);
    assert_true(mark_of(3) == 2000 && warns("replaces") && warns("empty-passes"));
    course.students[4].replacing = hidden.replacing;
    grade(&course);
    assert_int_equal(mark_of(3), 2000);
}

static void test_a_rerun_that_keeps_results_keeps_the_known_weights(void **unused)
{
    (void)unused;
    struct course course = {.students = {WORK(".", "FF", "!")}};
    struct kept_weights kept, dropped;
    grade(&course);
    assert_true(mark_of(0) == 500 && warns("unknown-weight"));
    course.grading = *kept_weights_init(&kept, doc, true);
    assert_int_equal(kept_weights_init(&dropped, doc, false)->weight_count, 0);
    course.students[1] = course.students[2] = (struct work)WORK(".", "....", "..");
    grade(&course);
    assert_int_equal(mark_of(0), 400);
    kept_weights_fini(&kept);
    kept_weights_fini(&dropped);
}

static void copy_piece(void *arg, const struct delta *piece)
{
    owned_buf text = BUF_INIT;
    owned_delta again = {0};
    struct err err = ERR_INIT;
    unsigned changed;
    delta_encode(piece, &text);
    assert_int_equal(delta_decode(text.data, text.len, &again, &err), 0);
    assert_int_equal(doc_apply(arg, &again, &changed, &err), 0);
}

static void test_a_document_is_stored_with_all_that_marks_need(void **unused)
{
    (void)unused;
    const struct doc_points points = {.what = "test_g", .milli = 1, .is_extra = true, .line = 3};
    const struct doc_weight weight = {.module = 0, .id = 1, .tests = 7};
    grade(&(struct course){.students = {{.functions = {".sF", "!"}, .replacing = "a.py"}},
                           .grading = {.points = &points,
                                       .point_count = 1,
                                       .weights = &weight,
                                       .weight_count = 1,
                                       .keeps_own = true,
                                       .settings_path = "testmesh.ini"},
                           .rules = {0, 1}});
    struct doc *copy = doc_new(doc->id);
    doc_split(doc, copy_piece, copy);
    const struct doc_function *functions = doc_result(copy, 0, 0)->functions;
    assert_int_equal(copy->digest, doc->digest);
    assert_string_equal(functions[0].cases, ".sF");
    assert_true(functions[1].is_missed && functions[1].rule == 1);
    assert_true(copy->req->grading->weights[0].tests == 7 &&
                copy->req->grading->points[0].is_extra);
    assert_string_equal(doc_plan(copy, 0)->replacing.items[0], "a.py");
    doc_free(copy);
}

/* ---- properties ------------------------------------------------------------------------------ */

struct drawn {
    struct course course;
    char letters[STUDENTS + 1][FUNCTIONS][CASES + 1];
};

static void draw(struct drawn *out, struct rand *rand, bool has_solution)
{
    *out = (struct drawn){0};
    for (size_t f = 0; f < FUNCTIONS; f++) {
        size_t cases = 1 + rand_below(rand, CASES);
        for (size_t p = 0; p <= STUDENTS; p++) {
            char *letters = out->letters[p][f];
            uint64_t kind = rand_below(rand, 8); /* 0: the module skips itself */
            letters[0] = kind == 1 ? '!' : '\0';
            for (size_t k = 0; kind > 1 && k < cases; k++)
                letters[k] = "..FFssx"[rand_below(rand, 7)];
            if (p < STUDENTS)
                out->course.students[p].functions[f] = letters;
            else if (has_solution)
                out->course.solution.functions[f] = letters;
        }
    }
}

static void test_with_a_solution_no_classmate_changes_a_mark(void **unused)
{
    (void)unused;
    for (uint64_t seed = 0; seed < 2000; seed++) {
        struct rand rand;
        struct drawn drawn;
        rand_init(&rand, seed);
        draw(&drawn, &rand, true);
        grade(&drawn.course);
        uint32_t in_class = mark_of(0);
        drawn.course.students[1 + rand_below(&rand, STUDENTS - 1)] = (struct work){0};
        grade(&drawn.course);
        if (mark_of(0) != in_class)
            fail_msg("seed %llu", (unsigned long long)seed);
    }
}

/* Without a solution, a classmate must run the test: else it loses its weight, with a warning. */
static void test_a_skip_never_raises_a_mark(void **unused)
{
    (void)unused;
    for (uint64_t seed = 0; seed < 4000; seed++) {
        struct rand rand;
        struct drawn drawn;
        bool has_solution = seed % 2 == 0;
        rand_init(&rand, seed);
        draw(&drawn, &rand, has_solution);
        size_t f = rand_below(&rand, FUNCTIONS);
        char *letters = drawn.letters[0][f];
        bool is_collected = letters[0] != '!' && letters[0] != '\0';
        if (!has_solution)
            memcpy(drawn.letters[1][f], is_collected ? letters : "F", is_collected ? CASES : 2);
        grade(&drawn.course);
        uint32_t before = mark_of(0);
        if (!is_collected || rand_below(&rand, 4) == 0)
            letters[0] = '\0';
        else
            letters[rand_below(&rand, strlen(letters))] = 's';
        grade(&drawn.course);
        if (mark_of(0) > before)
            fail_msg("seed %llu", (unsigned long long)seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_skip_fails_unless_every_project_skips),
        cmocka_unit_test(test_the_solution_sets_the_weights_and_the_excuses),
        cmocka_unit_test(test_points_of_zero_and_extra_credit),
        cmocka_unit_test(test_marks_are_withheld_if_half_of_the_class_ends_as_the_empty_project),
        cmocka_unit_test(test_a_rerun_that_keeps_results_keeps_the_known_weights),
        cmocka_unit_test(test_a_document_is_stored_with_all_that_marks_need),
        cmocka_unit_test(test_with_a_solution_no_classmate_changes_a_mark),
        cmocka_unit_test(test_a_skip_never_raises_a_mark),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
