/* inherit: when an instructor replaces the tests of an assignment, carries the previous settings
 * over, so that hidden tests stay hidden.
 *
 * Tests without a testmesh.ini get the previous file. A file without [hidden] gets the previous
 * section, and the key `conceal` unless it has its own. The lines are written into the tests'
 * bundle (compressed tar file), so every reader of settings and the next replacement see them. */
#ifndef INTAKE_INHERIT_H
#define INTAKE_INHERIT_H

#include "runner/intake/bundle/bundle.h"

/* Combines the new testmesh.ini `own`, which may be NULL, with `previous` into the empty `out`.
 * Returns the number of the first inherited line, or 0 if nothing is inherited. No I/O. */
unsigned inherit_text(const char *own, const char *previous, struct buf *out);

/* Rewrites the new tests, the bundle `name` in the folder `dir_fd`, with the inherited settings,
 * and updates their description in `facts` and `facts->given`. `previous_fd`, borrowed, is the
 * bundle of the previous tests, which must have settings. Errors: ERR_UNPROCESSABLE "bad-settings"
 * if these cannot be inherited; ERR_CORRUPT, ERR_IO, ERR_UNAVAILABLE. */
int inherit_settings(int previous_fd, int dir_fd, const char *name, struct bundle_writer *writer,
                     struct bundle_facts *facts, struct err *err) ERR_CHECKED;

#endif
