/* login: the routes that check a password: POST /token, and POST /users/me/password. */
#include "node/apps/accounts/handlers.h"
#include "node/apps/accounts/login.h"

#include "node/apps/accounts/account_request.h"
#include "node/request/auth.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

/* The password of an unknown or disabled account is checked against this hash, so that the response
 * takes as long as for any other account. */
static const char dummy_hash[] = "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHRzb21lc2FsdA$"
                                 "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

struct form {
    struct login login;
    enum login_field field; /* being received; LOGIN_FIELDS for an ignored field */
};

/* ---- the form -------------------------------------------------------------------------------- */

static void *open_form(struct http_exchange *x, void *arg, struct err *err)
{
    (void)x;
    (void)arg;
    (void)err;
    return mem_new(sizeof(struct form));
}

static int part_begin(void *state, const struct http_form_part *part, struct err *err)
{
    static const char *const names[LOGIN_FIELDS] = {"username", "password", "encoded"};
    struct form *self = state;
    unsigned field = LOGIN_NAME;
    (void)err;
    while (field < LOGIN_FIELDS && strcmp(names[field], part->name) != 0)
        field++;
    bool is_encoded = strcmp(part->type, "application/x-www-form-urlencoded") == 0;
    self->field = field == LOGIN_ENCODED && !is_encoded ? LOGIN_FIELDS : (enum login_field)field;
    if (self->field < LOGIN_FIELDS)
        buf_reserve(&self->login.fields[field], LOGIN_FIELD_MAX); /* no unwiped copy by realloc */
    return 0;
}

static int part_data(void *state, const void *bytes, size_t len, struct err *err)
{
    struct form *self = state;
    if (self->field == LOGIN_FIELDS)
        return 0;
    struct buf *to = &self->login.fields[self->field];
    if (to->len + len > LOGIN_FIELD_MAX)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "a name or a password of more than %d bytes", LOGIN_FIELD_MAX);
    buf_append(to, bytes, len);
    return 0;
}

static int part_end(void *state, struct err *err)
{
    (void)state;
    (void)err;
    return 0;
}

static int finish_form(void *state, struct err *err)
{
    return login_finish(&((struct form *)state)->login, err);
}

static void free_form(void *state)
{
    struct form *self = state;
    login_fini(&self->login);
    free(self);
}

static const char *const raw_types[] = {"application/x-www-form-urlencoded", NULL};

const struct http_form login_form = {.open = open_form,
                                     .part_begin = part_begin,
                                     .part_data = part_data,
                                     .part_end = part_end,
                                     .finish = finish_form,
                                     .abort = free_form,
                                     .raw_types = raw_types,
                                     .raw_name = "encoded"};

/* ---- the log-in ------------------------------------------------------------------------------ */

static int check_attempts(const struct backend *backend, struct http_exchange *x, const char *name,
                          struct err *err)
{
    uint64_t wait_ms =
        attempts_wait_ms(&accounts_state_of(backend)->attempts, name, clock_mono_ms());
    if (wait_ms == 0)
        return 0;
    uint64_t wait_s = (wait_ms + 999) / 1000;
    http_set_headerf(x, "Retry-After", "%" PRIu64, wait_s);
    return err_refuse(err, ERR_BUSY, "too-many-attempts",
                      "too many failed log-ins for this name: try again in %" PRIu64 " s", wait_s);
}

static void put_login(struct account_request *self, uint64_t epoch)
{
    char text[TICKET_TEXT];
    struct json_out out;
    uint64_t seconds = ACCOUNT_LOGIN_S;
    ticket_write(&(struct ticket){.account = self->id,
                                  .epoch = (uint32_t)epoch,
                                  .expires_s = clock_wall_ms() / 1000 + seconds},
                 auth_keys(self->pending.request.backend->config.auth), text);
    json_out_init(&out, &self->response);
    json_out_open_object(&out);
    json_out_key_str(&out, "access_token", text);
    json_out_key_str(&out, "token_type", "bearer");
    json_out_key_uint(&out, "expires_in", seconds);
    json_out_close_object(&out);
}

/* Handles the result of a password check, and returns false after refusing the request. The rate
 * limit is checked again here, so that parallel guesses cannot bypass it. */
static bool accept_password(struct account_request *self, const char *hash, const struct err *why)
{
    const struct request *request = &self->pending.request;
    struct attempts *attempts = &accounts_state_of(request->backend)->attempts;
    struct err err = why ? *why : (struct err)ERR_INIT;
    if (!why && check_attempts(request->backend, request->x, self->account.name, &err) == 0) {
        if (hash && self->id) {
            attempts_clear(attempts, self->account.name);
            return true;
        }
        attempts_add(attempts, self->account.name, clock_mono_ms());
        err_refuse(&err, ERR_UNAUTHORIZED, "bad-login", "Incorrect username or password");
    }
    account_request_refuse(self, &err);
    return false;
}

static void on_checked(void *arg, const char *hash, const struct err *why)
{
    struct account_request *self = arg;
    if (!accept_password(self, hash, why))
        return;
    const struct doc *doc = store_find(self->pending.request.backend->config.store, self->id, NULL);
    put_login(self, doc ? account_epoch(doc) : 0);
    account_request_respond(self);
}

void login_handle(struct http_exchange *x, void *arg)
{
    struct backend *backend = arg;
    struct form *form = http_state(x);
    const char *name = buf_str(&form->login.fields[LOGIN_NAME]);
    struct err err = ERR_INIT;
    const struct accounts_row *row = accounts_by_name(auth_accounts(backend->config.auth), name);
    if (!row) /* users often enter their e-mail address instead */
        row = accounts_by_email(auth_accounts(backend->config.auth), name);
    if (row) /* all spellings of an address share the limit of the account's name */
        name = row->account.name;
    if (check_attempts(backend, x, name, &err)) {
        free_form(form);
        http_reply_problem(x, &err);
        return;
    }
    bool may_enter = row && !row->account.is_disabled;
    struct account_request *self = account_request_new(backend, x);
    self->account.name = mem_strdup(name);
    self->id = may_enter ? row->id : 0;
    account_request_hash(self, buf_str(&form->login.fields[LOGIN_PASSWORD]),
                         may_enter ? row->account.hash : dummy_hash, on_checked);
    free_form(form);
}

/* ---- POST /users/me/password ----------------------------------------------------------------- */

/* The sender's token may have been voided while the passwords were hashed. */
static void on_new_hash(void *arg, const char *hash, const struct err *why)
{
    struct account_request *self = arg;
    const struct request *request = &self->pending.request;
    struct err err = why ? *why : (struct err)ERR_INIT;
    const struct doc *doc = NULL;
    if (hash && request_authorize(request->x, request->backend, &err) == 0)
        doc = account_request_load(self, &err);
    if (!doc) {
        account_request_refuse(self, &err);
        return;
    }
    uint64_t epoch = account_next_epoch(request->backend, doc);
    free(self->account.hash);
    self->account.hash = mem_strdup(hash);
    put_login(self, epoch);
    account_request_save(self, doc, epoch);
}

static void on_old_checked(void *arg, const char *hash, const struct err *why)
{
    struct account_request *self = arg;
    if (accept_password(self, hash, why))
        account_request_hash(self, json_in_str(self->body, "new_password", ""), NULL, on_new_hash);
}

static int read_change(struct account_request *self, struct err *err)
{
    const struct request *request = &self->pending.request;
    const struct buf *body = http_body(request->x);
    self->id = request->viewer.id;
    self->body = json_in_parse(buf_str(body), body->len, err);
    if (!self->body || !account_sender_doc(request->backend, request->x, err) ||
        !account_request_load(self, err))
        return err->code;
    if (account_check_passwords(json_in_str(self->body, "password", NULL),
                                json_in_str(self->body, "new_password", NULL), err))
        return err->code;
    return check_attempts(request->backend, request->x, self->account.name, err);
}

void login_change_password(struct http_exchange *x, void *arg)
{
    struct err err = ERR_INIT;
    struct account_request *self = account_request_new(arg, x);
    if (read_change(self, &err))
        account_request_refuse(self, &err);
    else
        account_request_hash(self, json_in_str(self->body, "password", ""), self->account.hash,
                             on_old_checked);
}
