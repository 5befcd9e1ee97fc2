/* Manifests of real folders. Each test begins with a new tree, unit/src. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/cache/cache.h"
#include "runner/cache/cache_manifest.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define SRC      "unit/src"
#define MANIFEST SRC CACHE_MANIFEST_EXT

static char *top;
static struct err err;

static void in_tree(const char *script)
{
    owned_mem char *command = mem_printf("set -e; cd " SRC "; %s", script);
    assert_int_equal(system(command), 0);
}

static int make_tree(void **state)
{
    (void)state;
    assert_int_equal(file_remove_tree("unit", NULL), 0);
    assert_int_equal(file_make_dirs(SRC, 0755, NULL), 0);
    in_tree("mkdir __pycache__ empty; echo 1 >a.py; echo 1 >__pycache__/a.pyc; seq 20000 >large;"
            "ln -s nowhere link; mkfifo pipe; : >'two\nlines \xff'");
    return cache_manifest_write(SRC, UINT64_MAX, NULL);
}

static int verify(void) { return cache_verify_tree("unit", &(uint64_t){0}, &err); }

static void test_changes(void **state)
{
    static const struct {
        const char *script;
        int rc;
        const char *named;
    } rows[] = {
        {"echo 2 >a.py", ERR_CORRUPT, "at ./a.py"},
        {"rm a.py", ERR_CORRUPT, "at ./a.py"},
        {"mv a.py b.py", ERR_CORRUPT, "at ./a.py"},
        {"chmod +x a.py", ERR_CORRUPT, "at ./a.py"},
        {"sed -i s/19999/19998/ large", ERR_CORRUPT, "at ./large"},
        {"truncate -s +1 large", ERR_CORRUPT, "at ./large"},
        {"ln -sf a.py link", ERR_CORRUPT, "at ./link"},
        {"rmdir empty", ERR_CORRUPT, "at ./empty"},
        {"rm two*", ERR_CORRUPT, "at ./two"},
        {"echo 2 >__pycache__/a.pyc", ERR_CORRUPT, "a.pyc"},
        {"rm -r __pycache__", ERR_CORRUPT, "__pycache__"},
        {": >conftest.py", ERR_CORRUPT, SRC},
        {"rm -r ../src", ERR_CORRUPT, "src is missing"},
        {"rm ../src.manifest; mkdir ../src.manifest", ERR_CORRUPT, "read " MANIFEST},
        {"mkdir ../a ../z; rm a.py", ERR_CORRUPT, "at ./a.py"},
        {"rm ../src.manifest", ERR_NOT_FOUND, "no manifest"},
        {"mkdir empty/__pycache__; : >empty/__pycache__/b.pyc; : >__pycache__/0.pyc", 0, ""},
        {"mkdir ../run-1; : >../pyc-1.codes", 0, ""},
        {"touch -d 2001-01-01 a.py; chmod -R g+w .", 0, ""},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        assert_int_equal(make_tree(state), 0);
        in_tree(rows[i].script);
        if (verify() != rows[i].rc || !strstr(err.text, rows[i].named))
            fail_msg("%s: %s", rows[i].script, err.text);
    }
}

static int verify_with(const char *manifest, size_t len)
{
    assert_int_equal(unlink(MANIFEST), 0);
    assert_int_equal(cache_write_file(MANIFEST, manifest, len, 0644, NULL), 0);
    return verify();
}

static void test_every_byte_of_a_manifest_counts(void **state)
{
    (void)state;
    owned_buf text = BUF_INIT;
    assert_int_equal(file_read(MANIFEST, SIZE_MAX, &text, NULL), 0);
    for (size_t at = 0; at < text.len; at++) {
        assert_int_equal(verify_with(text.data, at), ERR_CORRUPT);
        text.data[at] ^= ' '; /* a space becomes a zero byte */
        assert_int_equal(verify_with(text.data, text.len), ERR_CORRUPT);
        text.data[at] ^= ' ';
    }
    assert_int_equal(verify_with(text.data, text.len), 0);
}

static void test_a_lack_of_descriptors_is_no_damage(void **state)
{
    (void)state;
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, before.rlim_max}), 0);
    int checked = cache_manifest_check(SRC, &(uint64_t){0}, NULL);
    int written = cache_manifest_write(SRC, UINT64_MAX, NULL);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(checked, ERR_UNAVAILABLE);
    assert_int_equal(written, ERR_UNAVAILABLE);
    assert_int_equal(verify(), 0);
}

static void test_a_huge_file_is_not_read(void **state)
{
    (void)state;
    in_tree("truncate -s 1T sparse");
    assert_int_equal(cache_manifest_write(SRC, 1 << 20, NULL), ERR_TOO_LARGE);
}

static void test_only_an_old_environment_may_lack_its_manifest(void **state)
{
    (void)state;
    in_tree("rm ../src.manifest; : >" CACHE_ENV_MARKER);
    assert_int_equal(cache_verify_env(SRC, &(uint64_t){0}, NULL), ERR_NOT_FOUND);
    in_tree("chmod 444 " CACHE_ENV_MARKER);
    assert_int_equal(cache_verify_env(SRC, &(uint64_t){0}, NULL), ERR_CORRUPT);
}

static int enter_top(void **state)
{
    (void)state;
    const char *tmp = getenv("TMPDIR");
    top = mem_printf("%s/manifest-XXXXXX", tmp ? tmp : "/tmp");
    return mkdtemp(top) ? chdir(top) : -1;
}

static int remove_top(void **state)
{
    (void)state;
    owned_mem char *path = steal_ptr(&top);
    return file_remove_tree(path, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_changes),
        cmocka_unit_test_setup(test_every_byte_of_a_manifest_counts, make_tree),
        cmocka_unit_test_setup(test_a_lack_of_descriptors_is_no_damage, make_tree),
        cmocka_unit_test_setup(test_a_huge_file_is_not_read, make_tree),
        cmocka_unit_test_setup(test_only_an_old_environment_may_lack_its_manifest, make_tree),
    };
    return cmocka_run_group_tests(tests, enter_top, remove_top);
}
