/* Splits long test files into parts, so that one file does not keep an evaluation waiting.
 *
 * The estimated time of the evaluation, divided by the number of slots, is the fair share of one
 * slot. A longer file is cut into parts of about that share. The tests of a file fall into SLICES
 * consecutive slices, and cuts are made between slices, by their remembered times. A file that was
 * never timed is dealt: its tests go to the parts in turn, because slow tests are often neighbours.
 * A file with tests of several bonds first gets a part for each (doc_options.h).
 * Below, `p` is the index of a project, and `m` that of a module in its plan. */
#include "node/eval/divide.h"

#include "node/doc/doc_options.h"
#include "node/score/lineage.h"
#include "node/score/parts.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

#define GUESS_MS_PER_KIB 4
#define GUESS_MS_BASE    100

#define PART_MS   1500 /* the shortest part that is worth a process: ten ordinary starts */
#define SLICED_MS 1000 /* the times of slices are not recorded for quicker files */
#define DEALT_MAX 1024 /* the limit on dealt parts in a project, since each costs an import */

/* Returns the key for a slice's remembered time, owned. It cannot clash with a path, since no path
 * has a line break. */
static char *make_slice_key(const char *path, size_t slice)
{
    return mem_printf("%s\n%zu", path, slice);
}

/* Fills the remembered time of each slice, and returns their sum; 0 unless all are known. */
static uint64_t load_slice_times(const struct executor *executor, const struct doc *doc, uint32_t p,
                                 const char *path, uint64_t *slice_ms)
{
    uint64_t sum_ms = 0;
    for (size_t slice = 0; slice < SLICES; slice++) {
        owned_mem char *name = make_slice_key(path, slice);
        slice_ms[slice] = executor_known_ms(executor, doc, p, name);
        if (slice_ms[slice] == 0)
            return 0;
        sum_ms += slice_ms[slice];
    }
    return sum_ms;
}

/* Shares the time of a file out among its slices, in microseconds. */
static void weigh_slices(const struct executor *executor, const struct doc *doc, uint32_t p,
                         const char *path, uint32_t file_ms, uint64_t *weights)
{
    uint64_t sum_ms = load_slice_times(executor, doc, p, path, weights);
    for (size_t slice = 0; slice < SLICES; slice++) {
        double fraction = sum_ms > 0 ? (double)weights[slice] / (double)sum_ms : 1.0 / SLICES;
        weights[slice] = (uint64_t)(fraction * file_ms * 1000);
    }
}

static uint32_t clamp_ms(uint64_t ms) { return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX; }

uint32_t divide_known_ms(const struct executor *executor, const struct doc *doc,
                         const struct doc_plan *plan, size_t m)
{
    const char *path = plan->modules[m].path;
    struct slices range = doc_slices(plan, m);
    uint32_t file_ms = executor_known_ms(executor, doc, plan->p, path);
    if (file_ms == 0 || !slices_are_part(range))
        return file_ms;
    if (range.dealt)
        return file_ms / range.dealt + 1;
    uint64_t weights[SLICES], sum_us = 0;
    weigh_slices(executor, doc, plan->p, path, file_ms, weights);
    for (size_t slice = range.from; slice < range.to; slice++)
        sum_us += weights[slice];
    return clamp_ms(sum_us / 1000 + 1);
}

uint32_t divide_estimate_ms(const struct executor *executor, const struct doc *doc,
                            const struct doc_plan *plan, size_t m, bool *is_measured)
{
    uint32_t known_ms = divide_known_ms(executor, doc, plan, m);
    *is_measured = known_ms > 0;
    if (known_ms > 0)
        return known_ms;
    if (slices_are_part(doc_slices(plan, m)))
        return PART_MS; /* a shorter guess would put all parts of the file into one session */
    return clamp_ms(GUESS_MS_BASE + plan->modules[m].bytes / 1024 * GUESS_MS_PER_KIB);
}

void divide_record(struct slices range, const struct slices_report *report,
                   uint32_t slice_ms[static SLICES], struct doc_rec *rec)
{
    if (range.to == 0 || report->collected == 0 || (!slices_are_part(range) && rec->ms < SLICED_MS))
        return;
    for (size_t slice = 0; slice < SLICES; slice++)
        slice_ms[slice] = clamp_ms(report->us[slice] / 1000);
    rec->collected = report->collected;
    rec->slice_ms = slice_ms;
}

/* Any part of a dealt file may have tests of any slice, so the times are known only when all parts
 * have a record. A file without tests gets a time as well, or it would be dealt in every run. */
static void learn_dealt_file(struct executor *executor, const struct doc *doc,
                             const struct doc_plan *plan, uint32_t m)
{
    uint32_t first = parts_first(plan, m);
    uint64_t slice_ms[SLICES] = {0}, file_ms = 1;
    for (size_t i = parts_count(plan, first); i-- > 0;) {
        const struct doc_rec *rec = doc_counted(doc, plan->p, first + (uint32_t)i);
        if (!rec || !rec->real || rec->cached || (!rec->slice_ms && summary_is_bad(rec->outcome)))
            return;
        for (size_t slice = 0; rec->slice_ms && slice < SLICES; slice++) {
            slice_ms[slice] += rec->slice_ms[slice];
            file_ms += rec->slice_ms[slice];
        }
    }
    const char *path = plan->modules[m].path;
    for (size_t slice = 0; file_ms >= SLICED_MS && slice < SLICES; slice++) {
        owned_mem char *name = make_slice_key(path, slice);
        executor_remember(executor, doc, plan->p, name, clamp_ms(slice_ms[slice] + 1));
    }
    executor_remember(executor, doc, plan->p, path, clamp_ms(file_ms));
}

void divide_learn(struct executor *executor, const struct doc *doc, const struct doc_plan *plan,
                  const struct doc_rec *rec)
{
    const char *path = plan->modules[rec->m].path;
    struct slices range = doc_slices(plan, rec->m);
    if (range.dealt) {
        learn_dealt_file(executor, doc, plan, rec->m);
        return;
    }
    bool has_slices = rec->slice_ms && !rec->cached;
    for (size_t slice = range.from; has_slices && slice < range.to; slice++) {
        owned_mem char *name = make_slice_key(path, slice);
        executor_remember(executor, doc, rec->p, name,
                          rec->slice_ms[slice] ? rec->slice_ms[slice] : 1);
    }
    uint64_t slice_ms[SLICES], file_ms = 0;
    if (slices_are_part(range) && has_slices)
        file_ms = load_slice_times(executor, doc, rec->p, path, slice_ms);
    else if (!slices_are_part(range) && lineage_is_typical(rec))
        file_ms = rec->ms ? rec->ms : 1;
    if (file_ms > 0)
        executor_remember(executor, doc, rec->p, path, clamp_ms(file_ms));
}

static const char *find_obstacle(const struct doc_req *req, const struct doc_plan *plan)
{
    if (doc_has_given_tests(req))
        return "dist = load has no effect: files are not divided when an instructor's tests run";
    if (plan->is_undivided)
        return "dist = load has no effect: the suite runs in one process";
    return NULL;
}

/* Returns the time for each slot if the work were spread evenly. The other projects of the
 * evaluation are assumed to be as long as this one. */
static uint64_t find_share_ms(const struct executor *executor, const struct doc *doc,
                              const struct doc_plan *plan, size_t slots)
{
    uint64_t sum_ms = 0;
    for (size_t m = 0; m < plan->module_count; m++)
        sum_ms += divide_estimate_ms(executor, doc, plan, m, &(bool){0});
    return sum_ms * doc->req->project_count / slots;
}

/* Limits for the parts of one file. */
struct limits {
    uint8_t first; /* the earlier slices are parts already, each of a bond */
    uint64_t share_ms;
    size_t count;
    size_t min_dealt; /* the fewest parts of a file without known times; at most `count` */
};

/* Writes the parts for the file's slices from `limits.first` on, and returns their number. */
static size_t cut_file(const struct executor *executor, const struct doc *doc,
                       const struct doc_plan *plan, size_t m, struct limits limits,
                       struct slices *ranges)
{
    uint8_t first = limits.first;
    bool is_measured;
    uint32_t file_ms = divide_estimate_ms(executor, doc, plan, m, &is_measured);
    uint64_t part_ms = is_measured && limits.share_ms < PART_MS ? PART_MS : limits.share_ms;
    uint64_t weights[SLICES];
    ranges[0] = (struct slices){.from = first, .to = SLICES};
    size_t count = 1;
    if (doc_options_find_bond(&doc->req->options, plan->modules[m].path, first))
        return count;
    if (file_ms > part_ms) {
        weigh_slices(executor, doc, plan->p, plan->modules[m].path, file_ms, weights);
        memset(weights, 0, first * sizeof *weights);
        count = parts_cut(weights, part_ms * 1000, limits.count, ranges);
        ranges[0].from = first;
    }
    if (is_measured)
        return count;
    size_t rest = SLICES - first;
    count = u64_min(u64_max(count, limits.min_dealt), rest);
    /* Dealing uses all slices, so the rest of a file with bonds is cut evenly instead. */
    for (unsigned part = 0; count > 1 && part < count; part++)
        ranges[part] = first == 0
                           ? slices_dealt(part, (unsigned)count)
                           : (struct slices){.from = (uint8_t)(first + part * rest / count),
                                             .to = (uint8_t)(first + (part + 1) * rest / count)};
    return count;
}

static void divide_files(struct executor *executor, const struct doc *doc, struct division *out,
                         struct doc_plan *plan)
{
    size_t slots = executor->config.events->slots(executor->config.arg);
    slots = slots > 0 ? slots : 1;
    uint64_t share_ms = find_share_ms(executor, doc, plan, slots);
    size_t own_slots = (slots - 1) / doc->req->project_count + 1;
    size_t dealt = u64_min(u64_min(own_slots, SLICES), DEALT_MAX / plan->module_count);
    size_t count = 0, module_capacity = 0, slice_capacity = 0;
    for (size_t m = 0; m < plan->module_count; m++) {
        struct slices ranges[SLICES];
        size_t parts_left = DOC_MODULES_MAX - count - (plan->module_count - m - 1);
        size_t bonds = doc_options_count_bonds(&doc->req->options, plan->modules[m].path);
        uint8_t first = bonds > 0 ? (uint8_t)(u64_min(u64_min(bonds, SLICES), parts_left) - 1) : 0;
        parts_left -= first;
        struct limits limits = {first, share_ms, u64_min(slots, parts_left),
                                u64_min(dealt, parts_left)};
        size_t parts = first + cut_file(executor, doc, plan, m, limits, ranges);
        out->modules =
            mem_grow(out->modules, &module_capacity, count + parts, sizeof *out->modules);
        out->slices = mem_grow(out->slices, &slice_capacity, count + parts, sizeof *out->slices);
        for (uint8_t i = 0; i < parts; i++, count++) {
            out->modules[count] = plan->modules[m];
            out->slices[count] =
                i < first ? (struct slices){.from = i, .to = (uint8_t)(i + 1)} : ranges[i - first];
        }
    }
    plan->modules = out->modules;
    plan->slices = out->slices;
    plan->module_count = count;
}

const char *divide_plan(struct executor *executor, const struct doc *doc, struct division *out,
                        struct doc_plan *plan)
{
    if (plan->module_count == 0 || plan->setup.outcome != OUTCOME_NONE)
        return NULL;
    const char *obstacle = find_obstacle(doc->req, plan);
    if (!obstacle)
        divide_files(executor, doc, out, plan);
    return obstacle;
}

void divide_fini(struct division *self)
{
    free(self->modules);
    free(self->slices);
}
