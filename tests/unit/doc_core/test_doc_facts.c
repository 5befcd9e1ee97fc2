#include "node/doc/doc_json.h"
#include "node/doc/doc_sketch.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define ID    4711
#define FACTS 40

static const char *const keys[] = {"account", "epoch", "room/", "room/b\303\266b"};
static const char *const values[] = {"", "{\"name\": \"ana\"}", "x = 1\n", "x = 2\n"};

static unsigned join(struct doc *doc, const struct delta *delta)
{
    struct err err = ERR_INIT;
    unsigned changed;
    assert_int_equal(doc_apply(doc, delta, &changed, &err), 0);
    return changed;
}

static unsigned put(struct doc *doc, const char *key, uint64_t rev, const char *value)
{
    const struct doc_fact fact = {.key = key, .rev = rev, .value = value};
    return join(doc, &(struct delta){.id = ID, .facts = &fact, .fact_count = 1});
}

static void the_larger_revision_wins(void **unused)
{
    (void)unused;
    struct doc *doc = doc_new(ID);
    assert_null(doc_fact(doc, "a"));
    assert_int_equal(doc_fact_next_revision(doc, "a"), 1);
    assert_int_equal(put(doc, "a", 2, "new"), DOC_CHANGED_FACT);
    assert_int_equal(put(doc, "a", 1, "old"), 0);
    assert_string_equal(doc_fact(doc, "a")->value, "new");
    assert_int_equal(doc_fact_next_revision(doc, "a"), 3);
    assert_int_equal(put(doc, "a", 3, "newest"), DOC_CHANGED_FACT);
    assert_string_equal(doc_fact(doc, "a")->value, "newest");
    put(doc, "c", 1, "c");
    put(doc, "b", 1, "b");
    assert_string_equal(doc_fact_after(doc, "")->key, "a");
    assert_string_equal(doc_fact_after(doc, "a")->key, "b");
    assert_string_equal(doc_fact_after(doc, "bb")->key, "c");
    assert_null(doc_fact_after(doc, "c"));
    doc_free(doc);
}

static void any_order_gives_one_document(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 7);
    for (int round = 0; round < 200; round++) {
        struct doc_fact facts[FACTS];
        struct doc *one = doc_new(ID), *other = doc_new(ID);
        for (size_t i = 0; i < FACTS; i++) {
            facts[i] = (struct doc_fact){.key = keys[rand_below(&rand, countof(keys))],
                                         .rev = 1 + rand_below(&rand, 3),
                                         .value = values[rand_below(&rand, countof(values))]};
            put(one, facts[i].key, facts[i].rev, facts[i].value);
        }
        for (size_t i = FACTS; i > 1; i--) {
            size_t at = rand_below(&rand, i);
            struct doc_fact last = facts[i - 1];
            facts[i - 1] = facts[at];
            facts[at] = last;
        }
        const struct delta all = {.id = ID, .facts = facts, .fact_count = FACTS};
        join(other, &all);
        assert_int_equal(join(other, &all), 0);
        assert_true(doc_has(one, &all));
        assert_int_equal(one->digest, other->digest);
        for (size_t i = 0; i < countof(keys); i++)
            if (doc_fact(one, keys[i]))
                assert_string_equal(doc_fact(one, keys[i])->value, doc_fact(other, keys[i])->value);
        doc_free(one);
        doc_free(other);
    }
}

static void join_piece(void *arg, const struct delta *piece) { join(arg, piece); }

static void a_document_is_read_back(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT, sketch = BUF_INIT;
    struct doc *doc = doc_new(ID), *copy = doc_new(ID);
    put(doc, "account", 1, values[1]);
    put(doc, "room/", 5, "bad \xff bytes");
    doc_encode(doc, &text);
    struct doc *back = doc_decode(buf_str(&text), text.len, &err);
    assert_non_null(back);
    assert_int_equal(back->digest, doc->digest);
    doc_sketch_encode(copy, &sketch);
    doc_sketch_split(doc, sketch.data, sketch.len, join_piece, copy);
    assert_int_equal(copy->digest, doc->digest);
    put(doc, "room/", 6, "");
    buf_clear(&sketch);
    doc_sketch_encode(copy, &sketch);
    doc_sketch_split(doc, sketch.data, sketch.len, join_piece, copy);
    assert_int_equal(copy->digest, doc->digest);
    doc_free(doc);
    doc_free(copy);
    doc_free(back);
}

static void count_facts(void *arg, const struct delta *piece)
{
    *(size_t *)arg += piece->fact_count;
}

static void a_sketch_asks_for_few_facts(void **unused)
{
    (void)unused;
    owned_buf sketch = BUF_INIT;
    struct doc *doc = doc_new(ID);
    size_t count = 0;
    for (int i = 0; i < 5000; i++) {
        owned_mem char *key = mem_printf("points/student%04d", i);
        put(doc, key, 1, "2");
    }
    doc_sketch_encode(doc, &sketch);
    doc_sketch_split(doc, sketch.data, sketch.len, count_facts, &count);
    assert_int_equal(count, 0);
    put(doc, "points/student0007", 2, "3");
    doc_sketch_split(doc, sketch.data, sketch.len, count_facts, &count);
    assert_in_range(count, 1, 25);
    count = 0;
    doc_sketch_split(doc, sketch.data, sketch.len - 1, count_facts, &count);
    assert_int_equal(count, 5000);
    doc_free(doc);
}

/* Whatever comes first: nothing of the other gets in. */
static void an_evaluation_has_no_facts(void **unused)
{
    (void)unused;
    static const struct doc_project project = {.name = "p", .source = "p.zip", .bundle = {{1}}};
    static const struct doc_req req = {.name = "p", .projects = &project, .project_count = 1};
    static const struct doc_fact fact = {.key = "account", .rev = 1, .value = ""};
    const struct delta of_request = {.id = ID, .req = &req};
    const struct delta of_fact = {.id = ID, .facts = &fact, .fact_count = 1};
    const struct delta of_both = {.id = ID, .req = &req, .facts = &fact, .fact_count = 1};
    const struct delta *const orders[][2] = {{&of_request, &of_fact}, {&of_fact, &of_request}};
    unsigned changed;
    for (size_t i = 0; i < countof(orders); i++) {
        struct err err = ERR_INIT;
        struct doc *doc = doc_new(ID);
        join(doc, orders[i][0]);
        uint64_t digest = doc->digest;
        assert_int_equal(doc_apply(doc, orders[i][1], &changed, &err), ERR_CONFLICT);
        assert_int_equal(doc_apply(doc, &of_both, &changed, &err), ERR_CONFLICT);
        assert_int_equal(doc->digest, digest);
        doc_free(doc);
    }
}

static void wrong_facts_are_refused(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "{\"id\":1,\"facts\":[{\"rev\":1,\"value\":\"\"}]}",
        "{\"id\":1,\"facts\":[{\"key\":\"a\",\"value\":\"\"}]}",
        "{\"id\":1,\"facts\":[{\"key\":\"a\",\"rev\":0,\"value\":\"\"}]}",
        "{\"id\":1,\"facts\":[{\"key\":\"a\",\"rev\":1}]}",
        "{\"id\":1,\"facts\":{\"a\":1}}",
    };
    for (size_t i = 0; i < countof(wrong); i++) {
        struct err err = ERR_INIT;
        owned_delta delta = {0};
        assert_int_equal(delta_decode(wrong[i], strlen(wrong[i]), &delta, &err), ERR_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_larger_revision_wins),
        cmocka_unit_test(any_order_gives_one_document),
        cmocka_unit_test(a_document_is_read_back),
        cmocka_unit_test(a_sketch_asks_for_few_facts),
        cmocka_unit_test(an_evaluation_has_no_facts),
        cmocka_unit_test(wrong_facts_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
