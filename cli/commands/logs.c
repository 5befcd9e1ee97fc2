#include "cli/client.h"
#include "cli/verb.h"
#include "cli/resolve.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <string.h>
#include <time.h>

struct logs_options {
    struct verb_shared shared;
    bool follow;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct logs_options),
    {.flag = "follow",
     .short_flag = 'f',
     .type = OPT_BOOL,
     .help = "Keep printing the output of a running module until it ends",
     .offset = offsetof(struct logs_options, follow)},
};

static const struct opt_table table = {
    .program = "testmesh logs",
    .usage = "[options] [ID | NAME] [PROJECT MODULE]",
    .examples = "my-project\n"
                "my-project tests/test_cart.py\n",
    .about = "Prints the output of a module's tests, or else that of all failed modules, by default "
             "in the latest evaluation.",
    .rows = rows,
    .row_count = countof(rows),
};

#define WAIT_S   20  /* that a node holds its answer until there is more */
#define PAUSE_MS 500 /* before one that has stopped answering is asked again */

/* Prints a piece and returns where the next one begins. */
static int64_t print_piece(const json_t *piece)
{
    owned_buf text = BUF_INIT;
    int64_t left_out = json_in_int(piece, "left_out", 0);
    if (left_out > 0)
        buf_printf(&text, "\n[... %lld bytes left out ...]\n", (long long)left_out);
    buf_puts(&text, json_in_str(piece, "text", ""));
    if (json_in_str(piece, "note", NULL) != NULL)
        buf_printf(&text, "\n[%s]\n", json_in_str(piece, "note", ""));
    verb_print_safe(&text);
    fflush(stdout);
    return json_in_int(piece, "next", 0);
}

/* Asks for more. Where the node dies meanwhile another one takes over, and what runs there begins
 * anew. */
static int ask_again(struct http_client *http, const struct http_request *request,
                     struct http_answer *answer, struct err *err)
{
    uint64_t since_ms = clock_mono_ms();
    while (client_may_return(err, since_ms)) {
        http_turn(http);
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000}, NULL);
        if (http_expect(http, request, answer, err) == 0)
            return 0;
    }
    return err->code;
}

static int follow(struct http_client *http, const char *path, struct err *err)
{
    int64_t from = 0;
    bool is_known = false; /* the node has answered before */
    for (bool goes_on = true; goes_on;) {
        owned_answer answer = {0};
        owned_mem char *at = mem_printf("%s?from=%lld&wait=%d", path, (long long)from, WAIT_S);
        const struct http_request request = {.path = at};
        if (http_expect(http, &request, &answer, err) != 0 &&
            (!is_known || ask_again(http, &request, &answer, err) != 0))
            return err->code;
        is_known = true;
        owned_json *piece = json_in_parse(buf_str(&answer.body), answer.body.len, err);
        if (piece == NULL)
            return err->code;
        if (from > 0 && json_in_int(piece, "next", 0) > 0 && json_in_int(piece, "from", 0) == 0)
            fputs("\ntestmesh: the module runs again, from its start\n", stderr);
        int64_t next = print_piece(piece);
        goes_on = (json_in_bool(piece, "running", false) || next != from) &&
                  json_object_get(piece, "note") == NULL;
        from = next;
    }
    return 0;
}

static int print_module(const struct logs_options *self, struct http_client *http, const char *id,
                        const char *project, const char *module, struct err *err)
{
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s/logs/", id);
    percent_encode(project, "", &path);
    buf_putc(&path, '/');
    percent_encode(module, "/", &path);
    if (self->follow)
        return follow(http, buf_str(&path), err);
    owned_answer answer = {0};
    if (http_expect(http, &(struct http_request){.path = buf_str(&path)}, &answer, err) != 0)
        return err->code;
    verb_print_safe(&answer.body);
    return 0;
}

/* Prints a title and the output, or else the reason why there is none. */
static int print_titled(const struct logs_options *self, struct http_client *http,
                        const struct result *result, const struct result_module *module,
                        struct err *err)
{
    const struct result_project *project = &result->projects[module->project];
    owned_buf text = BUF_INIT;
    buf_printf(&text, "==> %s %s: %s <==\n", project->label, module->path, module->outcome);
    verb_print_safe(&text);
    buf_clear(&text);
    int rc = print_module(self, http, result->id, project->name, module->path, err);
    if (rc != 0 && rc != ERR_NOT_FOUND)
        return rc;
    if (rc != 0)
        buf_printf(&text, "[%s]\n%s", err->text, module->message);
    buf_putc(&text, '\n');
    verb_print_safe(&text);
    return 0;
}

/* The first cancelled module is included, for the node's explanation. */
static int print_failed(const struct logs_options *self, struct http_client *http, const char *id,
                        struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_json *document = client_get_json(http, path, err);
    owned_result result = {0};
    size_t printed = 0, cancelled = 0;
    if (document == NULL || result_read(&result, document, err) != 0)
        return err->code;
    for (size_t i = 0; i < result.module_count; i++) {
        const struct result_module *module = &result.modules[i];
        bool is_wanted = strcmp(module->outcome, "cancelled") == 0
                             ? cancelled++ == 0
                             : module->counts.failed + module->counts.errors > 0;
        if (!is_wanted || module->state != RESULT_DONE)
            continue;
        if (print_titled(self, http, &result, module, err) != 0)
            return err->code;
        printed++;
    }
    if (cancelled > 1)
        printf("%zu modules were cancelled\n", cancelled);
    if (printed == 0)
        printf("no module has failed%s; `testmesh show %s --modules` lists the modules\n",
               result.final ? "" : " so far", id);
    (void)client_note_unfinished(http, document);
    return 0;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct logs_options *self = options;
    struct err err = ERR_INIT;
    if (self->follow && operands->count < 2) {
        err_set(&err, ERR_INVALID, "--follow needs PROJECT and MODULE");
        return verb_fail(&err);
    }
    owned_http *http = verb_connect(&self->shared, &err);
    bool is_named = operands->count % 2 == 1;
    owned_mem char *id =
        resolve_evaluation(http, &self->shared, is_named ? operands->items[0] : NULL, &err);
    if (operands->count < 2)
        return id != NULL && print_failed(self, http, id, &err) == 0 ? CLI_PASSED : verb_fail(&err);
    char **module = operands->items + is_named;
    owned_mem char *project = resolve_project(http, id, module[0], &err);
    if (project == NULL || print_module(self, http, id, project, module[1], &err) != 0)
        return verb_fail(&err);
    return CLI_PASSED;
}

const struct cli_verb logs_verb = {.name = "logs",
                                   .summary = "Print the output of a module, or of the failed ones",
                                   .table = &table,
                                   .target_size = sizeof(struct logs_options),
                                   .operands_max = 3,
                                   .without_node = TEMPORARY_NODE_READS,
                                   .run = run};
