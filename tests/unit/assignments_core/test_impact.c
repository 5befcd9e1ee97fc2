#include "tests/unit/assignments_core/course.h"

#include "node/apps/assignments/impact.h"
#include "node/marks/review.h"

#define DEADLINE    "\"attempt_rules\": 2, \"deadline\": \"2027-03-01T12:00+01:00\""
#define DEADLINE_MS UINT64_C(1803898800000)
#define POINT       100000

struct term {
    struct course course;
    struct doc *review;
    struct marking runs[64];
    size_t count;
    struct buf notes; /* of the last edit */
};

static void term_fini(struct term *self)
{
    course_fini(&self->course);
    doc_free(self->review);
    buf_fini(&self->notes);
}
#define owned_term __attribute__((cleanup(term_fini))) struct term

static struct marking *hand_in(struct term *self, size_t student, uint64_t at_ms, uint32_t points)
{
    assert_true(self->count < countof(self->runs));
    struct marking *run = &self->runs[self->count++];
    *run = (struct marking){.id = self->count,
                            .created_ms = self->count,
                            .hand_in = {.assignment = COURSE,
                                        .student = self->course.assignment.students[student].id,
                                        .at_ms = at_ms,
                                        .tests = TESTS},
                            .nota_e5 = points * POINT,
                            .scale = 20,
                            .tree.bytes = {1}};
    return run;
}

static void put_mark(struct impact_mark mark, struct buf *out)
{
    if (mark.is_set)
        buf_printf(out, " %u", mark.e5 / POINT);
    else
        buf_puts(out, mark.is_pending ? " ?" : " -");
}

/* Checks the changes of the course's edits, a line for each, and then stores the edits. */
static void expect(struct term *self, const char *expected)
{
    owned_ledger before;
    owned_forecast after;
    owned_impact changes = {0};
    owned_buf text = BUF_INIT;
    struct course *course = &self->course;
    ledger_init(&before, &course->assignment, self->runs, self->count);
    assert_true(forecast_init(&after, course->doc, &course->edits, self->runs, self->count));
    impact_find(&changes, (struct impact_side){&before, self->review},
                (struct impact_side){&after.ledger, self->review});
    for (size_t i = 0; i < changes.count; i++) {
        buf_printf(&text, "%s%s", i > 0 ? "\n" : "", changes.items[i].name);
        put_mark(changes.items[i].before, &text);
        put_mark(changes.items[i].after, &text);
        buf_printf(&text, " %s", changes.items[i].reason);
    }
    assert_string_equal(buf_str(&text), expected);
    buf_clear(&self->notes);
    for (size_t i = 0; i < changes.notes.count; i++)
        buf_puts(&self->notes, changes.notes.items[i]);
    assert_int_equal(course->doc->digest, course->assignment.digest);
    assert_true(course_store(course));
    assert_int_equal(course->doc->digest, after.assignment.digest);
}

static void set(struct term *self, const char *settings, const char *expected)
{
    course_set(&self->course, settings);
    expect(self, expected);
}

static void change_first(struct term *self, const char *text, const char *expected)
{
    struct err err = ERR_INIT;
    owned_ledger ledger;
    owned_json *body = json_in_parse(text, strlen(text), &err);
    ledger_init(&ledger, &self->course.assignment, self->runs, self->count);
    assert_int_equal(edits_change_student(&self->course.edits, self->course.doc, &ledger,
                                          ledger.rows, body, &err),
                     0);
    expect(self, expected);
}

static void each_rule_gives_its_reason(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{" DEADLINE ", \"late\": 10}", "Ana\nIvo\nRui\n", false);
    hand_in(&term, 0, 10, 10);
    hand_in(&term, 0, DEADLINE_MS + 1, 20);
    hand_in(&term, 1, 10, 15);
    set(&term, "{\"closes\": \"2027-03-01T12:00+01:00\", \"published\": true}", "");
    set(&term, "{\"late\": \"refuse\"}",
        "Ana 18 10 Attempt 2 is refused as late. Attempt 1 counts.");
    assert_non_null(strstr(buf_str(&term.notes), "\"closes\""));
    set(&term, "{\"late\": 0}",
        "Ana 10 20 Attempt 2 is no longer refused as late. Attempt 2 counts as the last.");
    set(&term, "{\"attempts\": 1}", "Ana 20 10 Attempt 2 is over the limit. Attempt 1 counts.");
    assert_int_equal(term.notes.len, 0);
    change_first(
        &term, "{\"discard\": 1}",
        "Ana 10 20 Attempt 1 is discarded. Attempt 2 is now within the limit. Attempt 2 counts.");
    set(&term, "{\"late\": 75, \"attempts\": 0}",
        "Ana 20 5 Attempt 2 is 1 day late, at 75 % a day.");
    change_first(&term, "{\"discard\": 2}", "Ana 5 - Attempt 2 is discarded. No attempt counts.");
    change_first(&term, "{\"restore\": 1}", "Ana - 10 Attempt 1 is restored. Attempt 1 counts.");
    set(&term, "{\"counts\": \"best\"}", "");
    change_first(&term, "{\"restore\": 2}", "");
    change_first(&term, "{\"deadline\": \"2027-03-02T12:00+01:00\"}",
                 "Ana 10 20 Attempt 2 is no longer late. Attempt 2 counts as the best.");
}

static void switching_the_rules_can_reorder_attempts(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{\"attempt_rules\": 1}", "Ana\n", false);
    hand_in(&term, 0, 20, 10);
    hand_in(&term, 0, 10, 20)->hand_in.order_ms = 21;
    set(&term, "{\"attempt_rules\": 2}",
        "Ana 10 20 Attempt 2 becomes attempt 1. Attempt 1 becomes attempt 2. Attempt 2 counts as "
        "the last.");
}

static void a_running_attempt_is_listed_only_if_its_mark_is_affected(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{" DEADLINE ", \"late\": 10}", "Ana\n", false);
    hand_in(&term, 0, 10, 10);
    hand_in(&term, 0, DEADLINE_MS + 1, 0)->state = MARKING_RUNNING;
    set(&term, "{\"name\": \"Week 2\"}", "");
    set(&term, "{\"late\": 20}", "Ana ? ? Attempt 2 is 1 day late, at 20 % a day.");
    set(&term, "{\"counts\": \"best\"}", "Ana ? ? The best attempt will count.");
    change_first(&term, "{\"discard\": 1}", "Ana ? ? Attempt 1 is discarded.");
    change_first(&term, "{\"discard\": 2}", "Ana ? - Attempt 2 is discarded. No attempt counts.");
}

static void a_retry_lists_the_stalled(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{}", "Ana\nRui\n", false);
    hand_in(&term, 1, 10, 0)->state = MARKING_RUNNING;
    for (size_t i = 0; i < LEDGER_FAULTS_MAX; i++)
        hand_in(&term, 0, 10, 0)->state = MARKING_FAULT;
    edits_retry(&term.course.edits, term.course.doc);
    expect(&term, "Ana ? ? Attempt 1 runs again.");
}

static void an_adjusted_mark_changes_only_with_the_scale(void **unused)
{
    (void)unused;
    owned_term term = {0};
    owned_review_change change = {0};
    course_init(&term.course, "{}", "Ana\nIvo\nRui\n", false);
    hand_in(&term, 0, 10, 10);
    hand_in(&term, 1, 10, 10);
    review_adjust(NULL, term.course.assignment.students[0].project,
                  &(struct adjustment){.mark_e5 = 12 * POINT, .scale = 20}, 1, &change);
    term.review = doc_with_facts(NULL, review_id(COURSE), change.facts, change.count);
    edits_set_tests(&term.course.edits, term.course.doc, TESTS + 1, &(struct doc_grading){0},
                    false);
    expect(&term, "Ivo 10 ? The tests change.");
    assert_non_null(strstr(buf_str(&term.notes), "still counts: Ana."));
    edits_set_tests(&term.course.edits, term.course.doc, TESTS + 2,
                    &(struct doc_grading){.scale = 100}, false);
    expect(&term,
           "Ana 12 60 The adjusted mark is converted to the new scale.\nIvo ? ? The tests change.");
}

static void one_discard_can_withhold_the_marks_of_others(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{}", "Ana\nIvo\nRui\n", false);
    for (size_t i = 0; i < 3; i++)
        hand_in(&term, i, 10, i ? 20 : 5)->symptoms =
            (struct symptoms){.is_known = true, .has_free_marks = i > 0};
    change_first(&term, "{\"discard\": 1}",
                 "Ana 5 - Attempt 1 is discarded. No attempt counts.\n"
                 "Ivo 20 - All marks are withheld, because " SYMPTOMS_FREE_MARKS ".\n"
                 "Rui 20 - All marks are withheld, because " SYMPTOMS_FREE_MARKS ".");
    change_first(
        &term, "{\"restore\": 1}",
        "Ana - 5 Attempt 1 is restored. Attempt 1 counts. The marks are no longer withheld.\n"
        "Ivo - 20 The marks are no longer withheld.\n"
        "Rui - 20 The marks are no longer withheld.");
}

static void enrol(struct term *self, const char *rows, const char *expected)
{
    owned_mem char *text = mem_printf("Name,Group\n%s", rows);
    course_enrol(&self->course, text, true);
    expect(self, expected);
}

static void people_get_the_mark_of_their_new_group(void **unused)
{
    (void)unused;
    owned_term term = {0};
    course_init(&term.course, "{}", "Name,Group\nAna,G1\nIvo,G1\nEva,G1\nRui,G2\n", true);
    hand_in(&term, 0, 10, 20);
    hand_in(&term, 1, 10, 10);
    enrol(&term, "Eva,G1\nIVO,G1\nAna,G1\nZoe,G3\n", "");
    enrol(&term, "Ana,G1\nRui,G2\nIvo,G2\nTess,G2\n",
          "Ivo 20 10 Moves from G1 to G2.\nTess - 10 Joins G2.\nEva 20 - Leaves G1, and has no "
          "link.");
    enrol(&term, "Ana,G1\nRui,G1\n", "Rui 10 20 Has two marks now: with G2 and with G1.");
    enrol(&term, "Ivo,G2\nTess,G2\n", "Rui 10 20 Moves from G2 to G1.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_gives_its_reason),
        cmocka_unit_test(switching_the_rules_can_reorder_attempts),
        cmocka_unit_test(a_running_attempt_is_listed_only_if_its_mark_is_affected),
        cmocka_unit_test(a_retry_lists_the_stalled),
        cmocka_unit_test(an_adjusted_mark_changes_only_with_the_scale),
        cmocka_unit_test(one_discard_can_withhold_the_marks_of_others),
        cmocka_unit_test(people_get_the_mark_of_their_new_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
