/* The scenarios, and what they have in common. */
#include "tests/sim/scenario.h"

#include "node/doc/arena.h"
#include "node/doc/doc_json.h"

#include <string.h>

const struct scenario scenarios[] = {
    {"promise", 4, play_promise}, {"adoption", 4, play_adoption}, {"preread", 4, play_preread},
    {"resend", 3, play_resend},   {"unsent", 8, play_unsent},     {"cloner", 4, play_cloner},
    {"bundle", 4, play_bundle},   {"commits", 4, play_commits},   {"unwanted", 4, play_unwanted},
    {"past", 4, play_past},
    {"minority", 3, play_minority},
    {"twins", 4, play_twins},
    {"twins-meet", 5, play_twins_meet},
    {"rolling", 3, play_rolling},
    {"rolling-5", 5, play_rolling},
    {"repair", 3, play_repair},
    {"repair-5", 5, play_repair},
    {"two-leave", 3, play_two_leave},
    {"broken-link", 4, play_broken_link},
    {"heir", 3, play_heir},
    {"same-address", 3, play_same_address},
    {"expired", 4, play_expired},
    {"reader", 3, play_reader},
    {"stranger", 3, play_stranger},
    {"address", 3, play_address},
    {"successor", 3, play_successor},
    {"half", 4, play_half},
    {"renamed", 4, play_renamed},
    {"borrowed", 4, play_borrowed},
    {"orphan", 4, play_orphan},
    {"late-upload", 4, play_late_upload},
    {"overtaken", 3, play_overtaken},
    {"overtaken-whole", 3, play_overtaken_whole},
    {"failing-worker", 3, play_failing_worker},
    {"lost-and-repeated", 3, play_lost_and_repeated},
    {"lost-seal", 3, play_lost_seal},
    {"lost-log", 3, play_lost_log},
    {"lost-result", 3, play_lost_result},
    {"quarantined", 3, play_quarantined},
    {"vanished-down", 3, play_vanished_down},
    {"vanished-up", 3, play_vanished_up},
    {"batches", 3, play_batches},
    {"losses", 3, play_losses},
    {"plans", 3, play_plans},
    {"late-plan", 3, play_late_plan},
    {"needless", 3, play_needless},
    {"vain", 3, play_vain},
    {"assignment", 4, play_assignment},
    {"frozen-home", 3, play_frozen_home},
    {"cut-home", 3, play_cut_home},
    {"no-index", 3, play_no_index},
    {"no-index-for-long", 3, play_no_index_for_long},
    {"failed-plan", 3, play_failed_plan},
    {"refresh", 5, play_refresh},
    {"silent-peers", 4, play_silent_peers},
    {"stopped", 3, play_stopped},
    {"retired", 4, play_retired},
    {"hanging-suite", 2, play_hanging_suite},
    {"slow-installation", 2, play_slow_installation},
    {"replicas-missing", 4, play_replicas_missing},
    {"replicas-retired", 4, play_replicas_retired},
    {"cancelled-without-replicas", 4, play_cancelled_without_replicas},
    {"least-loaded", 3, play_least_loaded},
    {"bond", 4, play_bond},
    {"short-loss", 4, play_short_loss},
    {"long-loss", 4, play_long_loss},
    {"long-suite", 4, play_long_suite},
    {"only-helpers", 3, play_only_helpers},
    {"slow-preparation", 4, play_slow_preparation},
    {"first-upload", 4, play_first_upload},
};
const size_t scenario_count = sizeof scenarios / sizeof scenarios[0];

const struct scenario *scenario_find(const char *name)
{
    for (size_t i = 0; i < scenario_count; i++)
        if (strcmp(scenarios[i].name, name) == 0)
            return &scenarios[i];
    return NULL;
}

unsigned scenario_play(const struct scenario *scenario, const struct sim_options *options,
                       uint64_t *hash)
{
    struct sim_options with = *options;
    with.mode = SIM_CRASH;
    with.nodes = scenario->nodes;
    if (scenario->play == play_failing_worker)
        with.workers = 1;
    with.is_scripted = true;
    struct sim *sim = sim_new(&with);
    scenario->play(sim);
    unsigned violations = sim->violations;
    *hash = sim_hash(sim);
    sim_free(sim);
    return violations;
}

void scenario_wait(struct sim *sim, uint64_t us)
{
    uint64_t until_us = sim->now_us + us;
    while (sim->heap_count > 0 && sim->heap[0].at_us <= until_us && sim_step(sim))
        ;
}

bool scenario_until(struct sim *sim, scenario_fn *fn, void *arg, uint64_t limit_us,
                    const char *what)
{
    uint64_t until_us = sim->now_us + limit_us;
    while (!fn(sim, arg)) {
        if (sim->now_us < until_us && sim_step(sim))
            continue;
        check_violation(sim, "scenario", "it did not come so far: %s", what);
        return false;
    }
    return true;
}

struct sim_eval *scenario_begin(struct sim *sim, unsigned at)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = load_make(sim, 1);
    while (eval && (eval->req.projects[0].failure ||
                    sim_hash3(sim->options.seed, eval->id, 0, 2) % 9 < 2)) {
        sim->eval_count--; /* one that has modules */
        arena_free(eval->arena);
        sim->next_eval++;
        eval = load_make(sim, 1);
    }
    load_submit(sim, eval, at);
    return eval;
}

void scenario_cut_off(struct sim *sim, unsigned node)
{
    for (unsigned i = 0; i < sim->node_count; i++)
        if (i != node)
            faults_cut(sim, node, i, true);
}

void scenario_bring(struct sim *sim, unsigned to, unsigned from, const struct delta *delta)
{
    owned_buf json = BUF_INIT, frame = BUF_INIT;
    delta_encode(delta, &json);
    wire_encode(&(struct wire_msg){.kind = WIRE_DELTA,
                                   .delta = {.eid = delta->id,
                                             .delta = {.data = (const uint8_t *)buf_str(&json),
                                                       .len = json.len}}},
                &frame);
    node_step(sim, &sim->nodes[to],
              &(struct mesh_event){.kind = MESH_FRAME,
                                   .peer = sim->nodes[from].id,
                                   .bytes = buf_str(&frame),
                                   .len = frame.len});
}

void scenario_end(struct sim *sim)
{
    sim->filter = NULL;
    sim_push(sim, &(struct sim_event){.at_us = sim->now_us, .kind = SIM_CALM});
    while (sim_step(sim))
        ;
}

const struct doc *scenario_doc(const struct sim *sim, unsigned node, const struct sim_eval *eval)
{
    return disk_find(&sim->nodes[node].disk, eval->id);
}
