#include "tests/unit/assignments_core/course.h"

#include "node/assignments/ledger.h"
#include "node/assignments/troubles.h"
#include "proto/base/rand.h"

#define DEADLINE    "\"deadline\": \"2027-03-01T12:00+01:00\""
#define DEADLINE_MS UINT64_C(1803898800000)
#define DAY_MS      UINT64_C(86400000)
#define POINT       100000

/* A run of the first student. */
static struct marking run(const struct course *course, uint64_t at_ms, enum marking_state state,
                          uint32_t points)
{
    static uint64_t last_id;
    last_id++;
    return (struct marking){
        .id = last_id,
        .created_ms = at_ms + last_id,
        .of = {.assignment = COURSE,
               .student = course->assignment.students[0].id,
               .at_ms = at_ms,
               .tests = course->assignment.tests.id},
        .state = state,
        .nota_e5 = points * POINT,
        .scale = 20,
        .tree.bytes = {state != MARKING_NO_FILES && state != MARKING_NOT_CLONED}};
}

#define LEDGER(name, course, ...)                                                                  \
    const struct marking name##_runs[] = {__VA_ARGS__};                                            \
    owned_ledger name;                                                                             \
    ledger_init(&name, &(course).assignment, name##_runs, countof(name##_runs))

static void only_the_first_attempts_are_permitted_in_any_order(void **unused)
{
    (void)unused;
    owned_course course;
    struct rand rand;
    course_init(&course, "{\"attempts\": 2}", "Ana\nRui\n", false);
    struct marking runs[] = {
        run(&course, 10, MARKING_WITHDRAWN, 0), run(&course, 20, MARKING_NO_FILES, 0),
        run(&course, 30, MARKING_MARKED, 15),   run(&course, 40, MARKING_MARKED, 10),
        run(&course, 40, MARKING_MARKED, 11),   run(&course, 50, MARKING_MARKED, 20)};
    rand_init(&rand, 1);
    for (int i = 0; i < 50; i++) {
        size_t a = rand_below(&rand, countof(runs)), b = rand_below(&rand, countof(runs));
        const struct marking swapped = runs[a];
        struct err err = ERR_INIT;
        owned_ledger ledger;
        runs[a] = runs[b];
        runs[b] = swapped;
        ledger_init(&ledger, &course.assignment, runs, countof(runs));
        const struct ledger_row *row = &ledger.rows[0];
        assert_int_equal(row->attempt_count, 4);
        assert_int_equal(row->permitted, 2);
        assert_int_equal(row->counted->number, 3);
        assert_int_equal(row->counted->mark_e5, 10 * POINT);
        assert_int_equal(ledger.handed_in, 1);
        assert_int_equal(ledger_admit(&ledger, row, 60, &err), ERR_CONFLICT);
        assert_string_equal(err.reason, "no-attempts-left");
        assert_int_equal(ledger_admit(&ledger, &ledger.rows[1], 60, &err), 0);
    }
}

static void the_best_attempt_is_chosen_after_the_deduction(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"counts\": \"best\", \"late\": 12.5, " DEADLINE "}", "Ana\n", false);
    LEDGER(ledger, course, run(&course, DEADLINE_MS, MARKING_MARKED, 16),
           run(&course, DEADLINE_MS + 1, MARKING_MARKED, 18),
           run(&course, DEADLINE_MS + DAY_MS, MARKING_MARKED, 19),
           run(&course, DEADLINE_MS + DAY_MS + 1, MARKING_MARKED, 20),
           run(&course, DEADLINE_MS + 9 * DAY_MS, MARKING_MARKED, 20),
           run(&course, DEADLINE_MS + 10 * DAY_MS, MARKING_UNMARKED, 0));
    const uint32_t marks[] = {1600000, 1550000, 1650000, 1500000, 0}, days[] = {0, 1, 1, 2, 9};
    for (size_t i = 0; i < countof(marks); i++) {
        assert_int_equal(ledger.rows[0].attempts[i].mark_e5, marks[i]);
        assert_int_equal(ledger.rows[0].attempts[i].late_days, days[i]);
    }
    assert_int_equal(ledger.rows[0].counted->number, 3);
    LEDGER(open, course, run(&course, 1, MARKING_RUNNING, 0), run(&course, 2, MARKING_MARKED, 19));
    assert_int_equal(open.rows[0].counted->state, MARKING_RUNNING);
    assert_int_equal(open.pending, 1);
}

static void an_extension_and_the_staff_are_not_refused(void **unused)
{
    (void)unused;
    owned_course course;
    struct err err = ERR_INIT;
    course_init(&course, "{\"attempts\": 1, " DEADLINE "}", "Ana\n", false);
    struct marking late = run(&course, DEADLINE_MS + 1, MARKING_MARKED, 12);
    struct marking added = run(&course, DEADLINE_MS + 9 * DAY_MS, MARKING_MARKED, 14);
    added.of.by_staff = true;
    LEDGER(refused, course, late);
    assert_null(refused.rows[0].counted);
    assert_int_equal(ledger_admit(&refused, refused.rows, DEADLINE_MS, &err), 0);
    assert_int_equal(ledger_admit(&refused, refused.rows, DEADLINE_MS + 1, &err), ERR_CONFLICT);
    assert_string_equal(err.reason, "deadline-passed");

    owned_json *extension = json_pack("{s:s}", "deadline", "2027-03-02T00:00:00Z");
    assert_int_equal(
        edits_change_student(&course.edits, course.doc,
                             &(struct ledger_row){.student = course.assignment.students}, extension,
                             &err),
        0);
    course_store(&course);
    LEDGER(extended, course, late, added);
    assert_int_equal(extended.rows[0].permitted, 2);
    assert_int_equal(extended.rows[0].used, 1);
    assert_int_equal(extended.rows[0].counted->mark_e5, 14 * POINT);
}

static void new_tests_take_the_marks_away_until_the_attempts_have_run_again(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"attempts\": 1}", "Ana\n", false);
    const struct marking first = run(&course, 10, MARKING_MARKED, 20);
    const struct marking extra = run(&course, 20, MARKING_MARKED, 5);
    edits_set_tests(&course.edits, course.doc, TESTS + 1, &(struct doc_grading){.seed = 9});
    course_store(&course);
    LEDGER(waiting, course, first, extra);
    assert_int_equal(waiting.rows[0].counted->state, MARKING_RUNNING);
    assert_true(ledger_is_due(&waiting.rows[0].attempts[0], 0));
    assert_false(ledger_is_due(&waiting.rows[0].attempts[1], 0));
    LEDGER(again, course, first, extra, run(&course, 10, MARKING_MARKED, 8));
    assert_false(ledger_is_due(&again.rows[0].attempts[0], UINT64_MAX));
    assert_int_equal(again.rows[0].counted->mark_e5, 8 * POINT);
    assert_int_equal(again.rows[0].previous_e5, 20 * POINT);
    assert_int_equal(again.pending, 0);
}

static void a_fault_runs_again_ever_later_and_keeps_its_time(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{" DEADLINE "}", "Ana\n", false);
    struct marking first = run(&course, DEADLINE_MS, MARKING_FAULT, 0);
    struct marking second = run(&course, DEADLINE_MS, MARKING_FAULT, 0);
    struct marking third = run(&course, DEADLINE_MS, MARKING_MARKED, 17);
    third.created_ms += DAY_MS;
    LEDGER(once, course, first);
    assert_false(ledger_is_due(once.rows[0].counted, first.created_ms + 4999));
    assert_true(ledger_is_due(once.rows[0].counted, first.created_ms + 5000));
    LEDGER(twice, course, first, second);
    assert_false(ledger_is_due(twice.rows[0].counted, second.created_ms + 19999));
    assert_true(ledger_is_due(twice.rows[0].counted, second.created_ms + 20000));
    LEDGER(well, course, first, second, third);
    assert_int_equal(well.rows[0].attempt_count, 1);
    assert_int_equal(well.rows[0].counted->mark_e5, 17 * POINT);
}

/* NULL: there is no warning. */
static void expect_warning(const struct ledger *ledger, const char *part)
{
    struct opt_list warnings = {0};
    troubles_of_class(ledger, &warnings);
    assert_int_equal(warnings.count, part != NULL);
    assert_true(!part || strstr(warnings.items[0], part));
    opt_list_fini(&warnings);
}

static void a_clone_that_the_mesh_spoils_costs_no_attempt_and_is_not_repeated(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"attempts\": 1, \"late\": 10, " DEADLINE "}", "Ana\n", false);
    const struct marking lost = run(&course, DEADLINE_MS - 1, MARKING_NOT_CLONED, 0);
    LEDGER(alone, course, lost);
    assert_int_equal(alone.rows[0].attempts[0].state, MARKING_NOT_CLONED);
    assert_null(alone.rows[0].counted);
    assert_int_equal(alone.rows[0].used + alone.pending, 0);
    assert_false(ledger_is_due(&alone.rows[0].attempts[0], UINT64_MAX));
    expect_warning(&alone, "extension: Ana (2027-03-01T10:59:59");
    LEDGER(late, course, lost, run(&course, DEADLINE_MS + 1, MARKING_MARKED, 20));
    expect_warning(&late, "extension: Ana");
    LEDGER(in_time, course, lost, run(&course, DEADLINE_MS, MARKING_MARKED, 20));
    assert_int_equal(in_time.rows[0].counted->number, 2);
    expect_warning(&in_time, NULL);
}

static void after_many_faults_an_attempt_waits_for_the_staff(void **unused)
{
    (void)unused;
    owned_course course;
    owned_ledger before, stalled, again;
    struct marking runs[LEDGER_FAULTS_MAX + 1];
    course_init(&course, "{\"counts\": \"best\"}", "Ana\n", false);
    runs[0] = run(&course, 20, MARKING_MARKED, 12);
    for (size_t i = 1; i < countof(runs); i++)
        runs[i] = run(&course, 10, MARKING_FAULT, 0);
    ledger_init(&before, &course.assignment, runs, countof(runs) - 1);
    assert_true(before.pending == 1 && ledger_is_due(before.rows[0].counted, DAY_MS));
    expect_warning(&before, NULL);
    ledger_init(&stalled, &course.assignment, runs, countof(runs));
    assert_int_equal(stalled.rows[0].counted->state, MARKING_STALLED);
    assert_true(stalled.pending == 0 && stalled.stalled == 1);
    assert_false(ledger_is_due(stalled.rows[0].counted, UINT64_MAX));
    expect_warning(&stalled, "retry`: Ana");

    course.edits.now_ms = DAY_MS;
    edits_retry(&course.edits, course.doc);
    course_store(&course);
    ledger_init(&again, &course.assignment, runs, countof(runs));
    assert_true(again.pending == 1 && ledger_is_due(again.rows[0].counted, DAY_MS));
    expect_warning(&again, NULL);
}

static void what_cannot_be_placed_or_read_is_named(void **unused)
{
    (void)unused;
    owned_course course;
    char key[ASSIGNMENT_KEY_BYTES];
    course_init(&course, "{}", "Ana\n", false);
    const struct marking check = {.id = TESTS, .of.assignment = COURSE, .has_hidden = true};
    struct marking stray = run(&course, 10, MARKING_MARKED, 20);
    stray.of.student++;
    LEDGER(ledger, course, check, stray);
    assert_true(ledger.rows[0].has_hidden && !ledger.rows[0].counted);
    expect_warning(&ledger, "lacks their student: 1.");

    assignment_key(ASSIGNMENT_EXTENSION, course.assignment.students[0].id, key);
    struct doc_fact facts[] = {{.key = "setting/late", .rev = 5, .value = "\"halve\""},
                               {.key = key, .rev = 5, .value = "\"soon\""},
                               {.key = "student/5", .rev = 5, .value = "{"}};
    join(course.doc, &(struct edits){.facts = facts, .count = countof(facts)});
    assert_true(course_store(&course));
    assert_int_equal(course.assignment.unread.count, 3);
    LEDGER(unread, course, check);
    expect_warning(&unread, "ignores them: setting/late, ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_first_attempts_are_permitted_in_any_order),
        cmocka_unit_test(the_best_attempt_is_chosen_after_the_deduction),
        cmocka_unit_test(an_extension_and_the_staff_are_not_refused),
        cmocka_unit_test(new_tests_take_the_marks_away_until_the_attempts_have_run_again),
        cmocka_unit_test(a_fault_runs_again_ever_later_and_keeps_its_time),
        cmocka_unit_test(a_clone_that_the_mesh_spoils_costs_no_attempt_and_is_not_repeated),
        cmocka_unit_test(after_many_faults_an_attempt_waits_for_the_staff),
        cmocka_unit_test(what_cannot_be_placed_or_read_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
