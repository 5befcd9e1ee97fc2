/* flaky: finds the tests of a module that both passed and failed with the same files, either in a
 * retry within one run or in an earlier run. Reports feed it the stored results. Pure. */
#ifndef NODE_MARKS_FLAKY_H
#define NODE_MARKS_FLAKY_H

#include "proto/base/json.h"

#include <stddef.h>

struct flaky {
    json_t *tests; /* {id: {"outcome", "passes_only", "before"}}, in the order of the list */
};

void flaky_init(struct flaky *self);
void flaky_fini(struct flaky *self);

/* Adds one JSON line of the module's test results. An invalid line is ignored. */
void flaky_take(struct flaky *self, const char *line, size_t len);

/* Adds one line of an earlier run of the same files. Call it after the last flaky_take(). */
void flaky_take_earlier(struct flaky *self, const char *line, size_t len);

/* Calls `fn` for each flaky test. `passes_only` says whether the test passes only "alone" or only
 * "together" with the others. `before` is the opposite outcome of an earlier run. One of the two
 * may be NULL. */
typedef void flaky_fn(void *arg, const char *test, const char *outcome, const char *passes_only,
                      const char *before);
void flaky_each(const struct flaky *self, flaky_fn *fn, void *arg);

#endif
