/* The rule on simulated machines, whose modules work and sleep in turn and share cores and memory.
 * What it reaches is held against fixed numbers of slots on the same machine. */
#include "node/slots/pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define MODULES_MAX 200
#define STEP_MS     5
#define MEASURED_MS 500 /* the size of modules is measured seldomer than the rest */
#define GROWN_MS    1000
#define MIB         (UINT64_C(1) << 20)
#define GIB         (UINT64_C(1) << 30)

struct module {
    double work_ms; /* then it sleeps, then it works again */
    double sleep_ms;
    double more_ms;
    uint64_t bytes; /* when it has run for GROWN_MS */
    double age_ms;
    bool is_running;
};

struct machine {
    unsigned cores;
    uint64_t memory_bytes;
    unsigned strangers; /* other processes that compute all the time */
    unsigned fixed;     /* slots; 0: by the rule */
    struct module modules[MODULES_MAX];
    size_t count;
    /* What came of it. */
    double took_ms;
    unsigned most_busy;
    unsigned changes;    /* of the number of slots */
    double crowded;      /* modules that waited for a core, on average */
    uint64_t least_free; /* bytes */
};

static const struct module sleeper = {
    .work_ms = 110, .sleep_ms = 1200, .more_ms = 10, .bytes = 60 * MIB};
/* With a gap in it, as when a file is read. */
static const struct module worker = {
    .work_ms = 110, .sleep_ms = 20, .more_ms = 400, .bytes = 60 * MIB};

static void add(struct machine *self, size_t count, struct module module)
{
    assert_true(self->count + count <= MODULES_MAX);
    while (count-- > 0)
        self->modules[self->count++] = module;
}

static bool wants_core(const struct module *module)
{
    return module->is_running && (module->work_ms > 0 || module->sleep_ms <= 0);
}

static void advance(struct module *module, double share)
{
    module->age_ms += STEP_MS;
    if (module->work_ms > 0)
        module->work_ms -= STEP_MS * share;
    else if (module->sleep_ms > 0)
        module->sleep_ms -= STEP_MS;
    else
        module->more_ms -= STEP_MS * share;
    module->is_running = module->work_ms > 0 || module->sleep_ms > 0 || module->more_ms > 0;
}

static uint64_t bytes_of(const struct module *module)
{
    double part = module->age_ms < GROWN_MS ? module->age_ms / GROWN_MS : 1;
    return module->is_running ? (uint64_t)((double)module->bytes * part) : 0;
}

/* What all modules together are now. */
struct seen {
    unsigned busy;
    unsigned wanting;
    uint64_t bytes;
    uint64_t largest;
};

static struct seen look(const struct machine *self)
{
    struct seen seen = {0};
    for (size_t i = 0; i < self->count; i++) {
        const struct module *module = &self->modules[i];
        uint64_t bytes = bytes_of(module);
        seen.busy += module->is_running;
        seen.wanting += wants_core(module);
        seen.bytes += bytes;
        seen.largest = bytes > seen.largest ? bytes : seen.largest;
    }
    return seen;
}

static void step(struct machine *self)
{
    struct seen seen = look(self);
    unsigned wanted = seen.wanting + self->strangers;
    double share = wanted > self->cores ? (double)self->cores / wanted : 1;
    self->most_busy = seen.busy > self->most_busy ? seen.busy : self->most_busy;
    if (seen.wanting > self->cores)
        self->crowded += (seen.wanting - self->cores) * STEP_MS;
    for (size_t i = 0; i < self->count; i++)
        if (self->modules[i].is_running)
            advance(&self->modules[i], share);
    self->took_ms += STEP_MS;
}

/* Runs all modules in their order. */
static void run(struct machine *self)
{
    struct pace pace = {
        .least = self->cores, .most = 8 * self->cores, .cores = self->cores, .slots = self->cores};
    struct pace_sample sample = {.memory_bytes = self->memory_bytes};
    unsigned slots = self->fixed ? self->fixed : pace.slots;
    size_t next = 0;
    uint64_t system_bytes = GIB / 4;
    self->least_free = self->memory_bytes;
    for (struct seen seen = {0}; next < self->count || seen.busy > 0; seen = look(self)) {
        for (; seen.busy < slots && next < self->count; seen.busy++)
            self->modules[next++].is_running = true;
        step(self);
        seen = look(self);
        uint64_t used = seen.bytes + system_bytes;
        sample.free_bytes = used < self->memory_bytes ? self->memory_bytes - used : 0;
        if (sample.free_bytes < self->least_free)
            self->least_free = sample.free_bytes;
        if ((unsigned)self->took_ms % MEASURED_MS == 0)
            sample.job_bytes = seen.largest;
        if (self->fixed || (unsigned)self->took_ms % PACE_EVERY_MS != 0)
            continue;
        sample.elapsed_ms = PACE_EVERY_MS;
        sample.busy = seen.busy;
        sample.held = seen.wanting * PACE_CORE;
        unsigned now = pace_step(&pace, &sample);
        assert_in_range(now, 1, pace.most);
        self->changes += now != slots;
        slots = now;
    }
    self->crowded /= self->took_ms;
}

/* How long the same takes with so many slots. */
static double fixed_ms(const struct machine *self, unsigned slots)
{
    struct machine other = *self;
    other.fixed = slots;
    run(&other);
    return other.took_ms;
}

static void sleepers_run_side_by_side(void **unused)
{
    (void)unused;
    static const unsigned cores[] = {1, 2, 8};
    for (size_t i = 0; i < 3; i++) {
        struct machine machine = {.cores = cores[i], .memory_bytes = 4 * GIB * cores[i]};
        add(&machine, 15 * (size_t)cores[i], sleeper);
        double before_ms = fixed_ms(&machine, cores[i]);
        double best_ms = fixed_ms(&machine, 8 * cores[i]);
        run(&machine);
        assert_true(machine.took_ms < before_ms / 4);
        assert_true(machine.took_ms < best_ms * 1.25);
        assert_true(machine.most_busy > 6 * cores[i]);
    }
}

static void busy_suites_keep_their_cores(void **unused)
{
    (void)unused;
    static const unsigned cores[] = {1, 2, 8};
    for (size_t i = 0; i < 3; i++) {
        struct machine machine = {.cores = cores[i], .memory_bytes = 4 * GIB * cores[i]};
        add(&machine, 20 * (size_t)cores[i], worker);
        double before_ms = fixed_ms(&machine, cores[i]);
        run(&machine);
        assert_true(machine.took_ms < before_ms * 1.03);
        assert_in_range(machine.most_busy, cores[i], cores[i] + 1 + cores[i] / 2);
        assert_true(machine.crowded < 0.25 * cores[i]);
    }
}

static void in_a_mixture_the_cores_are_used(void **unused)
{
    (void)unused;
    struct machine machine = {.cores = 2, .memory_bytes = 8 * GIB};
    for (size_t i = 0; i < 40; i++)
        add(&machine, 1, i % 2 ? sleeper : worker);
    double before_ms = fixed_ms(&machine, 2);
    run(&machine);
    assert_true(machine.took_ms < before_ms / 2);
    assert_true(machine.crowded < 0.5);
}

/* They began beside each other as sleepers, and their places go to suites that compute. */
static void it_steps_back_when_they_begin_to_work(void **unused)
{
    (void)unused;
    struct machine machine = {.cores = 2, .memory_bytes = 8 * GIB};
    add(&machine, 30, sleeper);
    add(&machine, 60, worker);
    double best_ms = fixed_ms(&machine, 16);
    run(&machine);
    assert_true(machine.most_busy > 10);
    assert_true(machine.took_ms < best_ms * 1.1);
    assert_true(machine.crowded < 1);
}

static void a_burst_finds_no_more_slots_than_cores(void **unused)
{
    (void)unused;
    struct pace pace = {.least = 2, .most = 16, .cores = 2, .slots = 2};
    struct pace_sample sample = {
        .elapsed_ms = PACE_EVERY_MS, .busy = 2, .memory_bytes = 8 * GIB, .free_bytes = 7 * GIB};
    for (unsigned i = 0; i < 50; i++)
        sample.busy = pace_step(&pace, &sample);
    assert_int_equal(sample.busy, 16);
    pace_reset(&pace);
    assert_int_equal(pace.slots, 2);
    sample.busy = 2;
    sample.held = 2 * PACE_CORE;
    assert_int_equal(pace_step(&pace, &sample), 2);
}

/* It neither takes their cores with more suites, nor keeps sleepers from running. */
static void strangers_change_little(void **unused)
{
    (void)unused;
    struct machine busy = {.cores = 2, .memory_bytes = 8 * GIB, .strangers = 2};
    add(&busy, 30, worker);
    run(&busy);
    assert_in_range(busy.most_busy, 2, 3);
    struct machine asleep = {.cores = 2, .memory_bytes = 8 * GIB, .strangers = 2};
    add(&asleep, 30, sleeper);
    double before_ms = fixed_ms(&asleep, 2);
    run(&asleep);
    assert_true(asleep.took_ms < before_ms / 3);
}

static void memory_is_never_used_up(void **unused)
{
    (void)unused;
    static const uint64_t memory[] = {2 * GIB, 4 * GIB, 8 * GIB};
    static const uint64_t each[] = {300 * MIB, 500 * MIB, 900 * MIB};
    for (size_t i = 0; i < 9; i++) {
        struct machine machine = {.cores = 2, .memory_bytes = memory[i / 3]};
        struct module large = {
            .work_ms = 110, .sleep_ms = 3000, .more_ms = 10, .bytes = each[i % 3]};
        add(&machine, 30, large);
        run(&machine);
        bool fits_at_all = 2 * each[i % 3] + GIB / 4 < memory[i / 3] * 3 / 4;
        if (fits_at_all)
            assert_true(machine.least_free > memory[i / 3] / 8);
        else
            assert_in_range(machine.most_busy, 1, 2);
    }
}

static void without_memory_less_is_begun(void **unused)
{
    (void)unused;
    struct pace pace = {.least = 4, .most = 32, .cores = 4, .slots = 4};
    struct pace_sample sample = {
        .elapsed_ms = PACE_EVERY_MS, .busy = 4, .memory_bytes = 8 * GIB, .free_bytes = 100 * MIB};
    assert_int_equal(pace_step(&pace, &sample), 3);
    sample.busy = 1;
    assert_int_equal(pace_step(&pace, &sample), 1);
    sample.free_bytes = 6 * GIB;
    assert_in_range(pace_step(&pace, &sample), 4, 32);
}

static void it_does_not_swing(void **unused)
{
    (void)unused;
    struct machine machine = {.cores = 2, .memory_bytes = 8 * GIB};
    add(&machine, 60, worker);
    run(&machine);
    assert_true(machine.changes < machine.took_ms / 500);
    struct pace pace = {.least = 2, .most = 16, .cores = 2, .slots = 2};
    struct pace_sample sample = {.elapsed_ms = PACE_EVERY_MS,
                                 .busy = 2,
                                 .held = PACE_CORE, /* one computes, the others sleep */
                                 .memory_bytes = 8 * GIB,
                                 .free_bytes = 7 * GIB};
    for (unsigned i = 0; i < 100; i++)
        sample.busy = pace_step(&pace, &sample);
    for (unsigned i = 0; i < 100; i++)
        assert_int_equal(pace_step(&pace, &sample), 16);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sleepers_run_side_by_side),
        cmocka_unit_test(busy_suites_keep_their_cores),
        cmocka_unit_test(in_a_mixture_the_cores_are_used),
        cmocka_unit_test(it_steps_back_when_they_begin_to_work),
        cmocka_unit_test(a_burst_finds_no_more_slots_than_cores),
        cmocka_unit_test(strangers_change_little),
        cmocka_unit_test(memory_is_never_used_up),
        cmocka_unit_test(without_memory_less_is_begun),
        cmocka_unit_test(it_does_not_swing),
    };
    return cmocka_run_group_tests_name("pace", tests, NULL, NULL);
}
