/* job_options: checks on the options with which a request wants its tests collected and run.
 * Submission, preparation and the executor share them. Pure. */
#ifndef NODE_PREPARE_JOB_OPTIONS_H
#define NODE_PREPARE_JOB_OPTIONS_H

#include "node/doc/doc.h"
#include "node/prepare/variables.h"
#include "runner/job/engine.h"

/* The maximum number of files in a suite that runs in one process, because all of them go to a node
 * in one message. */
#define JOB_OPTIONS_UNDIVIDED_MAX 1000

/* Says whether the options amount to a test command of the user's own: they set `directory`, or
 * have a pytest argument that is not allowed with an instructor's tests. */
bool job_options_is_command(const struct doc_options *options);

/* Says whether the number of modules and the length of their paths allow one process to run all. */
bool job_options_fits_one_process(const struct doc_module *modules, size_t count);

#endif
