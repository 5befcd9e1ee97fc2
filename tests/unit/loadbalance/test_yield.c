/* Endless loops among hand-ins, with real leaders and agents in simulated time. */
#define SIM_EVALS_MAX 300
#include "tests/lib/rounds.h"
#include "tests/unit/loadbalance/sim.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define LIMIT_MS 6000 /* of one test */
#define LOOPS    5

static const struct sim_module endless = {.ms = LIMIT_MS, .estimate_ms = 100, .timeouts = 11};
static const struct sim_module quick = {.ms = 50, .estimate_ms = 100};

static struct sim *new_mesh(struct sim_config config)
{
    config.latency_max_ms = 5;
    config.start_ms = 50;
    config.is_cold = true;
    return sim_new(&config);
}

static struct sim_eval *hand_in(struct sim *sim, uint64_t link, uint64_t at_ms, uint32_t modules,
                                struct sim_module module)
{
    struct sim_eval *eval = sim_add_eval(sim, at_ms, 101);
    struct sim_project *project = sim_add_project(eval, modules);
    eval->submitter = link;
    eval->is_link = true;
    project->prepare_ms = 100;
    for (uint32_t m = 0; m < modules; m++)
        project->modules[m] = module;
    return eval;
}

static void run(struct sim *sim)
{
    sim_run(sim, 20000000);
    if (sim->broken > 0)
        fail_msg("SEED=%llu: %s", (unsigned long long)sim->config.seed, sim->why);
    assert_int_equal(queue_stats(sim->queue).given_up, 0);
}

static struct sim *run_deadline(struct sim_config config, uint32_t students)
{
    struct sim *sim = new_mesh(config);
    for (uint64_t i = 0; i < students; i++)
        hand_in(sim, i + 1, i * 400, 2, i < LOOPS ? endless : quick);
    run(sim);
    return sim;
}

static void a_classmate_waits_for_one_test(void **unused)
{
    (void)unused;
    for (uint32_t slots = 1; slots <= 3; slots++)
        for (uint64_t at_ms = 1000; at_ms < 60000; at_ms += 7300) {
            struct sim *sim = new_mesh((struct sim_config){.nodes = 1, .slots = slots});
            for (int again = 0; again < 3; again++)
                hand_in(sim, 1, 0, 2, endless);
            const struct sim_eval *classmate = hand_in(sim, 2, at_ms, 2, quick);
            run(sim);
            assert_in_range(classmate->done_ms - at_ms, 0, LIMIT_MS + 1000);
            sim_free(sim);
        }
}

static void the_median_wait_is_below_one_limit(void **unused)
{
    (void)unused;
    for (uint64_t seed = 1; seed <= rounds(1, 6); seed++) {
        struct sim *sim =
            run_deadline((struct sim_config){.seed = seed, .nodes = 3, .slots = 1}, SIM_EVALS_MAX);
        size_t slow = 0;
        for (size_t i = LOOPS; i < sim->eval_count; i++)
            slow += sim->evals[i]->done_ms - sim->evals[i]->at_ms >= LIMIT_MS;
        assert_in_range(slow, 0, (SIM_EVALS_MAX - LOOPS) / 2);
        assert_int_equal(queue_stats(sim->queue).taken_over, 0);
        assert_int_equal(queue_stats(sim->queue).lost, 0);
        sim_free(sim);
    }
}

/* The leader allows 615 s. The loop takes 900 s alone, and waits 16 times as long beside a
 * submitter who always has work. */
static void a_long_loop_runs_once_and_does_not_starve(void **unused)
{
    (void)unused;
    for (int is_busy = 0; is_busy < 2; is_busy++) {
        struct sim *sim = new_mesh((struct sim_config){.nodes = 1, .slots = 1});
        const struct sim_eval *loop =
            hand_in(sim, 1, 0, 1, (struct sim_module){.ms = 30000, .timeouts = 29});
        if (is_busy)
            hand_in(sim, 2, 1000, 550, (struct sim_module){.ms = 30000, .estimate_ms = 30000});
        run(sim);
        assert_int_equal(queue_stats(sim->queue).lost, 0);
        assert_int_equal(loop->projects[0].modules[0].runs, 1);
        if (is_busy)
            assert_in_range(loop->done_ms, AGENT_YIELD_TURNS * 900000, sim->evals[1]->done_ms);
        sim_free(sim);
    }
}

static void waiting_modules_outlive_nodes_and_leaders(void **unused)
{
    (void)unused;
    for (uint64_t seed = 1; seed <= rounds(4, 100); seed++)
        sim_free(run_deadline((struct sim_config){.seed = seed,
                                                  .nodes = 3,
                                                  .slots = 1 + seed % 2,
                                                  .loss_percent = 2,
                                                  .death_each_ms = 12000,
                                                  .deaths_until_ms = 20000,
                                                  .owner_dies_ms = 25000},
                              50));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_classmate_waits_for_one_test),
        cmocka_unit_test(the_median_wait_is_below_one_limit),
        cmocka_unit_test(a_long_loop_runs_once_and_does_not_starve),
        cmocka_unit_test(waiting_modules_outlive_nodes_and_leaders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
