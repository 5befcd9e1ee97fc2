/* Gives the simulated nodes different versions of Python, in a quarter of the seeds, so that a
 * project can run on only some of them. Also checks rule I25: all final results of a project come
 * from one version. */
#include "tests/sim/jobs.h"

#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static const char *const versions[] = {"3.11", "3.9"};

static bool has_pythons(const struct sim *self)
{
    return !self->options.is_scripted && sim_hash3(self->options.seed, 3, 11, 9) % 4 == 0;
}

/* The first two nodes have one version each, the others either or both. */
static bool has_version(const struct sim *self, const struct sim_node *node, size_t version)
{
    uint64_t kind =
        node->index < 2 ? node->index : sim_hash3(self->options.seed, node->index, 3, 1) % 3;
    return kind == version || kind == 2;
}

void pythons_announce(const struct sim *self, const struct sim_node *node, struct wire_caps *caps)
{
    for (size_t i = countof(versions); has_pythons(self) && i-- > 0;) {
        if (!has_version(self, node, i))
            continue;
        caps->python = doc_python_minor(versions[i]);
        caps->pythons |= UINT64_C(1) << caps->python;
    }
}

unsigned pythons_slowdown(const struct sim *self) { return has_pythons(self) ? 4 : 1; }

bool pythons_is_one_lost(const struct sim *self)
{
    for (size_t version = 0; has_pythons(self) && version < countof(versions); version++) {
        bool is_there = false;
        for (unsigned i = 0; i < self->all_count; i++) {
            const struct sim_node *node = &self->nodes[i];
            is_there |= node->is_up && node->slots > 0 && has_version(self, node, version);
        }
        if (!is_there)
            return true;
    }
    return false;
}

void pythons_request(const struct sim *self, struct doc_req *req)
{
    if (!has_pythons(self))
        return;
    req->pythons = (struct doc_words){versions, countof(versions)};
}

const char *pythons_choose(const struct sim *self, const struct sim_node *node,
                           const struct work *chore, bool *is_here)
{
    const struct doc *doc = disk_find(&node->disk, chore->eval);
    const struct doc_plan *plan = doc ? doc_plan(doc, chore->p) : NULL;
    *is_here = true;
    if (!doc || !doc->req || doc->req->pythons.count == 0)
        return NULL;
    size_t version = sim_hash3(self->options.seed, chore->eval, chore->p, 39) % 3 == 0;
    if (plan && plan->python)
        version = strcmp(plan->python, versions[0]) != 0;
    else if (has_version(self, node, 0) && job_hash(self, node, chore) % 3 == 0)
        /* Simulates the fallback when a package is unavailable for the project's version. */
        version = 0;
    *is_here = has_version(self, node, version);
    return versions[version];
}

bool pythons_is_same(const char *a, const char *b) { return a && b ? strcmp(a, b) == 0 : a == b; }

void pythons_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    const struct doc_rec *before = NULL;
    for (size_t i = 0; i < doc->seal->vec_count; i++) {
        const struct doc_rec *rec = &doc->seal->vec[i];
        if (!rec->python)
            continue;
        if (before && before->p == rec->p && !pythons_is_same(before->python, rec->python))
            check_violation(self, "I25", "%s: p%u of %" PRIu64 " has results of Python %s and %s",
                            node->label, rec->p, doc->id, before->python, rec->python);
        before = rec;
    }
}
