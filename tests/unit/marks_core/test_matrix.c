/* The letters of a class, and what fails for whom. */
#include "class.h"
#include "node/marks/faults.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char *const names[] = {"ana", "bea", "cy", "dan", "eva"};
static struct matrix matrix;

static void build(void)
{
    struct err err = ERR_INIT;
    summary_init(&sum, doc, NULL);
    assert_int_equal(matrix_init(&matrix, &sum, class_find, shelf, &err), 0);
}

static int tear_down(void **unused)
{
    (void)unused;
    matrix_fini(&matrix);
    class_free();
    return 0;
}

static void row_is(size_t p, const char *letters)
{
    assert_int_equal(strlen(letters), matrix.test_count);
    assert_memory_equal(&matrix.letters[p * matrix.test_count], letters, matrix.test_count);
}

static void each_test_has_its_letter(void **unused)
{
    (void)unused;
    class_begin(names, 2, (struct doc_grading){0});
    class_end(0,
              TEST("a", "passed") TEST("b", "failed") TEST("c", "error") TEST("d", "skipped")
                  TEST("e", "xfailed") TEST("f", "xpassed"),
              OUTCOME_FAILED, BLAME_TESTS);
    class_end(1, TEST("g", "passed") TEST("a", "passed"), OUTCOME_PASSED, BLAME_NONE);
    build();
    row_is(0, ".FEsxX-");
    row_is(1, ".-----.");
    assert_string_equal(matrix.tests[6], CLASS_MODULE "::g");
    assert_int_equal(matrix.waiting, 0);
}

/* What a project lacks is known by its function alone: no column of its own. */
static void a_missing_function_fails_with_all_its_parameters(void **unused)
{
    (void)unused;
    class_begin(names, 3, (struct doc_grading){0});
    class_end(0, LACKS("mul") LACKS("div"), OUTCOME_ERROR, BLAME_TESTS);
    class_end(1, TEST("mul[1]", "passed") TEST("mul[2]", "passed") TEST("div", "passed"),
              OUTCOME_PASSED, BLAME_NONE);
    class_end(2, TEST("mul[3]", "passed"), OUTCOME_PASSED, BLAME_NONE);
    build();
    assert_int_equal(matrix.test_count, 4); /* div, mul[1], mul[2], mul[3] */
    row_is(0, "EEEE");
    row_is(1, "...-");
    row_is(2, "---.");
}

static void what_ended_without_a_word_is_an_error_but_for_our_faults(void **unused)
{
    (void)unused;
    class_begin(names, 5, (struct doc_grading){0});
    class_end(0, TEST("a", "passed") TEST("b", "passed"), OUTCOME_PASSED, BLAME_NONE);
    class_end(1, NULL, OUTCOME_TIMEOUT, BLAME_TESTS);
    class_end(2, NULL, OUTCOME_LOST, BLAME_CLUSTER);
    class_end(3, NULL, OUTCOME_NO_TESTS, BLAME_NONE);
    build(); /* the last one has not ended */
    row_is(0, "..");
    row_is(1, "EE");
    for (size_t p = 2; p < 5; p++)
        row_is(p, "--");
    assert_string_equal(matrix.messages[matrix.test_count], "out of time");
}

static void a_list_that_is_not_known_is_waited_for(void **unused)
{
    (void)unused;
    class_begin(names, 2, (struct doc_grading){0});
    class_end(0, TEST("a", "passed"), OUTCOME_PASSED, BLAME_NONE);
    class_end(1, TEST("a", "failed"), OUTCOME_FAILED, BLAME_TESTS);
    cells_cache_free(shelf);
    shelf = cells_cache_new(1 << 20);
    build();
    assert_int_equal(matrix.waiting, 2);
    assert_int_equal(matrix.test_count, 0);
}

static void fault_is(const struct faults *faults, size_t at, size_t tests, size_t projects,
                     const char *message)
{
    assert_true(at < faults->count);
    assert_int_equal(faults->items[at].test_count, tests);
    assert_int_equal(faults->items[at].project_count, projects);
    assert_string_equal(faults->items[at].message, message);
}

static void equal_failures_are_one(void **unused)
{
    (void)unused;
    static const char sum_for_product[] =
        TEST("add", "passed") BAD("mul[1]", "assert 4 == 3") BAD("mul[2]", "assert 5 == 6");
    class_begin(names, 5, (struct doc_grading){0});
    class_end(0, sum_for_product, OUTCOME_FAILED, BLAME_TESTS);
    class_end(1, BAD("add", "KeyError: <a at 0x7f12>") TEST("mul[1]", "passed"), OUTCOME_FAILED,
              BLAME_TESTS);
    class_end(2, sum_for_product, OUTCOME_FAILED, BLAME_TESTS);
    class_end(3, LACKS("add") LACKS("mul"), OUTCOME_ERROR, BLAME_TESTS);
    class_end(4, BAD("add", "KeyError: <a at 0x9f34>") TEST("mul[1]", "passed"), OUTCOME_FAILED,
              BLAME_TESTS);
    build();
    owned_faults faults;
    faults_init(&faults, &matrix);
    assert_int_equal(faults.count, 3);
    fault_is(&faults, 0, 1, 2, "KeyError: <a>");
    fault_is(&faults, 1, 2, 2, "assert 4 == 3");
    fault_is(&faults, 2, 3, 1, "no module calc");
    assert_int_equal(faults.items[1].projects[1], 2);
}

/* What is used stays, what is held lives on, and equal names are kept once. */
static void a_shelf_forgets_what_nobody_uses(void **unused)
{
    (void)unused;
    class_begin(names, 1, (struct doc_grading){0});
    struct hash first = {{1}};
    struct cells_builder *maker = cells_builder_new();
    cells_builder_line(maker, TEST("a", "passed"), strlen(TEST("a", "passed")) - 1);
    const struct cells *held = cells_builder_end(maker, shelf, &first);
    for (unsigned i = 2; i < 20000; i++) {
        struct hash list = {{(uint8_t)i, (uint8_t)(i >> 8)}};
        maker = cells_builder_new();
        cells_builder_line(maker, TEST("a", "failed"), strlen(TEST("a", "failed")) - 1);
        const struct cells *more = cells_builder_end(maker, shelf, &list);
        assert_ptr_equal(more->names, held->names);
        cells_release(shelf, more);
    }
    assert_null(cells_hold(shelf, &first));
    assert_int_equal(held->letters[0], '.');
    cells_release(shelf, held);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(each_test_has_its_letter, tear_down),
        cmocka_unit_test_teardown(a_missing_function_fails_with_all_its_parameters, tear_down),
        cmocka_unit_test_teardown(what_ended_without_a_word_is_an_error_but_for_our_faults,
                                  tear_down),
        cmocka_unit_test_teardown(a_list_that_is_not_known_is_waited_for, tear_down),
        cmocka_unit_test_teardown(equal_failures_are_one, tear_down),
        cmocka_unit_test_teardown(a_shelf_forgets_what_nobody_uses, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
