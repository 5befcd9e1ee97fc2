/* temporary_node: starts a node for the duration of one command if none is running, so that
 * `testmesh run` works without any setup.
 *
 * The node's data folder is the default folder of `testmesh node` with the suffix "-run". The
 * folder is kept, so that later commands find the evaluations and the installed packages. */
#ifndef CLI_TEMPORARY_NODE_H
#define CLI_TEMPORARY_NODE_H

#include "cli/child_nodes.h"
#include "cli/http.h"

#define DEFAULT_NODE_URL "http://127.0.0.1:5001"

/* A command's behaviour if no node answers at the default address. */
enum temporary_node_use {
    TEMPORARY_NODE_NEVER,   /* it fails */
    TEMPORARY_NODE_READS,   /* it opens the stored evaluations, and runs no tests */
    TEMPORARY_NODE_RESUMES, /* it opens them, and may run tests */
    TEMPORARY_NODE_CHECKS,  /* it starts a node in any case, and leaves no evaluation */
    TEMPORARY_NODE_STORES,  /* it starts a node in any case, and leaves an evaluation */
};

struct temporary_node {
    /* The caller sets the first three fields, and zeroes the rest. */
    enum temporary_node_use use;
    /* The default data folder of `testmesh node`; borrowed. If it is NULL, no node is started. */
    const char *data_dir;
    bool is_named; /* the user has named a node */

    struct child_nodes nodes;
    char *folder; /* a temporary folder for the log; NULL if no node was started */
    char *data;
    int lock_fd; /* locks the "-run" folder `data`, or is -1; valid once `data` is set */
};

/* Returns http_open_checked() for `url`, owned, or NULL. If `url` is the default address and no
 * node responds there, starts a temporary node and returns a client for that one.
 *
 * TEMPORARY_NODE_READS and _RESUMES start a node only if `testmesh run` has stored evaluations and
 * the user cannot mean others: no node is named, and none has used `data_dir`. All uses but _CHECKS
 * wait while another command has the folder. Errors: those of http_open() and
 * child_nodes_start(). */
struct http_client *temporary_node_open(struct temporary_node *self, const char *url,
                                        struct err *err) ERR_CHECKED;

static inline bool temporary_node_is_started(const struct temporary_node *self)
{
    return self->folder != NULL;
}

/* Stops the node, and says on standard error where its results are. `code` is the command's exit
 * code. Call it even after an error, or if no node was started. */
void temporary_node_close(struct temporary_node *self, int code);

#endif
