#include "node/doc/doc.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const struct doc_search search = {.rounds = 100, .seed = 1, .size = 30};

static void sizes_go_round(void **unused)
{
    (void)unused;
    assert_int_equal(doc_search_size(&search, 1), 1);
    assert_int_equal(doc_search_size(&search, 30), 30);
    assert_int_equal(doc_search_size(&search, 31), 1);
    assert_int_equal(doc_search_size(&search, 0), 30);
}

static void names_of_batches_are_read_back(void **unused)
{
    (void)unused;
    char name[DOC_BATCH_PATH];
    uint32_t first, last;
    doc_batch_name(33, 100, name);
    assert_true(doc_batch_parse(&search, name, &first, &last));
    assert_int_equal(first, 33);
    assert_int_equal(last, 100);
    doc_batch_name(DOC_ROUNDS_MAX, DOC_ROUNDS_MAX, name);
    assert_false(doc_batch_parse(&search, name, &first, &last)); /* more rounds than it has */
    static const char *const wrong[] = {"",
                                        "test_a.py",
                                        "000001-000101",
                                        "000000-000001",
                                        "000002-000001",
                                        "000001-00000x",
                                        "000001_000002",
                                        "000001-0000020",
                                        "-00001-000002"};
    for (size_t i = 0; i < countof(wrong); i++)
        assert_false(doc_batch_parse(&search, wrong[i], &first, &last));
}

/* ---- what it came to ------------------------------------------------------------------------- */

static const struct doc_project project = {.name = "search", .source = "search", .bundle = {{1}}};
static const struct doc_module modules[] = {
    {"000001-000030", 0}, {"000031-000060", 0}, {"000061-000090", 0}};

static void join(struct doc *doc, const struct delta *delta)
{
    struct err err = ERR_INIT;
    unsigned changed;
    assert_int_equal(doc_apply(doc, delta, &changed, &err), 0);
}

/* Adds what a batch came to; `found`: its seed, or 0. */
static void add(struct doc *doc, uint32_t m, enum outcome outcome, uint32_t passed, uint64_t found)
{
    const struct doc_found what = {
        .verdict = "different", .program = "tested", .first_seed = found, .seed = found, .size = 1};
    const struct doc_rec rec = {.plan = doc_plan(doc, 0)->hash,
                                .m = m,
                                .ballot = {1, 7},
                                .n = 1,
                                .addr = "a:1",
                                .real = outcome != OUTCOME_LOST,
                                .outcome = outcome,
                                .tally = {.passed = passed, .failed = found > 0},
                                .found = found ? &what : NULL};
    join(doc, &(struct delta){.id = 1, .res = &rec, .res_count = 1});
}

static void the_lowest_seed_counts(void **unused)
{
    (void)unused;
    struct doc *doc = doc_new(1);
    const struct doc_req req = {
        .name = "search", .search = &search, .projects = &project, .project_count = 1};
    const struct doc_plan plan = {.ballot = {1, 7}, .modules = modules, .module_count = 3};
    assert_int_equal(doc_search_state(doc).rounds, 0);
    join(doc, &(struct delta){.id = 1, .req = &req, .plans = &plan, .plan_count = 1});
    add(doc, 2, OUTCOME_FAILED, 4, 65);
    assert_int_equal(doc_search_state(doc).found->found->first_seed, 65);
    add(doc, 1, OUTCOME_FAILED, 9, 40);
    assert_int_equal(doc_search_state(doc).found->found->first_seed, 40);
    assert_int_equal(doc_search_state(doc).rounds, 10);
    assert_null(doc_search_state(doc).lost);
    add(doc, 0, OUTCOME_LOST, 0, 0);
    assert_int_equal(doc_search_state(doc).lost->m, 0);
    add(doc, 0, OUTCOME_PASSED, 30, 0);
    assert_null(doc_search_state(doc).lost);
    assert_int_equal(doc_search_state(doc).rounds, 40);
    doc_free(doc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_go_round),
        cmocka_unit_test(names_of_batches_are_read_back),
        cmocka_unit_test(the_lowest_seed_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
