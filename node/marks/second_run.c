/* Merges two records of a test: `counted`, from the run of all tests, gives the outcome and points;
 * `second`, from the run without hidden tests, gives the texts that are safe to show to
 * students. */
#include "node/marks/second_run.h"

#include "node/marks/case_credit.h"
#include "node/marks/cells.h"
#include "node/marks/matrix.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define DIFFERS "This result is from the run of all tests, which counts. Without the hidden tests, "

/* A run that cannot collect a function lists it once, without parameters. */
void second_run_add(json_t *index, const struct summary_module *module, json_t *record)
{
    const char *id = json_in_str(record, "test", module->path);
    owned_mem char *function = mem_strndup(id, matrix_function_length(id, module->path));
    json_object_set(index, id, record);
    if (!json_object_get(index, function))
        json_object_set(index, function, record);
}

/* `keys` ends with NULL. */
static void copy_fields(json_t *to, const json_t *from, const char *const *keys)
{
    for (; *keys; keys++)
        if (json_object_get(from, *keys))
            json_object_set(to, *keys, json_object_get(from, *keys));
}

static char read_letter(const json_t *record)
{
    return cell_letter(json_in_str(record, "outcome", "error"));
}

static bool has_passed(const json_t *record)
{
    return !cell_is_bad(read_letter(record)) && !cell_is_skip(read_letter(record));
}

static bool is_same_result(const json_t *counted, const json_t *second)
{
    return has_passed(counted) == has_passed(second) &&
           cell_is_skip(read_letter(counted)) == cell_is_skip(read_letter(second)) &&
           case_credit_read(counted).earned == case_credit_read(second).earned;
}

/* Both texts get the same first line, so that case_text_message() still relates them. */
static void explain_difference(json_t *joined, const json_t *second)
{
    static const char *const keys[] = {"message", "longrepr"};
    const char *line = has_passed(second)                  ? DIFFERS "this test passed."
                       : cell_is_skip(read_letter(second)) ? DIFFERS "this test was skipped."
                                                           : DIFFERS
                           "this test failed differently.";
    json_object_set_new(joined, "message", json_string(line));
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(second, keys[i], "");
        if (*text)
            json_object_set_new(joined, keys[i], json_sprintf("%s\n%s", line, text));
    }
}

json_t *second_run_join(const json_t *index, const struct summary_module *module,
                        const json_t *counted)
{
    static const char *const results[] = {"test", "outcome", "points", "earned", NULL};
    static const char *const labels[] = {"title", "number", "hint", "visibility", "time", NULL};
    static const char *const texts[] = {"message", "longrepr", "stdout", "stderr", "log",
                                        "phase",   "other",    "times",  NULL};
    assert(module->saw_hidden);
    const char *id = json_in_str(counted, "test", module->path);
    const json_t *second = json_object_get(index, id);
    json_t *joined = json_object();
    copy_fields(joined, counted, results);
    copy_fields(joined, index ? second : counted, labels);
    if (index && !second && strcmp(id, module->path) != 0)
        json_object_set_new(joined, "visibility", json_string(visibility_name(VISIBILITY_COUNT)));
    if (second && is_same_result(counted, second)) {
        copy_fields(joined, second, texts);
    } else if (second && !has_passed(counted)) {
        copy_fields(joined, second, texts);
        explain_difference(joined, second);
    } else if (!has_passed(counted)) {
        json_object_set_new(joined, "message", json_string(SECOND_RUN_NO_MESSAGE));
    }
    return joined;
}
