#include "proto/base/tokens.h"

#include "proto/base/buf.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static int put(void *arg, const char *token, struct err *err)
{
    if (strcmp(token, "bad") == 0)
        return err_set(err, ERR_INVALID, "is none");
    buf_printf(arg, "%s|", token);
    return 0;
}

static void reads(const char *text, size_t len, const char *want)
{
    owned_buf got = BUF_INIT;
    struct err err = ERR_INIT;
    int rc = tokens_each(text, len, put, &got, &err);
    assert_string_equal(rc ? err.text : buf_str(&got), want);
}

#define READS(text, want) reads((text), sizeof(text) - 1, (want))

/* Every way that people paste a token gives the same one. */
static void what_stands_around_a_token_is_no_part_of_it(void **unused)
{
    (void)unused;
    static const char *const fronts[] = {"",
                                         "Bearer ",
                                         "bearer  ",
                                         "TOKEN=",
                                         "export GITHUB_TOKEN=",
                                         "authToken: ",
                                         "Authorization: Bearer ",
                                         "key = ",
                                         "\xc2\xa0"};
    static const char *const quotes[][2] = {
        {"", ""}, {"\"", "\""}, {"'", "'"}, {"`", "`"}, {"\xe2\x80\x9c", "\xe2\x80\x9d"}};
    static const char *const behind[] = {"", "\r", "  ", " # of class 3B", "\t#x", "\xe2\x80\x8b"};
    static const char *const tokens[] = {"ghp_0123abc", "a=b", "YWJj+/ZA==", "monkey=a:b#c", "a b"};
    for (size_t t = 0; t < countof(tokens); t++)
        for (size_t f = 0; f < countof(fronts); f++)
            for (size_t q = 0; q < countof(quotes); q++)
                for (size_t b = 0; b < countof(behind); b++) {
                    owned_buf text = BUF_INIT, want = BUF_INIT;
                    buf_printf(&text, "# mine\n\n%s%s%s%s%s\nother\n", fronts[f], quotes[q][0],
                               tokens[t], quotes[q][1], behind[b]);
                    buf_printf(&want, "%s|other|", tokens[t]);
                    reads(text.data, text.len, want.data);
                }
}

static void a_login_belongs_to_its_token(void **unused)
{
    (void)unused;
    READS("deploy-token:gldt-1", "deploy-token:gldt-1|");
    READS("TOKEN=gitlab+deploy-token-1:gldt-1", "gitlab+deploy-token-1:gldt-1|");
    READS("private-token: glpat-1\nPRIVATE-TOKEN:glpat-2\n", "glpat-1|glpat-2|");
}

static void a_file_as_programs_save_it(void **unused)
{
    (void)unused;
    READS("", "");
    READS("\xef\xbb\xbfone\r\ntwo", "one|two|");
    READS("\xff\xfeo\0n\0e\0\r\0\n\0t\0", "one|t|");
    READS("# Jos\xe9\none # Jos\xe9\n", "one|");
    READS("one\ntwo name=Jos\xe9", "line 2 is not UTF-8; save the file as UTF-8");
    READS("one\n  \n# c\nbad\nx", "line 4: is none");
    READS("TOKEN=\n\"\"\nToken:\n", "TOKEN=|Token:|");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_stands_around_a_token_is_no_part_of_it),
        cmocka_unit_test(a_login_belongs_to_its_token),
        cmocka_unit_test(a_file_as_programs_save_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
