/* node_inner: a node's parts: assemble.c makes and ends them, node.c is what happens between. */
#ifndef NODE_NODE_INNER_H
#define NODE_NODE_INNER_H

#include "node/api/api.h"
#include "node/metrics/metrics.h"
#include "node/request/auth.h"
#include "node/pool.h"
#include "node/early.h"
#include "node/git_policy.h"
#include "node/lag.h"
#include "node/options.h"
#include "node/repair.h"
#include "node/scratch.h"
#include "node/env_transfer/parcels.h"
#include "node/slots/slots.h"
#include "node/unsandboxed.h"
#include "node/way_out.h"
#include "runner/env/python.h"
#include "runner/jail/jail.h"
#include "runner/job/engine.h"

struct event;
struct event_base;

struct node {
    struct node_options options;
    struct scratch scratch; /* of a worker; then `options.data` names it */
    struct event_base *base;
    char *program;
    char *runtime_dir;
    char address[300]; /* advertised; known once the server listens */
    char *pythons;     /* their versions, for people */
    struct jail_report jail;
    bool is_sandboxed;
    struct unsandboxed unsandboxed; /* zeros if it is sandboxed */
    struct slots slots;
    char name[WIRE_NAME_MAX + 1];
    uint16_t port; /* of the first --listen */
    struct auth *auth;
    struct store *store;
    struct early early;
    uint64_t began_ms; /* to open the store */
    struct repair repair;
    struct way_out way_out;
    struct env_store *envs;
    struct engine *engine;
    struct prepare_host *prepare;
    struct host *host;
    struct space *space;
    struct sweep *sweep;
    struct parcels *parcels;
    struct git_policy git;
    struct git_network *proxies; /* --trusted-proxy */
    struct backend *api;
    struct http_server *server;
    struct event *signals[3];
    struct event *drain_timer;
    struct event *close_timer; /* ends the listening before `drain_timer` ends the requests */
    struct event *store_check;
    struct lag lag;
    struct pool *pool;
    uint64_t busy_ms; /* when it last had work, or started; monotonic */
    uint64_t started; /* modules, until then */
    bool has_joined;  /* it has seen a full node */
    bool is_running;  /* its event loop */
    bool is_short; /* of room on the disk */
    /* A stopping node drains. It stops listening when its work is handed over, or shortly before its
     * time is up. It leaves the mesh when the requests have ended too, since they need its peers. */
    bool is_draining, is_handed_over, is_served_out, is_leaving;
    bool must_verify;                /* it leaves when all copies are hashed */
    struct mesh_hand_over hand_over; /* the furthest point that it has reached with that */
    bool has_abandoned; /* the mesh, for a store that failed */
    bool is_probing;    /* whether the disk of that store takes writes again */
    bool must_restart;  /* after the drain */
    int exit_code;
};

/* Makes all parts in the order in which they need each other. node_dismantle() in any case. Errors:
 * ERR_INVALID for options that make no sense together; any other for what is not to be had. */
int node_assemble(struct node *self, struct err *err) ERR_CHECKED;

/* Ends what was made, in the order in which nobody misses anything. */
void node_dismantle(struct node *self);

/* What the parts call: the mesh says that this process must end, the operator that it shall leave.
 */
void node_on_exit_wanted(void *node, const char *why);
void node_on_leave_wanted(void *node, bool must_verify);

#endif
