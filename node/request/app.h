/* app: the interface between the core of a node and the applications that are built on it.
 *
 * The core accepts projects, runs their tests in the mesh and reports the results. An application
 * adds a feature on top of that, such as assignments. It calls the core freely, but the core knows
 * it only as one constant `struct app`, much as nginx knows a module. node/apps/apps.c lists the
 * applications of the program, and a node also works if that list is empty.
 *
 *     api_new()     adds the routes, allocates the states, and calls `open` in the list's order
 *     (serving)     the server calls the handlers of the routes, and the core calls the hooks
 *     api_drain()   calls `drain` in the list's order
 *     api_free()    calls `close` in reverse order, and frees the states
 *
 * An application may therefore use the applications before it in the list throughout its life. */
#ifndef NODE_REQUEST_APP_H
#define NODE_REQUEST_APP_H

#include "node/request/request.h"

struct exposition;

/* Only `name` is required, but members that share a comment must always be set together. All
 * functions except `helper_main` run on the event loop, and must not block. */
struct app {
    const char *name; /* unique; the key for app_state() */

    /* The HTTP routes (node/api/route_rows.h). The first matching route wins, and these come after
     * the routes of the core and of earlier applications. */
    const struct route *routes;
    size_t route_count;

    /* ---- life cycle ---- */

    /* The size in bytes of the application's state, which the core allocates as zeros. */
    size_t state_size;

    /* Called once, also on a worker, when the store is loaded and before the node listens. */
    void (*open)(struct backend *backend);

    /* Called when the node stops accepting work, possibly more than once. */
    void (*drain)(struct backend *backend);

    /* Releases everything that the state owns. The server, the thread pool and the job engine have
     * stopped, and no request is pending. The host and the store still exist. */
    void (*close)(struct backend *backend);

    /* ---- hooks in the handling of requests ---- */

    /* A kind of bearer token that the application issues. `owns_token` recognises the form of such
     * a token, valid or not. `viewer_of` then verifies it in place of the core, and returns the
     * sender's identity: a viewer without scopes if the token is forged or revoked. */
    bool (*owns_token)(const char *token);
    struct viewer (*viewer_of)(const struct backend *backend, const char *token);

    /* A kind of stored document that is no evaluation, but that the routes of evaluations show as
     * one. `owns_doc` recognises such a document, and `is_deleted` makes the response a 404.
     * Otherwise the core checks the access and calls `find_doc`, which builds the evaluation and
     * passes it to `then`, at once or later, or responds with a problem. */
    bool (*owns_doc)(const struct doc *doc);
    bool (*is_deleted)(const struct doc *doc);
    void (*find_doc)(const struct request *request, uint64_t id, request_doc_fn *then);

    /* Decides how much of a document students may see now. Returns false, without setting `out`,
     * if the document does not concern the application. `doc` must stay valid. */
    bool (*audience_of)(const struct backend *backend, const struct doc *doc, enum audience *out);

    /* Adds to `gaps` the application's reasons why the marks shown to `audience` differ from the
     * marks stored in `doc`, such as a deduction for lateness. `doc` must stay valid. */
    void (*add_gaps)(const struct backend *backend, const struct doc *doc, enum audience audience,
                     struct gaps *gaps);

    /* ---- hooks for operators ---- */

    /* Appends the application's metric families to the response of GET /metrics. */
    void (*put_metrics)(struct exposition *out, const struct backend *backend);

    /* Called after POST /acknowledge, by which an operator accepts a loss of data. Evaluations may
     * have left the store then, without any notice of a changed document. */
    void (*on_acknowledged)(const struct backend *backend);

    /* ---- child process ---- */

    /* The main function of `testmesh --helper NAME`, for work that would block the event loop.
     * It gets NAME as argv[0], and returns the exit code. */
    const char *helper_name;
    int (*helper_main)(int argc, char **argv);
};

/* Returns the state of the application `name`, which must be listed and have one. Borrowed from the
 * start of its `open` to the end of its `close`. */
void *app_state(const struct backend *backend, const char *name);

/* ---- for the core: each function consults all applications of the node ----------------------- */

void apps_open(struct backend *backend);
void apps_drain(struct backend *backend);
void apps_close(struct backend *backend);
void apps_put_metrics(struct exposition *out, const struct backend *backend);
void apps_on_acknowledged(const struct backend *backend);

/* Return the first application that owns a token or a document, or NULL. `token` may be NULL. */
const struct app *apps_token_owner(const struct backend *backend, const char *token);
const struct app *apps_doc_owner(const struct backend *backend, const struct doc *doc);

/* Returns the view that students get of `doc`: AUDIENCE_STUDENT unless an application decides. */
enum audience apps_audience_of(const struct backend *backend, const struct doc *doc);

/* Returns all reasons why the marks that this node shows may differ from the marks in `doc`: data
 * that the node lacks, and the reasons that the applications add. `doc` stays valid. */
struct gaps apps_gaps_of(const struct backend *backend, const struct doc *doc,
                         enum audience audience);

#endif
