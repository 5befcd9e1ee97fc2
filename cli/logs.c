#include "cli/client.h"
#include "cli/verb.h"
#include "cli/resolve.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <time.h>

struct logs_options {
    struct verb_shared shared;
    bool full;
    bool follow;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct logs_options),
    {.flag = "full",
     .type = OPT_BOOL,
     .help = "No effect: the whole stored output is always printed",
     .offset = offsetof(struct logs_options, full)},
    {.flag = "follow",
     .short_flag = 'f',
     .type = OPT_BOOL,
     .help = "Keep printing the output of a running module until it ends",
     .offset = offsetof(struct logs_options, follow)},
};

static const struct opt_table table = {
    .program = "testmesh logs",
    .usage = "[options] [ID | NAME] PROJECT MODULE",
    .examples = "my-project tests/test_cart.py\n",
    .about = "Prints the output of a module's tests, by default in the latest evaluation.",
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

/* An earlier release answers with the whole log, once the module has ended. */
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
        owned_json *piece = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
        if (json_object_get(piece, "next") == NULL) {
            verb_print_safe(&answer.body);
            return 0;
        }
        if (from > 0 && json_in_int(piece, "next", 0) > 0 && json_in_int(piece, "from", 0) == 0)
            fputs("\ntestmesh: the module runs again, from its start\n", stderr);
        int64_t next = print_piece(piece);
        goes_on = json_in_bool(piece, "running", false) || next != from;
        from = next;
    }
    return 0;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct logs_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    bool is_named = operands->count > 2;
    char **module = operands->items + is_named;
    owned_mem char *id =
        resolve_evaluation(http, &self->shared, is_named ? operands->items[0] : NULL, &err);
    owned_mem char *project = resolve_project(http, id, module[0], &err);
    if (project == NULL)
        return verb_fail(&err);
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s/logs/", id);
    http_escape(project, "", &path);
    buf_putc(&path, '/');
    http_escape(module[1], "/", &path);
    if (self->full && !self->follow)
        buf_puts(&path, "?full=1");
    if (self->follow)
        return follow(http, buf_str(&path), &err) == 0 ? CLI_PASSED : verb_fail(&err);
    owned_answer answer = {0};
    struct http_request request = {.path = buf_str(&path)};
    if (http_expect(http, &request, &answer, &err) != 0)
        return verb_fail(&err);
    verb_print_safe(&answer.body);
    return CLI_PASSED;
}

const struct cli_verb logs_verb = {.name = "logs",
                                   .summary = "Print the output of a module",
                                   .table = &table,
                                   .target_size = sizeof(struct logs_options),
                                   .operands_min = 2,
                                   .operands_max = 3,
                                   .without_node = TEMPORARY_NODE_READS,
                                   .run = run};
