/* lineage: the keys under which a node remembers how long test modules take, so that it can
 * schedule later evaluations of the same code. `p` is a project's index in `doc`. Implemented in
 * identity.c; does no I/O. */
#ifndef NODE_SCORE_LINEAGE_H
#define NODE_SCORE_LINEAGE_H

#include "node/doc/doc.h"

/* A node's memory of the earlier runs of a project. Unknown values are 0. */
struct lineage_memory {
    bool is_known;     /* the mesh has run it */
    uint32_t start_ms; /* the start-up time of a session on this node */
    uint32_t slots;    /* placement_count_slots() of whole runs with the same lineage_selection() */
    uint32_t tests_ms; /* the sum of `run_length.own_ms` of such runs, up to 2 * REPEATS_WHOLE_MS */
};

/* Returns an owned name that all versions of a project share: its repository without the commit,
 * branch or pull request, or its folder's name without a trailing commit id or version. */
char *lineage_of(const struct doc *doc, uint32_t p);

/* Returns a key that an instructor's module shares in all projects that get the same tests, or 0
 * for any other module. The control run on an empty project does not share it, because its tests
 * fail at once. */
uint64_t lineage_kin(const struct doc *doc, uint32_t p, const char *path);

/* Returns a hash of the options that may select tests: paths, `-k`, `-m` and the like. */
uint64_t lineage_selection(const struct doc_options *options);

/* Returns whether this result's time is representative of its module. */
bool lineage_is_typical(const struct doc_rec *rec);

#endif
