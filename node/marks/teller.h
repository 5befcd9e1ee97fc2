/* teller: what writes a report on tests with their words, as they come: module by module, in the
 * order of a summary. */
#ifndef NODE_MARKS_TELLER_H
#define NODE_MARKS_TELLER_H

#include "node/score/summary.h"

#include <jansson.h>

struct teller {
    void (*begin)(void *self, const struct summary_module *module);

    /* An object as GET /evaluation/<id>/tests has it. A module that ended badly and said nothing of
     * its tests is one test in error, with the module's path for a name. */
    void (*test)(void *self, const struct summary_module *module, const json_t *test);

    /* A remark of a format for the student. May be NULL. */
    void (*note)(void *self, const struct summary_module *module, const char *text);

    /* `is_complete`: false where the tests cannot be had. */
    void (*end)(void *self, const struct summary_module *module, bool is_complete);
};

#endif
