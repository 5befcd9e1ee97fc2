/* priority: sets the CPU priority (nice value) of the node and of its child processes.
 *
 * If the kernel groups processes by session (sched_autogroup_enabled, as on Debian), a process's
 * nice value counts only within its session, and all sessions get equal shares. So the nice value
 * of the session must be set too. */
#ifndef RUNNER_CHILD_PRIORITY_H
#define RUNNER_CHILD_PRIORITY_H

#include <sys/types.h>

/* Sets the nice value of this process, and of its session if it is the session leader. Neither
 * allocates nor locks. Returns 0, or -1 with errno if the process may not have that value. A
 * failure for the session is ignored. */
int priority_set(int nice);

/* Sets the nice value of the session of process `pid`, if possible. Returns false if the caller
 * should retry: without privileges, the kernel allows ten such changes per second. */
bool priority_set_session(pid_t pid, int nice);

#endif
