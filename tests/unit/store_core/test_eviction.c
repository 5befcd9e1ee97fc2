#include "node/store/eviction.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MB (UINT64_C(1) << 20)

/* Chooses among `things`, which stay in their order; returns the bytes that go. */
static uint64_t choose(struct eviction_item *things, size_t count, struct eviction_rules rules)
{
    owned_mem struct eviction_item **order = mem_new_array(count, sizeof(struct eviction_item *));
    for (size_t i = 0; i < count; i++)
        order[i] = &things[i];
    return eviction_choose(order, count, &rules);
}

static void nothing_goes_without_a_reason(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {{.bytes = 5 * MB},
                                     {.group = EVICTION_FILES, .use = EVICTION_FINISHED}};
    assert_int_equal(choose(things, 2, (struct eviction_rules){0}), 0);
    assert_false(things[0].is_chosen || things[1].is_chosen);
    assert_int_equal(eviction_choose(NULL, 0, &(struct eviction_rules){.missing_bytes = MB}), 0);
}

static void what_is_useful_goes_last_and_what_is_needed_never(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = MB, .used_s = 1},
        {.group = EVICTION_FILES, .use = EVICTION_LATEST, .bytes = MB, .used_s = 2},
        {.group = EVICTION_ENVIRONMENTS, .use = EVICTION_INSTALLED, .bytes = MB, .used_s = 3},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB, .used_s = 4},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB, .used_s = 5},
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = MB, .used_s = 6}};
    static const size_t turns[] = {5, 3, 4, 2, 1};
    for (size_t missing = 1; missing <= countof(turns); missing++) {
        assert_int_equal(choose(things, 6, (struct eviction_rules){.missing_bytes = missing * MB}),
                         missing * MB);
        for (size_t i = 0; i < countof(turns); i++)
            assert_int_equal(things[turns[i]].is_chosen, i < missing);
    }
    assert_int_equal(choose(things, 6, (struct eviction_rules){.missing_bytes = 100 * MB}), 5 * MB);
    assert_false(things[0].is_chosen);
}

static void nothing_of_value_goes_in_vain(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB, .used_s = 1},
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = MB, .used_s = 2},
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = 9 * MB, .used_s = 2}};
    struct eviction_rules rules = {.missing_bytes = 50 * MB, .enough_bytes = 3 * MB};
    assert_int_equal(choose(things, 3, rules), MB);
    assert_true(!things[0].is_chosen && things[1].is_chosen);
    rules.enough_bytes = 2 * MB;
    assert_int_equal(choose(things, 3, rules), 2 * MB);
}

static void files_are_evicted_only_for_real_room(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = 8 * MB},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB},
        {.group = EVICTION_FILES, .use = EVICTION_LATEST, .bytes = 2 * MB},
        {.group = EVICTION_ENVIRONMENTS, .use = EVICTION_INSTALLED, .bytes = 16 * MB},
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = 32 * MB}};
    static const struct {
        uint64_t worthwhile_mb, enough_mb, evicted_mb;
    } cases[] = {{3, 0, 27},  /* the files count together */
                 {4, 0, 24},  /* but other items do not count for them */
                 {4, 24, 24}, /* the node can work without their space */
                 {4, 25, 27}, /* it cannot */
                 {3, 28, 8}}; /* it cannot work even with their space */
    for (size_t i = 0; i < countof(cases); i++) {
        const struct eviction_rules rules = {.missing_bytes = 50 * MB,
                                             .enough_bytes = cases[i].enough_mb * MB,
                                             .worthwhile_bytes = cases[i].worthwhile_mb * MB};
        assert_int_equal(choose(things, countof(things), rules), cases[i].evicted_mb * MB);
    }
}

static void each_group_has_its_limit(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_TREES, .use = EVICTION_NEVER, .bytes = 3 * MB, .used_s = 1},
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = MB, .used_s = 2},
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = MB, .used_s = 3},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = 9 * MB, .used_s = 0}};
    struct eviction_rules rules = {.max_bytes = {[EVICTION_TREES] = 4 * MB}};
    assert_int_equal(choose(things, 4, rules), MB);
    assert_true(things[1].is_chosen && !things[2].is_chosen && !things[3].is_chosen);
    rules.missing_bytes = 2 * MB; /* what went for its limit counts */
    assert_int_equal(choose(things, 4, rules), 2 * MB);
    assert_true(things[1].is_chosen && things[2].is_chosen && !things[3].is_chosen);
}

static void needed_files_do_not_use_up_the_limit(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = 72 * MB, .used_s = 1},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB, .used_s = 2},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = 63 * MB, .used_s = 3}};
    struct eviction_rules rules = {.max_bytes = {[EVICTION_FILES] = 64 * MB}};
    assert_int_equal(choose(things, 3, rules), 0);
    things[2].bytes++;
    assert_int_equal(choose(things, 3, rules), MB);
}

static void old_files_go_however_useful(void **unused)
{
    (void)unused;
    struct eviction_item things[] = {
        {.group = EVICTION_FILES, .use = EVICTION_LATEST, .bytes = MB, .used_s = 99},
        {.group = EVICTION_FILES, .use = EVICTION_FINISHED, .bytes = MB, .used_s = 100},
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = MB, .used_s = 1},
        {.group = EVICTION_TREES, .use = EVICTION_REBUILDABLE, .bytes = MB, .used_s = 1}};
    assert_int_equal(choose(things, 4, (struct eviction_rules){.cutoff_s = 100}), MB);
    assert_true(things[0].is_chosen && !things[1].is_chosen && !things[2].is_chosen &&
                !things[3].is_chosen);
}

static void each_name_has_one_latest_run(void **unused)
{
    (void)unused;
    struct eviction_eval runs[] = {{.name = "week-1", .order_ms = 10, .created_ms = 99},
                                   {.name = "week-2", .order_ms = 20, .is_latest = true},
                                   {.name = "week-1", .order_ms = 30},
                                   {.name = "", .order_ms = 5},
                                   {.name = "week-1", .order_ms = 15, .is_latest = true}};
    eviction_mark_latest(runs, countof(runs));
    static const bool expected[] = {false, true, true, true, false};
    for (size_t i = 0; i < countof(runs); i++)
        assert_int_equal(runs[i].is_latest, expected[i]);
    eviction_mark_latest(NULL, 0);
}

static void old_results_go_and_then_the_oldest(void **unused)
{
    (void)unused;
    struct eviction_eval runs[] = {
        {.name = "a", .created_ms = 10, .order_ms = 10, .bytes = MB},
        {.name = "b", .created_ms = 20, .order_ms = 20, .bytes = MB, .is_open = true},
        {.name = "a", .created_ms = 30, .order_ms = 30, .bytes = MB},
        {.name = "c", .created_ms = 40, .order_ms = 40, .bytes = MB},
        {.name = "c", .created_ms = 50, .order_ms = 50, .bytes = MB}};
    static const struct {
        struct eviction_eval_rules rules;
        const char *gone;
    } cases[] = {{{0}, "-----"},
                 {{.cutoff_ms = 31}, "g-g--"},
                 {{.max_bytes = 5 * MB}, "-----"},
                 {{.max_bytes = 4 * MB}, "g----"},
                 {{.max_bytes = 3 * MB}, "g--g-"}, /* the latest of each name goes behind others */
                 {{.max_bytes = 2 * MB}, "g-gg-"},
                 {{.max_bytes = 1}, "g-ggg"}, /* one that is open never does */
                 {{.cutoff_ms = 31, .max_bytes = 2 * MB}, "g-gg-"}};
    for (size_t i = 0; i < countof(cases); i++) {
        size_t gone = eviction_choose_evals(runs, countof(runs), &cases[i].rules);
        for (size_t r = 0; r < countof(runs); r++) {
            assert_int_equal(runs[r].is_chosen, cases[i].gone[r] == 'g');
            gone -= runs[r].is_chosen;
        }
        assert_int_equal(gone, 0);
    }
}

/* A disk of 200 MB, and a new class each minute for an hour: 4 MB of sources, 1 MB of outputs, a
 * tree of 12 MB and results of 0.2 MB. Nothing is refused, and no result goes. */
static void an_hour_on_a_small_disk(void **unused)
{
    (void)unused;
    enum { CLASSES = 60, KINDS = 3, COUNT = CLASSES * KINDS };
    static const struct eviction_item kinds[KINDS] = {
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = 4 * MB},
        {.group = EVICTION_FILES, .use = EVICTION_NEVER, .bytes = MB},
        {.group = EVICTION_TREES, .use = EVICTION_NEVER, .bytes = 12 * MB}};
    struct eviction_item things[COUNT];
    uint64_t free_bytes = 200 * MB - 30 * MB; /* environments */
    size_t count = 0;
    for (int64_t minute = 0; minute < CLASSES; minute++) {
        for (size_t i = 0; i < count; i++) /* the last class has ended; each has its own name */
            things[i].use = things[i].group == EVICTION_TREES ? EVICTION_REBUILDABLE
                            : things[i].bytes == 4 * MB       ? EVICTION_LATEST
                                                              : EVICTION_FINISHED;
        if (free_bytes < 25 * MB) {
            struct eviction_rules rules = {.missing_bytes = 37 * MB - free_bytes};
            free_bytes += choose(things, count, rules);
            size_t kept = 0;
            for (size_t i = 0; i < count; i++)
                if (!things[i].is_chosen)
                    things[kept++] = things[i];
            count = kept;
        }
        assert_true(free_bytes > 18 * MB);
        free_bytes -= MB / 5;
        for (size_t i = 0; i < KINDS; i++) {
            things[count] = kinds[i];
            things[count++].used_s = minute * 60;
            free_bytes -= kinds[i].bytes;
        }
    }
    size_t sources = 0;
    for (size_t i = 0; i < count; i++)
        sources += things[i].bytes == 4 * MB;
    assert_true(sources >= 20); /* those stay longest */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_goes_without_a_reason),
        cmocka_unit_test(what_is_useful_goes_last_and_what_is_needed_never),
        cmocka_unit_test(nothing_of_value_goes_in_vain),
        cmocka_unit_test(files_are_evicted_only_for_real_room),
        cmocka_unit_test(each_group_has_its_limit),
        cmocka_unit_test(needed_files_do_not_use_up_the_limit),
        cmocka_unit_test(old_files_go_however_useful),
        cmocka_unit_test(each_name_has_one_latest_run),
        cmocka_unit_test(old_results_go_and_then_the_oldest),
        cmocka_unit_test(an_hour_on_a_small_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
