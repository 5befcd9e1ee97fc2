/* The command `testmesh adjust`, with which an instructor sets the mark of one project by hand, or
 * removes such an adjustment. The node stores the adjustment beside the automatic mark, which is
 * called "nota" in its JSON. */
#include "cli/edit.h"
#include "cli/resolve.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

#define NAME_SHOWN 200 /* bytes */

struct adjust_options {
    struct verb_shared shared;
    char *comment;
    bool undo;
    bool is_dry_run;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct adjust_options),
    {.flag = "comment",
     .short_flag = 'm',
     .type = OPT_STRING,
     .metavar = "TEXT",
     .help = "Why the mark is adjusted; the student reads it in the feedback",
     .offset = offsetof(struct adjust_options, comment)},
    {.flag = "undo",
     .type = OPT_BOOL,
     .help = "Remove the adjustment, so that the automatic mark counts again",
     .offset = offsetof(struct adjust_options, undo)},
    EDIT_DRY_RUN_ROW(struct adjust_options),
};

static const struct opt_table table = {
    .program = "testmesh adjust",
    .usage = "[options] ID|NAME PROJECT [MARK]",
    .examples = "week-3 'Ana Silva' 15.5 --comment 'A typo in a name'\n"
                "week-3 'Ana Silva' --undo\n",
    .about = "Sets the mark of one project, on the scale of the evaluation or assignment. Exports "
             "use the adjusted mark, and the automatic mark stays visible. `testmesh rerun` keeps "
             "adjustments; another `testmesh run` starts without them. In an "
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

static int build_request_body(const struct adjust_options *self, const char *mark, struct buf *body,
                              struct err *err)
{
    if (self->undo && (mark != NULL || self->comment != NULL))
        return err_set(err, ERR_INVALID, "--undo takes neither a mark nor a comment");
    if (self->undo)
        return 0;
    if (mark == NULL || self->comment == NULL)
        return err_set(err, ERR_INVALID, "give the new mark and --comment TEXT, or --undo");
    return put_body(mark, self->comment, body, err);
}

static void put_mark(const json_t *mark, struct buf *out)
{
    if (json_is_number(mark))
        text_mark(json_number_value(mark), out);
    else
        buf_puts(out, "none");
}

static void print_response(const json_t *response)
{
    owned_buf line = BUF_INIT;
    const json_t *mark = json_object_get(response, "mark");
    text_safe(json_in_str(response, "project", ""), NAME_SHOWN, &line);
    buf_puts(&line, ": ");
    if (mark != NULL) {
        put_mark(mark, &line);
        buf_printf(&line, " of %g; ", json_in_real(response, "scale", RESULT_SCALE));
    } else {
        buf_puts(&line, "not adjusted; ");
    }
    buf_puts(&line, "automatic mark: ");
    put_mark(json_object_get(response, "nota"), &line);
    buf_putc(&line, '\n');
    verb_print(&line);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct adjust_options *self = options;
    struct err err = ERR_INIT;
    owned_buf body = BUF_INIT;
    owned_buf path = BUF_INIT;
    if (build_request_body(self, opt_list_at(operands, 2), &body, &err) != 0)
        return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = self->is_dry_run && http != NULL
                             ? resolve_assignment(http, operands->items[0], &err)
                             : resolve_evaluation(http, &self->shared, operands->items[0], &err);
    if (id == NULL && self->is_dry_run && err.code == ERR_NOT_FOUND)
        err_wrap(&err, "--dry-run needs an assignment");
    owned_mem char *project = resolve_project(http, id, operands->items[1], &err);
    if (project == NULL)
        return verb_fail(&err);
    if (!self->is_dry_run)
        buf_printf(&path, "/evaluation/%s", id);
    buf_puts(&path, "/marks/");
    http_escape(project, "", &path);
    const struct http_request request = {.method = self->undo ? "DELETE" : "PUT",
                                         .path = buf_str(&path),
                                         .json = self->undo ? NULL : buf_str(&body)};
    if (self->is_dry_run)
        return edit_preview(http, id, request, &err) != 0 ? verb_fail(&err) : CLI_PASSED;
    owned_json *response = client_ask_json(http, &request, &err);
    if (response == NULL)
        return verb_fail(&err);
    print_response(response);
    edit_print(response);
    return CLI_PASSED;
}

const struct cli_verb adjust_verb = {.name = "adjust",
                                     .summary = "Set the mark of a project by hand",
                                     .table = &table,
                                     .target_size = sizeof(struct adjust_options),
                                     .operands_min = 2,
                                     .operands_max = 3,
                                     .without_node = TEMPORARY_NODE_READS,
                                     .run = run};
