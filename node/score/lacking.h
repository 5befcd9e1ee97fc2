/* lacking: finds the tests that failed because Python found no module of some name. Pure.
 *
 * It reads the texts of the failures, so the import may stand anywhere: in the project, a library,
 * a doctest, a notebook's cell or a child process. That is evidence only in the solution. */
#ifndef NODE_SCORE_LACKING_H
#define NODE_SCORE_LACKING_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

/* Returns the module of the first such error in `text`, which may be NULL. Owned; NULL for none. */
char *lacking_find(const char *text);

/* Sets `lacks` in the `count` functions of `module`, which must have their names. `tests` are as
 * verdict_conclude() writes them, with secrets masked. `names` owns the new texts. */
void lacking_mark(const struct buf *tests, const char *module, struct doc_function *functions,
                  size_t count, struct opt_list *names);

#endif
