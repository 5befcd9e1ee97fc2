/* writer: runs exports that need every test with its texts, such as JUnit XML. It reads the tests,
 * and feeds them to the export's formatter (`struct report_writer`), which builds the response in
 * memory. */
#ifndef NODE_REPORT_WRITER_H
#define NODE_REPORT_WRITER_H

#include "node/marks/report_writer.h"
#include "node/report/reader.h"

#define WRITER_TEXT_MAX ((size_t)48 << 20) /* bytes of a response */

struct writer;

/* One kind of export. All functions but `free_state` run in the pool's thread. */
struct writer_kind {
    const struct report_writer *callbacks;
    bool needs_project;                 /* ?project= is required, unless there is only one */
    void *(*open)(struct writer *self); /* returns the formatter's state, owned */
    void (*respond)(struct writer *self, struct http_exchange *x);
    void (*free_state)(void *state_owned);
};

struct writer {
    struct reader reader;
    const struct writer_kind *kind;
    const struct summary_project *project; /* the project to export; NULL for all */
    uint32_t out_of;                       /* the maximum mark, in hundredths */
    struct buf text;                       /* the formatter's output */
    void *state;                           /* the formatter's state; NULL before open() */
};

/* Reads ?out_of= and ?project=, and responds with the export or an error. The viewer must not be a
 * student. `audience` says for whom the export is made. */
void writer_start(const struct request *request, const struct doc *doc,
                  const struct writer_kind *kind, enum audience audience);

/* Reads ?out_of= in hundredths; the default is the evaluation's scale. Errors: ERR_INVALID. */
int writer_out_of(const struct http_exchange *x, const struct summary *summary, uint32_t *out,
                  struct err *err) ERR_CHECKED;

#endif
