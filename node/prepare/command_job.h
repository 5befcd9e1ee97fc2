/* command_job: the job that runs a project's own shell commands, in the environment of its tests
 * and without secrets (runner/harness/commands.py). For the stages `setup` and `migrate`. */
#ifndef NODE_PREPARE_COMMAND_JOB_H
#define NODE_PREPARE_COMMAND_JOB_H

#include "node/prepare/stage.h"

struct command_job {
    const char *task;           /* JSON */
    struct doc_words variables; /* NAME=VALUE; in addition to the project's own */
    bool has_services;
};

/* Opens the stage's output, and starts the job. Copies `job`. */
enum stage_result command_job_start(struct prepare_work *work, const struct command_job *job);

/* Returns the owned report of a job that has succeeded. Otherwise returns NULL, and sets `*result`
 * for the stage. `title` names the command in messages. */
json_t *command_job_finish(struct prepare_work *work, struct job_result *job, const char *title,
                           enum stage_result *result);

/* Keeps the stage's output. */
enum stage_result command_job_keep(struct prepare_work *work);

#endif
