/* What a client makes of a node's events: the events themselves, the document, the time left. */
#include "cli/events.h"
#include "cli/merge.h"
#include "cli/time_left.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* ---- events ---------------------------------------------------------------------------------- */

static bool write_event(void *arg, const char *name, const char *id, const struct buf *data)
{
    buf_printf(arg, "%s/%s/%s|", name, id, buf_str(data));
    return strcmp(name, "end") != 0;
}

static void expect(const char *text, size_t piece, const char *expected)
{
    struct events events = {0};
    owned_buf said = BUF_INIT;
    size_t len = strlen(text);
    bool goes_on = true;
    for (size_t at = 0; at < len && goes_on; at += piece)
        goes_on = events_feed(&events, text + at, len - at < piece ? len - at : piece, 1000,
                              write_event, &said);
    assert_string_equal(buf_str(&said), expected);
    events_fini(&events);
}

static void events_come_in_any_pieces(void **unused)
{
    (void)unused;
    for (size_t piece = 1; piece < 40; piece++) {
        expect("event: state\nid: \"1\"\ndata: {}\n\n:\n\nevent: change\ndata: a:b\n\n", piece,
               "state/\"1\"/{}|change/\"1\"/a:b|");
        expect("event:x\r\ndata: 1\r\ndata:2\r\n\r\ndata\r\n\r\n", piece, "x//1\n2|message//|");
        expect("event: y\rdata: 1\r\rdata: 2\n\n", piece, "y//1|message//2|");
    }
}

static void nothing_is_told_of_what_is_not_whole(void **unused)
{
    (void)unused;
    expect("event: state\nid: 1\n\n", 100, "");
    expect("event: state\ndata: {}\n", 100, "");
    expect("event: end\ndata: 1\n\nevent: late\ndata: 2\n\n", 100, "end//1|");
}

static void an_event_has_a_bound(void **unused)
{
    (void)unused;
    struct events events = {0};
    owned_buf said = BUF_INIT;
    assert_true(events_feed(&events, "data: 12345\n", 12, 16, write_event, &said));
    assert_false(events_feed(&events, "data: 1234567", 13, 16, write_event, &said));
    events_fini(&events);
}

/* ---- the document ---------------------------------------------------------------------------- */

static json_t *json(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);
    assert_non_null(value);
    return value;
}

static void assert_document(const json_t *document, const char *expected)
{
    owned_json *wanted = json(expected);
    assert_true(json_equal(document, wanted));
}

static void changes_go_into_the_document(void **unused)
{
    (void)unused;
    json_t *document = merge_event(NULL, "change", json("{\"status\":\"running\"}"));
    assert_null(document);
    document = merge_event(document, "state",
                           json("{\"stale_ms\":5,\"module_results\":{\"a\":{\"x\":1,\"y\":2}},"
                                "\"projects\":{\"a\":1,\"b\":1},\"ignored\":[1],\"remarks\":[2]}"));
    document = merge_event(document, "change",
                           json("{\"module_results\":{\"a\":{\"y\":3},\"b\":{\"z\":4}},"
                                "\"projects\":{\"b\":2},\"remarks\":[]}"));
    assert_document(document, "{\"module_results\":{\"a\":{\"x\":1,\"y\":3},\"b\":{\"z\":4}},"
                              "\"projects\":{\"a\":1,\"b\":2},\"ignored\":[1],\"remarks\":[]}");
    document = merge_event(document, "news", json("{\"module_results\":{}}"));
    document = merge_event(document, "state", NULL);
    document = merge_event(document, "change", json("[1]"));
    assert_int_equal(json_object_size(json_object_get(document, "module_results")), 2);
    document = merge_event(document, "state", json("{}"));
    assert_document(document, "{}");
    json_decref(document);
}

/* ---- the time that is left ------------------------------------------------------------------- */

/* "d1 r2 p": a module each, with its path (by the letter behind, or 'a') and seconds. */
static double left(const char *states, const double *times_s, const char *paths, double age_s)
{
    struct result_module modules[8] = {0};
    char names[8][2] = {{0}};
    struct result result = {.modules = modules, .module_count = strlen(states)};
    for (size_t i = 0; i < result.module_count; i++) {
        names[i][0] = paths[i];
        modules[i].path = names[i];
        modules[i].time_s = times_s[i];
        modules[i].state = states[i] == 'd'   ? RESULT_DONE
                           : states[i] == 'r' ? RESULT_RUNNING
                                              : RESULT_PENDING;
    }
    return time_left_seconds(&result, age_s);
}

static void the_time_left_comes_from_what_is_known(void **unused)
{
    (void)unused;
    assert_true(left("pp", (double[]){0, 0}, "aa", 0) < 0);
    assert_true(left("", NULL, "", 0) < 0);
    assert_float_equal(left("dd", (double[]){3, 3}, "aa", 0), 0, 1e-9);
    assert_float_equal(left("dp", (double[]){3, 0}, "aa", 0), 3, 1e-9); /* the same module */
    assert_float_equal(left("ddp", (double[]){2, 10, 0}, "abb", 0), 10, 1e-9);
    assert_float_equal(left("ddp", (double[]){2, 10, 0}, "abc", 0), 6, 1e-9); /* the mean */
    assert_float_equal(left("drrp", (double[]){8, 2, 6, 0}, "aaaa", 0), 8,
                       1e-9); /* two at a time */
    assert_float_equal(left("drp", (double[]){8, 2, 0}, "aaa", 3), 11, 1e-9);
    assert_float_equal(left("dr", (double[]){8, 20}, "aa", 0), 0, 1e-9); /* late */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_come_in_any_pieces),
        cmocka_unit_test(nothing_is_told_of_what_is_not_whole),
        cmocka_unit_test(an_event_has_a_bound),
        cmocka_unit_test(changes_go_into_the_document),
        cmocka_unit_test(the_time_left_comes_from_what_is_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
