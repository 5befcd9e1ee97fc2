/* submit_job: runs the machine of submit.h on this node. It needs no HTTP request:
 *
 *     struct submit_job *job = submit_job_new(backend, &err);
 *     ... fill submit_job_input(), and write the archives to submit_job_archive_path() ...
 *     submit_job_start(job, bytes, on_done, arg);
 */
#ifndef NODE_SUBMIT_SUBMIT_JOB_H
#define NODE_SUBMIT_SUBMIT_JOB_H

#include "node/request/backend.h"
#include "node/submit/submit.h"

struct submit_job;

/* Create and free `backend->submit_jobs`. All jobs must be freed before submit_jobs_close(). */
void submit_jobs_open(struct backend *backend);
void submit_jobs_close(struct backend *backend);

/* The number of submissions between submit_job_new() and submit_job_free(). */
unsigned submit_jobs_count(const struct backend *backend);

/* Returns an owned job with a new staging folder for its archives, or NULL. Errors: ERR_UNAVAILABLE
 * disk or disk-full. */
struct submit_job *submit_job_new(struct backend *backend, struct err *err);

/* Removes the staging folder, and frees. Allowed before the start, from `done` on, and when the
 * node ends, after pool_flush() and store_flush(). */
void submit_job_free(struct submit_job *self_owned);

/* Returns the job's input, borrowed. It may be changed only before submit_job_start(). */
struct submit_input *submit_job_input(struct submit_job *self);

/* Returns the evaluation's id once it has been announced to the mesh, and 0 before that. */
uint64_t submit_job_id(const struct submit_job *self);

/* Returns the owned path in the staging folder to which the caller writes `archive`. */
char *submit_job_archive_path(const struct submit_job *self, enum submit_archive archive);

/* Called once, when no effect is outstanding. `submit->outcome` says how it ended. */
typedef void submit_job_done_fn(void *arg, const struct submit *submit);

/* Starts the submission. `bytes` is the total size of its archives. `done` may be called from
 * within this call. */
void submit_job_start(struct submit_job *self, uint64_t bytes, submit_job_done_fn *done, void *arg);

/* Tells a started job that its client has left. The job stops as soon as it can, but the mesh may
 * still accept it. `done` is called in any case, perhaps from within this call. */
void submit_job_abandon(struct submit_job *self);

/* Fills `err` from errno after a failed system call on a staging file, and returns
 * ERR_UNAVAILABLE. */
int submit_job_disk_error(struct err *err);

#endif
