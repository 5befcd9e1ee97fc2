/* The pool beside a real event loop. */
#include "node/pool.h"

#include <event2/event.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct task {
    struct pool_job job;
    int slices;               /* that are left; below 0: no end */
    const atomic_bool *until; /* a slice lasts until this is set; or NULL */
    atomic_bool has_begun;
    pthread_t thread;
    int place; /* in the order of ends; 0: it has not ended */
    struct task *next;
};

static struct event_base *base;
static struct pool *pool;
static int ended;

static bool step(struct pool_job *job)
{
    struct task *self = (struct task *)job;
    self->thread = pthread_self();
    self->has_begun = true;
    while (self->until && !*self->until)
        sched_yield();
    return self->slices < 0 || --self->slices > 0;
}

static void done(struct pool_job *job)
{
    struct task *self = (struct task *)job;
    self->place = ++ended;
    if (self->next)
        pool_submit(pool, 0, &self->next->job);
}

#define TASK(...) {.job = {.step = step, .done = done}, __VA_ARGS__}

static int set_up(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    base = event_base_new();
    pool = pool_start(base, &(struct pool_spec){.queues = 2, .done_at_once = 1}, &err);
    ended = 0;
    return pool ? 0 : -1;
}

static int tear_down(void **unused)
{
    (void)unused;
    pool_stop(pool);
    event_base_free(base);
    return 0;
}

static void wait_for_ends(int count)
{
    while (ended < count)
        event_base_loop(base, EVLOOP_ONCE);
}

static void a_short_job_passes_an_endless_one_that_can_be_cancelled(void **unused)
{
    (void)unused;
    struct task endless = TASK(.slices = -1), brief = TASK(.slices = 3);
    pool_submit(pool, 0, &endless.job);
    pool_submit(pool, 0, &brief.job);
    wait_for_ends(1);
    assert_int_equal(brief.place, 1);
    pool_cancel(&endless.job);
    wait_for_ends(2);
    assert_false(pthread_equal(endless.thread, pthread_self()));
    assert_int_equal(pool_outstanding(pool), 0);
}

static void a_long_slice_delays_only_its_own_queue(void **unused)
{
    (void)unused;
    atomic_bool is_released = false;
    struct task stuck = TASK(.slices = 1, .until = &is_released);
    struct task behind = TASK(.slices = 1), beside = TASK(.slices = 1);
    pool_submit(pool, 0, &stuck.job);
    pool_submit(pool, 0, &behind.job);
    pool_submit(pool, 1, &beside.job);
    wait_for_ends(1);
    assert_int_equal(beside.place, 1);
    pool_cancel(&behind.job);
    is_released = true;
    wait_for_ends(3);
    assert_false(behind.has_begun);
}

static void a_flush_waits_for_the_jobs_that_others_submit(void **unused)
{
    (void)unused;
    struct task last = TASK(.slices = 3), first = TASK(.slices = 3, .next = &last);
    pool_submit(pool, 1, &first.job);
    pool_flush(pool);
    assert_int_equal(first.place, 1);
    assert_int_equal(last.place, 2);
    assert_int_equal(last.slices, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_short_job_passes_an_endless_one_that_can_be_cancelled),
        TEST(a_long_slice_delays_only_its_own_queue),
        TEST(a_flush_waits_for_the_jobs_that_others_submit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
