/* An assignment through a partition and a power cut. Both sides accept the last attempt of a
 * student, and adjust her mark; one side publishes, and the other changes a setting. Both accept
 * an attempt of a second student, and one side discards its own. The clocks differ by minutes. */
#include "tests/sim/scenario.h"

#include "node/apps/assignments/edits.h"
#include "node/apps/assignments/ledger.h"
#include "node/doc/arena.h"
#include "node/marks/review.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define ASSIGNMENT 4242
#define TESTS      4243
#define LIMIT      2
#define POINT      100000

/* An assignment and its ledger of attempts, as read from one node's disk. */
struct snapshot {
    struct assignment assignment;
    struct ledger ledger; /* zero if the assignment is not there */
};

static void snapshot_fini(struct snapshot *self)
{
    ledger_fini(&self->ledger);
    assignment_fini(&self->assignment);
}
#define owned_snapshot __attribute__((cleanup(snapshot_fini))) struct snapshot

static bool read_snapshot(struct snapshot *out, const struct sim_node *node)
{
    *out = (struct snapshot){0};
    if (!assignment_read(&out->assignment, disk_find(&node->disk, ASSIGNMENT)))
        return false;
    owned_mem struct marking *runs = mem_new_array(node->disk.doc_count, sizeof *runs);
    for (size_t i = 0; i < node->disk.doc_count; i++) {
        owned_summary summary;
        summary_init(&summary, node->disk.docs[i], NULL);
        runs[i] = marking_of(node->disk.docs[i], &summary);
    }
    ledger_init(&out->ledger, &out->assignment, runs, node->disk.doc_count);
    return true;
}

/* ---- actions of the instructor and the students ---------------------------------------------- */

static void store_facts(struct sim *sim, unsigned at, uint64_t id, const struct doc_fact *facts,
                        size_t count)
{
    node_step(sim, &sim->nodes[at],
              &(struct mesh_event){
                  .kind = MESH_NOTE,
                  .token = sim->next_token++,
                  .delta = &(struct delta){.id = id, .facts = facts, .fact_count = count}});
    scenario_wait(sim, sim_draw(&sim->user_rand, SIM_S, 2 * SIM_S));
}

/* Applies the JSON settings `changes` at node `at`. With a roster in `names`, it creates the
 * assignment. */
static void edit_assignment(struct sim *sim, unsigned at, const char *changes, const char *names)
{
    struct err err = ERR_INIT;
    struct settings settings = SETTINGS_DEFAULT;
    const struct doc *doc = disk_find(&sim->nodes[at].disk, ASSIGNMENT);
    owned_edits edits = {.now_ms = node_wall_ms(sim, &sim->nodes[at])};
    owned_enrolment roster = {0};
    owned_json *json = json_in_parse(changes, strlen(changes), &err);
    if (edits_set(&edits, doc, json, &settings, &err) ||
        (names && (enrolment_read(&roster, names, strlen(names), &err) ||
                   edits_enrol(&edits, doc, &roster, false, &err))))
        check_violation(sim, "scenario", "%s", err.text);
    if (names) {
        edits_create(&edits, NULL);
        edits_set_tests(&edits, doc, TESTS, &(struct doc_grading){0}, false);
    }
    store_facts(sim, at, ASSIGNMENT, edits.facts, edits.count);
}

static void adjust_mark(struct sim *sim, unsigned at, uint32_t points)
{
    char comment[] = "by hand";
    owned_review_change change = {0};
    review_adjust(disk_find(&sim->nodes[at].disk, review_id(ASSIGNMENT)), "Ana",
                  &(struct adjustment){.mark_e5 = points * POINT, .scale = 20, .comment = comment},
                  node_wall_ms(sim, &sim->nodes[at]), &change);
    store_facts(sim, at, review_id(ASSIGNMENT), change.facts, change.count);
}

/* Discards the first attempt of Rui that the node knows, and returns its evaluation. */
static uint64_t discard_attempt(struct sim *sim, unsigned at)
{
    struct err err = ERR_INIT;
    owned_snapshot snapshot;
    owned_edits edits = {.now_ms = node_wall_ms(sim, &sim->nodes[at])};
    owned_json *change = json_pack("{s:i}", "discard", 1);
    if (!read_snapshot(&snapshot, &sim->nodes[at]) ||
        edits_change_student(&edits, disk_find(&sim->nodes[at].disk, ASSIGNMENT), &snapshot.ledger,
                             &snapshot.ledger.rows[1], change, &err)) {
        check_violation(sim, "scenario", "no attempt was discarded: %s", err.text);
        return 0;
    }
    store_facts(sim, at, ASSIGNMENT, edits.facts, edits.count);
    return snapshot.ledger.rows[1].attempts[0].files->id;
}

static bool is_answered(struct sim *sim, void *eval)
{
    (void)sim;
    return !((const struct sim_eval *)eval)->is_pending;
}

/* Returns the evaluation; 0 unless the node admitted it, and the mesh accepted it. */
static uint64_t hand_in(struct sim *sim, unsigned at, size_t student)
{
    owned_snapshot snapshot;
    uint64_t now_ms = node_wall_ms(sim, &sim->nodes[at]);
    if (!read_snapshot(&snapshot, &sim->nodes[at]) ||
        ledger_admit(&snapshot.ledger, &snapshot.ledger.rows[student], now_ms, NULL))
        return 0;
    struct ledger_place place =
        ledger_next_place(&snapshot.ledger, &snapshot.ledger.rows[student], now_ms);
    struct sim_eval *eval = load_make(sim, 1);
    struct doc_project *project = arena_take(eval->arena, sizeof *project);
    *project = (struct doc_project){
        .name = "one", .source = "one.zip", .bundle = hash_of(&eval->id, sizeof eval->id)};
    eval->is_keyed = true; /* a refusal is repeated as the same evaluation */
    eval->req.projects = project;
    eval->req.hand_in = (struct doc_hand_in){.assignment = ASSIGNMENT,
                                             .student = snapshot.assignment.students[student].id,
                                             .at_ms = place.at_ms,
                                             .order_ms = place.order_ms,
                                             .tests = TESTS};
    load_submit(sim, eval, at);
    return scenario_until(sim, is_answered, eval, 60 * SIM_S, "a hand-in is answered") &&
                   eval->is_acked
               ? eval->id
               : 0;
}

/* ---- checks ---------------------------------------------------------------------------------- */

static void put_marks(const struct sim_node *node, const struct snapshot *snapshot, struct buf *to)
{
    buf_printf(to, "published %d best %d", snapshot->assignment.settings.is_published,
               snapshot->assignment.settings.counts_best);
    for (size_t i = 0; i < snapshot->assignment.student_count; i++) {
        const struct ledger_row *row = &snapshot->ledger.rows[i];
        owned_adjustment adjustment = {0};
        (void)review_find(disk_find(&node->disk, review_id(ASSIGNMENT)), row->student->project, 20,
                          &adjustment);
        buf_printf(to, "; %s adjusted %u", row->student->name, adjustment.mark_e5);
        for (const struct ledger_attempt *at = row->attempts;
             at < row->attempts + row->attempt_count; at++)
            buf_printf(to, " (%" PRIu64 " %d %d %d %u)", at->files->id, at->state, at->is_permitted,
                       at == row->counted, at->mark_e5);
    }
}

/* A1: all nodes show the same attempts and marks. A2: no change is lost, and the limit holds.
 * A3: the evaluation `oldest` is the first attempt of Ana, and Rui's discard hits `discarded`. */
static void check_agreement(struct sim *sim, uint64_t oldest, uint64_t discarded)
{
    owned_buf first = BUF_INIT;
    for (unsigned n = 0; n < sim->node_count; n++) {
        const struct sim_node *node = &sim->nodes[n];
        owned_snapshot snapshot;
        owned_buf text = BUF_INIT;
        owned_adjustment adjustment = {0};
        if (!read_snapshot(&snapshot, node)) {
            check_violation(sim, "A1", "%s lacks the assignment", node->label);
            continue;
        }
        put_marks(node, &snapshot, n == 0 ? &first : &text);
        if (n > 0 && strcmp(buf_str(&first), buf_str(&text)) != 0)
            check_violation(sim, "A1", "%s has %s, not %s", node->label, buf_str(&text),
                            buf_str(&first));
        const struct ledger_row *ana = &snapshot.ledger.rows[0];
        if (ana->attempt_count != LIMIT + 1 || ana->permitted != LIMIT || !ana->counted ||
            !ana->counted->is_permitted || snapshot.ledger.handed_in != 2 ||
            !snapshot.assignment.settings.is_published ||
            !snapshot.assignment.settings.counts_best ||
            !review_find(disk_find(&node->disk, review_id(ASSIGNMENT)), "Ana", 20, &adjustment))
            check_violation(sim, "A2", "%s has %s", node->label, buf_str(&first));
        else if (ana->attempts[0].files->id != oldest || snapshot.ledger.discarded != 1 ||
                 snapshot.ledger.rows[1].counted->files->id == discarded)
            check_violation(sim, "A3", "%s has %s", node->label, buf_str(&first));
    }
}

static bool knows_first_attempt(struct sim *sim, void *unused)
{
    (void)unused;
    for (unsigned n = 0; n < sim->node_count; n++) {
        owned_snapshot snapshot;
        if (!read_snapshot(&snapshot, &sim->nodes[n]) || snapshot.ledger.rows[0].used != 1)
            return false;
    }
    return true;
}

void play_assignment(struct sim *sim)
{
    unsigned left = (unsigned)rand_below(&sim->user_rand, 2), right = 2 + left;
    scenario_wait(sim, 3 * SIM_S);
    edit_assignment(sim, left, "{\"attempts\": 2}", "Ana\nRui\n");
    uint64_t oldest = hand_in(sim, left, 0);
    if (!oldest ||
        !scenario_until(sim, knows_first_attempt, NULL, 30 * SIM_S, "all know the first attempt"))
        check_violation(sim, "scenario", "the first attempt was refused");
    for (unsigned cut = 0; cut < 4; cut++)
        faults_cut(sim, cut % 2, 2 + cut / 2, true);
    scenario_wait(sim, 30 * SIM_S);
    if (!hand_in(sim, left, 0) || !hand_in(sim, right, 0) || !hand_in(sim, left, 1) ||
        !hand_in(sim, right, 1))
        check_violation(sim, "scenario", "a side of the partition refused an attempt");
    if (hand_in(sim, right, 0))
        check_violation(sim, "A2", "one node accepted more attempts than the limit");
    uint64_t discarded = discard_attempt(sim, right);
    adjust_mark(sim, left, 12);
    adjust_mark(sim, right, 14);
    edit_assignment(sim, left, "{\"published\": true}", NULL);
    edit_assignment(sim, right, "{\"counts\": \"best\"}", NULL);
    node_crash(sim, rand_below(&sim->user_rand, 2) ? left : right, NODE_POWER);
    scenario_wait(sim, sim_draw(&sim->user_rand, 0, 10 * SIM_S));
    scenario_end(sim);
    check_agreement(sim, oldest, discarded);
}
