#include "tests/unit/assignments_core/course.h"

#include "node/apps/assignments/ledger.h"
#include "node/apps/assignments/no_mark_text.h"
#include "node/apps/assignments/repeats.h"
#include "node/score/disclaimers.h"
#include "proto/base/rand.h"

#include <ctype.h>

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
        .hand_in = {.assignment = COURSE,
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
    added.hand_in.by_staff = true;
    LEDGER(refused, course, late);
    assert_null(refused.rows[0].counted);
    assert_int_equal(ledger_admit(&refused, refused.rows, DEADLINE_MS, &err), 0);
    assert_int_equal(ledger_admit(&refused, refused.rows, DEADLINE_MS + 1, &err), ERR_CONFLICT);
    assert_string_equal(err.reason, "deadline-passed");

    owned_json *extension = json_pack("{s:s}", "deadline", "2027-03-02T00:00:00Z");
    assert_int_equal(
        edits_change_student(&course.edits, course.doc, NULL,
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
    edits_set_tests(&course.edits, course.doc, TESTS + 1, &(struct doc_grading){.switches.seed = 9},
                    false);
    course_store(&course);
    LEDGER(waiting, course, first, extra);
    assert_int_equal(waiting.rows[0].counted->state, MARKING_RUNNING);
    assert_true(ledger_is_due(&waiting.rows[0].attempts[0], 0));
    assert_false(ledger_is_due(&waiting.rows[0].attempts[1], 0));
    LEDGER(again, course, first, extra, run(&course, 10, MARKING_MARKED, 8));
    assert_false(ledger_is_due(&again.rows[0].attempts[0], UINT64_MAX));
    assert_int_equal(again.rows[0].counted->mark_e5, 8 * POINT);
    assert_int_equal(again.rows[0].previous->previous->nota_e5, 20 * POINT);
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
    no_mark_text_of_class(ledger, &warnings);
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
    const struct marking check = {.id = TESTS, .hand_in.assignment = COURSE, .has_hidden = true};
    struct marking stray = run(&course, 10, MARKING_MARKED, 20);
    stray.hand_in.student++;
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

/* ---- attempt rules, closing and discarding --------------------------------------------------- */

static void set(struct course *course, const char *text)
{
    course_set(course, text);
    assert_true(course_store(course));
}

/* Changes the first student, who has these runs. Returns the code of the error. */
static int change(struct course *course, const struct marking *runs, size_t count, const char *text)
{
    struct err err = ERR_INIT;
    owned_json *changes = json_in_parse(text, strlen(text), &err);
    owned_ledger ledger;
    ledger_init(&ledger, &course->assignment, runs, count);
    if (edits_change_student(&course->edits, course->doc, &ledger, ledger.rows, changes, &err) == 0)
        assert_true(course_store(course));
    return err.code;
}

static void an_extension_never_leaves_less_time_than_the_class_has(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"attempt_rules\": 1, \"late\": 20, " DEADLINE "}", "Ana\n", false);
    const struct marking work = run(&course, DEADLINE_MS, MARKING_MARKED, 20);
    assert_int_equal(change(&course, &work, 1, "{\"deadline\": \"2027-02-28T00:00Z\"}"), 0);
    for (int round = 0; round < 2; round++) {
        LEDGER(old, course, work);
        assert_int_equal(old.rows[0].counted->mark_e5, 12 * POINT);
        expect_warning(&old, "Ana (the extension");
        set(&course, "{\"attempt_rules\": 2}");
        LEDGER(switched, course, work);
        assert_int_equal(switched.rows[0].counted->mark_e5, 20 * POINT);
        expect_warning(&switched, NULL);
        set(&course, "{\"attempt_rules\": 1, \"deadline\": null}");
    }
}

static void closing_refuses_new_work_and_keeps_accepted_work(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    owned_course course;
    course_init(&course, "{}", "Ana\nRui\n", false);
    const struct marking work = run(&course, DEADLINE_MS + 2 * DAY_MS, MARKING_MARKED, 20);
    assert_int_equal(change(&course, &work, 1, "{\"deadline\": \"2027-03-02T11:00Z\"}"), 0);
    course.edits.now_ms = DEADLINE_MS + 1;
    set(&course, "{\"closes\": \"now\"}");
    LEDGER(ledger, course, work);
    assert_int_equal(ledger.rows[0].counted->mark_e5, 20 * POINT);
    for (size_t i = 0; i < 2; i++) {
        uint64_t last_ms = i == 0 ? DEADLINE_MS + DAY_MS : DEADLINE_MS;
        assert_int_equal(ledger_admit(&ledger, &ledger.rows[i], last_ms, NULL), 0);
        assert_int_equal(ledger_admit(&ledger, &ledger.rows[i], last_ms + 1, &err), ERR_CONFLICT);
        assert_string_equal(err.reason, "hand-ins-closed");
        assert_int_equal(assignment_open_extensions(&course.assignment, last_ms + 1), i);
    }
}

static void a_discard_stays_with_its_attempt_and_can_be_undone(void **unused)
{
    (void)unused;
    static const char *const bad[] = {"{\"discard\": 0}", "{\"discard\": 2}",
                                      "{\"restore\": \"1\"}", "{\"discard\": 1, \"restore\": 1}"};
    owned_course course;
    course_init(&course, "{\"attempts\": 2}", "Ana\n", false);
    struct marking first = run(&course, 10, MARKING_MARKED, 20),
                   stray = run(&course, 20, MARKING_RUNNING, 0), cloning = stray;
    for (size_t i = 0; i < countof(bad); i++)
        assert_int_equal(change(&course, &stray, 1, bad[i]), ERR_UNPROCESSABLE);
    assert_int_equal(change(&course, &stray, 1, "{\"discard\": 1}"), 0);
    cloning.tree = (struct hash){0};
    LEDGER(early, course, cloning);
    assert_false(ledger_must_stop(early.rows[0].attempts));
    LEDGER(healed, course, first, stray);
    assert_true(healed.rows[0].counted->number == 1 && healed.rows[0].used == 1 &&
                healed.pending == 0);
    assert_true(ledger_must_stop(&healed.rows[0].attempts[1]));
    stray.state = MARKING_WITHDRAWN;
    LEDGER(stopped, course, first, stray);
    assert_true(stopped.rows[0].attempts[1].is_discarded);
    assert_false(ledger_is_due(&stopped.rows[0].attempts[1], DAY_MS));
    assert_int_equal(change(&course, stopped_runs, 2, "{\"restore\": 2}"), 0);
    LEDGER(restored, course, first, stray);
    assert_true(ledger_is_due(restored.rows[0].counted, DAY_MS));
    LEDGER(again, course, first, stray, run(&course, 20, MARKING_MARKED, 5));
    assert_int_equal(again.rows[0].counted->mark_e5, 5 * POINT);
}

static void a_slow_clock_decides_lateness_but_not_the_order(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"late\": 10, " DEADLINE "}", "Ana\n", false);
    struct marking first = run(&course, DEADLINE_MS + 50, MARKING_MARKED, 10),
                   second = run(&course, DEADLINE_MS, MARKING_MARKED, 20);
    LEDGER(before, course, first);
    assert_int_equal(ledger_next_place(&before, before.rows, first.hand_in.at_ms + 1).order_ms, 0);
    assert_true(ledger_next_place(&before, before.rows, first.hand_in.at_ms).at_ms <
                first.hand_in.at_ms);
    second.hand_in.order_ms = ledger_next_place(&before, before.rows, DEADLINE_MS).order_ms;
    LEDGER(after, course, second, first);
    assert_int_equal(after.rows[0].counted->mark_e5, 20 * POINT);
    assert_true(ledger_next_place(&after, after.rows, 1).order_ms > second.hand_in.order_ms);
    set(&course, "{\"attempt_rules\": 1}");
    LEDGER(old, course, second, first);
    assert_int_equal(old.rows[0].counted->mark_e5, 8 * POINT);
    expect_warning(&old, "Ana (the nodes' clocks");
}

/* A letter stands for files: a capital in a download, a small one in the student's own hand-in. */
static void a_repeated_download_displaces_only_another_download(void **unused)
{
    (void)unused;
    static const struct {
        const char *history, *edit;
        bool adds_a;
    } cases[] = {{"b", "{}", true},
                 {"A", "{}", false},
                 {"a", "{}", false},
                 {"AB", "{}", true},
                 {"aB", "{}", true},
                 {"Ab", "{}", false},
                 {"ABc", "{}", false},
                 {"ABA", "{}", false},
                 {"AG", "{}", false},
                 {"AB", "{\"discard\": 2}", false},
                 {"AB", "{\"discard\": 1}", false},
                 {"ABc", "{\"discard\": 3}", true},
                 {"a", "{\"discard\": 1}", true}};
    const struct hash sent[] = {{.bytes = {'A'}}, {.bytes = {'G'}}}; /* by two members of a group */
    for (size_t c = 0; c < countof(cases); c++) {
        owned_course course;
        owned_ledger ledger;
        struct marking runs[3];
        size_t count = strlen(cases[c].history);
        course_init(&course, "{}", "Ana\n", false);
        for (size_t i = 0; i < count; i++) {
            runs[i] = run(&course, i + 1, MARKING_MARKED, 0);
            runs[i].tree.bytes[0] = (uint8_t)toupper(cases[c].history[i]);
            runs[i].hand_in.by_staff = isupper(cases[c].history[i]);
        }
        assert_int_equal(change(&course, runs, count, cases[c].edit), 0);
        ledger_init(&ledger, &course.assignment, runs, count);
        assert_int_equal(!repeats_why_skipped(ledger.rows, sent, sent, 2), cases[c].adds_a);
    }
}

/* ---- faults of the mesh ---------------------------------------------------------------------- */

#define REQUEST 7

static struct marking with_key(struct marking run)
{
    run.request = REQUEST;
    return run;
}

static void copies_of_a_hand_in_are_the_earliest_that_has_files(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{\"attempts\": 2}", "Ana\n", false);
    LEDGER(ledger, course, with_key(run(&course, 10, MARKING_WITHDRAWN, 0)),
           with_key(run(&course, 20, MARKING_NOT_CLONED, 0)),
           with_key(run(&course, 30, MARKING_MARKED, 11)), run(&course, 40, MARKING_MARKED, 12),
           with_key(run(&course, 50, MARKING_FAULT, 0)), run(&course, 50, MARKING_MARKED, 13));
    const struct ledger_row *row = ledger.rows;
    assert_int_equal(row->attempt_count, 2);
    assert_int_equal(row->attempts[0].mark_e5, 11 * POINT);
    assert_int_equal(row->counted->mark_e5, 12 * POINT);
    assert_int_equal(ledger.strays, 0);
    for (size_t i = 1; i < countof(ledger_runs); i++)
        assert_ptr_equal(ledger_find_attempt(&ledger, &ledger_runs[i].hand_in),
                         &row->attempts[i == 3]);
    assert_int_equal(ledger_admit_request(&ledger, row, REQUEST, 60, NULL), 0);
    assert_int_equal(ledger_admit_request(&ledger, row, REQUEST + 1, 60, NULL), ERR_CONFLICT);
}

static void a_discard_holds_for_a_copy_that_arrives_later(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{}", "Ana\n", false);
    const struct marking runs[] = {with_key(run(&course, 20, MARKING_MARKED, 12)),
                                   with_key(run(&course, 10, MARKING_MARKED, 11))};
    assert_int_equal(change(&course, runs, 1, "{\"discard\": 1}"), 0);
    LEDGER(discarded, course, runs[0], runs[1]);
    assert_null(discarded.rows[0].counted);
    assert_int_equal(change(&course, runs, 2, "{\"restore\": 1}"), 0);
    LEDGER(restored, course, runs[0], runs[1]);
    assert_int_equal(restored.rows[0].counted->mark_e5, 11 * POINT);
}

static void a_late_retry_waits_while_its_first_copy_may_be_refused(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{" DEADLINE "}", "Ana\n", false);
    const struct {
        enum marking_state first;
        int code;
    } rows[] = {
        {MARKING_RUNNING, ERR_UNAVAILABLE}, {MARKING_MARKED, 0}, {MARKING_WITHDRAWN, ERR_CONFLICT}};
    for (size_t i = 0; i < countof(rows); i++) {
        LEDGER(ledger, course, with_key(run(&course, DEADLINE_MS, rows[i].first, 0)));
        assert_int_equal(ledger_admit_request(&ledger, ledger.rows, REQUEST, DEADLINE_MS + 1, NULL),
                         rows[i].code);
    }
}

static struct marking as_stored(bool confirms, bool is_provisional, struct marking run)
{
    run.confirms = confirms;
    run.disclaimers = is_provisional ? DISCLAIMER_BIT(DISCLAIMER_PROVISIONAL) : 0;
    return run;
}

static void a_provisional_mark_counts_until_a_new_run_confirms_one(void **unused)
{
    (void)unused;
    owned_course course;
    course_init(&course, "{}", "Ana\n", false);
    const struct marking first = as_stored(true, true, run(&course, 10, MARKING_MARKED, 11));
    const struct {
        struct marking second;
        uint32_t mark;
        bool is_due;
    } rows[] = {
        {as_stored(true, false, run(&course, 10, MARKING_RUNNING, 0)), 11, false},
        {as_stored(true, false, run(&course, 10, MARKING_FAULT, 0)), 11, true},
        {as_stored(true, true, run(&course, 10, MARKING_MARKED, 12)), 11, true},
        {as_stored(false, false, run(&course, 10, MARKING_MARKED, 12)), 11, true},
        {as_stored(true, false, run(&course, 10, MARKING_MARKED, 12)), 12, false},
    };
    LEDGER(alone, course, first);
    assert_true(ledger_needs_confirmation(alone.rows[0].counted, 0));
    LEDGER(stored, course, as_stored(false, true, first));
    assert_false(ledger_needs_confirmation(stored.rows[0].counted, DAY_MS));
    for (size_t i = 0; i < countof(rows); i++) {
        LEDGER(ledger, course, first, rows[i].second);
        const struct ledger_attempt *attempt = ledger.rows[0].counted;
        assert_int_equal(attempt->mark_e5, rows[i].mark * POINT);
        assert_int_equal(ledger.pending, 0);
        assert_false(ledger_needs_confirmation(attempt, rows[i].second.created_ms));
        assert_int_equal(ledger_needs_confirmation(attempt, DAY_MS), rows[i].is_due);
    }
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
        cmocka_unit_test(an_extension_never_leaves_less_time_than_the_class_has),
        cmocka_unit_test(closing_refuses_new_work_and_keeps_accepted_work),
        cmocka_unit_test(a_discard_stays_with_its_attempt_and_can_be_undone),
        cmocka_unit_test(a_slow_clock_decides_lateness_but_not_the_order),
        cmocka_unit_test(a_repeated_download_displaces_only_another_download),
        cmocka_unit_test(copies_of_a_hand_in_are_the_earliest_that_has_files),
        cmocka_unit_test(a_discard_holds_for_a_copy_that_arrives_later),
        cmocka_unit_test(a_late_retry_waits_while_its_first_copy_may_be_refused),
        cmocka_unit_test(a_provisional_mark_counts_until_a_new_run_confirms_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
