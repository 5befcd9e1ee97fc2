/* Scenarios of ownership: two who would lead one evaluation. */
#include "tests/sim/check_inner.h"
#include "tests/sim/damage.h"
#include "tests/sim/scenario.h"

static bool is_sealed(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 0, arg);
    return doc && doc->seal;
}

static bool is_done(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 0, arg);
    return doc && doc_is_final(doc);
}

static bool is_running(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 0, arg);
    return doc && doc_plan(doc, 0) && doc_result(doc, 0, 0) && !doc->seal;
}

/* Two of the others have promised a ballot that is not n0's. */
static bool is_taken_over(struct sim *sim, void *arg)
{
    unsigned count = 0;
    for (unsigned n = 1; n < sim->node_count; n++) {
        const struct doc *doc = scenario_doc(sim, n, arg);
        count += doc && doc->fence && doc->fence->ballot.owner != sim->nodes[0].id;
    }
    return count >= 2;
}

/* A node that has the result would not answer n0 at all. */
static bool drops_later_seals(void *arg, struct sim *sim, unsigned from, unsigned to,
                              const struct wire_msg *msg)
{
    (void)arg;
    (void)sim;
    (void)to;
    return from != 0 && msg->kind == WIRE_PUT && msg->put.kind == WIRE_PUT_SEAL;
}

/* n0 has sealed, and is cut off before its PUTs arrive. The others take over. Then the PUTs come:
 * who has promised a higher ballot must not accept them (I6). */
void play_promise(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, is_sealed, eval, 60 * SIM_S, "n0 seals"))
        return;
    static struct sim_filter filter = {.drops = drops_later_seals};
    sim->filter = &filter;
    scenario_cut_off(sim, 0);
    if (!scenario_until(sim, is_taken_over, eval, 60 * SIM_S, "the others take over"))
        return;
    faults_heal(sim);
    scenario_wait(sim, 5 * SIM_S);
    scenario_end(sim);
}

/* ---- adoption -------------------------------------------------------------------------------- */

/* What n0 says after its seal: that it is committed. */
static bool drops_commit(void *arg, struct sim *sim, unsigned from, unsigned to,
                         const struct wire_msg *msg)
{
    (void)to;
    const struct doc *doc = scenario_doc(sim, from, arg);
    if (from != 0 || !doc || !doc->seal)
        return false;
    return msg->kind == WIRE_DELTA || msg->kind == WIRE_DOC || msg->kind == WIRE_SYNC ||
           msg->kind == WIRE_DIFF || (msg->kind == WIRE_PUT && msg->put.kind == WIRE_PUT_DATA);
}

/* Another execution of a module that was counted, with a larger ballot: a larger record. */
static void bring_record(struct sim *sim, const struct sim_eval *eval, unsigned to, unsigned from)
{
    struct doc_rec rec = scenario_doc(sim, to, eval)->seal->vec[0];
    rec.ballot = (struct ballot){.epoch = 9, .owner = sim->nodes[from].id};
    rec.node = sim->nodes[from].id;
    rec.dig = 0;
    check_ran(sim, eval->id, &rec);
    scenario_bring(sim, to, from, &(struct delta){.id = eval->id, .res = &rec, .res_count = 1});
}

/* n0 shows the result as done, and is gone before it could say so. A better record comes late. Who
 * takes over must count what n0's seal counted (I8). */
void play_adoption(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    struct sim_filter filter = {drops_commit, eval};
    sim->filter = &filter;
    if (!scenario_until(sim, is_done, eval, 60 * SIM_S, "n0 commits"))
        return;
    node_crash(sim, 0, NODE_POWER);
    sim->nodes[0].is_gone = true;
    sim->gone++;
    sim->filter = NULL;
    for (unsigned n = 1; n < sim->node_count; n++)
        if (scenario_doc(sim, n, eval) && scenario_doc(sim, n, eval)->seal)
            bring_record(sim, eval, n, n == 1 ? 2 : 1);
    scenario_end(sim);
}

/* ---- lost votes ------------------------------------------------------------------------------ */

static bool is_final_at_n1(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 1, arg);
    return doc && doc_is_final(doc);
}

/* n0 and n1 commit while n2 is down. Then n1 loses the result, and meets only n2. The two are no
 * majority for another result (I8). */
static void lose_votes(struct sim *sim, void (*damage)(struct sim *, struct sim_node *, uint64_t))
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, is_running, eval, 60 * SIM_S, "something runs"))
        return;
    node_crash(sim, 2, NODE_POWER);
    if (!scenario_until(sim, is_final_at_n1, eval, 120 * SIM_S, "n0 and n1 commit"))
        return;
    node_crash(sim, 0, NODE_POWER);
    node_crash(sim, 1, NODE_POWER);
    damage(sim, &sim->nodes[1], eval->id);
    node_boot(sim, 1);
    node_boot(sim, 2);
    if (!scenario_until(sim, is_final_at_n1, eval, 180 * SIM_S, "n1 and n2 end it"))
        return;
    node_boot(sim, 0);
    scenario_end(sim);
}

void play_lost_seal(struct sim *sim) { lose_votes(sim, damage_records); }

void play_lost_log(struct sim *sim) { lose_votes(sim, damage_log); }

/* ---- two results ------------------------------------------------------------------------------ */

static bool is_final_at_n2(struct sim *sim, void *arg)
{
    const struct doc *doc = scenario_doc(sim, 2, arg);
    return doc && doc_is_final(doc);
}

/* n0 and n1 commit. n2 is cut off, and ends the evaluation alone under a higher ballot (I8). */
void play_minority(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, is_running, eval, 60 * SIM_S, "something runs"))
        return;
    scenario_cut_off(sim, 2);
    if (scenario_until(sim, is_final_at_n1, eval, 120 * SIM_S, "n0 and n1 commit") &&
        scenario_until(sim, is_final_at_n2, eval, 180 * SIM_S, "n2 ends it alone"))
        scenario_end(sim);
}

/* Two halves of the mesh finish one request, each while the other is down. With two dates these are
 * two requests, else two results. Either way all nodes must warn (I8, L1). */
void play_twins(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = load_make(sim, 1);
    eval->has_derived_id = true;
    sim->swarm.has_dates = sim->options.seed % 2;
    for (unsigned half = 0; half <= 2; half += 2) {
        for (unsigned n = 0; n < sim->node_count; n++)
            if (sim->nodes[n].is_up)
                node_crash(sim, n, NODE_KILLED);
        node_boot(sim, half);
        node_boot(sim, half + 1);
        scenario_wait(sim, 20 * SIM_S);
        load_submit(sim, eval, half);
        if (!scenario_until(sim, half ? is_final_at_n2 : is_final_at_n1, eval, 120 * SIM_S,
                            "a half commits"))
            return;
    }
    scenario_end(sim);
}

/* A request is repeated beyond a partition, which ends while one of the two is being refused or is
 * running. Both must end (L2). */
void play_twins_meet(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = load_make(sim, 2);
    eval->has_derived_id = sim->options.seed % 2;
    load_give_key(eval);
    sim->swarm.has_dates = true;
    for (unsigned n = 0; n < 2; n++)
        for (unsigned other = 2; other < sim->node_count; other++)
            faults_cut(sim, n, other, true);
    for (unsigned at = 1; at <= 2; at++) {
        scenario_wait(sim, sim_draw(&sim->user_rand, 0, 12 * SIM_S));
        load_submit(sim, eval, at);
    }
    scenario_wait(sim, sim_draw(&sim->user_rand, 0, 4 * SIM_S));
    scenario_end(sim);
}

/* ---- reading before claiming ----------------------------------------------------------------- */

/* n0 owns an evaluation and is away while others take it over. Back again it must ask before it
 * claims: else it takes the work from who does it. */
void play_preread(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!scenario_until(sim, is_running, eval, 60 * SIM_S, "something runs"))
        return;
    node_crash(sim, 0, NODE_POWER);
    if (!scenario_until(sim, is_taken_over, eval, 60 * SIM_S, "the others take over"))
        return;
    scenario_wait(sim, 50 * SIM_MS);
    uint64_t back_us = sim->now_us;
    node_boot(sim, 0);
    scenario_wait(sim, 5 * SIM_S);
    for (size_t i = 0; i < sim->check->fence_count; i++) {
        const struct check_fence *fence = &sim->check->fences[i];
        if (fence->ballot.owner == sim->nodes[0].id && fence->first_us > back_us)
            check_violation(sim, "I6", "n0 claims what another one leads, and did not ask");
    }
    scenario_end(sim);
}
