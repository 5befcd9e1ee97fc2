/* previous: relates an instructor's new tests to the files of those that they replace.
 *
 * A folder named like tests/ keeps its name in each project, whereas the content of any other goes
 * to the top. A corrected copy in a folder such as fixed/ would therefore move, and its tests would
 * read the students' data files. So new tests take the place of the previous ones. */
#ifndef INTAKE_PREVIOUS_H
#define INTAKE_PREVIOUS_H

#include "runner/intake/bundle/bundle.h"

struct previous_spec {
    bool inherits; /* settings, as inherit.h describes */
    bool may_move; /* the new tests stay in the place for which they were sent */
};

struct previous_tests {
    int fd; /* borrowed: their bundle */
    struct previous_spec spec;
};

/* Places the new tests, which are the bundle `name` in the folder `dir_fd`, and lets them inherit.
 * Updates `facts`, and sets `place` and `gone` of `facts->given`. Blocks. Errors: those of
 * inherit_settings() and given_read(). */
int previous_apply(struct previous_tests previous, int dir_fd, const char *name,
                   struct bundle_writer *writer, struct bundle_facts *facts,
                   struct err *err) ERR_CHECKED;

#endif
