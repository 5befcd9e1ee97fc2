#include "tests/unit/assignments_core/course.h"

#include "node/apps/assignments/standing.h"

#define POINT 100000

/* Ana's attempts. Attempt N has the id and the time N. */
struct term {
    struct course course;
    struct marking runs[2];
    struct ledger ledger;
};

static void term_fini(struct term *self)
{
    ledger_fini(&self->ledger);
    course_fini(&self->course);
}
#define owned_term __attribute__((cleanup(term_fini))) struct term

/* The first attempt earns 15, and has hidden tests. */
static void term_init(struct term *out, const char *settings, enum marking_state state,
                      uint32_t nota_e5)
{
    course_init(&out->course, settings, "Ana\n", false);
    for (size_t i = 0; i < countof(out->runs); i++)
        out->runs[i] =
            (struct marking){.id = i + 1,
                             .hand_in = {.assignment = COURSE,
                                         .student = out->course.assignment.students[0].id,
                                         .at_ms = i + 1,
                                         .tests = TESTS},
                             .has_hidden = i == 0,
                             .state = i == 0 ? MARKING_MARKED : state,
                             .nota_e5 = i == 0 ? 15 * POINT : nota_e5,
                             .scale = 20,
                             .tree.bytes = {1}};
    ledger_init(&out->ledger, &out->course.assignment, out->runs, countof(out->runs));
}

/* Returns owned: Ana's 0 is adjusted to 12. */
static struct doc *new_review(void)
{
    struct doc *review = doc_new(1);
    owned_review_change change = {0};
    unsigned changed;
    review_adjust(NULL, "Ana",
                  &(struct adjustment){.mark_e5 = 12 * POINT, .scale = 20, .has_nota = true}, 1,
                  &change);
    const struct delta delta = {.id = 1, .facts = change.facts, .fact_count = change.count};
    assert_int_equal(doc_apply(review, &delta, &changed, NULL), 0);
    return review;
}

static void warnings_follow_the_counted_attempt(void **unused)
{
    (void)unused;
    static const struct {
        enum marking_state state;
        uint32_t nota_e5;
        bool is_adjusted;
        bool warns[STANDING_WARNINGS];
    } cases[] = {
        {MARKING_MARKED, 0, false, {[STANDING_ZERO] = true, [STANDING_EARLIER_BETTER] = true}},
        {MARKING_MARKED, 15 * POINT - 1, false, {0}},
        {MARKING_RUNNING, 0, false, {0}},
        {MARKING_MARKED, 0, true, {0}},
        {MARKING_MARKED, POINT, true, {[STANDING_OUTDATED] = true}},
        {MARKING_UNMARKED, 0, true, {[STANDING_OUTDATED] = true}},
        {MARKING_FAULT, 0, true, {0}},
    };
    struct doc *review = new_review();
    for (size_t i = 0; i < countof(cases); i++) {
        owned_term term;
        owned_standing standing;
        term_init(&term, "{}", cases[i].state, cases[i].nota_e5);
        standing_init(&standing, &term.ledger, term.ledger.rows,
                      cases[i].is_adjusted ? review : NULL);
        assert_memory_equal(standing.warns, cases[i].warns, sizeof standing.warns);
        assert_int_equal(standing.mark_e5, cases[i].is_adjusted ? 12 * POINT : cases[i].nota_e5);
    }
    doc_free(review);
}

static void the_best_attempt_is_secret_until_published(void **unused)
{
    (void)unused;
    owned_term term;
    term_init(&term, "{\"counts\": \"best\"}", MARKING_MARKED, POINT);
    for (size_t i = 0; i < countof(term.runs); i++) {
        struct doc_req req = {.hand_in = term.runs[i].hand_in};
        const struct doc run = {.id = term.runs[i].id, .req = &req};
        const struct gaps_attempt early = standing_of_run(&term.ledger, &run, AUDIENCE_EARLY);
        const struct gaps_attempt late = standing_of_run(&term.ledger, &run, AUDIENCE_PUBLISHED);
        assert_false(early.counting != DOC_COUNTED || early.review == GAPS_REVIEW);
        assert_int_equal(late.review == GAPS_REVIEW, i == 0);
        assert_int_equal(late.counting, i == 1 ? DOC_UNCOUNTED : DOC_COUNTED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(warnings_follow_the_counted_attempt),
        cmocka_unit_test(the_best_attempt_is_secret_until_published),
    };
    return cmocka_run_group_tests_name("standing", tests, NULL, NULL);
}
