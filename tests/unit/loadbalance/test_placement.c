/* The preferred node of a project, and the slots that a suite is worth. */
#include "loadbalance/placement.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Returns a bit for the id of each node that some of many projects prefer. */
static unsigned find_preferred(struct placement_project project, const struct placement_node *nodes)
{
    unsigned ids = 0;
    for (project.lineage = 0; project.lineage < 100; project.lineage++)
        ids |= 1u << placement_choose(&project, nodes, 3);
    return ids;
}

static void a_new_project_avoids_nodes_that_are_over_a_quarter_busier(void **unused)
{
    (void)unused;
    const struct {
        struct placement_node nodes[3];
        unsigned preferred;
    } rows[] = {
        {{{1, 4, 3}, {2, 4, 0}, {3, 4, 0}}, 4 | 8},
        {{{1, 4, 1}, {2, 4, 2}, {3, 4, 0}}, 2 | 8},
        {{{1, 100, 75}, {2, 100, 76}, {3, 2, 1}}, 2 | 8},
        {{{1, 1, 1}, {2, 4, 4}, {3, 8, 8}}, 2 | 4 | 8},
    };
    const struct placement_project project = {.upload_count = 3};
    for (size_t i = 0; i < countof(rows); i++)
        assert_int_equal(find_preferred(project, rows[i].nodes), rows[i].preferred);
    assert_int_equal(placement_choose(&project, NULL, 0), 0);
}

static void known_projects_and_large_uploads_keep_their_node(void **unused)
{
    (void)unused;
    const struct placement_node idle[] = {{1, 4, 0}, {2, 4, 0}}, busy[] = {{2, 4, 4}, {1, 4, 0}};
    for (uint64_t lineage = 0; lineage < 100; lineage++) {
        const struct placement_project first = {lineage, false, 1}, known = {lineage, true, 1},
                                       in_class = {lineage, false, 3};
        assert_int_equal(placement_choose(&known, busy, 2), placement_choose(&first, idle, 2));
        assert_int_equal(placement_choose(&in_class, busy, 2), placement_choose(&first, idle, 2));
    }
}

static void a_slot_needs_seconds_of_work_and_cannot_shorten_a_module(void **unused)
{
    (void)unused;
    assert_int_equal(placement_count_slots(0, 0), 1);
    assert_int_equal(placement_count_slots(6000, 10), 1);
    assert_int_equal(placement_count_slots(100000, 3000), 20);
    assert_int_equal(placement_count_slots(100000, 51000), 2);
    assert_int_equal(placement_count_slots(100000, 100000), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_project_avoids_nodes_that_are_over_a_quarter_busier),
        cmocka_unit_test(known_projects_and_large_uploads_keep_their_node),
        cmocka_unit_test(a_slot_needs_seconds_of_work_and_cannot_shorten_a_module),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
