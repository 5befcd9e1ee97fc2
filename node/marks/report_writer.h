/* report_writer: the callbacks of a report format, such as JUnit XML. node/report/writer.c reads
 * the stored results module by module, and calls begin(), then test() and note(), then end() for
 * each. */
#ifndef NODE_MARKS_REPORT_WRITER_H
#define NODE_MARKS_REPORT_WRITER_H

#include "node/score/summary.h"

#include <jansson.h>

struct report_writer {
    void (*begin)(void *self, const struct summary_module *module);

    /* Receives one test, in the JSON form of GET /evaluation/<id>/tests. A module that failed
     * without reporting tests appears as one test in error, named after the module's path. */
    void (*test)(void *self, const struct summary_module *module, const json_t *test);

    /* Receives a note that the tests have left for the student. May be NULL. */
    void (*note)(void *self, const struct summary_module *module, const char *text);

    /* `is_complete` is false if the module's test results are unavailable. */
    void (*end)(void *self, const struct summary_module *module, bool is_complete);
};

#endif
