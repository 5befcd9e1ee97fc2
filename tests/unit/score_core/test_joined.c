/* The record of a file that ran in three parts. */
#include "graded.h"
#include "node/score/parts.h"

static struct doc_rec *divide(const char *results)
{
    static const struct slices thirds[] = {
        {.to = 1}, {.from = 1, .to = 2}, {.from = 2, .to = SLICES}};
    static const uint32_t slice_ms[SLICES];
    struct doc_rec *recs = course.works[0].recs;
    OWN(results);
    course.works[0].plan.slices = thirds;
    for (size_t m = 0; m < MODULES; m++) {
        course.modules[m].path = paths[0];
        recs[m].collected = 9;
        recs[m].slice_ms = slice_ms;
    }
    return recs;
}

static struct doc_rec joined(void)
{
    mark();
    assert_int_equal(sum.module_count, 1);
    return *sum.modules[0].rec;
}

static void the_first_of_the_worst_parts_speaks_for_the_file(void **unused)
{
    (void)unused;
    struct doc_rec *recs = divide(".|F|F");
    recs[1].node = 5;
    recs[1].addr = "other:1";
    recs[1].tier = 'B';
    recs[1].message = "wrong";
    recs[1].blame = BLAME_TESTS;
    recs[1].exit_code = 3;
    recs[1].limit = (struct doc_limit){"wall", 2, 1};
    struct doc_rec whole = joined();
    assert_true(whole.node == 5 && whole.tier == 'B' && whole.exit_code == 3 &&
                whole.limit.used == 2);
    assert_true(whole.blame == BLAME_TESTS && whole.real && !whole.cached);
    assert_string_equal(whole.addr, "other:1");
    assert_string_equal(whole.message, "wrong");
    assert_int_equal(parts_first(doc_plan(doc, 0), 2), 0);
    recs[0].tier = 0;
    assert_int_equal(joined().tier, 0);
    recs[0].real = false;
    assert_true(joined().tier == 'B' && !joined().real);
    recs[0].blame = BLAME_CLUSTER;
    assert_int_equal(joined().blame, BLAME_CLUSTER);
}

static void any_part_adds_its_counts_and_remarks(void **unused)
{
    (void)unused;
    struct doc_rec *recs = divide(".|.|.");
    const struct doc_rec before = joined();
    for (uint32_t m = 0; m < MODULES; m++) {
        recs[m].tally = (struct doc_tally){1, 2, 3, 4, 5, 6, 7};
        recs[m].start_ms = m == 1 ? 10 : 20;
        recs[m].ms = 100;
        recs[m].cached = true;
    }
    recs[1].n = 2;
    recs[1].repeated = recs[1].disturbed = recs[1].python = recs[1].fault.text = "text";
    const struct doc_rec whole = joined();
    const struct doc_tally tally = {3, 6, 9, 12, 15, 18, 7};
    assert_memory_equal(&whole.tally, &tally, sizeof tally);
    assert_true(whole.n == 2 && whole.start_ms == 10 && whole.ms == 300 && whole.cached);
    assert_true(whole.repeated && whole.disturbed && whole.python && whole.fault.text);
    assert_int_not_equal(whole.dig, before.dig);
    assert_memory_not_equal(&whole.cases, &before.cases, sizeof whole.cases);
    recs[1].ms = UINT32_MAX - 1;
    assert_int_equal(joined().ms, UINT32_MAX);
}

static void a_part_may_exceed_its_share_by_a_twentieth(void **unused)
{
    (void)unused;
    static const struct {
        uint64_t weights[SLICES];
        size_t count;
    } table[] = {{{100, 6}, 1}, {{100, 7}, 2}, {{5, 200}, 1},      {{6, 200}, 2},
                 {{200, 5}, 1}, {{200, 6}, 2}, {{200, 100, 6}, 2}, {{0}, 1}};
    for (size_t i = 0; i < countof(table); i++) {
        struct slices parts[SLICES] = {{.from = 9}};
        assert_int_equal(parts_cut(table[i].weights, 100, 2, parts), table[i].count);
        assert_int_equal(parts[0].from, 0);
    }
}

static void the_tests_of_one_part_count_if_the_others_crash_before_they_collect(void **unused)
{
    (void)unused;
    struct doc_rec *recs = divide("..||");
    for (size_t m = 1; m < MODULES; m++) {
        recs[m].collected = 0;
        recs[m].slice_ms = NULL;
        recs[m].outcome = OUTCOME_CRASHED;
    }
    expect("10");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_of_the_worst_parts_speaks_for_the_file),
        cmocka_unit_test(any_part_adds_its_counts_and_remarks),
        cmocka_unit_test(a_part_may_exceed_its_share_by_a_twentieth),
        cmocka_unit_test(the_tests_of_one_part_count_if_the_others_crash_before_they_collect),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
