/* The routes of /session: a browser exchanges a token for a session cookie, asks for its user and
 * rights, and logs out. */
#include "node/apps/accounts/handlers.h"
#include "node/apps/accounts/room.h"
#include "node/request/auth.h"
#include "node/request/pending.h"
#include "node/request/session.h"

#include "proto/base/json.h"

#include <string.h>

static void set_cookie(struct http_exchange *x, const char *value, int seconds)
{
    if (http_is_cross_origin(x)) {
        struct err err = ERR_INIT;
        err_refuse(&err, ERR_FORBIDDEN, "origin-not-allowed",
                   "a page of another origin cannot use the session cookie");
        http_reply_problem(x, &err);
        return;
    }
    const char *scheme = http_header(x, "X-Forwarded-Proto");
    bool is_encrypted = scheme && strcmp(scheme, "https") == 0;
    http_set_headerf(x, "Set-Cookie",
                     SESSION_COOKIE "=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict%s", value,
                     seconds, is_encrypted ? "; Secure" : "");
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_empty(x, 204);
}

void sign_in(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    struct err err = ERR_INIT;
    char session[SESSION_MAX];
    const struct buf *body = http_body(x);
    owned_json *json = json_in_parse(buf_str(body), body->len, &err);
    if (!json || auth_log_in(self->config.auth, json_in_str(json, "token", ""), session, &err))
        http_reply_problem(x, &err);
    else
        set_cookie(x, session, SESSION_S);
}

/* The browser forgets its cookie even if the log-out could not be stored. */
static void on_logged_out(void *arg, const struct err *err, const char *note)
{
    struct http_exchange *x = pending_end(arg).x;
    (void)note;
    if (err) {
        http_set_header(x, "Set-Cookie", SESSION_COOKIE "=; Path=/; Max-Age=0");
        http_reply_problem(x, err);
    } else {
        set_cookie(x, "", 0);
    }
}

void sign_out(struct http_exchange *x, void *arg)
{
    static const struct pending_kind kind;
    const struct request request = request_of(arg, x);
    char key[SESSION_MAX];
    const struct doc_fact fact = auth_log_out(request.backend->config.auth, x, key);
    const struct mesh_edit edit = {
        .deltas = {{.id = SESSION_LOG_OUTS, .facts = &fact, .fact_count = 1}}, .is_removal = true};
    if (fact.rev)
        host_edit(request.backend->config.host, &edit, on_logged_out,
                  pending_new(&request, &kind, sizeof(struct pending)));
    else
        set_cookie(x, "", 0);
}

static void put_rights(struct json_out *out, const struct request *request)
{
    const struct viewer *viewer = &request->viewer;
    json_out_key_str(out, "user", viewer->name[0] ? viewer->name : NULL);
    json_out_key_array(out, "scopes");
    for (unsigned bit = 0; bit < SCOPE_COUNT; bit++)
        if (viewer->scopes >> bit & 1)
            json_out_str(out, scope_name(bit));
    json_out_close_array(out);
    json_out_key_bool(out, "may_sign_up", access_allows(viewer, ACCESS_SIGN_UP, NULL));
}

/* Not being logged in is no error: a page asks before it offers anything. */
void sign_in_show(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    const struct request request = request_of(self, x);
    const struct accounts_row *row = auth_account(self->config.auth, x);
    const struct doc *doc = row ? store_find(self->config.store, row->id, NULL) : NULL;
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "account", row ? row->account.name : NULL);
    json_out_key_array(&out, "rooms");
    if (doc)
        room_put_names(doc, &out);
    json_out_close_array(&out);
    put_rights(&out, &request);
    json_out_close_object(&out);
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}
