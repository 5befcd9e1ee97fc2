/* Turns between submitters, in simulated time and over many seeds. */
#define SIM_EVALS_MAX 128
#include "tests/lib/rounds.h"
#include "tests/unit/loadbalance/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define SEEDS     rounds(2, 6)
#define NODES     3
#define SLOTS     2
#define OTHERS    100
#define OTHERS_MS 20000 /* when the others begin to come … */
#define OVER_MS   10000 /* … and for how long */
#define SMALL_MS  400

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static struct sim *new_mesh(uint64_t seed)
{
    return sim_new(&(struct sim_config){.seed = seed,
                                        .nodes = NODES,
                                        .slots = SLOTS,
                                        .latency_max_ms = 5,
                                        .start_ms = 50,
                                        .is_cold = true});
}

/* `projects` of `modules` each. */
static struct sim_eval *add(struct sim *sim, uint64_t submitter, uint64_t at_ms, uint32_t projects,
                            uint32_t modules, uint32_t ms)
{
    struct sim_eval *eval = sim_add_eval(sim, at_ms, 101);
    eval->submitter = submitter;
    for (uint32_t p = 0; p < projects; p++) {
        struct sim_project *project = sim_add_project(eval, modules);
        project->environment = (uint32_t)submitter; /* a preparation each takes its time */
        project->prepare_ms = 400;
        for (uint32_t m = 0; m < modules; m++)
            project->modules[m] = (struct sim_module){.ms = ms, .estimate_ms = ms};
    }
    return eval;
}

static void run(struct sim *sim, uint64_t seed)
{
    sim_run(sim, 10000000);
    if (sim->broken > 0)
        fail_msg("SEED=%llu: %s", (unsigned long long)seed, sim->why);
}

/* When a class of 300 modules of 5 s ends; with the others' the median time to their marks, too. */
static uint64_t run_class(uint64_t seed, bool has_others, uint64_t *median_ms)
{
    struct sim *sim = new_mesh(seed);
    uint64_t times[OTHERS] = {0};
    const struct sim_eval *class = add(sim, 1, 0, 300, 1, 5000);
    for (uint32_t i = 0; i < OTHERS && has_others; i++)
        add(sim, 2 + i, OTHERS_MS + i * OVER_MS / OTHERS, 1, 1, SMALL_MS);
    run(sim, seed);
    for (uint32_t i = 1; i < sim->eval_count; i++)
        times[i - 1] = sim->evals[i]->done_ms - sim->evals[i]->at_ms;
    qsort(times, OTHERS, sizeof *times, compare);
    *median_ms = times[OTHERS / 2];
    uint64_t end_ms = class->done_ms;
    sim_free(sim);
    return end_ms;
}

static void many_small_ones_pass_a_class(void **unused)
{
    (void)unused;
    uint64_t slowest_ms = 0;
    double latest = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t median_ms;
        uint64_t alone_ms = run_class(seed, false, &median_ms);
        uint64_t with_ms = run_class(seed, true, &median_ms);
        /* What they run, and the start of a session for each and for its preparation. */
        uint64_t added_ms = (uint64_t)OTHERS * (SMALL_MS + 100U) / (uint64_t)(NODES * SLOTS);
        double late = (double)with_ms / (double)(alone_ms + added_ms);
        slowest_ms = median_ms > slowest_ms ? median_ms : slowest_ms;
        latest = late > latest ? late : latest;
    }
    printf("  the slowest median: %llu ms; the class ends at %.3f of what the work explains\n",
           (unsigned long long)slowest_ms, latest);
    assert_true(slowest_ms < 10000);
    assert_true(latest < 1.1);
}

/* How long one evaluation takes that comes while another submitter has `count` of the same size. */
static uint64_t run_against(uint64_t seed, uint32_t count)
{
    struct sim *sim = new_mesh(seed);
    for (uint32_t i = 0; i < count; i++)
        add(sim, 1, 0, 1, 30, 1000);
    const struct sim_eval *one = add(sim, 2, 5000, 1, 30, 1000);
    run(sim, seed);
    uint64_t took_ms = one->done_ms - one->at_ms;
    sim_free(sim);
    return took_ms;
}

static void forty_evaluations_are_one_turn(void **unused)
{
    (void)unused;
    uint64_t slowest_ms = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t against_one_ms = run_against(seed, 1);
        uint64_t against_many_ms = run_against(seed, 40);
        /* Half of the slots, from when those that run have ended. */
        uint64_t half_ms = 30000 / (NODES * SLOTS / 2);
        if (against_many_ms > 2 * half_ms || against_one_ms > 2 * half_ms)
            fail_msg("SEED=%llu: %llu ms against forty, %llu ms against one",
                     (unsigned long long)seed, (unsigned long long)against_many_ms,
                     (unsigned long long)against_one_ms);
        slowest_ms = against_many_ms > slowest_ms ? against_many_ms : slowest_ms;
    }
    printf("  30 modules of 1 s against forty times as many: %llu ms at most\n",
           (unsigned long long)slowest_ms);
}

static struct sim *new_slot(uint64_t seed)
{
    return sim_new(&(struct sim_config){
        .seed = seed, .nodes = 1, .slots = 1, .start_ms = 50, .is_cold = true});
}

/* Taking turns with each of the five would cost five modules of the backlog. */
static void five_small_ones_wait_for_one_module_of_a_backlog(void **unused)
{
    (void)unused;
    enum { MODULE_MS = 12000 };
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct sim *sim = new_slot(seed);
        add(sim, 1, 0, 1, 120, MODULE_MS);
        for (uint32_t i = 0; i < 5; i++)
            add(sim, 2 + i, 2000, 1, 1, SMALL_MS);
        run(sim, seed);
        for (uint32_t i = 1; i < sim->eval_count; i++)
            assert_in_range(sim->evals[i]->done_ms, MODULE_MS, 2 * MODULE_MS);
        sim_free(sim);
    }
}

static void twenty_evaluations_get_half_of_one_slot(void **unused)
{
    (void)unused;
    enum { MODULE_MS = 500 };
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct sim *sim = new_slot(seed);
        for (uint32_t i = 0; i < 20; i++)
            add(sim, 1, 0, 1, 4, MODULE_MS);
        const struct sim_eval *one = add(sim, 2, 5000, 1, 4, MODULE_MS);
        run(sim, seed);
        /* Its own four, four of the other, and four more for preparing and for the starts. */
        assert_in_range(one->done_ms - one->at_ms, 4 * MODULE_MS, 12 * MODULE_MS);
        sim_free(sim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_small_ones_pass_a_class),
        cmocka_unit_test(forty_evaluations_are_one_turn),
        cmocka_unit_test(five_small_ones_wait_for_one_module_of_a_backlog),
        cmocka_unit_test(twenty_evaluations_get_half_of_one_slot),
    };
    return cmocka_run_group_tests_name("turns", tests, NULL, NULL);
}
