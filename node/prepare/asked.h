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

/* Says whether one process can run all of these modules. */
bool asked_fits_one_process(const struct doc_module *modules, size_t count);

#endif
