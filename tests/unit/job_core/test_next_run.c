/* The table "When a module runs again" of the manual. */
#include "runner/job/next_run.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SHORT_SUITE(order_) .order = (order_), .is_short_suite = true
#define APART(last_)        .last = (last_), .lacks_predecessors = true
#define DISTURBED(kind)     .last = LAST_BAD, .disturbance = DISTURBANCE_##kind

static void each_cause_has_its_repeat(void **unused)
{
    (void)unused;
    static const struct {
        struct repeat_policy policy;
        struct module_runs runs;
        enum next_act act;
        uint32_t cause;
    } rows[] = {
        {{0}, {.last = LAST_FAILED_SHARED}, NEXT_ALONE, REPEAT_ALONE},
        {{0}, {.last = LAST_SLOW}, NEXT_ALONE, REPEAT_SLOW},
        {{0}, {.last = LAST_UNREACHED}, NEXT_ALONE, 0},
        {{.is_never_alone = true}, {.last = LAST_INTERRUPTED}, NEXT_ALONE, 0},

        {{SHORT_SUITE(SESSION_ASKS)}, {APART(LAST_GOOD)}, NEXT_COUNT, 0},
        {{SHORT_SUITE(SESSION_ASKS)}, {APART(LAST_FAILED_SHARED)}, NEXT_DEFER, 0},
        {{SHORT_SUITE(SESSION_ASKS)}, {APART(LAST_BAD)}, NEXT_KEEP, 0},
        {{SHORT_SUITE(SESSION_ASKS)}, {APART(LAST_BAD), .has_timed_out = true}, NEXT_COUNT, 0},
        {{SHORT_SUITE(SESSION_ASKS)}, {APART(LAST_BAD), .is_part = true}, NEXT_COUNT, 0},
        {{SHORT_SUITE(SESSION_DEFERS)}, {APART(LAST_BAD)}, NEXT_DEFER, 0},
        {{SHORT_SUITE(SESSION_ORDERS)}, {APART(LAST_BAD)}, NEXT_IN_ORDER, REPEAT_IN_ORDER},
        {{SHORT_SUITE(SESSION_UNORDERED)}, {APART(LAST_BAD)}, NEXT_COUNT, 0},
        {{.order = SESSION_ORDERS}, {APART(LAST_BAD)}, NEXT_COUNT, 0},

        {{0}, {DISTURBED(PLAIN)}, NEXT_QUIET, REPEAT_LOAD},
        {{.counts_disturbed = true}, {DISTURBED(LATE)}, NEXT_COUNT, 0},
        {{.is_never_alone = true}, {DISTURBED(FAILED)}, NEXT_COUNT, 0},
        {{.is_never_alone = true}, {DISTURBED(LATE)}, NEXT_QUIET, REPEAT_LOAD},
        {{0}, {DISTURBED(LATE), .has_timed_out = true}, NEXT_QUIET, REPEAT_LOAD},
        {{.is_quiet = true}, {DISTURBED(LATE), .may_pass_on = true}, NEXT_ELSEWHERE, 0},
        {{.is_quiet = true}, {DISTURBED(LATE)}, NEXT_COUNT, 0},
        {{SHORT_SUITE(SESSION_ASKS)},
         {DISTURBED(PLAIN), .lacks_predecessors = true},
         NEXT_DEFER,
         REPEAT_LOAD},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct next_run next = next_run_decide(&rows[i].policy, &rows[i].runs);
        if (next.act != rows[i].act || next.cause != rows[i].cause)
            fail_msg("row %zu: act %d, cause %u", i, (int)next.act, next.cause);
    }
}

static void load_skips_the_order_only_for_a_failure_that_stays_the_same(void **unused)
{
    (void)unused;
    struct repeat_policy policy = {.order = SESSION_FROM_START, .may_skip_order = true};
    struct module_runs runs = {DISTURBED(PLAIN)};
    assert_false(next_run_decide(&policy, &runs).skips_order);
    runs.fails_alike = true;
    assert_true(next_run_decide(&policy, &runs).skips_order);
    runs.disturbance = DISTURBANCE_FAILED;
    assert_false(next_run_decide(&policy, &runs).skips_order);

    policy = (struct repeat_policy){.order = SESSION_UNORDERED, .is_quiet = true};
    runs = (struct module_runs){.last = LAST_BAD, .fails_anew = true};
    assert_int_equal(next_run_decide(&policy, &runs).act, NEXT_QUIET);
    assert_false(next_run_decide(&policy, &runs).skips_order);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_cause_has_its_repeat),
        cmocka_unit_test(load_skips_the_order_only_for_a_failure_that_stays_the_same)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
