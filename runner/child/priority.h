/* priority: which share of the processor a process gets beside others.
 *
 * Where the kernel groups processes by session (sched_autogroup_enabled, as Debian has it), `nice`
 * only counts within a session, and each session has the same share. So a session has a nice value,
 * too. */
#ifndef RUNNER_CHILD_PRIORITY_H
#define RUNNER_CHILD_PRIORITY_H

#include <stdbool.h>
#include <sys/types.h>

/* Sets the nice value of this process, and of its session if it leads it. Neither allocates nor
 * locks. Returns 0, or -1 with errno where this process may not have that value; a session that
 * cannot have it is no failure. */
int priority_set(int nice);

/* Sets the nice value of the session of process `pid`, where that is possible. Returns false if it
 * is to be tried again: without privileges, the kernel takes ten such changes in a second. */
bool priority_set_session(pid_t pid, int nice);

#endif
