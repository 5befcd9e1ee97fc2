#include "node/doc/doc_options.h"

#include "node/doc/take.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Decodes, copies and encodes the fields, which are written with single quotes, and expects the
 * same bytes. Returns false if they are refused. */
static bool pass_through(const char *fields)
{
    owned_mem char *text = mem_printf("{'options':{%s}}", fields);
    for (char *at = strchr(text, '\''); at; at = strchr(at, '\''))
        *at = '"';
    owned_json *req = json_in_parse(text, strlen(text), NULL);
    assert_non_null(req);
    struct take in = {.arena = arena_new(64), .err = ERR_INIT};
    struct arena *arena = arena_new(64);
    struct doc_options options = {0};
    doc_options_take(&options, &in, req);
    doc_options_copy(&options, arena);
    arena_free(in.arena);
    owned_buf again = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &again);
    json_out_open_object(&json);
    doc_options_put(&options, &json);
    json_out_close_object(&json);
    arena_free(arena);
    if (!in.err.code)
        assert_string_equal(buf_str(&again), text);
    return !in.err.code;
}

static void released_options_keep_their_bytes(void **unused)
{
    static const char *const released[] = {
        "'timeout_s':4294967295",
        "'pytest_args':['-m','']",
        "'paths':['a']",
        "'retries':2",
        "'priority':-300",
        "'network':true",
        "'strict_requirements':true",
        "'strict':true",
        "'undivided':true",
        "'dist':2",
        "'coverage':1",
        "'directory':'b'",
        "'python':'3.13'",
        "'prefer_python':'3.9'",
        "'extras':['c']",
        "'groups':['d']",
        "'fetch':['*']",
        "'variables':['A=']",
        "'services':3",
    };
    (void)unused;
    owned_buf all = BUF_INIT;
    assert_true(pass_through(""));
    for (size_t i = 0; i < countof(released); i++) {
        assert_true(pass_through(released[i]));
        buf_printf(&all, "%s%s", i > 0 ? "," : "", released[i]);
    }
    assert_true(pass_through(buf_str(&all)));
}

static void other_types_and_values_beyond_the_limit_are_refused(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        owned_mem char *object = mem_printf("'%s':{}", row->field.key);
        owned_mem char *large = mem_printf("'%s':%llu", row->field.key, row->field.limit + 1ULL);
        assert_false(pass_through(object));
        assert_false(pass_through(large));
    }
    assert_false(pass_through("'timeout_s':-1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(released_options_keep_their_bytes),
        cmocka_unit_test(other_types_and_values_beyond_the_limit_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
