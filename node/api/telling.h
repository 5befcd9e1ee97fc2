/* telling: lets a writer (node/marks/teller.h) go through all tests of an evaluation, with their
 * words, beside the loop. The report is of one moment: that of the request. */
#ifndef NODE_API_TELLING_H
#define NODE_API_TELLING_H

#include "node/api/internal.h"
#include "node/marks/scores.h"
#include "node/marks/teller.h"

#define TELLING_TEXT_MAX ((size_t)48 << 20) /* bytes of an answer */

struct telling;

/* All is called beside the loop, but for the last. */
struct telling_kind {
    const struct teller *teller;
    bool is_of_one; /* project: the evaluation's only one where none is named */
    void *(*open)(struct telling *self);                           /* returns the writer */
    void (*answer)(struct http_exchange *x, struct telling *self); /* the text is whole */
    void (*free_writer)(void *writer);
};

struct telling {
    const struct telling_kind *kind;
    struct summary summary;
    const struct doc_grading *grading; /* or NULL */
    bool is_strict;                    /* the evaluation's verdicts are */
    struct scores scores;
    const struct summary_project *project; /* this one alone; NULL: all */
    uint32_t out_of;                       /* the best mark that was asked for, in hundredths */
    struct buf text;                       /* for the writer */
    void *writer;                          /* NULL: not yet open */

    /* private */
    size_t *lists; /* of each list: its module */
    size_t list_count;
    size_t next; /* the first module that has not been told */
};

/* Reads ?out_of= and ?project=, and answers with a report of this kind, or with a problem. */
void telling_start(struct api *api, struct http_exchange *x, const struct doc *doc,
                   const struct telling_kind *kind);

/* Reads ?out_of=; without it the evaluation's own scale. Errors: ERR_INVALID "bad-query". */
int telling_out_of(const struct http_exchange *x, const struct summary *summary, uint32_t *out,
                   struct err *err) ERR_CHECKED;

#endif
