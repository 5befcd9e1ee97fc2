/* Gives the simulated nodes different resolutions of their lists of packages, in half of the seeds.
 * Also checks rule I33: all final results with one list come from one set of versions. A record
 * carries its versions in `notes`. */
#include "tests/sim/jobs.h"

#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define LISTS 2

static const char *const resolutions[] = {"tide==1\n", "tide==2\n", "tide==3\n"};

static uint64_t name_list(uint32_t p) { return 1 + p % LISTS; }

const char *resolver_choose(const struct sim *self, const struct sim_node *node,
                            const struct work *chore)
{
    const struct doc *doc = disk_find(&node->disk, chore->eval);
    if (self->options.is_scripted || sim_hash3(self->options.seed, 33, 1, 2) % 2 || !doc ||
        !doc->req || doc->req->search)
        return NULL;
    const struct doc_set *known = doc_find_set(doc, name_list(chore->p), NULL);
    for (size_t i = 0; known && i < countof(resolutions); i++)
        if (strcmp(known->versions, resolutions[i]) == 0)
            return resolutions[i];
    return resolutions[node->index % countof(resolutions)];
}

void resolver_find_basis(const struct sim *self, const struct sim_node *node,
                         const struct work *work, const char *versions, struct versions_basis *out)
{
    const struct doc *doc = disk_find(&node->disk, work->eval);
    uint64_t skew_ms = sim_hash3(self->options.seed, node->index, 33, 3) % 5000;
    *out = (struct versions_basis){0};
    if (doc && versions)
        versions_add(out, doc,
                     (struct doc_set){.list = name_list(work->p),
                                      .chosen_ms = self->now_us / SIM_MS + skew_ms,
                                      .versions = versions});
}

void resolver_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    for (size_t i = 0; i < doc->seal->vec_count; i++) {
        const struct doc_rec *rec = &doc->seal->vec[i];
        const struct doc_set *set = doc_sets_find(doc->seal->sets, name_list(rec->p));
        bool is_copied = doc_plan(doc, rec->p)->ballot.owner == 0;
        if (rec->notes && !is_copied && (!set || strcmp(set->versions, rec->notes) != 0))
            check_violation(self, "I33", "%s: p%u of %" PRIu64 " has a result with other versions",
                            node->label, rec->p, doc->id);
    }
}
