/* The table of rules, held to the switches that the releases have stored. */
#include "node/doc/rules.h"

#include "node/doc/doc.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void rows_with_one_stored_fact_agree(void **unused)
{
    (void)unused;
    static const struct {
        const char *name, *rerun;
        enum rule_switch which;
        unsigned value;
    } rows[] = {
#define RULE(name, release, which, value, rerun, sentence) {#name, #rerun, SWITCH_##which, value},
#include "node/doc/rules.tbl"
    };
    for (enum rule a = 0; a < RULE_COUNT; a++) {
        assert_true(rows[a].value > 0 && rules_first_version(a) <= DOC_VERSION);
        assert_true(rows[a].which != SWITCH_VERSION || rows[a].value == rules_first_version(a));
        for (enum rule b = 0; b < RULE_COUNT; b++) {
            bool is_earlier = rules_first_version(a) < rules_first_version(b);
            if (rows[a].which == rows[b].which &&
                (is_earlier != (rows[a].value < rows[b].value) ||
                 (rows[a].value == rows[b].value && strcmp(rows[a].rerun, rows[b].rerun) != 0)))
                fail_msg("%s and %s disagree", rows[a].name, rows[b].name);
        }
    }
}

static void each_occasion_chooses_as_released(void **unused)
{
    (void)unused;
    static const struct {
        enum rules_occasion occasion;
        unsigned mesh, earlier; /* protocol versions */
        struct rules chosen;    /* in the order of enum rule_switch */
    } cases[] = {
        {RULES_FOR_UPLOAD, 3, 0, {{0, 0, 0, 0, 0, 0, 0}}},
        {RULES_FOR_UPLOAD, 4, 0, {{1, 0, 0, 1, 0, 0, 0}}},
        {RULES_FOR_UPLOAD, 5, 0, {{2, 0, 0, 1, 1, 0, 0}}},
        {RULES_FOR_UPLOAD, 6, 0, {{3, 0, 1, 1, 1, 1, 0}}},
        {RULES_FOR_UPLOAD, 7, 0, {{4, 7, 1, 1, 1, 1, 1}}},
        {RULES_FOR_SEARCH, 7, 0, {{0, 7, 1, 0, 0, 0, 0}}},
        {RULES_FOR_NEW_TESTS, 7, 4, {{4, 7, 1, 1, 0, 0, 0}}},
        {RULES_FOR_NEW_TESTS, 7, 5, {{4, 7, 1, 1, 1, 1, 1}}},
        {RULES_FOR_ATTEMPT, 7, 5, {{2, 7, 1, 1, 1, 0, 0}}},
        {RULES_FOR_RERUN, 7, 3, {{1, 7, 1, 0, 0, 0, 0}}},
        {RULES_FOR_RERUN, 7, 6, {{3, 7, 1, 1, 1, 1, 0}}},
        {RULES_FOR_RERUN, 5, 7, {{4, 0, 0, 1, 1, 1, 1}}},
        {RULES_FOR_PARTIAL_RERUN, 5, 7, {{4, 7, 0, 1, 1, 1, 1}}},
        {RULES_FOR_NEW_SETUP, 7, 4, {{4, 7, 1, 1, 0, 0, 0}}},
    };
    for (size_t i = 0; i < countof(cases); i++) {
        struct rules chosen = rules_choose(cases[i].occasion, rules_of_mesh(cases[i].mesh),
                                           rules_of_mesh(cases[i].earlier));
        if (memcmp(&chosen, &cases[i].chosen, sizeof chosen) != 0)
            fail_msg("case %zu", i);
    }
}

static void a_current_mesh_has_all_names(void **unused)
{
    (void)unused;
    owned_buf names = BUF_INIT;
    rules_put_names(rules_of_request(NULL), &names);
    assert_int_equal(names.len, 0);
    rules_put_names(rules_of_mesh(DOC_VERSION), &names);
    assert_string_equal(buf_str(&names), rules_all_names);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_with_one_stored_fact_agree),
        cmocka_unit_test(each_occasion_chooses_as_released),
        cmocka_unit_test(a_current_mesh_has_all_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
