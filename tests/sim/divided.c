/* Simulates long test files that run in parts, in a third of the seeds. A file's tests are spread
 * over 64 slices, and a part is a range of slices. Each node cuts a file differently, as it would
 * with its own measured times, and the final result must still count every test once. */
#include "tests/sim/jobs.h"

#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define TESTS_MAX 200 /* tests in one file */

void divided_request(const struct sim *self, struct doc_req *req)
{
    if (self->options.is_scripted || sim_hash3(self->options.seed, 6, 4, 0) % 3 != 0)
        return;
    req->options.dist = DOC_DIST_LOAD;
}

void divided_plan(const struct sim_node *node, const struct doc *doc, struct doc_module *modules,
                  struct slices *slices, struct doc_plan *plan)
{
    if (!doc || !doc->req || doc->req->options.dist != DOC_DIST_LOAD || doc->req->search)
        return;
    plan->is_divided = true;
    size_t made = 0;
    for (size_t i = 0; i < plan->module_count; i++) {
        struct slices ranges[SLICES] = {SLICES_ALL};
        size_t parts = 1;
        if (sim_hash3(doc->id, i, 6, 4) % 3 == 0) {
            uint64_t weights[SLICES];
            for (size_t slice = 0; slice < SLICES; slice++)
                weights[slice] = sim_hash3(node->id, doc->id, i, slice) % 100;
            parts = parts_cut(weights, 1000, DIVIDED_PARTS_MAX, ranges);
        }
        for (size_t part = 0; part < parts; part++, made++) {
            modules[made] = plan->modules[i];
            slices[made] = ranges[part];
        }
    }
    plan->modules = modules;
    plan->slices = slices;
    plan->module_count = made;
}

static uint32_t count_tests(uint64_t eval, const char *path)
{
    return 1 + (uint32_t)(sim_hash3(eval, hash_u64(path, strlen(path)), 6, 4) % TESTS_MAX);
}

void divided_start(struct sim_job *job, const struct doc_plan *plan)
{
    job->slices = doc_slices(plan, job->work.m);
    job->tests = count_tests(job->work.eval, plan->modules[job->work.m].path);
}

void divided_record(const struct sim_job *job, struct doc_rec *rec)
{
    static const uint32_t slice_ms[SLICES] = {1};
    if (job->slices.to == 0)
        return;
    rec->collected = job->tests;
    rec->slice_ms = slice_ms;
    rec->tally.passed = 0;
    for (uint32_t test = 0; test < job->tests; test++) {
        uint32_t slice = test * SLICES / job->tests;
        rec->tally.passed += job->slices.from <= slice && slice < job->slices.to;
    }
}

/* Checks rule I26 on a final result: a file has one entry, which counts each of its tests once. */
void divided_check_seal(struct sim *self, const struct sim_node *node, const struct doc *doc)
{
    if (!doc->req || doc->req->options.dist != DOC_DIST_LOAD)
        return;
    owned_summary summary;
    summary_init(&summary, doc, NULL);
    for (size_t i = 0; i < summary.module_count; i++) {
        const struct summary_module *file = &summary.modules[i];
        if (i > 0 && file[-1].p == file->p && strcmp(file[-1].path, file->path) == 0)
            check_violation(self, "I26", "%s: %s of %" PRIu64 " has two entries", node->label,
                            file->path, doc->id);
        if (file->parts == 0 || !file->rec)
            continue;
        if (file->parts > 1)
            SOMETIMES(PARTS_JOINED);
        uint32_t tests = count_tests(doc->id, file->path);
        bool may_lack = !file->rec->real && summary_is_bad(file->outcome); /* a part was given up */
        if (file->tally.passed > tests || (file->tally.passed < tests && !may_lack))
            check_violation(self, "I26", "%s: %s of %" PRIu64 " counts %" PRIu64 " of its %u tests",
                            node->label, file->path, doc->id, file->tally.passed, tests);
    }
}
