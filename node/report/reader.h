/* reader: passes the individual tests of an evaluation to the callbacks of a report, filtered for
 * the viewer (view.h). Lists of tests, the matrix and exports are built on it.
 *
 * The tests of a module are a blob on the node that ran it, or one blob for each of its parts. The
 * reader fetches the blobs that are not here, and reads them in slices in QUEUE_REPORTS. It works
 * on a snapshot of the document. The header Missing-Details counts the modules whose tests could
 * not be read.
 *
 * For students, a module's second run, which ran without the hidden tests, is read first and
 * supplies the warnings and texts. If its list is missing, the module's tests count as missing. */
#ifndef NODE_REPORT_READER_H
#define NODE_REPORT_READER_H

#include "node/report/view.h"
#include "node/request/pending.h"

struct reader;

enum reader_choice { READER_READ, READER_SKIP, READER_STOP };

/* The callbacks of one kind of report. All but `fini` run in the pool's thread, and all but
 * `respond` may be NULL. */
struct reader_kind {
    size_t size;            /* of the state, which begins with a `struct reader` */
    size_t fetch_max;       /* blobs in one round of fetching; 0: all that are missing */
    bool shows_mesh_faults; /* also reads modules whose result is blamed on the mesh */

    /* Reads the query, and calls reader_add(). An error becomes the response. */
    int (*open)(struct reader *self, struct err *err);

    enum reader_choice (*begin)(struct reader *self, const struct summary_module *module);

    /* Receives one test. Returning false stops the reader, with `line` still at this test. */
    bool (*test)(struct reader *self, const struct summary_module *module,
                 const struct view_test *test);

    /* Receives a pytest warning. Never called for a student. */
    void (*warning)(struct reader *self, const struct summary_module *module,
                    const json_t *warning);

    /* Receives unparsed lines in place of `test` and `warning`, for a report with a faster parser.
     * Hidden tests are included, so the viewer must not be a student. */
    void (*line)(struct reader *self, const char *line, size_t len);

    /* Ends a module that was not skipped. `is_whole` is false if its tests could not all be
     * read. */
    void (*end)(struct reader *self, const struct summary_module *module, bool is_whole);

    void (*respond)(struct reader *self, struct http_exchange *x);

    /* Frees the report's fields, on the event loop. It may be called at any point, even before
     * `open`. */
    void (*fini)(struct reader *self);
};

struct reader {
    struct pending pending;
    enum audience recipient; /* the audience of an export by staff; set before reader_start() */
    struct view view;
    size_t at;          /* the current module, in the order of reader_add() */
    uint64_t line;      /* the current line of that module */
    uint64_t from_line; /* open() may set it: the first module's earlier lines are skipped */
    bool has_stopped;   /* the report stopped the reader at `at` and `line` */
    uint64_t worked_ms; /* time spent in earlier slices, without fetching */

    /* private */
    const struct reader_kind *kind;
    const struct doc *doc, *review;
    struct gaps gaps;
    const struct summary_module **modules;
    size_t count, capacity;
    size_t part;    /* the part of the current module that is being read */
    size_t fetched; /* fetching has been tried for the modules below this index */
    struct pending_blob *missing;
    size_t missing_count, missing_capacity;
    enum { READER_NEW, READER_BETWEEN, READER_BEGUN, READER_INDEXING, READER_READING } state;
    json_t *second; /* the index of the current module's second run; or NULL */
    int fd;
    struct buf rest;     /* the incomplete last line of the previous read */
    size_t absent_count; /* modules whose tests no node has sent */
};

/* Returns the zeroed state of a report. The caller fills it in, and calls reader_start(). */
void *reader_new(const struct request *request, const struct doc *doc,
                 const struct reader_kind *kind);
void reader_start(struct reader *self_owned);

/* For open(): adds a module of `self->view.summary`. A kind with `line` may add any module that
 * stays valid. */
void reader_add(struct reader *self, const struct summary_module *module);

#endif
