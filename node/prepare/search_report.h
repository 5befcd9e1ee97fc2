/* search_report: what a batch of a search says of itself (runner/harness/rounds.py), read as
 * anything from a sandbox. */
#ifndef NODE_PREPARE_SEARCH_REPORT_H
#define NODE_PREPARE_SEARCH_REPORT_H

#include "node/doc/doc.h"
#include "runner/job/verdict.h"

#define SEARCH_PROGRAMS 4

/* "generator", "reference", "tested", "checker": also the names of their files. */
extern const char *const search_programs[SEARCH_PROGRAMS];

struct search_batch {
    const struct doc_search *search;
    uint32_t first, last; /* rounds */
};

struct search_report {
    uint32_t passed; /* rounds */
    bool has_found;
    struct doc_found found; /* its texts are static */
    struct buf texts;       /* JSON object: "input", "expected", "got", "error", as far as known */
    char message[VERDICT_MESSAGE];
};

/* Reads the report of a batch whose process ended as `verdict` says. Where a program ended that
 * process, it is what was found. `out` is freed with search_report_fini(), also after an error.
 * Errors: ERR_INVALID: that is no report, and nobody knows what came of the batch. */
int search_report_read(struct search_report *out, const struct search_batch *batch,
                       const struct verdict_result *verdict, const struct buf *blob,
                       struct err *err) ERR_CHECKED;
void search_report_fini(struct search_report *self);

#endif
