#include "node/apps/scripts/request.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct err err;

static void args_are(const char *text, const char *expected, size_t len)
{
    owned_buf out = BUF_INIT;
    assert_int_equal(request_read_args(text, strlen(text), &out, &err), 0);
    assert_int_equal(out.len, len);
    assert_memory_equal(buf_str(&out), expected, len);
}

static void args_fail(const char *text, enum err_code code, const char *reason)
{
    owned_buf out = BUF_INIT;
    assert_int_equal(request_read_args(text, strlen(text), &out, &err), code);
    assert_string_equal(err.reason, reason);
}

static void arguments_are_texts_and_numbers(void **unused)
{
    (void)unused;
    args_are("", "", 0);
    args_are(" \n", "", 0);
    args_are("[]", "", 0);
    args_are("[\"-n\", 3, \"\", \"\xc3\xa9\", 1.5]",
             "-n\0"
             "3\0"
             "\0"
             "\xc3\xa9\0"
             "1.5",
             13);
    args_fail("a b", ERR_INVALID, "bad-json");
    args_fail("[\"a\"", ERR_INVALID, "bad-json");
    args_fail("[\"\\u0000\"]", ERR_INVALID, "bad-json");
    args_fail("\"a\"", ERR_INVALID, "bad-json");
    args_fail("{\"a\": 1}", ERR_UNPROCESSABLE, "bad-call");
    args_fail("[true]", ERR_UNPROCESSABLE, "bad-call");
    args_fail("[[\"a\"]]", ERR_UNPROCESSABLE, "bad-call");
}

static void arguments_are_bounded(void **unused)
{
    (void)unused;
    owned_buf text = BUF_INIT;
    buf_puts(&text, "[\"");
    for (size_t i = 0; i < REQUEST_ARGS_MAX; i++)
        buf_putc(&text, 'x');
    buf_puts(&text, "\"]");
    args_fail(buf_str(&text), ERR_UNPROCESSABLE, "bad-call");
}

static void limit_is(const char *text, uint32_t expected)
{
    uint32_t ms;
    assert_int_equal(request_read_limit(text, strlen(text), &ms, &err), 0);
    assert_int_equal(ms, expected);
}

static void limits_are_seconds(void **unused)
{
    (void)unused;
    uint32_t ms;
    limit_is("", REQUEST_MS);
    limit_is(" ", REQUEST_MS);
    limit_is("2.5", 2500);
    limit_is(" 60\n", REQUEST_MS_MAX);
    static const char *const bad[] = {"0", "-1", "60.1", "1s", "nan", "inf", "x", "1 2"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_int_equal(request_read_limit(bad[i], strlen(bad[i]), &ms, &err), ERR_UNPROCESSABLE);
}

static void code_is_a_text(void **unused)
{
    (void)unused;
    static const char good[] = "{\"code\": \"print(1)\\n\", \"more\": 1}";
    owned_buf out = BUF_INIT;
    assert_int_equal(request_read_code(good, strlen(good), &out, &err), 0);
    assert_string_equal(buf_str(&out), "print(1)\n");
    static const char *const bad[] = {"", "{", "[]", "\"a\"", "{}", "{\"code\": 1}"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        assert_int_equal(request_read_code(bad[i], strlen(bad[i]), &out, &err), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(arguments_are_texts_and_numbers),
        cmocka_unit_test(arguments_are_bounded),
        cmocka_unit_test(limits_are_seconds),
        cmocka_unit_test(code_is_a_text),
    };
    return cmocka_run_group_tests_name("request", tests, NULL, NULL);
}
