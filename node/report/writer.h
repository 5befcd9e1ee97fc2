/* writer: a report that one of node/marks/ (teller.h) writes from all tests with their texts. */
#ifndef NODE_REPORT_WRITER_H
#define NODE_REPORT_WRITER_H

#include "node/marks/teller.h"
#include "node/report/reader.h"

#define WRITER_TEXT_MAX ((size_t)48 << 20) /* bytes of a response */

struct writer;

/* All functions but the last run in the pool's thread. */
struct writer_kind {
    const struct teller *teller;
    bool needs_project;                 /* ?project= is required, unless there is only one */
    void *(*open)(struct writer *self); /* returns the teller's state, owned */
    void (*respond)(struct writer *self, struct http_exchange *x);
    void (*free_state)(void *state_owned);
};

struct writer {
    struct reader reader;
    const struct writer_kind *kind;
    const struct summary_project *project; /* NULL: all */
    uint32_t out_of;                       /* the maximum mark, in hundredths */
    struct buf text;                       /* for the teller */
    void *state;                           /* NULL before open() */
};

/* Reads ?out_of= and ?project=, and responds with the report or a problem. The viewer must not be a
 * student; `audience` is the recipient of reader.h. */
void writer_start(const struct request *request, const struct doc *doc,
                  const struct writer_kind *kind, enum audience audience);

/* Reads ?out_of= in hundredths; the default is the evaluation's scale. Errors: ERR_INVALID. */
int writer_out_of(const struct http_exchange *x, const struct summary *summary, uint32_t *out,
                  struct err *err) ERR_CHECKED;

#endif
