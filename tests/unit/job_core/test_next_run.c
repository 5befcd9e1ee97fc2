/* The table "Repeats" of the manual. */
#include "runner/job/next_run.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define GIVEN           .has_given_tests = true
#define DISTURBED(kind) .last = LAST_BAD, .disturbance = DISTURBANCE_##kind

static void each_cause_has_its_repeat(void **unused)
{
    (void)unused;
    static const struct {
        struct repeat_policy policy;
        struct module_runs runs;
        enum next_act act;
        uint32_t cause;
    } rows[] = {
        {{0}, {.last = LAST_BAD}, NEXT_COUNT, 0},
        {{0}, {.last = LAST_BAD_SHARED}, NEXT_ALONE, 0},
        {{GIVEN}, {.last = LAST_BAD_SHARED}, NEXT_ALONE, REPEAT_ALONE},
        {{GIVEN}, {.last = LAST_BAD_SHARED, .has_timed_out = true}, NEXT_ALONE, 0},
        {{GIVEN}, {.last = LAST_UNREACHED}, NEXT_ALONE, 0},
        {{GIVEN, .is_strict = true}, {.last = LAST_BAD_SHARED}, NEXT_ALONE, 0},
        {{GIVEN, .is_complete_run = true}, {.last = LAST_BAD_SHARED}, NEXT_ALONE, 0},

        {{0}, {DISTURBED(PLAIN)}, NEXT_COUNT, 0},
        {{0}, {DISTURBED(FAILED)}, NEXT_QUIET, REPEAT_LOAD},
        {{GIVEN}, {DISTURBED(PLAIN)}, NEXT_QUIET, REPEAT_LOAD},
        {{.is_strict = true}, {DISTURBED(FAILED)}, NEXT_COUNT, 0},
        {{.is_strict = true}, {DISTURBED(LATE)}, NEXT_QUIET, REPEAT_LOAD},
        {{.is_independent = true}, {DISTURBED(FAILED)}, NEXT_COUNT, 0},
        {{.is_independent = true}, {DISTURBED(LATE)}, NEXT_QUIET, REPEAT_LOAD},
        {{.counts_disturbed = true}, {DISTURBED(LATE)}, NEXT_COUNT, 0},
        {{0}, {DISTURBED(LATE), .is_in_order = true}, NEXT_QUIET, REPEAT_LOAD | REPEAT_FROM_START},
        {{.is_quiet = true}, {DISTURBED(LATE), .may_pass_on = true}, NEXT_ELSEWHERE, 0},
        {{.is_quiet = true}, {DISTURBED(LATE)}, NEXT_COUNT, 0},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct next_run next = next_run_decide(&rows[i].policy, &rows[i].runs);
        if (next.act != rows[i].act || next.cause != rows[i].cause)
            fail_msg("row %zu: act %d, cause %u", i, (int)next.act, next.cause);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_cause_has_its_repeat)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
