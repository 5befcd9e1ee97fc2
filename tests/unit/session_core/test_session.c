#include "node/request/session.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define UNTIL_S UINT64_C(1800000000)

static void test_only_its_token_and_only_for_a_time(void **state)
{
    (void)state;
    char text[SESSION_MAX];
    struct hash token = hash_of("one", 3);
    struct hash other = hash_of("two", 3);
    session_write(&(struct session){.until_s = UNTIL_S, .slot = 4095, .account = 7, .epoch = 9},
                  &token, text);
    assert_true(session_is_valid_for(text, &token, UNTIL_S - 1));
    assert_false(session_is_valid_for(text, &token, UNTIL_S));
    assert_false(session_is_valid_for(text, &other, UNTIL_S - 1));
    for (size_t i = 0; i < strlen(text); i++) {
        char changed[SESSION_MAX];
        memcpy(changed, text, sizeof changed);
        changed[i] = changed[i] == 'f' ? '0' : 'f';
        assert_false(session_is_valid_for(changed, &token, UNTIL_S - 1));
    }
    assert_false(session_is_valid_for("", &token, 0));
}

static void test_our_cookie_is_found_among_others(void **state)
{
    (void)state;
    static const struct {
        const char *header, *value;
    } rows[] = {{"testmesh=a", "a"},
                {"x=1; testmesh=b; y=2", "b"},
                {"testmesh=", ""},
                {"a testmesh=c;testmesh=d", "d"},
                {"mytestmesh=e", NULL},
                {"testmesh", NULL},
                {"", NULL},
                {NULL, NULL}};
    for (size_t i = 0; i < countof(rows); i++) {
        char out[SESSION_MAX] = "";
        assert_int_equal(session_find(rows[i].header, out), rows[i].value != NULL);
        if (rows[i].value)
            assert_string_equal(out, rows[i].value);
    }
    owned_mem char *large = mem_printf("testmesh=%0200d", 0);
    char out[SESSION_MAX];
    assert_false(session_find(large, out));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_its_token_and_only_for_a_time),
        cmocka_unit_test(test_our_cookie_is_found_among_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
