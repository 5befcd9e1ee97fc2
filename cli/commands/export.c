/* The command `testmesh export`, which saves an evaluation's marks, feedback or sources for other
 * programs. The node produces each format; this file chooses the route and the output file. With
 * --into it also fills in a worksheet, the table of students and marks from a learning platform. */
#include "cli/client.h"
#include "cli/namesakes.h"
#include "cli/points.h"
#include "cli/resolve.h"
#include "cli/result.h"
#include "cli/sources.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "cli/worksheet.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define NAME_SHOWN 300 /* bytes */

/* The formats, in the order of the choices of --as. */
enum {
    FORMAT_AUTO,
    FORMAT_CSV,
    FORMAT_POINTS,
    FORMAT_MOODLE,
    FORMAT_CANVAS,
    FORMAT_GRADESCOPE,
    FORMAT_JUNIT,
    FORMAT_FEEDBACK,
    FORMAT_SOURCES /* writes a folder, and has no row in `formats` */
};

struct export_options {
    struct verb_shared shared;
    int format;
    char *into;
    char *output;
    char *out_of;
    char *project;
    char *column;
    char *groups;
    bool keep_marks;
    bool force;
    bool tests;
};

static const struct {
    const char *route;
    const char *file; /* the default output file; NULL for standard output */
} formats[] = {
    [FORMAT_AUTO] = {"results.csv", NULL},  [FORMAT_CSV] = {"results.csv", NULL},
    [FORMAT_POINTS] = {"points.csv", NULL}, [FORMAT_MOODLE] = {"moodle.csv", NULL},
    [FORMAT_CANVAS] = {"canvas.csv", NULL}, [FORMAT_GRADESCOPE] = {"gradescope.json", NULL},
    [FORMAT_JUNIT] = {"junit.xml", NULL},   [FORMAT_FEEDBACK] = {"feedback.zip", "feedback.zip"},
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct export_options),
    {.flag = "as",
     .type = OPT_CHOICE,
     .choices = "auto csv points moodle canvas gradescope junit feedback sources",
     .fallback = "auto",
     .help = "Format. csv: for a spreadsheet (the default without --into); points: a column "
             "for each criterion, which `testmesh adjust --from` reads back; moodle, canvas: for "
             "their gradebooks; gradescope: one project; junit: for a build server; feedback: a "
             "zip with a text for each student; sources: a folder with each student's files, for "
             "JPlag or Dolos",
     .offset = offsetof(struct export_options, format)},
    {.flag = "into",
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "Fill in this worksheet of Moodle, Canvas, Blackboard or Brightspace. Changed marks "
             "are listed, and the old file is kept as FILE.bak. Canvas needs -o",
     .offset = offsetof(struct export_options, into)},
    {.flag = "keep-marks",
     .type = OPT_BOOL,
     .help = "With --into: fill only empty cells",
     .offset = offsetof(struct export_options, keep_marks)},
    {.flag = "force",
     .type = OPT_BOOL,
     .help = "Fill in a worksheet, or write the table for Moodle or Canvas, although the node's "
             "data may be stale",
     .offset = offsetof(struct export_options, force)},
    {.flag = "groups",
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "With --into: Canvas's export of a group set; every member gets the group's mark",
     .offset = offsetof(struct export_options, groups)},
    {.flag = "output",
     .short_flag = 'o',
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "File for the export; - is standard output. By default feedback goes to feedback.zip, "
             "sources to the folder sources, and a worksheet back to its file. With --into and "
             "--as, it names the filled worksheet, unless it ends in .zip, .xml or .json",
     .offset = offsetof(struct export_options, output)},
    {.flag = "out-of",
     .type = OPT_STRING,
     .metavar = "MARK",
     .help =
         "The maximum mark, such as 100; by default that of the worksheet, else of the evaluation",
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
    .examples = "--into grades.csv --as feedback\n"
                "week-3 -o marks.csv\n",
    .about = "Writes the marks of an evaluation in a form that other programs read. A project "
             "without a mark has an empty cell, or for Canvas no row.",
    .rows = rows,
    .row_count = countof(rows),
};

/* ---- outputs --------------------------------------------------------------------------------- */

struct outputs {
    bool has_format;
    const char *format;    /* the file for the format of --as; NULL for standard output */
    const char *worksheet; /* the file for the filled worksheet; NULL replaces the input */
};

static bool is_same_type(const char *file, const char *route)
{
    const char *type = strrchr(file, '.');
    return type != NULL && strcasecmp(type, strrchr(route, '.')) == 0;
}

static bool is_named_like_workbook(const char *file)
{
    return file != NULL && (is_same_type(file, ".xlsx") || is_same_type(file, ".xls") ||
                            is_same_type(file, ".ods"));
}

/* Decides which output -o names. With both --into and --as, it names the worksheet unless it has
 * the format's extension, and that is one that no worksheet has. */
static struct outputs choose_outputs(const struct export_options *self)
{
    bool names_format =
        self->output != NULL &&
        (self->into == NULL || (self->format >= FORMAT_GRADESCOPE &&
                                is_same_type(self->output, formats[self->format].route)));
    return (struct outputs){.has_format = self->into == NULL || self->format != FORMAT_AUTO,
                            .format = names_format ? self->output : formats[self->format].file,
                            .worksheet = names_format ? NULL : self->output};
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat left, right;
    return a != NULL && b != NULL && stat(a, &left) == 0 && stat(b, &right) == 0 &&
           left.st_dev == right.st_dev && left.st_ino == right.st_ino;
}

static int check_options(const struct export_options *self, struct err *err)
{
    if (self->into == NULL && (self->keep_marks || self->groups != NULL))
        return err_set(err, ERR_INVALID, "%s needs --into FILE",
                       self->keep_marks ? "--keep-marks" : "--groups");
    if (self->format == FORMAT_SOURCES &&
        (self->into != NULL || self->project != NULL ||
         (self->output != NULL && strcmp(self->output, "-") == 0)))
        return err_set(err, ERR_INVALID,
                       "--as sources writes a folder for all projects, so it takes no --into, "
                       "--project or -o -");
    if (is_same_file(self->output, self->into) || is_same_file(self->output, self->groups))
        return err_set(err, ERR_INVALID,
                       "-o %s would overwrite an input; name another file. Without -o, a worksheet "
                       "that is not Canvas's is filled in place, and a copy is kept",
                       self->output);
    return 0;
}

/* ---- the export ------------------------------------------------------------------------------ */

static int export_format(struct http_client *http, const char *id,
                         const struct export_options *self, const char *out_of, const char *file,
                         struct err *err)
{
    owned_answer answer = {0};
    owned_buf path = BUF_INIT;
    owned_mem char *project = self->project ? resolve_project(http, id, self->project, err) : NULL;
    if (self->project != NULL && project == NULL)
        return err->code;
    buf_printf(&path, "/evaluation/%s/%s", id, formats[self->format].route);
    worksheet_add_query(&path, "out_of", out_of);
    worksheet_add_query(&path, "project", project);
    worksheet_add_query(&path, "column", self->column);
    worksheet_add_query(&path, "tests", self->tests ? "1" : NULL);
    bool is_for_platform = self->format == FORMAT_MOODLE || self->format == FORMAT_CANVAS;
    worksheet_add_query(&path, "force", self->force && is_for_platform ? "1" : NULL);
    /* Excel needs a byte-order mark to read non-ASCII letters. Programs that read standard output
     * would take it for data. */
    bool needs_bom = self->format <= FORMAT_POINTS && file != NULL && strcmp(file, "-") != 0;
    worksheet_add_query(&path, "bom", needs_bom ? "1" : NULL);
    const struct http_request request = {.path = buf_str(&path)};
    int rc = http_expect(http, &request, &answer, err);
    client_note_missing(&answer);
    if (rc == 0 && self->format == FORMAT_MOODLE)
        fputs("note: for a group assignment use --into; this table takes each folder's number for "
              "a participant's id\nnote: its rows override grades that were typed in Moodle\n",
              stderr);
    if (rc == 0 && self->format <= FORMAT_CANVAS && is_named_like_workbook(file))
        fputs("note: the file is CSV text, not a workbook; a spreadsheet opens it if its name ends "
              "in .csv\n",
              stderr);
    return rc != 0 ? rc : worksheet_write(file, &answer.body, err);
}

static int report_without_mark(const json_t *document, struct err *err)
{
    owned_result result = {0};
    owned_buf names = BUF_INIT;
    if (result_read(&result, document, err) != 0)
        return err->code;
    for (size_t p = 0; p < result.project_count; p++) {
        if (result_find_mark(&result.projects[p]) != NULL)
            continue;
        buf_puts(&names, names.len > 0 ? "; " : "");
        text_safe(result.projects[p].label, NAME_SHOWN, &names);
    }
    if (names.len > 0)
        fprintf(stderr, "note: without a mark, and so not in the table: %s\n", buf_str(&names));
    return 0;
}

/* Fills in the worksheet, if any, and then exports the format with that worksheet's maximum
 * mark. */
static int export_all(struct http_client *http, const char *id, const struct export_options *self,
                      const json_t *document, struct err *err)
{
    owned_buf out_of = BUF_INIT;
    const struct outputs outputs = choose_outputs(self);
    const struct worksheet_options worksheet = {.file = self->into,
                                                .output = outputs.worksheet,
                                                .column = self->column,
                                                .out_of = self->out_of,
                                                .groups = self->groups,
                                                .keeps_marks = self->keep_marks,
                                                .is_forced = self->force,
                                                .document = document};
    if (self->into != NULL && worksheet_fill_in(http, id, &worksheet, &out_of, err) != 0)
        return err->code;
    if (outputs.has_format &&
        export_format(http, id, self, out_of.len > 0 ? buf_str(&out_of) : self->out_of,
                      outputs.format, err) != 0)
        return err->code;
    return self->format == FORMAT_CANVAS ? report_without_mark(document, err) : 0;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct export_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = check_options(self, &err) == 0 ? verb_connect(&self->shared, &err) : NULL;
    const char *wanted = opt_list_at(operands, 0);
    owned_mem char *id = resolve_for_export(http, &self->shared, wanted, &err);
    if (id == NULL)
        return verb_fail(&err);
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_json *document = client_get_json(http, path, &err);
    if (document == NULL)
        return verb_fail(&err);
    namesakes_report(http, document, wanted != NULL && !str_starts_with(id, wanted));
    if (self->format == FORMAT_SOURCES)
        return sources_write(http, document, self->output ? self->output : "sources", &err) != 0
                   ? verb_fail(&err)
                   : CLI_PASSED;
    verb_warn(document);
    (void)client_note_unfinished(http, document);
    bool is_withheld = warnings_withheld(document) != NULL;
    bool has_marks = self->format != FORMAT_JUNIT || self->into != NULL;
    if (is_withheld && has_marks)
        fputs("testmesh: there are no marks, so nothing was written\n", stderr);
    else if (export_all(http, id, self, document, &err) != 0)
        return verb_fail(&err);
    return is_withheld ? CLI_USAGE : CLI_PASSED;
}

const struct cli_verb export_verb = {.name = "export",
                                     .summary = "Write marks and feedback for other programs",
                                     .table = &table,
                                     .target_size = sizeof(struct export_options),
                                     .operands_max = 1,
                                     .without_node = TEMPORARY_NODE_READS,
                                     .run = run};
