#include "node/marks/gaps.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { OURS = 7, OTHER = 8, CREATED_MS = 1000 };

static void a_loss_warns_only_where_it_may_change_a_mark(void **unused)
{
    (void)unused;
    static const struct {
        uint64_t assignment, found_ms;
        enum loss_kind kind;
        struct gaps expected;
    } cases[] = {
        {OURS, CREATED_MS, LOSS_OF_EVALUATION, {.has[GAP_EVALUATION] = true}},
        {OTHER, CREATED_MS, LOSS_OF_EVALUATION, {.has = {0}}},
        {0, CREATED_MS, LOSS_OF_EVALUATION, {.has = {0}}},
        {LOSS_ANY_ASSIGNMENT, CREATED_MS, LOSS_OF_EVALUATION, {.has[GAP_EVALUATION] = true}},
        {LOSS_ANY_ASSIGNMENT, CREATED_MS - 1, LOSS_OF_EVALUATION, {.has = {0}}},
        {LOSS_ANY_ASSIGNMENT, CREATED_MS, LOSS_OF_RECORDS, {.has[GAP_RECORDS] = true}},
        {LOSS_ANY_ASSIGNMENT, CREATED_MS - 1, LOSS_OF_RECORDS, {.has = {0}}},
        {OURS, CREATED_MS, LOSS_OF_BLOB, {.has = {0}}},
    };
    const struct doc plain = {.id = 9, .req = &(struct doc_req){.created_ms = CREATED_MS}};
    for (size_t i = 0; i < countof(cases); i++) {
        const struct store_loss loss = {.kind = cases[i].kind,
                                        .assignment = cases[i].assignment,
                                        .found_ms = cases[i].found_ms};
        const struct gap_causes causes = {.losses = &loss, .loss_count = 1};
        struct gaps gaps = gaps_of_assignment(causes, OURS, CREATED_MS);
        assert_memory_equal(gaps.has, cases[i].expected.has, sizeof gaps.has);
        gaps = gaps_of_evaluation(causes, &plain);
        assert_false(gaps.has[GAP_EVALUATION]);
        assert_int_equal(gaps.has[GAP_RECORDS], cases[i].expected.has[GAP_RECORDS]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loss_warns_only_where_it_may_change_a_mark),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
