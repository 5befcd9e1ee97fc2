/* child_nodes: runs nodes as child processes that end with the client. `testmesh dev` uses it for a
 * local mesh, and other commands for a temporary node. */
#ifndef CLI_CHILD_NODES_H
#define CLI_CHILD_NODES_H

#include "proto/base/err.h"
#include "proto/base/opt.h"

#include <stddef.h>
#include <sys/types.h>

#define CHILD_NODES_MAX 16

struct child_node {
    pid_t pid; /* 0 if the process is not running */
    char *log;
    char address[256]; /* HOST:PORT */
};

/* The caller sets `folder`, `data` and `wanted`, and zeroes the rest. */
struct child_nodes {
    const char *folder; /* holds the nodes' logs and data; borrowed */
    const char *data;   /* the data folder of a single node; NULL for one below `folder` */
    size_t wanted;      /* 1 to CHILD_NODES_MAX; more than one form a mesh */
    struct child_node list[CHILD_NODES_MAX];
    size_t count; /* the entries of `list` in use */
};

/* Creates a temporary folder for the nodes. Returns its path, owned, or NULL with `err` set. */
char *child_nodes_new_folder(struct err *err) ERR_CHECKED;

/* Starts the nodes on free loopback ports, and waits until they listen and have formed a mesh.
 * `extra_args` are further options of `testmesh node`, or NULL. Call follow_catch_signals() first,
 * so that Ctrl-C ends the wait with ERR_CANCELLED. Call child_nodes_stop() even after an error. */
int child_nodes_start(struct child_nodes *self, const struct opt_list *extra_args,
                      struct err *err) ERR_CHECKED;

/* Reaps the nodes that have exited, and returns whether all have. */
bool child_nodes_have_exited(struct child_nodes *self);

/* Prints the end of the log of the node that was started last to standard error. */
void child_nodes_show_log(const struct child_nodes *self);

/* Terminates the nodes and waits for them. Their running tests are abandoned. */
void child_nodes_stop(struct child_nodes *self);

#endif
