#include "runner/intake/archive/codepage.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Names of one archive each, as the page writes them. */
static const struct {
    enum codepage page;
    bool is_dos;
    const char *names[3];
} archives[] = {
    {CODEPAGE_850,
     true,
     {"Jo\xc6o Concei\x87\xc6o/op\x87\xe4"
      "es.txt",
      "Zo\x82 M\x81ller/calc.py"}},
    {CODEPAGE_850, true, {"Jo\xc6o/fun\x87\xc6o.py"}},
    {CODEPAGE_850, true, {"Li\x87\xc6o 1", "In\x88s"}},
    {CODEPAGE_850,
     true,
     {"\xe0scar/stra\xe1"
      "e.py"}},
    {CODEPAGE_850, false, {"S\xc6o Tom\x82"}},
    {CODEPAGE_1252,
     true,
     {"Jo\xe3o Concei\xe7\xe3o/op\xe7\xf5"
      "es.txt",
      "Zo\xe9 M\xfcller"}},
    {CODEPAGE_1252,
     true,
     {"EXERC\xcd"
      "CIO",
      "S\xe1"}},
    {CODEPAGE_1252, false, {"\xe9t\xe9.py"}},
    {CODEPAGE_437, false, {"\x82t\x82.py"}},
    {CODEPAGE_866, true, {"\x88\xa2\xa0\xad \x8f\xa5\xe2\xe0\xae\xa2"}},
    {CODEPAGE_1251, true, {"\xc8\xe2\xe0\xed \xcf\xe5\xf2\xf0\xee\xe2"}},
};

static void the_page_is_the_one_whose_letters_make_words(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof archives / sizeof archives[0]; i++) {
        struct codepage_votes votes = {0};
        for (size_t k = 0; k < 3 && archives[i].names[k]; k++)
            codepage_vote(&votes, (const uint8_t *)archives[i].names[k],
                          strlen(archives[i].names[k]));
        assert_int_equal(codepage_choose(&votes, archives[i].is_dos), archives[i].page);
    }
}

static void no_page_has_control_characters(void **unused)
{
    (void)unused;
    for (int page = 0; page < CODEPAGE_COUNT; page++)
        for (unsigned byte = 0x80; byte < 0x100; byte++)
            assert_true(codepage_character((enum codepage)page, (uint8_t)byte) >= 0xa0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_page_is_the_one_whose_letters_make_words),
        cmocka_unit_test(no_page_has_control_characters),
    };
    return cmocka_run_group_tests_name("codepage", tests, NULL, NULL);
}
