#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void a_code_wins_over_the_text(void **state)
{
    (void)state;
    assert_int_equal(message_identify("as-of", "no tests found"), MESSAGE_AS_OF);
    assert_int_equal(message_identify("of-a-later-release", "no tests found"), MESSAGE_NONE);
    assert_string_equal(message_code(MESSAGE_AS_OF), "as-of");
    assert_null(message_code(MESSAGE_NONE));
}

static void a_released_sentence_has_its_code(void **state)
{
    (void)state;
    assert_int_equal(message_identify(NULL, "no tests found: a.py"), MESSAGE_NO_TESTS);
    assert_int_equal(message_identify("", "x says: no tests found"), MESSAGE_NONE);
    assert_int_equal(message_identify(NULL, NULL), MESSAGE_NONE);
}

static void the_argument_comes_from_the_lines_or_the_sentence(void **state)
{
    (void)state;
    const char *notes = "other\na/time.py: not imported, because of this\n";
    owned_mem char *stored = message_find(MESSAGE_NOT_IMPORTED, NULL, notes);
    owned_mem char *coded = message_find(MESSAGE_NOT_IMPORTED, "x\nnot-imported b.py\n", notes);
    assert_string_equal(stored, "a/time.py");
    assert_string_equal(coded, "b.py");
    assert_null(message_find(MESSAGE_NOT_IMPORTED, "not-imported-at-all x\nnot-imported", notes));
    assert_null(message_find(MESSAGE_KNOWN_CAUSE, NULL, "ImportError: see --env-file"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_code_wins_over_the_text),
        cmocka_unit_test(a_released_sentence_has_its_code),
        cmocka_unit_test(the_argument_comes_from_the_lines_or_the_sentence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
