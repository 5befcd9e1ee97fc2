#include "node/prepare/variables.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#define VALUE "0f8fad5b-d9cb-469f-a165"

static struct variables variables;
static struct err err;

static int read_text(const char *text)
{
    owned_mem char *copy = mem_strdup(text);
    err = (struct err)ERR_INIT;
    variables_fini(&variables);
    int rc = variables_read(&variables, copy, strlen(text), &err);
    for (size_t i = 0; i < strlen(text); i++)
        assert_int_equal(copy[i], 0);
    return rc;
}

static int given_a_value(void **unused)
{
    (void)unused;
    return read_text("{\"KEY\": \"" VALUE "\", \"SHORT\": \"1234567\"}");
}

static int clean(void **unused)
{
    (void)unused;
    variables_fini(&variables);
    return 0;
}

static void expect_masked(const char *text, const char *expected)
{
    owned_mem char *copy = mem_strdup(text);
    variables_mask_text(&variables, copy);
    assert_string_equal(copy, expected);
}

static void variables_are_read_in_their_order(void **unused)
{
    (void)unused;
    const char *at = variables_next(&variables, NULL);
    assert_string_equal(at, "KEY=" VALUE);
    at = variables_next(&variables, at);
    assert_string_equal(at, "SHORT=1234567");
    assert_null(variables_next(&variables, at));
    assert_int_equal(read_text("{}"), 0);
    assert_null(variables_next(&variables, NULL));
}

static void a_refusal_repeats_no_value(void **unused)
{
    (void)unused;
    owned_mem char *large = mem_printf("{\"A\": \"%*s\"}", VARIABLES_BYTES - 2, VALUE);
    const char *const rows[] = {"{\"A\": \"" VALUE,
                                "[\"" VALUE "\"]",
                                "{\"A=" VALUE "\": \"\"}",
                                "{\"1\": \"" VALUE "\"}",
                                "{\"A\": \"" VALUE "\", \"B\": 1}",
                                "{\"A\": \"" VALUE "\\u0000\"}",
                                large};
    for (size_t i = 0; i < countof(rows); i++) {
        assert_int_equal(read_text(rows[i]), ERR_UNPROCESSABLE);
        assert_null(strstr(err.text, "0f8f"));
        assert_null(variables.bytes);
    }
}

static void bytes_of_another_form_are_not_taken(void **unused)
{
    (void)unused;
    struct variables taken;
    assert_false(variables_copy(&taken, "A=b", 3)); /* without its zero byte */
    assert_false(variables_copy(&taken, "A=b\0C", 6));
    assert_false(variables_copy(&taken, "=b", 3));
    assert_true(variables_copy(&taken, "A=b\0C=", 7));
    variables_fini(&taken);
}

static void a_value_of_eight_bytes_or_more_is_masked(void **unused)
{
    (void)unused;
    expect_masked(VALUE, "***");
    expect_masked("a " VALUE " b " VALUE VALUE " 1234567 c", "a *** b *** 1234567 c");
    expect_masked("id 0f8fad5b-1111 and 2222-469f-a165 stay",
                  "id 0f8fad5b-1111 and 2222-469f-a165 stay");
}

static void the_ends_of_a_shortened_value_are_masked(void **unused)
{
    (void)unused;
    expect_masked("assert '0f8fad5b-d9c...cb-469f-a165' == 1", "assert '***...***' == 1");
    expect_masked("a 0f8fad5b-d\n[... cut ...]\n-469f-a165 b", "a ***\n[... cut ...]\n*** b");
    expect_masked("-469f-a165 and 0f8fad5b-d", "*** and ***");
}

static void a_value_that_python_escapes_is_masked(void **unused)
{
    (void)unused;
    assert_int_equal(read_text("{\"KEY\": \"first line\\nsecond line\"}"), 0);
    expect_masked("a first line\nsecond line b", "a *** b");
    expect_masked("a 'first line\\nsecond line' b", "a '***\\n***' b");
}

static void expect_masked_cases(const char *lines, const char *expected)
{
    owned_buf cases = BUF_INIT;
    buf_puts(&cases, lines);
    variables_mask_cases(&variables, &cases);
    assert_string_equal(buf_str(&cases), expected);
}

static void cases_are_masked_in_texts_and_parameters(void **unused)
{
    (void)unused;
    assert_int_equal(read_text("{\"A\": \"teardown\"}"), 0);
    expect_masked_cases(
        "{\"test\":\"teardown.py::t[teardown]\",\"time\":0.003,\"phase\":\"teardown\","
        "\"stdout\":\"teardown\",\"other\":{\"message\":\"a teardown\"}}\n"
        "#{\"message\":\"teardown!\"}\n",
        "{\"test\":\"teardown.py::t[***]\",\"time\":0.003,\"phase\":\"teardown\","
        "\"stdout\":\"***\",\"other\":{\"message\":\"a ***\"}}\n"
        "#{\"message\":\"***!\"}\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(variables_are_read_in_their_order, given_a_value, clean),
        cmocka_unit_test_setup_teardown(a_refusal_repeats_no_value, given_a_value, clean),
        cmocka_unit_test_setup_teardown(bytes_of_another_form_are_not_taken, given_a_value, clean),
        cmocka_unit_test_setup_teardown(a_value_of_eight_bytes_or_more_is_masked, given_a_value,
                                        clean),
        cmocka_unit_test_setup_teardown(the_ends_of_a_shortened_value_are_masked, given_a_value,
                                        clean),
        cmocka_unit_test_setup_teardown(a_value_that_python_escapes_is_masked, given_a_value,
                                        clean),
        cmocka_unit_test_setup_teardown(cases_are_masked_in_texts_and_parameters, given_a_value,
                                        clean),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
