#include "node/apps/accounts/room.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void keep(struct doc *doc, const struct room_facts *facts)
{
    struct err err = ERR_INIT;
    unsigned changed;
    const struct delta delta = {.id = doc->id, .facts = facts->list, .fact_count = facts->count};
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), 0);
}

/* Changes a room of `from` and keeps that in `to`. */
static int change(const struct doc *from, struct doc *to, const char *name, uint64_t rev,
                  const char *json)
{
    struct err err = ERR_INIT;
    struct room room;
    struct room_facts facts;
    owned_json *changes = json_in_parse(json, strlen(json), &err);
    room_read(&room, from, name);
    int rc = room_change(&room, name, changes, rev, &facts, &err);
    if (rc == 0)
        keep(to, &facts);
    else
        assert_int_equal(facts.count, 0);
    room_facts_fini(&facts);
    return rc;
}

static void what_is_not_mentioned_stays(void **unused)
{
    (void)unused;
    struct doc *doc = doc_new(5);
    struct room room;
    assert_true(room_read(&room, doc, ""));
    assert_string_equal(room.sources[0], "");
    assert_string_equal(room.languages[0], "py");
    change(doc, doc, "", 1, "{\"test_gen_src\": \"g\", \"tested_lang\": \"cpp\", \"id\": 3}");
    change(doc, doc, "", 2, "{\"tested_src\": \"t\", \"tested_lang\": null}");
    assert_true(room_read(&room, doc, ""));
    assert_string_equal(room.sources[0], "g");
    assert_string_equal(room.sources[2], "t");
    assert_string_equal(room.languages[2], "py");
    doc_free(doc);
}

/* Two nodes that have not heard of each other change two programs. */
static void changes_of_two_nodes_are_joined(void **unused)
{
    (void)unused;
    struct doc *before = doc_new(5), *both = doc_new(5);
    struct room room;
    change(before, both, "", 8, "{\"checker_src\": \"c\"}");
    change(before, both, "", 7, "{\"test_gen_src\": \"g\"}");
    room_read(&room, both, "");
    assert_string_equal(room.sources[0], "g");
    assert_string_equal(room.sources[3], "c");
    doc_free(before);
    doc_free(both);
}

static void further_rooms_are_listed(void **unused)
{
    (void)unused;
    static const char *const names[] = {"b", "", "a b", "a", "!", "a0"};
    struct doc *doc = doc_new(5);
    struct room room;
    owned_buf text = BUF_INIT;
    struct json_out out;
    for (size_t i = 0; i < countof(names); i++) {
        assert_int_equal(room_read(&room, doc, names[i]), names[i][0] == '\0');
        change(doc, doc, names[i], i + 1, "{}");
        assert_true(room_read(&room, doc, names[i]));
    }
    json_out_init(&out, &text);
    json_out_open_array(&out);
    room_put_names(doc, &out);
    json_out_close_array(&out);
    assert_string_equal(buf_str(&text), "[\"!\",\"a b\",\"a\",\"a0\",\"b\"]");
    doc_free(doc);
}

static void limits_are_held(void **unused)
{
    (void)unused;
    struct doc *doc = doc_new(5);
    struct err err = ERR_INIT;
    owned_mem char *half = mem_new(ROOM_BYTES_MAX / 2 + 1);
    memset(half, 'x', ROOM_BYTES_MAX / 2);
    owned_mem char *json = mem_printf("{\"tested_src\": \"%s\"}", half);
    owned_mem char *more = mem_printf("{\"checker_src\": \"%sx\"}", half);
    assert_int_equal(change(doc, doc, "", 1, json), 0);
    assert_int_equal(change(doc, doc, "", 2, more), ERR_TOO_LARGE);
    assert_int_equal(change(doc, doc, "", 2, "{\"tested_src\": 1}"), ERR_UNPROCESSABLE);
    assert_int_equal(change(doc, doc, "", 2, "[]"), ERR_UNPROCESSABLE);
    assert_int_equal(room_check_name(doc, "a/b", &err), ERR_UNPROCESSABLE);
    for (uint64_t i = 0; i < ROOMS_MAX; i++) {
        owned_mem char *name = mem_printf("r%llu", (unsigned long long)i);
        assert_int_equal(room_check_name(doc, name, &err), 0);
        change(doc, doc, name, i + 1, "{}");
    }
    assert_int_equal(room_check_name(doc, "one more", &err), ERR_UNPROCESSABLE);
    doc_free(doc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_not_mentioned_stays),
        cmocka_unit_test(changes_of_two_nodes_are_joined),
        cmocka_unit_test(further_rooms_are_listed),
        cmocka_unit_test(limits_are_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
