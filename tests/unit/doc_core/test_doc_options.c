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
 * same bytes. Returns their version, or 0 if they are refused. */
static unsigned pass_through(const char *fields)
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
    unsigned version = in.err.code ? 0 : doc_options_version(&options);
    arena_free(arena);
    if (version > 0)
        assert_string_equal(buf_str(&again), text);
    return version;
}

static void released_options_keep_their_bytes_and_versions(void **unused)
{
    static const struct {
        const char *field;
        unsigned version;
    } released[] = {
        {"'timeout_s':4294967295", 1},
        {"'pytest_args':['-m','']", 1},
        {"'paths':['a']", 3},
        {"'retries':2", 1},
        {"'priority':-300", 1},
        {"'network':true", 1},
        {"'strict_requirements':true", 2},
        {"'strict':true", 4},
        {"'undivided':true", 4},
        {"'dist':2", 4},
        {"'coverage':1", 4},
        {"'directory':'b'", 4},
        {"'python':'3.13'", 4},
        {"'prefer_python':'3.9'", 4},
        {"'extras':['c']", 4},
        {"'groups':['d']", 4},
        {"'fetch':['*']", 4},
        {"'variables':['A=']", 4},
        {"'services':3", 4},
    };
    (void)unused;
    owned_buf all = BUF_INIT;
    assert_int_equal(pass_through(""), 1);
    for (size_t i = 0; i < countof(released); i++) {
        assert_int_equal(pass_through(released[i].field), released[i].version);
        buf_printf(&all, "%s%s", i > 0 ? "," : "", released[i].field);
    }
    assert_int_equal(pass_through(buf_str(&all)), 4);
}

static void other_types_and_values_beyond_the_limit_are_refused(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        owned_mem char *object = mem_printf("'%s':{}", row->field.key);
        owned_mem char *large = mem_printf("'%s':%llu", row->field.key, row->field.limit + 1ULL);
        assert_int_equal(pass_through(object), 0);
        assert_int_equal(pass_through(large), 0);
    }
    assert_int_equal(pass_through("'timeout_s':-1"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(released_options_keep_their_bytes_and_versions),
        cmocka_unit_test(other_types_and_values_beyond_the_limit_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
