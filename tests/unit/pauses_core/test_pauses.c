#include "node/eval/pauses.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_pause_is_for_one_host_token_and_kind(void **unused)
{
    (void)unused;
    static const struct git_url urls[] = {
        {.host = "a", .port = 1}, {.host = "b", .port = 1}, {.host = "a", .port = 2}};
    const uint64_t key = pauses_key(PAUSE_CLONES, &urls[0], "x");
    const uint64_t others[] = {
        pauses_key(PAUSE_STATUSES, &urls[0], "x"), pauses_key(PAUSE_CLONES, &urls[1], "x"),
        pauses_key(PAUSE_CLONES, &urls[2], "x"), pauses_key(PAUSE_CLONES, &urls[0], "y"),
        pauses_key(PAUSE_CLONES, &urls[0], NULL)};
    struct pauses pauses = {0};
    pauses_add(&pauses, (struct pause){key, 50}, 0);
    pauses_add(&pauses, (struct pause){key, 90}, 1);
    pauses_add(&pauses, (struct pause){key, 70}, 2);
    assert_int_equal(pauses_until_ms(&pauses, key), 90);
    for (size_t i = 0; i < countof(others); i++)
        assert_int_equal(pauses_until_ms(&pauses, others[i]), 0);
    pauses_add(&pauses, (struct pause){others[0], 200}, 100);
    assert_int_equal(pauses.count, 1);
    pauses_fini(&pauses);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pause_is_for_one_host_token_and_kind),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
