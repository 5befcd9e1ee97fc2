#include "node/prepare/health.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* `findings`: + good, - bad, ? unknown. */
static enum health_step after(struct health *health, const char *findings)
{
    for (const char *at = findings; *at; at++)
        health_next(health, *at == '+' ? HEALTH_GOOD : *at == '-' ? HEALTH_BAD : HEALTH_UNKNOWN);
    return health->step;
}

static enum health_step check(const char *findings)
{
    struct health health = {0};
    health_begin(&health, 1, true, 0);
    return after(&health, findings);
}

static void only_the_nodes_own_faults_make_it_sick(void **state)
{
    (void)state;
    assert_int_equal(check("+++"), HEALTH_IDLE);
    assert_int_equal(check("++-+"), HEALTH_IDLE);
    assert_int_equal(check("++-?"), HEALTH_IDLE);
    assert_int_equal(check("-"), HEALTH_RESTORE);
    assert_int_equal(check("+-"), HEALTH_RESTORE);
    assert_int_equal(check("++--"), HEALTH_RESTORE);
}

static void only_a_passed_run_ends_a_rebuild(void **state)
{
    (void)state;
    assert_int_equal(check("-?"), HEALTH_PAUSE);
    assert_int_equal(check("-+?"), HEALTH_PAUSE);
    assert_int_equal(check("-+-"), HEALTH_PAUSE);
    assert_int_equal(check("-+-+++"), HEALTH_IDLE);
}

static void an_environment_has_one_run_a_minute(void **state)
{
    (void)state;
    struct health health = {0};
    for (uint64_t env = 1; env <= 2; env++) {
        health_begin(&health, env, true, 0);
        assert_int_equal(after(&health, "++"), HEALTH_RUN);
        assert_int_equal(after(&health, "+"), HEALTH_IDLE);
    }
    health_begin(&health, 1, true, HEALTH_RUN_EVERY_MS - 1);
    assert_int_equal(after(&health, "++"), HEALTH_IDLE);
    health_begin(&health, 1, true, HEALTH_RUN_EVERY_MS);
    assert_int_equal(after(&health, "++"), HEALTH_RUN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_nodes_own_faults_make_it_sick),
                                       cmocka_unit_test(only_a_passed_run_ends_a_rebuild),
                                       cmocka_unit_test(an_environment_has_one_run_a_minute)};
    return cmocka_run_group_tests_name("health", tests, NULL, NULL);
}
