/* Finds the bottleneck in a timeline, which has one bar for each run of a test module. A sweep over
 * the bars' starts and ends measures idle time and concurrency. The first explanation that fits is
 * then chosen: one module or serial suite took two thirds of the run; the preparation took half, or
 * repeats two fifths; modules queued for half of it; or the last module took a third, and no work
 * was lost. `p` is a project's index, and `rec` a module's stored result. */
#include "node/score/bottleneck.h"

#include "node/score/summary.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <stdlib.h>

#define SHORT_MS 10000

/* The measures of a timeline that the sentence is chosen by. */
struct stats {
    const struct timeline_bar *longest, *last; /* `last` is the last bar to end */
    uint64_t serial_ms;     /* the longest time of a project whose modules share one process */
    uint64_t last_start_ms; /* the latest start of work that could have run elsewhere */
    uint64_t idle_ms;       /* the time in which no module ran */
    uint64_t queued_ms;     /* the total time of all bars up to `last_start_ms` */
    uint64_t prepared_ms;   /* when the first module began */
    uint64_t repeats_ms;    /* the time that repeats took, in all lanes */
    size_t node_count;      /* with bars */
    bool has_loss;          /* a module ran again, because its first attempt was lost */
    size_t concurrency;     /* the most bars that ran at once for a tenth of the time */
};

static uint64_t length_ms(const struct timeline_bar *bar) { return bar->to_ms - bar->from_ms; }

static bool is_serial(const struct doc *doc, uint32_t p)
{
    return doc_plan(doc, p)->is_undivided || (doc->req->grading && doc->req->grading->runs);
}

static void measure_bars(const struct timeline *timeline, struct stats *stats)
{
    size_t project_count = timeline->doc->req->project_count;
    owned_mem struct {
        uint64_t from_ms, sum_ms;
    } *serial = mem_new_array(project_count, sizeof *serial);
    stats->longest = stats->last = timeline->bars;
    stats->prepared_ms = timeline->total_ms;
    for (size_t at = 0; at < timeline->count; at += timeline_node_count(timeline, at))
        stats->node_count++;
    for (size_t i = 0; i < timeline->count; i++) {
        const struct timeline_bar *bar = &timeline->bars[i];
        uint32_t p = bar->rec->p;
        stats->prepared_ms = u64_min(stats->prepared_ms, bar->from_ms - bar->repeat_ms);
        stats->repeats_ms += bar->repeat_ms;
        stats->has_loss |= bar->rec->follows_loss;
        if (length_ms(bar) > length_ms(stats->longest))
            stats->longest = bar;
        if (bar->to_ms > stats->last->to_ms)
            stats->last = bar;
        if (!is_serial(timeline->doc, p)) {
            if (bar->repeat_ms == 0) /* a repeat has not waited for a slot */
                stats->last_start_ms = u64_max(stats->last_start_ms, bar->from_ms);
            continue;
        }
        if (serial[p].sum_ms == 0 || bar->from_ms < serial[p].from_ms)
            serial[p].from_ms = bar->from_ms;
        serial[p].sum_ms += length_ms(bar);
    }
    for (size_t p = 0; p < project_count; p++) {
        stats->last_start_ms = u64_max(stats->last_start_ms, serial[p].from_ms);
        stats->serial_ms = u64_max(stats->serial_ms, serial[p].sum_ms);
    }
}

/* Sweeps over the starts and ends (edges) of all bars in order of time. An edge is encoded as twice
 * its time, plus 1 for an end, so that no bar ends before its start. */
static void measure_overlap(const struct timeline *timeline, struct stats *stats)
{
    size_t count = timeline->count, running = 0;
    owned_mem uint64_t *edges = mem_new_array(2 * count, sizeof *edges);
    owned_mem uint64_t *ms_by_running = mem_new_array(count + 1, sizeof *ms_by_running);
    for (size_t i = 0; i < count; i++) {
        edges[2 * i] = 2 * timeline->bars[i].from_ms;
        edges[2 * i + 1] = 2 * timeline->bars[i].to_ms + 1;
    }
    qsort(edges, 2 * count, sizeof *edges, u64_compare_items);
    uint64_t now_ms = 0;
    for (size_t i = 0; i < 2 * count; i++) {
        uint64_t step_ms = edges[i] / 2 - now_ms;
        now_ms += step_ms;
        ms_by_running[running] += step_ms;
        stats->queued_ms += now_ms <= stats->last_start_ms ? running * step_ms : 0;
        running = edges[i] % 2 ? running - 1 : running + 1;
    }
    stats->idle_ms = ms_by_running[0] + timeline->total_ms - now_ms;
    uint64_t held_ms = ms_by_running[count];
    for (stats->concurrency = count; stats->concurrency > 1 && 10 * held_ms < timeline->total_ms;)
        held_ms += ms_by_running[--stats->concurrency];
}

static uint64_t sum_periods_ms(const struct timeline *timeline, enum period_kind kind)
{
    uint64_t sum_ms = 0, to_ms = timeline->total_ms;
    for (size_t i = timeline->periods.count; i-- > 0;) {
        const struct period *period = &timeline->periods.items[i];
        sum_ms += period->kind == kind ? to_ms - period->from_ms : 0;
        to_ms = period->from_ms;
    }
    return sum_ms;
}

static void put_share(const struct timeline *timeline, const char *before, uint64_t ms,
                      const char *after, struct buf *text)
{
    buf_printf(text, "%s %.0f s of the run's %.0f s%s", before, (double)ms / 1e3,
               (double)timeline->total_ms / 1e3, after);
}

/* Returns whether the module could be divided into parallel parts (node/eval/divide.c), but was
 * not. */
static bool may_divide(const struct doc *doc, const struct doc_rec *rec)
{
    return !doc_has_given_tests(doc->req) && !is_serial(doc, rec->p) &&
           !doc_plan(doc, rec->p)->slices && (uint64_t)rec->tally.passed + rec->tally.failed > 1;
}

static struct bottleneck blame_module(const struct timeline *timeline,
                                      const struct timeline_bar *bar, struct buf *text)
{
    const struct doc *doc = timeline->doc;
    const struct doc_rec *rec = bar->rec;
    struct bottleneck found = {.module = timeline_path(timeline, bar)};
    bool is_part = slices_are_part(doc_slices(doc_plan(doc, rec->p), rec->m));
    buf_puts(text, found.module);
    if (doc->req->project_count > 1)
        buf_printf(text, " of %s", doc->req->projects[rec->p].name);
    put_share(timeline, is_part ? " has a part that took" : " took", length_ms(bar), "", text);
    if (rec->outcome == OUTCOME_TIMEOUT) {
        buf_puts(text, " and ran out of time; more nodes would not shorten that.");
    } else if (may_divide(doc, rec)) {
        found.help = BOTTLENECK_DIVIDE;
        buf_puts(text, "; if its tests are independent, --dist load or pytest's --mesh-dist=load "
                       "divides it among the slots.");
    } else {
        buf_puts(text, is_part ? "; later runs divide it by the measured times, but never within a "
                                 "test, class or group."
                               : "; more nodes would not shorten that.");
    }
    return found;
}

static struct bottleneck diagnose_run(const struct timeline *timeline, struct buf *text)
{
    struct stats stats = {0};
    uint64_t total_ms = timeline->total_ms;
    measure_bars(timeline, &stats);
    measure_overlap(timeline, &stats);
    const struct doc_req *req = timeline->doc->req;
    bool is_timed = !timeline->is_skewed && timeline->untimed == 0;
    bool knows_gaps = is_timed && !stats.has_loss && !doc_has_given_tests(req);
    /* Repeats delay the end only while no other module runs. */
    uint64_t repeats_ms = u64_min(stats.repeats_ms, stats.idle_ms - stats.prepared_ms);
    uint64_t preparing_ms = sum_periods_ms(timeline, PERIOD_PREPARING);
    uint64_t awaiting_ms = sum_periods_ms(timeline, PERIOD_AWAITING_SLOT);
    if (3 * length_ms(stats.longest) >= 2 * total_ms)
        return blame_module(timeline, stats.longest, text);
    if (3 * stats.serial_ms >= 2 * total_ms) {
        put_share(timeline, "A suite that runs in one process took",
                  u64_min(stats.serial_ms, total_ms), "; more nodes would not shorten that.", text);
    } else if (knows_gaps && 2 * preparing_ms >= total_ms && awaiting_ms < 1000) {
        put_share(timeline, "Preparing took", preparing_ms, ".", text);
    } else if (knows_gaps && 2 * (preparing_ms + awaiting_ms) >= total_ms) {
        buf_printf(text, "Preparing took %.0f s,", (double)preparing_ms / 1e3);
        put_share(timeline, " and waiting for a slot", awaiting_ms, ".", text);
    } else if (knows_gaps && timeline->periods.count == 0 && 2 * stats.prepared_ms >= total_ms) {
        put_share(timeline, "Preparing, or waiting for a slot, took", stats.prepared_ms, ".", text);
    } else if (knows_gaps && 5 * repeats_ms >= 2 * total_ms) {
        put_share(timeline, "Repeats took", repeats_ms, "; more nodes would not shorten that.",
                  text);
    } else if (!is_timed || 2 * stats.idle_ms > total_ms) {
        return (struct bottleneck){0}; /* the bars do not show where the time went */
    } else if (2 * stats.queued_ms / stats.concurrency >= total_ms) {
        const char *no_help = stats.has_loss ? ", after work was lost."
                              : stats.node_count < req->node_count
                                  ? ", although some nodes ran none."
                                  : NULL;
        buf_printf(text, "Modules ran about %zu at a time,", stats.concurrency);
        put_share(timeline, " and the last waited for", stats.last_start_ms,
                  no_help ? no_help : "; more nodes should help.", text);
        return (struct bottleneck){.help = no_help ? BOTTLENECK_NOTHING : BOTTLENECK_NODES};
    } else if (!stats.has_loss && 3 * length_ms(stats.last) >= total_ms) {
        return blame_module(timeline, stats.last, text);
    }
    return (struct bottleneck){0};
}

struct bottleneck bottleneck_find(const struct timeline *timeline, struct buf *text)
{
    if (timeline->count == 0 || summary_status_of(timeline->doc) != SUMMARY_DONE)
        return (struct bottleneck){0};
    return timeline->total_ms >= SHORT_MS ? diagnose_run(timeline, text) : (struct bottleneck){0};
}
