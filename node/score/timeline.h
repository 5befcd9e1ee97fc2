/* timeline: lays out when and on which node the test modules of an evaluation ran, as the bars of a
 * Gantt chart for the timing report. Does no I/O.
 *
 * Running modules and the results that count get a bar. Lost runs and results that a rerun has kept
 * have none. Nor has the combined view of an assignment, whose results come from many evaluations.
 */
#ifndef NODE_SCORE_TIMELINE_H
#define NODE_SCORE_TIMELINE_H

#include "node/score/summary.h"

/* One run of a module, or of a part of a divided module. */
struct timeline_bar {
    const struct doc_rec *rec; /* the result; its node address `addr` is never NULL */
    uint64_t from_ms, to_ms;   /* since the submission; at most `timeline.total_ms` */
    uint64_t repeat_ms;        /* the time before `from_ms` that repeats took in its lane */
    size_t lane; /* the row within its node, from 0; bars in a row may overlap a little */
};

struct timeline {
    const struct doc *doc;
    struct timeline_bar *bars; /* ordered by the node's address, then by start */
    size_t count;
    struct doc_rec *running; /* stand-ins for the results of running modules, with OUTCOME_NONE */
    size_t untimed;          /* results without a start time, which earlier releases stored */
    /* The time until the evaluation's end; before that, until now or the last bar's end. */
    uint64_t total_ms;
    struct periods periods; /* each begins before `total_ms`, and has a known kind; may be empty */
    bool is_skewed; /* a node's clock put bars outside of the evaluation, and they were moved */
};

/* Borrows `doc`, which must not change until timeline_fini(), and `live`, which may be NULL. */
void timeline_init(struct timeline *out, const struct doc *doc, const struct summary_live *live);
void timeline_fini(struct timeline *self);
#define owned_timeline __attribute__((cleanup(timeline_fini))) struct timeline

/* The number of bars, from `first` on, that belong to the node of that bar. */
size_t timeline_node_count(const struct timeline *self, size_t first);

/* The path of a bar's module. Borrowed from the document. */
const char *timeline_path(const struct timeline *self, const struct timeline_bar *bar);

#endif
