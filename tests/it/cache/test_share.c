/* Links between real folders. Each test begins with `base`, its byte code in `code`, a `tree` of
 * links to `base`, and an empty `out`. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/cache/cache_manifest.h"
#include "runner/cache/cache_share.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

static char *top;
static bool has_links;

/* Takes the place of the C library's function. */
int linkat(int fromfd, const char *from, int tofd, const char *to, int flags)
{
    errno = EPERM;
    return has_links ? (int)syscall(SYS_linkat, fromfd, from, tofd, to, flags) : -1;
}

static void shell(const char *script)
{
    owned_mem char *command = mem_printf("set -e; umask 022; %s", script);
    if (system(command))
        fail_msg("%s", script);
}

/* Compares the entries of `out`, and removes them. */
static void expect_out(const char *paths)
{
    owned_mem char *script = mem_printf("test \"$(find out -printf '%%P\\n' | LC_ALL=C sort | "
                                        "xargs)\" = '%s'; rm -r out; mkdir out",
                                        paths);
    shell(script);
}

static int make_folders(void **state)
{
    (void)state;
    const char *tmp = getenv("TMPDIR");
    top = mem_printf("%s/share-XXXXXX", tmp ? tmp : "/tmp");
    if (!mkdtemp(top) || chdir(top))
        return -1;
    shell("mkdir -p base/p base/empty code/__pycache__ code/p/__pycache__ tree out; cd base;"
          "echo 1 | tee a.py a.b.py c.py >p/d.py; seq 30000 >data; chmod +x c.py; ln -s p link;"
          "cd ../code/__pycache__; touch a.t-8.4.pyc a.b.t.pyc c.t.pyc ../p/__pycache__/d.t.pyc");
    has_links = true;
    return cache_share_all("base", "tree", NULL);
}

static int remove_folders(void **state)
{
    (void)state;
    owned_mem char *path = steal_ptr(&top);
    return file_remove_tree(path, NULL);
}

static void test_a_tree_is_linked_or_else_copied(void **state)
{
    (void)state;
    has_links = false;
    assert_int_equal(cache_share_all("base", "out", NULL), 0);
    shell("for t in tree out; do diff -r --no-dereference base $t; test -x $t/c.py; done;"
          "test base/data -ef tree/data; test ! base/data -ef out/data;"
          "test \"$(stat -c %y base/data)\" = \"$(stat -c %y out/data)\"");
    assert_int_equal(cache_share_all("absent", "out", NULL), ERR_IO);
}

static void test_only_unchanged_sources_keep_their_code(void **state)
{
    (void)state;
    shell("cd tree; rm a.b.py c.py; echo 2 | tee a.b.py >text; mv p q; ln -s q p");
    assert_int_equal(cache_share_code("tree", "base", "code", "out", NULL), 0);
    expect_out("__pycache__ __pycache__/a.t-8.4.pyc");
    assert_int_equal(cache_share_changed("tree", "base", "out", NULL), 0);
    expect_out("a.b.py q q/d.py");
}

static void test_another_rewriting_keeps_no_code(void **state)
{
    (void)state;
    shell("echo enable_assertion_pass_hook=true >tree/tox.ini");
    assert_int_equal(cache_share_code("tree", "base", "code", "out", NULL), 0);
    expect_out("");
    assert_int_equal(cache_share_changed("tree", "base", "out", NULL), 0);
    shell("diff -r tree out");
}

static void test_only_equal_files_become_links(void **state)
{
    (void)state;
    shell("cp -aL base/. out; cd out; touch -d @1 a.py; chmod -x c.py;"
          "sed -i s/29999/29998/ data; touch -r ../base/data data");
    assert_int_equal(cache_share_equal("out", "base", NULL), 0);
    shell("find out -type f -links 1 -delete");
    expect_out("a.b.py empty link p p/d.py");
}

static void test_a_new_manifest_does_not_hide_damage(void **state)
{
    (void)state;
    assert_int_equal(cache_manifest_write("base", UINT64_MAX, NULL), 0);
    shell("cd tree; rm a.py c.py; echo 2 | tee a.py >b.py; echo 2 >p/d.py");
    assert_int_equal(cache_manifest_derive("tree", "base", UINT64_MAX, NULL), 0);
    assert_int_equal(cache_manifest_check("tree", &(uint64_t){0}, NULL), ERR_CORRUPT);
    shell("echo 1 >base/p/d.py; rm -r base");
    assert_int_equal(cache_manifest_check("tree", &(uint64_t){0}, NULL), 0);
}

#define TEST(fn) cmocka_unit_test_setup_teardown(fn, make_folders, remove_folders)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_tree_is_linked_or_else_copied),
        TEST(test_only_unchanged_sources_keep_their_code),
        TEST(test_another_rewriting_keeps_no_code),
        TEST(test_only_equal_files_become_links),
        TEST(test_a_new_manifest_does_not_hide_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
