/* request: the checks that the HTTP server runs before a handler (has the node caught up, does it
 * serve the route, may the sender use it), and parsers for common query parameters. */
#include "node/request/request.h"

#include "node/request/app.h"
#include "node/request/auth.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* So long after its start, a node lets uploads wait for its peers instead of deciding without them.
 */
#define MEETING_MS 3000

static const struct route *route_of(const struct http_exchange *x)
{
    const struct route *route = http_route_data(x);
    assert(route);
    return route;
}

static struct viewer viewer_of(const struct backend *backend, const struct http_exchange *x)
{
    const char *token = http_bearer(x);
    const struct app *app = apps_token_owner(backend, token);
    struct viewer viewer =
        app ? app->viewer_of(backend, token) : auth_viewer(backend->config.auth, x);
    viewer.may_sign_up = backend->config.registers;
    return viewer;
}

struct request request_of(struct backend *backend, struct http_exchange *x)
{
    return (struct request){
        .backend = backend, .x = x, .viewer = viewer_of(backend, x), .action = route_of(x)->action};
}

void request_user(const struct backend *backend, const struct http_exchange *x, char out[HASH_HEX])
{
    bool has_app_token = apps_token_owner(backend, http_bearer(x)) != NULL;
    auth_user(backend->config.auth, x, has_app_token, out);
}

bool request_is_dry_run(const struct request *self) { return route_of(self->x)->is_dry_run; }

bool request_is_forced(const struct request *self)
{
    const char *value = http_query(self->x, "force");
    return value && strcmp(value, "1") == 0;
}

enum audience request_audience(const struct request *self)
{
    if (!self->viewer.is_student)
        return AUDIENCE_STAFF;
    return self->students == AUDIENCE_STAFF ? AUDIENCE_EARLY : self->students;
}

bool request_is_served(const struct backend *backend, const struct route *route)
{
    static const struct {
        const char *pattern;
        bool is_private; /* not served by a worker that other machines reach without a token */
    } worker_routes[] = {{"/healthz", false},    {"/readyz", false}, {"/ping", false},
                         {"/drain", false},      {"/kill", false},   {"/problems/:code", false},
                         {"/metrics", true},     {"/load", true},    {"/nodes", true},
                         {"/acknowledge", false}};
    for (size_t i = 0; backend->config.is_worker && i < countof(worker_routes); i++)
        if (strcmp(route->http.pattern, worker_routes[i].pattern) == 0)
            return !(worker_routes[i].is_private && backend->config.is_exposed);
    return !backend->config.is_worker;
}

static bool needs_documents(const struct backend *backend, const struct http_exchange *x)
{
    if (route_of(x)->gate != GATE_ACCOUNTS)
        return route_of(x)->gate == GATE_ALL;
    const struct viewer viewer = viewer_of(backend, x);
    enum access_action action = route_of(x)->action;
    /* A session may have ended meanwhile. Its page about the mesh must work nevertheless. */
    if (viewer.kind == VIEWER_TOKEN && !viewer.has_bearer)
        return action == ACCESS_SUBMIT || action == ACCESS_RUN;
    return viewer.kind == VIEWER_ACCOUNT || viewer.kind == VIEWER_BAD_TICKET;
}

static bool needs_peers(const struct backend *backend, const struct http_exchange *x)
{
    enum access_action action = route_of(x)->action;
    return (action == ACCESS_SUBMIT || action == ACCESS_RUN) &&
           clock_mono_ms() - backend->started_ms < MEETING_MS;
}

void request_mark_stale(const struct backend *backend, struct http_exchange *x)
{
    if (host_may_be_stale(backend->config.host) && !http_has_set_header(x, "May-Be-Stale"))
        http_set_header(x, "May-Be-Stale", "1");
}

int request_gate(struct http_exchange *x, void *arg, struct err *err)
{
    const struct backend *backend = arg;
    request_mark_stale(backend, x);
    int rc = backend_check_caught_up(backend, err);
    return rc && (needs_documents(backend, x) || needs_peers(backend, x)) ? rc : 0;
}

char *request_add_advice(const struct request *self, const char *text)
{
    owned_buf advice = BUF_INIT;
    const char *upgrade = host_upgrade_advice(self->backend->config.host);
    if (self->viewer.kind == VIEWER_OPERATOR)
        host_advise(self->backend->config.host, &advice);
    else if (upgrade)
        buf_puts(&advice, upgrade);
    if (advice.len == 0)
        return mem_strdup(text);
    return mem_printf("%s%s %s", text, str_ends_with(text, ".") ? "" : ".", buf_str(&advice));
}

int request_authorize(const struct http_exchange *x, void *arg, struct err *err)
{
    if (!request_is_served(arg, route_of(x)))
        return err_refuse(err, ERR_FORBIDDEN, "worker",
                          "this node is a worker and only runs tests: ask a full node");
    struct viewer viewer = viewer_of(arg, x);
    return access_decide(&viewer, route_of(x)->action, NULL, err);
}

int request_wait_s(const struct request *self, int64_t *seconds, struct err *err)
{
    return http_query_int(self->x, "wait", 0, 0, WAIT_MAX_S, seconds, err);
}

int request_cursor(const struct request *self, uint64_t pair[2], struct err *err)
{
    const char *at = http_query(self->x, "cursor");
    for (size_t i = 0; at && i < 2; i++) {
        char *end;
        pair[i] = strtoull(at, &end, 10);
        if (!isdigit((unsigned char)*at) || *end != (i == 0 ? '-' : '\0'))
            return err_refuse(err, ERR_INVALID, "bad-query",
                              "cursor: invalid; use the value of \"next\"");
        at = end + 1;
    }
    return 0;
}

void request_refuse(const struct request *self, enum err_code code, const char *reason,
                    const char *text)
{
    struct err err = ERR_INIT;
    err_refuse(&err, code, reason, "%s", text);
    http_reply_problem(self->x, &err);
}
