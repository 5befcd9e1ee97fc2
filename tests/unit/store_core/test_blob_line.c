#include "node/store/blob_line.h"

#include "node/store/line.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define owned_blob __attribute__((cleanup(blob_line_fini))) struct blob_line

static void any_bytes_come_back_from_a_line(void **unused)
{
    (void)unused;
    for (size_t len = 0; len <= 300; len++) {
        unsigned char bytes[300];
        for (size_t i = 0; i < len; i++)
            bytes[i] = (unsigned char)(i * 7 + len);
        struct hash hash = hash_of(bytes, len);
        owned_buf text = BUF_INIT;
        owned_blob back = {0};
        struct line_scan scan;
        const char *json;
        size_t json_len;
        blob_line_encode(&hash, "jsonl", bytes, len, &text);
        line_scan_init(&scan, text.data, text.len);
        assert_true(line_scan_next(&scan, &json, &json_len));
        assert_int_equal(scan.good_end, text.len);
        assert_true(blob_line_matches(json, json_len));
        assert_int_equal(blob_line_decode(json, json_len, &back, NULL), 0);
        assert_memory_equal(&back.hash, &hash, sizeof hash);
        assert_string_equal(back.ext, "jsonl");
        assert_int_equal(back.bytes.len, len);
        assert_memory_equal(buf_str(&back.bytes), bytes, len);
    }
}

static void a_delta_is_no_blob(void **unused)
{
    (void)unused;
    static const char *const deltas[] = {"{\"id\":1}", "{}", "", "{\"blob",
                                         "{\"id\":2,\"blob\":1}"};
    for (size_t i = 0; i < countof(deltas); i++)
        assert_false(blob_line_matches(deltas[i], strlen(deltas[i])));
}

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void what_lacks_something_is_refused(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "{\"blob\":\"" HASH "\"",
        "{\"blob\":\"" HASH "\"}",
        "{\"blob\":\"" HASH "\",\"ext\":\"log\"}",
        "{\"blob\":\"" HASH "\",\"data\":\"YQ\"}",
        "{\"blob\":\"0123\",\"ext\":\"log\",\"data\":\"YQ\"}",
        "{\"blob\":\"" HASH "\",\"ext\":\"../log\",\"data\":\"YQ\"}",
        "{\"blob\":\"" HASH "\",\"ext\":\"an-ending-of-many-letters\",\"data\":\"YQ\"}",
        "{\"blob\":\"" HASH "\",\"ext\":\"log\",\"data\":\"Y!\"}",
    };
    for (size_t i = 0; i < countof(wrong); i++) {
        struct err err = ERR_INIT;
        owned_blob blob = {0};
        assert_int_equal(blob_line_decode(wrong[i], strlen(wrong[i]), &blob, &err), ERR_INVALID);
        assert_int_equal(blob.bytes.len, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_bytes_come_back_from_a_line),
        cmocka_unit_test(a_delta_is_no_blob),
        cmocka_unit_test(what_lacks_something_is_refused),
    };
    return cmocka_run_group_tests_name("blob_line", tests, NULL, NULL);
}
