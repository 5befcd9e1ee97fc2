#include "proto/base/mem.h"
#include "runner/git/treename.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void names_of_gits_own_folder(void **unused)
{
    (void)unused;
    static const char *const same[] = {".git",
                                       ".GIT",
                                       ".Git",
                                       "git~1",
                                       "GIT~1",
                                       ".git.",
                                       ".git . ",
                                       ".git:$x",
                                       ".g\u200cit",
                                       "\ufeff.git",
                                       ".GI\u206aT",
                                       ".git::$INDEX_ALLOCATION",
                                       ".gi\u202et\u200d"};
    static const char *const other[] = {".gitignore", ".github", "git",   "git~2", ".gitx",
                                        "x.git",      ".gi",     "..git", ".git2", ".g it"};
    for (size_t i = 0; i < countof(same); i++)
        if (!git_treename_is_dot_git(same[i], strlen(same[i])))
            fail_msg("%s is one", same[i]);
    for (size_t i = 0; i < countof(other); i++)
        if (git_treename_is_dot_git(other[i], strlen(other[i])))
            fail_msg("%s is none", other[i]);
}

static void paths(void **unused)
{
    (void)unused;
    static const struct {
        const char *folder, *name, *shown; /* `shown` is NULL for an acceptable name */
    } rows[] = {
        {"a/b", "c.py", NULL}, {"tests", "te\u0301st.py", NULL}, {"", ".gitignore", NULL},
        {"a b", "\u5b57", NULL}, {"a", "c:x", NULL}, {"", "..", "%2E%2E"}, {"a", "..", "a/%2E%2E"},
        {"", "c:x", "c%3Ax"}, {"a", ".", "a/%2E"}, {"", "..\\x", "..%5Cx"}, {"", "a/b", "a%2Fb"},
        {"", "Icon\r", "Icon%0D"}, {"", "\xff\xfe", "%FF%FE"}, {"", "\xc2\x9b", "%C2%9B"},
        {"a", "", "a/…"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        owned_buf shown = BUF_INIT;
        assert_int_equal(git_treename_is_acceptable(rows[i].folder, rows[i].name), !rows[i].shown);
        git_treename_show(rows[i].folder, rows[i].name, &shown);
        if (rows[i].shown)
            assert_string_equal(shown.data, rows[i].shown);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_of_gits_own_folder),
        cmocka_unit_test(paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
