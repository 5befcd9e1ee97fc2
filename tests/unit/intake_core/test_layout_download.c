/* Names as course platforms give them when all submissions are downloaded, and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "runner/intake/layout/layout_platform.h"
#include "tests/unit/intake_core/layout_shapes.h"

static const struct {
    const char *name;
    const char *read; /* "who/id/file", NULL for no platform's */
} names[] = {
    {"Ana Silva_41234_assignsubmission_file_calc.py", "Ana Silva/41234/calc.py"},
    {"Ana Silva_41234_assignsubmission_file_", "Ana Silva/41234/"},
    {"Ana Silva_41234_assignsubmission_file", "Ana Silva/41234/"},
    {"Ana Silva_41234_assignsubmission_onlinetext_onlinetext.html",
     "Ana Silva/41234/onlinetext.html"},
    {"Grupo A_assignsubmission_file_test_a.py", "Grupo A//test_a.py"},
    {"silvaana_10231_884411_calc.py", "silvaana/10231/calc.py"},
    {"silvaana_LATE_10231_884411_test_calc.py", "silvaana/10231/test_calc.py"},
    {"silvaana_10231_text.html", "silvaana/10231/text.html"},
    {"anon_xY9b2_884411_calc.py", "anon_xY9b2//calc.py"},
    {"LATE_anon_xY9b2_884411_calc.py", "anon_xY9b2//calc.py"},
    {"grupo_a_77_884411_calc.py", "grupo_a/77/calc.py"},
    {"TP1_asilva_attempt_2026-11-02-10-11-12_calc.py", "TP1_asilva//calc.py"},
    {"TP1_asilva_attempt_2026-11-02-10-11-12.txt", "TP1_asilva//"},
    {"12345-6789 - Ana Silva - Oct 3, 2025 1105 AM", "Ana Silva/12345-6789/"},
    {"12345-6789 - Ana - Sofia - Oct 3, 2025 905 PM - a - b.py", "Ana - Sofia/12345-6789/a - b.py"},
    {"12345-6789 - Ana Silva - 3 out, 2025 1105 - calc.py", "Ana Silva/12345-6789/calc.py"},
    {"calc.py", NULL},
    {"test_2_3_soma.py", NULL},
    {"2024_100_200_x.py", NULL},
    {"_assignsubmission_file_x.py", NULL},
    {".._1_assignsubmission_file_x.py", NULL},
    {"Ana_1_assignsubmission_file_..", NULL},
    {"TP1_asilva_attempt_2026-11-02.py", NULL},
    {"12345-6789 - notes.py", NULL},
    {"10-20 - a - b.py", NULL},
    {"", NULL},
};

static void platforms_names_are_read(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(names); i++) {
        struct platform_name read;
        const char *name = names[i].name;
        bool is_read = platform_read(name, &read);
        owned_mem char *text =
            is_read ? mem_printf("%.*s/%.*s/%.*s", read.who.len, name + read.who.at, read.id.len,
                                 name + read.id.at, read.file.len, name + read.file.at)
                    : mem_strdup("none");
        assert_string_equal(text, names[i].read ? names[i].read : "none");
    }
}

static const struct {
    const char *paths;
    const char *projects;
    const char *files;
    const char *left_out;
} downloads[] = {
    {"silvaana_10231_884411_calc.py|costarui_LATE_10232_884412_calc-1.py",
     "costarui<costarui|silvaana<silvaana", "calc.py|calc.py", ""},
    {"a_1_100_c-3f2b8c1e-7d4a-4e9b-a1c6-5b0e9d2f7a48.py|b_2_101_c-3f2b8c1e.py", "a<a|b<b",
     "c.py|c-3f2b8c1e.py", ""},
    {"a_1_100_ex-1.py|a_1_101_ex-2.py|b_2_102_x.py|b_2_103_x-1.py|c_3_104_d-12.csv|c_3_105_y.py",
     "a<a|b<b|c<c", "ex-1.py|ex-2.py|x-1.py|x.py|d.csv|y.py", ""},
    {"silvaana_1_100_c.py|silvaana_2_101_c.py|costarui_3_102_c.py",
     "costarui<costarui|silvaana_1<silvaana_1|silvaana_2<silvaana_2", "c.py|c.py|c.py", ""},
    {"silvaana_LATE_10231_884411_calc.py|silvaana_LATE_10231_884412_r.pdf", "silvaana<silvaana",
     "calc.py|r.pdf", ""},
    {"tp/Ana Silva_1_assignsubmission_file_c.py|tp/Rui Costa_2_assignsubmission_file_tp1.zip",
     "Ana Silva<tp/Ana Silva|Rui Costa<tp/Rui Costa", "c.py|tp1.zip", ""},
    {"Ana_1_assignsubmission_file/x/c.py|Ana_1_assignsubmission_onlinetext/onlinetext.html|"
     "Rui_2_assignsubmission_onlinetext/onlinetext.html",
     "Ana<Ana/x|Rui<Rui", "c.py|onlinetext.html", "Ana/onlinetext.html"},
    {"TP 1_ana_silva_attempt_2026-11-02-10-11-12.txt|TP "
     "1_ana_silva_attempt_2026-11-02-10-11-12_c.py|"
     "TP 1_asilva_attempt_2026-11-02-10-11-13_old.py|TP 1_asilva_attempt_2026-11-03-10-11-13_c.py|"
     "TP 1_rcosta_attempt_2026-11-02-10-11-14.txt",
     "ana_silva<ana_silva|asilva<asilva|rcosta<rcosta", "c.py|c.py|note.txt",
     "TP 1_asilva_attempt_2026-11-02-10-11-13_old.py"},
    {"index.html|1-9 - Ana Silva - Oct 3, 2025 1105 AM/old.py|1-9 - Ana Silva - Oct 13, 2025 905 "
     "AM/c.py|"
     "2-9 - Rui Costa - Oct 3, 2025 1105 PM/c.py",
     "Ana Silva<Ana Silva|Rui Costa<Rui Costa", "c.py|c.py",
     "1-9 - Ana Silva - Oct 3, 2025 1105 AM|index.html"},
    {"Ana_1_assignsubmission_file/a.py|Rui_2_assignsubmission_file/a.py|tests/test_a.py",
     "Ana<Ana|Rui<Rui|(tests)<tests", "a.py|a.py|tests/test_a.py", ""},
    /* No downloads: too few such names, or none that could be a project. */
    {"main.py|util.py|silvaana_10231_884411_calc.py", "upload<",
     "main.py|silvaana_10231_884411_calc.py|util.py", ""},
    {"main.py|scan_2024_100_a.csv|scan_2024_101_b.csv|plan_2024_102_a.csv", "upload<",
     "main.py|plan_2024_102_a.csv|scan_2024_100_a.csv|scan_2024_101_b.csv", ""},
    {"lab_1_100_soma.py|lab_1_101_sub.py", "upload<", "lab_1_100_soma.py|lab_1_101_sub.py", ""},
    {"Lab_2024_10011_x.py", "upload<", "Lab_2024_10011_x.py", ""},
    {"run_2024_10011_x.py|run.py", "upload<", "run.py|run_2024_10011_x.py", ""},
};

static void downloads_become_a_folder_a_student(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(downloads); i++) {
        struct shape shape;
        struct layout_spec spec = {.name = "upload"};
        assert_int_equal(shape_find(&shape, downloads[i].paths, spec), 0);
        if (strcmp(buf_str(&shape.projects), downloads[i].projects) != 0 ||
            strcmp(buf_str(&shape.files), downloads[i].files) != 0 ||
            strcmp(buf_str(&shape.left_out), downloads[i].left_out) != 0)
            fail_msg("%s\n  is   %s\n       %s\n       %s\n  not  %s\n       %s\n       %s",
                     downloads[i].paths, buf_str(&shape.projects), buf_str(&shape.files),
                     buf_str(&shape.left_out), downloads[i].projects, downloads[i].files,
                     downloads[i].left_out);
        shape_fini(&shape);
    }
}

static void a_class_needs_fewer_such_names(void **unused)
{
    (void)unused;
    static const char paths[] =
        "test_calc.py|silvaana_10231_884411_c.py|costarui_10232_884412_c.py";
    struct shape shape;
    assert_int_equal(shape_find(&shape, paths, (struct layout_spec){.name = "upload"}), 0);
    assert_string_equal(buf_str(&shape.projects), "upload<");
    shape_fini(&shape);
    assert_int_equal(shape_find(&shape, paths, (struct layout_spec){.layout = INTAKE_LAYOUT_CLASS}),
                     0);
    assert_string_equal(buf_str(&shape.projects), "costarui<costarui|silvaana<silvaana");
    assert_string_equal(buf_str(&shape.left_out), "test_calc.py");
    shape_fini(&shape);
}

static void what_the_platform_called_a_student_is_known(void **unused)
{
    (void)unused;
    static const char paths[] = "Ana_2_assignsubmission_file/c.py|Ana_1_assignsubmission_file/c.py|"
                                "Rui_3_assignsubmission_file/c/c.py|tests/test_c.py";
    static const char *const sources[] = {"Ana_1_assignsubmission_file",
                                          "Ana_2_assignsubmission_file",
                                          "Rui_3_assignsubmission_file", NULL};
    struct shape shape;
    assert_int_equal(shape_find(&shape, paths, (struct layout_spec){.name = "upload"}), 0);
    assert_int_equal(shape.layout.project_count, countof(sources));
    for (size_t i = 0; i < countof(sources); i++) {
        const char *source = shape.layout.projects[i].source;
        assert_true(source ? sources[i] && strcmp(source, sources[i]) == 0 : !sources[i]);
    }
    shape_fini(&shape);
}

static const struct {
    const char *paths;
    const char *facts; /* "project:platform/id/display name/group/late|…" */
} students[] = {
    {"O'Brien_1_assignsubmission_file/c.py|O'Brien_2_assignsubmission_file/c.py|"
     "Team A_assignsubmission_file/c.py",
     "O_Brien_1:moodle/1/O'Brien//|O_Brien_2:moodle/2/O'Brien//|Team A:moodle//Team A/Team A/"},
    {"ana_1_100_a.py|ana_LATE_1_101_b.py|rui_2_102_a.py",
     "ana:canvas/1/ana//late|rui:canvas/2/rui//"},
    {"TP1_ana_attempt_2026-11-02-10-11-12_c.py", "ana:blackboard/ana/ana//"},
    {"12-9 - Ana Silva - Oct 3, 2025 1105 AM/c.py", "Ana Silva:brightspace/12/Ana Silva//"},
    {"e/submission_7/c.py|e/submission_8/c.py|"
     "e/submission_metadata.yml=submission_7:\n  :submitters:\n  - :name: Ana\n    :sid: 5\n",
     "submission_7:gradescope/5/Ana//|submission_8:////"},
    {"o'neill/c.py|rui/c.py", "o_neill://o'neill//|rui:////"},
};

static const char *or_empty(const char *text) { return text ? text : ""; }

static void projects_have_the_facts_of_their_students(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(students); i++) {
        struct shape shape;
        owned_buf facts = BUF_INIT;
        assert_int_equal(shape_find(&shape, students[i].paths, (struct layout_spec){0}), 0);
        for (size_t p = 0; p < shape.layout.project_count; p++) {
            const struct student_facts *its = &shape.layout.projects[p].student;
            shape_add(&facts, shape.layout.projects[p].name, ":", or_empty(its->platform));
            buf_printf(&facts, "/%s/%s/%s/%s", or_empty(its->id), or_empty(its->name),
                       or_empty(its->group), its->is_late ? "late" : "");
        }
        assert_string_equal(buf_str(&facts), students[i].facts);
        shape_fini(&shape);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(platforms_names_are_read),
        cmocka_unit_test(projects_have_the_facts_of_their_students),
        cmocka_unit_test(downloads_become_a_folder_a_student),
        cmocka_unit_test(a_class_needs_fewer_such_names),
        cmocka_unit_test(what_the_platform_called_a_student_is_known),
    };
    return cmocka_run_group_tests_name("layout_download", tests, NULL, NULL);
}
