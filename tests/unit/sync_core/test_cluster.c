/* own and sync together, under faults, for many seeds; and that breaking a rule is noticed.
 *
 * SEED=n runs one seed with a trace (MODE=0…3, MUTATION=0…9), SEEDS=n so many of each mode. */
#include "tests/lib/faults.h"
#include "tests/lib/rounds.h"
#include "tests/unit/sync_core/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define FAULTS_MS 40000
#define CALM_MS   120000

/* ---- lives ----------------------------------------------------------------------------------- */

static bool always(const void *arg)
{
    (void)arg;
    return true;
}

static void boot(struct world *self, unsigned n)
{
    struct sim_node *node = &self->nodes[n];
    node->is_up = true;
    node->is_leaving = false;
    node->life++;
    node->gen++;
    node->disk_ms = self->now;
    memset(node->sees, 0, sizeof node->sees);
    memset(node->changed_ms, 0, sizeof node->changed_ms);
    memset(node->active, 0, sizeof node->active);
    node->own = own_new(&(struct own_config){.node = node->nid,
                                             .gen = node->gen,
                                             .docs = &node->docs.read,
                                             .seed = rand_u64(&self->rand),
                                             .now_ms = self->now,
                                             .needs_copy = always,
                                             .solo_ms = self->solo_ms,
                                             .mutation = self->mutation});
    node->sync = sync_new(&(struct sync_config){.self = node->id,
                                                .docs = &node->docs.read,
                                                .seed = rand_u64(&self->rand),
                                                .now_ms = self->now});
    TRACE(self, "n%u: boot", n);
}

/* Of what was not synced, some is on the disk all the same. */
static void crash(struct world *self, unsigned n)
{
    struct sim_node *node = &self->nodes[n];
    bool is_lost = false;
    if (!node->is_up)
        return;
    TRACE(self, "n%u: crash", n);
    node->is_up = false;
    node->life++;
    while (node->first) {
        struct write *write = next_write(node);
        unsigned changed = 0;
        is_lost = is_lost || chance(self, 2) == 0;
        if (!is_lost && !fake_apply(&node->docs, &write->delta, &changed) && changed) {
            check_minted(self, n, &write->delta);
            check_doc(self, n, write->delta.id);
        }
        write_free(write);
    }
    own_free(node->own);
    sync_free(node->sync);
    own_out_fini(&node->own_out);
    sync_out_fini(&node->sync_out);
    node->own = NULL;
    node->sync = NULL;
    node->restart_ms = self->now + 300 + chance(self, 8000);
}

static void world_init(struct world *self, uint64_t seed, enum mode mode,
                       enum own_mutation mutation)
{
    *self = (struct world){.mode = mode, .mutation = mutation, .now = 1000};
    rand_init(&self->rand, seed);
    self->count = mode == MODE_PERM ? NODES : 3 + (unsigned)chance(self, NODES - 2);
    self->loss = (unsigned)chance(self, 10);
    self->vary_plans = chance(self, 3) == 0;
    self->solo_ms = chance(self, 3) == 0 ? 6000 : 30000;
    for (unsigned n = 0; n < self->count; n++) {
        struct sim_node *node = &self->nodes[n];
        for (size_t i = 0; i < sizeof node->nid.bytes; i++)
            node->nid.bytes[i] = (uint8_t)chance(self, 256);
        node->id = id_node_short(&node->nid);
        node->gen = 1000;
        fake_docs_init(&node->docs);
        node->docs.keeps_first_seal = mutation == OWN_SEAL_JOIN_MIN;
        boot(self, n);
    }
}

static void free_happening(struct happening *it)
{
    free(it->bytes);
    delta_fini(&it->delta);
    free(it);
}

static void world_fini(struct world *self)
{
    for (unsigned n = 0; n < self->count; n++)
        crash(self, n);
    for (unsigned n = 0; n < self->count; n++)
        fake_docs_fini(&self->nodes[n].docs);
    for (size_t i = 0; i < WHEEL; i++) {
        while (self->wheel[i]) {
            struct happening *it = self->wheel[i];
            self->wheel[i] = it->next;
            free_happening(it);
        }
    }
}

/* ---- who sees whom --------------------------------------------------------------------------- */

static void tell_member(struct world *self, unsigned n, unsigned m, bool is_alive)
{
    struct sim_node *node = &self->nodes[n], *other = &self->nodes[m];
    bool restarted = is_alive && node->sees[m];
    struct own_event event = {
        .kind = OWN_MEMBER,
        .member = {.node = other->nid,
                   .gen = is_alive ? other->gen : node->seen_gen[m],
                   .state = is_alive ? OWN_ALIVE : OWN_DEAD,
                   .is_refused = !is_alive && !other->is_up && self->side[n] == self->side[m],
                   .is_draining = other->is_leaving}};
    node->sees[m] = is_alive;
    node->changed_ms[m] = 0;
    if (is_alive)
        node->seen_gen[m] = other->gen;
    TRACE(self, "n%u: n%u is %s", n, m, is_alive ? "alive" : "dead");
    step_own(self, n, &event);
    if (restarted)
        step_sync(self, n, &(struct sync_event){.kind = SYNC_MEMBER, .peer = other->id});
    step_sync(self, n,
              &(struct sync_event){.kind = SYNC_MEMBER, .peer = other->id, .is_ok = is_alive});
}

static void look_at(struct world *self, unsigned n, unsigned m)
{
    struct sim_node *node = &self->nodes[n], *other = &self->nodes[m];
    bool reach = can_talk(self, n, m);
    if (reach == node->sees[m] && (!reach || node->seen_gen[m] == other->gen)) {
        node->changed_ms[m] = 0;
        return;
    }
    if (!node->changed_ms[m])
        node->changed_ms[m] = self->now + 200 +
                              (reach          ? chance(self, 1300)
                               : other->is_up ? 3500 + chance(self, 5000)
                                              : chance(self, 5000));
    else if (self->now >= node->changed_ms[m])
        tell_member(self, n, m, reach);
}

static void compare_roots(struct world *self, unsigned n, unsigned m)
{
    struct sim_node *node = &self->nodes[n], *other = &self->nodes[m];
    if (node->sees[m] && can_talk(self, n, m) &&
        docs_root(&node->docs.read) != docs_root(&other->docs.read))
        step_sync(self, n, &(struct sync_event){.kind = SYNC_DIFFERS, .peer = other->id});
}

/* ---- faults ---------------------------------------------------------------------------------- */

static void heal(struct world *self) { memset(self->side, 0, sizeof self->side); }

static void cut(struct world *self)
{
    TRACE(self, "cut");
    for (unsigned n = 0; n < self->count; n++)
        self->side[n] = (unsigned)chance(self, chance(self, 4) == 0 ? 3 : 2);
    self->heal_ms = self->now + 1000 + chance(self, chance(self, 6) == 0 ? 40000 : 12000);
}

static void suspect_wrongly(struct world *self)
{
    unsigned n = (unsigned)chance(self, self->count), m = (unsigned)chance(self, self->count);
    if (n != m && self->nodes[n].is_up && self->nodes[n].sees[m])
        tell_member(self, n, m, false);
}

/* Says goodbye, to whom it can, and hands over what it owns. */
static void leave(struct world *self, unsigned n)
{
    struct sim_node *node = &self->nodes[n];
    if (!node->is_up || node->is_leaving)
        return;
    TRACE(self, "n%u: leaves", n);
    node->is_leaving = true;
    node->leave_ms = self->now + 12000;
    for (unsigned m = 0; m < self->count; m++)
        if (m != n && self->nodes[m].is_up && self->nodes[m].sees[n] && can_talk(self, n, m))
            tell_member(self, m, n, true);
    step_own(self, n, &(struct own_event){.kind = OWN_LEAVE});
}

static void do_faults(struct world *self)
{
    unsigned n = (unsigned)chance(self, self->count);
    if (chance(self, 60) == 0)
        suspect_wrongly(self);
    if (self->mode != MODE_CRASH && self->now >= self->heal_ms && chance(self, 25) == 0)
        cut(self);
    if (self->now >= self->heal_ms)
        heal(self);
    if (self->mode == MODE_BLACKOUT && chance(self, 90) == 0)
        for (unsigned i = 0; i < self->count; i++)
            crash(self, i);
    if (self->mode == MODE_PERM && self->gone < 2 && chance(self, 60) == 0) {
        crash(self, n);
        self->gone += !self->nodes[n].is_gone;
        self->nodes[n].is_gone = true;
    }
    if (chance(self, 30) == 0)
        crash(self, n);
    else if (chance(self, 60) == 0)
        leave(self, n);
}

static void maybe_submit(struct world *self)
{
    unsigned n = (unsigned)chance(self, self->count);
    if (self->eval_count == EVALS || chance(self, 12) > 0 || !self->nodes[n].is_up)
        return;
    uint64_t id = 1 + chance(self, ID_EVAL_MAX);
    self->evals[self->eval_count++] = (struct sim_eval){.id = id};
    TRACE(self, "n%u: submit %llu", n, (unsigned long long)id);
    on_submit(self, n, id);
}

static void maybe_cancel(struct world *self)
{
    unsigned n = (unsigned)chance(self, self->count);
    if (chance(self, 400) > 0 || self->eval_count == 0 || !self->nodes[n].is_up)
        return;
    unsigned e = (unsigned)chance(self, self->eval_count);
    step_own(self, n, &(struct own_event){.kind = OWN_CANCEL, .id = self->evals[e].id});
}

/* ---- time ------------------------------------------------------------------------------------ */

static void happen(struct world *self, struct happening *it)
{
    unsigned n = it->node;
    struct sim_node *node = &self->nodes[n];
    if (!node->is_up || it->life != node->life)
        return;
    if (it->what == A_MESSAGE)
        on_message(self, n, it);
    else if (it->what == A_WRITE)
        on_write(self, n);
    else if (it->what == A_RUN)
        run_result(self, n, it);
    else if (it->what == A_FETCH)
        step_own(self, n,
                 &(struct own_event){.kind = OWN_FETCHED, .token = it->token, .is_ok = true});
    else
        step_own(self, n, &(struct own_event){.kind = OWN_HEARD, .id = it->id, .fence = it->fence});
}

static void tick_node(struct world *self, unsigned n)
{
    struct sim_node *node = &self->nodes[n];
    if (node->is_up && own_deadline(node->own) <= self->now)
        step_own(self, n, &(struct own_event){.kind = OWN_TICK});
    if (node->is_up && sync_deadline(node->sync) <= self->now)
        step_sync(self, n, &(struct sync_event){.kind = SYNC_TICK});
}

static void every_100ms(struct world *self)
{
    for (unsigned n = 0; n < self->count; n++) {
        struct sim_node *node = &self->nodes[n];
        if (!node->is_up && !node->is_gone && self->now >= node->restart_ms)
            boot(self, n);
        if (node->is_leaving && self->now >= node->leave_ms)
            crash(self, n);
        for (unsigned m = 0; node->is_up && m < self->count; m++) {
            if (m != n)
                look_at(self, n, m);
            if (m != n && self->now % 200 == 0)
                compare_roots(self, n, m);
        }
        for (unsigned e = 0; node->is_up && e < self->eval_count; e++)
            if (node->active[e].epoch > 0 && chance(self, 3) == 0)
                dispatch(self, n, e);
    }
}

static void advance(struct world *self)
{
    self->now++;
    struct happening **slot = &self->wheel[self->now % WHEEL];
    while (*slot && !self->violation[0]) {
        struct happening *it = *slot;
        *slot = it->next;
        happen(self, it);
        free_happening(it);
    }
    for (unsigned n = 0; n < self->count; n++)
        tick_node(self, n);
    if (self->now % 100 == 0)
        every_100ms(self);
}

/* ---- the end --------------------------------------------------------------------------------- */

/* L1, L2: all that was acknowledged, and all that is there at all, has come to its end everywhere.
 */
static const char *what_is_missing(const struct world *self)
{
    static char text[200];
    const struct sim_node *first = NULL;
    for (unsigned n = 0; n < self->count; n++) {
        const struct sim_node *node = &self->nodes[n];
        if (node->is_gone)
            continue;
        if (!node->is_up)
            return "a node is down";
        if (first && docs_root(&first->docs.read) != docs_root(&node->docs.read))
            return "L1: stores differ";
        first = node;
        for (unsigned e = 0; e < self->eval_count; e++) {
            const struct sim_eval *eval = &self->evals[e];
            const struct doc *doc = fake_find(&node->docs, eval->id);
            bool is_due = eval->replicas > self->gone || (doc && doc->req);
            (void)snprintf(text, sizeof text, "L2: %llu is not final on node %u%s",
                           (unsigned long long)eval->id, n,
                           eval->replicas ? "" : ", unacknowledged");
            if (is_due && (!doc || !doc_is_final(doc)))
                return text;
        }
    }
    return NULL;
}

static void calm_down(struct world *self)
{
    TRACE(self, "calm");
    self->is_calm = true;
    heal(self);
    for (unsigned n = 0; n < self->count; n++)
        if (!self->nodes[n].is_up && self->nodes[n].restart_ms > self->now + 500)
            self->nodes[n].restart_ms = self->now + 500;
}

static uint64_t totals[MODE_COUNT][4]; /* acknowledged, final, degraded, refused */

static void run(struct world *self)
{
    while (self->now < FAULTS_MS && !self->violation[0]) {
        advance(self);
        if (self->now % 100 == 0) {
            do_faults(self);
            maybe_submit(self);
            maybe_cancel(self);
        }
    }
    calm_down(self);
    while (!self->violation[0]) {
        advance(self);
        const char *missing = self->now % 500 == 0 ? what_is_missing(self) : "";
        if (!missing)
            break;
        if (self->now >= FAULTS_MS + CALM_MS && *missing)
            violate(self, "%s", missing);
    }
    for (unsigned e = 0; e < self->eval_count; e++) {
        totals[self->mode][0] += self->evals[e].replicas > 0;
        totals[self->mode][1] += self->evals[e].is_final;
        totals[self->mode][2] += is_degraded(self, self->evals[e].id);
        totals[self->mode][3] += self->evals[e].is_refused;
    }
}

static bool has_violation(uint64_t seed, enum mode mode, enum own_mutation mutation, bool trace,
                          char *text, size_t size)
{
    struct world *world = mem_new(sizeof *world);
    world_init(world, seed, mode, mutation);
    world->trace = trace;
    run(world);
    bool is_bad = world->violation[0] != '\0';
    (void)snprintf(text, size, "%s", world->violation);
    world_fini(world);
    free(world);
    return is_bad;
}

static uint64_t number(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text ? strtoull(text, NULL, 10) : otherwise;
}

static const char *const mode_names[] = {"crash", "part", "perm", "blackout"};

static void nothing_is_lost_or_counted_twice(void **unused)
{
    (void)unused;
    char text[400];
    if (getenv("SEED")) {
        bool bad = has_violation(number("SEED", 0), (enum mode)number("MODE", 0),
                                 (enum own_mutation)number("MUTATION", 0), true, text, sizeof text);
        printf("%s\n", bad ? text : "fine");
        return;
    }
    uint64_t seeds = number("SEEDS", rounds(8, 25)), bad = 0;
    for (enum mode mode = 0; mode < MODE_COUNT; mode++) {
        for (uint64_t seed = 1; seed <= seeds; seed++) {
            if (!has_violation(seed, mode, OWN_SOUND, false, text, sizeof text))
                continue;
            printf("SEED=%llu MODE=%d %s: %s\n", (unsigned long long)seed, (int)mode,
                   mode_names[mode], text);
            bad++;
        }
        printf("%s: %llu seeds, %llu acknowledged, %llu final, %llu degraded, %llu refused\n",
               mode_names[mode], (unsigned long long)seeds, (unsigned long long)totals[mode][0],
               (unsigned long long)totals[mode][1], (unsigned long long)totals[mode][2],
               (unsigned long long)totals[mode][3]);
        assert_true(totals[mode][1] > 0);
    }
    assert_int_equal(bad, 0);
}

/* Those that a run under faults shows within a few seeds; the others need a scene of their own
 * (tests/unit/own_core/test_own.c). */
static void broken_rules_are_noticed(void **unused)
{
    (void)unused;
    require_faults();
    static const struct {
        enum own_mutation mutation;
        enum mode mode;
        uint64_t seeds;
    } rules[] = {
        {OWN_ACK_BEFORE_REPLICAS, MODE_CRASH, 5}, {OWN_ACK_BEFORE_FSYNC, MODE_CRASH, 20},
        {OWN_SEAL_JOIN_MIN, MODE_PERM, 30},       {OWN_NO_EPOCH_BUMP, MODE_PART, 10},
        {OWN_NO_QUORUM, MODE_PART, 20},
    };
    char text[400];
    for (size_t i = 0; i < countof(rules); i++) {
        uint64_t seed = 1;
        while (seed <= rules[i].seeds &&
               !has_violation(seed, rules[i].mode, rules[i].mutation, false, text, sizeof text))
            seed++;
        if (seed > rules[i].seeds)
            fail_msg("mutation %d is not noticed", (int)rules[i].mutation);
        printf("mutation %d, seed %llu: %s\n", (int)rules[i].mutation, (unsigned long long)seed,
               text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_is_lost_or_counted_twice),
        cmocka_unit_test(broken_rules_are_noticed),
    };
    return cmocka_run_group_tests_name("cluster", tests, NULL, NULL);
}
