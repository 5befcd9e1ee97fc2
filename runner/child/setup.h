/* setup: the steps that a new child process takes between fork and exec. It starts a session,
 * arranges to die with its parent, joins its control group, and sets its descriptors, priority,
 * working folder and limits. Both spawn.c and the fork server use it.
 *
 * The child may share its parent's memory (vfork), so child_setup_run() must not allocate, lock, or
 * change the parent's state. child_setup_init() allocates everything beforehand. */
#ifndef RUNNER_CHILD_SETUP_H
#define RUNNER_CHILD_SETUP_H

#include "runner/child/child.h"
#include "runner/child/spawn.h"

#include <sys/types.h>

enum child_setup_step {
    SETUP_SESSION,
    SETUP_PARENT,
    SETUP_DESCRIPTORS,
    SETUP_FOLDER,
    SETUP_CGROUP,
    SETUP_OOM,
    SETUP_NICE,
    SETUP_LIMITS,
    SETUP_DONE, /* only the exec remains */
};

struct child_setup {
    const struct child_spec *spec; /* borrowed */
    struct spawn_streams streams;
    int report_fd;  /* a failure is written here; at least `first_free` */
    int first_free; /* the first descriptor number above those that the child gets */
    int *parked;    /* owned; temporary duplicates of the descriptors in spec->fds */
    pid_t parent;
    char oom[16];
};

/* Prepares a setup that a child of `parent` can run. The caller must still set `report_fd`. */
void child_setup_init(struct child_setup *self, const struct child_spec *spec,
                      const struct spawn_streams *streams, pid_t parent);
void child_setup_fini(struct child_setup *self);

/* Runs the steps in the child. Returns SETUP_DONE, or the step that failed, with errno set. */
enum child_setup_step child_setup_run(const struct child_setup *self);

/* Tells the parent which step failed, with errno, and ends the process. */
void __attribute__((noreturn)) child_setup_fail(const struct child_setup *self,
                                                enum child_setup_step step);

/* Waits in the parent until the child closes its end of `report_fd`, which means that it runs, or
 * reports a failure. Errors: ERR_NOT_FOUND if there is no such program, ERR_IO. */
int child_setup_wait(int report_fd, const char *program, struct err *err) ERR_CHECKED;

#endif
