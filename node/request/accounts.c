/* accounts: the rows are sorted by id, and two sorted indexes find them by name and by email. An
 * account is effective only if it is the earliest one in both indexes. The order depends on stored
 * data alone, so all nodes resolve duplicate sign-ups in the same way. */
#include "node/request/accounts.h"

#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

/* Entries are sorted by the hash of the name or email, then by creation time, then by id. */
struct index_entry {
    uint64_t hash;
    uint64_t created_ms;
    const struct accounts_row *row;
};

struct text_index {
    struct index_entry *list; /* sorted; owned */
    size_t count, capacity;
};

struct accounts {
    struct accounts_row **rows; /* sorted by id */
    size_t count, capacity;
    struct text_index names, emails;
};

/* ---- finding by text ------------------------------------------------------------------------- */

static uint64_t hash_of_name(const char *name) { return hash_u64(name, strlen(name)); }

static uint64_t hash_of_email(const char *email)
{
    char folded[ACCOUNT_EMAIL_MAX + 1];
    size_t len = strnlen(email, sizeof folded);
    for (size_t i = 0; i < len; i++)
        folded[i] = (char)(email[i] >= 'A' && email[i] <= 'Z' ? email[i] - 'A' + 'a' : email[i]);
    return hash_u64(folded, len);
}

static int compare_entries(const void *key, const void *item)
{
    const struct index_entry *a = key, *b = item;
    if (a->hash != b->hash)
        return u64_compare(a->hash, b->hash);
    if (a->created_ms != b->created_ms)
        return u64_compare(a->created_ms, b->created_ms);
    return a->row && b->row ? u64_compare(a->row->id, b->row->id) : 0;
}

/* Returns the position of `entry`, or the position at which it would be inserted. */
static size_t find_position(const struct text_index *self, const struct index_entry *entry)
{
    return array_lower_bound(entry, self->list, self->count, sizeof *self->list, compare_entries);
}

static void add_entry(struct text_index *self, const struct index_entry *entry)
{
    size_t at = find_position(self, entry);
    self->list = mem_grow(self->list, &self->capacity, self->count + 1, sizeof *self->list);
    memmove(&self->list[at + 1], &self->list[at], (self->count - at) * sizeof *self->list);
    self->list[at] = *entry;
    self->count++;
}

static void remove_entry(struct text_index *self, const struct index_entry *entry)
{
    size_t at = find_position(self, entry);
    assert(at < self->count && self->list[at].row == entry->row);
    self->count--;
    memmove(&self->list[at], &self->list[at + 1], (self->count - at) * sizeof *self->list);
}

static const struct accounts_row *find_earliest(const struct text_index *self, uint64_t hash)
{
    size_t at = find_position(self, &(struct index_entry){.hash = hash});
    return at < self->count && self->list[at].hash == hash ? self->list[at].row : NULL;
}

static struct index_entry name_entry(const struct accounts_row *row)
{
    return (struct index_entry){hash_of_name(row->account.name), row->account.created_ms, row};
}

static struct index_entry email_entry(const struct accounts_row *row)
{
    return (struct index_entry){hash_of_email(row->account.email), row->account.created_ms, row};
}

/* ---- updates --------------------------------------------------------------------------------- */

struct accounts *accounts_new(void) { return mem_new(sizeof(struct accounts)); }

void accounts_free(struct accounts *self)
{
    if (!self)
        return;
    for (size_t i = 0; i < self->count; i++) {
        account_fini(&self->rows[i]->account);
        free(self->rows[i]);
    }
    free(self->rows);
    free(self->names.list);
    free(self->emails.list);
    free(self);
}

static struct accounts_row *find_or_add_row(struct accounts *self, uint64_t id)
{
    struct accounts_row *row = byid_find(self->rows, self->count, id);
    if (row)
        return row;
    row = mem_new(sizeof *row);
    row->id = id;
    row->account =
        (struct account){.calls = ACCOUNT_CALLS, .searches = ACCOUNT_SEARCHES, .scopes = SCOPE_RUN};
    self->rows = byid_add(self->rows, &self->count, &self->capacity, row);
    return row;
}

void accounts_learn(struct accounts *self, const struct doc *doc)
{
    const struct doc_fact *fact = doc_fact(doc, ACCOUNT_FACT);
    struct account account;
    struct err err = ERR_INIT;
    if (!fact || account_read(&account, fact->value, &err)) {
        if (fact)
            account_fini(&account);
        return;
    }
    struct accounts_row *row = find_or_add_row(self, doc->id);
    struct index_entry name = {0}, email = {0};
    if (row->is_known) {
        name = name_entry(row);
        email = email_entry(row);
        remove_entry(&self->names, &name);
        remove_entry(&self->emails, &email);
    }
    account_fini(&row->account);
    row->account = account;
    row->is_known = true;
    row->epoch = account_epoch(doc);
    name = name_entry(row);
    email = email_entry(row);
    add_entry(&self->names, &name);
    add_entry(&self->emails, &email);
}

/* ---- queries --------------------------------------------------------------------------------- */

static bool is_effective(const struct accounts *self, const struct accounts_row *row)
{
    return !row->account.is_deleted &&
           find_earliest(&self->names, hash_of_name(row->account.name)) == row &&
           find_earliest(&self->emails, hash_of_email(row->account.email)) == row;
}

const struct accounts_row *accounts_by_name(const struct accounts *self, const char *name)
{
    const struct accounts_row *row = find_earliest(&self->names, hash_of_name(name));
    return row && is_effective(self, row) ? row : NULL;
}

const struct accounts_row *accounts_by_email(const struct accounts *self, const char *email)
{
    const struct accounts_row *row = find_earliest(&self->emails, hash_of_email(email));
    return row && is_effective(self, row) ? row : NULL;
}

void accounts_each(const struct accounts *self, accounts_fn *fn, void *arg)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->rows[i]->is_known && is_effective(self, self->rows[i]))
            fn(arg, self->rows[i]);
}

/* If the account's document has not arrived yet, a validly signed ticket is accepted with the
 * permissions of a new account. */
enum accounts_verdict accounts_verify_ticket(struct accounts *self, const struct keys *keys,
                                             const char *text, uint64_t now_s,
                                             const struct accounts_row **out)
{
    struct ticket ticket;
    if (!ticket_read(&ticket, keys, text))
        return ACCOUNTS_FORGED;
    if (ticket.expires_s && ticket.expires_s <= now_s)
        return ACCOUNTS_EXPIRED;
    const struct accounts_row *row = find_or_add_row(self, ticket.account);
    if (row->is_known && !is_effective(self, row))
        return ACCOUNTS_GONE;
    if (ticket.epoch < row->epoch)
        return ACCOUNTS_REVOKED;
    if (row->account.is_disabled)
        return ACCOUNTS_DISABLED;
    *out = row;
    return ACCOUNTS_GOOD;
}

bool accounts_begin_call(struct accounts *self, uint64_t id)
{
    struct accounts_row *row = find_or_add_row(self, id);
    if (row->calls >= row->account.calls)
        return false;
    row->calls++;
    return true;
}

void accounts_end_call(struct accounts *self, uint64_t id)
{
    struct accounts_row *row = find_or_add_row(self, id);
    assert(row->calls > 0);
    row->calls--;
}
