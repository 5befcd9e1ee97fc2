/* How long a draining node waits for its peer, which never finishes a fetch unless the test says
 * so. */
#include "node/mesh/copies.h"
#include "tests/unit/mesh_core/meshes.h"

/* Returns two nodes with confirmed copies of one final evaluation. */
static struct meshes *make_pair(void)
{
    struct meshes *world = meshes_new(0, 0);
    for (int i = 0; i < 2; i++) {
        struct node *node = meshes_add(world);
        node->modules = 1;
        start(node, 1);
    }
    pass(world, 20000);
    submit(&world->nodes[0], EVAL, 7);
    pass(world, 10000);
    assert_true(doc_is_final(doc_of(&world->nodes[0], EVAL)));
    assert_int_equal(mesh_unconfirmed(world->nodes[0].mesh), 0);
    return world;
}

static void end_fetch(struct node *keeper, bool is_ok)
{
    uint64_t token = last_seen(keeper, MESH_FETCH)->token;
    tell(keeper, (struct mesh_event){.kind = MESH_FETCHED, .token = token, .is_ok = is_ok});
    pass(keeper->world, 1000);
}

static void only_a_verifying_node_waits_for_all_hashes(void **unused)
{
    (void)unused;
    struct meshes *world = make_pair();
    struct node *leaving = &world->nodes[0];
    tell(leaving, (struct mesh_event){.kind = MESH_DRAIN});
    pass(world, COPIES_HASH_MS - 500);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 0);
    pass(world, 1000);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 1);
    assert_int_equal(mesh_hand_over(leaving->mesh).stage, MESH_UNVERIFIED);
    assert_int_equal(mesh_hand_over(leaving->mesh).remaining, 1);

    tell(leaving, (struct mesh_event){.kind = MESH_VERIFY});
    pass(world, 20000);
    assert_int_equal(mesh_hand_over(leaving->mesh).stage, MESH_HASHING);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 1);
    end_fetch(&world->nodes[1], true);
    assert_int_equal(mesh_hand_over(leaving->mesh).stage, MESH_VERIFIED);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 2);
    meshes_free(world);
}

static void a_copy_that_failed_its_check_is_awaited(void **unused)
{
    (void)unused;
    struct meshes *world = make_pair();
    struct node *leaving = &world->nodes[0];
    tell(leaving, (struct mesh_event){.kind = MESH_DRAIN});
    pass(world, 1000);
    end_fetch(&world->nodes[1], false);
    pass(world, 20000);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 0);
    end_fetch(&world->nodes[1], true);
    assert_int_equal(count_seen(leaving, MESH_DRAINED), 1);
    meshes_free(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_verifying_node_waits_for_all_hashes),
        cmocka_unit_test(a_copy_that_failed_its_check_is_awaited),
    };
    return cmocka_run_group_tests_name("hand_over", tests, NULL, NULL);
}
