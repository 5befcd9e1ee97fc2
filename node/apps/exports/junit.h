/* junit: writes results as JUnit XML for CI servers, with a <testsuite> for each module and a
 * <testcase> for each test. Pure. */
#ifndef NODE_APPS_EXPORTS_JUNIT_H
#define NODE_APPS_EXPORTS_JUNIT_H

#include "node/marks/report_writer.h"
#include "node/marks/scores.h"
#include "proto/base/buf.h"

struct junit {
    const struct scores *scores;           /* for tests that report their own points */
    const struct summary *summary;         /* borrowed */
    const struct summary_project *project; /* the only project to write; NULL for all */
    struct buf *to;
    bool is_strict; /* strict mode: modules list errors outside of the tests as tests */
};

void junit_begin(struct junit *self);

/* Call it after the finished modules. Adds a case in error for each unfinished module, each project
 * without a result, each error outside of the tests that no module has listed, and an evaluation
 * that still runs or was cancelled. */
void junit_end(struct junit *self);
extern const struct report_writer junit_writer; /* its callbacks take a struct junit */

#endif
