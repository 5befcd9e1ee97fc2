#include "runner/intake/given/inherit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define PREVIOUS "Conceal: yes\nscale = 5\n[HIDDEN]\n  a.py::b[x:1] = count ; exam\n  c.py\n"
#define CONCEAL  "\n[testmesh]\nconceal = yes\n"
#define HIDDEN   "\n[hidden]\na.py::b[x:1] = count\nc.py = \n"

static void test_what_is_inherited(void **unused)
{
    static const struct {
        const char *own, *previous, *text;
        unsigned line;
    } cases[] = {
        {NULL, PREVIOUS, PREVIOUS, 1},
        {"", PREVIOUS, CONCEAL HIDDEN, 2},
        {"conceal = no\n", PREVIOUS, "conceal = no\n" HIDDEN, 3},
        {"[env]\nconceal = no", PREVIOUS, "[env]\nconceal = no" CONCEAL HIDDEN, 3},
        {"# [hidden]", PREVIOUS, "# [hidden]" CONCEAL HIDDEN, 2},
        {"setup = ls\n [hidden]", PREVIOUS, "setup = ls\n [hidden]" CONCEAL HIDDEN, 3},
        {"[ Hidden ]", PREVIOUS, "[ Hidden ]", 0},
        {"scale = 3", "scale = 5\n[hidden]\n", "scale = 3", 0},
    };
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        owned_buf text = BUF_INIT;
        assert_int_equal(inherit_text(cases[i].own, cases[i].previous, &text), cases[i].line);
        assert_string_equal(buf_str(&text), cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_what_is_inherited)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
