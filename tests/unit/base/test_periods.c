/* The record of how an evaluation has spent its time. */
#include "proto/base/periods.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void short_pauses_are_left_out_and_short_runs_are_not(void **unused)
{
    (void)unused;
    struct periods periods = {0};
    periods_note(&periods, PERIOD_PREPARING, 0);
    periods_note(&periods, PERIOD_AWAITING_SLOT, 10);
    periods_note(&periods, PERIOD_RUNNING, 20);
    periods_note(&periods, PERIOD_AWAITING_SLOT, 30);
    periods_note(&periods, PERIOD_RUNNING, 40);
    periods_note(&periods, PERIOD_AWAITING_SLOT, 50);
    periods_note(&periods, PERIOD_AWAITING_SLOT, 60);
    periods_note(&periods, PERIOD_PREPARING, 50 + PERIOD_MIN_MS);
    periods_end(&periods, 60 + PERIOD_MIN_MS);
    const struct period expected[] = {
        {0, PERIOD_PREPARING}, {20, PERIOD_RUNNING}, {50, PERIOD_AWAITING_SLOT}};
    assert_int_equal(periods.count, 3);
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        assert_int_equal(periods.items[i].from_ms, expected[i].from_ms);
        assert_int_equal(periods.items[i].kind, expected[i].kind);
    }
}

static void a_full_record_keeps_its_long_periods(void **unused)
{
    (void)unused;
    struct periods periods = {0};
    periods_note(&periods, PERIOD_PREPARING, 0);
    periods_note(&periods, PERIOD_AWAITING_SLOT, 1000);
    for (uint64_t turn = 0; turn <= 1000; turn++)
        periods_note(&periods, turn % 2 ? PERIOD_AWAITING_SLOT : PERIOD_RUNNING,
                     60000 + 1000 * turn);
    assert_in_range(periods.count, PERIODS_MAX - 1, PERIODS_MAX);
    assert_int_equal(periods.items[1].from_ms, 1000);
    assert_int_equal(periods.items[1].kind, PERIOD_AWAITING_SLOT);
    assert_int_equal(periods.items[periods.count - 1].from_ms, 1060000);
    for (size_t i = 1; i < periods.count; i++) {
        assert_true(periods.items[i - 1].from_ms < periods.items[i].from_ms);
        assert_int_not_equal(periods.items[i - 1].kind, periods.items[i].kind);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_pauses_are_left_out_and_short_runs_are_not),
        cmocka_unit_test(a_full_record_keeps_its_long_periods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
