#include "cli/address.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_link_is_split_into_node_and_id(void **unused)
{
    (void)unused;
    static const char *const cases[][3] = {
        {"http://a:1", "http://a:1", ""},
        {"a:1, b:2", "a:1,b:2", ""},
        {"127.0.0.1", "127.0.0.1", ""},
        {"https://a/run/12", "https://a", "12"},
        {"https://a/run/12/project/Ana%20Silva?x=1#y", "https://a", "12"},
        {"a:1/evaluation/12/tests,http://b/run/13", "a:1,http://b", "12"},
        {"https://a/grader/assignment/12", "https://a/grader", "12"},
        {"https://a/run/2026a", "https://a/run/2026a", ""},
        {"http://run/12", "http://run/12", ""},
        {"https://a/#token", "https://a/", ""},
    };
    for (size_t i = 0; i < countof(cases); i++) {
        owned_buf nodes = BUF_INIT;
        owned_buf id = BUF_INIT;
        assert_int_equal(address_read(cases[i][0], &nodes, &id, &(struct err)ERR_INIT), 0);
        assert_string_equal(buf_str(&nodes), cases[i][1]);
        assert_string_equal(buf_str(&id), cases[i][2]);
    }
}

static void a_number_of_processes_is_refused(void **unused)
{
    (void)unused;
    static const char *const cases[] = {"4", "0", " 16 ", "auto", "logical", "a:1,4"};
    for (size_t i = 0; i < countof(cases); i++) {
        owned_buf nodes = BUF_INIT;
        owned_buf id = BUF_INIT;
        assert_int_equal(address_read(cases[i], &nodes, &id, &(struct err)ERR_INIT), ERR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_is_split_into_node_and_id),
        cmocka_unit_test(a_number_of_processes_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
