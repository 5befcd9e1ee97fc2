/* Adjusted marks as facts: their order, other scales, and erasing. */
#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/marks/review.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct doc *review;
static struct summary_project project;
static struct summary summary;

static int set_up(void **unused)
{
    (void)unused;
    review = doc_new(review_id(1));
    project = (struct summary_project){.name = "ana",
                                       .phase = SUMMARY_FINISHED,
                                       .has_nota = true,
                                       .marks = {.nota_e5 = 1333333, .scale = 20}};
    summary = (struct summary){.projects = &project, .project_count = 1, .scale = 20};
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    doc_free(review);
    summary.projects = NULL;
    summary_fini(&summary);
    return 0;
}

static void join(const struct review_change *change)
{
    struct err err = ERR_INIT;
    unsigned changed;
    const struct delta delta = {
        .id = review->id, .facts = change->facts, .fact_count = change->count};
    assert_int_equal(doc_apply(review, &delta, &changed, &err), 0);
}

/* As a node that knows `known`. */
static void adjust(const struct doc *known, double mark, uint64_t now_ms)
{
    struct err err = ERR_INIT;
    owned_json *request = json_pack("{s:f, s:s}", "mark", mark, "comment", "why");
    owned_adjustment adjustment = {0};
    owned_review_change change = {0};
    assert_int_equal(adjustment_read(&adjustment, request, &project, "token eva", &err), 0);
    review_adjust(known, "ana", &adjustment, now_ms, &change);
    join(&change);
}

static uint32_t found_e5(void)
{
    owned_adjustment found = {0};
    assert_true(review_find(review, "ana", 20, &found));
    return found.mark_e5;
}

static void the_later_change_wins(void **unused)
{
    (void)unused;
    adjust(NULL, 15, 2000);
    adjust(NULL, 16, 1000); /* concurrent */
    assert_int_equal(found_e5(), 1500000);
    adjust(review, 17, 1000); /* afterwards, with a clock that is behind */
    assert_int_equal(found_e5(), 1700000);
}

static void another_scale_converts_it(void **unused)
{
    (void)unused;
    struct review applied;
    adjust(review, 15, 1000);
    summary.scale = 100;
    project.marks = (struct summary_marks){.nota_e5 = 6666667, .scale = 100};
    review_apply(&applied, review, &summary);
    assert_int_equal(mark_hundredths(&project, 10000), 7500);
    assert_false(project.is_outdated);
    review_fini(&applied);
}

static void a_project_without_a_mark_gets_one(void **unused)
{
    (void)unused;
    struct review applied;
    owned_buf text = BUF_INIT;
    project.has_nota = false;
    adjust(review, 0, 1000);
    review_apply(&applied, review, &summary);
    assert_true(mark_is_known(&project) && !mark_has_nota(&project) && !project.is_outdated);
    result_put_changes(&project, 2000, "", "", &text);
    assert_string_equal(buf_str(&text), "The mark was set by hand: why");
    review_fini(&applied);

    project.has_nota = true;
    project.phase = SUMMARY_EXECUTING;
    review_apply(&applied, review, &summary);
    assert_int_equal(summary.warning_count, 0);
    review_fini(&applied);

    project.phase = SUMMARY_FINISHED;
    review_apply(&applied, review, &summary);
    assert_int_equal(summary.warning_count, 1);
    assert_non_null(strstr(summary.warnings[0].why, "from none to 13.33"));
    review_fini(&applied);
}

static void erasing_leaves_no_text(void **unused)
{
    (void)unused;
    owned_review_change named = {0};
    owned_review_change erased = {0};
    owned_adjustment found = {0};
    adjust(review, 15, 1000);
    review_rename(review, "new", 1000, &named);
    review_hand_back(review, 7, 3, 1000, &named);
    join(&named);
    assert_string_equal(review_name(review, "old"), "new");
    assert_int_equal(review_handed_back(review, 7, 0), 3);
    review_erase(review, 1000, &erased);
    join(&erased);
    assert_int_equal(review_handed_back(review, 7, 0), 0);
    assert_string_equal(review_name(review, "old"), "old");
    assert_false(review_find(review, "ana", 20, &found));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_later_change_wins, set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_scale_converts_it, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_project_without_a_mark_gets_one, set_up, tear_down),
        cmocka_unit_test_setup_teardown(erasing_leaves_no_text, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
