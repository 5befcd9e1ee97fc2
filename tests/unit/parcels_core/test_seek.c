/* Nodes that need the same environment, in simulated time and over many seeds. */
#include "node/env_transfer/seek.h"

#include "proto/base/rand.h"
#include "tests/lib/rounds.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define NODES      6 /* their ids are 1 to NODES */
#define BEGIN_MS   120
#define DELAY_MS   40
#define INSTALL_MS 5000 /* longer than a peer may be silent */
#define END_MS     60000
#define LETTERS    256

enum fault { NO_FAULT, ALL_FAIL, FIRST_DIES };

struct letter {
    uint64_t due_ms, from, to;
    bool is_question;
    enum wire_parcel_state state;
};

struct member {
    struct seek seek;
    enum wire_parcel_state state;
    uint64_t begin_ms, installed_ms;
    bool is_dead;
};

struct world {
    struct rand chance;
    enum fault fault;
    uint64_t now_ms;
    struct member nodes[NODES + 1];
    struct letter letters[LETTERS];
    size_t letter_count;
    unsigned installs, ended;
};

/* A link keeps the order. */
static void post(struct world *self, struct letter letter)
{
    letter.due_ms = self->now_ms + 1 + rand_below(&self->chance, DELAY_MS);
    for (size_t i = 0; i < self->letter_count; i++) {
        const struct letter *other = &self->letters[i];
        if (other->from == letter.from && other->to == letter.to && other->due_ms >= letter.due_ms)
            letter.due_ms = other->due_ms + 1;
    }
    assert_true(self->letter_count < LETTERS);
    self->letters[self->letter_count++] = letter;
}

static void ask(struct world *self, uint64_t from, uint64_t to)
{
    post(self,
         (struct letter){.from = from, .to = to, .is_question = true, .state = WIRE_PARCEL_SOUGHT});
}

static void step(struct world *self, uint64_t id, uint64_t peer, enum wire_parcel_state state)
{
    struct member *node = &self->nodes[id];
    if (node->state != WIRE_PARCEL_SOUGHT)
        return;
    enum seek_action act = seek_step(&node->seek, &(struct seek_event){self->now_ms, peer, state});
    if (act == SEEK_ASK) {
        for (size_t i = 0; i < node->seek.peer_count; i++)
            ask(self, id, node->seek.peers[i]);
    } else if (act == SEEK_FETCH) {
        assert_int_equal(self->nodes[peer].state, WIRE_PARCEL_READY);
        node->state = WIRE_PARCEL_READY;
        self->ended++;
    } else if (act == SEEK_INSTALL) {
        node->state = WIRE_PARCEL_COMING;
        node->installed_ms = self->now_ms + INSTALL_MS;
        node->is_dead = self->installs++ == 0 && self->fault == FIRST_DIES;
    }
}

static void deliver(struct world *self)
{
    for (size_t i = self->letter_count; i-- > 0;) {
        struct letter letter = self->letters[i];
        if (letter.due_ms > self->now_ms)
            continue;
        self->letters[i] = self->letters[--self->letter_count];
        const struct member *node = &self->nodes[letter.to];
        if (letter.is_question && !node->is_dead)
            post(self, (struct letter){.from = letter.to, .to = letter.from, .state = node->state});
        step(self, letter.to, letter.from, letter.state);
    }
}

static void live(struct world *self, uint64_t id)
{
    struct member *node = &self->nodes[id];
    if (self->now_ms == node->begin_ms) {
        uint64_t peers[NODES - 1];
        for (uint64_t i = 0; i < NODES - 1; i++) {
            peers[i] = (id + i) % NODES + 1;
            ask(self, id, peers[i]);
        }
        seek_init(&node->seek, id, peers, NODES - 1, self->now_ms);
        node->state = WIRE_PARCEL_SOUGHT;
    } else if (self->now_ms == node->installed_ms) {
        node->state = self->fault == ALL_FAIL ? WIRE_PARCEL_NONE : WIRE_PARCEL_READY;
        self->ended++;
    } else if (self->now_ms % SEEK_TICK_MS == id) {
        step(self, id, 0, WIRE_PARCEL_NONE);
    }
}

static void check(enum fault fault, unsigned most_installs, uint64_t latest_ms)
{
    for (unsigned seed = 1; seed <= rounds(200, 20000); seed++) {
        struct world world = {.fault = fault};
        rand_init(&world.chance, seed);
        for (size_t id = 1; id <= NODES; id++)
            world.nodes[id].begin_ms = 1 + rand_below(&world.chance, BEGIN_MS);
        while (world.ended < NODES && world.now_ms++ < END_MS) {
            deliver(&world);
            for (uint64_t id = 1; id <= NODES; id++)
                live(&world, id);
        }
        if (world.installs > most_installs || world.now_ms > latest_ms)
            fail_msg("seed %u: %u installed, in %u ms", seed, world.installs,
                     (unsigned)world.now_ms);
    }
}

static void one_installs_for_all(void **unused)
{
    (void)unused;
    check(NO_FAULT, 1, INSTALL_MS + 1000);
}

static void nobody_waits_for_more_than_one_failure(void **unused)
{
    (void)unused;
    check(ALL_FAIL, NODES, 2 * INSTALL_MS + 1000);
}

static void a_dead_peer_is_not_waited_for(void **unused)
{
    (void)unused;
    check(FIRST_DIES, NODES, SEEK_ROUND_MS + SEEK_SILENT_MS + INSTALL_MS + 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_installs_for_all),
        cmocka_unit_test(nobody_waits_for_more_than_one_failure),
        cmocka_unit_test(a_dead_peer_is_not_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
