#include "cli/tabular.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const struct tabular_column columns[] = {
    {.title = "name", .kind = TABULAR_NAME},
    {.title = "mark", .kind = TABULAR_NUMBER, .min_width = 6},
    {.title = "time", .kind = TABULAR_NUMBER, .drop_rank = 1},
    {.title = "note", .kind = TABULAR_NOTE},
};

static void check(const char *name, const char *note, size_t width, const char *wanted)
{
    const char *const cells[] = {name, "20", "1 s", note, "Rui", "7", "12 s", ""};
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    owned_buf out = BUF_INIT;
    for (size_t i = 0; i < countof(cells); i++)
        tabular_add(&table, TEXT_PLAIN, "%s", cells[i]);
    tabular_put(&table, width, false, &out);
    assert_string_equal(buf_str(&out), wanted);
}

static void without_a_screen_nothing_is_cut(void **unused)
{
    (void)unused;
    check("Ana Maria da Silva", "late\x1b", 0,
          "name                  mark  time  note\n"
          "Ana Maria da Silva      20   1 s  late?\n"
          "Rui                      7  12 s\n");
}

static void columns_go_before_names_are_cut(void **unused)
{
    (void)unused;
    check("Ana Maria da Silva", "late", 36,
          "name                mark  time  note\n"
          "Ana Maria da Silva    20   1 s  late\n"
          "Rui                    7  12 s\n");
    check("Ana Maria da Silva", "late", 35,
          "name                mark  note\n"
          "Ana Maria da Silva    20  late\n"
          "Rui                    7\n");
    check("Ana Maria da Silva", "late", 20,
          "name            mark\n"
          "Ana Maria da …    20\n"
          "    late\n"
          "Rui                7\n");
}

static void a_long_note_stands_below_its_row(void **unused)
{
    (void)unused;
    check("Ana", "the module calc is missing in this project", 30,
          "name  mark  time\n"
          "Ana     20   1 s\n"
          "    the module calc is missing\n"
          "    in this project\n"
          "Rui      7  12 s\n");
}

static void wide_and_combining_characters_keep_the_columns(void **unused)
{
    (void)unused;
    check("李小龙 Jose\xcc\x81", "", 80,
          "name         mark  time\n"
          "李小龙 Jose\xcc\x81    20   1 s\n"
          "Rui             7  12 s\n");
    check("李小龙李小龙李小龙", "", 20,
          "name            mark\n"
          "李小龙李小龙…     20\n"
          "Rui                7\n");
}

static void a_path_keeps_its_end(void **unused)
{
    (void)unused;
    static const struct tabular_column path = {.title = "test", .kind = TABULAR_PATH};
    owned_tabular table = {.columns = &path, .column_count = 1};
    owned_buf out = BUF_INIT;
    tabular_add(&table, TEXT_BAD, "tests/test_calc.py::test_add");
    tabular_put(&table, 13, true, &out);
    assert_string_equal(buf_str(&out), "\x1b[1mtest\x1b[0m\n\x1b[31m…py::test_add\x1b[0m\n");
}

static void lines_are_folded_between_words(void **unused)
{
    (void)unused;
    static const char text[] = " \x1b[31mone\x1b[0m  two three\n\nan unbreakable-word\n";
    owned_buf out = BUF_INIT;
    text_fold(text, 9, 2, &out);
    assert_string_equal(buf_str(&out),
                        " \x1b[31mone\x1b[0m  two\n   three\n\nan\n  unbreakable-word\n");
    buf_clear(&out);
    text_fold(text, 0, 2, &out);
    assert_string_equal(buf_str(&out), text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_screen_nothing_is_cut),
        cmocka_unit_test(columns_go_before_names_are_cut),
        cmocka_unit_test(a_long_note_stands_below_its_row),
        cmocka_unit_test(wide_and_combining_characters_keep_the_columns),
        cmocka_unit_test(a_path_keeps_its_end),
        cmocka_unit_test(lines_are_folded_between_words),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
