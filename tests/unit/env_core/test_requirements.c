#include "proto/base/mem.h"
#include "runner/env/list_policy.h"
#include "runner/env/requirements.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define HASH " --hash=sha256:0123456789abcdef"

static void the_plain_form_is_taken(void **unused)
{
    (void)unused;
    static const char *const rows[] = {
        "",
        "--pre\nrequests\n",
        "a-b-2[socks,x]<3,>=2\nb==1.0+local\n",
        "a===weird\n",
        "a ; python_version < \"3.9\" and (os_name == 'nt' or sys_platform not in \"a b\")\n",
        "a==1 ; os_name == \"nt\"" HASH HASH "\nb==1" HASH "\n",
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct err err = ERR_INIT;
        if (requirements_check(rows[i], &err) != 0)
            fail_msg("%s", err.text);
    }
}

static void an_installer_never_sees_an_option_or_a_place(void **unused)
{
    (void)unused;
    static const char *const rows[] = {
        "-r /etc/passwd",
        "--index-url https://x.example",
        "a\n--pre",
        "a --index-url=x",
        "a==1 --global-option=x",
        "a==1 --hash=md5:00",
        "a==1" HASH "/x",
        "a==1" HASH " -r x",
        "a ; os_name == \" --target=/usr\"",
        "a ; os_name == \" #\"",
        "a @ file:///etc/passwd",
        "a @ https://h.example/x.whl",
        "a[x] @ https://h.example/x.whl",
        "a[../x]",
        "./a",
        "/a",
        "a/b",
        "a.whl",
        "A",
        "a ",
        " a",
        "a b",
        "a\r-r x",
        "a\tb",
        "a==${HOME}",
        "a==1 \\",
        "a==\xc3\xa4",
        "\n",
        "[x]",
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct err err = ERR_INIT;
        owned_mem char *text = mem_printf("good\n%s\n", rows[i]);
        if (requirements_check(text, &err) != ERR_UNPROCESSABLE)
            fail_msg("%s was taken", rows[i]);
        assert_string_equal(err_name(&err), "requirement-syntax");
    }
}

static void a_name_is_found_in_whole(void **unused)
{
    (void)unused;
    assert_true(requirements_have("a\npytest>=7\n", "pytest"));
    assert_true(requirements_have("pytest", "pytest"));
    assert_false(requirements_have("pytest-mock\npy\n", "pytest"));
    assert_false(requirements_have("", "pytest"));
}

static void only_one_version_is_a_pin(void **unused)
{
    (void)unused;
    static const struct {
        const char *text;
        bool is_pin;
    } rows[] = {
        {"a==1\n", true},
        {"a==1.0\nb[x,y]==2.0.post1\n", true},
        {"a==1 ; x > '3'", true},
        {"a==1" HASH, true},
        {"", false},
        {"a\n", false},
        {"a==1\nb\n", false},
        {"a>=1\n", false},
        {"a==1.*\n", false},
        {"a===1\n", false},
        {"a!=2,==1\n", false},
        {"b[x]\n", false},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        if (requirements_are_pins(rows[i].text) != rows[i].is_pin)
            fail_msg("%s", rows[i].text);
    }
}

static void exact_lists_name_what_will_be_there(void **unused)
{
    (void)unused;
    static const char *const vague[] = {"",
                                        "a\n",
                                        "a==1.*\n",
                                        "a[x]==1\n",
                                        "--pre\na==1\n",
                                        "a==1\nb==1 ; os_name == \"nt\"\n",
                                        "a==1" HASH "\n"};
    assert_true(requirements_are_exact("a==1\nb==2.0.post1\n"));
    for (size_t i = 0; i < countof(vague); i++)
        if (requirements_are_exact(vague[i]))
            fail_msg("%s", vague[i]);
}

static void what_came_along_is_noticed(void **unused)
{
    (void)unused;
    static const char list[] =
        "jaraco-classes==3.4.0\nmore-itertools==1\nold==1 ; x < '3'\npyyaml==6\n";
    assert_true(requirements_cover(list, ""));
    assert_true(requirements_cover(list, "jaraco.classes-3.4.0.dist-info\nPyYAML-6.dist-info\n"));
    assert_true(
        requirements_cover(list, "jaraco_classes-3.dist-info\nmore__itertools-1.dist-info"));
    assert_false(requirements_cover(list, "jaraco.classes-3.4.0.dist-info\nother-1.dist-info\n"));
    assert_false(requirements_cover(list, "jaraco-3.4.0.dist-info"));
    /* Its marker may not hold: then something else asked for it, in whatever version. */
    assert_false(requirements_cover(list, "old-1.dist-info"));
    assert_false(requirements_cover(list, "PyYAML"));
    assert_false(requirements_cover(list, "PyYAML-6.egg-info"));
    assert_false(requirements_cover(list, "-6.dist-info"));
    assert_false(requirements_cover(list, ".dist-info"));
}

/* ---- what the node makes of other lines ---- */

static int apply(enum describe_row_kind kind, const char *value, const char *index, bool needs_all,
                 struct buf *out)
{
    const char *const environ_[] = {index, NULL};
    struct env_settings settings;
    struct err err = ERR_INIT;
    owned_list_texts texts = {0};
    struct describe_row row = {.kind = kind,
                               .reason = "requirement-option",
                               .place = "r.txt line 3",
                               .words = "why",
                               .value = mem_strdup(value)};
    const struct describe_list list = {.requirements = "a\n", .rows = &row, .row_count = 1};
    env_settings_init(&settings, environ_, true);
    const struct opt_list allowed = {(char *[]){(char[]){"https://t.example/whl/"}}, 1};
    const struct list_policy policy = {
        .settings = &settings, .allowed_indexes = &allowed, .needs_all = needs_all};
    int rc = list_policy_apply(&policy, &list, &texts, &err);
    buf_puts(out, buf_str(&texts.requirements));
    buf_puts(out, rc == 0 ? buf_str(&texts.notes) : err.text);
    buf_puts(out, rc == 0 ? buf_str(&texts.changes) : "");
    env_settings_fini(&settings);
    free(row.value);
    return rc;
}

static void only_allowed_indexes_leave_a_list(void **unused)
{
    (void)unused;
    const struct opt_list allowed = {(char *[]){(char[]){"https://t.example"}}, 1};
    owned_buf urls = BUF_INIT;
    owned_buf rest = BUF_INIT;
    struct err err = ERR_INIT;
    indexes_split(&allowed,
                  "a\n--index https://t.example/x/\n--index https://t.example.org\n"
                  "--index https://t.example/x",
                  &urls, &rest);
    assert_string_equal(buf_str(&urls), "https://t.example/x\n");
    assert_string_equal(buf_str(&rest), "a\n--index https://t.example.org\n");
    assert_int_equal(requirements_check(buf_str(&rest), &err), ERR_UNPROCESSABLE);
}

static void the_node_decides_on_the_rest(void **unused)
{
    (void)unused;
    static const char own[] = "PIP_INDEX_URL=https://me:pw@h.example/simple/";
    static const char public[] = "https://pypi.org/simple";
    static const struct {
        enum describe_row_kind kind;
        const char *value;
        const char *index;
        bool needs_all;
        const char *wanted;
    } rows[] = {
        {DESCRIBE_ROW_INDEX, "https://pypi.org/simple/", NULL, false, "a\n"},
        {DESCRIBE_ROW_INDEX, "https://H.example/simple", own, true, "a\n"},
        {DESCRIBE_ROW_INDEX, public, own, true,
         "a\nr.txt line 3: the public index is left out: this node has its own\n"},
        {DESCRIBE_ROW_INDEX, "https://mirrors.aliyun.com/pypi/simple/", NULL, true, "a\n"},
        {DESCRIBE_ROW_INDEX, "https://other.example/simple", own, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_INDEX, "https://other.example/simple", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_INDEX, "https://t.example/whl", own, true, "a\n--index https://t.example/whl\n"},
        {DESCRIBE_ROW_SPARE, "https://t.example/whl/cpu", NULL, true,
         "a\n--index https://t.example/whl/cpu\n"},
        {DESCRIBE_ROW_INDEX, "https://t.example/whl2", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_INDEX, "https://t.example/whl/../x", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_INDEX, "https://t.example/whl/%2e%2e", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_INDEX, "http://t.example/whl", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_OFFER, "https://t.example/whl b>1", NULL, true,
         "a\n--index https://t.example/whl\nb>1\n"},
        {DESCRIBE_ROW_OFFER, "https://pypi.org/simple b", own, true, "a\nb\n"},
        {DESCRIBE_ROW_OFFER, "https://x.example", NULL, true, "a\nr.txt line 3: why\n"},
        {DESCRIBE_ROW_OFFER, "https://x.example b", NULL, false, "a\nr.txt line 3: left out: why\n"},
        {DESCRIBE_ROW_OFFER, "https://x.example b", NULL, true, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_WRONG, "", NULL, false, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_SPARE, "", NULL, false, "a\nr.txt line 3: left out: why\n"},
        {DESCRIBE_ROW_SYNTAX, "", NULL, false, "a\nr.txt line 3: left out: why\n"},
        {DESCRIBE_ROW_SYNTAX, "", NULL, true, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_SOURCE, "", NULL, false, "a\nr.txt line 3: left out: why\n"},
        {DESCRIBE_ROW_SOURCE, "", NULL, true, "a\nr.txt line 3: why"},
        {DESCRIBE_ROW_URL, "b @ https://x", NULL, false, "a\nr.txt line 3: left out: why\n"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        owned_buf out = BUF_INIT;
        int rc = apply(rows[i].kind, rows[i].value, rows[i].index, rows[i].needs_all, &out);
        assert_string_equal(buf_str(&out), rows[i].wanted);
        bool is_refused = buf_str(&out)[out.len - 1] != '\n';
        assert_int_equal(rc, is_refused ? ERR_UNPROCESSABLE : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_plain_form_is_taken),
        cmocka_unit_test(an_installer_never_sees_an_option_or_a_place),
        cmocka_unit_test(a_name_is_found_in_whole),
        cmocka_unit_test(only_one_version_is_a_pin),
        cmocka_unit_test(exact_lists_name_what_will_be_there),
        cmocka_unit_test(what_came_along_is_noticed),
        cmocka_unit_test(only_allowed_indexes_leave_a_list),
        cmocka_unit_test(the_node_decides_on_the_rest),
    };
    return cmocka_run_group_tests_name("requirements", tests, NULL, NULL);
}
