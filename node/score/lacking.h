/* lacking: finds the tests that failed with Python's "No module named …". If that happens to the
 * model solution, the instructor's tests probably lack a package; in a student's project it proves
 * nothing. Does no I/O.
 *
 * It searches the failure messages, so the import may be anywhere: in the project, a library, a
 * doctest, a notebook's cell or a child process. */
#ifndef NODE_SCORE_LACKING_H
#define NODE_SCORE_LACKING_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

/* Returns the module name of the first such error in `text`, owned, or NULL. `text` may be NULL. */
char *lacking_find(const char *text);

/* Sets `lacks` to the missing module in each of the `functions` of the test file `module` that
 * failed in this way. The functions must have their names. `tests` has one JSON object per line and
 * test, with secrets masked. The new strings are added to `names`, which owns them. */
void lacking_mark(const struct buf *tests, const char *module, struct doc_function *functions,
                  size_t count, struct opt_list *names);

#endif
