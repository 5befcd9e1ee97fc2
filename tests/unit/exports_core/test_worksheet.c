/* Whose row is whose, and which column takes the marks. */
#include "node/apps/exports/worksheet.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define HEAD                                                                                       \
    "Identifier,Full name,Group,Grade,Maximum grade,Last modified (grade),Feedback comments\n"
#define ROW(number, name, group, mark)                                                             \
    "Participant " number "," name "," group "," mark ",10.00,-,\n"

/* A project with half of the best mark. */
static struct summary_project project(const char *name, const char *source)
{
    return (struct summary_project){.name = name,
                                    .source = source,
                                    .phase = SUMMARY_FINISHED,
                                    .outcome = OUTCOME_FAILED,
                                    .has_nota = true,
                                    .marks = {.nota_e5 = 1000000, .scale = 20}};
}

/* The options of the next fill(), and its results. */
static struct {
    const char *column, *groups;
    bool keeps_marks;
} asked;
static struct worksheet_report report;
static struct buf filled;
static struct err err;

static int tear_down(void **unused)
{
    (void)unused;
    memset(&asked, 0, sizeof asked);
    worksheet_report_fini(&report);
    buf_fini(&filled);
    return 0;
}

static int fill(const char *table, struct summary_project *projects, size_t count)
{
    owned_sheet sheet = {0};
    owned_groups groups = {0};
    struct columns columns;
    const struct summary summary = {.projects = projects, .project_count = count, .scale = 20};
    worksheet_report_fini(&report);
    buf_clear(&filled);
    if (sheet_read(&sheet, table, strlen(table), &err) ||
        columns_find(&columns, &sheet, asked.column, &err) ||
        (asked.groups && groups_read(&groups, asked.groups, strlen(asked.groups), &err)))
        return err.code;
    worksheet_fill(&sheet, &columns,
                   &(struct worksheet_spec){.gradebook = {.summary = &summary, .exported_at = "-"},
                                            .groups = asked.groups ? &groups : NULL,
                                            .keeps_marks = asked.keeps_marks},
                   &report);
    sheet_write(&sheet, &filled);
    return 0;
}

static size_t count_notes(enum worksheet_kind kind)
{
    size_t count = 0;
    for (size_t i = 0; i < report.note_count; i++)
        count += report.notes[i].kind == kind;
    return count;
}

/* Some note of this kind, written as "text|cell|mark", contains `part`. */
static bool has_note(enum worksheet_kind kind, const char *part)
{
    for (size_t i = 0; i < report.note_count; i++) {
        const struct worksheet_note *note = &report.notes[i];
        owned_mem char *text = mem_printf("%s|%s|%s", note->text, note->cell, note->mark);
        if (note->kind == kind && strstr(text, part))
            return true;
    }
    return false;
}

static void fills(const char *table, struct summary_project *projects, size_t count,
                  const char *wanted, size_t without_row)
{
    assert_int_equal(fill(table, projects, count), 0);
    assert_string_equal(buf_str(&filled), wanted);
    assert_int_equal(count_notes(WORKSHEET_NO_ROW), without_row);
}

/* As fills(), with "{before>after}" for a cell that changes. */
static void changes(const char *pattern, struct summary_project *projects, size_t count,
                    size_t without_row)
{
    owned_buf before = BUF_INIT;
    owned_buf after = BUF_INIT;
    for (char side = 0; *pattern; pattern++) {
        if (*pattern == '{' || *pattern == '}' || (side && *pattern == '>')) {
            side = *pattern == '}' ? (char)0 : *pattern;
            continue;
        }
        buf_append(&before, pattern, side != '>');
        buf_append(&after, pattern, side != '{');
    }
    fills(buf_str(&before), projects, count, buf_str(&after), without_row);
}

static void refuses(const char *table, const char *reason, const char *part)
{
    assert_int_equal(fill(table, NULL, 0), ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, reason);
    assert_non_null(strstr(err.text, part));
}

static void a_teams_mark_goes_to_all_its_members(void **unused)
{
    (void)unused;
    struct summary_project teams[] = {project("Group A", "Group A_assignsubmission_file"),
                                      project("Group C", "Group C_assignsubmission_file")};
    fills(HEAD ROW("1", "Ana", "Group A", "") ROW("2", "Rui", "Group B", "")
              ROW("3", "Eva", "Group A", ""),
          teams, 2,
          HEAD ROW("1", "Ana", "Group A", "5.00") ROW("2", "Rui", "Group B", "")
              ROW("3", "Eva", "Group A", "5.00"),
          1);
}

/* The number counts before the name, and whoever has the name of another one is not guessed. */
static void namesakes_are_told_apart_by_number_alone(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana_2", "Ana_2_assignsubmission_file"),
                                       project("Rui", "class.zip")};
    fills(HEAD ROW("1", "Ana", "", "") ROW("2", "Ana", "", "") ROW("3", "Rui", "", "")
              ROW("4", "Rui", "", ""),
          pupils, 2,
          HEAD ROW("1", "Ana", "", "") ROW("2", "Ana", "", "5.00") ROW("3", "Rui", "", "")
              ROW("4", "Rui", "", ""),
          1);
}

static void who_has_no_mark_keeps_the_old_one(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "class.zip"), project("Rui", "class.zip"),
                                       project("Eva", "class.zip")};
    pupils[0].has_nota = false;
    pupils[1].outcome = OUTCOME_CANCELLED;
    pupils[2].marks.nota_e5 = 0;
    fills(HEAD ROW("1", "Ana", "", "7.00") ROW("2", "Rui", "", "") ROW("3", "Eva", "", "7.00"),
          pupils, 3,
          HEAD ROW("1", "Ana", "", "7.00") ROW("2", "Rui", "", "") ROW("3", "Eva", "", "0.00"), 0);
}

/* A row that somebody added is no student's, whatever it says. */
static void sums_are_nobodys(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "class.zip"), project("Mean", "class.zip")};
    fills(HEAD ROW("1", "Ana", "", "") ROW("2", "Rui", "", "") "Mean,,,,,,\n", pupils, 2,
          HEAD ROW("1", "Ana", "", "5.00") ROW("2", "Rui", "", "") "Mean,,,,,,\n", 1);
}

static void a_group_id_is_not_a_participants(void **unused)
{
    (void)unused;
    struct summary_project teams[] = {project("Team A", "Team A_3_assignsubmission_file"),
                                      project("Rs B", "Rs B_1_assignsubmission_file"),
                                      project("Gone", "Gone_4_assignsubmission_file")};
    teams[1].marks.nota_e5 = 0;
#define MEMBERS                                                                                    \
    ROW("1", "Ana", "Team A", "{>5.00}")                                                           \
    ROW("2", "Rui", "Team A", "{>5.00}")                                                           \
    ROW("3", "Eva", "R's_B", "{>0.00}") ROW("4", "Max", "Team C", "")
    changes(HEAD MEMBERS, teams, 3, 1);
    assert_int_equal(count_notes(WORKSHEET_WARNING), 0);
    changes("Tunniste,Nimi,Ryhmä,Arvosana,Maksimi,Muokattu,Palaute\n" MEMBERS, teams, 3, 1);
}

/* Older releases of Moodle give each member a folder with the participant's id. */
static void a_members_folder_has_the_participants_id(void **unused)
{
    (void)unused;
    struct summary_project folders[] = {project("A-Rui", "Team A-Rui_2_assignsubmission_file_")};
    changes(HEAD ROW("1", "Ana", "Team A", "") ROW("2", "Rui", "Team A", "{>5.00}"), folders, 1, 0);
}

static void groups_with_the_same_letters_are_not_guessed(void **unused)
{
    (void)unused;
    struct summary_project teams[] = {project("G 111", "G 111_7_assignsubmission_file"),
                                      project("G 1-2", "G 1-2_8_assignsubmission_file")};
    changes(HEAD ROW("1", "Ana", "G 1:11", "") ROW("2", "Rui", "G 11:1", "")
                ROW("3", "Eva", "G 1-2", "{>5.00}") ROW("4", "Max", "G 12", ""),
            teams, 2, 1);
}

#define PLAIN "Identifier,Full name,Grade,Maximum grade,Grade can be changed\n"

static void different_ids_never_match(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "Ana_9_assignsubmission_file")};
    changes(PLAIN "Participant 1,Ana,,10.00,Yes\n", pupils, 1, 1);
    assert_true(has_note(WORKSHEET_WARNING, "no id"));
    changes(PLAIN "Participant 1,Ana,,10.00,Yes\nParticipant 9,Eva,{>5.00},10.00,Yes\n", pupils, 1,
            0);
    assert_true(has_note(WORKSHEET_WARNING, "Ana (Eva)"));
    asked.column = "Mark"; /* a school's own numbers are not Moodle's */
    changes("Number,Name,Mark\nup1,Ana,{>10.00}\nup9,Eva,\n", pupils, 1, 0);
}

static void a_row_with_anothers_name_stays_empty(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "Ana_1_assignsubmission_file"),
                                       project("Rui", "Rui_2_assignsubmission_file"),
                                       project("Rui_3", "Rui_3_assignsubmission_file")};
    changes(PLAIN "Participant 1,Rui,,10,Yes\nParticipant 2,Ana,,10,Yes\n"
                  "Participant 3,Rui,{>5.00},10,Yes\n",
            pupils, 3, 2);
    assert_true(has_note(WORKSHEET_WARNING, "assignment? Ana (Rui); Rui (Ana)"));
}

static void existing_marks_are_listed_or_kept(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "c.zip"), project("Rui", "c.zip"),
                                       project("Eva", "c.zip"), project("Max", "c.zip"),
                                       project("Zoe", "c.zip")};
#define OTHERS                                                                                     \
    "Participant 2,Rui,9.00,10.00,Não\nParticipant 3,Eva,ex,10.00,Sim\n"                           \
    "Participant 4,Max,5,10.00,Sim\nParticipant 5,Zoe,{>5.00},10.00,Sim\n"
    changes(PLAIN "Participant 1,Ana,{0.00>5.00},10.00,Sim\n" OTHERS, pupils, 5, 0);
    assert_int_equal(count_notes(WORKSHEET_CHANGED), 1);
    assert_true(has_note(WORKSHEET_CHANGED, "Ana|0.00|5.00"));
    assert_true(has_note(WORKSHEET_LOCKED, "Rui|9.00|5.00"));
    assert_true(has_note(WORKSHEET_EXCUSED, "Eva|ex|5.00"));
    assert_int_equal(report.filled, 3);
    asked.keeps_marks = true;
    changes(PLAIN "Participant 1,Ana,0.00,10.00,Sim\n" OTHERS, pupils, 5, 0);
    assert_true(has_note(WORKSHEET_KEPT, "Ana|0.00|5.00"));
    assert_int_equal(report.filled, 1);
}

static void a_worksheet_may_have_been_edited(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "Ana_1_assignsubmission_file"),
                                       project("Rui", "Rui_2_assignsubmission_file"),
                                       project("eva", "eva_30_5550_calc.py")};
    changes("Grade can be changed,Grade,Full name,Identifier,Bonus,Maximum grade\n"
            "Yes,{>5.00},Ana,Participant 1,,10\nNo,,Rui,Participant 2,,10\n",
            pupils, 2, 0);
    changes("Student,ID,Section,Lab (7)\nEva,3.0,A,\nEva,30.0,A,{>10.00}\n", pupils + 2, 1, 0);
}

static void the_only_column_of_grades_needs_no_option(void **unused)
{
    (void)unused;
    struct summary_project ana = project("Ana", "");
    changes("Name,Email,Grade\nAna,a@x.org,{>10.00}\n", &ana, 1, 0);
    changes("Name,Grade,Maximum Grade\nAna,{>50.00},100\n", &ana, 1, 0);
    assert_int_equal(fill("Name,Grade,Score\nAna,,\n", &ana, 1), ERR_UNPROCESSABLE);
    changes("Name,Grade\nAna,{>10.00}\nRui,absent\n", &ana, 1, 0);
}

static void other_columns_do_not_displace_the_one_for_grades(void **unused)
{
    (void)unused;
    struct summary_project ana = project("Ana", "");
    changes("Login,Name,Register No,Class,Grade\nS1001,Ana,7,4,{>10.00}\n", &ana, 1, 0);
    changes("Login,Name,Grade,Class\nstudent1,Ana,{>10.00},4\n", &ana, 1, 0);
    changes("Login,Name,Grade,Out of\nS1001,Ana,{>2.00},4\n", &ana, 1, 0);
    changes("Login,Name,Nota,Cotação\nS1001,Ana,{>2.00},4\n", &ana, 1, 0);
    changes("Login,Name,Grade,Max,Year\nS1001,Ana,{>2.00},4,2\n", &ana, 1, 0);
    refuses("Login,Name,Register No,Class,Lab\nS1001,Ana,7,4E1,\n", "worksheet-column",
            "no column");
}

static void a_column_for_grades_does_not_displace_an_empty_one(void **unused)
{
    (void)unused;
    struct summary_project ana = project("Ana", "");
    changes("Login,Name,Points,Out of,Grade\nS1001,Ana,{>25.00},50,\n", &ana, 1, 0);
    changes("Login,Name,Score,Points,Out of\nS1001,Ana,71,{>5.00},10\n", &ana, 1, 0);
    changes("Login,Nome,Pontos,Máximo,Nota\nS1001,Ana,{>25.00},50,\n", &ana, 1, 0);
    changes("Student,ID,Section,Lab 3 (20),Grade\nAna,5,A,{>10.00},B\n", &ana, 1, 0);
    changes("Student,ID,Section,Lab (5512),Grade\nAna,5,A,{3>10.00},B\n", &ana, 1, 0);
}

static void the_user_chooses_between_marks_and_a_column_for_grades(void **unused)
{
    (void)unused;
    struct summary_project ana = project("Ana", "");
    refuses("Login,Name,Register No,Room,Grade\nS1001,Ana,7,4,\n", "worksheet-column",
            "\"Register No\" or \"Grade\"");
    refuses("Student,ID,Section,Quiz (30),Grade\nAna,5,A,25,\n", "worksheet-column",
            "\"Quiz (30)\" or \"Grade\"");
    asked.column = "Grade";
    changes("Login,Name,Register No,Room,Grade\nS1001,Ana,7,4,{>10.00}\n", &ana, 1, 0);
    changes("Student,ID,Section,平时（30）,Grade\nAna,5,A,25,{>10.00}\n", &ana, 1, 0);
    asked.column = "Points";
    changes("Login,Name,Points,Out of,Grade\nS1001,Ana,{7>25.00},50,\n", &ana, 1, 0);
}

static bool is_from_canvas(const char *table)
{
    owned_sheet sheet = {0};
    struct columns columns;
    assert_int_equal(sheet_read(&sheet, table, strlen(table), &err), 0);
    assert_int_equal(columns_find_students(&columns, &sheet, &err), 0);
    return columns.section != SHEET_NONE;
}

static void a_maximum_in_brackets_is_no_sign_of_canvas(void **unused)
{
    (void)unused;
    assert_false(is_from_canvas("Student,ID,Section,Quiz (100),Lab 3\nAna,5,A,25,\n"));
    assert_true(is_from_canvas("Student,ID,Section,Quiz (5512),Lab 3\nAna,5,A,25,\n"));
    assert_true(is_from_canvas("Student,ID,Section,Quiz (7)\nPoints Possible,,,10\nAna,5,A,\n"));
}

static void an_odd_maximum_is_named_and_ignored(void **unused)
{
    (void)unused;
    static const char *const heads[] = {"Identifier,Full name,Grade,Maximum Grade",
                                        "ID,Name,Wertung,Bestwertung"};
    static const char *const cells[] = {"", "100", "#REF!"};
    struct summary_project ana = project("Ana", "");
    for (size_t i = 0; i < countof(heads) * countof(cells); i++) {
        owned_mem char *table = mem_printf(
            "%s\nParticipant 1,Ana,{>5.00},%s\nParticipant 2,Rui,,10\nParticipant 3,Eva,,10\n",
            heads[i % 2], cells[i / 2]);
        changes(table, &ana, 1, 0);
        assert_true(has_note(WORKSHEET_WARNING, "the maximum in the row of Ana"));
    }
    assert_int_equal(fill(HEAD ROW("1", "Ana", "", "") "Participant 2,Rui,,,100,-,\n", &ana, 1),
                     ERR_UNPROCESSABLE);
}

static void extra_credit_is_capped(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("Ana", "c.zip")};
    pupils[0].marks.nota_e5 = 2200000;
    changes(PLAIN "Participant 1,Ana,{>10.00},10.00,Yes\n", pupils, 1, 0);
    assert_true(has_note(WORKSHEET_CAPPED, "Ana|10.00|11.00"));
}

static void a_moodle_scale_is_refused(void **unused)
{
    (void)unused;
    static const char table[] = "ID,Name,Bewertung,Skala\nTeilnehmer/in1,Ana,,\"Fail\nPass\"\n";
    refuses(table, "worksheet-scale", "\"Fail, Pass\"");
    asked.column = "Bewertung";
    refuses(table, "worksheet-scale", "\"Fail, Pass\"");
}

static void comments_follow_an_empty_column_of_dates(void **unused)
{
    (void)unused;
    static const char table[] = "ID,Nome,Nota,Máx,Alterada (envio),Alterada (nota),Comentários\n"
                                "Participante 1,Ana,,20,2 nov 2026 10:11,,\n";
    owned_sheet sheet = {0};
    struct columns columns;
    assert_int_equal(sheet_read(&sheet, table, strlen(table), &err), 0);
    assert_int_equal(columns_find(&columns, &sheet, NULL, &err), 0);
    assert_int_equal(columns.comments, 6);
}

#define CANVAS(first, second)                                                                      \
    "Student,ID,Section," first "," second "\nPoints Possible,,,10.00,50.00\n"

static void a_canvas_column_is_never_guessed(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("silvaana", "silvaana_1_5550_calc.py")};
    refuses(CANVAS("Week 1 (7)", "Week 10 (8)") "Ana Silva,1,A,0.00,\n", "worksheet-column",
            ": Week 1 (7), Week 10 (8)");
    asked.column = " week 1";
    changes(CANVAS("Week 1 (7)", "Week 1 extra (8)") "Ana Silva,1,A,{>5.00},\n", pupils, 1, 0);
    refuses(CANVAS("Quiz (7)", "Week 10 (8)") "Ana Silva,1,A,,\n", "worksheet-column", "no column");
    refuses(CANVAS("Week 1 (7)", "Week 1 (8)") "Ana Silva,1,A,,\n", "worksheet-column", "several");
    asked.column = "lab";
    changes(CANVAS("Lab", "lab") "Ana Silva,1,A,,{>25.00}\n", pupils, 1, 0);
}

static void a_spreadsheet_may_have_changed_numbers_and_brackets(void **unused)
{
    (void)unused;
    struct summary_project ana[] = {project("Ana", "Ana_1_assignsubmission_file")};
    struct summary_project pupils[] = {project("silvaana", "silvaana_1_5550_calc.py")};
    changes("Identifier,Full name,Grade,Maximum grade\nParticipant 1,Ana,{>15.00},3.000E+01\n", ana,
            1, 0);
    assert_int_equal(count_notes(WORKSHEET_WARNING), 0);
    changes("ID;Nome;Nota;Máx\nParticipante 1;Ana;{1,00E+00>15,00};3,00E+01\n", ana, 1, 0);
    refuses("Identifier,Full name,Grade,Maximum grade\nParticipant 1,Ana,,###\n",
            "worksheet-column", "\"Maximum grade\" has no");
    changes("Student,ID,Section,Week 1（7）\nPoints Possible,,,1.0E+01\nAna Silva,1,A,{>5.00}\n",
            pupils, 1, 0);
    refuses(CANVAS("Week 1（7）", "Week 2 (8)") "Ana Silva,1,A,,\n", "worksheet-column", "several");
}

static void canvas_groups_come_from_their_export(void **unused)
{
    (void)unused;
    struct summary_project teams[] = {project("teama", "teama_1_5550_calc.py"),
                                      project("eva", "eva_3_5551_calc.py"),
                                      project("max", "max_4_5552_calc.py")};
#define CLASS(rui)                                                                                 \
    CANVAS("Week 1 (7)", "Score")                                                                  \
    "Ana,1,A,{>5.00},\nRui,2,A," rui ",\nEva,3,A,{>5.00},\n"                                       \
    "Max,4,A,{>5.00},\nZoe,5,A,,\nIvo,6,A,,\n"
    changes(CLASS(""), teams, 3, 0);
    assert_true(has_note(WORKSHEET_WARNING, "--groups"));
    /* Zoe's group has two projects, and Ivo has no group. */
    asked.groups = "name,canvas_user_id,group_name\n,1,Team A\n,2,Team A\n,3,B\n,4,B\n,5,B\n,6,\n";
    changes(CLASS("{>5.00}"), teams, 3, 0);
    assert_int_equal(count_notes(WORKSHEET_WARNING), 0);
    asked.groups = "canvas_user_id,group_name\n1,A\n1,B\n";
    refuses(CLASS(""), "worksheet-groups", "rows 2 and 3");
    asked.groups = "name,group_name\nAna,A\n";
    refuses(CLASS(""), "worksheet-groups", "canvas_user_id");
}

static void blackboard_and_brightspace_state_the_maximum_in_the_title(void **unused)
{
    (void)unused;
    struct summary_project pupils[] = {project("ana.silva", "c.zip"),
                                       project("Rui da Costa", "c.zip")};
    changes("Last Name,First Name,Username,Total [Total Pts: up to 90 Score] |1,"
            "Lab [Total Pts: 15 Score] |2\n"
            "Silva,Ana,ana.silva2,,\nSilva,Ana,ana.silva,,{Needs Grading>7.50}\n",
            pupils, 1, 0);
    assert_int_equal(count_notes(WORKSHEET_CHANGED) + count_notes(WORKSHEET_WARNING), 0);
    changes(
        "OrgDefinedId,Last Name,First Name,Lab Points Grade <Numeric MaxPoints:5 Weight:9>,End\n"
        "#501,da Costa,Rui,{>2.50},#\n#502,Dias,Eva,,#\n",
        pupils + 1, 1, 0);
    assert_true(has_note(WORKSHEET_NO_PROJECT, "Eva Dias"));
}

static void each_gradescope_submitter_gets_the_mark(void **unused)
{
    (void)unused;
    static const char names[] = "Ana Silva, Rui Costa, Ivo Reis";
    struct summary_project teams[] = {project("submission_1", "c.zip")};
    teams[0].student =
        (struct student_facts){.platform = "gradescope", .name = names, .group = names};
    changes(PLAIN
            "Participant 1,Ana Silva,{>5.00},10,Yes\nParticipant 2,Rui Costa,{>5.00},10,Yes\n",
            teams, 1, 1);
    assert_true(has_note(WORKSHEET_NO_ROW, "Ivo Reis"));
}

#define CASE(test) cmocka_unit_test_teardown(test, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_teams_mark_goes_to_all_its_members),
        CASE(namesakes_are_told_apart_by_number_alone),
        CASE(who_has_no_mark_keeps_the_old_one),
        CASE(sums_are_nobodys),
        CASE(a_group_id_is_not_a_participants),
        CASE(a_members_folder_has_the_participants_id),
        CASE(groups_with_the_same_letters_are_not_guessed),
        CASE(different_ids_never_match),
        CASE(a_row_with_anothers_name_stays_empty),
        CASE(existing_marks_are_listed_or_kept),
        CASE(a_worksheet_may_have_been_edited),
        CASE(the_only_column_of_grades_needs_no_option),
        CASE(other_columns_do_not_displace_the_one_for_grades),
        CASE(a_column_for_grades_does_not_displace_an_empty_one),
        CASE(the_user_chooses_between_marks_and_a_column_for_grades),
        CASE(a_maximum_in_brackets_is_no_sign_of_canvas),
        CASE(an_odd_maximum_is_named_and_ignored),
        CASE(extra_credit_is_capped),
        CASE(a_moodle_scale_is_refused),
        CASE(comments_follow_an_empty_column_of_dates),
        CASE(a_canvas_column_is_never_guessed),
        CASE(a_spreadsheet_may_have_changed_numbers_and_brackets),
        CASE(canvas_groups_come_from_their_export),
        CASE(blackboard_and_brightspace_state_the_maximum_in_the_title),
        CASE(each_gradescope_submitter_gets_the_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
