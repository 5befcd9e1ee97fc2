/* Tests the summary of an attempt that the store's index keeps. */
#include "node/score/marking.h"

#include "graded.h"
#include "node/score/disclaimers.h"

static void hand_in(void)
{
    course.req.hand_in = (struct doc_hand_in){.assignment = 1, .student = 2};
    course.req.created_ms = course.sealed_ms = 5;
}

/* As it is read from the index. */
static struct marking stored(void)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    mark();
    const struct marking marking = marking_of(doc, &sum);
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "id", doc->id);
    json_out_key_uint(&out, "created_ms", marking.created_ms);
    marking_encode(&marking, &out);
    json_out_close_object(&out);
    owned_json *entry = json_in_parse(buf_str(&text), text.len, NULL);
    assert_int_equal(json_object_get(entry, "marking") != NULL, marking.id != 0);
    return marking_decode(entry);
}

static void an_attempt_has_one_state(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".F");
    assert_int_equal(stored().id, 0);
    hand_in();
    assert_true(stored().state == MARKING_MARKED && stored().nota_e5 == 1000000 &&
                stored().scale == 20);
    course.empty->recs[0].broken = "a.py, line 1";
    assert_true(stored().state == MARKING_UNMARKED && stored().nota_e5 == 0);
    lose(&course.works[0].recs[0]);
    assert_int_equal(stored().state, MARKING_FAULT);
    course.projects[0] = (struct doc_project){.name = "p", .source = "url", .failure = "no clone"};
    course.works[0].is_unplanned = true;
    assert_int_equal(stored().state, MARKING_NO_FILES);
    course.projects[0].is_clusters = true;
    assert_int_equal(stored().state, MARKING_NOT_CLONED);
    course.last.cancel = course.empty->is_pending = true;
    assert_int_equal(stored().state, MARKING_WITHDRAWN);
    course.sealed_ms = 0;
    assert_int_equal(stored().state, MARKING_WITHDRAWN);
    course.last.cancel = false;
    assert_int_equal(stored().state, MARKING_RUNNING);
    CLASS("!", NULL, ".", ".");
    hand_in();
    assert_true(stored().id == 7 && stored().hand_in.student == 0 && stored().scale == 0);
}

static void it_keeps_hidden_tests_disclaimers_and_files(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".");
    hand_in();
    assert_false(stored().has_hidden);
    for (size_t p = 0; p < 2; p++) {
        course.works[p].functions[0][0].credit.visibility = VISIBILITY_NAME;
        assert_true(stored().has_hidden);
        course.works[p].functions[0][0].credit.visibility = VISIBILITY_ALL;
    }
    HIDDEN({.what = "f"});
    course.works[0].recs[0].tier = 0;
    course.last.degraded = true;
    course.projects[0].tree = hash_of("tree", 4);
    const struct marking marking = stored();
    assert_true(marking.has_hidden &&
                marking.disclaimers == DISCLAIMER_BIT(DISCLAIMER_PROVISIONAL));
    assert_memory_equal(&marking.tree, &course.projects[0].tree, sizeof marking.tree);
}

static void it_keeps_symptoms_unless_the_tests_are_trusted(void **unused)
{
    (void)unused;
    CLASS(".|.", NULL, ".|.");
    hand_in();
    course.works[0].recs[1].missing = "a x\n";
    struct symptoms found = stored().symptoms;
    assert_true(found.is_known && found.has_free_marks && found.blocked == 0 &&
                found.imports[1] == 0);
    course.works[0].recs[1].missing = "a x\nb x\nc x\nd x\ne x\nf x\ng x\nh x\ni x\n";
    found = stored().symptoms;
    assert_int_equal(found.blocked, 2);
    for (size_t i = 0; i < SYMPTOMS_IMPORTS_MAX; i++) /* Every release must compute these keys. */
        assert_int_equal(found.imports[i], (uint32_t)(hash_u64(&"abcdefgh"[i], 1) << 5) | 33);
    course.grading.trusts_tests = true;
    assert_false(stored().symptoms.is_known);
}

static void a_damaged_entry_is_no_attempt(void **unused)
{
    (void)unused;
    static const char *const fields[] = {"\"state\":7,\"caveats\":15", "\"state\":8",
                                         "\"caveats\":16"};
    for (size_t i = 0; i < countof(fields); i++) {
        owned_mem char *text =
            mem_printf("{\"id\":7,\"hand_in\":{\"assignment\":1},\"marking\":{%s}}", fields[i]);
        owned_json *entry = json_in_parse(text, strlen(text), NULL);
        assert_int_equal(marking_decode(entry).id, i == 0 ? 7 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_attempt_has_one_state),
        cmocka_unit_test(it_keeps_hidden_tests_disclaimers_and_files),
        cmocka_unit_test(it_keeps_symptoms_unless_the_tests_are_trusted),
        cmocka_unit_test(a_damaged_entry_is_no_attempt),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
