/* forkserver: starts helpers, the child processes `testmesh --helper NAME …`, by forking a waiting
 * copy of this program.
 *
 * Executing the program for each helper would cost more than the work of most, because all shared
 * libraries are searched and linked every time. A forked helper sees no difference: it has the
 * parent, environment, descriptors, limits and signals of its child_spec, and memory that no
 * earlier helper has written to. It only shares its address layout with the other helpers.
 *
 * A process has at most one fork server. While that is not running or not ready, helpers are
 * executed normally. */
#ifndef RUNNER_CHILD_FORKSERVER_H
#define RUNNER_CHILD_FORKSERVER_H

#include "runner/child/setup.h"

#include <sys/types.h>

/* The server's own helper name. A forked helper overwrites it in argv, so it must be as long as the
 * longest name of a helper. */
#define FORKSERVER_NAME "fork-server"

/* Starts the server. `program` is the path of this program. Call it only from the thread that
 * starts child processes. */
void forkserver_open(const char *program);

/* Kills the server. Running helpers continue. */
void forkserver_close(void);

/* Asks the server to start the process that `setup` describes; its report_fd must be set. Returns
 * the pid, which is a child of the calling process. Returns -1 if the command is no helper or the
 * server is unavailable; the caller must then execute it. */
pid_t forkserver_start(const struct child_setup *setup);

/* The server's main function, which serves requests until its parent closes the connection. `name`
 * points to FORKSERVER_NAME in argv; each fork puts its own name there, for `ps`. The fork calls
 * `run` with the helper's command line and exits. Returns the server's exit code. */
int forkserver_main(char *name, int (*run)(int argc, char **argv));

#endif
