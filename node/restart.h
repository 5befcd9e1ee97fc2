/* restart: a node starts itself again when its disk takes writes again, with or without a
 * supervisor. It uses exec, so it keeps its pid, and recovers its store exactly as after a crash.
 */
#ifndef NODE_RESTART_H
#define NODE_RESTART_H

#include "node/options.h"

/* Says whether the node may wait and restart. A full node on port 0 may not: it would come back at
 * another address, and the command that started it is waiting for it. Nor may a node whose
 * configuration, tokens or keys came from a pipe or a deleted file: it would lose them. */
bool restart_is_allowed(const struct node_options *options);

/* Call it when the event loop has ended for a restart. SIGTERM and SIGINT then stay pending for the
 * functions below. */
void restart_hold_signals(void);

/* After a start has failed, blocks until the disk of `dir` has room, and refuses all
 * requests to the addresses `listen` meanwhile. Returns false if the node is told to stop. */
bool restart_await_room(const char *dir, const struct opt_list *listen);

/* Replaces the process by `program`. `argv` has `argc` words, and begins with "node". Returns only
 * if the node has been told to stop, or the program cannot be run. */
void restart_exec(const char *program, int argc, char **argv);

#endif
