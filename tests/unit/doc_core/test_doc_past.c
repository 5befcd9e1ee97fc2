/* An evaluation that is no more: nothing brings it back, in whatever order it is heard of. */
#include "node/doc/doc_sketch.h"
#include "tests/unit/doc_core/random_doc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

static void purge(struct doc *doc)
{
    struct delta delta;
    doc_purge(doc->id, &delta);
    join_piece(doc, &delta);
}

static void let_go(struct doc *doc, uint64_t digest, const char *summary)
{
    const struct doc_past past = {
        .digest = digest, .created_ms = 5, .version = 2, .summary = summary};
    join_piece(doc, &(struct delta){.id = doc->id, .past = &past});
}

static void pull(struct doc *to, const struct doc *from)
{
    owned_buf sketch = BUF_INIT;
    doc_sketch_encode(to, &sketch);
    doc_sketch_split(from, sketch.data, sketch.len, join_piece, to);
}

static void a_purge_wins_over_all_that_was_and_comes(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 7);
    owned_doc *purged = doc_new(RANDOM_ID);
    purge(purged);
    assert_true(purged->digest != 0);
    for (int round = 0; round < 300; round++) {
        owned_doc *a = random_doc(&rand), *b = random_doc(&rand);
        purge(a);
        for (int i = 0; i < 5; i++)
            random_step(&rand, a);
        assert_true(doc_is_purged(a) && doc_is_gone(a) && doc_is_final(a));
        assert_null(a->req);
        assert_int_equal(a->res_count + a->plan_room + a->source_room, 0);
        assert_int_equal(a->digest, purged->digest);
        if (round % 2) /* who was away hears of it, and who was not hears nothing of it */
            pull(a, b);
        pull(b, a);
        assert_int_equal(b->digest, purged->digest);
        owned_doc *both = round % 2 ? joined(a, b) : joined(b, a);
        assert_int_equal(both->digest, purged->digest);
    }
}

static struct doc *finished(struct rand *rand)
{
    struct doc *doc = NULL;
    while (!doc || !doc_is_final(doc)) {
        doc_free(doc);
        doc = random_doc(rand);
    }
    return doc;
}

static void who_lets_go_stays_equal_to_who_does_not(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 8);
    for (int round = 0; round < 50; round++) {
        owned_doc *a = finished(&rand), *b = joined(a, a);
        uint64_t digest = a->digest;
        assert_int_equal(b->digest, digest);
        let_go(a, digest, "{}");
        assert_non_null(a->seal); /* whether the rest goes is for the store to say */
        doc_drop_content(a);
        assert_true(doc_is_gone(a) && !doc_is_purged(a));
        assert_int_equal(a->digest, digest);
        assert_int_equal(a->past->version, 2);
        pull(a, b); /* nobody asks, since they are equal; and if: */
        assert_true(doc_is_gone(a));
        assert_int_equal(a->digest, digest);
        assert_null(b->past);
        struct doc_rec late = random_rec(&rand); /* comes after months */
        late.ballot.epoch = 9;
        late.real = true;
        join_piece(b, &(struct delta){.id = RANDOM_ID, .res = &late, .res_count = 1});
        assert_int_not_equal(b->digest, digest);
        pull(b, a);
        assert_int_equal(b->digest, digest); /* equal again, and it has all that it had */
        assert_non_null(b->seal);
        owned_doc *unfinished = doc_new(RANDOM_ID);
        join_piece(unfinished, &(struct delta){.id = RANDOM_ID, .req = &random_req});
        pull(unfinished, a);
        assert_true(doc_is_gone(unfinished)); /* it came to its end long ago */
        purge(a);
        pull(b, a);
        assert_true(doc_is_gone(b) && doc_is_purged(b));
    }
}

static void a_result_is_passed_on_although_it_has_expired_elsewhere(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 11);
    owned_doc *keeping = finished(&rand), *fresh = doc_new(RANDOM_ID);
    let_go(keeping, 10, "{}");
    pull(fresh, keeping);
    assert_false(doc_is_gone(fresh));
    assert_int_equal(fresh->digest, 10);
}

static void the_larger_past_wins(void **unused)
{
    (void)unused;
    owned_doc *a = doc_new(RANDOM_ID), *b = doc_new(RANDOM_ID);
    let_go(a, 10, "{\"a\": 1}");
    let_go(b, 20, "{}");
    pull(a, b);
    pull(b, a);
    assert_int_equal(a->digest, 20);
    assert_int_equal(b->digest, 20);
    assert_string_equal(a->past->summary, "{}");
    owned_buf sketch = BUF_INIT;
    doc_sketch_encode(a, &sketch);
    doc_sketch_split(b, sketch.data, sketch.len, join_piece, NULL); /* not called */
}

static void it_is_written_and_read(void **unused)
{
    (void)unused;
    struct rand rand;
    struct err err = ERR_INIT;
    rand_init(&rand, 9);
    owned_doc *doc = finished(&rand);
    for (int step = 0; step < 3; step++) {
        if (step == 0)
            let_go(doc, doc->digest, "{\"search\": false}");
        else if (step == 1)
            doc_drop_content(doc);
        else
            purge(doc);
        owned_mem char *text = text_of_doc(doc);
        owned_doc *back = doc_decode(text, strlen(text), &err);
        if (!back) {
            fail_msg("%s", err.text);
            return;
        }
        assert_int_equal(back->digest, doc->digest);
        assert_int_equal(doc_is_gone(back), step > 0);
        assert_int_equal(doc_is_purged(back), step == 2);
        assert_string_equal(back->past->summary, step == 2 ? "" : "{\"search\": false}");
    }
}

static void facts_have_no_past(void **unused)
{
    (void)unused;
    const struct doc_fact fact = {.key = "a", .rev = 1, .value = ""};
    struct err err = ERR_INIT;
    struct delta delta;
    unsigned changed;
    owned_doc *doc = doc_new(RANDOM_ID);
    join_piece(doc, &(struct delta){.id = RANDOM_ID, .facts = &fact, .fact_count = 1});
    doc_purge(RANDOM_ID, &delta);
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), ERR_CONFLICT);
    assert_int_equal(doc->fact_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_purge_wins_over_all_that_was_and_comes),
        cmocka_unit_test(who_lets_go_stays_equal_to_who_does_not),
        cmocka_unit_test(the_larger_past_wins),
        cmocka_unit_test(a_result_is_passed_on_although_it_has_expired_elsewhere),
        cmocka_unit_test(it_is_written_and_read),
        cmocka_unit_test(facts_have_no_past),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
