/* A module of the instructor's: functions that its source has, and tests that end their process. */
#include "proto/base/hash.h"
#include "runner/job/engine.h"
#include "runner/job/verdict_function.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <msgpack.h>
#include <string.h>

#define MODULE "tests/test_a.py"

/* ---- verbs ---- */

static struct verdict verdict;
static struct verdict_result result;
static struct buf cases;
static struct job_end end;
static uint64_t number;
static msgpack_packer packer;
static struct buf packet;

static const struct job_points points[] = {
    {.test = "test_b", .milli = 2000},
    {.test = "test_a.py::test_*", .milli = 3000},
    {.marker = "slow", .milli = 500},
};
static const struct job_given given = {.points = points, .point_count = 3};

static const struct job_points format_points[] = {
    {.test = MODULE "::test_a", .milli = 1000, .is_of_format = true},
    {.test = MODULE "::test_b", .milli = 1000, .is_of_format = true},
    {.test = "*_b", .milli = 7000},
};
static const struct job_given with_format = {
    .points = format_points, .point_count = 3, .has_credit = true};

static int append(void *to, const char *bytes, size_t len)
{
    buf_append(to, bytes, len);
    return 0;
}

static void put_text(const char *value)
{
    msgpack_pack_str_with_body(&packer, value, strlen(value));
}

/* A record of numbers only. */
static void say(enum record_kind kind, size_t count, const uint64_t *values)
{
    buf_clear(&packet);
    msgpack_packer_init(&packer, &packet, append);
    msgpack_pack_array(&packer, count + 2);
    msgpack_pack_uint64(&packer, number++);
    msgpack_pack_int(&packer, (int)kind);
    for (size_t i = 0; i < count; i++)
        msgpack_pack_uint64(&packer, values[i]);
}

static void sent(void) { verdict_take(&verdict, packet.data, packet.len); }

static void process_begins(void)
{
    number = 0;
    say(RECORD_BEGIN, 1, (uint64_t[]){RECORD_VERSION});
    sent();
}

static void begin_module(void)
{
    verdict_init(&verdict, JOB_RUN, MODULE);
    verdict.given = &given;
    buf_clear(&cases);
    process_begins();
}

static void listed(const char *name, const char *marker)
{
    say(RECORD_LISTED, 0, NULL);
    packet.data[0] = (char)0x94; /* two fields more */
    put_text(name);
    msgpack_pack_array(&packer, marker != NULL);
    if (marker)
        put_text(marker);
    sent();
}

static void collected(const char *name)
{
    char id[100];
    snprintf(id, sizeof(id), MODULE "::%s", name);
    say(RECORD_COLLECTED, 1, (uint64_t[]){verdict.case_count});
    packet.data[0] = (char)0x94;
    msgpack_pack_array(&packer, 1);
    put_text(id);
    sent();
}

static void turn(uint64_t index, uint64_t begins)
{
    say(RECORD_TURN, 2, (uint64_t[]){index, begins});
    sent();
}

static void phase(uint64_t index, enum record_when when, enum record_outcome outcome)
{
    say(RECORD_PHASE, 4, (uint64_t[]){index, when, outcome, 1000});
    packet.data[0] = (char)0x9b;
    for (unsigned i = 0; i < 4; i++)
        put_text("");
    msgpack_pack_uint64(&packer, 0);
    sent();
}

static void ran(uint64_t index, enum record_outcome outcome)
{
    turn(index, 1);
    phase(index, RECORD_SETUP, RECORD_PASSED);
    phase(index, RECORD_CALL, outcome);
    phase(index, RECORD_TEARDOWN, RECORD_PASSED);
    turn(index, 0);
}

static void ended(void)
{
    say(RECORD_END, 4, (uint64_t[]){0, verdict.case_count, 0, 0});
    sent();
}

static void problem(const char *id, enum record_outcome outcome, const char *message)
{
    say(RECORD_PROBLEM, 0, NULL);
    packet.data[0] = (char)0x96;
    put_text(id);
    msgpack_pack_uint64(&packer, outcome);
    put_text(message);
    put_text("a traceback");
    sent();
}

static bool goes_on_after(struct job_end how)
{
    end = how;
    return verdict_next(&verdict, &end);
}

static void judged(void) { verdict_conclude(&verdict, &end, "words", &cases, &result); }

static void came_to(const char *name, uint32_t good, uint32_t bad)
{
    uint64_t id = hash_u64(name, strlen(name));
    for (size_t i = 0; i < verdict.function_count; i++) {
        if (verdict.sums[i].id != id)
            continue;
        assert_int_equal(verdict.sums[i].good, good);
        assert_int_equal(verdict.sums[i].bad, bad);
        return;
    }
    fail_msg("%s is not there", name);
}

static void over(void)
{
    verdict_fini(&verdict);
    buf_fini(&packet);
    buf_fini(&cases);
}

/* ---- stories ---- */

static void tests_are_summed_up_by_function(void **unused)
{
    (void)unused;
    begin_module();
    listed("test_a", NULL);
    listed("TestA::test_b", NULL);
    listed("test_gone", NULL);
    collected("test_a[x::y[0]]");
    collected("test_a[1]");
    collected("TestA::test_b");
    collected("test_made");
    for (unsigned i = 0; i < 4; i++)
        ran(i, i == 1 ? RECORD_FAILED : i == 2 ? RECORD_SKIPPED : RECORD_PASSED);
    ended();
    assert_false(goes_on_after((struct job_end){0}));
    judged();
    came_to("test_a", 1, 1);
    came_to("TestA::test_b", 0, 0);
    came_to("test_made", 1, 0);
    came_to("test_gone", 0, 1);
    assert_int_equal(result.outcome, OUTCOME_ERROR);
    assert_non_null(strstr(cases.data, "it was not collected"));
    over();
}

static void a_module_that_is_not_imported_fails_in_each_function(void **unused)
{
    (void)unused;
    begin_module();
    listed("test_a", NULL);
    listed("test_b", NULL);
    problem(MODULE, RECORD_FAILED, "ModuleNotFoundError: No module named 'calc'");
    ended();
    assert_false(goes_on_after((struct job_end){0}));
    judged();
    came_to("test_a", 0, 1);
    came_to("test_b", 0, 1);
    assert_int_equal(result.counts.errors, 2);
    assert_int_equal(result.blame, BLAME_PROJECT);
    assert_non_null(strstr(cases.data, MODULE " cannot be imported: No module named 'calc'"));
    over();

    begin_module();
    listed("test_a", NULL);
    problem(MODULE, RECORD_SKIPPED, "no network");
    ended();
    end = (struct job_end){0};
    judged();
    came_to("test_a", 0, 0);
    assert_int_equal(result.outcome, OUTCOME_SKIPPED);
    over();
}

static void what_ends_a_process_costs_one_test(void **unused)
{
    (void)unused;
    begin_module();
    collected("test_a");
    collected("test_b");
    collected("test_c");
    ran(0, RECORD_PASSED);
    turn(1, 1);
    assert_true(goes_on_after((struct job_end){.wait_status = SIGSEGV}));
    process_begins();
    ran(2, RECORD_PASSED);
    ended();
    assert_false(goes_on_after((struct job_end){0}));
    judged();
    came_to("test_a", 1, 0);
    came_to("test_b", 0, 1);
    came_to("test_c", 1, 0);
    assert_non_null(strstr(cases.data, "SIGSEGV"));
    assert_int_equal(result.outcome, OUTCOME_ERROR);
    over();
}

static void a_replay_that_ends_a_process_costs_no_test(void **unused)
{
    (void)unused;
    begin_module();
    collected("test_a");
    turn(0, 3);
    turn(0, 3);
    assert_true(goes_on_after((struct job_end){.late_ms = 30000, .wait_status = SIGKILL}));
    assert_int_equal(verdict.replayed, 2);
    process_begins();
    ran(0, RECORD_PASSED);
    assert_int_equal(verdict.replayed, 0);
    ended();
    assert_false(goes_on_after((struct job_end){0}));
    judged();
    came_to("test_a", 1, 0);
    over();
}

static void a_test_over_its_time_has_failed(void **unused)
{
    (void)unused;
    begin_module();
    collected("test_a");
    turn(0, 1);
    phase(0, RECORD_SETUP, RECORD_PASSED);
    phase(0, RECORD_CALL, RECORD_PASSED); /* it hangs in its teardown */
    assert_false(goes_on_after((struct job_end){.late_ms = 30000, .wait_status = SIGKILL}));
    judged();
    came_to("test_a", 0, 1);
    assert_string_equal(verdict.sums[0].late, "test_a");
    assert_int_equal(result.outcome, OUTCOME_FAILED);
    assert_string_equal(result.message, "did not finish within 30 s (test_timeout)");
    assert_non_null(strstr(cases.data, "\"time\":30"));
    over();
}

static void ends_of_the_whole_module_are_no_tests_fault(void **unused)
{
    (void)unused;
    const struct job_end whole[] = {
        {.cancelled = true},
        {.lost = true},
        {.struck = JOB_LIMIT_WALL, .used = 2, .allowed = 1},
        {.struck = JOB_LIMIT_CPU, .used = 2, .allowed = 1},
        {.foreign_record = true},
    };
    for (size_t i = 0; i < sizeof(whole) / sizeof(whole[0]); i++) {
        begin_module();
        collected("test_a");
        collected("test_b");
        turn(0, 1);
        assert_false(goes_on_after(whole[i]));
        judged();
        assert_int_not_equal(result.outcome, OUTCOME_PASSED);
        came_to("test_b", 0, 1);
        over();
    }
}

/* What dies before any test runs would die again. */
static void a_module_that_dies_while_it_is_imported_ends(void **unused)
{
    (void)unused;
    begin_module();
    listed("test_a", NULL);
    assert_false(goes_on_after((struct job_end){.wait_status = SIGSEGV}));
    judged();
    came_to("test_a", 0, 1);
    assert_int_equal(result.outcome, OUTCOME_CRASHED);
    over();
}

static void a_later_process_cannot_mend_what_failed(void **unused)
{
    (void)unused;
    begin_module();
    collected("test_a");
    collected("test_b");
    collected("test_c");
    ran(0, RECORD_FAILED);
    turn(1, 1);
    assert_true(goes_on_after((struct job_end){.wait_status = SIGSEGV}));
    process_begins();
    ran(0, RECORD_PASSED);
    ran(1, RECORD_PASSED);
    ran(2, RECORD_PASSED);
    ended();
    assert_false(goes_on_after((struct job_end){0}));
    judged();
    came_to("test_a", 0, 1);
    came_to("test_b", 0, 1);
    came_to("test_c", 1, 0);
    over();
}

static void processes_are_bounded(void **unused)
{
    (void)unused;
    begin_module();
    for (unsigned i = 0; i < VERDICT_PROCESSES_MAX + 2; i++)
        collected("test_a");
    for (unsigned i = 0; i < VERDICT_PROCESSES_MAX; i++) {
        turn(i, 1);
        assert_int_equal(goes_on_after((struct job_end){.wait_status = SIGSEGV}),
                         i + 1 < VERDICT_PROCESSES_MAX);
        process_begins();
    }
    judged();
    came_to("test_a", 0, VERDICT_PROCESSES_MAX + 2);
    assert_non_null(strstr(cases.data, "the limit of a module"));
    over();
}

static void the_next_process_is_told_what_is_done(void **unused)
{
    (void)unused;
    owned_buf known = BUF_INIT;
    const char *id = MODULE "::test_b";
    begin_module();
    collected("test_a");
    collected("test_b");
    ran(0, RECORD_PASSED);
    verdict_write_known(&verdict, &known);
    assert_int_equal(known.len, 18);
    assert_int_equal(known.data[8], 1);
    assert_int_equal(known.data[17], 0);
    uint64_t key = hash_u64(id, strlen(id));
    assert_int_equal((uint8_t)known.data[9], key & 0xff);
    over();
}

static void the_closest_row_of_points_wins(void **unused)
{
    (void)unused;
    const struct {
        const char *name, *marker;
        uint32_t milli;
    } rows[] = {{"TestA::test_b", NULL, 3000},
                {"test_c", "slow", 3000},
                {"TestA::check", "slow", 500},
                {"check", NULL, 0}};
    begin_module();
    for (unsigned i = 0; i < 4; i++)
        listed(rows[i].name, rows[i].marker);
    end = (struct job_end){0};
    judged();
    for (unsigned i = 0; i < 4; i++) {
        for (size_t k = 0; k < verdict.function_count; k++) {
            if (verdict.sums[k].id == hash_u64(rows[i].name, strlen(rows[i].name)))
                assert_int_equal(verdict.sums[k].milli, rows[i].milli);
        }
    }
    over();
    const char *const from_far_to_close[] = {"x",
                                             "test_*",
                                             "test_a*",
                                             "test_add",
                                             "TestC::test_add",
                                             "a.py::test_add",
                                             "t/a.py::TestC::test_add"};
    unsigned last = 0;
    for (unsigned i = 0; i < 7; i++) {
        struct job_points row = {.test = from_far_to_close[i]};
        unsigned fit = verdict_points_fit(&row, "t/a.py", "TestC::test_add");
        assert_true(i == 0 ? fit == 0 : fit > last);
        last = fit;
    }
    struct job_points other = {.test = "b/a.py::test_add"};
    assert_int_equal(verdict_points_fit(&other, "t/a.py", "test_add"), 0);
}

/* ---- credit ---- */

static void begin_format(void)
{
    begin_module();
    verdict.given = &with_format;
}

/* In whole points. */
static void told(uint64_t index, int64_t of, int64_t score, enum visibility visibility)
{
    say(RECORD_CREDIT, 1, (uint64_t[]){index});
    packet.data[0] = (char)0x9a;
    msgpack_pack_int64(&packer, of * CREDIT_POINT);
    msgpack_pack_int64(&packer, score * CREDIT_POINT);
    msgpack_pack_uint64(&packer, visibility);
    msgpack_pack_uint64(&packer, 0);
    put_text("Adds");
    put_text("");
    put_text("");
    sent();
}

static const struct job_function *sum_of(const char *name)
{
    for (size_t i = 0; i < verdict.function_count; i++)
        if (strcmp(verdict.sums[i].name, name) == 0)
            return &verdict.sums[i];
    return NULL;
}

static void a_score_counts_if_the_test_ran_to_its_end(void **unused)
{
    (void)unused;
    static const char *const names[] = {"test_a[1]", "test_a[2]", "test_b", "test_c", "test_d"};
    static const int64_t scores[] = {3, 7, 4, -1, 5};
    begin_format();
    for (unsigned i = 0; i < 5; i++) {
        collected(names[i]);
        told(i, 5, scores[i], i == 4 ? VISIBILITY_COUNT : VISIBILITY_ALL);
    }
    for (unsigned i = 0; i < 4; i++)
        ran(i, i == 2 ? RECORD_FAILED : RECORD_PASSED);
    told(0, 5, 5, VISIBILITY_ALL); /* too late */
    turn(4, 1);
    assert_false(goes_on_after((struct job_end){.wait_status = SIGSEGV}));
    judged();
    came_to("test_a", 1, 1);
    came_to("test_c", 0, 1);
    assert_int_equal(sum_of("test_a")->credit.points, 10 * CREDIT_POINT);
    assert_int_equal(sum_of("test_a")->credit.earned, 10 * CREDIT_POINT);
    assert_int_equal(sum_of("test_b")->credit.earned, 4 * CREDIT_POINT);
    assert_int_equal(sum_of("test_c")->credit.earned, -CREDIT_POINT);
    assert_int_equal(sum_of("test_d")->credit.earned, 0);
    assert_int_equal(sum_of("test_d")->credit.visibility, VISIBILITY_COUNT);
    assert_int_equal(sum_of("test_a")->milli, 1000);
    assert_int_equal(sum_of("test_b")->milli, 7000); /* the vaguer row is of testmesh.ini */
    assert_non_null(strstr(cases.data, "\"points\":5,\"earned\":3,"));
    assert_non_null(strstr(cases.data, "\"title\":\"Adds\""));
    over();
}

static void credit_needs_a_format(void **unused)
{
    (void)unused;
    begin_module();
    collected("test_a");
    told(0, 5, 5, VISIBILITY_ALL);
    assert_non_null(verdict.tampered);
    over();
}

static void warned(const char *category, const char *message)
{
    say(RECORD_WARNED, 0, NULL);
    packet.data[0] = (char)0x97;
    put_text("");
    put_text(category);
    put_text(message);
    put_text("");
    msgpack_pack_uint64(&packer, 0);
    sent();
}

static void the_notes_of_a_format_are_kept_once(void **unused)
{
    (void)unused;
    begin_format();
    warned("Note", "cell 3 raises\nits details");
    warned("UserWarning", "no note");
    warned("Note", "cell 3 raises");
    warned("Note", "cell 4 is missing");
    ended();
    judged();
    assert_string_equal(result.notes, "cell 3 raises\ncell 4 is missing\n");
    over();
}

static void run_for(const char *second, int64_t score, enum visibility visibility)
{
    begin_format();
    collected("test_a");
    collected(second);
    for (unsigned i = 0; i < 2; i++) {
        told(i, 5, i == 0 ? score : 1, visibility);
        ran(i, RECORD_FAILED);
    }
    ended();
}

static void of_two_runs_the_better_score_counts_once(void **unused)
{
    (void)unused;
    for (int64_t score = 1; score <= 3; score += 2) {
        run_for("took 1 s", score, VISIBILITY_NAME);
        struct verdict together = verdict;
        run_for("took 2 s", 2, VISIBILITY_ALL);
        end = (struct job_end){0};
        verdict_join(&verdict, &together, &end);
        judged();
        assert_int_equal(sum_of("test_a")->credit.earned, (score > 2 ? score : 2) * CREDIT_POINT);
        assert_int_equal(sum_of("test_a")->credit.visibility, VISIBILITY_NAME);
        assert_int_equal(result.counts.failed, 2);
        verdict_fini(&together);
        over();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tests_are_summed_up_by_function),
        cmocka_unit_test(a_module_that_is_not_imported_fails_in_each_function),
        cmocka_unit_test(what_ends_a_process_costs_one_test),
        cmocka_unit_test(a_replay_that_ends_a_process_costs_no_test),
        cmocka_unit_test(a_test_over_its_time_has_failed),
        cmocka_unit_test(ends_of_the_whole_module_are_no_tests_fault),
        cmocka_unit_test(a_module_that_dies_while_it_is_imported_ends),
        cmocka_unit_test(a_later_process_cannot_mend_what_failed),
        cmocka_unit_test(processes_are_bounded),
        cmocka_unit_test(the_next_process_is_told_what_is_done),
        cmocka_unit_test(the_closest_row_of_points_wins),
        cmocka_unit_test(a_score_counts_if_the_test_ran_to_its_end),
        cmocka_unit_test(credit_needs_a_format),
        cmocka_unit_test(the_notes_of_a_format_are_kept_once),
        cmocka_unit_test(of_two_runs_the_better_score_counts_once),
    };
    return cmocka_run_group_tests_name("given", tests, NULL, NULL);
}
