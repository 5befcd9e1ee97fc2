/* jobs: the interface between the two halves of the simulated runner. A job is one attempt on a
 * node. runner.c keeps the jobs and simulates preparations; session.c simulates modules. */
#ifndef TESTS_SIM_JOBS_H
#define TESTS_SIM_JOBS_H

#include "tests/sim/sim.h"

/* Return the pseudo-random numbers that determine how work behaves. The first is the same for all
 * attempts of a module, and the second differs by attempt and node. */
uint64_t job_module_hash(const struct sim *self, const struct work *work);
uint64_t job_hash(const struct sim *self, const struct sim_node *node, const struct work *work);

/* Find, add and remove a job. Pointers to jobs are valid until the next addition or removal. */
struct sim_job *job_find(struct sim_node *node, const struct work *work);
struct sim_job *job_add(struct sim *self, struct sim_node *node, const struct mesh_effect *effect,
                        enum sim_job_kind kind);
struct sim_job job_take(struct sim_node *node, struct sim_job *job);

/* Schedules an event for the job. It carries the job's current kind, so a stale event can be
 * ignored. */
void job_schedule(struct sim *self, struct sim_node *node, const struct sim_job *job,
                  enum sim_kind kind, uint64_t after_us);

uint32_t job_took_ms(const struct sim *self, const struct sim_job *job);

/* Reports to the mesh that a job has ended as `event` says. Call after job_take(). */
void job_end(struct sim *self, struct sim_node *node, const struct sim_job *job,
             struct mesh_event *event);

/* Returns the prepared project of `work` on this node, or NULL if there is none. */
struct sim_ready *job_ready(const struct sim_node *node, const struct work *work);
bool job_is_same_tree(const struct hash *a, const struct hash *b);

/* Returns whether a module fails in every attempt. In a stress test, that is a batch with a
 * finding. */
bool session_must_fail(const struct sim *self, const struct work *work);

/* Call when a job is stopped. A module that still waits behind others leaves its session's slot. */
void session_leave_out(const struct sim_node *node, struct sim_job *job);

void session_event(struct sim *self, struct sim_node *node, struct sim_job *job,
                   const struct sim_event *event);

/* Ends an attempt with WORK_FIRST, so that another node repeats it. */
void job_pass_on(struct sim *self, struct sim_node *node, const struct sim_job *job);

#endif
