/* users: the routes under /users. Users sign up, read their account and revoke their tokens.
 * Operators list, change and delete accounts. */
#include "node/apps/accounts/account_request.h"

#include "node/apps/accounts/handlers.h"
#include "node/apps/accounts/room.h"
#include "node/request/auth.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static int check_password(const char *password, struct err *err)
{
    size_t len = password ? strlen(password) : 0;
    return len > 0 && len <= ACCOUNT_PASSWORD_MAX
               ? 0
               : err_refuse(err, ERR_UNPROCESSABLE, "bad-account",
                            "password must be text of 1 to %d bytes", ACCOUNT_PASSWORD_MAX);
}

/* ---- POST /users/create ---------------------------------------------------------------------- */

/* Fails if an account, or a pending sign-up other than `except`, has the name or e-mail address. */
static int check_unique(const struct backend *backend, const struct account *account,
                        const struct account_request *except, struct err *err)
{
    const struct accounts *accounts = auth_accounts(backend->config.auth);
    bool has_email = accounts_by_email(accounts, account->email) != NULL;
    bool has_name = accounts_by_name(accounts, account->name) != NULL;
    for (const struct account_request *at = NULL;
         (at = pending_next(backend, &account_request_kind, at));) {
        if (at == except || !at->is_signing_up)
            continue;
        has_email = has_email || strcasecmp(at->account.email, account->email) == 0;
        has_name = has_name || strcmp(at->account.name, account->name) == 0;
    }
    if (has_email)
        return err_refuse(err, ERR_INVALID, "email-taken", "Email already registered");
    return has_name ? err_refuse(err, ERR_INVALID, "name-taken", "Username already registered") : 0;
}

static void on_hashed(void *arg, const char *hash, const struct err *why)
{
    struct account_request *self = arg;
    struct backend *backend = self->pending.request.backend;
    struct err err = why ? *why : (struct err)ERR_INIT;
    /* Another node may have registered the name or address while the password was hashed. */
    if (!hash || check_unique(backend, &self->account, self, &err)) {
        account_request_refuse(self, &err);
        return;
    }
    self->id = backend_draw_id(backend);
    self->account.hash = mem_strdup(hash);
    self->account.created_ms = clock_wall_ms();
    buf_puts(&self->response, "{\"info\":\"Success\"}\n");
    account_request_save(self, NULL, 0);
}

static int read_person(struct account *out, const json_t *body, const char **password,
                       struct err *err)
{
    *password = json_in_str(body, "password", NULL);
    *out = (struct account){.name = mem_strdup(json_in_str(body, "username", "")),
                            .email = mem_strdup(json_in_str(body, "email", "")),
                            .calls = ACCOUNT_CALLS,
                            .searches = ACCOUNT_SEARCHES,
                            .scopes = SCOPE_RUN};
    if (account_check(out->name, out->email, err))
        return (int)err->code;
    return check_password(*password, err);
}

void users_create(struct http_exchange *x, void *arg)
{
    struct backend *backend = arg;
    const struct buf *body = http_body(x);
    const char *password = NULL;
    struct err err = ERR_INIT;
    struct account account = {0};
    owned_json *json = NULL;
    if (backend_check_ready(backend, &err) == 0)
        json = json_in_parse(buf_str(body), body->len, &err);
    if (!json || read_person(&account, json, &password, &err) ||
        check_unique(backend, &account, NULL, &err)) {
        account_fini(&account);
        http_reply_problem(x, &err);
        return;
    }
    struct account_request *self = account_request_new(backend, x);
    self->account = account;
    self->is_signing_up = true;
    account_request_hash(self, password, NULL, on_hashed);
}

/* ---- GET /users/me --------------------------------------------------------------------------- */

void users_show(struct http_exchange *x, void *arg)
{
    struct backend *backend = arg;
    struct err err = ERR_INIT;
    const struct doc *doc = account_sender_doc(backend, x, &err);
    const struct accounts_row *row = auth_account(backend->config.auth, x);
    owned_buf text = BUF_INIT;
    struct json_out out;
    if (!doc) {
        http_reply_problem(x, &err);
        return;
    }
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "email", row->account.email);
    json_out_key_str(&out, "username", row->account.name);
    json_out_key_uint(&out, "id", row->id);
    account_put_rights(&row->account, &out);
    json_out_key(&out, "room");
    rooms_put(doc, "", &out);
    json_out_key_array(&out, "rooms");
    room_put_names(doc, &out);
    json_out_close_array(&out);
    json_out_close_object(&out);
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}

/* ---- POST /users/me/revoke ------------------------------------------------------------------- */

void users_revoke(struct http_exchange *x, void *arg)
{
    struct backend *backend = arg;
    struct err err = ERR_INIT;
    const struct doc *doc = account_sender_doc(backend, x, &err);
    if (!doc) {
        http_reply_problem(x, &err);
        return;
    }
    char text[TICKET_TEXT];
    struct json_out out;
    struct account_request *self = account_request_new(backend, x);
    uint64_t epoch = account_next_epoch(backend, doc);
    self->id = doc->id;
    self->is_removal = true;
    ticket_write(&(struct ticket){.account = doc->id, .epoch = (uint32_t)epoch},
                 auth_keys(backend->config.auth), text);
    json_out_init(&out, &self->response);
    json_out_open_object(&out);
    json_out_key_str(&out, "api_key", text);
    json_out_close_object(&out);
    account_request_store(self, &(struct doc_fact){.key = ACCOUNT_FACT_EPOCH, .rev = epoch}, 1);
}

/* ---- the operator's routes ------------------------------------------------------------------- */

static void put_account(void *arg, const struct accounts_row *row)
{
    struct json_out *out = arg;
    char created[CLOCK_TEXT];
    json_out_open_object(out);
    json_out_key_str(out, "username", row->account.name);
    json_out_key_str(out, "email", row->account.email);
    json_out_key_uint(out, "id", row->id);
    json_out_key_str(out, "created_at", clock_format(row->account.created_ms, created));
    account_put_rights(&row->account, out);
    json_out_close_object(out);
}

void users_list(struct http_exchange *x, void *arg)
{
    const struct backend *backend = arg;
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_array(&out, "users");
    accounts_each(auth_accounts(backend->config.auth), put_account, &out);
    json_out_close_array(&out);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}

/* Begins a request about the account in the path, or responds and returns NULL. */
static struct account_request *open_named(struct backend *backend, struct http_exchange *x)
{
    const char *name = http_param(x, "name");
    const struct accounts_row *row = accounts_by_name(auth_accounts(backend->config.auth), name);
    struct err err = ERR_INIT;
    if (!row) {
        err_refuse(&err, ERR_NOT_FOUND, "account-not-found", "nobody is called \"%.64s\"", name);
        http_reply_problem(x, &err);
        return NULL;
    }
    struct account_request *self = account_request_new(backend, x);
    self->id = row->id;
    return self;
}

/* The account is read only now, so that a change during the hashing is not undone. A new password
 * voids all tokens. */
static void apply_changes(void *arg, const char *hash, const struct err *why)
{
    struct account_request *self = arg;
    struct err err = why ? *why : (struct err)ERR_INIT;
    struct json_out out;
    const struct doc *doc = why ? NULL : account_request_load(self, &err);
    if (!doc || account_change(&self->account, self->body, &err)) {
        account_request_refuse(self, &err);
        return;
    }
    self->is_removal =
        json_object_size(self->body) == 1 && json_in_bool(self->body, "disabled", false);
    if (hash) {
        free(self->account.hash);
        self->account.hash = mem_strdup(hash);
    }
    json_out_init(&out, &self->response);
    json_out_open_object(&out);
    json_out_key_str(&out, "username", self->account.name);
    account_put_rights(&self->account, &out);
    json_out_close_object(&out);
    account_request_save(self, doc,
                         hash ? account_next_epoch(self->pending.request.backend, doc) : 0);
}

void users_change(struct http_exchange *x, void *arg)
{
    const struct buf *body = http_body(x);
    struct err err = ERR_INIT;
    struct account_request *self = open_named(arg, x);
    if (!self)
        return;
    self->body = json_in_parse(buf_str(body), body->len, &err);
    const json_t *password = json_object_get(self->body, "password");
    if (!self->body || (password && check_password(json_string_value(password), &err)))
        account_request_refuse(self, &err);
    else if (password)
        account_request_hash(self, json_string_value(password), NULL, apply_changes);
    else
        apply_changes(self, NULL, NULL);
}

void users_delete(struct http_exchange *x, void *arg)
{
    struct err err = ERR_INIT;
    struct account_request *self = open_named(arg, x);
    if (!self)
        return;
    const struct doc *doc = account_request_load(self, &err);
    if (!doc) {
        account_request_refuse(self, &err);
        return;
    }
    owned_buf value = BUF_INIT;
    size_t count;
    owned_mem struct doc_fact *facts = account_deletion(doc, &value, &count);
    log_info("account_deleted", "id=%" PRIu64, doc->id);
    buf_puts(&self->response, "{\"status\":\"deleted\"}\n");
    self->is_removal = true;
    account_request_store(self, facts, count);
}
