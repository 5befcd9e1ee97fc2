/* Which spellings of a name are one person. */
#include "proto/base/mem.h"
#include "proto/base/people.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { MOST = 2 };

/* `found`: for each sought name the index of the known one, '-' for none, '?' for several. */
static const struct {
    const char *known[MOST], *sought[MOST], *found;
} rows[] = {
    {{"Trần Văn Hùng"}, {"Trần Văn Hưng"}, "-"},
    {{"Trần Văn Hùng"}, {"Trần Văn Hung"}, "-"},
    {{"Trần Văn Hùng"}, {"hưngtrầnvăn"}, "-"},
    {{"Trần Văn Hùng"}, {"hùngtrầnvăn"}, "0"},
    {{"Trần Văn Hùng"}, {"Hung, Tran Van"}, "0"},
    {{"Hung"}, {"Hùng"}, "0"},
    {{"Hung"}, {"Hùng", "Hưng"}, "--"},
    {{"Hung", "Hùng"}, {"Hưng"}, "-"},
    {{"Hùng", "Hưng"}, {"Hung"}, "?"},
    {{"Hùng", "Hưng"}, {"Hung", "Hùng"}, "-0"},
    {{"Hùng", "Hưng"}, {"HƯNG", "Hu\314\200ng"}, "10"},
    {{"Hélene"}, {"Heléne"}, "-"},
    {{"कमल"}, {"कमला"}, "-"},
    {{"सीमा"}, {"सोमा"}, "-"},
    {{"มานี"}, {"มานู"}, "-"},
    {{"カトウ"}, {"ガトウ"}, "-"},
    {{"حَسَن"}, {"حسن"}, "0"},
    {{"حَسَن"}, {"حُسْن"}, "-"},
    {{"Hu\377"}, {"Hu\303"}, "-"},
};

static void only_a_spelling_without_accents_matches_another(void **unused)
{
    (void)unused;
    for (size_t r = 0; r < countof(rows); r++) {
        struct person ours[MOST], theirs[MOST];
        const struct person *known[MOST], *sought[MOST];
        char found[MOST + 1] = "";
        for (size_t i = 0; i < MOST; i++) {
            ours[i] = (struct person){.name = rows[r].known[i]};
            theirs[i] = (struct person){.name = rows[r].sought[i]};
            known[i] = ours[i].name ? &ours[i] : NULL;
            sought[i] = theirs[i].name ? &theirs[i] : NULL;
        }
        owned_mem struct people_match *matches = people_match(known, MOST, sought, MOST);
        for (size_t i = 0; i < MOST && sought[i]; i++)
            found[i] = "01-?"[matches[i].known < MOST ? matches[i].known
                                                      : (size_t)MOST + matches[i].is_ambiguous];
        assert_string_equal(found, rows[r].found);
    }
}

static void a_login_does_not_join_two_spellings(void **unused)
{
    (void)unused;
    const struct person *known = &(struct person){.name = "Hùng Lê", .email = "hung.le@x.org"};
    const struct person *sought = &(struct person){.name = "Hưng Lê"};
    owned_mem struct people_match *match = people_match(&known, 1, &sought, 1);
    assert_int_equal(match->known, PEOPLE_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_spelling_without_accents_matches_another),
        cmocka_unit_test(a_login_does_not_join_two_spellings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
