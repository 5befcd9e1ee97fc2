/* Files that run in parts: where they are cut, and what readers make of their results. */
#include "node/score/parts.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void expect_cut(const uint64_t *weights, uint64_t share, size_t most, const char *expected)
{
    struct slices ranges[SLICES];
    owned_buf ends = BUF_INIT;
    size_t count = parts_cut(weights, share, most, ranges);
    for (size_t i = 0; i < count; i++)
        buf_printf(&ends, "%s%u", i > 0 ? " " : "", ranges[i].to);
    assert_string_equal(buf_str(&ends), expected);
}

static void a_file_is_cut_by_time(void **unused)
{
    (void)unused;
    uint64_t weights[SLICES];
    for (size_t i = 0; i < SLICES; i++)
        weights[i] = 100;
    expect_cut(weights, 1600, 4, "16 32 48 64");
    expect_cut(weights, 6400 / 3, 3, "22 44 64");
    expect_cut(weights, 6400 / 7, 7, "10 20 30 40 50 60 64"); /* no eighth part for seven slots */
    expect_cut(weights, 6300, 8, "64");
    weights[20] = 5000; /* a class */
    expect_cut(weights, 2200, 8, "20 21 44 64");
    memset(weights, 0, sizeof weights);
    weights[5] = 5000; /* nothing but a class */
    expect_cut(weights, 1000, 8, "64");
}

static void any_cut_covers_each_slice_once(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 1);
    for (unsigned round = 0; round < 2000; round++) {
        uint64_t weights[SLICES], largest = 1 + rand_below(&rand, 1000);
        struct slices ranges[SLICES];
        size_t most = 1 + rand_below(&rand, 100);
        for (size_t i = 0; i < SLICES; i++)
            weights[i] = rand_below(&rand, 3) ? rand_below(&rand, largest) : 0;
        size_t count = parts_cut(weights, rand_below(&rand, 10000), most, ranges);
        assert_in_range(count, 1, most);
        for (size_t i = 0; i < count; i++) {
            assert_int_equal(ranges[i].from, i > 0 ? ranges[i - 1].to : 0);
            assert_true(ranges[i].from < ranges[i].to);
        }
        assert_int_equal(ranges[count - 1].to, SLICES);
    }
}

/* a.py is whole, b.py has the modules 1 to 3, and c.py is whole. */
static struct doc *doc;
static struct summary sum;

/* Through its stored form. */
static void hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    owned_delta copy = {0};
    owned_delta read = {0};
    delta.id = doc->id;
    delta_copy(&delta, &copy);
    delta_encode(&copy, &text);
    assert_int_equal(delta_decode(text.data, text.len, &read, &err), 0);
    assert_int_equal(doc_apply(doc, &read, &changed, &err), 0);
}

static int plan_files(void **unused)
{
    (void)unused;
    static const struct doc_project project = {.name = "p", .source = "p.zip", .bundle = {{1}}};
    static const struct doc_module modules[] = {
        {"a.py", 1}, {"b.py", 1}, {"b.py", 1}, {"b.py", 1}, {"c.py", 1}};
    static const struct slices slices[] = {
        {0, 64, 0}, {0, 10, 0}, {10, 11, 0}, {11, 64, 0}, {0, 64, 0}};
    struct doc_req req = {.name = "p", .projects = &project, .project_count = 1};
    struct doc_plan plan = {
        .ballot = {1, 1}, .modules = modules, .slices = slices, .module_count = countof(modules)};
    doc = doc_new(12345);
    hear((struct delta){.req = &req, .plans = &plan, .plan_count = 1});
    return 0;
}

static int forget(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(doc);
    return 0;
}

static void ended(uint32_t m, uint64_t collected, enum outcome outcome, struct doc_tally tally)
{
    static const uint32_t slice_ms[SLICES] = {1};
    struct doc_rec rec = {.plan = doc_plan(doc, 0)->hash,
                          .m = m,
                          .ballot = {1, 1},
                          .n = 1,
                          .addr = "node",
                          .real = outcome != OUTCOME_LOST,
                          .outcome = outcome,
                          .blame = outcome == OUTCOME_LOST   ? BLAME_CLUSTER
                                   : summary_is_bad(outcome) ? BLAME_TESTS
                                                             : BLAME_NONE,
                          .ms = 1000,
                          .tally = tally,
                          .collected = collected,
                          .slice_ms = collected ? slice_ms : NULL};
    hear((struct delta){.res = &rec, .res_count = 1});
}

static const struct summary_module *file_b(const struct summary_live *live)
{
    summary_fini(&sum);
    summary_init(&sum, doc, live);
    assert_int_equal(sum.module_count, 3);
    assert_string_equal(sum.modules[1].path, "b.py");
    assert_string_equal(sum.modules[2].path, "c.py");
    return &sum.modules[1];
}

static void a_file_is_one_entry_that_ends_with_its_last_part(void **unused)
{
    (void)unused;
    const struct summary_running runs[] = {{.m = 1, .n = 2, .tally = {.passed = 9}}, /* too late */
                                           {.m = 3, .n = 1, .tally = {.passed = 2}},
                                           {.m = 4, .n = 1}};
    assert_int_equal(file_b(NULL)->phase, SUMMARY_PENDING);
    ended(1, 7, OUTCOME_PASSED, (struct doc_tally){.passed = 3, .deselected = 2});
    const struct summary_module *file =
        file_b(&(struct summary_live){.running = runs, .running_count = countof(runs)});
    assert_int_equal(file->tally.passed, 5);
    assert_true(sum.pending == 1 && sum.executing == 2 && sum.tally.passed == 0);
    ended(2, 7, OUTCOME_NO_TESTS, (struct doc_tally){.deselected = 2});
    ended(3, 7, OUTCOME_FAILED, (struct doc_tally){.passed = 4, .failed = 1});
    file = file_b(NULL);
    assert_true(file->outcome == OUTCOME_FAILED && file->parts == 3 && file->ms == 3000);
    assert_true(sum.executed == 1 && sum.tally.passed == 7 && sum.tally.failed == 1);
    assert_true(sum.tally.errors == 0 && sum.tally.deselected == 2);
}

static void an_error_of_the_whole_file_counts_once(void **unused)
{
    (void)unused;
    ended(1, 0, OUTCOME_NO_TESTS, (struct doc_tally){0});
    ended(2, 0, OUTCOME_ERROR, (struct doc_tally){.errors = 1});
    ended(3, 0, OUTCOME_ERROR, (struct doc_tally){.errors = 1});
    const struct summary_module *file = file_b(NULL);
    assert_true(file->outcome == OUTCOME_ERROR && file->tally.errors == 1);
    assert_int_equal(file->joined->count, 1);
}

static void expect_mismatch(uint64_t collected, enum outcome outcome)
{
    ended(1, 7, OUTCOME_PASSED, (struct doc_tally){.passed = 1});
    ended(2, collected, outcome, (struct doc_tally){0});
    ended(3, 7, OUTCOME_PASSED, (struct doc_tally){.passed = 1});
    const struct summary_module *file = file_b(NULL);
    assert_true(file->outcome == OUTCOME_ERROR && file->tally.errors == 1);
    assert_non_null(strstr(file->rec->message, "collected different tests"));
}

static void parts_that_collected_different_tests_are_an_error(void **unused)
{
    (void)unused;
    expect_mismatch(9, OUTCOME_PASSED);
}

static void so_is_a_part_that_skipped_the_file_alone(void **unused)
{
    (void)unused;
    expect_mismatch(0, OUTCOME_SKIPPED);
}

static void a_part_without_tests_that_ended_badly_is_one_error(void **unused)
{
    (void)unused;
    ended(1, 7, OUTCOME_FAILED, (struct doc_tally){.failed = 1});
    ended(2, 0, OUTCOME_CRASHED, (struct doc_tally){0});
    ended(3, 7, OUTCOME_PASSED, (struct doc_tally){.passed = 1});
    const struct summary_module *file = file_b(NULL);
    assert_true(file->outcome == OUTCOME_CRASHED && file->tally.errors == 1);
}

static void a_part_that_the_mesh_lost_leaves_no_mark(void **unused)
{
    (void)unused;
    ended(1, 7, OUTCOME_PASSED, (struct doc_tally){.passed = 1});
    ended(2, 0, OUTCOME_LOST, (struct doc_tally){0});
    ended(3, 7, OUTCOME_CRASHED, (struct doc_tally){.errors = 1});
    assert_int_equal(file_b(NULL)->blame, BLAME_CLUSTER);
    assert_false(sum.projects[0].has_nota);
}

#define WITH_PLAN(test) cmocka_unit_test_setup_teardown(test, plan_files, forget)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_cut_by_time),
        cmocka_unit_test(any_cut_covers_each_slice_once),
        WITH_PLAN(a_file_is_one_entry_that_ends_with_its_last_part),
        WITH_PLAN(an_error_of_the_whole_file_counts_once),
        WITH_PLAN(parts_that_collected_different_tests_are_an_error),
        WITH_PLAN(so_is_a_part_that_skipped_the_file_alone),
        WITH_PLAN(a_part_without_tests_that_ended_badly_is_one_error),
        WITH_PLAN(a_part_that_the_mesh_lost_leaves_no_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
