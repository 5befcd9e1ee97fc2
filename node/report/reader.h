/* reader: reads the tests of an evaluation for a request, as its viewer may see them (view.h).
 *
 * The tests of a module are a blob on the node that ran it, or one for each of its parts. The
 * reader fetches the blobs that are not here, and reads in slices in QUEUE_REPORTS. It sees the
 * document as it was at the start. A response that lacks the tests of modules has their number in
 * the header Missing-Details.
 *
 * For students, a module's second run is read first, and supplies the warnings and the texts of the
 * tests (node/marks/second.h). If its list is missing, the module's tests count as missing. */
#ifndef NODE_REPORT_READER_H
#define NODE_REPORT_READER_H

#include "node/report/view.h"
#include "node/request/pending.h"

struct reader;

enum reader_choice { READER_READ, READER_SKIP, READER_STOP };

/* A report. All functions but `fini` run in the pool's thread, and all but `respond` may be NULL.
 */
struct reader_kind {
    size_t size;            /* of the state, which begins with a `struct reader` */
    size_t fetch_max;       /* blobs in one round of fetching; 0: all that are missing */
    bool shows_mesh_faults; /* also reads modules whose result is blamed on the mesh */

    /* Reads the query, and calls reader_add(). An error becomes the response. */
    int (*open)(struct reader *self, struct err *err);

    enum reader_choice (*begin)(struct reader *self, const struct summary_module *module);

    /* Returns false to stop before this test. */
    bool (*test)(struct reader *self, const struct summary_module *module,
                 const struct view_test *test);

    /* A warning of pytest. The student's view has none. */
    void (*warning)(struct reader *self, const struct summary_module *module,
                    const json_t *warning);

    /* Replaces `test` and `warning` for a faster parser of stored lines. Not for students. */
    void (*line)(struct reader *self, const char *line, size_t len);

    /* After READER_READ. `is_whole` is false if no node has the module's tests. */
    void (*end)(struct reader *self, const struct summary_module *module, bool is_whole);

    void (*respond)(struct reader *self, struct http_exchange *x);

    /* On the loop, after any of the steps above or before all of them. */
    void (*fini)(struct reader *self);
};

struct reader {
    struct pending pending;
    enum audience recipient; /* of an export from the staff's view; set before reader_start() */
    struct view view;
    size_t at;          /* the current module, in the order of reader_add() */
    uint64_t line;      /* the current line of that module */
    uint64_t from_line; /* open() may set it: the first module's earlier lines are skipped */
    bool has_stopped;   /* before `at` and `line` */
    uint64_t worked_ms; /* in earlier slices, without the time of fetching */

    /* private */
    const struct reader_kind *kind;
    const struct doc *doc, *review;
    struct gaps gaps;
    const struct summary_module **modules;
    size_t count, capacity;
    size_t part;    /* of the current module: the one that is read */
    size_t fetched; /* the blobs of the modules before this one have been asked for */
    struct pending_blob *missing;
    size_t missing_count, missing_capacity;
    enum { READER_NEW, READER_BETWEEN, READER_BEGUN, READER_INDEXING, READER_READING } state;
    json_t *second; /* the index of the current module's second run; or NULL */
    int fd;
    struct buf rest;     /* the start of a line */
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
