/* stress_request: parses the body of POST /stress, which compares two programs on generated inputs.
 * It does no I/O.
 *
 *     {"generator": {"source": "…", "language": "py"}, "reference": {…}, "tested": {…},
 *      "checker": {…}, "rounds": 1000, "seed": 1, "size": 100, "time_limit_ms": 2000,
 *      "memory_mb": 256}
 *
 * Only "generator", "reference" and "tested" are required. */
#ifndef NODE_SUBMIT_STRESS_REQUEST_H
#define NODE_SUBMIT_STRESS_REQUEST_H

#include "node/prepare/search_report.h"
#include "runner/languages/languages.h"

#define STRESS_SOURCE_MAX ((size_t)256 << 10)
#define STRESS_BODY_MAX   (STRESS_SOURCE_MAX * 2 * SEARCH_PROGRAMS) /* of JSON, with its escapes */

struct stress_program {
    const struct language *language; /* NULL if the program was not sent */
    char *source;
};

struct stress_request {
    struct stress_program programs[SEARCH_PROGRAMS]; /* in the order of `search_programs` */
    struct doc_search search; /* the rounds, seed and limits of the stress test */
    struct hash digest;       /* a hash of the programs and limits, to recognise a retry */
};

/* Parses the body. Call stress_request_fini() even after an error. Errors: ERR_INVALID bad-json,
 * ERR_UNPROCESSABLE bad-language or unprocessable, ERR_TOO_LARGE field-too-large. */
int stress_request_read(struct stress_request *self, const char *text, size_t len,
                        struct err *err) ERR_CHECKED;
void stress_request_fini(struct stress_request *self);

#endif
