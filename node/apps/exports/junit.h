/* junit: results as JUnit's XML, which build servers read: a suite a module, a case a test. Pure.
 */
#ifndef NODE_APPS_EXPORTS_JUNIT_H
#define NODE_APPS_EXPORTS_JUNIT_H

#include "node/marks/scores.h"
#include "node/marks/teller.h"
#include "proto/base/buf.h"

struct junit {
    const struct scores *scores;           /* for tests with credit */
    const struct summary *summary;         /* borrowed */
    const struct summary_project *project; /* this one alone; NULL: all */
    struct buf *to;
    bool is_strict; /* then a module tells an error outside of its tests as one of them */
};

void junit_begin(struct junit *self);

/* Call it after the finished modules. Adds a case in error for each other module, each project
 * without a result, each error outside of the tests that no module has told, and an evaluation
 * that still runs or was cancelled. */
void junit_end(struct junit *self);
extern const struct teller junit_teller; /* its self is a struct junit */

#endif
