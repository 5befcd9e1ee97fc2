/* The records that students get from a complete run and its second run. */
#include "node/marks/case_text.h"
#include "node/marks/second_run.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const struct summary_module module = {.path = "t.py", .saw_hidden = true};

static json_t *record(const char *id, const char *outcome, int earned, const char *text)
{
    return json_pack("{s:s, s:s, s:i, s:i, s:s, s:o, s:s, s:s, s:s}", "test", id, "outcome",
                     outcome, "points", 5, "earned", earned, "message", text, "longrepr",
                     json_sprintf("%s\nmore", text), "stdout", text, "title", text, "future", text);
}

/* The second run has one test, t.py::a[1], which fails with 2 points. */
static json_t *join(const char *id, const char *outcome, int earned)
{
    owned_json *index = json_object();
    owned_json *second = record("t.py::a[1]", "failed", 2, "hint");
    owned_json *counted = record(id, outcome, earned, "SECRET");
    second_run_add(index, &module, second);
    json_t *joined = second_run_join(index, &module, counted);
    char text[1024] = "";
    assert_in_range(json_dumpb(joined, text, sizeof text - 1, 0), 1, sizeof text - 1);
    assert_null(strstr(text, "SECRET"));
    assert_string_equal(json_in_str(joined, "outcome", ""), outcome);
    assert_int_equal(json_in_int(joined, "earned", -1), earned);
    return joined;
}

static void the_message_fits_the_result_that_counts(void **unused)
{
    (void)unused;
    owned_json *equal = join("t.py::a[1]", "error", 2);
    owned_json *better = join("t.py::a[1]", "passed", 5);
    owned_json *worse = join("t.py::a[1]", "failed", 1);
    assert_string_equal(case_text_message(equal, module.path), "hint\nmore");
    assert_string_equal(case_text_message(better, module.path), "");
    assert_null(json_object_get(better, "stdout"));
    assert_non_null(
        strstr(case_text_message(worse, module.path), "failed differently.\nhint\nmore"));
}

static void only_names_of_the_second_run_are_visible(void **unused)
{
    (void)unused;
    owned_json *invented = join("t.py::a[8642]", "failed", 0);
    owned_json *function = join("t.py::a", "error", 0);
    owned_json *whole = join("t.py", "error", 0);
    assert_string_equal(json_in_str(invented, "visibility", ""), "count");
    assert_null(json_object_get(function, "visibility"));
    assert_null(json_object_get(whole, "visibility"));
    assert_string_equal(case_text_message(whole, module.path), SECOND_RUN_NO_MESSAGE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_message_fits_the_result_that_counts),
        cmocka_unit_test(only_names_of_the_second_run_are_visible),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
