/* parts: a test file that runs as several modules of a plan. Pure.
 *
 * The parts of a file follow each other in the plan, have the same path, and their ranges of slices
 * (proto/base/slices.h) cover the file once. To the mesh each is an ordinary module with one result
 * that counts. Only readers of a document join them again. */
#ifndef NODE_SCORE_PARTS_H
#define NODE_SCORE_PARTS_H

#include "node/doc/doc.h"

/* Mistakes that the simulator switches on, to see that its checks find them. */
enum parts_fault {
    PARTS_SOUND,
    PARTS_LOSE_LAST,   /* the result of a file lacks its last part */
    PARTS_COUNT_TWICE, /* a slice at a cut belongs to both parts */
};

/* For the whole process. Has no effect in a release. */
void parts_break(enum parts_fault which);

/* Cuts a file into at most `most` parts (1 or more) of about `share` each. `weights` are the times
 * of its slices, in the unit of `share`. Returns the number of ranges in `out`. */
size_t parts_cut(const uint64_t weights[static SLICES], uint64_t share, size_t max_parts,
                 struct slices out[static SLICES]);

/* The number of modules, from `m` on, that are the file of module `m`: 1 to SLICES. */
size_t parts_count(const struct doc_plan *plan, uint32_t m);

/* The first module of the file of module `m`. */
uint32_t parts_first(const struct doc_plan *plan, uint32_t m);

/* The result of a divided file. Borrows from the document. */
struct parts_result {
    /* The sum of `recs`, with the worst outcome. Its `cases` only identifies their lists, and is no
     * blob; it has neither `out` nor `files`. */
    struct doc_rec whole;
    /* The records that count, in order. A file of which no part collected a test has only one: all
     * parts say the same, for example that it cannot be imported. */
    const struct doc_rec *recs[SLICES + 1];
    size_t count;
    struct doc_rec mismatch; /* the last of `recs` if the parts collected different tests */
};

/* Joins the `count` parts from `m` on. Returns owned; NULL while one has no record that counts. */
struct parts_result *parts_join(const struct doc *doc, uint32_t p, uint32_t m, size_t count);

#endif
