/* The command `testmesh adjust`, with which an instructor sets the mark of one project by hand, or
 * removes such an adjustment, or gives points for criteria. The node stores both beside the
 * automatic mark, which is called "nota" in its JSON. */
#include "cli/edit.h"
#include "cli/points.h"
#include "cli/resolve.h"
#include "cli/tabular.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <stdlib.h>
#include <string.h>

#define NAME_SHOWN      200                /* bytes */
#define TABLE_BYTES_MAX ((size_t)16 << 20) /* the node has a lower limit, and states it */

struct adjust_options {
    struct verb_shared shared;
    struct opt_list points;
    char *from;
    char *comment;    /* NULL if it is empty */
    bool has_comment; /* even an empty one */
    bool undo;
    bool is_dry_run;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct adjust_options),
    {.flag = "points",
     .type = OPT_LIST,
     .metavar = "CRITERION=N",
     .help = "Give points for a criterion; style= clears them, and style alone changes only the "
             "comment",
     .offset = offsetof(struct adjust_options, points)},
    {.flag = "from",
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "Read all students' points and comments from the table of `testmesh export --as "
             "points`, and list the changes. Empty and unedited cells change nothing. A wrong row, "
             "or an edit of a value that has changed since the export, refuses the whole table",
     .offset = offsetof(struct adjust_options, from)},
    {.flag = "comment",
     .short_flag = 'm',
     .type = OPT_STRING,
     .metavar = "TEXT",
     .help = "Why the mark is adjusted, or a comment on the one criterion of --points; the student "
             "reads it in the feedback. '' removes a criterion's comment",
     .offset = offsetof(struct adjust_options, comment),
     .is_set_offset = offsetof(struct adjust_options, has_comment)},
    {.flag = "undo",
     .type = OPT_BOOL,
     .help = "Remove the adjustment, so that the automatic mark counts again; points stay",
     .offset = offsetof(struct adjust_options, undo)},
    {.flag = "dry-run",
     .type = OPT_BOOL,
     .help = "Show what would change, and change nothing",
     .offset = offsetof(struct adjust_options, is_dry_run)},
};

static const struct opt_table table = {
    .program = "testmesh adjust",
    .usage = "[options] ID|NAME [PROJECT [MARK]]",
    .examples = "week-3 'Ana Silva' 15.5 --comment 'A typo in a name'\n"
                "week-3 'Ana Silva' --undo\n"
                "week-3 'Ana Silva' --points style=3 --comment 'Unclear names'\n"
                "week-3 --from points.csv\n",
    .about = "Sets the mark of one project, on the scale of the evaluation or assignment, or gives "
             "points for the criteria of `testmesh criteria`. An adjusted mark replaces the whole "
             "mark, including points and the deduction for lateness. Exports "
             "use it, and the automatic mark stays visible. `testmesh rerun` keeps "
             "adjustments and points; another `testmesh run` starts without them. In an "
             "assignment, PROJECT may be a name, an e-mail address, a student number or an id.",
    .rows = rows,
    .row_count = countof(rows),
};

/* Appends the JSON body that sets a mark, which may be written "15.5" or "15,5". A sign is refused,
 * because "+2" is probably not meant as the mark 2. */
static int put_body(const char *mark, const char *comment, struct buf *out, struct err *err)
{
    owned_mem char *number = mem_strdup(mark);
    char *comma = strchr(number, ','), *end;
    struct json_out json;
    if (comma != NULL)
        *comma = '.';
    double value = strtod(number, &end);
    if (end == number || *end != '\0' || strspn(number, "0123456789.") != strlen(number) ||
        value > RESULT_SCALE_MAX)
        return err_set(err, ERR_INVALID, "\"%.40s\" is not a mark such as 15.5", mark);
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_real(&json, "mark", value, 5);
    json_out_key_str(&json, "comment", comment);
    json_out_close_object(&json);
    return 0;
}

/* Adds one value of --points to `points`, and the comment, if any, to `comments`. The node
 * validates names and numbers. */
static int add_points(const char *word, const char *comment, json_t *points, json_t *comments,
                      struct err *err)
{
    const char *equals = strrchr(word, '=');
    owned_mem char *name = mem_strndup(word, equals ? (size_t)(equals - word) : strlen(word));
    if (equals == NULL && comment == NULL)
        return err_set(err, ERR_INVALID, "--points %.80s: write CRITERION=N, such as style=3",
                       word);
    if (json_object_get(points, name) != NULL)
        return err_set(err, ERR_INVALID, "--points names %.80s twice", name);
    if ((equals != NULL && json_object_set_new(points, name, json_string(equals + 1)) != 0) ||
        (comment != NULL && json_object_set_new(comments, name, json_string(comment)) != 0))
        return err_set(err, ERR_INVALID, "--points and --comment must be text in UTF-8");
    return 0;
}

static int put_points_body(const struct adjust_options *self, struct buf *out, struct err *err)
{
    owned_json *body = json_pack("{s:{},s:{}}", "points", "comments");
    const char *comment = self->has_comment && self->comment == NULL ? "" : self->comment;
    if (comment != NULL && self->points.count > 1)
        return err_set(err, ERR_INVALID,
                       "a comment belongs to one criterion: give it with that --points alone, and "
                       "the other points in a second command");
    for (size_t i = 0; i < self->points.count; i++)
        if (add_points(self->points.items[i], comment, json_object_get(body, "points"),
                       json_object_get(body, "comments"), err) != 0)
            return err->code;
    owned_mem char *text = json_dumps(body, 0);
    buf_puts(out, text);
    return 0;
}

static int read_table(const struct adjust_options *self, const char *project, struct buf *out,
                      struct err *err)
{
    if (project != NULL || self->points.count > 0 || self->comment != NULL || self->undo)
        return err_set(err, ERR_INVALID, "--from takes no project, --points, --comment or --undo");
    if (file_read(self->from, TABLE_BYTES_MAX, out, err) == 0)
        return 0;
    err->code = ERR_INVALID;
    return err_wrap(err, "--from");
}

static int build_request_body(const struct adjust_options *self, const struct opt_list *operands,
                              struct buf *body, struct err *err)
{
    const char *project = opt_list_at(operands, 1), *mark = opt_list_at(operands, 2);
    if (self->from != NULL)
        return read_table(self, project, body, err);
    if (project == NULL)
        return err_set(err, ERR_INVALID, "name a PROJECT, or give --from FILE");
    if (self->undo && self->points.count > 0)
        return err_set(err, ERR_INVALID,
                       "--undo removes only an adjusted mark; --points style= clears points");
    if (self->undo && (mark != NULL || self->comment != NULL))
        return err_set(err, ERR_INVALID, "--undo takes neither a mark nor a comment");
    if (self->undo)
        return 0;
    if (self->points.count > 0 && mark != NULL)
        return err_set(err, ERR_INVALID,
                       "%.80s: give either a whole mark, or --points before each criterion", mark);
    if (self->points.count > 0)
        return put_points_body(self, body, err);
    if (mark == NULL || self->comment == NULL)
        return err_set(err, ERR_INVALID,
                       "give the new mark and --comment TEXT, or --undo; for a criterion, give "
                       "--points style=3, or --points style --comment TEXT");
    return put_body(mark, self->comment, body, err);
}

static void put_mark(const json_t *mark, struct buf *out)
{
    if (json_is_number(mark))
        text_mark(json_number_value(mark), out);
    else
        buf_puts(out, "none");
}

static void put_adjustment(const json_t *response, struct buf *out)
{
    const json_t *mark = json_object_get(response, "mark");
    text_safe(json_in_str(response, "project", ""), NAME_SHOWN, out);
    buf_puts(out, ": ");
    if (mark != NULL) {
        put_mark(mark, out);
        buf_printf(out, " of %g; ", json_in_real(response, "scale", RESULT_SCALE));
    } else {
        buf_puts(out, "not adjusted; ");
    }
    buf_puts(out, "automatic mark: ");
    put_mark(json_object_get(response, "nota"), out);
    buf_putc(out, '\n');
}

/* The response to an adjustment has no points, so they are read from the evaluation. The edit has
 * succeeded even if that fails. */
static void put_project(struct http_client *http, const char *id, const json_t *response,
                        struct buf *out)
{
    struct err ignored = ERR_INIT;
    const char *name = json_in_str(response, "project", "");
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_json *document =
        points_have_criteria(response) ? NULL : client_get_json(http, path, &ignored);
    const json_t *project =
        document != NULL ? json_object_get(json_object_get(document, "projects"), name) : response;
    if (points_have_criteria(project))
        points_put_student(project, name, json_in_real(response, "scale", RESULT_SCALE), out);
    else
        put_adjustment(response, out);
}

static void add_value(struct tabular *cells, const json_t *value)
{
    if (json_is_number(value))
        tabular_add(cells, TEXT_PLAIN, "%.10g", json_number_value(value));
    else
        tabular_add(cells, TEXT_PLAIN, "%s",
                    json_is_string(value) ? json_string_value(value) : "-");
}

/* Appends a heading and a list of cells whose values are not the stored ones, unless it is empty.
 */
static void put_cells(const json_t *list, const char *heading, const char *stored_title,
                      const char *sent_title, struct buf *out)
{
    const struct tabular_column columns[] = {
        {.title = "student", .kind = TABULAR_TEXT},
        {.title = "column", .kind = TABULAR_TEXT},
        {.title = stored_title, .kind = TABULAR_NAME},
        {.title = sent_title, .kind = TABULAR_NOTE},
    };
    owned_tabular cells = {.columns = columns, .column_count = countof(columns)};
    if (json_array_size(list) == 0)
        return;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *cell = json_array_get(list, i);
        bool is_comment = strcmp(json_in_str(cell, "field", ""), "comments") == 0;
        tabular_add(&cells, TEXT_PLAIN, "%s", json_in_str(cell, "name", ""));
        tabular_add(&cells, TEXT_PLAIN, "%s%s", json_in_str(cell, "criterion", ""),
                    is_comment ? " comment" : "");
        add_value(&cells, json_object_get(cell, "stored"));
        add_value(&cells, json_object_get(cell, "sent"));
    }
    buf_puts(out, heading);
    tabular_put(&cells, verb_width(), false, out);
}

static void put_import(const json_t *response, bool is_dry_run, struct buf *out)
{
    buf_printf(out, "filled rows: %lld; points or comments %s: %zu\n",
               (long long)json_in_int(response, "rows", 0), is_dry_run ? "to change" : "changed",
               json_array_size(json_object_get(response, "applied")));
    put_cells(json_object_get(response, "applied"), "", "old", "new", out);
    put_cells(json_object_get(response, "skipped"),
              "these cells were not edited, so the newer values stay:\n", "stored", "in the table",
              out);
}

static int send_edit(struct http_client *http, const char *id, struct http_request request,
                     bool is_dry_run, struct err *err)
{
    owned_buf text = BUF_INIT;
    owned_buf last = BUF_INIT;
    owned_mem char *path = mem_printf("%s%s", is_dry_run ? "/preview" : "", request.path);
    request.path = path;
    owned_json *response = edit_send(http, id, request, err);
    if (response == NULL)
        return err->code;
    if (request.table != NULL)
        put_import(response, is_dry_run, &text);
    else if (is_dry_run && !points_have_criteria(response))
        put_adjustment(response, &text); /* the evaluation would show the old mark */
    else
        put_project(http, id, response, &text);
    verb_print(&text);
    edit_print(response);
    buf_puts(&last, is_dry_run ? EDIT_DRY_RUN_LINE : "");
    verb_print(&last);
    return 0;
}

static int edit_project(struct http_client *http, const char *id, const struct adjust_options *self,
                        const char *wanted, const struct buf *body, struct err *err)
{
    owned_buf path = BUF_INIT;
    owned_mem char *project = resolve_project(http, id, wanted, err);
    if (project == NULL)
        return err->code;
    buf_puts(&path, self->points.count > 0 ? "/points/" : "/marks/");
    percent_encode(project, "", &path);
    const struct http_request request = {.method = self->undo ? "DELETE" : "PUT",
                                         .path = buf_str(&path),
                                         .json = self->undo ? NULL : buf_str(body)};
    return send_edit(http, id, request, self->is_dry_run, err);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct adjust_options *self = options;
    struct err err = ERR_INIT;
    owned_buf body = BUF_INIT;
    if (build_request_body(self, operands, &body, &err) != 0)
        return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = resolve_evaluation(http, &self->shared, operands->items[0], &err);
    if (id == NULL)
        return verb_fail(&err);
    const struct http_request upload = {.method = "POST", .path = "/points", .table = &body};
    int rc = self->from != NULL ? send_edit(http, id, upload, self->is_dry_run, &err)
                                : edit_project(http, id, self, operands->items[1], &body, &err);
    return rc != 0 ? verb_fail(&err) : CLI_PASSED;
}

const struct cli_verb adjust_verb = {.name = "adjust",
                                     .summary = "Set a mark or give points by hand",
                                     .table = &table,
                                     .target_size = sizeof(struct adjust_options),
                                     .operands_min = 1,
                                     .operands_max = 3,
                                     .without_node = TEMPORARY_NODE_READS,
                                     .run = run};
