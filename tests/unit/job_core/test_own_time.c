#include "runner/job/own_time.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define THREADS 8
#define STEP_MS 100

/* A job on a machine that a test makes up. */
struct world {
    struct own_time clock;
    struct own_span start;
    struct own_sample sample;
    struct tree_thread threads[THREADS];
};

/* The times of one step, in ms. */
struct step {
    unsigned worked;  /* by each thread */
    unsigned waited;  /* likewise */
    unsigned ended;   /* CPU time of processes that no sample sees */
    unsigned outside; /* CPU time of the rest of the machine */
};

static void begin(struct world *self, size_t threads)
{
    *self = (struct world){.sample = {.now_ms = 5000, .paused_ms = 70, .machine_ms = 900}};
    own_time_init(&self->clock, &self->sample);
    for (size_t i = 0; i < threads; i++)
        self->threads[i].id = (pid_t)(10 * (i + 1));
    self->sample.threads = self->threads;
    self->sample.thread_count = threads;
    own_time_add_sample(&self->clock, &self->sample);
    self->start = own_time_at(&self->clock, self->sample.now_ms);
}

static void run(struct world *self, unsigned steps, struct step step)
{
    struct own_sample *sample = &self->sample;
    uint64_t cpu_ms = step.worked * sample->thread_count + step.ended;
    while (steps-- > 0) {
        for (size_t i = 0; i < sample->thread_count; i++) {
            self->threads[i].worked_us += (uint64_t)step.worked * 1000;
            self->threads[i].waited_us += (uint64_t)step.waited * 1000;
        }
        sample->now_ms += STEP_MS;
        sample->cpu_ms += cpu_ms;
        sample->machine_ms += cpu_ms + step.outside;
        own_time_add_sample(&self->clock, sample);
    }
}

static struct own_span end(struct world *self)
{
    own_time_fini(&self->clock);
    return own_time_since(&self->clock, &self->start, self->sample.now_ms);
}

static uint64_t counted(const struct own_span *span)
{
    return own_span_counted_ms(span, OWN_TIME_SLOWEST);
}

static void computing_and_sleeping_count(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    run(&world, 5, (struct step){.worked = 100});
    run(&world, 5, (struct step){.outside = 200});
    struct own_span span = end(&world);
    assert_true(own_span_is_over(&span, 1000));
    assert_false(own_span_is_over(&span, 1001));
    assert_int_equal(own_span_judge(&span, 1000).kind, DISTURBANCE_NONE);
}

static void waiting_is_forgiven_in_full(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    run(&world, 100, (struct step){.worked = 5, .waited = 95, .outside = 195});
    struct own_span span = end(&world);
    assert_int_equal(counted(&span), 500);
    assert_int_equal(own_span_counted_ms(&span, 2), 5000);
    struct disturbance found = own_span_judge(&span, 0);
    assert_int_equal(found.kind, DISTURBANCE_FAILED);
    assert_int_equal(found.percent, 95);
    assert_false(found.is_pause);
    assert_int_equal(own_span_judge(&span, 501).kind, DISTURBANCE_LATE_PROVEN);
    assert_int_equal(own_span_judge(&span, 500).kind, DISTURBANCE_NONE);
}

static void a_wait_that_is_reported_late_is_forgiven(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    run(&world, 2, (struct step){0});
    run(&world, 1, (struct step){.worked = 20, .waited = 280});
    struct own_span span = end(&world);
    assert_int_equal(counted(&span), 20);
}

static void a_pause_is_forgiven_unless_the_job_ran_on(void **state)
{
    (void)state;
    for (unsigned worked = 0; worked <= 6100; worked += 6100) {
        struct world world;
        begin(&world, 1);
        world.sample.now_ms += 6000;
        world.sample.paused_ms += 6000;
        world.threads[0].worked_us += (uint64_t)worked * 1000;
        run(&world, 10, (struct step){0});
        struct own_span span = end(&world);
        struct disturbance found = own_span_judge(&span, 1000);
        assert_int_equal(counted(&span), worked ? 7000 : 1000);
        assert_int_equal(found.kind, worked ? DISTURBANCE_NONE : DISTURBANCE_LATE_PROVEN);
        assert_int_equal(found.is_pause, !worked);
    }
}

static void cpu_time_is_never_excused(void **state)
{
    (void)state;
    struct world world;
    begin(&world, THREADS);
    run(&world, 5, (struct step){.worked = 25, .waited = 75});
    run(&world, 5, (struct step){.worked = 1, .waited = 99, .outside = 192});
    struct own_span span = end(&world);
    assert_true(own_span_is_over(&span, 1000));
    assert_false(own_span_is_over(&span, 1001));
    assert_int_equal(own_span_judge(&span, 1000).kind, DISTURBANCE_NONE);
}

static void a_parallel_test_that_gets_one_core_is_disturbed(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 2);
    run(&world, 10, (struct step){.worked = 50, .waited = 50, .outside = 100});
    struct own_span span = end(&world);
    assert_int_equal(counted(&span), 1000);
    assert_int_equal(own_span_judge(&span, 0).kind, DISTURBANCE_FAILED);
}

static void a_fifth_is_tolerated_and_more_gets_a_margin(void **state)
{
    (void)state;
    struct own_span span = {.wall_us = 2000000, .paused_us = 400000};
    assert_int_equal(own_span_judge(&span, 0).kind, DISTURBANCE_NONE);
    assert_true(own_span_is_over(&span, 1600));
    span.paused_us = 500000;
    assert_int_equal(own_span_judge(&span, 0).kind, DISTURBANCE_FAILED);
    assert_false(own_span_is_over(&span, 1001));
    assert_true(own_span_is_over(&span, 1000));
}

static void a_job_that_waits_for_itself_proves_nothing(void **state)
{
    (void)state;
    for (unsigned outside = 0; outside <= 100; outside += 100) {
        struct world world;
        begin(&world, THREADS);
        run(&world, 10, (struct step){.worked = 2, .waited = 14, .outside = outside});
        struct own_span span = end(&world);
        assert_int_equal(own_span_judge(&span, 1000).kind,
                         outside ? DISTURBANCE_LATE : DISTURBANCE_NONE);
    }
}

static void a_job_that_moves_or_changes_its_threads_proves_nothing(void **state)
{
    (void)state;
    for (int moves = 0; moves < 2; moves++) {
        struct world world;
        begin(&world, 1);
        world.sample.has_moved = moves;
        for (pid_t i = 1; i <= 100; i++) {
            if (!moves)
                world.threads[0] = (struct tree_thread){.id = 10 + i};
            run(&world, 1, (struct step){.waited = 100, .outside = 200});
        }
        struct own_span span = end(&world);
        assert_int_equal(counted(&span), 10000 / OWN_TIME_SLOWEST);
        assert_int_equal(own_span_judge(&span, 100).kind, DISTURBANCE_LATE);
    }
}

static void short_processes_wait_like_the_others(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    run(&world, 10, (struct step){.worked = 5, .waited = 15, .ended = 20});
    struct own_span span = end(&world);
    assert_int_equal(counted(&span), 250);
}

static void cpu_time_counts_once(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    run(&world, 10, (struct step){.worked = 100});
    world.sample.thread_count = 0; /* a sample misses the thread */
    run(&world, 1, (struct step){0});
    world.sample.thread_count = 1;
    run(&world, 1, (struct step){0});
    own_time_begin(&world.clock);
    world.threads[0] = (struct tree_thread){.id = 11};
    world.sample.cpu_ms = 0;
    run(&world, 1, (struct step){.worked = 10, .ended = 30});
    assert_int_equal(end(&world).cpu_us, 1040000);
}

static void a_skipped_span_neither_counts_nor_excuses(void **state)
{
    (void)state;
    struct world world;
    begin(&world, 1);
    struct own_span start = world.clock.total;
    run(&world, 10, (struct step){.worked = 50});
    struct own_span suspended = world.clock.total;
    run(&world, 1000, (struct step){0});
    world.sample.paused_ms += 100;
    run(&world, 1, (struct step){0});
    struct own_span span = own_time_since(&world.clock, &suspended, world.sample.now_ms);
    own_mark_skip(&start, &span);
    run(&world, 10, (struct step){.worked = 50});
    span = own_time_since(&world.clock, &start, world.sample.now_ms);
    assert_int_equal(own_span_counted_ms(&span, OWN_TIME_SLOWEST), 2000);
    assert_int_equal(span.paused_us, 0);
    (void)end(&world);
}

static void the_gravest_disturbance_is_described(void **state)
{
    (void)state;
    char text[160];
    struct disturbance found = {.kind = DISTURBANCE_FAILED, .percent = 63};
    disturbance_describe(found, text, sizeof text);
    assert_string_equal(text, "other processes had the CPU for 63% of the time of a failed test");
    disturbance_add(&found, (struct disturbance){DISTURBANCE_LATE, 70, true});
    disturbance_add(&found, (struct disturbance){DISTURBANCE_FAILED, 99, false});
    disturbance_describe(found, text, sizeof text);
    assert_string_equal(text, "the node was paused for 70% of the time before a timeout");
}

static void load_explains_only_failures_that_are_about_time(void **state)
{
    (void)state;
    static const char *const timed[] = {"assert time.perf_counter() - start < 1",
                                        "Too slow!",
                                        "assert run_time < 2",
                                        "subprocess.TimeoutExpired",
                                        "requests.ReadTimeout",
                                        "hypothesis.errors.DeadlineExceeded",
                                        "_queue.Empty"};
    static const char *const plain[] = {NULL, "assert 5 == 6", "RuntimeError: called 3 times",
                                        "@pytest.mark.timeout(5)\ndef test_it():\n    assert "
                                        "run(command, timeout=5).stdout == 'a'"};
    char text[160];
    for (size_t i = 0; i < sizeof timed / sizeof *timed; i++)
        assert_true(disturbance_may_explain(timed[i]));
    for (size_t i = 0; i < sizeof plain / sizeof *plain; i++)
        assert_false(disturbance_may_explain(plain[i]));
    disturbance_describe((struct disturbance){.kind = DISTURBANCE_PLAIN, .percent = 30}, text,
                         sizeof text);
    assert_string_equal(text, "other processes had the CPU for 30% of the time of a failed test");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(computing_and_sleeping_count),
        cmocka_unit_test(waiting_is_forgiven_in_full),
        cmocka_unit_test(a_wait_that_is_reported_late_is_forgiven),
        cmocka_unit_test(a_pause_is_forgiven_unless_the_job_ran_on),
        cmocka_unit_test(cpu_time_is_never_excused),
        cmocka_unit_test(load_explains_only_failures_that_are_about_time),
        cmocka_unit_test(a_parallel_test_that_gets_one_core_is_disturbed),
        cmocka_unit_test(a_fifth_is_tolerated_and_more_gets_a_margin),
        cmocka_unit_test(a_job_that_waits_for_itself_proves_nothing),
        cmocka_unit_test(a_job_that_moves_or_changes_its_threads_proves_nothing),
        cmocka_unit_test(short_processes_wait_like_the_others),
        cmocka_unit_test(cpu_time_counts_once),
        cmocka_unit_test(a_skipped_span_neither_counts_nor_excuses),
        cmocka_unit_test(the_gravest_disturbance_is_described),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
