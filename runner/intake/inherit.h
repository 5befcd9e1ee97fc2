/* inherit: gives new tests the settings of the tests that they replace.
 *
 * Tests without a testmesh.ini get the previous file. A file without [hidden] gets the previous
 * section, and `conceal` unless it has that key. The lines become part of the bundle, so every
 * reader of settings and the next replacement see them. */
#ifndef INTAKE_INHERIT_H
#define INTAKE_INHERIT_H

#include "runner/intake/bundle.h"

/* Writes the settings that apply into the empty `out`. `own` may be NULL. Returns the number of the
 * first inherited line, or 0 if nothing is inherited. Pure. */
unsigned inherit_text(const char *own, const char *previous, struct buf *out);

/* `name` in the folder `dir_fd` is the bundle of the new tests, and `facts` describes it, with its
 * `given`; both are updated. `previous_fd`, borrowed, is the bundle of tests that had settings.
 * Errors: ERR_UNPROCESSABLE "bad-settings" if these cannot be inherited; ERR_CORRUPT, ERR_IO,
 * ERR_UNAVAILABLE. */
int inherit_settings(int previous_fd, int dir_fd, const char *name, struct bundle_writer *writer,
                     struct bundle_facts *facts, struct err *err) ERR_CHECKED;

#endif
