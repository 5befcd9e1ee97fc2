#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void only_unreserved_and_kept_bytes_stay(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    percent_encode("aZ0-._~/ +%\xc3\xa9", "/", &out);
    assert_string_equal(buf_str(&out), "aZ0-._~/%20%2B%25%C3%A9");
}

static void a_malformed_escape_is_copied_and_reported(void **unused)
{
    (void)unused;
    static const char *const bad[] = {"%", "a%4", "%4g", "%g4", "%+4", "% 4", "%%"};
    for (size_t i = 0; i < countof(bad); i++) {
        owned_buf out = BUF_INIT;
        assert_false(percent_decode(bad[i], strlen(bad[i]), false, &out));
        assert_string_equal(buf_str(&out), bad[i]);
    }
    assert_false(percent_decode("%41", 2, false, NULL));
    assert_false(percent_decode("%00", 3, false, NULL));
}

static void escapes_are_decoded_once(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    assert_true(percent_decode("%c3%A9+%2B%2541", 15, true, &out));
    assert_true(percent_decode("+", 1, false, &out));
    assert_string_equal(buf_str(&out), "\xc3\xa9 +%41+");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_unreserved_and_kept_bytes_stay),
        cmocka_unit_test(a_malformed_escape_is_copied_and_reported),
        cmocka_unit_test(escapes_are_decoded_once),
    };
    return cmocka_run_group_tests_name("percent", tests, NULL, NULL);
}
