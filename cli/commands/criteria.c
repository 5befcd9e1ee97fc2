/* The command `testmesh criteria`, which shows, sets or removes the criteria of a class or an
 * assignment. The node validates their names and points. */
#include "cli/edit.h"
#include "cli/points.h"
#include "cli/resolve.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <string.h>

struct criteria_options {
    struct verb_shared shared;
    bool clears;
    bool is_dry_run;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct criteria_options),
    {.flag = "clear",
     .type = OPT_BOOL,
     .help = "Remove all criteria, so that the tests alone give the marks",
     .offset = offsetof(struct criteria_options, clears)},
    EDIT_DRY_RUN_ROW(struct criteria_options),
    VERB_JSON_ROW(struct criteria_options, "Print the current criteria as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh criteria",
    .usage = "[options] ID|NAME [CRITERION=POINTS…]",
    .examples = "week-3 tests=10 style=4 report=6\n"
                "week-3\n",
    .about = "Divides the mark of a class or an assignment between the tests and criteria that you "
             "mark by hand, with `testmesh adjust --points`. The list replaces the current "
             "criteria, and must include tests=POINTS; without a list, the command shows them. A "
             "student has no mark until every criterion has points. A removed criterion keeps its "
             "points, uncounted.",
    .rows = rows,
    .row_count = countof(rows),
};

/* Appends the JSON body for the operands that follow the evaluation's name. */
static int put_body(const struct opt_list *operands, struct buf *out, struct err *err)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_array(&json, "criteria");
    for (size_t i = 1; i < operands->count; i++) {
        const char *word = operands->items[i], *equals = strrchr(word, '=');
        if (equals == NULL)
            return err_set(err, ERR_INVALID, "\"%.80s\" is not a criterion such as style=4", word);
        owned_mem char *name = mem_strndup(word, (size_t)(equals - word));
        json_out_open_object(&json);
        json_out_key_str(&json, "name", name);
        json_out_key_str(&json, "max", equals + 1);
        json_out_close_object(&json);
    }
    json_out_close_array(&json);
    json_out_close_object(&json);
    return 0;
}

static int check_options(const struct criteria_options *self, bool has_list, struct err *err)
{
    if (self->clears && has_list)
        return err_set(err, ERR_INVALID,
                       "--clear removes all criteria; to remove one, list the others without it");
    if (self->shared.json && (self->clears || has_list))
        return err_set(err, ERR_INVALID, "--json only shows the criteria, and takes no change");
    if (self->is_dry_run && !self->clears && !has_list)
        return err_set(err, ERR_INVALID, "--dry-run needs new criteria or --clear");
    return 0;
}

static void print_criteria(const json_t *object)
{
    owned_buf line = BUF_INIT;
    points_put_criteria(object, &line);
    buf_puts(&line, line.len > 0 ? "\n" : "no criteria: the tests alone give the marks\n");
    verb_print(&line);
}

static int show_criteria(struct http_client *http, const char *id, bool is_json, struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_json *document = client_get_json(http, path, err);
    if (document == NULL)
        return err->code;
    owned_json *shown = json_pack("{s:[]}", "criteria");
    json_object_update_existing(shown, document);
    if (is_json)
        verb_print_json(shown);
    else
        print_criteria(shown);
    return 0;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct criteria_options *self = options;
    struct err err = ERR_INIT;
    owned_buf body = BUF_INIT;
    bool has_list = operands->count > 1;
    if (check_options(self, has_list, &err) != 0 || put_body(operands, &body, &err) != 0)
        return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id =
        resolve_for_edit(http, &self->shared, operands->items[0], self->is_dry_run, &err);
    if (id == NULL)
        return verb_fail(&err);
    if (!has_list && !self->clears)
        return show_criteria(http, id, self->shared.json, &err) != 0 ? verb_fail(&err) : CLI_PASSED;
    const struct http_request request = {.method = has_list ? "PUT" : "DELETE",
                                         .path = "/criteria",
                                         .json = has_list ? buf_str(&body) : NULL};
    if (self->is_dry_run)
        return edit_preview(http, id, request, &err) != 0 ? verb_fail(&err) : CLI_PASSED;
    owned_json *response = edit_send(http, id, request, &err);
    if (response == NULL)
        return verb_fail(&err);
    print_criteria(response);
    edit_print(response);
    return CLI_PASSED;
}

const struct cli_verb criteria_verb = {.name = "criteria",
                                       .summary = "Divide marks between tests and points by hand",
                                       .table = &table,
                                       .target_size = sizeof(struct criteria_options),
                                       .operands_min = 1,
                                       .operands_max = SIZE_MAX,
                                       .without_node = TEMPORARY_NODE_READS,
                                       .run = run};
