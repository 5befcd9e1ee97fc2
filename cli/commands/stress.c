/* The command `testmesh stress`, which searches for an input on which two programs disagree. It
 * sends the programs and an input generator to a node (POST /stress), and long-polls for the
 * result. */
#include "cli/client.h"
#include "cli/follow.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/saved.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SOURCE_MAX (16u << 20) /* the node enforces and reports a lower limit */
#define WAIT_S     20          /* how long the node may hold one poll */
#define MIB_SHIFT  20          /* converts between MiB and bytes */

struct stress_options {
    struct verb_shared shared;
    char *checker;
    int64_t rounds;
    int64_t seed;
    int64_t size;
    uint64_t time_limit_ms;
    uint64_t memory_bytes;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct stress_options),
    {.flag = "checker",
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "Program that judges the output if several answers are correct: it gets the files "
             "INPUT OUTPUT ANSWER and exits with 0 for a correct one",
     .offset = offsetof(struct stress_options, checker)},
    {.flag = "rounds",
     .short_flag = 'r',
     .type = OPT_INT,
     .min = 1,
     .max = 100000,
     .fallback = "1000",
     .help = "Number of inputs to try",
     .offset = offsetof(struct stress_options, rounds)},
    {.flag = "seed",
     .type = OPT_INT,
     .min = 0,
     .max = INT64_C(1) << 52,
     .fallback = "1",
     .help = "Seed of the first input, by default 1",
     .is_explained = true,
     .offset = offsetof(struct stress_options, seed)},
    {.flag = "size",
     .type = OPT_INT,
     .min = 1,
     .max = 1000000000,
     .fallback = "100",
     .help = "The largest SIZE that the generator is asked for",
     .offset = offsetof(struct stress_options, size)},
    {.flag = "time-limit",
     .type = OPT_DURATION,
     .min = 10,
     .max = 10000,
     .fallback = "2s",
     .help = "CPU time that a program may take for one input",
     .offset = offsetof(struct stress_options, time_limit_ms)},
    {.flag = "memory",
     .type = OPT_BYTES,
     .min = INT64_C(16) << MIB_SHIFT,
     .max = INT64_C(1024) << MIB_SHIFT,
     .fallback = "256M",
     .help = "Memory that a program may take",
     .offset = offsetof(struct stress_options, memory_bytes)},
    VERB_JSON_ROW(struct stress_options, "Print the result as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh stress",
    .usage = "[options] GENERATOR REFERENCE TESTED",
    .examples = "generator.py slow.py fast.cpp\n",
    .about = "Runs a stress test, which looks for an input for which two programs disagree. "
             "GENERATOR SEED SIZE prints an input; the other two read it. Each is a file in "
             "Python, C or C++. Exits with 1 if there is such an input.",
    .rows = rows,
    .row_count = countof(rows),
};

/* ---- the request ----------------------------------------------------------------------------- */

static int put_program(struct json_out *json, const char *name, const char *path, struct err *err)
{
    owned_buf bytes = BUF_INIT;
    owned_buf text = BUF_INIT;
    const char *base = path_base_name(path);
    const char *extension = strrchr(base, '.');
    if (!extension || !extension[1])
        return err_set(err, ERR_INVALID,
                       "%.300s: the file extension must name the language: .py, .c or .cpp", path);
    if (file_read(path, SOURCE_MAX, &bytes, err))
        return err->code;
    size_t bad_line = saved_decode(bytes.data, bytes.len, &text);
    if (bad_line)
        return err_set(err, ERR_INVALID, "%.300s: line %zu " SAVED_NOT_UTF8, path, bad_line);
    json_out_key_object(json, name);
    json_out_key_str(json, "source", buf_str(&text));
    json_out_key_str(json, "language", extension + 1);
    json_out_close_object(json);
    return 0;
}

static int put_request(const struct stress_options *self, const struct opt_list *operands,
                       struct buf *out, struct err *err)
{
    static const char *const names[] = {"generator", "reference", "tested"};
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    for (size_t i = 0; i < countof(names); i++)
        if (put_program(&json, names[i], operands->items[i], err))
            return err->code;
    if (self->checker && put_program(&json, "checker", self->checker, err))
        return err->code;
    json_out_key_int(&json, "rounds", self->rounds);
    json_out_key_int(&json, "seed", self->seed);
    json_out_key_int(&json, "size", self->size);
    json_out_key_uint(&json, "time_limit_ms", self->time_limit_ms);
    json_out_key_uint(&json, "memory_mb", self->memory_bytes >> MIB_SHIFT);
    json_out_close_object(&json);
    return 0;
}

static int submit_request(struct http_client *http, const char *body, char **id, struct err *err)
{
    owned_answer answer = {0};
    struct http_request request = {.method = "POST", .path = "/stress", .json = body};
    http_give_key(&request);
    if (http_expect(http, &request, &answer, err))
        return err->code;
    owned_json *accepted = json_in_parse(buf_str(&answer.body), answer.body.len, err);
    const char *given = json_in_str(accepted, "id", NULL);
    if (!given)
        return err_set(err, ERR_IO, "%s returned no id: is it a testmesh node?", http_url(http));
    *id = mem_strdup(given);
    return 0;
}

/* ---- the result ------------------------------------------------------------------------------ */

static int exit_code_of(const json_t *result)
{
    if (strcmp(json_in_str(result, "status", ""), "cancelled") == 0)
        return CLI_CANCELLED;
    const char *verdict = json_in_str(result, "verdict", NULL);
    if (!verdict)
        return CLI_CLUSTER;
    return strcmp(verdict, "same") == 0 ? CLI_PASSED : CLI_FAILED;
}

static void put_counterexample(const json_t *example, struct buf *out)
{
    if (json_in_int(example, "size", 0) == 0)
        return; /* there is no input, because a program did not compile */
    buf_printf(out, "seed %" PRId64, json_in_int(example, "seed", 0));
    if (json_in_int(example, "seed", 0) != json_in_int(example, "first_seed", 0))
        buf_printf(out, ", the shortest found; the first was %" PRId64,
                   json_in_int(example, "first_seed", 0));
    buf_puts(out, json_in_bool(example, "confirmed", false)
                      ? "\n"
                      : "\nA second run gave a different result: the programs do not depend only "
                        "on their input.\n");
}

/* Prints the result. It quotes the programs' output, so the text is made safe for a terminal. */
static void print_result(const json_t *result, const struct buf *answer, bool is_json)
{
    owned_buf out = BUF_INIT;
    const char *output = json_in_str(result, "output", "");
    const json_t *example = json_object_get(result, "counterexample");
    verb_warn(result);
    if (is_json) {
        buf_append(&out, answer->data, answer->len);
    } else {
        text_safe_lines(output, strlen(output), &out);
        if (json_is_object(example))
            put_counterexample(example, &out);
    }
    verb_print(&out);
}

static int await_result(struct http_client *http, const char *id, bool is_json)
{
    owned_mem char *path = mem_printf("/stress/%s?wait=%d", id, WAIT_S);
    struct err err = ERR_INIT;
    while (!follow_interrupted()) {
        owned_answer answer = {0};
        struct http_request request = {.path = path};
        if (http_expect(http, &request, &answer, &err))
            break;
        owned_json *result = json_in_parse(buf_str(&answer.body), answer.body.len, &err);
        if (!result)
            break;
        if (result_is_final(json_in_str(result, "status", ""))) {
            print_result(result, &answer.body, is_json);
            return exit_code_of(result);
        }
    }
    if (!follow_interrupted())
        return verb_fail(&err);
    fprintf(stderr,
            "testmesh: interrupted; stress test %s continues\n  testmesh cancel %s    to stop it\n",
            id, id);
    return CLI_INTERRUPTED;
}

static bool on_tick(void *arg, uint64_t sent, uint64_t to_send)
{
    (void)arg;
    (void)sent;
    (void)to_send;
    return follow_interrupted();
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct stress_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = http_open_checked(self->shared.node, &err);
    owned_buf body = BUF_INIT;
    owned_mem char *id = NULL;
    if (http == NULL || put_request(self, operands, &body, &err) ||
        submit_request(http, buf_str(&body), &id, &err))
        return verb_fail(&err);
    follow_catch_signals();
    http_on_tick(http, on_tick, NULL);
    return await_result(http, id, self->shared.json);
}

const struct cli_verb stress_verb = {
    .name = "stress",
    .summary = "Stress test: find an input for which two programs disagree",
    .table = &table,
    .target_size = sizeof(struct stress_options),
    .operands_min = 3,
    .operands_max = 3,
    .run = run};
