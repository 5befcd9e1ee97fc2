#include "runner/git/attributes.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void only_conversions_are_found(void **unused)
{
    (void)unused;
    static const char *const rows[][2] = {
        {"* text=auto eol=lf\n # * eol=crlf\nident -ident\n\n*.png filter=lfs -text", ""},
        {"* text\r\n*.eml\ttext  eol=crlf\r\n", "eol=crlf"},
        {"[attr]stamped ident", "ident"},
        {"*.ps1 working-tree-encoding=UTF-16", "working-tree-encoding"},
        {"keys/** filter=git-crypt", "filter"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        const char *found = attributes_find_conversion(rows[i][0], strlen(rows[i][0]));
        assert_string_equal(found ? found : "", rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_conversions_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
