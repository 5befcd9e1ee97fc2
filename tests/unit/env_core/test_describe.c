#include "proto/base/mem.h"
#include "runner/env/blame.h"
#include "runner/env/describe.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_description_is_read(void **unused)
{
    (void)unused;
    static const char json[] =
        "{\"name\":\"demo\",\"pytest\":{\"config_file\":\"tox.ini\"},\"candidates\":[\"tests/"
        "test_a.py\",\"/etc/passwd\",\"../x.py\",\"a/../b.py\",\"a//b.py\",\"\",7],"
        "\"requirements\":{\"source\":\"requirements.txt\",\"why\":\"w\",\"text\":\"attrs\\n\","
        "\"constraints\":\"\",\"rows\":[{\"kind\":\"url\",\"reason\":\"requirement-source\","
        "\"place\":\"r line 1\",\"words\":\"w\",\"value\":\"v\"},7]},"
        "\"requires_python\":\">=3.8\",\"python\":\"3.9.1\",\"src_layout\":true,\"notes\":[\"n\"],"
        "\"near\":\"tests.py\","
        "\"build\":{\"requires\":{\"text\":\"hatchling\\n\"},\"backend\":\"hatchling.build\","
        "\"path\":[\"b\"]}"
        "}";
    owned_describe got = DESCRIBE_INIT;
    struct err err = ERR_INIT;
    assert_int_equal(describe_decode(&got, json, strlen(json), &err), 0);
    assert_string_equal(got.name, "demo");
    assert_string_equal(got.requires_python, ">=3.8");
    assert_string_equal(got.python, "3.9.1");
    assert_int_equal(got.lists[LIST_BASIC].row_count, 2);
    assert_int_equal(got.lists[LIST_BASIC].rows[0].kind, DESCRIBE_ROW_URL);
    assert_string_equal(got.lists[LIST_BASIC].rows[0].reason, "requirement-source");
    assert_string_equal(got.lists[LIST_BASIC].rows[0].value, "v");
    assert_int_equal(got.lists[LIST_BASIC].rows[1].kind, DESCRIBE_ROW_WRONG);
    assert_null(got.lists[LIST_FULL].requirements);
    assert_string_equal(got.pytest_config, "tox.ini");
    assert_string_equal(got.lists[LIST_BASIC].requirements, "attrs\n");
    assert_false(got.editable);
    assert_int_equal(got.candidate_count, 1);
    assert_string_equal(got.candidates[0], "tests/test_a.py");
    assert_int_equal(got.note_count, 1);
    assert_string_equal(got.near, "tests.py");
    assert_string_equal(got.build.requirements, "hatchling\n");
    assert_string_equal(got.build_backend, "hatchling.build");
    assert_int_equal(got.build_path_count, 1);
}

static void a_project_that_says_nothing_is_built_by_setuptools(void **unused)
{
    (void)unused;
    static const char json[] =
        "{\"requirements\":{},\"build\":{\"requires\":{\"text\":\"setuptools>=64\\n\"}}}";
    owned_describe got = DESCRIBE_INIT;
    struct err err = ERR_INIT;
    assert_int_equal(describe_decode(&got, json, strlen(json), &err), 0);
    assert_string_equal(got.build.requirements, "setuptools>=64\n");
    assert_string_equal(got.build_backend, "setuptools.build_meta:__legacy__");
    assert_int_equal(got.build_path_count, 0);
}

static void junk_is_refused(void **unused)
{
    (void)unused;
    static const char *const rows[] = {"", "[]", "{}", "{\"requirements\":[]}", "Traceback"};
    for (size_t i = 0; i < countof(rows); i++) {
        owned_describe got = DESCRIBE_INIT;
        struct err err = ERR_INIT;
        assert_int_equal(describe_decode(&got, rows[i], strlen(rows[i]), &err), ERR_INVALID);
    }
}

static void the_program_is_embedded(void **unused)
{
    (void)unused;
    assert_true(describe_zip_len > 1000);
    assert_memory_equal(describe_zip, "PK\3\4", 4);
}

static void installers_words_tell_whose_fault_it_is(void **unused)
{
    (void)unused;
    static const struct {
        const char *output;
        const char *reason;
        bool is_cluster;
        const char *kept;
    } rows[] = {
        {"error: No solution found when resolving dependencies\n  cause: Because nosuch was not "
         "found "
         "in the package registry and you require nosuch, we can conclude\n",
         "package-not-found", false, "nosuch was not found"},
        {"error: No solution found\n  cause: Because you require a<7 and a>8, we can conclude that "
         "your requirements are unsatisfiable.\n",
         "package-conflict", false, "a<7"},
        {"error: Request failed after 3 retries in 6.1s\n  cause: Failed to fetch: http://h/\n  "
         "cause: "
         "Connection refused (os error 111)\n",
         "index-unreachable", true, "Connection refused"},
        {"Looking in indexes: http://h\nERROR: Could not find a version that satisfies the "
         "requirement nosuch (from versions: none)\nERROR: No matching distribution found for "
         "nosuch\n",
         "package-not-found", false, "nosuch"},
        {"WARNING: Retrying after connection broken by 'NewConnectionError(...)'\nERROR: Could not "
         "find a version that satisfies the requirement x (from versions: none)\n",
         "index-unreachable", true, "Could not find"},
        {"WARNING: Retrying after connection broken by 'ProxyError('Cannot connect to proxy.', "
         "OSError('Tunnel connection failed: 504 Gateway Timeout'))'\nERROR: Could not find a "
         "version that satisfies the requirement x (from versions: none)\n",
         "index-unreachable", true, "Could not find"},
        {"ERROR: Could not install requirement x because of HTTP error 403 Client Error: "
         "Forbidden for url: http://h/x.tar.gz\n",
         "index-unreachable", true, "403"},
        {"  error: subprocess-exited-with-error\n  OSError: Tunnel connection failed: 403\n",
         "package-build", false, "error:"},
        {"  error: subprocess-exited-with-error\n  boom\n", "package-build", false, "error:"},
        {"error: failed to write: No space left on device (os error 28)\n", "disk-full", true,
         "write"},
        {"error: No solution found\n  cause: Because x was not found in the package registry\n"
         "hint: An index (http://h/simple) returned a 403 Forbidden error.\n",
         "index-unreachable", true, "403"},
        {"  error: subprocess-exited-with-error\n    ERROR: The index failed for http://h/x/: 502\n",
         "index-unreachable", true, "502"},
        {"error: Failed to build `x`\n  cause: HTTP status server error (500 Internal Server Error)\n",
         "index-unreachable", true, "500"},
        {"error: Failed to build `x`\n  [stderr]\n  urllib.error.HTTPError: HTTP Error 503\n",
         "package-build", false, "Failed to build"},
        {"ERROR: Could not find a version that satisfies the requirement pytest (from versions: none)",
         "index-incomplete", true, "pytest"},
        {"error: Failed to build `x`\n\n    [stdout]\n    No module named pip\n\n    [stderr]\n    cu"
         "\n[... 9 bytes left out ...]\nt\n    Request failed after 3\n\nhint: none\n",
         "package-build", false, "a build failed: Request failed after 3\nerror: Failed to build"},
        {"  × Building wheel for x did not run\n  ╰─> [3 lines of output]\n      Failed to fetch: http"
         "\n      a.c:1: fatal error: b.h\n      error: command 'cc' failed\nFailed to build x\n",
         "package-build", false, "a build failed: a.c:1: fatal error: b.h\n"},
        {"  × pip subprocess to install build dependencies did not run\n  ╰─> [1 lines of output]\n"
         "      ERROR: HTTP error 503\n",
         "index-unreachable", true, "503"},
        {"  [stderr]\n  boom\nerror: Failed to fetch: http://h/\n", "index-unreachable", true, "fetch"},
        {"error: Failed to build `x`\n  [stderr]\n  cc: No space left on device\n", "disk-full", true,
         "No space"},
        {"whatever\n", "package-install", false, "whatever"},
        {"", "package-install", false, ""},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        owned_buf message = BUF_INIT;
        struct diagnosis got = blame_read(rows[i].output, &message);
        assert_string_equal(got.reason, rows[i].reason);
        assert_int_equal(got.is_cluster, rows[i].is_cluster);
        assert_non_null(strstr(buf_str(&message), rows[i].kept));
        assert_null(strstr(buf_str(&message), "Looking in"));
    }
}

static void the_log_of_retries_is_not_the_message(void **unused)
{
    (void)unused;
    owned_buf message = BUF_INIT;
    (void)blame_read("DEBUG Transient request failure\n  Caused by: one\n  Caused by: two\n"
                     "error: Request failed after 3 retries\n  Caused by: three\n",
                     &message);
    assert_string_equal(buf_str(&message),
                        "error: Request failed after 3 retries\n  Caused by: three");
}

static void only_a_running_build_is_named(void **unused)
{
    (void)unused;
    static const char *const rows[][2] = {
        {"   Building a==1\n   Building b==2\n      Built a==1\n", "b==2"},
        {"   Building wheel-filename==1\n", "wheel-filename==1"},
        {"   Building a @ file:///a\n   Building b @ file:///b\n      Built a @ file:///a\n", "b"},
        {"DEBUG Preparing metadata for: a==1\n", "a==1"},
        {"DEBUG Preparing metadata for: a==1\nDEBUG Prepared metadata for: a==1\n", ""},
        {"      Building wheels for collected packages: a\n", ""},
        {"      Building extension modules\n", ""},
        {"  Building wheel for wheelhouse (setup.py): started\n", "wheelhouse"},
        {"  Building wheel for a (setup.py): started\n  Created wheel for a: filename=a\n", ""},
        {"  Building wheel for a (pyproject.toml): started\n"
         "  Building wheel for a (pyproject.toml): finished with status 'error'\n"
         "  Building wheel for b (setup.py): started\n"
         "  Building wheel for b (setup.py): finished with status 'error'\n"
         "  Building wheel for c (pyproject.toml): started\n",
         "c"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        owned_mem char *package = blame_find_building(rows[i][0]);
        assert_string_equal(package ? package : "", rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_description_is_read),
        cmocka_unit_test(a_project_that_says_nothing_is_built_by_setuptools),
        cmocka_unit_test(junk_is_refused),
        cmocka_unit_test(the_program_is_embedded),
        cmocka_unit_test(installers_words_tell_whose_fault_it_is),
        cmocka_unit_test(the_log_of_retries_is_not_the_message),
        cmocka_unit_test(only_a_running_build_is_named),
    };
    return cmocka_run_group_tests_name("describe", tests, NULL, NULL);
}
