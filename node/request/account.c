/* account: validates an account's fields, and converts them to and from the JSON that its document
 * stores as a fact (a key with a value and a revision, of which the highest wins). */
#include "node/request/account.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <inttypes.h>
#include <string.h>

void account_fini(struct account *self)
{
    free(self->name);
    free(self->email);
    free(self->hash);
    *self = (struct account){0};
}

static int refuse_account(struct err *err, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-account", "%s", why);
}

/* ---- names ----------------------------------------------------------------------------------- */

static bool is_printable(const char *text, size_t max)
{
    size_t len = strlen(text);
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)text[i] < ' ' || text[i] == 0x7f)
            return false;
    return len > 0 && len <= max && utf8_is_valid(text, len) && text[0] != ' ' &&
           text[len - 1] != ' ';
}

int account_check(const char *name, const char *email, struct err *err)
{
    const char *at = strrchr(email, '@');
    if (!is_printable(name, ACCOUNT_NAME_MAX) || strchr(name, '/'))
        return refuse_account(
            err, "username must have 1 to 64 bytes, without a slash, control characters, or "
                 "whitespace at its ends");
    if (!is_printable(email, ACCOUNT_EMAIL_MAX) || strchr(email, ' ') || !at || at == email ||
        !at[1])
        return refuse_account(err, "email must be an address such as ana@example.org");
    return 0;
}

int account_check_passwords(const char *current, const char *wanted, struct err *err)
{
    size_t characters = 0;
    for (const char *at = wanted; at && *at; at++)
        characters += ((unsigned char)*at & 0xc0) != 0x80; /* skips UTF-8 continuation bytes */
    if (!current || !*current || strlen(current) > ACCOUNT_PASSWORD_MAX)
        return refuse_account(err, "password must be the current password");
    if (!wanted || characters < ACCOUNT_PASSWORD_MIN || strlen(wanted) > ACCOUNT_PASSWORD_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-account",
                          "new_password must have at least %d characters and at most %d bytes",
                          ACCOUNT_PASSWORD_MIN, ACCOUNT_PASSWORD_MAX);
    return 0;
}

/* ---- the stored form ------------------------------------------------------------------------- */

void account_put_rights(const struct account *self, struct json_out *out)
{
    json_out_key_array(out, "scopes");
    for (unsigned bit = 0; bit < SCOPE_COUNT; bit++)
        if (self->scopes >> bit & 1)
            json_out_str(out, scope_name(bit));
    json_out_close_array(out);
    json_out_key_uint(out, "calls", self->calls);
    json_out_key_uint(out, "searches", self->searches);
    json_out_key_bool(out, "disabled", self->is_disabled);
}

void account_write(const struct account *self, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_str(&json, "name", self->name);
    json_out_key_str(&json, "email", self->email);
    json_out_key_str(&json, "hash", self->hash);
    json_out_key_uint(&json, "created_ms", self->created_ms);
    account_put_rights(self, &json);
    if (self->is_deleted)
        json_out_key_bool(&json, "deleted", true);
    json_out_close_object(&json);
}

int account_read(struct account *self, const char *text, struct err *err)
{
    owned_json *json = json_in_parse(text, strlen(text), err);
    *self = (struct account){0};
    if (!json)
        return err->code;
    int64_t created_ms = json_in_int(json, "created_ms", 0);
    self->name = mem_strdup(json_in_str(json, "name", ""));
    self->email = mem_strdup(json_in_str(json, "email", ""));
    self->hash = mem_strdup(json_in_str(json, "hash", ""));
    self->created_ms = created_ms > 0 ? (uint64_t)created_ms : 0;
    self->is_deleted = json_in_bool(json, "deleted", false);
    if (account_check(self->name, self->email, err) || account_change(self, json, err))
        return err_set(err, ERR_INVALID, "the account record is invalid");
    return strlen(self->hash) <= ACCOUNT_HASH_MAX
               ? 0
               : err_set(err, ERR_INVALID, "the hash is too long");
}

/* The stored account keeps only a placeholder name, and is disabled. */
struct doc_fact *account_deletion(const struct doc *doc, struct buf *value, size_t *count)
{
    const uint64_t last_rev = ID_EVAL_MAX / 2; /* later than any time in ms */
    char no_hash[] = "";
    owned_mem char *name = mem_printf("deleted-%" PRIu64, doc->id);
    owned_mem char *email = mem_printf("%s@deleted.invalid", name);
    account_write(
        &(struct account){
            .name = name, .email = email, .hash = no_hash, .is_disabled = true, .is_deleted = true},
        value);
    struct doc_fact *facts = mem_new_array(DOC_FACTS_MAX, sizeof *facts);
    facts[0] = (struct doc_fact){.key = ACCOUNT_FACT, .rev = last_rev, .value = buf_str(value)};
    *count = 1;
    for (const struct doc_fact *at = doc_fact_after(doc, ACCOUNT_ROOM);
         at && *count < DOC_FACTS_MAX && str_starts_with(at->key, ACCOUNT_ROOM);
         at = doc_fact_after(doc, at->key))
        facts[(*count)++] = (struct doc_fact){.key = at->key, .rev = last_rev, .value = ""};
    return facts;
}

uint64_t account_rev(const struct doc *doc, const char *key, uint64_t now, uint64_t *last)
{
    uint64_t rev = doc ? doc_fact_next_revision(doc, key) : 1;
    rev = rev > now ? rev : now;
    return *last = rev > *last ? rev : *last + 1;
}

uint32_t account_epoch(const struct doc *doc)
{
    const struct doc_fact *fact = doc_fact(doc, ACCOUNT_FACT_EPOCH);
    return fact ? (uint32_t)fact->rev : 0;
}

/* ---- permissions and quotas ------------------------------------------------------------------ */

static int change_scopes(struct account *self, const json_t *scopes, struct err *err)
{
    self->scopes = 0;
    for (size_t i = 0; i < json_array_size(scopes); i++) {
        const char *name = json_string_value(json_array_get(scopes, i));
        unsigned scope = name ? scope_find(name, strlen(name)) : 0;
        if (!scope)
            return refuse_account(err, "scopes must be a list of names among " SCOPE_NAMES);
        self->scopes |= scope;
    }
    return json_is_array(scopes) ? 0 : refuse_account(err, "scopes must be a list");
}

static int change_number(uint32_t *to, const json_t *value, const char *what, struct err *err)
{
    int64_t number = json_is_integer(value) ? json_integer_value(value) : -1;
    if (number < 0 || number > ACCOUNT_CALLS_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-account",
                          "%s must be a whole number from 0 to %d", what, ACCOUNT_CALLS_MAX);
    *to = (uint32_t)number;
    return 0;
}

int account_change(struct account *self, const json_t *changes, struct err *err)
{
    const json_t *scopes = json_object_get(changes, "scopes");
    const json_t *calls = json_object_get(changes, "calls");
    const json_t *searches = json_object_get(changes, "searches");
    const json_t *disabled = json_object_get(changes, "disabled");
    if (disabled && !json_is_boolean(disabled))
        return refuse_account(err, "disabled must be true or false");
    if (disabled)
        self->is_disabled = json_is_true(disabled);
    if ((scopes && change_scopes(self, scopes, err)) ||
        (calls && change_number(&self->calls, calls, "calls", err)) ||
        (searches && change_number(&self->searches, searches, "searches", err)))
        return (int)err->code;
    return 0;
}
