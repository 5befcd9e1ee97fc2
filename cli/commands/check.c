/* The command `testmesh check`, which tries an instructor's tests on an empty project and on the
 * model solution. It submits an evaluation without students, prints the node's report on it, and
 * deletes the evaluation again. */
#include "cli/commands/check.h"

#include "cli/client.h"
#include "cli/controls.h"
#include "cli/follow.h"
#include "cli/instructor.h"
#include "cli/notes.h"
#include "cli/secrets.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "proto/base/mem.h"

#include <stdio.h>

struct check_options {
    struct verb_shared shared;
    struct opt_list solution;
    struct opt_list env;
    char *python;
    uint64_t test_timeout_ms;
    int64_t scale;
    bool trusts_tests, is_forced;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct check_options),
    INSTRUCTOR_SOLUTION_ROW(struct check_options),
    INSTRUCTOR_TEST_TIMEOUT_ROW(struct check_options, ""),
    INSTRUCTOR_SCALE_ROW(struct check_options),
    INSTRUCTOR_TRUST_ROW(struct check_options),
    INSTRUCTOR_FORCE_ROW(struct check_options),
    INSTRUCTOR_PYTHON_ROW(struct check_options),
    SECRETS_ROW(struct check_options),
    VERB_TIMEOUT_ROW(struct check_options, "Give up after this time"),
    VERB_JSON_ROW(struct check_options, "Print the report as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh check",
    .usage = "[options] TESTS",
    .examples = "tests --solution solution\n",
    .about = "Runs your tests on an empty project and on your solution, and lists every test with "
             "its points and visibility. TESTS is a folder, an archive or a module, as for `run "
             "--tests`. Exit code 1 means that the tests cannot be trusted, for example because "
             "the empty project gets full marks or the solution does not; the other exit codes are "
             "those of `run`.",
    .rows = rows,
    .row_count = countof(rows),
};

void check_put_options(uint64_t test_timeout_ms, int64_t scale, const char *python,
                       bool trusts_tests, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    if (test_timeout_ms > 0)
        json_out_key_uint(&json, "test_timeout_s", (test_timeout_ms + 999) / 1000);
    if (scale > 0)
        json_out_key_uint(&json, "scale", (uint64_t)scale);
    if (trusts_tests)
        json_out_key_bool(&json, "trust_tests", true);
    if (python != NULL)
        json_out_key_str(&json, "python", python);
    json_out_close_object(&json);
}

/* Fetches and prints the report, and returns the exit code. The evaluation's notes follow the
 * report: they say, for example, which lines of testmesh.ini have no effect. */
static int print_report(struct http_client *http, const struct result *result, bool is_json)
{
    struct err err = ERR_INIT;
    struct terminal terminal;
    owned_buf out = BUF_INIT;
    owned_answer answer = {0};
    owned_mem char *path = mem_printf("/evaluation/%s/check", result->id);
    if (http_expect(http, &(struct http_request){.path = path}, &answer, &err) != 0)
        return verb_fail(&err);
    owned_json *report = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
    if (!json_is_boolean(json_object_get(report, "ok"))) {
        err_set(&err, ERR_CORRUPT, "unexpected response from the node: the report has no verdict");
        return verb_fail(&err);
    }
    if (is_json) {
        verb_warn(report);
        verb_print(&answer.body);
    } else {
        terminal_init(&terminal, stdout);
        controls_put(report, terminal_width(&terminal), terminal.colour, &out);
        notes_put(result, true, &out);
        verb_say(&out);
    }
    return controls_exit_code(report);
}

int check_follow(struct http_client *http, const char *id, const struct verb_shared *shared,
                 bool has_shown_remarks)
{
    owned_result result = {0};
    const struct follow_options follow = {
        .id = id, .timeout_ms = shared->timeout_ms, .is_accepted = true, .json = true};
    int code = follow_wait(http, &follow, &result);
    struct result shown = result; /* a shallow copy, which must not be freed */
    shown.remarks.count = has_shown_remarks ? 0 : result.remarks.count;
    return code == CLI_PASSED ? print_report(http, &shown, shared->json) : code;
}

static int run_check(struct http_client *http, const struct client_upload *upload,
                     const struct verb_shared *shared)
{
    struct err err = ERR_INIT;
    owned_mem char *id = NULL;
    owned_buf body = BUF_INIT;
    if (client_submit(http, upload, &id, &body, &err) != 0) {
        int code = verb_fail(&err);
        return err.code == ERR_BUSY ? CLI_TIME : code;
    }
    int code = check_follow(http, id, shared, false);
    if (client_delete(http, id, true, &err) == NULL)
        (void)fprintf(stderr, "testmesh: the check stays in the list as evaluation %s: %s\n", id,
                      err.text);
    return code;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct check_options *self = options;
    struct err err = ERR_INIT;
    struct client_upload upload = {
        .is_check = true, .is_forced = self->is_forced, .patience_ms = self->shared.timeout_ms};
    owned_instructor instructor = {0};
    owned_buf env = BUF_INIT;
    owned_buf run_options = BUF_INIT;
    if (instructor_pack(&instructor, operands->items[0], &self->solution, &(struct opt_list){0},
                        &upload, &err) != 0)
        return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    if (http == NULL || secrets_put(&self->env, http, &env, &err) != 0)
        return verb_fail(&err);
    check_put_options(self->test_timeout_ms, self->scale, self->python, self->trusts_tests,
                      &run_options);
    upload.options = buf_str(&run_options);
    upload.env = env.len > 0 ? buf_str(&env) : NULL;
    if (!self->shared.json)
        instructor_announce_solution(&instructor);
    return run_check(http, &upload, &self->shared);
}

const struct cli_verb check_verb = {.name = "check",
                                    .summary = "Check your tests before you grade with them",
                                    .table = &table,
                                    .target_size = sizeof(struct check_options),
                                    .operands_min = 1,
                                    .operands_max = 1,
                                    .without_node = TEMPORARY_NODE_CHECKS,
                                    .run = run};
