#include "cli/client.h"
#include "cli/datetime.h"
#include "cli/last_pass.h"
#include "cli/notes.h"
#include "cli/points.h"
#include "cli/recipes.h"
#include "cli/report.h"
#include "cli/student.h"
#include "cli/terminal.h"
#include "cli/tested.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "cli/resolve.h"
#include "proto/base/mem.h"
#include "proto/base/people.h"
#include "proto/base/percent.h"

#include <string.h>

struct show_options {
    struct verb_shared shared;
    bool modules;
    bool notes;
    bool recipe;
    char *project;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct show_options),
    {.flag = "modules",
     .short_flag = 'm',
     .type = OPT_BOOL,
     .help = "Also print a line for each module",
     .offset = offsetof(struct show_options, modules)},
    {.flag = "notes",
     .type = OPT_BOOL,
     .help = "Print all notes on the upload and its projects",
     .offset = offsetof(struct show_options, notes)},
    {.flag = "recipe",
     .type = OPT_BOOL,
     .help = "Print only how the project was set up, as a testmesh.ini with the installed versions",
     .offset = offsetof(struct show_options, recipe)},
    {.flag = "project",
     .short_flag = 'p',
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Print only this project's mark, points and comments, if there are criteria; with "
             "--recipe, its recipe",
     .offset = offsetof(struct show_options, project)},
    VERB_CSV_ROW(struct show_options, "Print the marks as comma-separated values"),
    VERB_JSON_ROW(struct show_options, "Print the evaluation as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh show",
    .usage = "[options] [ID | NAME]",
    .examples = "\n"
                "week-3 --modules\n"
                "week-3 --project ana\n"
                "week-3 --recipe --project ana\n",
    .about = "Shows the current marks of an evaluation, or of the latest. Exit codes are those of "
             "`run`. An unfinished evaluation gives 9: use `watch` to wait for its result.",
    .rows = rows,
    .row_count = countof(rows),
};

static void put_repositories(const struct result *result, struct buf *out)
{
    size_t before = out->len;
    tested_put(result, out);
    if (out->len == before)
        return;
    buf_puts(out, "started: ");
    datetime_put_local(json_object_get(result->json, "submitted_at"), false, out);
    buf_putc(out, '\n');
}

static void put_points(const struct result *result, const struct result_project *project,
                       struct buf *out)
{
    points_put_student(json_object_get(json_object_get(result->json, "projects"), project->name),
                       project->label, result->scale, out);
}

static void show(struct http_client *http, const struct result *result,
                 const struct show_options *options)
{
    struct terminal terminal;
    owned_buf out = BUF_INIT;
    terminal_init(&terminal, stdout);
    warnings_put(result->json, terminal.colour, &out);
    for (size_t i = 0; options->modules && i < result->module_count; i++) {
        if (result->modules[i].state != RESULT_PENDING)
            report_module(result, &result->modules[i], terminal.colour, &out);
    }
    notes_put_repairs(result, &out);
    report_faults(result, terminal.colour, &out);
    if (out.len > 0)
        buf_putc(&out, '\n');
    report_losses(result, &out);
    put_repositories(result, &out);
    recipes_put(result, &out);
    report_table(result, terminal_width(&terminal), terminal.colour, &out);
    if (result->project_count == 1 && result->projects[0].has_criteria) {
        buf_putc(&out, '\n');
        put_points(result, &result->projects[0], &out);
    }
    last_pass_put(http, result, &out);
    notes_put(result, options->notes, &out);
    client_put_bottleneck(http, result, &out);
    verb_say(&out);
    (void)fflush(stdout);
    if (result->counts.failed + result->counts.errors > 0)
        fprintf(stderr, "testmesh: `testmesh tests %s --failed --detail` shows the failures\n",
                result->id);
}

static int show_recipe(struct http_client *http, const struct result *result, const char *project,
                       struct err *err)
{
    if (project == NULL && result->project_count != 1)
        return err_set(err, ERR_INVALID, "the evaluation has %zu projects; name one with --project",
                       result->project_count);
    owned_buf path = BUF_INIT;
    owned_answer answer = {0};
    buf_printf(&path, "/evaluation/%s/recipes/", result->id);
    percent_encode(project != NULL ? project : result->projects[0].name, "", &path);
    if (http_expect(http, &(struct http_request){.path = buf_str(&path)}, &answer, err) != 0)
        return err->code;
    verb_print_safe(&answer.body);
    return 0;
}

/* Finds the project that the table shows under this label. Case and accents may differ if only one
 * project fits. Returns NULL otherwise. */
static const struct result_project *find_labelled(const struct result *result, const char *label)
{
    const struct result_project *alike = NULL;
    size_t alike_count = 0;
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        if (strcmp(project->label, label) == 0)
            return project;
        if (people_are_alike(project->label, label)) {
            alike = project;
            alike_count++;
        }
    }
    return alike_count == 1 ? alike : NULL;
}

/* The class of an assignment lacks the students without an attempt, who may have points too.
 * Returns false if `result` is no assignment, or has no such student. */
static bool put_absent_student(struct http_client *http, const struct result *result,
                               const char *name, struct buf *out)
{
    struct err ignored = ERR_INIT;
    owned_mem char *path = mem_printf("/assignments/%s", result->id);
    owned_json *assignment = client_get_json(http, path, &ignored);
    const json_t *student = assignment_find_student(assignment, name, &ignored);
    if (student != NULL)
        points_put_student(student, student_label(student), result->scale, out);
    return student != NULL;
}

static int show_points(struct http_client *http, const struct result *result, const char *name,
                       struct err *err)
{
    owned_buf out = BUF_INIT;
    if (!points_have_criteria(result->json))
        return err_set(err, ERR_INVALID, "--project needs --recipe, or an evaluation with criteria");
    const struct result_project *project = result_find(result, name);
    if (project == NULL && !put_absent_student(http, result, name, &out)) {
        project = find_labelled(result, name);
        if (project == NULL)
            return err_set(err, ERR_NOT_FOUND,
                           "%.100s: no such project (`testmesh show` lists them)", name);
    }
    if (project != NULL)
        put_points(result, project, &out);
    verb_say(&out);
    return 0;
}

static int check_options(const struct show_options *self, struct err *err)
{
    if (self->recipe && (self->shared.json || self->shared.csv))
        return err_set(err, ERR_INVALID, "--recipe cannot be combined with --json or --csv");
    if (self->project != NULL && (self->shared.json || self->shared.csv))
        return err_set(err, ERR_INVALID, "--project cannot be combined with --json or --csv");
    return 0;
}

/* Returns `code`, unless the evaluation has not ended. The class of an assignment has no end. */
static int choose_exit_code(const struct result *result, int code)
{
    if (result->final || strcmp(json_in_str(result->json, "assignment", ""), result->id) == 0)
        return code;
    (void)fflush(stdout);
    fprintf(stderr,
            "testmesh: the evaluation has not ended; `testmesh watch %s` waits for its result\n",
            result->id);
    return CLI_TIME;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct show_options *self = options;
    struct err err = ERR_INIT;
    if (check_options(self, &err) != 0)
        return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = resolve_evaluation(http, &self->shared, opt_list_at(operands, 0), &err);
    if (id == NULL)
        return verb_fail(&err);
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_answer answer = {0};
    struct http_request request = {.path = path};
    owned_result result = {0};
    if (http_expect(http, &request, &answer, &err) != 0 ||
        result_read_answer(&result, buf_str(&answer.body), answer.body.len, &err) != 0)
        return verb_fail(&err);
    owned_mem char *project = self->project ? resolve_project(http, id, self->project, &err) : NULL;
    if (self->project != NULL && project == NULL)
        return verb_fail(&err);
    if (self->recipe)
        return show_recipe(http, &result, project, &err) ? verb_fail(&err)
                                                         : choose_exit_code(&result, CLI_PASSED);
    if (self->shared.json || self->shared.csv || project != NULL)
        verb_warn(result.json);
    if (project != NULL)
        return show_points(http, &result, project, &err) ? verb_fail(&err)
                                                         : choose_exit_code(&result, CLI_PASSED);
    if (self->shared.json) {
        buf_putc(&answer.body, '\n');
        verb_print(&answer.body);
    } else if (self->shared.csv) {
        owned_answer marks = {0};
        owned_mem char *file = mem_printf("%s/results.csv", path);
        if (http_expect(http, &(struct http_request){.path = file}, &marks, &err) != 0)
            return verb_fail(&err);
        verb_print(&marks.body);
    } else {
        show(http, &result, self);
    }
    return choose_exit_code(&result, result.final ? result_exit_code(&result, -1) : CLI_PASSED);
}

const struct cli_verb show_verb = {.name = "show",
                                   .summary = "Show the marks of an evaluation",
                                   .table = &table,
                                   .target_size = sizeof(struct show_options),
                                   .operands_max = 1,
                                   .without_node = TEMPORARY_NODE_READS,
                                   .run = run};
