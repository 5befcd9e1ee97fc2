#include "runner/git/refusal.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define NOW_S 1700000000 /* Tue, 14 Nov 2023 22:13:20 GMT */

static void waits_are_read_in_every_form(void **unused)
{
    (void)unused;
    static const struct {
        const char *lines[2];
        uint32_t wait_s;
    } rows[] = {
        {{"retry-after: 20\r\n", ""}, 20},
        {{"Retry-After: 0", ""}, 1},
        {{"Retry-After: 99999999999999999999999", ""}, REFUSAL_WAIT_MAX_S},
        {{"Retry-After: Tue, 14 Nov 2023 22:14:00 GMT\r\n", ""}, 40},
        {{"Retry-After: -1", ""}, 0},
        {{"X-RateLimit-Reset: 1700000050", "X-RateLimit-Remaining: 0"}, 50},
        {{"X-RateLimit-Remaining: 7", "X-RateLimit-Reset: 1700000050"}, 0},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct refusal refusal = {0};
        for (size_t k = 0; k < 2; k++)
            refusal_add_header(&refusal, NOW_S, rows[i].lines[k], strlen(rows[i].lines[k]));
        assert_int_equal(refusal_wait_s(&refusal), rows[i].wait_s);
    }
}

static void the_reason_has_no_piece_of_the_token(void **unused)
{
    (void)unused;
    static const char body[] = "\nBad 0123456789ab,\r\n(01234567...)\x1b bWU6MDEyMzQ1Njc4OWFi\n";
    struct refusal refusal = {0};
    owned_buf reason = BUF_INIT;
    refusal_add_body(&refusal, body, strlen(body));
    refusal_put_reason(&refusal, "me:0123456789ab", &reason);
    assert_string_equal(reason.data, "Bad ***, (***...) ***");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waits_are_read_in_every_form),
        cmocka_unit_test(the_reason_has_no_piece_of_the_token),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
