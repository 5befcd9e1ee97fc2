/* gradescope: one project's results as Gradescope's autograders write them (results.json). Pure. */
#ifndef NODE_APPS_EXPORTS_GRADESCOPE_H
#define NODE_APPS_EXPORTS_GRADESCOPE_H

#include "node/marks/report_writer.h"
#include "node/marks/scores.h"
#include "proto/base/json.h"

struct gradescope {
    const struct scores *scores;
    uint32_t out_of; /* the maximum mark, in hundredths */
    struct json_out out;
    bool lacks_details;
};

/* Starts the JSON in `to`. Set `scores` and `out_of` first, then pass the tests to the callbacks
 * below, and finish with gradescope_end(). */
void gradescope_begin(struct gradescope *self, const struct summary_project *project,
                      struct buf *to);
void gradescope_end(struct gradescope *self);
extern const struct report_writer gradescope_writer; /* its callbacks take a struct gradescope */

#endif
