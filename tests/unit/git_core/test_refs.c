#include "proto/base/mem.h"
#include "runner/git/refs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define A    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B    "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C    "cccccccccccccccccccccccccccccccccccccccc"
#define D    "dddddddddddddddddddddddddddddddddddddddd"
#define CAN  "multi_ack side-band-64k ofs-delta shallow symref=HEAD:refs/heads/trunk agent=git/2"
#define ZERO "0000000000000000000000000000000000000000"

static struct buf said;

/* A line with a NUL in it, for what a server can. */
static void put_first(const char *ref, const char *can)
{
    buf_printf(&said, "%04zx%s", strlen(ref) + strlen(can) + 6, ref);
    buf_append(&said, "", 1);
    buf_printf(&said, "%s\n", can);
}

static void given(const char *first, const char *can)
{
    buf_clear(&said);
    pkt_put(&said, "# service=git-upload-pack\n");
    pkt_put_flush(&said);
    put_first(first, can);
}

static struct git_url url;
static struct refs refs;
static struct err err;

/* Asks for what is wanted, in pieces of `piece` bytes. Returns 0 or the error. */
static int ask_in(const char *wanted, size_t piece)
{
    owned_mem char *text = mem_printf("https://github.com/o/n%s", wanted);
    err = (struct err)ERR_INIT;
    assert_int_equal(git_url_parse(&url, text, NULL, &err), 0);
    refs_fini(&refs);
    refs_init(&refs, &url);
    int rc = 0;
    for (size_t at = 0; at < said.len && !rc; at += piece)
        rc = refs_feed(&refs, said.data + at, piece < said.len - at ? piece : said.len - at, &err);
    return rc ? rc : refs_end(&refs, &err);
}

/* The same for any split. */
static int ask(const char *wanted)
{
    int whole = ask_in(wanted, said.len);
    for (size_t piece = 1; piece < 9; piece++)
        assert_int_equal(ask_in(wanted, piece), whole);
    return whole;
}

static void is_refused(const char *wanted, const char *reason)
{
    assert_int_equal(ask(wanted), ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, reason);
}

static void what_is_wanted_is_found(void **unused)
{
    (void)unused;
    given(A " HEAD", CAN);
    pkt_put(&said, B " refs/heads/dev\n");
    pkt_put(&said, A " refs/heads/trunk\n");
    pkt_put(&said, B " refs/tags/v1\n");
    pkt_put(&said, A " refs/tags/v1^{}\n");
    pkt_put_flush(&said);
    assert_int_equal(ask(""), 0);
    assert_string_equal(refs.commit, A);
    assert_int_equal(ask("/tree/dev"), 0);
    assert_string_equal(refs.commit, B);
    is_refused("/tree/de", "repo-branch");
    is_refused("/tree/dev2", "repo-branch");
    is_refused("/tree/" C, "repo-commit"); /* this server does not give out any commit */
}

/* Object, commit and folder, with a server that gives out nothing but what it names. */
static void is_found(const char *wanted, const char *asked, const char *commit, const char *folder)
{
    if (ask(wanted))
        fail_msg("%s: %s", wanted, err.text);
    assert_string_equal(refs.asked, asked);
    assert_string_equal(refs.commit, commit);
    assert_string_equal(refs.folder, folder);
}

static void names_and_folders(void **unused)
{
    (void)unused;
    given(A " HEAD", CAN);
    pkt_put(&said, B " refs/heads/feature/x\n");
    pkt_put(&said, A " refs/heads/main\n");
    pkt_put(&said, A " refs/heads/v1\n");
    pkt_put(&said, B " refs/pull/3/head\n");
    pkt_put(&said, B " refs/tags/feature\n");
    pkt_put(&said, C " refs/tags/v1\n"); /* a tag's own object, and what it leads to */
    pkt_put(&said, D " refs/tags/v1^{}\n");
    pkt_put(&said, "shallow " D "\n");
    pkt_put_flush(&said);
    is_found("/tree/main", A, A, "");
    is_found("/tree/main/hw1/a", A, A, "hw1/a");
    is_found("/tree/feature/x", B, B, "");
    is_found("/tree/feature/x/hw1", B, B, "hw1");
    is_found("/tree/feature/y", B, B, "y");
    is_found("/tree/v1/hw1", A, A, "hw1"); /* the branch before the tag */
    is_found("/releases/tag/v1", C, D, "");
    is_found("/tree/refs/tags/v1/hw1", C, D, "hw1");
    is_found("/tree/refs/heads/v1", A, A, "");
    is_found("/pull/3", B, B, "");
    is_found("/commit/bbbbbbb", B, B, "");
    is_found("/tree/ddddddDDDD/hw1", C, D, "hw1");
    is_found("/tree/" A, A, A, "");
    is_found("/tree/" D "/hw1", C, D, "hw1");
    is_refused("/commit/bbbbbbc", "repo-branch");
    assert_non_null(strstr(err.text, "all 40 digits"));
    is_refused("/tree/mainly/x", "repo-branch");
}

/* Nobody ever said which branch is the default one, and there is no choice. */
static void the_only_branch(void **unused)
{
    (void)unused;
    given(A " refs/heads/main", CAN);
    pkt_put(&said, B " refs/tags/v1\n");
    pkt_put_flush(&said);
    is_found("", A, A, "");
}

static void any_commit(void **unused)
{
    (void)unused;
    given(A " HEAD", CAN " allow-reachable-sha1-in-want");
    pkt_put_flush(&said);
    assert_int_equal(ask("/tree/" B), 0);
    assert_string_equal(refs.commit, B);
}

static void nothing_there(void **unused)
{
    (void)unused;
    given(ZERO " capabilities^{}", CAN);
    pkt_put_flush(&said);
    is_refused("", "repo-empty");
    given(A " refs/heads/dev", CAN); /* HEAD leads nowhere */
    pkt_put(&said, A " refs/heads/main\n");
    pkt_put_flush(&said);
    is_refused("", "repo-branch");
    given(A " HEAD", CAN " object-format=sha256");
    pkt_put_flush(&said);
    is_refused("", "repo-format");
}

static void what_no_git_server_says(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "",          "<html>", "0000", "0003", "001e# service=git-upload-pack\n",
        "0008NAK\n", "zzzz",   "fffff"};
    for (size_t i = 0; i < countof(wrong); i++) {
        buf_clear(&said);
        buf_puts(&said, wrong[i]);
        is_refused("", "repo-not-git");
    }
    given("no commit", CAN);
    pkt_put_flush(&said);
    is_refused("", "repo-not-git");
    given(A " HEAD", CAN);
    pkt_put_flush(&said);
    pkt_put(&said, A " refs/heads/late\n");
    is_refused("", "repo-not-git");
    given(A " HEAD", "shallow");
    pkt_put_flush(&said);
    is_refused("", "repo-not-git");
    given(A " HEAD", CAN);
    is_refused("", "repo-not-git"); /* no end */
    buf_clear(&said);
    pkt_put(&said, "ERR Repository not found.\n");
    is_refused("", "repo-not-found");
}

static void the_request(void **unused)
{
    (void)unused;
    owned_buf body = BUF_INIT;
    bool is_shallow = false;
    given(A " HEAD", CAN);
    pkt_put_flush(&said);
    assert_int_equal(ask(""), 0);
    refs_put_request(&refs, &body, &is_shallow);
    assert_true(is_shallow);
    assert_string_equal(buf_str(&body), "0059want " A " side-band-64k ofs-delta agent=testmesh\n"
                                        "000ddeepen 1\n00000009done\n");
    given(A " HEAD", "side-band-64k");
    pkt_put_flush(&said);
    assert_int_equal(ask(""), 0);
    buf_clear(&body);
    refs_put_request(&refs, &body, &is_shallow);
    assert_false(is_shallow);
    assert_string_equal(buf_str(&body), "0040want " A " side-band-64k\n00000009done\n");
}

static int tidy(void **unused)
{
    (void)unused;
    refs_fini(&refs);
    buf_fini(&said);
    return 0;
}

static void the_tags_of_the_commit_are_listed(void **unused)
{
    (void)unused;
    static const char *const cases[][2] = {
        {"", "2.0rc1 v2.0"}, {"/tree/v2.0", "2.0rc1 v2.0"}, {"/tree/old", "1.0"}, {"/tree/dev", ""}};
    char tags[GIT_TAGS_MAX + 1];
    given(A " HEAD", CAN);
    pkt_put(&said, D " refs/heads/dev\n");
    pkt_put(&said, B " refs/tags/1.0\n");
    pkt_put(&said, A " refs/tags/2.0rc1\n");
    pkt_put(&said, A " refs/tags/3\n--given\n");
    pkt_put(&said, A " refs/tags/%0300d\n", 4);
    pkt_put(&said, B " refs/tags/old\n");
    pkt_put(&said, C " refs/tags/v2.0\n");
    pkt_put(&said, A " refs/tags/v2.0^{}\n");
    pkt_put_flush(&said);
    for (size_t i = 0; i < countof(cases); i++) {
        assert_int_equal(ask(cases[i][0]), 0);
        refs_list_tags(&refs, tags);
        assert_string_equal(tags, cases[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_wanted_is_found),
        cmocka_unit_test(names_and_folders),
        cmocka_unit_test(the_only_branch),
        cmocka_unit_test(any_commit),
        cmocka_unit_test(nothing_there),
        cmocka_unit_test(what_no_git_server_says),
        cmocka_unit_test(the_request),
        cmocka_unit_test(the_tags_of_the_commit_are_listed),
    };
    return cmocka_run_group_tests(tests, NULL, tidy);
}
