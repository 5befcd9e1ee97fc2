/* The command `testmesh rerun`, which starts a new evaluation from the files of an earlier one. It
 * uploads only the late or corrected submissions and tests, and then follows the evaluation as
 * `testmesh run` does. */
#include "cli/commands/run.h"
#include "cli/instructor.h"
#include "cli/resolve.h"
#include "cli/secrets.h"
#include "cli/verb.h"
#include "cli/withheld.h"
#include "proto/base/mem.h"

#include <string.h>

struct rerun_options {
    struct verb_shared shared;
    bool failed;
    struct opt_list projects;
    char *changed;
    char *tests;
    struct opt_list solution;
    bool trusts_tests, is_forced;
    struct opt_list included;
    char *by;
    struct opt_list env;
    bool wait;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct rerun_options),
    {.flag = "failed",
     .short_flag = 'f',
     .type = OPT_BOOL,
     .help = "Only modules that did not pass",
     .offset = offsetof(struct rerun_options, failed)},
    {.flag = "project",
     .short_flag = 'p',
     .type = OPT_LIST,
     .metavar = "NAME",
     .help = "Only this project",
     .offset = offsetof(struct rerun_options, projects)},
    {.flag = "changed",
     .short_flag = 'c',
     .type = OPT_STRING,
     .metavar = "ZIP|FOLDER",
     .help = "Late and corrected submissions: they replace those of the same students, or "
             "are added; only changed projects run",
     .offset = offsetof(struct rerun_options, changed)},
    {.flag = "tests",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "Corrected tests, which mark the whole class again; adjusted marks and points stay",
     .offset = offsetof(struct rerun_options, tests)},
    INSTRUCTOR_SOLUTION_ROW(struct rerun_options),
    INSTRUCTOR_TRUST_ROW(struct rerun_options),
    INSTRUCTOR_FORCE_ROW(struct rerun_options),
    WITHHELD_INCLUDE_ROW(struct rerun_options),
    {.flag = "by",
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Your name, which is shown with the evaluation",
     .offset = offsetof(struct rerun_options, by)},
    SECRETS_ROW(struct rerun_options),
    VERB_TIMEOUT_ROW(
        struct rerun_options,
        "Stop waiting after this time and show partial results; the evaluation continues"),
    {.flag = "wait",
     .short_flag = 'w',
     .type = OPT_BOOL,
     .fallback = "yes",
     .help = "Wait for the results as by default, or with --no-wait only print the id",
     .offset = offsetof(struct rerun_options, wait)},
    VERB_JSON_ROW(struct rerun_options, "Print the result as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh rerun",
    .usage = "[options] ID | NAME",
    .examples = "week-3 --changed late.zip\n"
                "week-3 --tests fixed\n"
                "week-3 --failed\n",
    .about = "Runs an evaluation again, as a new one with the same options. "
             "Modules that do not run again keep their results, so the marks are those of the "
             "whole class. The "
             "exit codes are those of `testmesh run`.",
    .rows = rows,
    .row_count = countof(rows),
};

static void put_request(const struct rerun_options *self, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    if (self->failed)
        json_out_key_str(&json, "only", "failed");
    if (self->trusts_tests)
        json_out_key_bool(&json, "trust_tests", true);
    if (self->by != NULL)
        json_out_key_str(&json, "by", self->by);
    if (self->projects.count > 0) {
        json_out_key_array(&json, "projects");
        for (size_t i = 0; i < self->projects.count; i++)
            json_out_str(&json, self->projects.items[i]);
        json_out_close_array(&json);
    }
    json_out_close_object(&json);
}

static int pack_changed(const struct rerun_options *self, struct http_client *http,
                        struct pack *pack, struct client_upload *upload, struct err *err)
{
    char *changed = self->changed;
    bool is_suite = false;
    struct withheld_spec withhold = {.included = &self->included};
    if (pack_is_folder(changed)) {
        owned_mem char *path = mem_printf("/evaluation/%s", upload->rerun_of);
        owned_json *earlier = client_get_json(http, path, err);
        if (earlier == NULL)
            return err->code;
        /* An instructor's tests give no verdict. */
        is_suite = json_object_get(earlier, "verdict") != NULL && self->tests == NULL;
        withhold.is_of_several = json_object_size(json_object_get(earlier, "projects")) > 1;
    }
    const struct opt_list paths = {.items = &changed, .count = 1};
    return run_pack(&paths, is_suite ? &withhold : NULL, pack, upload, err);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct rerun_options *self = options;
    struct err err = ERR_INIT;
    owned_pack pack = {0};
    owned_buf request = BUF_INIT;
    put_request(self, &request);
    owned_http *http =
        self->wait ? verb_connect(&self->shared, &err) : http_open_checked(self->shared.node, &err);
    owned_mem char *id = resolve_evaluation(http, &self->shared, operands->items[0], &err);
    struct client_upload upload = {
        .rerun_of = id, .options = buf_str(&request), .is_forced = self->is_forced};
    char *changed = self->changed;
    const struct opt_list submissions = {.items = &changed, .count = changed != NULL};
    owned_instructor instructor = {0};
    pack.omit = &instructor.solution_paths;
    if (id == NULL ||
        instructor_pack(&instructor, self->tests, &self->solution, &submissions, &upload, &err) !=
            0 ||
        (self->changed != NULL && pack_changed(self, http, &pack, &upload, &err) != 0))
        return verb_fail(&err);
    owned_buf env = BUF_INIT;
    if (secrets_put(&self->env, http, &env, &err) != 0)
        return verb_fail(&err);
    upload.env = env.len > 0 ? buf_str(&env) : NULL;
    if (self->wait && !self->shared.json)
        instructor_announce_solution(&instructor);
    struct follow_options follow = {.own = self->shared.own,
                                    .lists_changes = upload.tests != NULL ||
                                                     upload.solution != NULL || self->trusts_tests,
                                    .timeout_ms = self->shared.timeout_ms,
                                    .fail_under = -1,
                                    .json = self->shared.json};
    return run_upload(http, &upload, &follow, self->wait);
}

const struct cli_verb rerun_verb = {.name = "rerun",
                                    .summary =
                                        "Repeat an evaluation, or only its failed or changed parts",
                                    .table = &table,
                                    .target_size = sizeof(struct rerun_options),
                                    .operands_min = 1,
                                    .operands_max = 1,
                                    .without_node = TEMPORARY_NODE_RESUMES,
                                    .run = run};
