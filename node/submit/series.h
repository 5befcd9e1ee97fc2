/* series: finds the tests and submissions that a rerun of a class lacks, because they were sent to
 * another rerun of the same first evaluation. Pure.
 *
 * The "parts" of an evaluation are its tests, its solution and each student's files. A rerun should
 * have the version of each part that was sent last, unless it brings its own. */
#ifndef NODE_SUBMIT_SERIES_H
#define NODE_SUBMIT_SERIES_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

#define SERIES_MAX 64 /* the newest evaluations that are compared */

/* Starts as zeros. */
struct series {
    uint64_t ids[SERIES_MAX]; /* for the caller: the evaluations still to add, newest first */
    size_t count;

    /* private */
    json_t *sent;     /* the hash of each part that the request has uploaded */
    json_t *parts_of; /* for each evaluation's id, the hash of each part */
    json_t *senders;  /* for each part, the id of the last evaluation that changed it */
    uint64_t last;    /* the evaluation that was added last */
};

/* `sent` is the upload alone, before it is merged with the earlier evaluation. Call it once. */
void series_note_sent(struct series *self, const struct doc_req *sent);

/* Adds an evaluation, which must have its request. The oldest comes first. Keeps nothing of it. */
void series_add(struct series *self, const struct doc *doc);

/* Errors: ERR_CONFLICT slip if the merged request lacks a part that the last evaluation has. */
int series_check(const struct series *self, const struct doc_req *merged,
                 struct err *err) ERR_CHECKED;

void series_fini(struct series *self);

#endif
