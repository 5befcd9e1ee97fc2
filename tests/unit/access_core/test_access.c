/* Properties of the decision. tests/e2e/api/test_access.py has the table of routes and scopes. */
#include "node/request/access.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define ANA 11
#define RUI 12
#define ALL ((1u << SCOPE_COUNT) - 1)

static const struct access_subject subjects[] = {
    {0}, {.user = ANA}, {.user = RUI}, {.account = ANA}, {.account = RUI}};

static int decide(struct viewer viewer, unsigned action, const struct access_subject *subject)
{
    struct err err = ERR_INIT;
    return access_decide(&viewer, action, subject, &err);
}

static struct viewer ana(unsigned scopes)
{
    return (struct viewer){.kind = VIEWER_ACCOUNT, .scopes = scopes, .id = ANA, .has_bearer = true};
}

static void more_scopes_never_allow_less_and_a_subject_never_allows_more(void **unused)
{
    (void)unused;
    for (unsigned action = 0; action < ACCESS_ACTIONS; action++) {
        for (unsigned scopes = 0; scopes <= ALL; scopes++) {
            for (size_t i = 0; i < countof(subjects); i++) {
                if (decide(ana(scopes), action, &subjects[i]))
                    continue;
                assert_int_equal(decide(ana(scopes), action, NULL), 0);
                for (unsigned bit = 0; bit < SCOPE_COUNT; bit++)
                    assert_int_equal(decide(ana(scopes | 1u << bit), action, &subjects[i]), 0);
            }
        }
    }
}

static void an_unset_action_and_a_bad_ticket_allow_nothing(void **unused)
{
    (void)unused;
    const struct viewer revoked = {.kind = VIEWER_BAD_TICKET, .scopes = ALL};
    assert_int_equal(
        decide((struct viewer){.kind = VIEWER_OPERATOR, .scopes = ALL}, ACCESS_UNSET, NULL),
        ERR_FORBIDDEN);
    for (unsigned action = ACCESS_PUBLIC + 1; action < ACCESS_ACTIONS; action++)
        assert_int_equal(decide(revoked, action, NULL), ERR_UNAUTHORIZED);
}

static void an_evaluation_without_an_owner_is_nobodys_own(void **unused)
{
    (void)unused;
    const struct viewer nameless = {.kind = VIEWER_TOKEN, .scopes = SCOPE_SUBMIT};
    assert_int_equal(decide(nameless, ACCESS_READ, &subjects[0]), ERR_NOT_FOUND);
}

static void only_a_reader_learns_that_an_evaluation_exists(void **unused)
{
    (void)unused;
    assert_int_equal(decide(ana(SCOPE_SUBMIT), ACCESS_CHANGE, &subjects[2]), ERR_NOT_FOUND);
    assert_int_equal(decide(ana(SCOPE_SUBMIT | SCOPE_READ), ACCESS_CHANGE, &subjects[2]),
                     ERR_FORBIDDEN);
}

static void the_search_of_an_account_is_private(void **unused)
{
    (void)unused;
    const struct viewer token = {.kind = VIEWER_TOKEN, .scopes = ALL, .id = RUI};
    const struct viewer admin = {.kind = VIEWER_OPERATOR, .scopes = SCOPES_STAFF};
    assert_int_equal(decide(ana(SCOPE_RUN), ACCESS_READ_SEARCH, &subjects[3]), 0);
    assert_int_equal(decide(ana(ALL), ACCESS_READ_SEARCH, &subjects[4]), ERR_NOT_FOUND);
    assert_int_equal(decide(token, ACCESS_READ_SEARCH, &subjects[4]), ERR_NOT_FOUND);
    assert_int_equal(decide(admin, ACCESS_READ_SEARCH, &subjects[4]), 0);
}

static void a_student_may_only_read(void **unused)
{
    (void)unused;
    struct viewer student = ana(ALL);
    student.is_student = true;
    for (unsigned action = ACCESS_RUN; action < ACCESS_ACTIONS; action++)
        assert_int_equal(decide(student, action, &subjects[1]),
                         action == ACCESS_READ ? 0 : ERR_FORBIDDEN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(more_scopes_never_allow_less_and_a_subject_never_allows_more),
        cmocka_unit_test(an_unset_action_and_a_bad_ticket_allow_nothing),
        cmocka_unit_test(an_evaluation_without_an_owner_is_nobodys_own),
        cmocka_unit_test(only_a_reader_learns_that_an_evaluation_exists),
        cmocka_unit_test(the_search_of_an_account_is_private),
        cmocka_unit_test(a_student_may_only_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
