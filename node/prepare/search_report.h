/* search_report: parses the report of one batch of a stress test (search). A stress test runs two
 * programs on generated inputs until they disagree; each input is a round, and a batch is a range
 * of rounds. runner/harness/rounds.py writes the report in the sandbox, so it is untrusted. */
#ifndef NODE_PREPARE_SEARCH_REPORT_H
#define NODE_PREPARE_SEARCH_REPORT_H

#include "node/doc/doc.h"
#include "runner/job/verdict.h"

#define SEARCH_PROGRAMS 4

/* The roles "generator", "reference", "tested" and "checker", which also name the programs'
 * files. */
extern const char *const search_programs[SEARCH_PROGRAMS];

struct search_batch {
    const struct doc_search *search;
    uint32_t first, last; /* the range of rounds, inclusive and counted from 1 */
};

struct search_report {
    uint32_t passed; /* the number of rounds that passed */
    bool has_found;
    struct doc_found found; /* the failure, if `has_found`; its strings are static */
    struct buf texts;       /* JSON object: "input", "expected", "got", "error", as far as known */
    char message[VERDICT_MESSAGE];
};

/* Parses `blob`, the report of a batch whose process ended as `verdict` says. If one of the
 * programs ended that process, this counts as the program's failure. Free `out` with
 * search_report_fini(), also after an error. Errors: ERR_INVALID the report is unusable, and the
 * batch's result is unknown. */
int search_report_read(struct search_report *out, const struct search_batch *batch,
                       const struct verdict_result *verdict, const struct buf *blob,
                       struct err *err) ERR_CHECKED;
void search_report_fini(struct search_report *self);

#endif
