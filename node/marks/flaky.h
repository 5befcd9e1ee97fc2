/* flaky: tests of a module that passed and failed with the same files: on a second try of the same
 * run, or in an earlier run. Pure. */
#ifndef NODE_MARKS_FLAKY_H
#define NODE_MARKS_FLAKY_H

#include "proto/base/json.h"

#include <stddef.h>

struct flaky {
    json_t *tests; /* {id: {"outcome", "passes_only", "before"}}, in the order of the list */
};

void flaky_init(struct flaky *self);
void flaky_fini(struct flaky *self);

/* Takes a line of the module's list of tests; what makes no sense is passed over. */
void flaky_take(struct flaky *self, const char *line, size_t len);

/* The same of the list that an earlier run of the same files gave, when all of this one's is taken.
 */
void flaky_take_earlier(struct flaky *self, const char *line, size_t len);

/* Calls `fn` with each that is flaky: `passes_only` is "alone" or "together", the way in which it
 * passes; `before` the outcome of an earlier run. One of them may be NULL. */
typedef void flaky_fn(void *arg, const char *test, const char *outcome, const char *passes_only,
                      const char *before);
void flaky_each(const struct flaky *self, flaky_fn *fn, void *arg);

#endif
