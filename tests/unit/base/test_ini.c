#include "proto/base/ini.h"

#include "proto/base/mem.h"
#include "proto/base/saved.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static int put_row(void *arg, const struct ini_row *row, struct err *err)
{
    (void)err;
    buf_printf(arg, "%u [%s] %s=%s|", row->line, row->section, row->key, row->value);
    return 0;
}

static void reads(const char *text, const char *want)
{
    owned_buf got = BUF_INIT;
    struct err err = ERR_INIT;
    int rc = ini_read(text, put_row, &got, &err);
    assert_string_equal(rc ? err.text : buf_str(&got), want);
}

static void test_what_people_write(void **unused)
{
    (void)unused;
    reads("", "");
    reads("a=1", "1 [] a=1|");
    reads("# c\n\n[ Env ]\n a = 1 \n[testmesh] # c\nb : \"x # y\" # c\nc\n",
          "4 [Env] a=1|6 [testmesh] b=x # y|7 [testmesh] c=|");
    reads("[one]\na = 1\nb = 2\n[two]\n[env]\nc = 3", "1 [one] =|4 [two] =|6 [env] c=3|");
    reads("test_calc.py::test_add = 2 ; two\n@slow=3\n",
          "1 [] test_calc.py::test_add=2|2 [] @slow=3|");
    reads("list =\n  a\n  b # c\nnext = #1\nlast = #\n", "1 [] list=\na\nb|4 [] next=|5 [] last=|");
    reads("url = http://x/#part\nd = 'it''s'\n", "1 [] url=http://x/#part|2 [] d=it''s|");
    reads(
        "a = \xe2\x80\x9cx\xe2\x80\x9d\nb = \xc2\xabx\xc2\xbb # c\nc = \"x'\n`d` = \"\"\ne = \"\n",
        "1 [] a=x|2 [] b=x|3 [] c=\"x'|4 [] d=|5 [] e=\"|");
    reads("  a = 1\n  b = 2\n", "1 [] a=1|2 [] b=2|");
    reads("[open\n", "line 1: a section's name ends with ]");
    reads("a = 1\n= 2\n", "line 2: the value has no key");
}

static void test_where_a_key_ends(void **unused)
{
    (void)unused;
    reads("python: >=3.10\nconceal # a=b", "1 [] python=>=3.10|2 [] conceal=|");
    reads("[env]\nA: b=c\nB = c:d\nDISPLAY::0", "2 [env] A=b=c|3 [env] B=c:d|4 [env] DISPLAY=:0|");
    reads("[env]\nexport A=1\nexport = 2\nexports=3",
          "2 [env] A=1|3 [env] export=2|4 [env] exports=3|");
    reads("[points]\nQ1: sum #2 = 3\na.py::b: 4", "2 [points] Q1: sum #2=3|3 [points] a.py::b=4|");
}

static void test_where_a_value_ends(void **unused)
{
    (void)unused;
    static const char *const markers[] = {"python_version<'3'", "(os.name != \"nt\")",
                                          "'x' in sys_platform", "os_name not in 'a b'"};
    for (size_t i = 0; i < countof(markers); i++) {
        owned_mem char *text = mem_printf("dependencies = six ; %s ; why", markers[i]);
        owned_mem char *want = mem_printf("1 [] dependencies=six ; %s|", markers[i]);
        reads(text, want);
    }
    reads("requirements = a ; used in tests\n b ; it's new\n c ; needed!\n d ;",
          "1 [] requirements=a\nb\nc\nd|");
    reads("[env]\nA = b ; c == 'd'\nB=#fff\nC = “a #1” # c",
          "2 [env] A=b|3 [env] B=#fff|4 [env] C=a #1|");
    reads("setup = a ; sed 's/ #//'\n \"b\" \"c\"", "1 [] setup=a ; sed 's/ #//'\n\"b\" \"c\"|");
    reads("setup = \"make all\" # why", "1 [] setup=make all|");
}

static void test_reading_goes_on_after_a_mistake(void **unused)
{
    (void)unused;
    owned_buf got = BUF_INIT;
    ini_read_all("[env]\n= 1\nA = 2\n", put_row, &got);
    assert_string_equal(buf_str(&got), "2 [] =the value has no key|3 [env] A=2|");
}

static void is_text(const void *bytes, size_t len, const char *want)
{
    owned_buf got = BUF_INIT;
    saved_text(bytes, len, &got);
    assert_string_equal(buf_str(&got), want);
    assert_int_equal(strlen(buf_str(&got)), got.len);
}

#define SAVED(bytes, want) is_text((bytes), sizeof(bytes) - 1, (want))

static void test_how_people_save_it(void **unused)
{
    (void)unused;
    SAVED("", "");
    SAVED("\xef\xbb\xbfjo\xc3\xa3o\r\nb\rc\n", "jo\xc3\xa3o\nb\nc\n");
    SAVED("jo\xe3o \x80\r\n", "jo\ufffdo \ufffd\n");
    SAVED("\xff\xfej\0\xe3\0\r\0\n\0=\xd8\x00\xde", "j\xc3\xa3\n\xf0\x9f\x98\x80");
    SAVED("\xfe\xff\0j\0\xe3\0\n", "j\xc3\xa3\n");
    SAVED("a\0=\0 \0001\0", "a= 1");
    SAVED("\0a\0=\0 \0001", "a= 1");
    SAVED("\xff\xfe\x00\xd8x\0y", "\ufffdx\ufffd");
    SAVED("a\xc2\xa0=\xe3\x80\x80\xe2\x80\x8b\xe2\x80\xaa/x\xc2\xad\xef\xbb\xbf", "a = /x");
    /* One program wrote the first line, another one the second. */
    SAVED("a = 1\r\nb\0=\0001\0\r\0\n\0", "a = 1\nb=1\n");
    SAVED("b\0=\0001\0\n\0a = 1\n", "b=1\na = 1\n");
    SAVED("\xff\xfe`O}Y\n\0", "\xe4\xbd\xa0\xe5\xa5\xbd\n"); /* two letters, all bytes ASCII */
    /* Lines of single bytes after UTF-16, and real letters that have the byte of a line end. */
    SAVED("\xff\xfex\0\n\0Eva\nIvo\n", "x\n\u7645\ufffd\u7649\u0a6f");
    SAVED("\xff\xfex\0\n\0Ines\r\n\r\n", "x\n\u6e49\u7365\ufffd\u0a0d");
    SAVED("\xff\xfe\x30\n.\n \0(\n\n\0Qg\nN", "\u0a30\u0a2e \u0a28\n\u6751\u4e0a");
    SAVED("\xff\xfe& 0\n.\n", "\u2026\u0a30\u0a2e");
    SAVED("\xff\xfe\x1c \x85\n\x1d \xb9 \xeb\n", "\u201c\u0a85\u201d\u20b9\u0aeb");
    SAVED("\xfe\xffgQN\n", "\u6751\u4e0a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_people_write),
        cmocka_unit_test(test_where_a_key_ends),
        cmocka_unit_test(test_where_a_value_ends),
        cmocka_unit_test(test_reading_goes_on_after_a_mistake),
        cmocka_unit_test(test_how_people_save_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
