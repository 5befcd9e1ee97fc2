#include "proto/base/mem.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/layout/nested.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct archive_limits limits = ARCHIVE_LIMITS_DEFAULT;
static const struct name_reading how = {.depth_max = 32, .names_max = 1 << 20};

/* Fills an archive with these files, one after the other with a bar between. */
static void fill(struct archive *archive, const char *names)
{
    struct err err = ERR_INIT;
    *archive = (struct archive){0};
    archive_reserve(archive, 64);
    for (size_t len; *names; names += len + (names[len] == '|')) {
        len = strcspn(names, "|");
        assert_int_equal(archive_add(archive, (struct archive_entry){.size_bytes = 1},
                                     (const uint8_t *)names, len, &how, &err),
                         0);
    }
    archive_sort_unique(archive);
}

/* Opens every archive found, each with `inner` in it, and tells what is there then. */
static const char *opened(const char *names, enum intake_layout layout, const char *inner)
{
    const struct layout_spec spec = {.layout = layout, .limits = limits};
    static char told[1024];
    struct archive archive;
    struct nested_list list;
    struct err err = ERR_INIT;
    fill(&archive, names);
    nested_find(&list, &archive, &spec);
    size_t count = archive.count;
    for (size_t i = 0; i < list.count; i++) {
        struct archive held;
        fill(&held, inner);
        if (!list.items[i].is_named)
            continue;
        assert_int_equal(
            *inner ? nested_place(&archive, count, &list.items[i], &held, &limits, &err)
                   : nested_fail(&archive, count, &list.items[i],
                                 &(struct err){ERR_UNPROCESSABLE, "archive-bad-data", "x"}, &limits,
                                 &err),
            0);
        archive_fini(&held);
    }
    archive_sort_unique(&archive);
    told[0] = '\0';
    for (size_t i = 0; i < archive.count; i++)
        if (archive.entries[i].kind != ARCHIVE_FOLDER)
            snprintf(told + strlen(told), sizeof told - strlen(told), "%s%s",
                     archive.entries[i].path, archive.entries[i].fault ? "! " : " ");
    nested_fini(&list);
    archive_fini(&archive);
    return told;
}

static void one_alone_takes_the_place_of_its_folder(void **unused)
{
    (void)unused;
    assert_string_equal(opened("tp.zip", INTAKE_LAYOUT_AUTO, "a.py"), "a.py ");
    assert_string_equal(opened("tp.zip|report.pdf", INTAKE_LAYOUT_AUTO, "a.py"),
                        "a.py report.pdf ");
    assert_string_equal(opened("ana/tp.TAR.gz|rui/tp.7z", INTAKE_LAYOUT_AUTO, "a.py|t/b.py"),
                        "ana/a.py ana/t/b.py rui/a.py rui/t/b.py ");
    assert_string_equal(opened("ana/tp.zip|ana/a.py.txt", INTAKE_LAYOUT_AUTO, "a.py"),
                        "ana/a.py ana/a.py.txt ");
}

static void nothing_is_lost_where_names_meet(void **unused)
{
    (void)unused;
    assert_string_equal(
        opened("ana/report.pdf|ana/tp.zip|rui/x.zip", INTAKE_LAYOUT_AUTO, "report.pdf"),
        "ana/report.pdf ana/tp/report.pdf rui/report.pdf ");
    assert_string_equal(opened("ana/tp/x.pdf|ana/tp.zip|rui/x.zip", INTAKE_LAYOUT_AUTO, "tp/a.py"),
                        "ana/tp/x.pdf ana/tp.zip/tp/a.py rui/tp/a.py ");
    assert_string_equal(opened("...zip|..zip|ana.zip", INTAKE_LAYOUT_AUTO, "a.py"),
                        "...zip/a.py ..zip/a.py ana/a.py ");
}

static void several_become_a_folder_each(void **unused)
{
    (void)unused;
    assert_string_equal(opened("c/ana.zip|c/rui.rar", INTAKE_LAYOUT_AUTO, "a.py"),
                        "c/ana/a.py c/rui/a.py ");
    assert_string_equal(opened("ana.zip|rui.zip", INTAKE_LAYOUT_AUTO, "ana/a.py"),
                        "ana/a.py rui/ana/a.py ");
    assert_string_equal(opened("ana/tp.zip|ana/tp.rar|rui/a.py", INTAKE_LAYOUT_AUTO, "a.py"),
                        "ana/tp.rar/a.py ana/tp.zip/a.py rui/a.py ");
    assert_string_equal(opened("ana.zip|rui.zip|eva/tp.zip", INTAKE_LAYOUT_AUTO, "a.py"),
                        "ana/a.py eva/a.py rui/a.py ");
}

static void archives_beside_python_are_data(void **unused)
{
    (void)unused;
    assert_string_equal(opened("a.py|tp.zip", INTAKE_LAYOUT_AUTO, "x"), "a.py tp.zip ");
    assert_string_equal(opened("src/a.py|tp.zip", INTAKE_LAYOUT_AUTO, "x"), "src/a.py tp.zip ");
    assert_string_equal(opened("p/a.py|p/data/in.zip", INTAKE_LAYOUT_AUTO, "x"),
                        "p/a.py p/data/in.zip ");
    assert_string_equal(opened("ana/b/c/A.PY|ana/tp.zip|rui/tp.zip", INTAKE_LAYOUT_AUTO, "x"),
                        "ana/b/c/A.PY ana/tp.zip rui/x ");
    assert_string_equal(opened("app/tests/test_a.py|app/data/in.zip", INTAKE_LAYOUT_AUTO, "x.py"),
                        "app/data/in.zip app/tests/test_a.py ");
    assert_string_equal(opened("ana/a.py|rui/tp.zip|eva/tp.zip", INTAKE_LAYOUT_AUTO, "x.py"),
                        "ana/a.py eva/x.py rui/x.py ");
    assert_string_equal(opened("ana/tp.ipynb|ana/tp.zip|rui/tp.zip", INTAKE_LAYOUT_AUTO, "x"),
                        "ana/tp.ipynb ana/x rui/x ");
}

static void what_lies_deeper_is_not_opened(void **unused)
{
    (void)unused;
    assert_string_equal(opened("ana/b/tp.zip|ana/c.txt|rui/tp.zip", INTAKE_LAYOUT_AUTO, "x"),
                        "ana/b/tp.zip ana/c.txt rui/x ");
    assert_string_equal(opened("ana/tp.zip|rui/tp.zip", INTAKE_LAYOUT_AUTO, "in.zip"),
                        "ana/in.zip rui/in.zip ");
}

static void a_class_that_is_known_needs_no_shape(void **unused)
{
    (void)unused;
    assert_string_equal(opened("c/ana/tp.zip|c/rui/a.py|c/eva.zip", INTAKE_LAYOUT_CLASS, "a.py"),
                        "c/ana/a.py c/eva/a.py c/rui/a.py ");
    assert_string_equal(opened("c/ana/tp.zip|c/x.zip", INTAKE_LAYOUT_ONE, "a.py"),
                        "c/a.py c/ana/tp.zip ");
}

static void one_that_cannot_be_opened_is_its_projects_fault(void **unused)
{
    (void)unused;
    assert_string_equal(opened("ana/tp.zip|rui/a.py", INTAKE_LAYOUT_AUTO, ""),
                        "ana/tp.zip! rui/a.py ");
    assert_string_equal(opened("ana.zip|rui.zip", INTAKE_LAYOUT_AUTO, ""),
                        "ana/ana.zip! rui/rui.zip! ");
}

static void names_of_archives_are_known_in_any_case(void **unused)
{
    (void)unused;
    assert_int_equal(nested_stem("a.ZIP", 5), 1);
    assert_int_equal(nested_stem("a.b.Tar.Gz", 10), 3);
    assert_int_equal(nested_stem("a.docx", 6), 0);
    assert_int_equal(nested_stem(".zip", 4), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_alone_takes_the_place_of_its_folder),
        cmocka_unit_test(nothing_is_lost_where_names_meet),
        cmocka_unit_test(several_become_a_folder_each),
        cmocka_unit_test(archives_beside_python_are_data),
        cmocka_unit_test(what_lies_deeper_is_not_opened),
        cmocka_unit_test(a_class_that_is_known_needs_no_shape),
        cmocka_unit_test(one_that_cannot_be_opened_is_its_projects_fault),
        cmocka_unit_test(names_of_archives_are_known_in_any_case),
    };
    return cmocka_run_group_tests_name("nested", tests, NULL, NULL);
}
