/* child_nodes: nodes of this machine that end with the client that starts them. */
#ifndef CLI_CHILD_NODES_H
#define CLI_CHILD_NODES_H

#include "proto/base/err.h"
#include "proto/base/opt.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define CHILD_NODES_MAX 16

struct child_node {
    pid_t pid; /* 0: none */
    char *log;
    char address[256]; /* HOST:PORT */
};

struct child_nodes {
    const char *folder; /* for their logs and data; borrowed */
    const char *data;   /* the data folder of a single one; NULL: below `folder` */
    size_t wanted;      /* 1 to CHILD_NODES_MAX; more than one form a mesh */
    struct child_node list[CHILD_NODES_MAX];
    size_t count; /* that were begun */
};

/* Makes a temporary folder for them. Returns its path, owned, or NULL. */
char *child_nodes_new_folder(struct err *err) ERR_CHECKED;

/* Starts them on free ports of the loopback interface, with `more` options of `testmesh node` (may
 * be NULL), and waits until they answer and know each other. Call child_nodes_stop() also after an
 * error. follow_catch_signals() has been called: Ctrl-C ends the wait (ERR_CANCELLED). */
int child_nodes_start(struct child_nodes *self, const struct opt_list *extra_args,
                      struct err *err) ERR_CHECKED;

/* Are all gone, by themselves? */
bool child_nodes_have_exited(struct child_nodes *self);

/* Prints the end of the last one's log to standard error. */
void child_nodes_show_log(const struct child_nodes *self);

/* Ends them. What they run is given up. */
void child_nodes_stop(struct child_nodes *self);

#endif
