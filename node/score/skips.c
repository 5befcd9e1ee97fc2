/* Counts the reasons for skipped tests, first for one module and later for a project. A JSON object
 * serves as the hash table from reasons to counts. */
#include "node/score/skips.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define REASON_MAX 200 /* bytes */
#define SKIPPED    "\"outcome\":\"skipped\""

static_assert(SKIPS_REASONS_MAX * (sizeof "4294967295 \n" + REASON_MAX) < DOC_TEXT_MAX,
              "a record holds all of its reasons");

/* Adds `count` tests to the reason in the first line of `text`. */
static void count_reason(json_t *counts, const char *text, uint64_t count)
{
    owned_buf reason = BUF_INIT;
    utf8_repair(text, strcspn(text, "\r\n"), REASON_MAX, &reason);
    const char *key = buf_str(&reason);
    if (*key != '\0')
        json_object_set_new(counts, key,
                            json_integer(json_in_int(counts, key, 0) + (int64_t)count));
}

/* Sets the largest count to 0 and returns its reason, borrowed; NULL if all counts are 0. */
static const char *take_largest(json_t *counts, uint64_t *count)
{
    const char *largest = NULL;
    const char *reason;
    json_t *value;
    *count = 0;
    json_object_foreach(counts, reason, value)
    {
        if ((uint64_t)json_integer_value(value) > *count) {
            *count = (uint64_t)json_integer_value(value);
            largest = reason;
        }
    }
    if (largest)
        json_integer_set(json_object_get(counts, largest), 0);
    return largest;
}

char *skips_of_tests(const struct buf *tests)
{
    owned_json *counts = json_object();
    for (const char *at = buf_str(tests), *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        size_t len = (size_t)(end - at);
        if (!memmem(at, len, SKIPPED, strlen(SKIPPED))) /* Most lines need no parsing. */
            continue;
        owned_json *test = json_in_parse(at, len, NULL);
        const char *message = json_in_str(test, "message", "");
        if (strcmp(json_in_str(test, "outcome", ""), "skipped") == 0)
            count_reason(counts, message + strspn(message, " \t\r\n"), 1);
    }
    owned_buf lines = BUF_INIT;
    const char *reason;
    uint64_t count;
    for (size_t i = 0; i < SKIPS_REASONS_MAX && (reason = take_largest(counts, &count)); i++)
        buf_printf(&lines, "%" PRIu64 " %s\n", count, reason);
    return lines.len > 0 ? buf_steal(&lines) : NULL;
}

/* Adds a module's stored lines "COUNT REASON". They may come from another node, so lines that
 * exceed the module's number of skips are ignored. */
static void add_module(json_t *counts, const struct summary_module *module)
{
    size_t rec_count;
    const struct doc_rec *const *recs = summary_records(module, &rec_count);
    uint64_t left = module->tally.skipped;
    for (size_t i = 0; i < rec_count; i++) {
        for (const char *at = recs[i]->skips; at && *at != '\0'; at += *at == '\n') {
            char *end;
            uint64_t count = strtoull(at, &end, 10);
            if (*end == ' ' && count > 0 && count <= left) {
                count_reason(counts, end + 1, count);
                left -= count;
            }
            at = strchrnul(end, '\n');
        }
    }
}

static void put_row(struct json_out *out, const char *reason, uint64_t count)
{
    json_out_open_object(out);
    json_out_key_str(out, "reason", reason);
    json_out_key_uint(out, "count", count);
    json_out_close_object(out);
}

void skips_put(const struct summary *summary, const struct summary_project *project,
               struct json_out *out)
{
    const struct summary_tally *tally = &project->tally;
    uint64_t tests = summary_good(tally) + summary_bad(tally) + tally->xfailed + tally->skipped;
    if (tally->skipped * 100 <= tests * SKIPS_PERCENT)
        return;
    owned_json *counts = json_object();
    for (size_t m = 0; m < project->module_count; m++)
        add_module(counts, &summary->modules[project->first_module + m]);
    if (json_object_size(counts) == 0)
        return;
    const char *reason;
    uint64_t count, named = 0;
    json_out_key_array(out, "skip_reasons");
    for (size_t i = 0; i < SKIPS_REASONS_MAX && (reason = take_largest(counts, &count)); i++) {
        put_row(out, reason, count);
        named += count;
    }
    if (named < tally->skipped)
        put_row(out, NULL, tally->skipped - named);
    json_out_close_array(out);
}
