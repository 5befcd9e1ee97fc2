/* A view says what the document said when it was made, whatever becomes of that. */
#include "node/doc/arena.h"
#include "node/doc/doc_view.h"
#include "tests/lib/rounds.h"
#include "tests/unit/doc_core/random_doc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define VIEWS 5

static void views_keep_what_they_saw(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 42);
    for (int round = 0; round < (int)rounds(100, 1000); round++) {
        const struct doc *views[VIEWS];
        char *texts[VIEWS];
        struct doc *doc = random_doc(&rand);
        for (int i = 0; i < VIEWS; i++) {
            texts[i] = text_of_doc(doc);
            views[i] = doc_view_new(doc);
            for (uint64_t steps = rand_below(&rand, 12); steps > 0; steps--)
                random_step(&rand, doc);
        }
        doc_free(doc);
        for (int left = VIEWS; left > 0; left--) {
            int at = (int)rand_below(&rand, (uint64_t)left);
            owned_mem char *seen = text_of_doc(views[at]);
            assert_string_equal(seen, texts[at]);
            doc_view_free(views[at]);
            free(texts[at]);
            views[at] = views[left - 1];
            texts[at] = texts[left - 1];
        }
    }
}

static void nothing_stays_when_no_view_is_left(void **unused)
{
    (void)unused;
    struct arena_hold older, younger;
    arena_hold_begin(&older);
    arena_hold_begin(&younger);
    arena_free(arena_new(10));
    assert_non_null(younger.freed);
    arena_hold_end(&younger);
    assert_non_null(older.freed); /* it was there when this one began */
    arena_hold_begin(&younger);
    arena_hold_end(&older);
    assert_null(older.freed);
    assert_null(younger.freed); /* it was not there any more */
    arena_hold_end(&younger);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(views_keep_what_they_saw),
        cmocka_unit_test(nothing_stays_when_no_view_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
