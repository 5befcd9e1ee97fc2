/* Under which names durations are remembered. */
#include "node/doc/doc_grading.h"
#include "node/score/lineage.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void expect_lineage(const char *name, const char *source, const char *expected)
{
    struct doc_project project = {.name = name, .source = source};
    struct doc_req req = {.projects = &project, .project_count = 1};
    owned_mem char *lineage = lineage_of(&(struct doc){.req = &req}, 0);
    assert_string_equal(lineage, expected);
}

static void all_versions_of_a_repository_are_one(void **unused)
{
    (void)unused;
    static const char *const pages[] = {"",
                                        "/tree/main",
                                        "/commit/4f2a9c1",
                                        "/pull/3",
                                        "/releases/tag/v1",
                                        "/-/tree/main",
                                        "/-/commit/4f2a9c1",
                                        "/src/branch/main",
                                        "/blob/main/src/a.py"};
    for (size_t i = 0; i < countof(pages); i++) {
        owned_mem char *url = mem_printf("https://example.org/src/pull%s", pages[i]);
        expect_lineage("n", url, "example.org/src/pull");
    }
}

static void a_folder_loses_its_commit_or_version(void **unused)
{
    (void)unused;
    expect_lineage("my-calc-4f2a9c1", "a.zip", "my-calc");
    expect_lineage("calc-1.2.0rc1", "a.zip", "calc");
    static const char *const kept[] = {"hw-2", "student-20261234", "calc-face", "-1.0", "calc-"};
    for (size_t i = 0; i < countof(kept); i++)
        expect_lineage(kept[i], "a.zip", kept[i]);
}

static void a_project_of_the_plugin_has_the_name_of_its_evaluation(void **unused)
{
    (void)unused;
    struct doc_project project = {.name = "project", .source = "project.zip"};
    struct doc_req req = {.name = "shop-1.2", .projects = &project, .project_count = 1};
    for (unsigned flags = 0; flags < 4; flags++) {
        req.switches.is_lasting = flags & 1;
        req.options.has_own_command = flags & 2;
        owned_mem char *lineage = lineage_of(&(struct doc){.req = &req}, 0);
        assert_string_equal(lineage, flags == 3 ? "shop" : "project");
    }
}

static void only_the_same_tests_of_an_instructor_are_kin(void **unused)
{
    (void)unused;
    static const char *modules[] = {"test_a.py", "test_b.py"};
    struct doc_grading grading = {.modules = modules, .module_count = 2, .control_count = 2};
    struct doc_req req = {.project_count = 4, .grading = &grading, .overlay = hash_of("a", 1)};
    const struct doc doc = {.req = &req};
    uint64_t kin = lineage_kin(&doc, 0, "test_a.py");
    assert_int_not_equal(kin, 0);
    assert_int_equal(lineage_kin(&doc, 1, "test_a.py"), kin);
    assert_int_equal(lineage_kin(&doc, 2, "test_a.py"), 0); /* the empty control */
    assert_int_equal(lineage_kin(&doc, 3, "test_a.py"), kin);
    assert_int_equal(lineage_kin(&doc, 0, "test_own.py"), 0);
    assert_int_not_equal(lineage_kin(&doc, 0, "test_b.py"), kin);
    req.overlay = hash_of("b", 1);
    assert_int_not_equal(lineage_kin(&doc, 0, "test_a.py"), kin);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_versions_of_a_repository_are_one),
        cmocka_unit_test(a_folder_loses_its_commit_or_version),
        cmocka_unit_test(a_project_of_the_plugin_has_the_name_of_its_evaluation),
        cmocka_unit_test(only_the_same_tests_of_an_instructor_are_kin),
    };
    return cmocka_run_group_tests_name("lineage", tests, NULL, NULL);
}
