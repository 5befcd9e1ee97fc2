/* Somebody else's table: what is read, and that nothing changes but what is to change. */
#include "node/apps/exports/sheet.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define BYTES(text) (text), sizeof(text) - 1

/* A table, the row of its head, and what the cell behind it and below is. */
static const struct {
    const char *bytes;
    size_t len;
    size_t head;
    const char *cell;
} tables[] = {
    {BYTES("id,mark\n1,2\n"), 0, "2"},
    {BYTES("id,mark\r\n1,\" 2 \"\r\n"), 0, "2"},
    {BYTES("id;mark\r1;2,5\r"), 0, "2,5"},
    {BYTES("id\tmark\n1\t\"a \"\"b\"\" c\""), 0, "a \"b\" c"},
    {BYTES("\xef\xbb\xbfid,mark\n1,\xc3\xa9\n"), 0, "\xc3\xa9"},
    {BYTES("sep=;\r\nid;mark\r\n1;2\r\n"), 0, "2"},
    {BYTES("Class 3\n\nid,mark\n1,2\n"), 2, "2"},
    {BYTES("id,mark\n1,\"two\nlines\"\n"), 0, "two\nlines"},
    {BYTES("\xff\xfei\0d\0,\0m\0\n\0"
           "1\0,\0\xe9\0\n\0"),
     0, "\xc3\xa9"},
    {BYTES("\xfe\xff\0i\0d\0,\0m\0\n\0"
           "1\0,\0\xe9\0\n"),
     0, "\xc3\xa9"},
    {BYTES("id,mark\n1,\"open"), 0, "open"},
};

static void tables_are_read_as_people_save_them(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        struct err err = ERR_INIT;
        owned_sheet sheet = {0};
        owned_buf copy = BUF_INIT;
        if (sheet_read(&sheet, tables[i].bytes, tables[i].len, &err))
            fail_msg("table %zu: %s", i, err.text);
        assert_int_equal(sheet.head, tables[i].head);
        assert_string_equal(sheet_text(&sheet, sheet.head + 1, 1), tables[i].cell);
        sheet_write(&sheet, &copy);
        assert_int_equal(copy.len, tables[i].len);
        assert_memory_equal(copy.data, tables[i].bytes, copy.len);
    }
}

static void writes(const char *bytes, size_t len, size_t column, const char *text,
                   const char *wanted, size_t wanted_len)
{
    struct err err = ERR_INIT;
    owned_sheet sheet = {0};
    owned_buf out = BUF_INIT;
    assert_int_equal(sheet_read(&sheet, bytes, len, &err), 0);
    sheet_set(&sheet, 1, column, text);
    sheet_write(&sheet, &out);
    assert_int_equal(out.len, wanted_len);
    assert_memory_equal(out.data, wanted, wanted_len);
}

static void only_the_cell_changes(void **unused)
{
    (void)unused;
    writes(BYTES("a, b ,c\r\n \"x\",,\"z\"\r\n\r\n"), 1, "1,5",
           BYTES("a, b ,c\r\n \"x\",\"1,5\",\"z\"\r\n\r\n"));
    writes(BYTES("a;b;c\n1;\"\";3"), 1, "1,5", BYTES("a;b;c\n1;\"1,5\";3"));
    writes(BYTES("a;b;c\n1;2;3\n"), 2, "1,5", BYTES("a;b;c\n1;2;1,5\n"));
    writes(BYTES("a,b,c\n1\n2,3,4\n"), 2, "x", BYTES("a,b,c\n1,,x\n2,3,4\n"));
    writes(BYTES("\xef\xbb\xbfx,y\n1,\n"), 1, "é", BYTES("\xef\xbb\xbfx,y\n1,é\n"));
    writes(BYTES("\xfe\xff\0x\0,\0y\0\n\0z\0,"), 1, "\xf0\x9f\x98\x80\xff",
           BYTES("\xfe\xff\0x\0,\0y\0\n\0z\0,\xd8\x3d\xde\0\xff\xfd"));
    writes(BYTES("\xff\xfe"
                 "a\0,\0b\0\n\0"
                 "1\0,\0\n\0"),
           1, "\xc3\xa9",
           BYTES("\xff\xfe"
                 "a\0,\0b\0\n\0"
                 "1\0,\0\xe9\0\n\0"));
}

static void what_is_no_table_is_refused(void **unused)
{
    (void)unused;
    static const char *const texts[] = {"", "\n\n", "one", "PK\x03\x04", "one\ntwo\nthree\n"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct err err = ERR_INIT;
        struct sheet sheet;
        assert_int_equal(sheet_read(&sheet, texts[i], strlen(texts[i]), &err), ERR_UNPROCESSABLE);
        assert_string_equal(err.reason, "worksheet-table");
    }
}

static void is_refused_at(const char *bytes, size_t len, const char *line)
{
    struct err err = ERR_INIT;
    struct sheet sheet;
    assert_int_equal(sheet_read(&sheet, bytes, len, &err), ERR_UNPROCESSABLE);
    assert_non_null(strstr(err.text, line));
    assert_non_null(strstr(err.text, "save it as CSV UTF-8"));
}

static void other_encodings_are_refused_with_their_first_line(void **unused)
{
    (void)unused;
    is_refused_at(BYTES("id,mark\r\n1,é\r\n2,\xe9t\xe9\r\n3,\xe9\r\n"), "line 3 ");
    is_refused_at(BYTES("id,mark\r\r1,\x8e\r"), "line 3 ");
    is_refused_at(BYTES("x\0,\0y\0\n\0"), "line 1 "); /* UTF-16 without a mark */
    is_refused_at(BYTES("\xff\xfe\0\0x\0\0\0,\0\0\0y\0\0\0"), "line 1 "); /* UTF-32 */
    is_refused_at(BYTES("\xff\xfex\0,\0y\0\n\0\0\xd8,\0"), "line 2 ");    /* half of a pair */
    is_refused_at(BYTES("\xff\xfex\0,\0y\0\n\0z"), "line 2 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tables_are_read_as_people_save_them),
        cmocka_unit_test(only_the_cell_changes),
        cmocka_unit_test(what_is_no_table_is_refused),
        cmocka_unit_test(other_encodings_are_refused_with_their_first_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
