/* pytest's words, and what a student reads in them. */
#include "node/marks/explain.h"
#include "node/marks/mark.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const char *const files[] = {"helpers.py", "tests/test_calc.py"};
static const struct doc_grading grading = {.files = files, .file_count = 2};

static void words_are(struct text_span words, const char *wanted, const char *what)
{
    char got[200] = "";
    snprintf(got, sizeof got, "%.*s", (int)words.len, words.at ? words.at : "");
    if (strcmp(got, wanted) != 0)
        fail_msg("%s: \"%s\", not \"%s\"", what, got, wanted);
}

/* The test's line and what pytest says of it; then what is expected, and what came. */
static const struct {
    const char *line, *message, *expected, *got;
} comparisons[] = {
    {"assert calc.mul(a, 3) == a * 3", "assert 4 == (1 * 3)", "1 * 3", "4"},
    {"assert 6 == calc.mul(2, 3)", "assert 6 == 5", "6", "5"},
    {"assert result == 2", "assert 3 == 2\n  +  where", "2", "3"},
    {"assert 2 == result", "assert 2 == 3", "2", "3"},
    {"assert f(1) == (1, 2)", "assert [1] == (1, 2)", "(1, 2)", "[1]"},
    {"assert f(\"a == b\") == 'x'", "assert 'a == b' == 'x'", "'x'", "'a == b'"},
    {"assert f() == 1, 'wrong'", "AssertionError: wrong\nassert 2 == 1", "", ""},
    {"assert a == b == c", "assert 1 == 2 == 3", "", ""},
    {"assert f()", "assert False\n +  where False = f()", "", ""},
    {"f()", "KeyError: 'a == b'", "", ""},
    {"assert x == y", "assert 'it\\'s' == '('", "'('", "'it\\'s'"},
};

static void what_was_expected_and_what_came(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof comparisons / sizeof *comparisons; i++) {
        char longrepr[400];
        struct explanation out;
        snprintf(longrepr, sizeof longrepr,
                 "    def test_a():\n>       %s\nE       x\n\ntests/test_calc.py:7: AssertionError",
                 comparisons[i].line);
        explain(comparisons[i].message, longrepr, "tests/test_calc.py", &grading, &out);
        words_are(out.check, comparisons[i].line, "the line");
        words_are(out.expected, comparisons[i].expected, comparisons[i].message);
        words_are(out.got, comparisons[i].got, comparisons[i].message);
        words_are(out.place, "", "the place");
    }
}

static void the_last_place_in_their_own_code(void **unused)
{
    (void)unused;
    struct explanation out;
    explain(
        "KeyError: 3",
        ">   calc.div(1)\n\ntests/test_calc.py:5: \n_ _ _\n>   return look(b)\n\ncalc.py:9: \n_ _\n"
        ">   return parts[b]\nE  KeyError: 3\n\nlib/parts.py:11: KeyError\n_ _\n>   raise\n\n"
        "/usr/lib/python3/x.py:3: KeyError\nhelpers.py:4: KeyError",
        "tests/test_calc.py", &grading, &out);
    words_are(out.place, "lib/parts.py:11", "the place");
    words_are(out.line, "return parts[b]", "the line");
    words_are(out.check, "calc.div(1)", "the test");
    /* A module that cannot be imported has a short traceback, with the code below each place. */
    explain("SyntaxError: x", "calc.py:2: in <module>\n    import other\nE   SyntaxError: x",
            "tests/test_calc.py", NULL, &out);
    words_are(out.place, "calc.py:2", "the place");
    words_are(out.line, "import other", "the line");
}

static const struct {
    const char *text;
    uint32_t hundredths; /* 0: it is none */
} best_marks[] = {{"20", 2000},
                  {"12.5", 1250},
                  {"12,50", 1250},
                  {"20.00000", 2000},
                  {"0.01", 1},
                  {"0", 0},
                  {"", 0},
                  {".5", 0},
                  {"1000000", 100000000},
                  {"1000001", 0},
                  {"20.001", 0},
                  {"-5", 0},
                  {"1e3", 0},
                  {"5 ", 0},
                  {"99999999999999999999", 0}};

static void best_marks_as_people_write_them(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof best_marks / sizeof *best_marks; i++) {
        uint32_t got = 0;
        bool is_read = mark_read_out_of(best_marks[i].text, &got);
        if (is_read != (best_marks[i].hundredths > 0) ||
            (is_read && got != best_marks[i].hundredths))
            fail_msg("\"%s\" is read as %u", best_marks[i].text, got);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_expected_and_what_came),
        cmocka_unit_test(the_last_place_in_their_own_code),
        cmocka_unit_test(best_marks_as_people_write_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
