/* Workers run modules, and count for nothing else: see node/mesh/excerpt.h and share.h. */
#include "tests/unit/mesh_core/meshes.h"

/* Full nodes without slots; the last node of the world is a worker that ends no module itself. */
static struct meshes *world_new(size_t full_count)
{
    struct meshes *world = meshes_new(full_count, 0);
    struct node *worker = meshes_add(world);
    worker->is_worker = worker->is_idle = true;
    worker->modules = 2;
    return world;
}

static struct node *join_worker(struct meshes *world)
{
    struct node *worker = &world->nodes[world->count - 1];
    start(worker, 1);
    pass(world, 10000);
    return worker;
}

static void dies(struct node *self)
{
    mesh_free(self->mesh);
    self->mesh = NULL;
}

static void proves(struct node *self, const struct work *work)
{
    struct doc_rec rec = record_of(self, work);
    rec.cases.bytes[0] = 1;
    ends(self, work, WORK_DONE, BLAME_NONE,
         &(struct delta){.id = work->eval, .res = &rec, .res_count = 1});
}

static bool knows(const struct node *self, const struct node *other)
{
    struct swim_view view;
    return swim_member(mesh_members(self->mesh), other->id, &view);
}

static void test_work_waits_without_slots_and_is_counted(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0];
    submit(a, EVAL, 0);
    pass(world, 5 * UINT64_C(60000));
    struct mesh_backlog backlog = mesh_backlog(a->mesh);
    assert_true(backlog.unplanned == 1 && backlog.modules == 0 && !backlog.has_slots);
    struct node *worker = join_worker(world);
    backlog = mesh_backlog(a->mesh);
    assert_true(backlog.unplanned == 0 && backlog.modules == 2 && backlog.has_slots);
    assert_int_equal(mesh_load(worker->mesh).running, 1);
    meshes_free(world);
}

static void test_a_worker_is_no_replica(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0], *b = &world->nodes[1], *worker = join_worker(world);
    submit(a, EVAL, 0);
    pass(world, 5000);
    assert_int_equal(last_seen(a, MESH_ACCEPTED)->replicas, 2);
    dies(b);
    pass(world, 30000);
    submit(a, EVAL + 1, 0);
    pass(world, 15000);
    assert_string_equal(last_seen(a, MESH_REFUSED)->reason, "too-few-replicas");
    dies(a);
    pass(world, 120000);
    assert_int_equal(fence_of(worker, EVAL).owner, a->id); /* and it never leads */
    meshes_free(world);
}

static bool loses_kept_results(const struct node *from, const struct node *to, enum wire_kind kind)
{
    (void)to;
    return kind == WIRE_RESULT && !from->is_worker;
}

static void test_a_result_is_shown_when_two_full_nodes_have_it(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0], *worker = join_worker(world);
    submit(a, EVAL, 0);
    pass(world, 5000);
    struct work work = last_work(worker, MESH_START);
    size_t confirmed = count_sent(world, a, worker, WIRE_RESULT_OK);
    world->loses = loses_kept_results;
    proves(worker, &work);
    pass(world, 5000);
    assert_null(doc_result(doc_of(a, EVAL), 0, work.m));
    assert_int_equal(count_sent(world, a, worker, WIRE_RESULT_OK), confirmed);
    world->loses = NULL;
    pass(world, 1500);
    assert_non_null(doc_result(doc_of(a, EVAL), 0, work.m));
    assert_int_equal(count_sent(world, a, worker, WIRE_RESULT_OK), confirmed + 1);
    meshes_free(world);
}

static bool loses_results(const struct node *from, const struct node *to, enum wire_kind kind)
{
    (void)from, (void)to;
    return kind == WIRE_RESULT;
}

static void test_an_unknown_sender_of_a_result_is_no_copy(void **state)
{
    (void)state;
    static const struct node stranger = {.id = 4711};
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0], *worker = join_worker(world);
    owned_wire_msg result = {0};
    submit(a, EVAL, 0);
    pass(world, 5000);
    struct work work = last_work(worker, MESH_START);
    world->loses = loses_results;
    proves(worker, &work);
    pass(world, 100);
    last_sent(world, worker, a, WIRE_RESULT, &result);
    hear(a, &stranger, &result);
    pass(world, 5000);
    assert_null(doc_result(doc_of(a, EVAL), 0, work.m));
    world->loses = NULL;
    pass(world, 10000);
    assert_non_null(doc_result(doc_of(a, EVAL), 0, work.m));
    meshes_free(world);
}

static void test_a_worker_deletes_what_is_over_and_full_nodes_keep_it(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0], *worker = join_worker(world);
    worker->is_idle = false;
    submit(a, EVAL, 0);
    pass(world, 60000);
    assert_true(doc_is_purged(doc_of(worker, EVAL)));
    assert_non_null(doc_of(a, EVAL)->seal);
    assert_int_equal(count_sent(world, a, worker, WIRE_DELTA), 0);
    assert_int_equal(count_sent(world, a, worker, WIRE_SYNC), 0);
    meshes_free(world);
}

static void test_a_worker_gets_no_document_that_has_no_work_for_it(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0];
    submit(a, EVAL, 0);
    pass(world, 1000);
    tell(a, (struct mesh_event){.kind = MESH_CANCEL, .eval = EVAL, .token = 1});
    pass(world, 1000);
    struct node *worker = join_worker(world);
    pass(world, 60000);
    assert_int_equal(worker->docs.count, 0);
    meshes_free(world);
}

static void test_a_worker_tells_of_a_ballot_that_only_it_knows(void **state)
{
    (void)state;
    struct meshes *world = world_new(3);
    struct node *a = &world->nodes[0], *c = &world->nodes[2], *worker = join_worker(world);
    submit(a, EVAL, 0);
    pass(world, 5000);
    struct ballot lost = {.epoch = 7, .owner = c->id};
    hear(
        worker, c,
        &(struct wire_msg){.kind = WIRE_OFFER, .offer = {.eid = EVAL, .fence = lost, .queued = 1}});
    dies(c);
    worker->is_idle = false;
    pass(world, 60000);
    assert_true(doc_is_final(doc_of(a, EVAL)));
    assert_true(fence_of(a, EVAL).epoch > lost.epoch);
    meshes_free(world);
}

static bool loses_replication(const struct node *from, const struct node *to, enum wire_kind kind)
{
    return !to->is_worker && !from->is_worker && (kind == WIRE_DELTA || kind == WIRE_DOC);
}

static void test_a_plan_that_only_a_worker_has_reaches_the_next_leader(void **state)
{
    (void)state;
    struct meshes *world = world_new(3);
    struct node *a = &world->nodes[0], *b = &world->nodes[1], *worker = join_worker(world);
    world->loses = loses_replication;
    submit(a, EVAL, 0);
    pass(world, 5000);
    assert_non_null(doc_plan(doc_of(worker, EVAL), 0));
    assert_null(doc_plan(doc_of(b, EVAL), 0));
    dies(a);
    world->loses = NULL;
    worker->is_idle = false;
    pass(world, 60000);
    assert_true(doc_is_final(doc_of(b, EVAL)));
    meshes_free(world);
}

static void test_deaths_of_workers_are_never_blamed_on_the_tests(void **state)
{
    (void)state;
    struct meshes *world = world_new(1);
    struct node *a = &world->nodes[0], *worker = &world->nodes[1];
    worker->modules = 1;
    submit(a, EVAL, 0);
    pass(world, 1000);
    for (uint8_t deaths = 0; !doc_is_final(doc_of(a, EVAL)); deaths++) {
        assert_true(deaths <= 8);
        worker->nid.bytes[1] = deaths;
        worker->id = id_node_short(&worker->nid);
        join_worker(world);
        pass(world, 20000);
        dies(worker);
        pass(world, 20000);
    }
    assert_int_equal(doc_counted(doc_of(a, EVAL), 0, 0)->blame, BLAME_CLUSTER);
    meshes_free(world);
}

static void test_a_worker_is_forgotten_after_ten_minutes(void **state)
{
    (void)state;
    struct meshes *world = world_new(2);
    struct node *a = &world->nodes[0], *b = &world->nodes[1], *worker = join_worker(world);
    dies(worker);
    dies(b);
    pass(world, 9 * UINT64_C(60000));
    assert_true(knows(a, worker));
    pass(world, 3 * UINT64_C(60000));
    assert_false(knows(a, worker));
    assert_true(knows(a, b));
    meshes_free(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_work_waits_without_slots_and_is_counted),
        cmocka_unit_test(test_a_worker_is_no_replica),
        cmocka_unit_test(test_a_result_is_shown_when_two_full_nodes_have_it),
        cmocka_unit_test(test_an_unknown_sender_of_a_result_is_no_copy),
        cmocka_unit_test(test_a_worker_deletes_what_is_over_and_full_nodes_keep_it),
        cmocka_unit_test(test_a_worker_gets_no_document_that_has_no_work_for_it),
        cmocka_unit_test(test_a_worker_tells_of_a_ballot_that_only_it_knows),
        cmocka_unit_test(test_a_plan_that_only_a_worker_has_reaches_the_next_leader),
        cmocka_unit_test(test_deaths_of_workers_are_never_blamed_on_the_tests),
        cmocka_unit_test(test_a_worker_is_forgotten_after_ten_minutes),
    };
    return cmocka_run_group_tests_name("workers", tests, NULL, NULL);
}
