/* auth: a request's credential is tried as the operator's token, as a token from the token file, as
 * a browser's session cookie for either, and finally as an account's signed login ticket. */
#include "node/request/auth.h"

#include "node/store/store.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "proto/base/token_line.h"
#include "proto/base/tokens.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define TOKEN_MIN      16
#define OPERATOR_BYTES 24

struct token {
    struct hash hash;
    struct viewer viewer;
};

struct tokens {
    struct token *list;
    size_t count;
    size_t capacity;
    uint64_t sum; /* see auth_sum_tokens() */
};

struct auth {
    struct tokens users;
    struct tokens operators;
    struct accounts *accounts;
    struct store *store;
    struct keys keys; /* the mesh's keys, if any, and then one from the operator's token */
};

static const struct token *find_hash(const struct tokens *self, const struct hash *hash)
{
    const struct token *found = NULL;
    for (size_t i = 0; i < self->count; i++)
        if (sodium_memcmp(hash->bytes, self->list[i].hash.bytes, HASH_BYTES) == 0)
            found = &self->list[i];
    return found;
}

/* Derives a user id from the token's name, so that a replaced token keeps its evaluations, or else
 * from its hash. The id must not reveal that hash, from which cookies are made. */
static uint64_t user_id(const char *name, const struct hash *token)
{
    char hex[HASH_HEX];
    owned_mem char *text = *name ? mem_printf("testmesh token name %s", name)
                                 : mem_printf("testmesh token hash %s", hash_hex(token, hex));
    return hash_u64(text, strlen(text)) % ID_EVAL_MAX + 1;
}

static int add_token(void *arg, const char *text, struct err *err)
{
    struct tokens *self = arg;
    owned_token_line line;
    if (token_line_read(&line, text, err))
        return err->code;
    if (strlen(line.token) < TOKEN_MIN)
        return err_set(err, ERR_INVALID, "a token needs at least %d characters", TOKEN_MIN);
    log_redact(line.token);
    struct token token = {.hash = hash_of(line.token, strlen(line.token)),
                          .viewer = {.kind = VIEWER_TOKEN, .scopes = line.scopes}};
    token.viewer.id = user_id(line.name, &token.hash);
    if (line.name[0])
        snprintf(token.viewer.name, sizeof token.viewer.name, "token %s", line.name);
    else
        snprintf(token.viewer.name, sizeof token.viewer.name, "token %zu", self->count + 1);
    const struct token *same = find_hash(self, &token.hash);
    if (same && (same->viewer.scopes != line.scopes || same->viewer.id != token.viewer.id))
        return err_set(err, ERR_INVALID, "an earlier line has this token with other fields");
    if (strpbrk(line.token, " \t"))
        log_warn("token_has_whitespace", "token=%zu", self->count + 1);
    if (!same)
        self->sum += hash_weight(hash_short(&token.hash) + line.scopes, token.viewer.id);
    array_append(self->list, self->count, self->capacity, token);
    return 0;
}

static int make_operator_token(const char *path, struct err *err)
{
    uint8_t secret[OPERATOR_BYTES];
    char text[2 * OPERATOR_BYTES + 2];
    struct stat st;
    if (stat(path, &st) == 0)
        return 0;
    rand_system(secret, sizeof secret);
    sodium_bin2hex(text, sizeof text, secret, sizeof secret);
    text[sizeof text - 2] = '\n';
    return file_replace(path, text, sizeof text - 1, 0600, err);
}

struct auth *auth_new(const char *token_file, const char *operator_file,
                      const struct keys *mesh_keys, struct store *store, struct err *err)
{
    struct auth *self = mem_new(sizeof *self);
    if ((token_file && tokens_read(token_file, add_token, &self->users, err)) ||
        make_operator_token(operator_file, err) ||
        tokens_read(operator_file, add_token, &self->operators, err)) {
        auth_free(self);
        return NULL;
    }
    for (size_t i = 0; i < self->operators.count; i++)
        memcpy(self->operators.list[i].viewer.name, "operator", sizeof "operator");
    self->accounts = accounts_new();
    self->store = store;
    struct key local = {0};
    memcpy(local.bytes, self->operators.list[0].hash.bytes, KEYS_BYTES);
    if (mesh_keys)
        self->keys = *mesh_keys;
    keys_append(&self->keys, &local);
    sodium_memzero(&local, sizeof local);
    return self;
}

bool auth_is_open(const struct auth *self) { return self->users.count == 0; }

uint64_t auth_sum_tokens(const struct auth *self) { return self->users.sum; }

struct accounts *auth_accounts(const struct auth *self) { return self->accounts; }

const struct keys *auth_keys(const struct auth *self) { return &self->keys; }

void auth_free(struct auth *self)
{
    if (!self)
        return;
    free(self->users.list);
    free(self->operators.list);
    accounts_free(self->accounts);
    keys_wipe(&self->keys);
    free(self);
}

/* Hashes a token after trimming it in the same way as the tokens in the file. */
static struct hash hash_token(const char *token)
{
    size_t len = strlen(token);
    token_narrow(&token, &len);
    return hash_of(token, len);
}

static const struct token *find_token(const struct tokens *self, const char *token)
{
    struct hash hash = hash_token(token);
    return find_hash(self, &hash);
}

static char *log_out_key(uint64_t user, const struct session *session, char out[SESSION_MAX])
{
    snprintf(out, SESSION_MAX, "log-out/%" PRIu64 "/%" PRIu32, user, session->slot);
    return out;
}

/* Returns whether `text` is a session of `user` with the token `hash` that has not ended. */
static bool is_live(const struct auth *self, const char *text, const struct hash *hash,
                    uint64_t user)
{
    struct session session;
    char key[SESSION_MAX];
    if (!self->store || !session_read(&session, text) ||
        !session_is_valid_for(text, hash, clock_wall_ms() / 1000))
        return false;
    const struct doc *doc = store_find(self->store, SESSION_LOG_OUTS, NULL);
    const struct doc_fact *fact = doc ? doc_fact(doc, log_out_key(user, &session, key)) : NULL;
    return !fact || fact->rev < session.until_s;
}

/* Returns the token that a session stands for; NULL for none. */
static const struct token *find_session(const struct auth *self, const char *session)
{
    const struct tokens *const lists[] = {&self->users, &self->operators};
    for (size_t i = 0; i < countof(lists); i++)
        for (size_t j = 0; j < lists[i]->count; j++)
            if (is_live(self, session, &lists[i]->list[j].hash, lists[i]->list[j].viewer.id))
                return &lists[i]->list[j];
    return NULL;
}

/* Writes the ticket that an account's session stands for, and returns its hash. */
static struct hash write_ticket(const struct session *session, const struct key *key,
                                char out[TICKET_TEXT])
{
    struct keys keys = {0};
    keys_append(&keys, key);
    ticket_write(&(struct ticket){.account = session->account, .epoch = session->epoch}, &keys,
                 out);
    keys_wipe(&keys);
    return hash_token(out);
}

/* Returns the bearer token, or else the session cookie, or NULL. The cookie of a cross-origin
 * request is ignored. The session of an account is replaced by its ticket. */
static const char *find_credential(const struct auth *self, const struct http_exchange *x,
                                   char cookie[SESSION_MAX])
{
    const char *token = http_bearer(x);
    struct session session;
    if (token || http_is_cross_origin(x) || !session_find(http_header(x, "Cookie"), cookie))
        return token;
    if (!session_read(&session, cookie) || !session.account || session.account > ID_EVAL_MAX)
        return cookie;
    for (size_t i = 0; i < self->keys.count; i++) {
        char ticket[TICKET_TEXT];
        struct hash hash = write_ticket(&session, &self->keys.key[i], ticket);
        if (is_live(self, cookie, &hash, session.account))
            return memcpy(cookie, ticket, sizeof ticket);
    }
    return cookie;
}

static enum accounts_verdict verify_ticket(const struct auth *self, const char *token,
                                           const struct accounts_row **row)
{
    return accounts_verify_ticket(self->accounts, &self->keys, token, clock_wall_ms() / 1000, row);
}

const struct accounts_row *auth_account(const struct auth *self, const struct http_exchange *x)
{
    char cookie[SESSION_MAX];
    const char *token = find_credential(self, x, cookie);
    const struct accounts_row *row = NULL;
    return token && ticket_is_well_formed(token) &&
                   verify_ticket(self, token, &row) == ACCOUNTS_GOOD
               ? row
               : NULL;
}

static struct viewer account_viewer(const struct auth *self, const char *ticket)
{
    const struct accounts_row *row;
    if (verify_ticket(self, ticket, &row) != ACCOUNTS_GOOD)
        return (struct viewer){.kind = VIEWER_BAD_TICKET};
    struct viewer viewer = {.kind = VIEWER_ACCOUNT, .scopes = row->account.scopes, .id = row->id};
    snprintf(viewer.name, sizeof viewer.name, "account %s",
             row->account.name ? row->account.name : "?");
    if (self->users.count == 0)
        viewer.scopes |= SCOPE_EVALUATE;
    return viewer;
}

struct viewer auth_viewer(const struct auth *self, const struct http_exchange *x)
{
    char cookie[SESSION_MAX];
    const char *text = find_credential(self, x, cookie);
    const struct token *operator_token = text ? find_token(&self->operators, text) : NULL;
    const struct token *token = operator_token;
    struct viewer viewer = {.kind = text ? VIEWER_UNKNOWN_TOKEN : VIEWER_ANONYMOUS,
                            .scopes = self->users.count == 0 ? SCOPES_STAFF : 0};
    if (text && !token)
        token = find_token(&self->users, text);
    if (text && !token)
        token = find_session(self, text);
    if (token)
        viewer = token->viewer;
    else if (text && ticket_is_well_formed(text))
        viewer = account_viewer(self, text);
    viewer.has_bearer = http_bearer(x) != NULL;
    if (operator_token && viewer.has_bearer)
        viewer.kind = VIEWER_OPERATOR;
    return viewer;
}

int auth_log_in(const struct auth *self, const char *token, char out[SESSION_MAX], struct err *err)
{
    const struct accounts_row *row;
    struct hash hash = hash_token(token);
    struct session session = {.until_s = clock_wall_ms() / 1000 + SESSION_S,
                              .slot = randombytes_uniform(SESSION_SLOTS)};
    if (!find_hash(&self->users, &hash) && !find_hash(&self->operators, &hash)) {
        struct ticket ticket;
        char text[TICKET_TEXT];
        if (!ticket_read(&ticket, &self->keys, token) ||
            verify_ticket(self, token, &row) != ACCOUNTS_GOOD)
            return err_set(err, ERR_UNAUTHORIZED, "this node does not know the token");
        if (ticket.expires_s && ticket.expires_s < session.until_s)
            session.until_s = ticket.expires_s;
        session.account = ticket.account;
        session.epoch = ticket.epoch;
        hash = write_ticket(&session, &self->keys.key[0], text);
    }
    session_write(&session, &hash, out);
    return 0;
}

struct doc_fact auth_log_out(const struct auth *self, const struct http_exchange *x,
                             char key[SESSION_MAX])
{
    char cookie[SESSION_MAX];
    struct session session;
    const struct viewer viewer = auth_viewer(self, x);
    if (!viewer.id || viewer.has_bearer || !session_find(http_header(x, "Cookie"), cookie) ||
        !session_read(&session, cookie))
        return (struct doc_fact){0};
    return (struct doc_fact){
        .key = log_out_key(viewer.id, &session, key), .rev = session.until_s, .value = ""};
}

int auth_begin_call(const struct auth *self, const struct http_exchange *x, uint64_t *account,
                    struct err *err)
{
    const struct accounts_row *row = auth_account(self, x);
    *account = 0;
    if (!row)
        return 0;
    if (!accounts_begin_call(self->accounts, row->id))
        return err_refuse(err, ERR_BUSY, "quota", "this account may run %u scripts at a time",
                          row->account.calls);
    *account = row->id;
    return 0;
}

void auth_end_call(const struct auth *self, uint64_t account)
{
    if (account)
        accounts_end_call(self->accounts, account);
}

void auth_user(const struct auth *self, const struct http_exchange *x, bool has_app_token,
               char out[HASH_HEX])
{
    const struct accounts_row *row = auth_account(self, x);
    char cookie[SESSION_MAX];
    const char *token =
        self->users.count > 0 || has_app_token ? find_credential(self, x, cookie) : NULL;
    const struct token *session = token ? find_session(self, token) : NULL;
    out[0] = '\0';
    if (!row && !token)
        return;
    struct hash hash = row       ? hash_of(&row->id, sizeof row->id)
                       : session ? session->hash
                                 : hash_token(token);
    hash_hex(&hash, out);
}
