#include "runner/env/turns.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { SIZE = 4, CLASS = 100, OTHER_CLASS = 200, TEAM = 7 };

#define BUILDS(who, member)    {.user = {(who), (member)}, .is_building = true}
#define WAITS(who, member, ms) {.user = {(who), (member)}, .queued_ms = (ms)}

static void an_assignment_leaves_the_further_installer_to_others(void **unused)
{
    (void)unused;
    const struct turns_request requests[] = {BUILDS(CLASS, 1),   BUILDS(CLASS, 2),
                                             BUILDS(CLASS, 3),   BUILDS(CLASS, 4),
                                             WAITS(CLASS, 5, 1), WAITS(TEAM, 0, 2)};
    assert_int_equal(turns_choose(requests, 5, SIZE, 4), 5); /* none */
    assert_int_equal(turns_choose(requests, 6, SIZE, 4), 5);
    assert_int_equal(turns_choose(requests, 6, SIZE, 5), 6); /* none */
}

static void an_assignment_without_an_installer_gets_the_further_one(void **unused)
{
    (void)unused;
    const struct turns_request requests[] = {BUILDS(CLASS, 1), WAITS(CLASS, 2, 1),
                                             WAITS(OTHER_CLASS, 1, 2)};
    assert_int_equal(turns_choose(requests, countof(requests), SIZE, 4), 2);
}

static void installers_go_round_among_students(void **unused)
{
    (void)unused;
    const struct turns_request requests[] = {BUILDS(CLASS, 1), BUILDS(OTHER_CLASS, 2),
                                             WAITS(CLASS, 1, 1), WAITS(OTHER_CLASS, 3, 2),
                                             WAITS(CLASS, 2, 3)};
    assert_int_equal(turns_choose(requests, 5, SIZE, 3), 4);
    assert_int_equal(turns_choose(requests, 4, SIZE, 3), 2);
}

static void students_do_not_pass_an_older_request_of_another_user(void **unused)
{
    (void)unused;
    const struct turns_request requests[] = {BUILDS(CLASS, 1), BUILDS(TEAM, 0), WAITS(CLASS, 2, 9),
                                             WAITS(TEAM, 0, 8)};
    assert_int_equal(turns_choose(requests, countof(requests), SIZE, 3), 3);
}

static void the_node_itself_gets_no_further_installer(void **unused)
{
    (void)unused;
    const struct turns_request requests[] = {WAITS(0, 0, 1)};
    assert_int_equal(turns_choose(requests, 1, SIZE, 3), 0);
    assert_int_equal(turns_choose(requests, 1, SIZE, 4), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_assignment_leaves_the_further_installer_to_others),
        cmocka_unit_test(an_assignment_without_an_installer_gets_the_further_one),
        cmocka_unit_test(installers_go_round_among_students),
        cmocka_unit_test(students_do_not_pass_an_older_request_of_another_user),
        cmocka_unit_test(the_node_itself_gets_no_further_installer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
