#include "runner/job/session_plan.h"
#include "runner/job/together.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <ctype.h>
#include <msgpack.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

/* A process of four modules, told by what it sends. */
#define MODULES 4

static const char *const paths[MODULES] = {"test_a.py", "test_b.py", "test_c.py", "test_d.py"};
static const size_t places[MODULES] = {0, 1, 2, 3};

static struct together together;
static struct verdict process;
static uint64_t number;
static struct buf packet;
static msgpack_packer packer;

static int append(void *to, const char *bytes, size_t len)
{
    buf_append(to, bytes, len);
    return 0;
}

static void begin_record(enum record_kind kind, size_t fields)
{
    buf_clear(&packet);
    msgpack_packer_init(&packer, &packet, append);
    msgpack_pack_array(&packer, fields + 2);
    msgpack_pack_uint64(&packer, number++);
    msgpack_pack_int(&packer, (int)kind);
}

static void put_text(const char *value)
{
    msgpack_pack_str_with_body(&packer, value, strlen(value));
}

static bool is_held; /* records wait, to travel in one packet */
static struct buf held;

static bool sent(void)
{
    if (!is_held)
        return verdict_take(&process, packet.data, packet.len);
    buf_append(&held, packet.data, packet.len);
    return false;
}

static int begin(void **unused)
{
    (void)unused;
    together_init(&together, paths, MODULES, NULL);
    verdict_init(&process, JOB_TOGETHER, NULL);
    process.together = &together;
    number = 0;
    begin_record(RECORD_BEGIN, 1);
    msgpack_pack_uint64(&packer, RECORD_VERSION);
    sent();
    return 0;
}

static int end(void **unused)
{
    (void)unused;
    verdict_fini(&process);
    together_fini(&together);
    buf_fini(&packet);
    return 0;
}

static void stage(size_t module, enum record_stage what)
{
    begin_record(RECORD_STAGE, 4);
    msgpack_pack_uint64(&packer, module);
    msgpack_pack_int(&packer, (int)what);
    msgpack_pack_uint64(&packer, 1500000);
    msgpack_pack_uint64(&packer, 0);
    sent();
}

/* Each letter is a test. After '-' it fails, after '~' it is skipped, after '?' nothing is reported
 * of it, and after '!' its call passes and its teardown is not reported. */
static void announces(const char *names)
{
    size_t count = 0;
    for (const char *at = names; *at; at++)
        count += isalpha(*at) != 0;
    begin_record(RECORD_COLLECTED, 2);
    msgpack_pack_uint64(&packer, 0);
    msgpack_pack_array(&packer, count);
    for (const char *at = names; *at; at++)
        if (isalpha(*at))
            put_text((char[]){*at, 0});
    sent();
}

static void collects(size_t module, const char *names)
{
    stage(module, RECORD_COLLECTS);
    announces(names);
}

static void reports(size_t index, enum record_when when, enum record_outcome outcome)
{
    begin_record(RECORD_PHASE, 9);
    msgpack_pack_uint64(&packer, index);
    msgpack_pack_int(&packer, (int)when);
    msgpack_pack_int(&packer, (int)outcome);
    msgpack_pack_uint64(&packer, 1000);
    for (unsigned i = 0; i < 4; i++)
        put_text("");
    msgpack_pack_uint64(&packer, 0);
    sent();
}

static void runs_tests(const char *names)
{
    size_t index = 0;
    for (const char *at = names; *at; at++) {
        if (!isalpha(*at))
            continue;
        char how = at > names ? at[-1] : 0;
        enum record_outcome outcome = how == '-' ? RECORD_FAILED : RECORD_PASSED;
        if (how != '?') {
            reports(index, RECORD_SETUP, RECORD_PASSED);
            reports(index, RECORD_CALL, how == '~' ? RECORD_SKIPPED : outcome);
        }
        if (how != '?' && how != '!')
            reports(index, RECORD_TEARDOWN, RECORD_PASSED);
        index++;
    }
}

static void runs(size_t module, const char *names)
{
    collects(module, names);
    stage(module, RECORD_RUNS);
    runs_tests(names);
    stage(module, RECORD_OVER);
}

static void records_are_of_the_module_whose_turn_it_is(void **unused)
{
    (void)unused;
    runs(0, "xy");
    runs(2, "x-z");
    assert_int_equal(together.modules[0].verdict.case_count, 2);
    assert_int_equal(together.modules[0].us, 1500000);
    assert_true(verdict_is_good(&together.modules[0].verdict));
    assert_false(verdict_is_good(&together.modules[1].verdict)); /* nothing is known of it */
    assert_false(verdict_is_good(&together.modules[2].verdict));
    assert_int_equal(together.over_count, 2);
    assert_null(process.tampered);
}

static void several_records_may_share_a_packet(void **unused)
{
    (void)unused;
    is_held = true;
    runs(0, "xy");
    is_held = false;
    assert_true(verdict_take(&process, held.data, held.len));
    assert_true(verdict_is_good(&together.modules[0].verdict));
    assert_null(process.tampered);
    verdict_take(&process, held.data, held.len - 1);
    assert_non_null(process.tampered);
    buf_fini(&held);
}

static void a_turn_that_nobody_has_is_tampering(void **unused)
{
    (void)unused;
    reports(0, RECORD_CALL, RECORD_PASSED);
    assert_non_null(process.tampered);
    end(NULL);
    begin(NULL);
    stage(MODULES, RECORD_RUNS);
    assert_non_null(process.tampered);
    end(NULL);
    begin(NULL);
    runs(1, "x");
    stage(1, RECORD_RUNS);
    assert_non_null(process.tampered);
}

/* ---- what runs next -------------------------------------------------------------------------- */

static enum session_state states[MODULES];
static struct session_plan plan;

static void plans(void)
{
    memset(states, 0, sizeof states);
    plan = (struct session_plan){.modules = states, .count = MODULES};
}

#define next_is(late, what, which)                                                                 \
    do {                                                                                           \
        struct session_next next = session_plan_next(&plan, late);                                 \
        assert_int_equal(next.act, what);                                                          \
        if (next.act == SESSION_RUN_ALONE) {                                                       \
            assert_int_equal(next.module, which);                                                  \
            states[next.module] = SESSION_OVER;                                                    \
        }                                                                                          \
    } while (0)

static void what_passed_is_over_and_the_others_run_alone(void **unused)
{
    (void)unused;
    plans();
    next_is(false, SESSION_RUN_TOGETHER, 0);
    runs(0, "x");
    states[0] = SESSION_OVER;
    runs(1, "-x");
    runs(3, "x");
    states[3] = SESSION_OVER;
    session_plan_shared(&plan, &together, places, true);
    next_is(false, SESSION_RUN_ALONE, 1);
    next_is(false, SESSION_RUN_ALONE, 2); /* it was never collected */
    next_is(false, SESSION_END, 0);
}

static void who_ends_the_process_runs_alone_and_the_rest_goes_on(void **unused)
{
    (void)unused;
    plans();
    next_is(false, SESSION_RUN_TOGETHER, 0);
    runs(0, "x");
    states[0] = SESSION_OVER;
    collects(1, "x");
    stage(1, RECORD_RUNS);
    session_plan_shared(&plan, &together, places, false);
    next_is(false, SESSION_RUN_TOGETHER, 0);
    assert_int_equal(states[1], SESSION_ALONE);
    assert_int_equal(states[2], SESSION_SHARES);
}

static void where_nobody_can_be_named_all_run_alone(void **unused)
{
    (void)unused;
    plans();
    next_is(false, SESSION_RUN_TOGETHER, 0);
    session_plan_shared(&plan, &together, places, false);
    for (size_t i = 0; i < MODULES; i++)
        next_is(false, SESSION_RUN_ALONE, i);
    next_is(false, SESSION_END, 0);
}

static void what_has_no_time_here_is_left(void **unused)
{
    (void)unused;
    plans();
    next_is(true, SESSION_RUN_TOGETHER, 0); /* however late: the first process begins */
    runs(0, "-x");
    stage(0, RECORD_LEAVES);
    session_plan_shared(&plan, &together, places, true);
    next_is(true, SESSION_LEAVE, 0);
    for (size_t i = 1; i < MODULES; i++)
        states[i] = SESSION_OVER;
    next_is(true, SESSION_RUN_ALONE, 0);
}

static void a_suite_that_dies_again_and_again_is_taken_apart(void **unused)
{
    (void)unused;
    plans();
    unsigned processes = 0;
    while (session_plan_next(&plan, false).act == SESSION_RUN_TOGETHER) {
        together.now = 1; /* as if it had been another one each time */
        session_plan_shared(&plan, &together, places, false);
        states[0] = SESSION_WAITS;
        processes++;
    }
    assert_int_equal(processes, SESSION_DEATHS_MAX);
}

/* ---- two runs of a module -------------------------------------------------------------------- */

static struct verdict_result result;
static struct buf lines;
/* `together` and alone: what each test came to, as runs_tests() has it. */
static void joined(const char *first, const char *alone, struct job_end how, bool has_ended)
{
    runs(0, first);
    struct verdict *before = &together.modules[0].verdict;
    struct verdict verdict;
    verdict_init(&verdict, JOB_RUN, "test_a.py");
    process.together = NULL;
    struct verdict shared = process;
    process = verdict;
    number = 0;
    begin_record(RECORD_BEGIN, 1);
    msgpack_pack_uint64(&packer, RECORD_VERSION);
    sent();
    announces(alone);
    runs_tests(alone);
    process.ended = has_ended;
    process.exit_status = 1;
    verdict_join(&process, before, &how);
    buf_clear(&lines);
    verdict_conclude(&process, &how, NULL, &lines, &result);
    verdict_fini(&process);
    process = shared;
}

#define came_to(expected) assert_string_equal(outcome_name(result.outcome), expected)
#define says(text)        assert_non_null(strstr(buf_str(&lines), text))

static void the_better_result_of_each_test_counts(void **unused)
{
    (void)unused;
    joined("x-yz", "-xyz", (struct job_end){0}, true);
    came_to("passed");
    assert_int_equal(result.counts.passed, 3);
    says("\"test\":\"x\",\"outcome\":\"passed\",\"time\":0.003,\"passes_only\":\"together\"");
    says("\"test\":\"y\",\"outcome\":\"passed\",\"time\":0.003,\"passes_only\":\"alone\"");
    says("\"test\":\"z\",\"outcome\":\"passed\",\"time\":0.003,\"times\"");
}

static void other_tests_are_not_mixed(void **unused)
{
    (void)unused;
    joined("xy-z", "-xw", (struct job_end){0}, true);
    came_to("failed");
    assert_int_equal(result.counts.passed, 2); /* two of three are more than one of two */
    assert_int_equal(result.counts.failed, 1);
}

/* Of two runs that both came to pytest's end. */
static void expect_joined(const char *first, const char *alone, struct job_counts counts)
{
    end(NULL);
    begin(NULL);
    joined(first, alone, (struct job_end){0}, true);
    if (memcmp(&result.counts, &counts, sizeof counts) != 0)
        fail_msg("\"%s\" and \"%s\" came to:\n%s", first, alone, buf_str(&lines));
    assert_int_equal(result.outcome == OUTCOME_PASSED, counts.failed + counts.errors == 0);
}

static void only_a_pass_replaces_a_failure(void **unused)
{
    (void)unused;
    expect_joined("-x", "x", (struct job_counts){.passed = 1});
    assert_int_equal(result.only_alone, 1);
    expect_joined("x", "-x", (struct job_counts){.passed = 1});
    assert_int_equal(result.only_together, 1);
    expect_joined("-x", "~x", (struct job_counts){.failed = 1});
    expect_joined("~x", "-x", (struct job_counts){.failed = 1});
    expect_joined("x", "~x", (struct job_counts){.passed = 1});
    expect_joined("~x", "x", (struct job_counts){.passed = 1});
    assert_int_equal(result.only_alone + result.only_together, 0);
}

static void a_call_without_its_teardown_is_no_pass(void **unused)
{
    (void)unused;
    expect_joined("!x", "-x", (struct job_counts){.failed = 1});
    expect_joined("-x", "!x", (struct job_counts){.failed = 1});
    expect_joined("!x", "!x", (struct job_counts){.errors = 1});
}

static void a_failure_stays_if_the_other_run_lacks_its_test(void **unused)
{
    (void)unused;
    expect_joined("x-y", "x", (struct job_counts){.passed = 1, .failed = 1});
    expect_joined("x", "x-y", (struct job_counts){.passed = 1, .failed = 1});
    expect_joined("-y", "x", (struct job_counts){.passed = 1, .failed = 1});
    expect_joined("-y", "", (struct job_counts){.failed = 1});
}

static void a_limit_that_struck_alone_takes_no_test_that_passed_before(void **unused)
{
    (void)unused;
    struct job_end late = {.struck = JOB_LIMIT_WALL, .used = 300001, .allowed = 300000};
    joined("xy-z", "x?y?z", late, false);
    came_to("timeout");
    assert_int_equal(result.counts.passed, 2);
    assert_int_equal(result.counts.failed, 1); /* z did not run alone, so its failure stays */
    assert_int_equal(result.counts.errors, 0);
}

static void a_limit_that_struck_where_all_has_passed_is_forgotten(void **unused)
{
    (void)unused;
    struct job_end late = {.struck = JOB_LIMIT_WALL, .used = 300001, .allowed = 300000};
    joined("-xy", "x?y", late, false);
    came_to("passed");
}

static void our_own_failure_is_no_result(void **unused)
{
    (void)unused;
    joined("x-y", "xy", (struct job_end){.lost = true, .text = "the server died"}, false);
    came_to("lost");
}

/* ---- faults ---------------------------------------------------------------------------------- */

static struct verdict_fault fault;

static void aborts(void)
{
    fault = (struct verdict_fault){0};
    verdict_take_fault(&process, &(struct job_end){.wait_status = SIGABRT}, NULL, &fault);
}

static void a_crash_is_a_fault_only_outside_of_a_modules_turn(void **unused)
{
    (void)unused;
    collects(0, "x");
    aborts();
    assert_string_equal(fault.text, "");
    stage(0, RECORD_NOBODY);
    aborts();
    assert_non_null(strstr(fault.text, "SIGABRT"));
    assert_int_equal(fault.exit_code, 128 + SIGABRT);
}

static int free_lines(void **unused)
{
    (void)unused;
    buf_fini(&lines);
    return 0;
}

static void a_session_ends_early_only_after_several_starts(void **unused)
{
    (void)unused;
    static const struct {
        struct session_age age;
        bool is_late;
    } rows[] = {
        {{.lasted_ms = 3600000, .start_ms = 100}, false},
        {{.lasted_ms = 9999, .start_ms = 100, .is_pressed = true}, false},
        {{.lasted_ms = 10000, .start_ms = 100, .is_pressed = true}, true},
        {{.lasted_ms = 39999, .start_ms = 8000, .is_pressed = true}, false},
        {{.lasted_ms = 40000, .start_ms = 8000, .is_pressed = true}, true},
        {{.lasted_ms = 60000, .start_ms = 100, .holds = true}, true},
        {{.lasted_ms = 159999, .start_ms = 8000, .holds = true}, false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_int_equal(session_plan_is_late(&rows[i].age), rows[i].is_late);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_are_of_the_module_whose_turn_it_is, begin, end),
        cmocka_unit_test_setup_teardown(several_records_may_share_a_packet, begin, end),
        cmocka_unit_test_setup_teardown(a_turn_that_nobody_has_is_tampering, begin, end),
        cmocka_unit_test_setup_teardown(what_passed_is_over_and_the_others_run_alone, begin, end),
        cmocka_unit_test_setup_teardown(who_ends_the_process_runs_alone_and_the_rest_goes_on, begin,
                                        end),
        cmocka_unit_test_setup_teardown(where_nobody_can_be_named_all_run_alone, begin, end),
        cmocka_unit_test_setup_teardown(what_has_no_time_here_is_left, begin, end),
        cmocka_unit_test_setup_teardown(a_suite_that_dies_again_and_again_is_taken_apart, begin,
                                        end),
        cmocka_unit_test(a_session_ends_early_only_after_several_starts),
        cmocka_unit_test_setup_teardown(the_better_result_of_each_test_counts, begin, end),
        cmocka_unit_test_setup_teardown(other_tests_are_not_mixed, begin, end),
        cmocka_unit_test_setup_teardown(a_limit_that_struck_alone_takes_no_test_that_passed_before,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_limit_that_struck_where_all_has_passed_is_forgotten,
                                        begin, end),
        cmocka_unit_test_setup_teardown(only_a_pass_replaces_a_failure, begin, end),
        cmocka_unit_test_setup_teardown(a_call_without_its_teardown_is_no_pass, begin, end),
        cmocka_unit_test_setup_teardown(a_failure_stays_if_the_other_run_lacks_its_test, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_crash_is_a_fault_only_outside_of_a_modules_turn, begin,
                                        end),
        cmocka_unit_test_setup_teardown(our_own_failure_is_no_result, begin, end),
    };
    return cmocka_run_group_tests_name("together", tests, NULL, free_lines);
}
