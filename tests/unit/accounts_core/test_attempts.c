#include "node/apps/accounts/attempts.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void a_name_waits_for_the_end_of_its_minute(void **unused)
{
    (void)unused;
    owned_mem struct attempts *self = mem_new(sizeof *self);
    for (uint64_t i = 0; i < ATTEMPTS_MAX; i++) {
        assert_int_equal(attempts_wait_ms(self, "ana", 5000 + i), 0);
        attempts_add(self, "ana", 5000 + i);
    }
    assert_int_equal(attempts_wait_ms(self, "ana", 5100), ATTEMPTS_WINDOW_MS - 100);
    assert_int_equal(attempts_wait_ms(self, "bob", 5100), 0);
    assert_int_equal(attempts_wait_ms(self, "ana", 5000 + ATTEMPTS_WINDOW_MS), 0);
    attempts_add(self, "ana", 5000 + ATTEMPTS_WINDOW_MS);
    assert_int_equal(attempts_wait_ms(self, "ana", 5001 + ATTEMPTS_WINDOW_MS), 0);
}

static void who_gets_in_begins_anew(void **unused)
{
    (void)unused;
    owned_mem struct attempts *self = mem_new(sizeof *self);
    for (int i = 0; i < 2 * ATTEMPTS_MAX; i++) {
        attempts_add(self, "ana", 5000);
        if (i % 2)
            attempts_clear(self, "ana");
    }
    assert_int_equal(attempts_wait_ms(self, "ana", 5000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_waits_for_the_end_of_its_minute),
        cmocka_unit_test(who_gets_in_begins_anew),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
