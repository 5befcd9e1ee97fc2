/* Parses the untrusted report of a batch of rounds of a stress test (search). The report has one
 * JSON object on each line, and is read from its end. After a normal exit, the last line is a
 * summary. If the process was killed, a failure that it had already reported counts; without one,
 * the program named in the last line is blamed. */
#include "node/prepare/search_report.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

const char *const search_programs[SEARCH_PROGRAMS] = {"generator", "reference", "tested",
                                                      "checker"};

static const char *const verdicts[] = {"different", "runtime_error", "time_limit", "compile_error"};
static const char *const texts[] = {"input", "expected", "got", "error"};

/* Returns the static entry of `names` that equals `name`; or NULL. */
static const char *find_name(const char *const *names, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (name && strcmp(names[i], name) == 0)
            return names[i];
    return NULL;
}

/* Returns the last complete line before the offset `*end`, and moves `*end` to its beginning.
 * Returns NULL if there is none. */
static const char *read_previous_line(const struct buf *blob, size_t *end, size_t *len)
{
    const char *text = buf_str(blob);
    size_t stop = *end;
    while (stop > 0 && text[stop - 1] != '\n')
        stop--; /* skip an incomplete line */
    if (stop == 0)
        return NULL;
    size_t begin = stop - 1;
    while (begin > 0 && text[begin - 1] != '\n')
        begin--;
    *end = begin;
    *len = stop - 1 - begin;
    return text + begin;
}

static void put_texts(struct search_report *out, const json_t *found)
{
    struct json_out json;
    json_out_init(&json, &out->texts);
    json_out_open_object(&json);
    for (size_t i = 0; i < countof(texts); i++) {
        const char *text = json_in_str(found, texts[i], NULL);
        if (text)
            json_out_key_str(&json, texts[i], text);
    }
    json_out_close_object(&json);
}

static void format_message(struct search_report *out)
{
    const struct doc_found *found = &out->found;
    (void)snprintf(out->message, sizeof out->message, "%s: %s, seed %" PRIu64, found->program,
                   found->verdict, found->first_seed);
}

static bool is_seed_in_batch(const struct search_batch *batch, int64_t seed)
{
    uint64_t before = batch->search->seed - 1;
    return seed >= 0 && (uint64_t)seed - before >= batch->first &&
           (uint64_t)seed - before <= batch->last;
}

/* Reads a summary line: the number of passed rounds, and the failure (`found`) if there is one. */
static int read_summary(struct search_report *out, const struct search_batch *batch,
                        const json_t *line, struct err *err)
{
    uint32_t count = batch->last - batch->first + 1;
    int64_t passed = json_in_int(line, "passed", -1);
    const json_t *found = json_object_get(line, "found");
    int64_t first_seed = json_in_int(found, "first_seed", -1);
    int64_t seed = json_in_int(found, "seed", -1);
    if (passed < 0 || passed > count || (!found && passed != count))
        return err_set(err, ERR_INVALID, "its report has no count of rounds");
    out->passed = (uint32_t)passed;
    if (!found)
        return 0;
    out->has_found = true;
    out->found = (struct doc_found){
        .verdict = find_name(verdicts, countof(verdicts), json_in_str(found, "verdict", NULL)),
        .program = find_name(search_programs, SEARCH_PROGRAMS, json_in_str(found, "program", NULL)),
        .first_seed = (uint64_t)first_seed,
        .seed = (uint64_t)seed,
        .confirmed = json_in_bool(found, "confirmed", false)};
    if (!out->found.verdict || !out->found.program || seed < first_seed ||
        seed > (int64_t)ID_EVAL_MAX || !is_seed_in_batch(batch, first_seed))
        return err_set(err, ERR_INVALID, "its report is invalid");
    bool has_run = strcmp(out->found.verdict, "compile_error") != 0;
    out->found.size = has_run ? doc_search_size(batch->search, out->found.seed) : 0;
    put_texts(out, found);
    format_message(out);
    return 0;
}

static const char *explain_abort(enum outcome outcome)
{
    if (outcome == OUTCOME_TIMEOUT)
        return "it was running when the batch of rounds timed out";
    if (outcome == OUTCOME_OOM)
        return "it and its child processes used all the memory of their sandbox";
    return "it killed the other processes in its sandbox";
}

/* Reads the last line of a batch that was killed, and blames the program that was running. */
static int read_aborted(struct search_report *out, const struct search_batch *batch,
                        enum outcome outcome, const json_t *line, struct err *err)
{
    const char *program =
        find_name(search_programs, SEARCH_PROGRAMS, json_in_str(line, "program", NULL));
    int64_t seed = json_in_int(line, "seed", -1);
    if (!program || !is_seed_in_batch(batch, seed))
        return err_set(err, ERR_INVALID, "the program that ended it is unknown");
    uint64_t at = (uint64_t)seed;
    out->passed = (uint32_t)(at - batch->search->seed + 1) - batch->first;
    out->has_found = true;
    out->found =
        (struct doc_found){.verdict = outcome == OUTCOME_TIMEOUT ? "time_limit" : "runtime_error",
                           .program = program,
                           .first_seed = at,
                           .seed = at,
                           .size = doc_search_size(batch->search, at)};
    struct json_out json;
    json_out_init(&json, &out->texts);
    json_out_open_object(&json);
    json_out_key_str(&json, "error", explain_abort(outcome));
    json_out_close_object(&json);
    format_message(out);
    return 0;
}

/* Returns the last line that reports a failure, owned; or NULL. It need not be the last line of
 * all, because further runs follow that confirm the failure and look for a smaller input. */
static json_t *find_failure(const struct buf *blob, size_t end)
{
    size_t len = 0;
    for (const char *line; (line = read_previous_line(blob, &end, &len)) != NULL;) {
        json_t *json = json_in_parse(line, len, NULL);
        if (json_object_get(json, "found"))
            return json;
        json_decref(json);
    }
    return NULL;
}

int search_report_read(struct search_report *out, const struct search_batch *batch,
                       const struct verdict_result *verdict, const struct buf *blob,
                       struct err *err)
{
    *out = (struct search_report){.texts = BUF_INIT};
    size_t end = blob->len;
    size_t len = 0;
    if (verdict->outcome == OUTCOME_ERROR) /* the user's programs cannot cause this outcome */
        return err_set(err, ERR_INVALID, "it failed itself");
    const char *line = read_previous_line(blob, &end, &len);
    owned_json *last = line ? json_in_parse(line, len, err) : NULL;
    if (!last)
        return err_set(err, ERR_INVALID, "it gave no report");
    if (verdict->outcome == OUTCOME_PASSED)
        return read_summary(out, batch, last, err);
    owned_json *failure = find_failure(blob, blob->len);
    return failure ? read_summary(out, batch, failure, err)
                   : read_aborted(out, batch, verdict->outcome, last, err);
}

void search_report_fini(struct search_report *self) { buf_fini(&self->texts); }
