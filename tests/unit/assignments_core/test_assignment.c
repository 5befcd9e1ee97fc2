#include "tests/unit/assignments_core/course.h"

#include "node/apps/assignments/pairing.h"
#include "node/apps/assignments/student_link.h"

#define MOODLE                                                                                     \
    "Identifier,Full name,Email address,Group,Grade,Maximum Grade\n"                               \
    "Participant 11,Ana Silva,ana@example.org,Red,,20.00\n"                                        \
    "Participant 12,Rui Costa,rui@example.org,Default group,,20.00\n"                              \
    "Participant 13,Eva Lima,eva@example.org,Red,,20.00\n"

static void a_deadline_needs_its_offset(void **unused)
{
    (void)unused;
    static const char *const same[] = {"2027-03-01T11:00:00Z", "2027-03-01 12:00+01:00",
                                       "2027-03-01t05:30:00.000-0530", "2027-03-02T00:00+13:00",
                                       "2027-03-01T11:00:00.0009z"};
    static const char *const bad[] = {"2027-03-01T12:00",       "2027-03-01",
                                      "2027-02-29T12:00Z",      "2027-03-01T24:00Z",
                                      "2027-03-01T12:00:60Z",   "2027-03-01T12:00+1",
                                      "2027-03-01T12:00Zulu",   "",
                                      "2027-3-1T12:00Z",        "27-03-01T12:00Z",
                                      "2027-03-01T9:00:0Z",     "2027-03-01T12:00.5Z",
                                      "2027-03-01T12:00+01",    "2027-03-01T12:00 +01:00",
                                      "2027-03-01T12:00+24:00", "1999-03-01T12:00Z"};
    struct deadline deadline;
    struct err err = ERR_INIT;
    for (size_t i = 0; i < countof(same); i++) {
        owned_json *value = json_string(same[i]);
        assert_int_equal(deadline_read(&deadline, value, &err), 0);
        assert_int_equal(deadline.ms, UINT64_C(1803898800000));
    }
    for (size_t i = 0; i < countof(bad); i++) {
        owned_json *value = json_string(bad[i]);
        assert_int_equal(deadline_read(&deadline, value, &err), ERR_UNPROCESSABLE);
    }
}

static void bad_settings_are_refused_by_name(void **unused)
{
    (void)unused;
    static const char *const rows[][2] = {
        {"name", "\" \""},   {"late", "101"},         {"late", "\"10\""}, {"attempts", "-1"},
        {"attempts", "1.5"}, {"counts", "\"first\""}, {"scale", "0"},     {"published", "1"},
        {"max_bytes", "0"},  {"dedline", "null"}};
    for (size_t i = 0; i < countof(rows); i++) {
        struct settings settings = SETTINGS_DEFAULT;
        struct err err = ERR_INIT;
        owned_json *value = json_loads(rows[i][1], JSON_DECODE_ANY, NULL);
        assert_int_equal(settings_set(&settings, rows[i][0], value, &err), ERR_UNPROCESSABLE);
        assert_non_null(strstr(err.text, rows[i][0]));
    }
}

static void concurrent_changes_both_stand(void **unused)
{
    (void)unused;
    owned_course here, there;
    course_init(&here, "{\"name\": \"a\"}", "Ana\n", false);
    course_init(&there, "{\"name\": \"a\"}", "Ana\n", false);
    course_set(&here, "{\"published\": true}");
    course_enrol(&here, "Rui <one@example.org>", false);
    course_set(&there, "{\"attempts\": 3}");
    course_enrol(&there, "Rui <two@example.org>", false);
    join(here.doc, &there.edits);
    course_store(&here);
    assert_true(here.assignment.settings.is_published && assignment_is_published(here.doc));
    assert_int_equal(here.assignment.settings.attempts, 3);
    assert_int_equal(here.assignment.student_count, 3);
    assert_string_not_equal(here.assignment.students[1].project,
                            here.assignment.students[2].project);

    edits_delete(&here.edits, here.doc);
    assert_false(course_store(&here));
    there.edits.now_ms = UINT64_C(1) << 42;
    course_enrol(&there, "Ana\n", false);
    join(here.doc, &there.edits);
    for (const struct doc_fact *at = doc_fact_after(here.doc, ""); at;
         at = doc_fact_after(here.doc, at->key))
        assert_string_equal(at->value, "");
}

static void expect_roster(const char *text, const char *wanted)
{
    struct err err = ERR_INIT;
    owned_enrolment roster = {0};
    owned_buf got = BUF_INIT;
    if (enrolment_read(&roster, text, strlen(text), &err))
        buf_puts(&got, err.reason);
    for (size_t i = 0; !err.code && i < roster.count; i++)
        buf_printf(&got, "%s|%s|%s;", roster.rows[i].person.name, roster.rows[i].person.email,
                   roster.rows[i].person.id);
    assert_string_equal(buf_str(&got), wanted);
}

static void rosters_of_every_form(void **unused)
{
    (void)unused;
    expect_roster("\xef\xbb\xbfName\r\nSilva, Ana\r\n\r\n\"Rui\"\r\n", "Silva, Ana||;Rui||;");
    expect_roster("Ana Silva <a@x.org>\nr@x.org;Rui\ne@x.org\n",
                  "Ana Silva|a@x.org|;Rui|r@x.org|;e@x.org|e@x.org|;");
    expect_roster("Ana Silva,a@x.org\nRui,r@x.org\n", "Ana Silva|a@x.org|;Rui|r@x.org|;");
    expect_roster("First name;Last name;Mail\nAna;Silva;a@x.org\n", "Ana Silva|a@x.org|;");
    expect_roster(
        "Student,ID,Section,A (1),B (2)\n  Points Possible,,,20,20\n\"Silva, Ana\",7,T,,\n",
        "Silva, Ana||7;");
    expect_roster(MOODLE, "Ana Silva|ana@example.org|11;Rui Costa|rui@example.org|12;"
                          "Eva Lima|eva@example.org|13;");
    expect_roster("```\nName,Email\nAna,a@x.org\n```\n", "Ana|a@x.org|;");
    expect_roster("Email\na@x.org\n---\n", "a@x.org|a@x.org|;");
    expect_roster("Email,Group\na@x.org,Red\n", "bad-roster");
    expect_roster("Pessoa;Turma\nAna;1\n", "bad-roster");
    expect_roster("Pessoa,Turma,Ano\nAna,1,2\n", "bad-roster");
    expect_roster("PK\x03\x04", "bad-roster");
    expect_roster("\n \n", "bad-roster");
}

static void a_group_has_one_link(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{}", MOODLE, true);
    assert_int_equal(course.assignment.student_count, 2);
    assert_string_equal(course.assignment.students[0].name, "Red");
    assert_string_equal(course.assignment.students[0].members[1].name, "Eva Lima");
    assert_false(course.assignment.students[1].is_group);
    uint64_t id = course.assignment.students[1].id;
    course_enrol(&course, MOODLE "Participant 14,Rui Costa,two@example.org,,,20.00\n", true);
    assert_string_equal(course.edits.notes.items[4], "Rui Costa is new in the roster.");
    course_store(&course);
    assert_int_equal(course.assignment.student_count, 3);
    assert_int_equal(course.assignment.students[1].id, id);
}

static void expect_pairs(const struct course *course, const struct doc_project *projects,
                         size_t project_count, const char *wanted)
{
    size_t count;
    owned_buf got = BUF_INIT;
    owned_mem struct pairing *pairs =
        pairing_find(&course->assignment, projects, project_count, &count);
    for (size_t i = 0; i < count; i++)
        buf_printf(&got, "%s=%zu;", pairs[i].student ? pairs[i].student->name : "",
                   pairs[i].project);
    assert_string_equal(buf_str(&got), wanted);
}

static void a_download_finds_its_students(void **unused)
{
    (void)unused;
    const struct doc_project canvas[] = {{.name = "silvaana", .student = {"canvas", "7"}},
                                         {.name = "nobody", .student = {"canvas", "8"}}};
    const struct doc_project moodle[] = {{.name = "R", .student = {"moodle", "12", "R. Costa"}},
                                         {.name = "Red", .student = {"moodle", "99", "Red"}}};
    owned_course names, people, groups;
    course_init(&names, "{}", "Ana Silva\nRui Costa\n", false);
    course_init(&people, "{}", MOODLE, false);
    course_init(&groups, "{}", MOODLE, true);
    expect_pairs(&names, canvas, 2, "Ana Silva=0;=1;");
    course_enrol(&names, "Student,ID,Section,A (1),B (2)\nOther,8,T,,\n", false);
    course_store(&names);
    expect_pairs(&names, canvas, 2, "Ana Silva=0;Other=1;");
    expect_pairs(&people, moodle, 1, "Rui Costa=0;");
    expect_pairs(&groups, moodle + 1, 1, "Red=0;");
}

static void only_a_whole_link_of_this_cluster_is_read(void **unused)
{
    (void)unused;
    const struct student_link link = {ID_EVAL_MAX, 5, UINT64_C(1803898800000)};
    struct keys keys = {.count = 1, .key[0].bytes = {1}};
    struct student_link back;
    char text[STUDENT_LINK_TEXT];
    assert_true(student_link_read(&back, &keys, student_link_write(&link, &keys, text)));
    assert_memory_equal(&back, &link, sizeof link);
    for (size_t i = 0; text[i]; i++) {
        char was = text[i];
        text[i] = was == '0' ? '1' : '0';
        assert_false(student_link_read(&back, &keys, text));
        text[i] = was;
    }
    keys.key[0].bytes[0] = 2;
    assert_false(student_link_read(&back, &keys, text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deadline_needs_its_offset),
        cmocka_unit_test(bad_settings_are_refused_by_name),
        cmocka_unit_test(concurrent_changes_both_stand),
        cmocka_unit_test(rosters_of_every_form),
        cmocka_unit_test(a_group_has_one_link),
        cmocka_unit_test(a_download_finds_its_students),
        cmocka_unit_test(only_a_whole_link_of_this_cluster_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
