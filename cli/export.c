#include "cli/client.h"
#include "cli/verb.h"
#include "cli/which.h"
#include "cli/worksheet.h"
#include "proto/base/mem.h"

#include <string.h>

enum { FORM_AUTO, FORM_CSV }; /* and more: the rows of `forms` */

struct export_options {
    struct verb_shared shared;
    int form;
    char *into;
    char *output;
    char *out_of;
    char *project;
    char *column;
    bool tests;
};

/* In the order of the option's words. */
static const struct {
    const char *route;
    const char *file; /* where it goes by default; NULL: standard output */
} forms[] = {
    [FORM_AUTO] = {"results.csv", NULL},
    [FORM_CSV] = {"results.csv", NULL},
    {"moodle.csv", NULL},
    {"canvas.csv", NULL},
    {"gradescope.json", NULL},
    {"junit.xml", NULL},
    {"feedback.zip", "feedback.zip"},
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct export_options),
    {.flag = "as",
     .type = OPT_CHOICE,
     .choices = "auto csv moodle canvas gradescope junit feedback",
     .fallback = "auto",
     .help = "Format. csv: for a spreadsheet (the default without --into); moodle, canvas: for "
             "their gradebooks; gradescope: one project; junit: for a build server; feedback: a "
             "zip with a text for each student",
     .offset = offsetof(struct export_options, form)},
    {.flag = "into",
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "Fill in this grading worksheet of Moodle or Canvas; nothing else in it changes",
     .offset = offsetof(struct export_options, into)},
    {.flag = "output",
     .short_flag = 'o',
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "Where to write it; - is standard output. By default feedback goes to feedback.zip, "
             "and a worksheet back to its file",
     .offset = offsetof(struct export_options, output)},
    {.flag = "out-of",
     .type = OPT_STRING,
     .metavar = "MARK",
     .help = "The maximum mark, such as 100; by default that of the evaluation",
     .offset = offsetof(struct export_options, out_of)},
    {.flag = "project",
     .short_flag = 'p',
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Only this project (gradescope, junit, feedback)",
     .offset = offsetof(struct export_options, project)},
    {.flag = "tests",
     .type = OPT_BOOL,
     .help = "With csv: also a column for each test",
     .offset = offsetof(struct export_options, tests)},
    {.flag = "column",
     .type = OPT_STRING,
     .metavar = "TITLE",
     .help = "Title of the column for the marks, if --into does not find it; with canvas, the "
             "title of the assignment",
     .offset = offsetof(struct export_options, column)},
};

static const struct opt_table table = {
    .program = "testmesh export",
    .usage = "[options] [ID | NAME]",
    .about = "Writes the marks of an evaluation in a form that other programs read. A project "
             "without a mark has an empty cell.",
    .rows = rows,
    .row_count = countof(rows),
};

static int export_form(struct http_client *http, const char *id, const struct export_options *self,
                       struct err *err)
{
    owned_answer answer = {0};
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s/%s", id, forms[self->form].route);
    worksheet_add_query(&path, "out_of", self->out_of);
    worksheet_add_query(&path, "project", self->project);
    worksheet_add_query(&path, "column", self->column);
    worksheet_add_query(&path, "tests", self->tests ? "1" : NULL);
    const char *file = self->output != NULL ? self->output : forms[self->form].file;
    /* Excel reads other letters than ASCII only with a mark; programs would take it for a part. */
    bool is_for_people = self->form <= FORM_CSV && file != NULL && strcmp(file, "-") != 0;
    worksheet_add_query(&path, "bom", is_for_people ? "1" : NULL);
    int rc = http_expect(http, &(struct http_request){.path = buf_str(&path)}, &answer, err);
    return rc != 0 ? rc : worksheet_write(file, &answer.body, err);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct export_options *self = options;
    struct err err = ERR_INIT;
    bool has_form = self->into == NULL || self->form != FORM_AUTO;
    const struct worksheet_options worksheet = {.file = self->into,
                                                .output = has_form ? NULL : self->output,
                                                .column = self->column,
                                                .out_of = self->out_of};
    owned_http *http = http_open(self->shared.node, &err);
    owned_mem char *id =
        http != NULL ? which_evaluation(http, opt_list_at(operands, 0), &err) : NULL;
    if (id == NULL || (self->into != NULL && worksheet_into(http, id, &worksheet, &err) != 0) ||
        (has_form && export_form(http, id, self, &err) != 0))
        return verb_fail(&err);
    return CLI_PASSED;
}

const struct cli_verb export_verb = {.name = "export",
                                     .summary = "Write marks and feedback for other programs",
                                     .table = &table,
                                     .target_size = sizeof(struct export_options),
                                     .operands_max = 1,
                                     .run = run};
