/* parts: cuts a long test file into parts that run in parallel, and joins their results. Does no
 * I/O.
 *
 * A file's tests are distributed over SLICES slices, and a part is a range of them. In a project's
 * plan, its list of modules, the parts of a file are consecutive, have the same path, and cover
 * each slice once. The scheduler treats each as an ordinary module; only readers of the results
 * join them. `p` is the index of a project, and `m` of a module in its plan. */
#ifndef NODE_SCORE_PARTS_H
#define NODE_SCORE_PARTS_H

#include "node/doc/doc.h"

/* Mistakes that the simulator switches on, to see that its checks find them. */
enum parts_fault {
    PARTS_SOUND,
    PARTS_LOSE_LAST,   /* the result of a file lacks its last part */
    PARTS_COUNT_TWICE, /* a slice at a cut belongs to both parts */
};

/* Injects a fault for the whole process. Has no effect unless built with TESTMESH_FAULTS. */
void parts_break(enum parts_fault which);

/* Cuts a file into at most `max_parts` (1 or more) parts that take about `share` each. `weights`
 * are the times of its slices, in the unit of `share`. Returns the number of ranges in `out`. */
size_t parts_cut(const uint64_t weights[static SLICES], uint64_t share, size_t max_parts,
                 struct slices out[static SLICES]);

/* Returns how many modules, from `m` on, belong to the same file as `m`: 1 to SLICES. */
size_t parts_count(const struct doc_plan *plan, uint32_t m);

/* Returns the index of the first part of the file that module `m` belongs to. */
uint32_t parts_first(const struct doc_plan *plan, uint32_t m);

/* The result of a divided file. Borrows from the document. */
struct parts_result {
    /* The sum of `recs`, with the worst outcome. Its hash `cases` identifies the parts' lists of
     * tests, but names no stored file. It has no output or returned files. */
    struct doc_rec whole;
    /* The records that count, in order. A file of which no part collected a test has only one: all
     * parts say the same, for example that it cannot be imported. */
    const struct doc_rec *recs[SLICES + 1];
    size_t count;
    struct doc_rec mismatch; /* the last of `recs` if the parts collected different tests */
};

/* Joins the results of the `count` parts from `m` on. The caller frees the result. Returns NULL
 * while any part has no result. */
struct parts_result *parts_join(const struct doc *doc, uint32_t p, uint32_t m, size_t count);

#endif
