/* How rosters are read, and how their people are recognised in rosters, downloads and worksheets.
 */
#include "tests/unit/assignments_core/course.h"

#include "node/apps/assignments/pairing.h"

#include <iconv.h>

#define MOODLE "Identifier,Full name,Email address,Grade,Maximum Grade\n"
#define GERMAN "ID,Vollständiger Name,Gruppe,Bewertung,Bestwertung\n"
#define SAMS   "Name,Email\nSam Reyes,a@x.org\nSam Reyes,b@x.org\n"

/* `wanted`: the people, or a part of the refusal. */
static void expect_bytes(const char *bytes, size_t len, const char *wanted)
{
    struct err err = ERR_INIT;
    owned_enrolment roster = {0};
    owned_buf got = BUF_INIT;
    if (enrolment_read(&roster, bytes, len, &err))
        buf_puts(&got, strstr(err.text, wanted) ? wanted : err.text);
    for (size_t i = 0; !err.code && i < roster.count; i++)
        buf_printf(&got, "%s|%s|%s;", roster.rows[i].person.name, roster.rows[i].person.email,
                   roster.rows[i].person.number);
    assert_string_equal(buf_str(&got), wanted);
}

static void columns_are_found_or_the_table_is_refused(void **unused)
{
    (void)unused;
    static const char *const rows[][2] = {
        {"Nome,Email\nAna,a@x.org\n", "Ana|a@x.org|;"},
        {"Name;Vorname;Matrikelnummer\nBrandt;Ivo;7\n", "Ivo Brandt||7;"},
        {"Nr,Nombre,Apellidos\n1,Ana,Silva\n", "Ana Silva||;"},
        {"Name,First name,Last name,ID\nAna Silva,Ana,Silva,7001\n", "Ana Silva||7001;"},
        {"Name,Tutor,Contact\nAna,t@x.org,a@x.org\nRui,t@x.org,r@x.org\n",
         "Ana|a@x.org|;Rui|r@x.org|;"},
        {"Name,Tutor\nAna,t@x.org\nRui,t@x.org\nName,Tutor\nTotal,2\n", "Ana||;Rui||;"},
        {"Name,Surname\nAna Silva,Silva\n", "Ana Silva||;"},
        {"Who,What\nName,SID\nAna,7.0E+3\nRui,#DIV/0!\nEva,７\n", "Ana||;Rui||;Eva||７;"},
        {"Tutor,Name,Email\nt@x.org,,a@x.org\n", "a@x.org|a@x.org|;"},
        {"Ana,1,Student\nRui,2,Student\nEva,3,Student\n", "several columns"},
        {"Kuka,Osoite\nAna,a@x.org\n", "several columns"},
        {"Kuka, Email\nAna, a@x.org\n", "several columns"},
        {"Ana Silva, 7001\nRui Costa, 7002\n", "several columns"},
        {"Ana,a@x.org,Student\nRui,r@x.org,Student\n", "several columns"},
        {"a@x.org, r@x.org\n", "several e-mail addresses"},
        {"PK\3\4,Name\n1,2\n", "save it as CSV"}};
    for (size_t i = 0; i < countof(rows); i++)
        expect_bytes(rows[i][0], strlen(rows[i][0]), rows[i][1]);
}

static void expect_in_each_encoding(const struct buf *text, const char *wanted)
{
    static const char *const encodings[] = {"UTF-8", "UTF-16", "UTF-16BE", "WINDOWS-1252"};
    /* iconv writes no byte order mark for the third. */
    for (size_t e = 0; e < countof(encodings); e++) {
        char bytes[1000], *from = text->data, *to = bytes;
        size_t left = text->len, room = sizeof bytes;
        iconv_t converter = iconv_open(encodings[e], "UTF-8");
        assert_int_equal(iconv(converter, &from, &left, &to, &room), 0);
        iconv_close(converter);
        expect_bytes(bytes, sizeof bytes - room, e < 2 ? wanted : "save it as CSV UTF-8");
    }
    owned_mem char *marked = mem_printf("\xef\xbb\xbf%s", buf_str(text));
    expect_bytes(marked, strlen(marked), wanted);
}

static void spreadsheets_save_a_roster_in_many_ways(void **unused)
{
    (void)unused;
    static const char *const tables[] = {
        "Prénom,Nom,E-mail,Matricule\nZoé,Müller,z@x.org,7001\nRui,Sá,,7002",
        "sep=,\nPRÉNOM,NOM,E-MAIL,MATRICULE\nZoé,Müller,z@x.org,7001\nRui,Sá,,7002\n",
        ("Week 3,,,\n,,,\n\"Prénom\",\"Nom\",\"E-mail\",\"Matricule\"\n"
         "\"Zoé\",\"Müller\",\"z@x.org\",\"7001\"\n,,,\n\"Rui\",\"Sá\",\"\",\"7002\"\n\n"),
        ",Prénom ,Nom,E-mail,Matricule,,,,\n,Zoé\u00a0, Müller,z@x.org "
        ",7001,,,,\n,Rui,Sá,,7002,,,,\n"};
    static const char *const ends[] = {"\n", "\r\n", "\r"}, *const separators[] = {",", ";", "\t"};
    for (size_t i = 0; i < countof(tables) * 9; i++) {
        owned_buf text = BUF_INIT;
        for (const char *at = tables[i / 9]; *at; at++)
            if (*at == ',' || *at == '\n')
                buf_puts(&text, *at == ',' ? separators[i / 3 % 3] : ends[i % 3]);
            else
                buf_putc(&text, *at);
        expect_in_each_encoding(&text, "Zoé Müller|z@x.org|7001;Rui Sá||7002;");
    }
}

/* Adds a roster. `wanted`: "project=label;" for each student. `note`: a part of a note. */
static void expect_after(struct course *course, const char *roster, bool has_groups,
                         const char *wanted, const char *note)
{
    owned_buf notes = BUF_INIT;
    owned_buf got = BUF_INIT;
    course_enrol(course, roster, has_groups);
    for (size_t i = 0; i < course->edits.notes.count; i++)
        buf_printf(&notes, "%s\n", course->edits.notes.items[i]);
    course_store(course);
    for (size_t i = 0; i < course->assignment.student_count; i++)
        buf_printf(&got, "%s=%s;", course->assignment.students[i].project,
                   course->assignment.students[i].label);
    assert_string_equal(buf_str(&got), wanted);
    if (!strstr(buf_str(&notes), note))
        fail_msg("no \"%s\" in: %s", note, buf_str(&notes));
}

static void a_second_roster_finds_its_students(void **unused)
{
    (void)unused;
    static const char *const rows[][4] = {
        {"Eleonora <n@x.org>", MOODLE "Participant 5,Nora,N@x.org,,20\n", "Eleonora=Nora;",
         "renamed"},
        {MOODLE "Participant 5,Nora,n@x.org,,20\n", "Eleonora <n@x.org>", "Nora=Nora;",
         "1 by e-mail"},
        {MOODLE "Participant 5,Nora,n@x.org,,20\n", MOODLE "Participant 6,Nora,n@x.org,,20\n",
         "Nora=Nora;", "from 5 to 6"},
        {MOODLE "Participant 5,Nora,,,20\n", MOODLE "Participant 6,Nora,,,20\n",
         "Nora=Nora (5);Nora-2=Nora (6);", "separate link"},
        {"Ines Sa", "Sá, Inês <i@x.org>", "Ines Sa=Sá, Inês;", "1 by name"},
        {"Ines Sa", "Inês Sá", "Ines Sa=Inês Sá;", "as Ines Sa, who is renamed"},
        {"Hùng", "Hưng", "Hùng=Hùng;Hưng=Hưng;", "Hưng is new"},
        {"Eva", "Hùng <t@x.org>\nHưng <t@x.org>", "Eva=Eva;Hùng=Hùng;Hưng=Hưng;", "two people"},
        {"Wei Li\nLi Wei", "Li Wei <l@x.org>", "Li Wei=Li Wei;Wei Li=Wei Li;", "1 by name"},
        {"Sam <a@x.org>", "Sam <b@x.org>", "Sam=Sam (a@x.org);Sam-2=Sam (b@x.org);", "is new"},
        {"Sam <a@x.org>\nSam <b@x.org>", "Sam", "Sam=Sam (a@x.org);Sam-2=Sam (b@x.org);",
         "skipped"},
        {"Name,SID\nSam,07001\n", "Name,SID\nSam,7002\nSam,7001.0\n",
         "Sam=Sam (07001);Sam-2=Sam (7002);", "\"SID\" (student number)"},
        {"Ana <t@x.org>\nRui <t@x.org>", "Eva <t@x.org>", "Ana=Ana;Eva=Eva;Rui=Rui;", "is new"},
        {"Ana", "Name,SID\nAna,7.0E+3\n", "Ana=Ana;", "unreadable address or number: \"Ana\""},
        /* The first roster is how release 3fc932f7 read the second. */
        {"Brandt", "Name;Vorname\nBrandt;Ivo\nBrandt;Uta\n",
         "Brandt=Ivo Brandt;Uta Brandt=Uta Brandt;", "renamed"},
        {"Ana <t@x.org>", "Name,Tutor,Email\nAna,t@x.org,a@x.org\nRui,t@x.org,r@x.org\n",
         "Ana=Ana;Rui=Rui;", "to a@x.org"},
        {"Sam", "Name,SID\nSam,1\nSam,2\n", "Sam=Sam (1);Sam-2=Sam (2);", "the first keeps"}};
    for (size_t i = 0; i < countof(rows); i++) {
        owned_course course;
        course_init(&course, "{}", rows[i][0], false);
        expect_after(&course, rows[i][1], false, rows[i][2], rows[i][3]);
        expect_after(&course, rows[i][1], false, rows[i][2], "The roster has");
    }
}

static void only_real_groups_share_a_link(void **unused)
{
    (void)unused;
    static const char all[] = "Eva=Eva;Ivo=Ivo;Rot=Rot;";
    owned_course course;
    course_init(&course, "{}", "Eva", true);
    expect_after(&course,
                 GERMAN "Teilnehmer/in1,Ana,Rot,,20\nTeilnehmer/in2,Rui,Rot,,20\n"
                        "Teilnehmer/in3,Ivo,Standard-Gruppe,,20\n"
                        "Teilnehmer/in4,Eva,Kein Mitglied einer Gruppe.,,20\n",
                 true, all, "share a link: Rot (2 students).");
    expect_after(&course, "Rui <r@x.org>", true, all, "1 by name");
    assert_string_equal(course.assignment.students[2].members[1].email, "r@x.org");
    expect_after(&course, "Name,Group\nAna,Rot\nRui,Rot\nEva,Rot\n", true, all,
                 "Eva now has two links");
}

/* `wanted`: for each row of the worksheet, whether it gets the mark of the first student. */
static void expect_rows(const char *list, const char *table, const char *wanted)
{
    struct err err = ERR_INIT;
    struct columns columns;
    struct roster roster;
    owned_course course;
    owned_sheet sheet = {0};
    owned_buf got = BUF_INIT;
    course_init(&course, "{}", list, true);
    owned_mem struct roster_class *people = pairing_class(&course.assignment);
    struct doc_project first = assignee_project(&course.assignment.students[0]);
    struct summary_project project = {.name = first.name, .student = first.student};
    assert_int_equal(sheet_read(&sheet, table, strlen(table), &err), 0);
    assert_int_equal(columns_find_students(&columns, &sheet, &err), 0);
    roster_init(&roster, &sheet, &columns,
                &(struct summary){.projects = &project, .project_count = 1}, NULL, people);
    for (size_t r = 1; r < sheet.row_count; r++)
        buf_putc(&got, roster.project_of[r] == 0 ? 'x' : '-');
    roster_fini(&roster);
    assert_string_equal(buf_str(&got), wanted);
}

static void a_worksheet_never_gets_a_namesakes_mark(void **unused)
{
    (void)unused;
    expect_rows(SAMS,
                MOODLE "Participant 1,Sam Reyes,b@x.org,,20\nParticipant 2,Samuel,a@x.org,,20\n",
                "-x");
    expect_rows(SAMS, "Name,Mark\nSam Reyes,\n", "-");
    expect_rows("Sam <a@x.org>", "Name,Email\nSam,b@x.org\n", "-");
    expect_rows("Name,SID\nSam,1\nSam,2\n", "Name,Student number\nSam,2\nSam,1\n", "-x");
    expect_rows("Name,Group\nAna,Red\nRui,Red\n", "Name,Mark\nAna,\nEva,\nRui,\n", "x-x");
    expect_rows("Name,Group\nAna,Red\nRui,Red\n", "Squad,Mark\nBlue,\nRed,\n", "-x");
}

static void a_download_is_never_given_to_a_namesake(void **unused)
{
    (void)unused;
    size_t count;
    owned_course sams, teams;
    course_init(&sams, "{}", SAMS, false);
    course_init(&teams, "{}", GERMAN "Teilnehmer/in1,Ana,Rot,,20\nTeilnehmer/in2,Rui,,,20\n", true);
    const struct doc_project projects[] = {{.name = "Sam Reyes"},
                                           {.name = "b@x.org"},
                                           {.name = "Blau", .student = {"moodle", "2", "Blau"}}};
    owned_mem struct pairing *name = pairing_find(&sams.assignment, projects, 1, &count);
    owned_mem struct pairing *email = pairing_find(&sams.assignment, projects + 1, 1, &count);
    owned_mem struct pairing *team = pairing_find(&teams.assignment, projects + 2, 1, &count);
    assert_true(!name->student && name->is_ambiguous);
    assert_ptr_equal(email->student, &sams.assignment.students[1]);
    assert_true(!team->student && team->has_other_name);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(columns_are_found_or_the_table_is_refused),
        cmocka_unit_test(spreadsheets_save_a_roster_in_many_ways),
        cmocka_unit_test(a_second_roster_finds_its_students),
        cmocka_unit_test(only_real_groups_share_a_link),
        cmocka_unit_test(a_worksheet_never_gets_a_namesakes_mark),
        cmocka_unit_test(a_download_is_never_given_to_a_namesake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
