#include "node/request/accounts.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define NOW_S 1800000000

static const struct keys keys = {.key = {{.bytes = {1}}}, .count = 1};
static uint64_t revision;

static void put(struct doc *doc, const char *key, uint64_t rev, const char *value)
{
    const struct doc_fact fact = {.key = key, .rev = rev, .value = value};
    struct err err = ERR_INIT;
    unsigned changed;
    assert_int_equal(doc_apply(doc, &(struct delta){.id = doc->id, .facts = &fact, .fact_count = 1},
                               &changed, &err),
                     0);
}

/* What another node, or this one, says of an account. */
struct said {
    const char *name, *email;
    uint64_t created_ms, epoch;
    bool is_disabled;
};

static void learn(struct accounts *self, uint64_t id, struct said what)
{
    struct doc *doc = doc_new(id);
    owned_mem char *value =
        mem_printf("{\"name\": \"%s\", \"email\": \"%s\", \"created_ms\": %llu, \"scopes\": "
                   "[\"run\"], \"calls\": 1, \"searches\": 1, \"disabled\": %s}",
                   what.name, what.email, (unsigned long long)what.created_ms,
                   what.is_disabled ? "true" : "false");
    put(doc, ACCOUNT_FACT, ++revision, value);
    if (what.epoch)
        put(doc, ACCOUNT_FACT_EPOCH, what.epoch, "");
    accounts_learn(self, doc);
    doc_free(doc);
}

static uint64_t id_of(const struct accounts_row *row) { return row ? row->id : 0; }

static void count_row(void *count, const struct accounts_row *row)
{
    (void)row;
    ++*(size_t *)count;
}

static size_t count_effective(const struct accounts *self)
{
    size_t count = 0;
    accounts_each(self, count_row, &count);
    return count;
}

static enum accounts_verdict judge(struct accounts *self, uint64_t id, uint32_t epoch,
                                   uint64_t expires_s)
{
    char text[TICKET_TEXT];
    const struct accounts_row *row = NULL;
    ticket_write(&(struct ticket){id, epoch, expires_s}, &keys, text);
    enum accounts_verdict verdict = accounts_verify_ticket(self, &keys, text, NOW_S, &row);
    assert_int_equal(id_of(row), verdict == ACCOUNTS_GOOD ? id : 0);
    return verdict;
}

static void the_earlier_of_two_counts(void **unused)
{
    (void)unused;
    for (int order = 0; order < 2; order++) {
        struct accounts *self = accounts_new();
        for (int i = 0; i < 2; i++) {
            if (i == order)
                learn(self, 7, (struct said){"ana", "ana@example.org", 2000, 0, false});
            else
                learn(self, 9, (struct said){"ana", "other@example.org", 1000, 0, false});
        }
        learn(self, 11, (struct said){"bob", "OTHER@example.org", 3000, 0, false});
        assert_int_equal(count_effective(self), 1);
        assert_int_equal(id_of(accounts_by_name(self, "ana")), 9);
        assert_int_equal(id_of(accounts_by_email(self, "Other@Example.org")), 9);
        assert_null(accounts_by_email(self, "ana@example.org"));
        assert_null(accounts_by_name(self, "bob"));
        assert_int_equal(judge(self, 7, 0, 0), ACCOUNTS_GONE);
        assert_int_equal(judge(self, 11, 0, 0), ACCOUNTS_GONE);
        assert_int_equal(judge(self, 9, 0, 0), ACCOUNTS_GOOD);
        accounts_free(self);
    }
}

static void tickets_end(void **unused)
{
    (void)unused;
    struct accounts *self = accounts_new();
    const struct accounts_row *row;
    learn(self, 7, (struct said){"ana", "ana@example.org", 1000, 0, false});
    assert_int_equal(judge(self, 7, 0, NOW_S + 1), ACCOUNTS_GOOD);
    assert_int_equal(judge(self, 7, 0, NOW_S), ACCOUNTS_EXPIRED);
    learn(self, 7, (struct said){"ana", "ana@example.org", 1000, 5, false});
    assert_int_equal(judge(self, 7, 4, 0), ACCOUNTS_REVOKED);
    assert_int_equal(judge(self, 7, 5, 0), ACCOUNTS_GOOD);
    assert_int_equal(judge(self, 7, 6, 0), ACCOUNTS_GOOD); /* this node has not heard of it yet */
    learn(self, 7, (struct said){"ana", "ana@example.org", 1000, 5, true});
    assert_int_equal(judge(self, 7, 5, 0), ACCOUNTS_DISABLED);
    assert_int_equal(accounts_verify_ticket(self, &keys, "nonsense", NOW_S, &row), ACCOUNTS_FORGED);
    accounts_free(self);
}

/* A ticket is good a moment before its account comes to this node. */
static void an_account_may_come_later(void **unused)
{
    (void)unused;
    struct accounts *self = accounts_new();
    assert_int_equal(judge(self, 7, 0, 0), ACCOUNTS_GOOD);
    assert_int_equal(count_effective(self), 0);
    for (int i = 0; i < ACCOUNT_CALLS; i++)
        assert_true(accounts_begin_call(self, 7));
    assert_false(accounts_begin_call(self, 7));
    learn(self, 7, (struct said){"ana", "ana@example.org", 1000, 0, false}); /* who may run one */
    accounts_end_call(self, 7);
    assert_false(accounts_begin_call(self, 7));
    for (int i = 1; i < ACCOUNT_CALLS; i++)
        accounts_end_call(self, 7);
    assert_true(accounts_begin_call(self, 7));
    assert_false(accounts_begin_call(self, 7));
    accounts_free(self);
}

static void many_are_found(void **unused)
{
    (void)unused;
    struct accounts *self = accounts_new();
    for (uint64_t i = 1; i <= 500; i++) {
        owned_mem char *name = mem_printf("n%llu", (unsigned long long)i);
        owned_mem char *email = mem_printf("%s@example.org", name);
        learn(self, i * 7919 % 503, (struct said){name, email, i, 0, false});
    }
    for (uint64_t i = 1; i <= 500; i++) {
        owned_mem char *name = mem_printf("n%llu", (unsigned long long)i);
        assert_int_equal(id_of(accounts_by_name(self, name)), i * 7919 % 503);
    }
    accounts_free(self);
}

static void what_is_no_account_is_ignored(void **unused)
{
    (void)unused;
    static const char *const values[] = {"", "{}", "[]", "{\"name\": \"a\", \"email\": \"x\"}"};
    struct accounts *self = accounts_new();
    for (size_t i = 0; i < countof(values); i++) {
        struct doc *doc = doc_new(5);
        put(doc, ACCOUNT_FACT, 1, values[i]);
        accounts_learn(self, doc);
        doc_free(doc);
    }
    assert_int_equal(count_effective(self), 0);
    assert_int_equal(judge(self, 5, 0, 0), ACCOUNTS_GOOD); /* it is still unknown, not gone */
    accounts_free(self);
}

/* Two changes in one ms, or by a clock that went back, are in their order. */
static void revisions_only_grow(void **unused)
{
    (void)unused;
    struct doc *doc = doc_new(5);
    uint64_t last = 0;
    assert_int_equal(account_rev(NULL, "a", 1000, &last), 1000);
    assert_int_equal(account_rev(doc, "a", 1000, &last), 1001);
    put(doc, "a", 5000, "");
    assert_int_equal(account_rev(doc, "a", 900, &last), 5001);
    assert_int_equal(account_rev(doc, "b", 900, &last), 5002);
    doc_free(doc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_earlier_of_two_counts),     cmocka_unit_test(tickets_end),
        cmocka_unit_test(an_account_may_come_later),     cmocka_unit_test(many_are_found),
        cmocka_unit_test(what_is_no_account_is_ignored), cmocka_unit_test(revisions_only_grow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
