#include "cli/client.h"
#include "cli/notes.h"
#include "cli/report.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "cli/which.h"
#include "proto/base/mem.h"

struct show_options {
    struct verb_shared shared;
    bool modules;
    bool notes;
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
    VERB_CSV_ROW(struct show_options, "Print the marks as comma-separated values"),
    VERB_JSON_ROW(struct show_options, "Print the evaluation as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh show",
    .usage = "[options] [ID | NAME]",
    .examples = "\n"
                "week-3 --modules\n",
    .about = "Shows the current marks of an evaluation, or of the latest. Exit codes are those of "
             "`run`.",
    .rows = rows,
    .row_count = countof(rows),
};

static void show(const struct result *result, const struct show_options *options)
{
    struct terminal terminal;
    owned_buf out = BUF_INIT;
    terminal_init(&terminal, stdout);
    warnings_put(result->json, terminal.colour, &out);
    for (size_t i = 0; options->modules && i < result->module_count; i++) {
        if (result->modules[i].state == RESULT_DONE)
            report_module(result, &result->modules[i], terminal.colour, &out);
    }
    report_faults(result, terminal.colour, &out);
    if (out.len > 0)
        buf_putc(&out, '\n');
    report_table(result, terminal_width(&terminal), terminal.colour, &out);
    notes_put(result, options->notes, &out);
    verb_say(&out);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct show_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = which_evaluation(http, &self->shared, opt_list_at(operands, 0), &err);
    if (id == NULL)
        return verb_fail(&err);
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_answer answer = {0};
    struct http_request request = {.path = path};
    owned_result result = {0};
    if (http_expect(http, &request, &answer, &err) != 0 ||
        result_read_answer(&result, buf_str(&answer.body), answer.body.len, &err) != 0)
        return verb_fail(&err);
    if (self->shared.json || self->shared.csv)
        verb_warn(result.json);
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
        show(&result, self);
    }
    return result.final ? result_exit_code(&result, -1) : CLI_PASSED;
}

const struct cli_verb show_verb = {.name = "show",
                                   .summary = "Show the marks of an evaluation",
                                   .table = &table,
                                   .target_size = sizeof(struct show_options),
                                   .operands_max = 1,
                                   .without_node = OWN_READS,
                                   .run = run};
