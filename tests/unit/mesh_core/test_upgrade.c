/* A mesh is brought from one release to the next, node by node, while it works. */
#include "tests/unit/mesh_core/meshes.h"

/* Restarts a node with the next release. */
static void upgrade(struct node *self)
{
    mesh_free(self->mesh);
    self->lives++;
    self->is_upgraded = true;
    start(self, 1);
}

static struct meshes *world_new(void)
{
    struct meshes *world = meshes_new(3, 1);
    for (size_t i = 0; i < world->count; i++)
        world->nodes[i].modules = 4;
    pass(world, 10000);
    return world;
}

static bool sees(const struct node *self, const struct node *other)
{
    struct swim_view view;
    assert_true(swim_member(mesh_members(self->mesh), other->id, &view));
    assert_int_equal(view.member.st, WIRE_STATE_ALIVE);
    return view.is_compatible;
}

static void assert_whole(const struct meshes *world, uint64_t eval, size_t modules)
{
    for (size_t i = 0; i < world->count; i++) {
        const struct doc *doc = doc_of(&world->nodes[i], eval);
        assert_non_null(doc);
        assert_true(doc_is_final(doc));
        assert_false(doc_is_provisional(doc));
        assert_int_equal(doc->seal->vec_count, modules);
        assert_int_equal(doc->digest, doc_of(&world->nodes[0], eval)->digest);
    }
}

static void what_was_acknowledged_comes_through_without_a_common_version(void **state)
{
    (void)state;
    struct meshes *world = world_new();
    submit(&world->nodes[0], EVAL, 0);
    pass(world, 10000);
    assert_whole(world, EVAL, 4);
    for (size_t i = 0; i < world->count; i++)
        world->nodes[i].is_idle = true;
    submit(&world->nodes[0], EVAL + 1, 0);
    pass(world, 3000); /* it runs, and does not end */
    for (size_t i = 0; i < world->count; i++) {
        upgrade(&world->nodes[i]);
        pass(world, 10000);
        for (size_t k = 1; k < world->count; k++) /* both sides say so */
            assert_int_equal(sees(&world->nodes[0], &world->nodes[k]), k <= i);
        assert_int_equal(sees(&world->nodes[2], &world->nodes[0]), i == 2);
    }
    for (size_t i = 0; i < world->count; i++)
        world->nodes[i].is_idle = false;
    pass(world, 30000);
    assert_whole(world, EVAL, 4);
    assert_whole(world, EVAL + 1, 4);
    meshes_free(world);
}

/* The first and the last node of a release have no peer to keep a second copy. */
static void one_alone_without_a_common_version_takes_nothing(void **state)
{
    (void)state;
    struct meshes *world = world_new();
    struct node *first = &world->nodes[0], *other = &world->nodes[1];
    upgrade(first);
    pass(world, 5000);
    submit(first, EVAL, 0);
    submit(other, EVAL + 1, 0);
    pass(world, 1000);
    assert_string_equal(last_seen(first, MESH_REFUSED)->reason, "too-few-replicas");
    assert_int_equal(last_seen(other, MESH_ACCEPTED)->replicas, 2);
    assert_null(doc_of(first, EVAL + 1));
    meshes_free(world);
}

/* Leaves node 0 upgraded, as the only replica of an unfinished evaluation on its side. */
static struct meshes *split_replicas(void)
{
    struct meshes *world = world_new();
    for (size_t i = 0; i < world->count; i++)
        world->nodes[i].is_idle = true;
    submit(&world->nodes[0], EVAL, 0);
    pass(world, 3000);
    world->nodes[0].is_idle = false;
    upgrade(&world->nodes[0]);
    return world;
}

static void no_provisional_result_while_the_replicas_run_another_release(void **state)
{
    (void)state;
    struct meshes *world = split_replicas();
    pass(world, 120000);
    assert_false(doc_is_final(doc_of(&world->nodes[0], EVAL)));
    for (size_t i = 1; i < world->count; i++) {
        world->nodes[i].is_idle = false;
        upgrade(&world->nodes[i]);
    }
    pass(world, 30000);
    assert_whole(world, EVAL, 4);
    meshes_free(world);
}

static void the_wait_for_a_majority_begins_when_the_other_release_stops(void **state)
{
    (void)state;
    struct meshes *world = split_replicas();
    pass(world, 120000);
    for (size_t i = 1; i < world->count; i++) {
        mesh_free(world->nodes[i].mesh);
        world->nodes[i].mesh = NULL;
    }
    pass(world, 25000);
    assert_false(doc_is_final(doc_of(&world->nodes[0], EVAL)));
    pass(world, 40000);
    assert_true(doc_is_provisional(doc_of(&world->nodes[0], EVAL)));
    meshes_free(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_acknowledged_comes_through_without_a_common_version),
        cmocka_unit_test(one_alone_without_a_common_version_takes_nothing),
        cmocka_unit_test(no_provisional_result_while_the_replicas_run_another_release),
        cmocka_unit_test(the_wait_for_a_majority_begins_when_the_other_release_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
