/* temporary_node: a node for one command, where none runs.
 *
 * Its data folder is that of `testmesh node` with "-run" behind the name. It stays, so that later
 * commands find the evaluations and the environments. */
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
    /* Set by the caller, who zeroes the rest. */
    enum temporary_node_use use;
    const char *data_dir; /* the default of `testmesh node`; borrowed; NULL: no node is started */
    bool is_named;        /* the user has named a node */

    struct child_nodes nodes;
    char *folder; /* temporary; NULL: no node was started */
    char *data;
    int lock_fd; /* of `data`; -1: none. Valid with `data` */
};

/* Prepares for requests to `url`. If that is the default address and nobody answers there, a node
 * is started that ends in temporary_node_close(). TEMPORARY_NODE_READS and TEMPORARY_NODE_RESUMES
 * start one only if `run` has stored evaluations and the user cannot mean others: no node is named,
 * and none has used `data_dir`. All but TEMPORARY_NODE_CHECKS wait while another command uses the
 * folder. Returns owned, or NULL. Errors: those of http_open() and child_nodes_start(). */
struct http_client *temporary_node_open(struct temporary_node *self, const char *url,
                                        struct err *err) ERR_CHECKED;

static inline bool temporary_node_is_started(const struct temporary_node *self)
{
    return self->folder != NULL;
}

/* Ends the node, and says on standard error where its results are. `code` is the command's exit
 * code. Also after an error, and where no node was started. */
void temporary_node_close(struct temporary_node *self, int code);

#endif
