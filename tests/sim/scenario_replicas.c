/* Simulator scenarios in which nodes disagree about the replicas of an evaluation, because a
 * replica was replaced, has restarted or is lost. n0, n1, ... name the nodes, and a code such as I1
 * names the rule that the simulator would report. The "secret" is the access token of a private
 * repository. */
#include "tests/sim/check_inner.h"
#include "tests/sim/scenario.h"

struct copy {
    struct sim_eval *eval;
    unsigned node;
};

static const struct doc *find_copy(const struct sim *sim, const struct copy *copy)
{
    return scenario_doc(sim, copy->node, copy->eval);
}

static bool has_request(struct sim *sim, void *arg)
{
    const struct doc *doc = find_copy(sim, arg);
    return doc && doc->req && doc->fence;
}

/* Returns the index of the node at `place` in n0's list of replicas. n0 itself is at place 0. */
static unsigned find_replica(struct sim *sim, const struct sim_eval *eval, size_t place)
{
    return node_by_id(sim, id_node_short(&scenario_doc(sim, 0, eval)->fence->reps[place]))->index;
}

/* Returns the index of the only one of four nodes that is not a replica. */
static unsigned find_outsider(struct sim *sim, const struct sim_eval *eval)
{
    return 1 + 2 + 3 - find_replica(sim, eval, 1) - find_replica(sim, eval, 2);
}

static bool wait_for_request(struct sim *sim, struct sim_eval *eval, unsigned node)
{
    return scenario_until(sim, has_request, &(struct copy){eval, node}, 20 * SIM_S,
                          "a node stores the request");
}

/* ---- a reader -------------------------------------------------------------------------------- */

static bool drops_puts(void *arg, struct sim *sim, unsigned from, unsigned to,
                       const struct wire_msg *msg)
{
    (void)sim, (void)from;
    return to == *(const unsigned *)arg && msg->kind == WIRE_PUT;
}

/* A replica gets the document before the submission. It must still fetch the bundles (I1). */
void play_reader(struct sim *sim)
{
    unsigned reader = 1;
    struct sim_filter filter = {drops_puts, &reader};
    sim->filter = &filter;
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!wait_for_request(sim, eval, 0))
        return;
    const struct doc *doc = scenario_doc(sim, 0, eval);
    scenario_bring(sim, reader, 0,
                   &(struct delta){.id = doc->id, .req = doc->req, .fence = doc->fence});
    if (wait_for_request(sim, eval, reader))
        scenario_end(sim);
}

/* ---- another node at the same address -------------------------------------------------------- */

static void replace_n1(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    node_crash(sim, 1, NODE_POWER);
    node_lose_disk(sim, 1);
}

/* The answers of the new node must not keep the former one alive (L3). */
void play_address(struct sim *sim)
{
    replace_n1(sim);
    node_boot(sim, 1);
    scenario_end(sim);
}

/* A submission waits for a link to the former node, and the new node opens that link. It is no
 * replica, and must not fetch the secret (I18). */
void play_stranger(struct sim *sim)
{
    replace_n1(sim);
    links_break(sim, 0, 1, LINK_RESET);
    scenario_wait(sim, 10 * SIM_MS);
    load_submit(sim, scenario_make_git(sim), 0);
    scenario_wait(sim, 10 * SIM_MS);
    node_boot(sim, 1);
    scenario_end(sim);
}

/* ---- a successor that restarts --------------------------------------------------------------- */

static bool is_seen_dead(struct sim *sim, void *node)
{
    struct swim_view view;
    return swim_member(mesh_members(sim->nodes[0].mesh), ((struct sim_node *)node)->id, &view) &&
           view.member.st == WIRE_STATE_DEAD;
}

/* n0 hands over while it is cut off. Its successor has restarted and claims the same ballot: the
 * ballot must not belong to both of its lives (I6). n2 is dead, so the list of replicas stays. */
void play_successor(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!wait_for_request(sim, eval, 1) || !wait_for_request(sim, eval, 2))
        return;
    scenario_wait(sim, 20 * SIM_MS);
    node_crash(sim, 2, NODE_KILLED);
    if (!scenario_until(sim, is_seen_dead, &sim->nodes[2], 20 * SIM_S, "n2 is dead"))
        return;
    scenario_cut_off(sim, 0);
    for (unsigned n = 1; n < sim->node_count; n++) {
        node_crash(sim, n, NODE_KILLED);
        node_boot(sim, n);
    }
    node_leave(sim, 0);
    scenario_wait(sim, 3 * SIM_S);
    node_crash(sim, 0, NODE_KILLED);
    scenario_wait(sim, 20 * SIM_S);
    scenario_end(sim);
}

/* ---- two lists of replicas ------------------------------------------------------------------- */

static bool is_final(struct sim *sim, void *arg)
{
    const struct doc *doc = find_copy(sim, arg);
    return doc && doc_is_final(doc);
}

/* The second replica of a submission at n0 is silent, so n0 is about to name the outsider in its
 * place. Before that, n0 and the outsider are cut off from both replicas, which go on under the old
 * list. `first` gets the replica that is in both lists. */
static bool split_lists(struct sim *sim, struct copy *first)
{
    if (!wait_for_request(sim, first->eval, 0))
        return false;
    unsigned silent = find_replica(sim, first->eval, 2), other = find_outsider(sim, first->eval);
    first->node = find_replica(sim, first->eval, 1);
    faults_cut(sim, 0, silent, true);
    if (!wait_for_request(sim, first->eval, first->node))
        return false;
    scenario_wait(sim, 20 * SIM_MS);
    faults_cut(sim, 0, first->node, true);
    faults_cut(sim, other, first->node, true);
    faults_cut(sim, other, silent, true);
    return true;
}

/* n0 refuses the submission. A majority of the new list must not cancel what a majority of the old
 * list has completed (I8). */
void play_half(struct sim *sim)
{
    struct copy first = {.eval = scenario_begin(sim, 0)};
    if (!split_lists(sim, &first) ||
        !scenario_until(sim, is_final, &first, 30 * SIM_S, "the old list completes it"))
        return;
    scenario_wait(sim, 10 * SIM_S);
    scenario_end(sim);
}

/* ---- secrets --------------------------------------------------------------------------------- */

static bool has_forgotten(struct sim *sim, void *arg)
{
    const struct copy *copy = arg;
    return !disk_has_blob(&sim->nodes[copy->node].disk, &copy->eval->req.secret);
}

/* A replica clones under the old list and forgets the secret. Then the submission arrives with the
 * new list, under which it may have to clone again: it must fetch the secret again (I1). */
void play_renamed(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct copy first = {.eval = scenario_make_git(sim)};
    load_submit(sim, first.eval, 0);
    if (!split_lists(sim, &first) ||
        !scenario_until(sim, has_forgotten, &first, 30 * SIM_S, "a replica forgets the secret"))
        return;
    scenario_end(sim);
}

/* A node that is no replica has the secret for a moment, and loses sight of all others. It must not
 * claim: it would forget the secret, and lead without being able to clone (I17). */
void play_borrowed(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = scenario_make_git(sim);
    load_submit(sim, eval, 0);
    if (!wait_for_request(sim, eval, 0))
        return;
    unsigned other = find_outsider(sim, eval);
    if (!wait_for_request(sim, eval, other))
        return;
    scenario_cut_off(sim, other);
    disk_add_blob(&sim->nodes[other].disk, &eval->req.secret);
    scenario_wait(sim, 60 * SIM_S);
    if (scenario_doc(sim, other, eval)->fence->ballot.owner == sim->nodes[other].id)
        check_violation(sim, "I17", "%s is no replica, and claims a private repository",
                        sim->nodes[other].label);
    scenario_end(sim);
}

/* ---- a submission that outlives its node ----------------------------------------------------- */

/* n0 stores a submission and is lost before it has answered. Only the node that is no replica gets
 * the document, and no node gets the sources. */
static bool abandon_submission(struct sim *sim, struct sim_eval *eval)
{
    owned_delta work = {0};
    scenario_cut_off(sim, 0);
    if (!wait_for_request(sim, eval, 0))
        return false;
    const struct doc *doc = scenario_doc(sim, 0, eval);
    doc_work(doc, &work);
    work.req = doc->req;
    work.fence = doc->fence;
    scenario_bring(sim, find_outsider(sim, eval), 0, &work);
    node_crash(sim, 0, NODE_POWER);
    sim->nodes[0].is_gone = true;
    sim->gone++;
    return true;
}

/* A rerun keeps all its results, so no node has its sources, and all its replicas are lost. Another
 * node must end it (L2). */
void play_orphan(struct sim *sim)
{
    scenario_wait(sim, 3 * SIM_S);
    struct sim_eval *eval = load_make_again(sim, 1);
    while (eval->kept.plan_count == 0 || eval->kept.res_count < eval->kept.plans[0].module_count)
        eval = load_make_again(sim, 1);
    load_submit(sim, eval, 0);
    if (!abandon_submission(sim, eval))
        return;
    for (size_t place = 1; place <= 2; place++) {
        unsigned node = find_replica(sim, eval, place);
        node_crash(sim, node, NODE_POWER);
        node_lose_disk(sim, node);
    }
    scenario_end(sim);
}

/* An evaluation ends without its sources, and then the user repeats the upload. The sources must be
 * copied, although the keepers have confirmed the evaluation (L6). */
void play_late_upload(struct sim *sim)
{
    struct sim_eval *eval = scenario_begin(sim, 0);
    if (!abandon_submission(sim, eval) ||
        !scenario_until(sim, is_final, &(struct copy){eval, 1}, 180 * SIM_S, "it is final"))
        return;
    scenario_wait(sim, 10 * SIM_S);
    load_submit(sim, eval, 1);
    scenario_end(sim);
}
