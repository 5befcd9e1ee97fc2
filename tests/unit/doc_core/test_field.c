/* Tests that every field survives copying, writing and reading, and that its stored form is stable.
 */
#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "tests/unit/doc_core/random_fields.h"
#include "tests/unit/doc_core/released_docs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Decodes, copies and encodes a delta. The original is freed first, so that a sanitizer reports any
 * pointer that the copy shares with it. */
static void assert_delta_keeps_bytes(const char *text)
{
    struct err err = ERR_INIT;
    struct delta decoded = {0};
    if (delta_decode(text, strlen(text), &decoded, &err))
        fail_msg("%s in %s", err.text, text);
    owned_delta copy = {0};
    delta_copy(&decoded, &copy);
    delta_fini(&decoded);
    owned_buf again = BUF_INIT;
    delta_encode(&copy, &again);
    assert_string_equal(buf_str(&again), text);
}

static char *replace_quotes(const char *text)
{
    char *json = mem_strdup(text);
    for (char *at = strchr(json, '\''); at; at = strchr(at, '\''))
        *at = '"';
    return json;
}

static void random_values_of_every_field_survive(void **unused)
{
    (void)unused;
    for (unsigned seed = 0; seed < 300; seed++) {
        owned_delta original = random_fields_delta(seed, 1 + seed % 100, seed % 3 == 0);
        owned_delta copy = {0};
        owned_buf text = BUF_INIT;
        delta_copy(&original, &copy);
        delta_encode(&copy, &text);
        assert_delta_keeps_bytes(buf_str(&text));
    }
}

static void documents_of_all_releases_keep_their_bytes(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(released_docs); i++) {
        owned_mem char *text = replace_quotes(released_docs[i]);
        struct err err = ERR_INIT;
        struct doc *doc = doc_decode(text, strlen(text), &err);
        if (!doc)
            fail_msg("document %zu: %s", i, err.text);
        owned_buf again = BUF_INIT;
        doc_encode(doc, &again);
        doc_free(doc);
        assert_string_equal(buf_str(&again), text);
    }
}

static void every_key_keeps_its_name_and_place(void **unused)
{
    (void)unused;
    owned_mem char *text = replace_quotes(delta_with_every_key);
    assert_delta_keeps_bytes(text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_values_of_every_field_survive),
        cmocka_unit_test(documents_of_all_releases_keep_their_bytes),
        cmocka_unit_test(every_key_keeps_its_name_and_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
