/* An edit is acknowledged when a second full node has its whole document. */
#include "tests/unit/mesh_core/meshes.h"

#include <stdio.h>

static void edit(struct node *node, const char *key, bool is_removal)
{
    const struct doc_fact fact = {.key = key, .rev = 1, .value = "v"};
    const struct mesh_edit change = {
        .deltas = {{.id = EVAL, .facts = &fact, .fact_count = key != NULL}},
        .is_removal = is_removal};
    node->seen_count = 0;
    tell(node, (struct mesh_event){.kind = MESH_EDIT, .token = 9, .edit = &change});
    settle(node->world);
}

static const char *outcome(const struct node *node)
{
    const struct seen *seen = last_seen(node, MESH_NOTED);
    if (!seen)
        return "waits";
    assert_int_equal(count_seen(node, MESH_NOTED), 1);
    if (!seen->is_ok)
        return seen->reason;
    return seen->lacks_copy ? "one copy" : "ok";
}

static bool has(const struct node *node, const char *key)
{
    return doc_of(node, EVAL) && doc_fact(doc_of(node, EVAL), key);
}

static bool loses_frames(const struct node *from, const struct node *to, enum wire_kind kind)
{
    (void)from, (void)to;
    return kind != WIRE_PING;
}

static void a_single_node_waits_only_for_its_disk(void **unused)
{
    (void)unused;
    struct meshes *world = meshes_new(1, 1);
    struct node *a = &world->nodes[0];
    a->is_disk_stopped = true;
    edit(a, "mark", false);
    assert_string_equal(outcome(a), "waits");
    a->is_disk_stopped = false;
    settle(world);
    assert_string_equal(outcome(a), "ok");
    edit(a, "link", true);
    assert_string_equal(outcome(a), "ok");
    meshes_free(world);
}

static void every_piece_must_be_on_the_second_disk(void **unused)
{
    (void)unused;
    static char keys[DOC_FACTS_MAX + 1][8];
    static struct doc_fact facts[DOC_FACTS_MAX + 1];
    struct meshes *world = meshes_new(2, 1);
    struct node *a = &world->nodes[0], *b = &world->nodes[1];
    for (size_t i = 0; i < countof(facts); i++) {
        (void)snprintf(keys[i], sizeof keys[i], "%zu", i);
        facts[i] = (struct doc_fact){.key = keys[i], .rev = 1, .value = "v"};
    }
    struct mesh_edit change = {
        .deltas[1] = {.id = EVAL, .facts = facts, .fact_count = countof(facts)}};
    doc_purge(EVAL + 1, &change.deltas[0]);
    b->is_disk_stopped = true;
    tell(a, (struct mesh_event){.kind = MESH_EDIT, .token = 9, .edit = &change});
    for (settle(world); b->write_count > 0; settle(world)) {
        assert_string_equal(outcome(a), "waits");
        durable(b);
    }
    assert_string_equal(outcome(a), "ok");
    assert_int_equal(doc_of(b, EVAL)->fact_count, countof(facts));
    assert_non_null(doc_of(b, EVAL + 1)->past);
    meshes_free(world);
}

static void any_sound_peer_is_enough(void **unused)
{
    (void)unused;
    for (size_t sound = 1; sound < 4; sound++) {
        struct meshes *world = meshes_new(4, 1);
        for (size_t i = 1; i < 4; i++)
            world->nodes[i].is_disk_stopped = i != sound;
        edit(&world->nodes[0], "mark", false);
        pass(world, 2000);
        assert_string_equal(outcome(&world->nodes[0]), "ok");
        meshes_free(world);
    }
}

static void a_slow_peer_has_the_edit_before_it_is_acknowledged(void **unused)
{
    (void)unused;
    for (size_t slow = 1; slow < 4; slow++) {
        struct meshes *world = meshes_new(4, 1);
        world->nodes[slow].is_disk_stopped = true;
        edit(&world->nodes[0], "mark", false);
        pass(world, 1999);
        assert_string_equal(outcome(&world->nodes[0]), "waits");
        world->nodes[slow].is_disk_stopped = false;
        settle(world);
        assert_string_equal(outcome(&world->nodes[0]), "ok");
        assert_true(has(&world->nodes[slow], "mark"));
        meshes_free(world);
    }
}

static void a_repeat_copies_what_was_not_confirmed(void **unused)
{
    (void)unused;
    struct meshes *world = meshes_new(2, 1);
    struct node *a = &world->nodes[0], *b = &world->nodes[1];
    world->loses = loses_frames;
    edit(a, "mark", false);
    pass(world, 9999);
    assert_string_equal(outcome(a), "waits");
    pass(world, 1);
    assert_string_equal(outcome(a), "edit-unconfirmed");
    edit(a, "link", true);
    pass(world, 10000);
    assert_string_equal(outcome(a), "one copy");
    assert_true(has(a, "mark") && !has(b, "mark"));
    world->loses = NULL;
    edit(a, NULL, false);
    assert_string_equal(outcome(a), "ok");
    assert_true(has(b, "mark") && has(b, "link"));
    meshes_free(world);
}

#define STUDENTS 3000

static void give_points(struct node *node, size_t first, size_t count, uint64_t rev)
{
    static char keys[STUDENTS][24], value[200];
    static struct doc_fact facts[STUDENTS];
    memset(value, 'x', sizeof value - 1);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(keys[i], sizeof keys[i], "%zu", first + i);
        facts[i] = (struct doc_fact){.key = keys[i], .rev = rev, .value = value};
    }
    const struct mesh_edit change = {.deltas = {{.id = EVAL, .facts = facts, .fact_count = count}}};
    tell(node, (struct mesh_event){.kind = MESH_EDIT, .token = 9 + first, .edit = &change});
}

/* Returns the bytes of all frames until the edits of `node` have succeeded. No time passes, so
 * that no round of sync helps. */
static size_t finish_edits(struct node *node, size_t count)
{
    struct meshes *world = node->world;
    size_t bytes = 0, first = world->sent_count;
    node->seen_count = 0;
    settle(world);
    assert_int_equal(count_seen(node, MESH_NOTED), count);
    for (size_t i = 0; i < node->seen_count; i++)
        assert_true(node->seen[i].kind != MESH_NOTED || node->seen[i].is_ok);
    for (size_t i = first; i < world->sent_count; i++)
        bytes += world->sent[i].len;
    return bytes;
}

static void an_edit_sends_its_facts_and_those_that_the_peer_lacks(void **unused)
{
    (void)unused;
    struct meshes *world = meshes_new(2, 1);
    struct node *a = &world->nodes[0], *b = &world->nodes[1];
    world->loses = loses_frames;
    give_points(a, 0, STUDENTS, 1);
    settle(world);
    pass(world, 10000);
    assert_string_equal(outcome(a), "edit-unconfirmed");
    world->loses = NULL;
    for (size_t i = 1; i <= 8; i++) /* b lacks the whole document, and gets it once */
        give_points(a, i, 1, 2);
    assert_in_range(finish_edits(a, 1), STUDENTS * 200, STUDENTS * 300);
    assert_int_equal(doc_of(b, EVAL)->digest, doc_of(a, EVAL)->digest);
    pass(world, 1000);
    assert_int_equal(count_seen(a, MESH_NOTED), 8);

    give_points(a, 10, 1, 2);
    assert_in_range(finish_edits(a, 1), 200, 500);

    world->loses = loses_frames; /* each node gets a fact that the other lacks */
    give_points(a, 20, 1, 2);
    give_points(b, 21, 1, 2);
    settle(world);
    world->loses = NULL;
    give_points(a, 22, 1, 2);
    assert_in_range(finish_edits(a, 1), 400, 10000);
    assert_int_equal(doc_fact(doc_of(b, EVAL), "20")->rev, 2);
    assert_int_equal(doc_fact(doc_of(b, EVAL), "21")->rev, 2);
    meshes_free(world);
}

static void missed_facts_must_be_on_the_second_disk_too(void **unused)
{
    (void)unused;
    struct meshes *world = meshes_new(2, 1);
    struct node *a = &world->nodes[0], *b = &world->nodes[1];
    world->loses = loses_frames;
    give_points(a, 1, 200, 1);
    settle(world);
    world->loses = NULL;
    b->is_disk_stopped = true;
    for (edit(a, "mark", false); b->write_count > 0; settle(world)) {
        assert_string_equal(outcome(a), "waits");
        durable(b);
    }
    assert_string_equal(outcome(a), "ok");
    assert_int_equal(doc_of(b, EVAL)->fact_count, 201);
    meshes_free(world);
}

static void workers_and_dead_or_draining_nodes_do_not_count(void **unused)
{
    (void)unused;
    struct meshes *world = meshes_new(3, 1);
    struct node *a = &world->nodes[0], *worker = meshes_add(world);
    worker->is_worker = true;
    start(worker, 1);
    mesh_free(steal_ptr(&world->nodes[1].mesh));
    tell(&world->nodes[2], (struct mesh_event){.kind = MESH_DRAIN});
    pass(world, 20000);
    submit(a, EVAL + 1, 0);
    assert_string_equal(last_seen(a, MESH_REFUSED)->reason, "too-few-replicas");
    edit(a, "mark", false);
    assert_string_equal(outcome(a), "too-few-replicas");
    edit(a, "link", true);
    assert_string_equal(outcome(a), "one copy");
    assert_true(has(a, "link") && !has(a, "mark"));
    meshes_free(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_node_waits_only_for_its_disk),
        cmocka_unit_test(every_piece_must_be_on_the_second_disk),
        cmocka_unit_test(any_sound_peer_is_enough),
        cmocka_unit_test(a_slow_peer_has_the_edit_before_it_is_acknowledged),
        cmocka_unit_test(a_repeat_copies_what_was_not_confirmed),
        cmocka_unit_test(an_edit_sends_its_facts_and_those_that_the_peer_lacks),
        cmocka_unit_test(missed_facts_must_be_on_the_second_disk_too),
        cmocka_unit_test(workers_and_dead_or_draining_nodes_do_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
