/* asked: what a request asks of the jobs that collect and run its tests. Pure. */
#ifndef NODE_PREPARE_ASKED_H
#define NODE_PREPARE_ASKED_H

#include "node/doc/doc.h"
#include "node/prepare/variables.h"
#include "runner/job/engine.h"

/* The most files of a suite that runs in one process: they go to a node in one message. */
#define ASKED_UNDIVIDED_MAX 1000

/* Says whether `pytest_args` are more than an instructor's tests may have, or `directory` is set.
 */
bool asked_is_command(const struct doc_options *options);

/* Lists the request's variables that are for the tests. `out` has room for DOC_WORDS_MAX, and
 * borrows from `options`. Returns how many. */
size_t asked_variables(const struct doc_options *options, const char **out);

/* Sets `args` and `asked` of a job. They borrow from `req`, `secrets` and `variables`, which has
 * room for 2 * DOC_WORDS_MAX texts. */
void asked_fill(const struct doc_req *req, const struct variables *secrets, const char **variables,
                struct job_spec *spec);

/* Says whether one process can run all of these modules. */
bool asked_fits_one_process(const struct doc_module *modules, size_t count);

#endif
