/* The order of proposals and results. test_doc.c shows that it is a join. */
#include "proto/base/mem.h"
#include "tests/unit/doc_core/random_doc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* `cancelled` stands for the content. */
#define SEAL(state_, epoch_, cancelled_)                                                           \
    {.state = (state_), .ballot = {(epoch_), 1}, .cancelled = (cancelled_)}

static const struct meeting {
    struct doc_seal winner, loser;
    unsigned conflicts;
} meetings[] = {
    {SEAL(DOC_PROPOSED, 2, true), SEAL(DOC_PROPOSED, 1, false), 0},
    {SEAL(DOC_PROVISIONAL, 1, true), SEAL(DOC_PROPOSED, 2, false), 0},
    {SEAL(DOC_PROVISIONAL, 1, true), SEAL(DOC_PROVISIONAL, 2, false), 0},
    {SEAL(DOC_COMMITTED, 1, true), SEAL(DOC_PROPOSED, 2, false), 0},
    {SEAL(DOC_COMMITTED, 1, true), SEAL(DOC_PROVISIONAL, 2, false), 0},
    {SEAL(DOC_COMMITTED, 2, true), SEAL(DOC_PROVISIONAL, 1, false), 0},
    {SEAL(DOC_COMMITTED, 1, true), SEAL(DOC_COMMITTED, 2, true), 0},
    {SEAL(DOC_COMMITTED, 1, true), SEAL(DOC_COMMITTED, 2, false), DOC_TWO_RESULTS},
};

/* As replication does, which skips what it has. */
static void receive(struct doc *doc, const struct doc_seal *seal)
{
    const struct delta delta = {.id = doc->id, .seal = seal};
    unsigned changed;
    if (!doc_has(doc, &delta))
        assert_int_equal(doc_apply(doc, &delta, &changed, NULL), 0);
}

static void the_winner_counts_in_either_order(void **unused)
{
    (void)unused;
    for (const struct meeting *at = meetings; at < meetings + countof(meetings); at++) {
        owned_doc *one = doc_new(1);
        owned_doc *other = doc_new(1);
        receive(one, &at->winner);
        receive(one, &at->loser);
        receive(other, &at->loser);
        receive(other, &at->winner);
        assert_int_equal(one->digest, other->digest);
        assert_int_equal(one->seal->ballot.epoch, at->winner.ballot.epoch);
        assert_int_equal(one->conflicts, at->conflicts);
        assert_int_equal(doc_is_final(one), at->winner.state != DOC_PROPOSED);
        assert_int_equal(doc_is_provisional(one), at->winner.state == DOC_PROVISIONAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_winner_counts_in_either_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
