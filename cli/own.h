/* own: a node for one command, where none runs.
 *
 * Its data folder is that of `testmesh node` with "-run" behind the name. It stays, so that later
 * commands find the evaluations and the environments. */
#ifndef CLI_OWN_H
#define CLI_OWN_H

#include "cli/http.h"
#include "cli/nodes.h"

#define OWN_DEFAULT_URL "http://127.0.0.1:5001"

/* A command's behaviour if no node answers at the default address. */
enum own_use {
    OWN_NEVER,   /* it fails */
    OWN_READS,   /* it opens the stored evaluations, and runs no tests */
    OWN_RESUMES, /* it opens them, and may run tests */
    OWN_CHECKS,  /* it starts a node in any case, and leaves no evaluation */
    OWN_STORES,  /* it starts a node in any case, and leaves an evaluation */
};

struct own {
    /* Set by the caller, who zeroes the rest. */
    enum own_use use;
    const char *data_dir; /* the default of `testmesh node`; borrowed; NULL: no node is started */
    bool is_named;        /* the user has named a node */

    struct nodes nodes;
    char *folder; /* temporary; NULL: no node was started */
    char *data;
    int lock_fd; /* of `data`; -1: none. Valid with `data` */
};

/* Prepares for requests to `url`. If that is the default address and nobody answers there, a node
 * is started that ends in own_close(). OWN_READS and OWN_RESUMES start one only if `run` has stored
 * evaluations and the user cannot mean others: no node is named, and none has used `data_dir`. All
 * but OWN_CHECKS wait while another command uses the folder. Returns owned, or NULL. Errors: those
 * of http_open() and nodes_start(). */
struct http_client *own_open(struct own *self, const char *url, struct err *err) ERR_CHECKED;

static inline bool own_is_started(const struct own *self) { return self->folder != NULL; }

/* Ends the node, and says on standard error where its results are. `code` is the command's exit
 * code. Also after an error, and where no node was started. */
void own_close(struct own *self, int code);

#endif
