/* pss: measures the memory of a process tree, with shared pages divided among their processes (the
 * proportional set size). It serves the memory limit of a job that has no cgroup.
 *
 * The kernel walks the page tables of each process for this, under a lock that the process holds
 * while it forks. One read can wait for seconds, so each measurement has a thread of its own. */
#ifndef RUNNER_CHILD_PSS_H
#define RUNNER_CHILD_PSS_H

#include <stdint.h>
#include <sys/types.h>

enum pss_state {
    PSS_RUNNING, /* the sum covers only some of the processes */
    PSS_DONE,
    PSS_UNKNOWN, /* the kernel lacks the files or denies them, or no thread could be started */
};

struct pss;

/* Starts to measure `root` and the descendants that it has now. Returns owned, never NULL. */
struct pss *pss_start(pid_t root);

/* Sets `bytes` to the sum so far. Never blocks. */
enum pss_state pss_poll(const struct pss *self, uint64_t *bytes);

/* Frees `*self`, which may be NULL, and sets it to NULL. Does not wait for the thread. */
void pss_drop(struct pss **self);

#endif
