#include "loadbalance/placement.h"

#include "proto/base/hash.h"
#include "proto/base/u64.h"

#include <assert.h>

#define SLOT_WORK_MS 5000 /* the least work for which a further slot is prepared in advance */

/* Whether the share of busy slots of `a` exceeds that of `b` by more than so many quarters. */
static bool is_busier(const struct placement_node *a, const struct placement_node *b,
                      uint64_t quarters)
{
    assert(a->slots > 0 && b->slots > 0);
    return UINT64_C(4) * a->busy * b->slots >
           (UINT64_C(4) * b->busy + quarters * b->slots) * a->slots;
}

uint64_t placement_choose(const struct placement_project *project,
                          const struct placement_node *nodes, size_t count)
{
    size_t idlest = 0;
    for (size_t i = 1; i < count; i++)
        if (is_busier(&nodes[idlest], &nodes[i], 0))
            idlest = i;
    bool heeds_load = !project->is_known && project->upload_count <= count;
    uint64_t best = 0;
    for (size_t i = 0; i < count; i++) {
        if (heeds_load && is_busier(&nodes[i], &nodes[idlest], 1))
            continue;
        if (!best ||
            hash_weight(project->lineage, nodes[i].id) > hash_weight(project->lineage, best))
            best = nodes[i].id;
    }
    return best;
}

uint32_t placement_count_slots(uint64_t total_ms, uint64_t longest_ms)
{
    uint64_t each_ms = u64_max(longest_ms, SLOT_WORK_MS);
    return (uint32_t)u64_min(u64_max((total_ms + each_ms / 2) / each_ms, 1), UINT32_MAX);
}
