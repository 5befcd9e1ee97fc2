/* Simulator scenarios for long waits: beside hanging suites and slow installations (L11), and for
 * lost replicas (L2). */
#include "loadbalance/agent.h"
#include "tests/sim/scenario.h"

#define LIMIT_US    (300 * SIM_S) /* of a hanging module */
#define PROMPT_US   (90 * SIM_S)  /* enough for a stall and a whole project in one slot */
#define PATIENCE_US (OWN_PATIENCE_MS * SIM_MS)

enum { ANA = 1, BOB, CARL };

static bool is_final(const struct sim *sim, unsigned node, const struct sim_eval *eval)
{
    const struct doc *doc = scenario_doc(sim, node, eval);
    return doc && doc_is_final(doc);
}

static void expect_step(struct sim *sim, unsigned node, const struct sim_eval *eval,
                        enum work_step step)
{
    if (mesh_preparation_step(sim->nodes[node].mesh, eval->id) != step)
        check_violation(sim, "L11", "n%u does not report the step %d", node, (int)step);
}

/* ---- a hanging suite, a slow installation ---------------------------------------------------- */

enum pace { QUICK, HANGS, INSTALLS_SLOWLY };

static struct sim_eval *submit_as(struct sim *sim, uint64_t who, enum pace pace)
{
    unsigned count = pace == QUICK ? 1 : 4;
    struct sim_eval *eval = load_make(sim, count);
    while (eval->req.projects[0].failure)
        eval = load_make(sim, count);
    eval->req.who = who;
    eval->req.pythons.count = 0;
    eval->req.options.timeout_s = 0;
    eval->hang_ms = pace == HANGS ? LIMIT_US / SIM_MS : 0;
    eval->install_ms = pace == INSTALLS_SLOWLY ? LIMIT_US / SIM_MS : 0;
    load_submit(sim, eval, 0);
    return eval;
}

static void set_spares(struct sim *sim, unsigned spares)
{
    for (unsigned n = 0; n < sim->node_count; n++)
        node_set_spares(sim, &sim->nodes[n], spares);
}

/* Ana's suite hangs in all slots. Without memory for a spare, Bob waits and is told so. With that
 * memory, the runs of Bob and Carl finish, and so does Ana's corrected suite. */
void play_hanging_suite(struct sim *sim)
{
    /* Waiting preparations also keep a node from claiming further ones. */
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].slots = sim->nodes[n].chores = 1;
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *stuck = submit_as(sim, ANA, HANGS);
    scenario_wait(sim, 40 * SIM_S);
    const struct sim_eval *quick[] = {submit_as(sim, BOB, QUICK), NULL, NULL};
    scenario_wait(sim, 30 * SIM_S);
    if (!is_final(sim, 0, quick[0])) /* a preparation may fail before it needs a slot */
        expect_step(sim, 0, quick[0], WORK_AWAITING_SLOT);
    expect_step(sim, 0, stuck, WORK_NO_STEP);
    set_spares(sim, AGENT_SPARES);
    quick[1] = submit_as(sim, CARL, QUICK);
    quick[2] = submit_as(sim, ANA, QUICK);
    scenario_wait(sim, PROMPT_US);
    for (size_t i = 0; i < sizeof quick / sizeof quick[0]; i++)
        if (!is_final(sim, 0, quick[i]))
            check_violation(sim, "L11", "evaluation %zu starves beside a hanging suite", i);
    load_cancel(sim, stuck);
    scenario_end(sim);
}

/* Ana's class takes all ordinary preparations of both nodes, and no slot. Bob's run finishes all
 * the same, and so does another one of Ana, who may be anybody on an open mesh. */
void play_slow_installation(struct sim *sim)
{
    for (unsigned n = 0; n < sim->node_count; n++)
        sim->nodes[n].chores = 1;
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *slow = submit_as(sim, ANA, INSTALLS_SLOWLY);
    scenario_wait(sim, 10 * SIM_S);
    const struct sim_eval *quick[] = {submit_as(sim, BOB, QUICK), submit_as(sim, ANA, QUICK)};
    scenario_wait(sim, PROMPT_US);
    for (size_t i = 0; i < sizeof quick / sizeof quick[0]; i++)
        if (!is_final(sim, 0, quick[i]))
            check_violation(sim, "L11", "evaluation %zu starves beside a slow installation", i);
    load_cancel(sim, slow);
    scenario_end(sim);
}

/* ---- lost replicas --------------------------------------------------------------------------- */

/* All replicas of a repository with a token are lost before the clone ends. Returns the only other
 * node, which has the document. */
static unsigned strand(struct sim *sim, struct sim_eval *eval)
{
    scenario_wait(sim, 3 * SIM_S);
    load_submit(sim, eval, 0);
    while (!eval->is_acked && sim_step(sim))
        continue;
    const struct doc *doc = scenario_doc(sim, 0, eval);
    unsigned replicas = 0;
    for (size_t i = 0; i < doc->fence->rep_count; i++)
        replicas |= 1u << node_by_id(sim, id_node_short(&doc->fence->reps[i]))->index;
    unsigned last = (unsigned)__builtin_ctz(~replicas);
    scenario_bring(sim, last, 0,
                   &(struct delta){.id = eval->id, .req = doc->req, .fence = doc->fence});
    for (unsigned n = 0; n < sim->node_count; n++)
        if (n != last)
            scenario_lose_node(sim, n);
    scenario_wait(sim, 30 * SIM_S);
    expect_step(sim, last, eval, WORK_AWAITING_MAJORITY);
    return last;
}

static void retire_others(struct sim *sim, unsigned last)
{
    for (unsigned n = 0; n < sim->node_count; n++)
        node_step(sim, &sim->nodes[last],
                  &(struct mesh_event){.kind = MESH_RETIRE, .peer = sim->nodes[n].id});
}

static void expect_end(struct sim *sim, unsigned last, const struct sim_eval *eval, bool has_ended)
{
    if (is_final(sim, last, eval) != has_ended)
        check_violation(sim, "L2", "a stranded evaluation %s",
                        has_ended ? "does not end" : "ends too early");
}

/* Missing replicas are awaited for ever. That time counts when they are retired. */
void play_replicas_missing(struct sim *sim)
{
    struct sim_eval *eval = scenario_make_git(sim);
    unsigned last = strand(sim, eval);
    scenario_wait(sim, 3 * PATIENCE_US);
    expect_end(sim, last, eval, false);
    retire_others(sim, last);
    scenario_wait(sim, 60 * SIM_S);
    expect_end(sim, last, eval, true);
    scenario_end(sim);
}

void play_replicas_retired(struct sim *sim)
{
    struct sim_eval *eval = scenario_make_git(sim);
    unsigned last = strand(sim, eval);
    retire_others(sim, last);
    scenario_wait(sim, PATIENCE_US - 40 * SIM_S);
    expect_end(sim, last, eval, false);
    scenario_wait(sim, 40 * SIM_S);
    expect_end(sim, last, eval, true);
    scenario_end(sim);
}

void play_cancelled_without_replicas(struct sim *sim)
{
    struct sim_eval *eval = scenario_make_git(sim);
    unsigned last = strand(sim, eval);
    load_cancel(sim, eval);
    scenario_wait(sim, 60 * SIM_S);
    expect_end(sim, last, eval, true);
    scenario_end(sim);
}
