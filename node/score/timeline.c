/* Builds a Gantt chart from the stored results (`rec`) of an evaluation's modules. Each start time
 * comes from the clock of the node that ran the module, so a node's bars are shifted together if
 * they fall outside the evaluation, which ends with its final result (`seal`). The bars of each
 * node are then packed greedily into lanes. */
#include "node/score/timeline.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SKEW_MS 1000 /* a smaller difference between clocks is not reported */

/* A module's time includes its import, or the start-up of a repeated run. Its bar may therefore
 * overlap the next bar in its lane: by OVERLAP_MS, plus a quarter of its length up to
 * OVERLAP_OF_MS. */
#define OVERLAP_MS    50
#define OVERLAP_OF_MS 2000

static void collect_results(struct timeline *self)
{
    size_t capacity = 0;
    for (uint32_t p = 0; p < self->doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(self->doc, p);
        for (uint32_t m = 0; plan && m < plan->module_count; m++) {
            const struct doc_rec *rec = doc_counted(self->doc, p, m);
            if (!rec || !rec->real || rec->cached || !rec->addr)
                continue;
            if (rec->start_ms == 0) {
                self->untimed++;
                continue;
            }
            array_append(self->bars, self->count, capacity, (struct timeline_bar){.rec = rec});
        }
    }
}

static void collect_running(struct timeline *self, const struct summary_live *live)
{
    uint64_t now_ms = live->now_ms;
    self->total_ms = now_ms - u64_min(self->doc->req->created_ms, now_ms);
    self->running = mem_new_array(live->running_count + 1, sizeof *self->running);
    self->bars = mem_resize(self->bars, self->count + live->running_count + 1, sizeof *self->bars);
    for (size_t i = 0; i < live->running_count; i++) {
        const struct summary_running *run = &live->running[i];
        const struct doc_plan *plan =
            run->p < self->doc->req->project_count ? doc_plan(self->doc, run->p) : NULL;
        if (!run->addr || !plan || run->m >= plan->module_count ||
            doc_counted(self->doc, run->p, run->m))
            continue;
        self->running[i] =
            (struct doc_rec){.p = run->p,
                             .m = run->m,
                             .n = run->n,
                             .node = run->node,
                             .addr = run->addr,
                             .start_ms = run->start_ms,
                             .ms = (uint32_t)(now_ms - u64_min(run->start_ms, now_ms))};
        self->bars[self->count++] = (struct timeline_bar){.rec = &self->running[i]};
    }
}

static uint64_t begin_ms(const struct doc_rec *rec)
{
    return rec->start_ms - u64_min(rec->repeat_ms, rec->start_ms);
}

static int compare_bars(const void *left, const void *right)
{
    const struct doc_rec *a = ((const struct timeline_bar *)left)->rec;
    const struct doc_rec *b = ((const struct timeline_bar *)right)->rec;
    int order = strcmp(a->addr, b->addr);
    if (order != 0)
        return order;
    if (begin_ms(a) != begin_ms(b))
        return u64_compare(begin_ms(a), begin_ms(b));
    if (a->p != b->p)
        return a->p < b->p ? -1 : 1;
    return u64_compare(a->m, b->m);
}

/* Sets the times of one node's bars, so that they lie between 0 and `end_ms`. */
static void set_bar_times(struct timeline *self, struct timeline_bar *bars, size_t count,
                          uint64_t end_ms)
{
    const struct doc_rec *last = bars[count - 1].rec;
    uint64_t created_ms = self->doc->req->created_ms;
    uint64_t zero_ms = created_ms; /* the submission, by this node's clock */
    if (last->start_ms > created_ms && last->start_ms - created_ms > end_ms)
        zero_ms = last->start_ms + last->ms - end_ms;
    zero_ms = u64_min(zero_ms, begin_ms(bars[0].rec));
    self->is_skewed |= zero_ms > created_ms + SKEW_MS || zero_ms + SKEW_MS < created_ms;
    for (struct timeline_bar *bar = bars; bar < bars + count; bar++) {
        bar->from_ms = u64_min(bar->rec->start_ms - zero_ms, end_ms);
        bar->repeat_ms = u64_min(bar->rec->repeat_ms, bar->from_ms);
        bar->to_ms = u64_min(bar->from_ms + bar->rec->ms, end_ms);
        if (bar->to_ms > self->total_ms)
            self->total_ms = bar->to_ms;
    }
}

/* Puts each bar of one node into the first free lane, else into one that is free within OVERLAP_MS,
 * else into a new lane. */
static void assign_lanes(struct timeline_bar *bars, size_t count)
{
    owned_mem uint64_t *free_ms = mem_new_array(count, sizeof *free_ms);
    size_t lanes = 1;
    for (struct timeline_bar *bar = bars; bar < bars + count; bar++) {
        uint64_t from_ms = bar->from_ms - bar->repeat_ms;
        for (size_t lane = 1; lane < lanes && free_ms[bar->lane] > from_ms; lane++)
            if (free_ms[lane] < free_ms[bar->lane])
                bar->lane = lane;
        if (free_ms[bar->lane] > from_ms + OVERLAP_MS)
            bar->lane = lanes++;
        free_ms[bar->lane] = bar->to_ms - u64_min(bar->to_ms - bar->from_ms, OVERLAP_OF_MS) / 4;
    }
}

/* The periods are measured by the leader's clock, and `total_ms` may be by another one. */
static void collect_periods(struct timeline *self, const struct summary_live *live)
{
    const struct doc_seal *seal = self->doc->seal;
    struct periods *periods = &self->periods;
    if (seal) {
        *periods = periods_of(seal->periods, seal->period_count);
    } else if (live) {
        *periods = live->periods;
        periods_end(periods, self->total_ms);
    }
    while (periods->count > 0 && periods->items[periods->count - 1].from_ms >= self->total_ms)
        periods->count--;
    for (size_t i = 0; i < periods->count; i++)
        if (periods->items[i].kind >= PERIOD_KINDS)
            periods->items[i].kind = PERIOD_UNKNOWN;
}

void timeline_init(struct timeline *out, const struct doc *doc, const struct summary_live *live)
{
    *out = (struct timeline){.doc = doc};
    if (!doc->req || doc->req->hand_in.assignment == doc->id)
        return;
    collect_results(out);
    if (live && !doc->seal)
        collect_running(out, live);
    if (out->count > 0)
        qsort(out->bars, out->count, sizeof *out->bars, compare_bars);
    uint64_t end_ms = UINT64_MAX;
    if (doc->seal && doc->seal->at_ms >= doc->req->created_ms)
        end_ms = out->total_ms = doc->seal->at_ms - doc->req->created_ms;
    for (size_t first = 0, count; first < out->count; first += count) {
        count = timeline_node_count(out, first);
        set_bar_times(out, out->bars + first, count, end_ms);
        assign_lanes(out->bars + first, count);
    }
    collect_periods(out, live);
}

void timeline_fini(struct timeline *self)
{
    free(self->bars);
    free(self->running);
}

size_t timeline_node_count(const struct timeline *self, size_t first)
{
    assert(first < self->count);
    size_t end = first + 1;
    while (end < self->count && strcmp(self->bars[end].rec->addr, self->bars[first].rec->addr) == 0)
        end++;
    return end - first;
}

const char *timeline_path(const struct timeline *self, const struct timeline_bar *bar)
{
    return doc_plan(self->doc, bar->rec->p)->modules[bar->rec->m].path;
}
