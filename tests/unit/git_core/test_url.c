#include "proto/base/mem.h"
#include "runner/git/url.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const char *const host_items[] = {"git.school.example:8443", "Code.Example"};
static const struct git_hosts hosts = {host_items, countof(host_items)};

#define COMMIT "0123456789abcdef0123456789abcdef01234567"

/* What it is in its one form; and that reads as the same again. */
static void becomes(const char *text, const char *wanted)
{
    struct git_url url, again;
    struct err err = ERR_INIT;
    owned_buf form = BUF_INIT;
    if (git_url_parse(&url, text, &hosts, &err))
        fail_msg("%s: %s", text, err.text);
    git_url_put(&url, &form);
    assert_string_equal(buf_str(&form), wanted);
    assert_int_equal(git_url_parse(&again, buf_str(&form), &hosts, &err), 0);
    assert_memory_equal(&again, &url, sizeof url);
}

static void is_refused(const char *text, const char *reason)
{
    struct git_url url;
    struct err err = ERR_INIT;
    if (git_url_parse(&url, text, &hosts, &err) == 0)
        fail_msg("%s was taken", text);
    assert_int_equal(err.code, ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, reason);
}

static void the_ways_to_write_one(void **unused)
{
    (void)unused;
    static const char *const same[] = {
        "https://github.com/owner/name",
        "https://github.com/owner/name.git",
        "https://github.com/owner/name/",
        "https://github.com/owner/name.git/",
        "http://github.com/owner/name",
        "http://github.com:80/owner/name",
        "HTTPS://GitHub.com:443/owner/name",
        "https://github.com/owner/name//",
        "github.com/owner/name",
        "www.github.com/owner/name/",
        "https://github.com/owner/name#readme",
        "https://github.com/owner/name.git/?tab=readme-ov-file#x",
        "git@github.com:owner/name.git",
        "git@github.com/owner/name",
        "ssh://git@github.com/owner/name.git",
        "ssh://git@github.com:22/owner/name.git",
        "ssh://git@github.com:owner/name",
        "git://github.com/owner/name.git",
        "https://owner@github.com/owner/name.git",
        "https://git@github.com/owner/name",
    };
    for (size_t i = 0; i < countof(same); i++)
        becomes(same[i], "https://github.com/owner/name");
    becomes("https://gitlab.com/group/sub/name", "https://gitlab.com/group/sub/name");
    becomes("https://code.example/o/n.js", "https://code.example/o/n.js");
    becomes("https://git.school.example:8443/o/n", "https://git.school.example:8443/o/n");
    becomes("git.school.example:8443/o/n", "https://git.school.example:8443/o/n");
    /* ssh has a port of its own: that of https is the operator's */
    becomes("git@git.school.example:o/n.git", "https://git.school.example:8443/o/n");
    becomes("ssh://git@git.school.example:2222/o/n", "https://git.school.example:8443/o/n");
    becomes("git@github.com:20241234/hw.git", "https://github.com/20241234/hw");
}

static void branches_and_commits(void **unused)
{
    (void)unused;
    becomes("https://github.com/o/n/tree/main", "https://github.com/o/n/tree/main");
    becomes("https://github.com/o/n/tree/feature/x/", "https://github.com/o/n/tree/feature/x");
    becomes("https://github.com/o/n/tree/a%23b", "https://github.com/o/n/tree/a%23b");
    becomes("https://gitlab.com/o/n/-/tree/dev", "https://gitlab.com/o/n/tree/dev");
    becomes("https://github.com/o/n/commit/" COMMIT, "https://github.com/o/n/tree/" COMMIT);
    becomes("https://github.com/o/n.git/tree/" COMMIT, "https://github.com/o/n/tree/" COMMIT);
    becomes("https://github.com/o/tree/tree/tree", "https://github.com/o/tree/tree/tree");
}

/* What a browser shows of a version, and of what is in it. */
static void pages(void **unused)
{
    (void)unused;
    static const char *const same[][2] = {
        {"https://github.com/o/n/tree/main/hw1", "main/hw1"},
        {"https://github.com/o/n/tree/main/Tarea%201/", "main/Tarea%201"},
        {"https://github.com/o/n/tree/main/a\xc3\xb1o", "main/a%C3%B1o"},
        {"https://github.com/o/n/blob/main/tests/test_a.py", "main/tests/test_a.py"},
        {"https://github.com/o/n/blob/main/a.py#L3-L9", "main/a.py"},
        {"https://github.com/o/n/blob/main/README.md?plain=1", "main/README.md"},
        {"https://github.com/o/n/edit/main/a.py", "main/a.py"},
        {"https://github.com/o/n/commits/main/", "main"},
        {"https://github.com/o/n/tree/" COMMIT "/hw1", COMMIT "/hw1"},
        {"https://github.com/o/n/commit/0a1B2c3", "0a1B2c3"},
        {"https://github.com/o/n/commit/" COMMIT "#diff-1", COMMIT},
        {"https://github.com/o/n/releases/tag/v1.0", "refs/tags/v1.0"},
        {"https://github.com/o/n/releases/download/v1.0/n.zip", "refs/tags/v1.0"},
        {"https://github.com/o/n/archive/refs/heads/main.zip", "refs/heads/main"},
        {"https://github.com/o/n/pull/3", "refs/pull/3/head"},
        {"https://github.com/o/n/pull/3/files", "refs/pull/3/head"},
        {"https://gitlab.com/o/n/-/tree/main/hw1?ref_type=heads", "main/hw1"},
        {"https://gitlab.com/o/n/-/tree/v1?ref_type=tags", "refs/tags/v1"},
        {"https://gitlab.com/o/n/-/tags/v1?ref_type=tags", "refs/tags/v1"},
        {"https://gitlab.com/o/n/-/blob/main/a.py?ref_type=heads", "main/a.py"},
        {"https://gitlab.com/o/n/-/commit/" COMMIT, COMMIT},
        {"https://gitlab.com/o/n/-/releases/v1", "refs/tags/v1"},
        {"https://gitlab.com/o/n/-/merge_requests/7/diffs", "refs/merge-requests/7/head"},
        {"https://gitlab.com/o/n/-/archive/main/n-main.tar.gz", "main"},
        {"https://code.example/o/n/src/branch/feature/x", "feature/x"},
        {"https://code.example/o/n/src/tag/v1/hw1", "refs/tags/v1/hw1"},
        {"https://code.example/o/n/src/commit/" COMMIT "/hw1", COMMIT "/hw1"},
        {"https://code.example/o/n/pulls/3", "refs/pull/3/head"},
    };
    for (size_t i = 0; i < countof(same); i++) {
        const char *host = strstr(same[i][0], "://") + 3;
        owned_mem char *wanted =
            mem_printf("https://%.*s/o/n/tree/%s", (int)strcspn(host, "/"), host, same[i][1]);
        becomes(same[i][0], wanted);
    }
}

/* Bitbucket has its branches at "src/", which elsewhere may be a repository. */
static void where_paths_have_two_parts(void **unused)
{
    (void)unused;
    static const char *const items[] = {"bitbucket.org"};
    struct git_url url;
    const struct git_hosts bitbucket = {items, countof(items)};
    assert_int_equal(
        git_url_parse(&url, "https://ana@bitbucket.org/ana/n/src/main/hw1/", &bitbucket, NULL), 0);
    assert_string_equal(url.path, "ana/n");
    assert_string_equal(url.name, "main/hw1");
    becomes("https://gitlab.com/group/sub/src", "https://gitlab.com/group/sub/src");
    becomes("https://gitlab.com/group/releases/n", "https://gitlab.com/group/releases/n");
}

/* The words say what to write. */
static void pages_without_a_version(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "https://github.com/ana/banco/issues",
        "https://github.com/ana/banco.git/issues/3",
        "https://github.com/ana/banco/actions?query=x",
        "https://github.com/ana/banco/releases/latest",
        "https://github.com/ana/banco/compare/main...x",
        ("https://github.com/ana/banco/pull/3/commits/" COMMIT),
        "https://github.com/ana/banco/tree/",
        "https://github.com/ana/banco/test_a.py",
        "https://gitlab.com/ana/banco/-/pipelines",
    };
    for (size_t i = 0; i < countof(wrong); i++) {
        struct git_url url;
        struct err err = ERR_INIT;
        is_refused(wrong[i], "repo-page");
        assert_int_not_equal(git_url_parse(&url, wrong[i], NULL, &err), 0);
        assert_non_null(strstr(err.text, ".com/ana/banco,"));
    }
}

static void a_commit_pins(void **unused)
{
    (void)unused;
    struct git_url url;
    owned_buf form = BUF_INIT;
    assert_int_equal(git_url_parse(&url, "https://github.com/o/n/tree/main/hw1", NULL, NULL), 0);
    assert_string_equal(git_url_name(&url), "n");
    git_url_pin(&url, COMMIT, "hw1");
    git_url_put(&url, &form);
    assert_string_equal(buf_str(&form), "https://github.com/o/n/tree/" COMMIT "/hw1");
}

static void what_is_no_url(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "",
        "ana/banco",
        "file:///etc/passwd",
        "git+ssh://github.com/o/n",
        "ssh://git:word@github.com/o/n",
        "https://github.com/o/n?private_token=x",
        "https://github.com/o/n/tree/main/../x",
        "https://github.com/o/n/tree/main/a%0Ab",
        "https://",
        "https:///o/n",
        "https://github.com",
        "https://github.com/o",
        "https://github.com/o/",
        "https://github.com/o/.git",
        "https://github.com/o/.git.git",
        "https://github.com/o/../n",
        "https://github.com/./n",
        "https://github.com/o//n",
        "https://github.com/o/n\\x",
        "https://github.com/o/n x",
        "https://github.com/o/n\n",
        "https://gitlab.com/-/profile",
        "https://gitlab.com/group/-/issues",
        "https://user@github.com/o/n",
        "https://user:word@github.com/o/n",
        "https://github.com:0/o/n",
        "https://github.com:65536/o/n",
        "https://github.com:443x/o/n",
        "https://github.com:/o/n",
        "https://[::1]/o/n",
        "https://.github.com/o/n",
        "https://github.com./o/n",
        "https://github.com/o/n/tree/a..b",
        "https://github.com/o/n/tree/-x",
        "https://github.com/o/n/tree/a%00b",
        "https://github.com/o/n/tree/a%2",
        "https://github.com/o/n/tree/a%zz",
        "https://github.com/o/n/tree/a.lock",
        "https://github.com/o/n/commit/main",
        "https://gitlab.com/a/b/c/d/e/f/g/h/i/j/k/l/m/n/o/p/q/r/s/t/u",
    };
    for (size_t i = 0; i < countof(wrong); i++)
        is_refused(wrong[i], "repo-url");
}

static void hosts_that_nobody_named(void **unused)
{
    (void)unused;
    static const char *const strangers[] = {
        "https://example.org/o/n",
        "https://github.com.example.org/o/n",
        "https://notgithub.com/o/n",
        "https://github.com:8443/o/n",
        "https://127.0.0.1/o/n",
        "https://2130706433/o/n",
        "https://0x7f.1/o/n",
        "https://localhost/o/n",
        "https://git.school.example/o/n",
        "https://code.example:8443/o/n",
        "http://code.example:8080/o/n",
    };
    for (size_t i = 0; i < countof(strangers); i++)
        is_refused(strangers[i], "repo-host");
}

/* The words may be shown to everybody. */
static void secrets_are_not_repeated(void **unused)
{
    (void)unused;
    static const char *const secret[] = {
        "https://hunter2@github.com/o/n", "https://x:hunter2@example.org/o/n",
        "https://github.com/o/n?key=hunter2", "https://hunter2@/o/n", "https://@hunter2@x/o/n"};
    for (size_t i = 0; i < countof(secret); i++) {
        struct git_url url;
        struct err err = ERR_INIT;
        assert_int_not_equal(git_url_parse(&url, secret[i], &hosts, &err), 0);
        assert_null(strstr(err.text, "hunter2"));
    }
}

static void long_ones(void **unused)
{
    (void)unused;
    char text[GIT_URL_MAX + 100] = "https://github.com/o/";
    size_t begin = strlen(text);
    memset(text + begin, 'n', GIT_URL_PATH_MAX + 1);
    is_refused(text, "repo-url");
    memset(text + begin, 'n', GIT_URL_MAX);
    is_refused(text, "repo-url");
    char branch[400] = "https://github.com/o/n/tree/";
    memset(branch + strlen(branch), 'b', GIT_BRANCH_MAX + 1);
    is_refused(branch, "repo-url");
}

/* ---- any repository, in any way that it is written --------------------------------------------
 */

static uint32_t draw(uint32_t *state, uint32_t below)
{
    *state = *state * 1664525u + 1013904223u;
    return (*state >> 8) % below;
}

static void put_word(uint32_t *state, struct buf *out)
{
    static const char chars[] = "abcxyzABZ0189";
    for (uint32_t i = 0, len = 1 + draw(state, 8); i < len; i++)
        buf_putc(out, chars[draw(state, sizeof chars - 1)]);
}

/* "word/word", of `count` words. */
static char *any_path(uint32_t *state, uint32_t count)
{
    owned_buf path = BUF_INIT;
    for (uint32_t i = 0; i < count; i++) {
        buf_puts(&path, i ? "/" : "");
        put_word(state, &path);
    }
    return buf_steal(&path);
}

static void all_ways_lead_to_one(void **unused)
{
    (void)unused;
    static const char *const before[] = {
        "https://github.com/", "HTTP://github.com/",    "github.com/",
        "git@github.com:",     "ssh://git@GitHub.com/", "https://www.github.com/"};
    static const char *const behind[] = {"", "/", ".git", ".git/", "#readme", "?tab=x", "/?a&b#c"};
    static const char *const pages_of[] = {"tree",       "blob", "commits",
                                           "src/branch", "raw",  "-/tree"};
    static const char *const ends[] = {"", "/", "?ref_type=heads", "#L1"};
    uint32_t state = 1;
    for (unsigned i = 0; i < 2000; i++) {
        owned_mem char *path = any_path(&state, 2);
        owned_mem char *name = any_path(&state, 1 + draw(&state, 4));
        owned_mem char *plain = mem_printf("%s%s%s", before[draw(&state, countof(before))], path,
                                           behind[draw(&state, countof(behind))]);
        owned_mem char *page = mem_printf("%s%s/%s/%s%s", before[draw(&state, countof(before))],
                                          path, pages_of[draw(&state, countof(pages_of))], name,
                                          ends[draw(&state, countof(ends))]);
        owned_mem char *one = mem_printf("https://github.com/%s", path);
        owned_mem char *version = mem_printf("https://github.com/%s/tree/%s", path, name);
        becomes(plain, one);
        becomes(page, version);
    }
}

static void an_operators_hosts(void **unused)
{
    (void)unused;
    assert_int_equal(git_host_check("git.example.org", NULL), 0);
    assert_int_equal(git_host_check("git.example.org:8443", NULL), 0);
    static const char *const wrong[] = {
        "", "https://x", "a/b", "a:", "a:0", "a:99999", "a b", ":1"};
    for (size_t i = 0; i < countof(wrong); i++)
        assert_int_not_equal(git_host_check(wrong[i], NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_ways_to_write_one),
        cmocka_unit_test(branches_and_commits),
        cmocka_unit_test(pages),
        cmocka_unit_test(where_paths_have_two_parts),
        cmocka_unit_test(pages_without_a_version),
        cmocka_unit_test(a_commit_pins),
        cmocka_unit_test(what_is_no_url),
        cmocka_unit_test(hosts_that_nobody_named),
        cmocka_unit_test(secrets_are_not_repeated),
        cmocka_unit_test(long_ones),
        cmocka_unit_test(all_ways_lead_to_one),
        cmocka_unit_test(an_operators_hosts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
