/* The reasons of skips, in a module's tests and in another node's record. */
#include "node/score/skips.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_buf text = BUF_INIT;
    owned_buf written = BUF_INIT;
    buf_append(&text, data, size);
    owned_mem char *lines = skips_of_tests(&text);
    assert(!lines || strlen(lines) < DOC_TEXT_MAX);

    const struct doc_rec rec = {.skips = buf_str(&text)};
    struct summary_module module = {.rec = &rec, .tally.skipped = 100};
    const struct summary_project project = {.tally = module.tally, .module_count = 1};
    struct json_out out;
    json_out_init(&out, &written);
    json_out_open_object(&out);
    skips_put(&(struct summary){.modules = &module}, &project, &out);
    json_out_close_object(&out);
    owned_json *read = json_in_parse(buf_str(&written), written.len, NULL);
    const json_t *rows = json_object_get(read, "skip_reasons");
    int64_t sum = 0;
    for (size_t i = 0; i < json_array_size(rows); i++)
        sum += json_in_int(json_array_get(rows, i), "count", 0);
    assert(read && sum == (rows ? 100 : 0));
    return 0;
}
