/* operator: what only who runs a node may ask of it: to join a mesh, to take no more work, to
 * leave. The node's data folder has the token that proves it. */
#include "cli/client.h"
#include "cli/leave.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/tokens.h"

#include <stdio.h>
#include <string.h>

#define TOKEN_MAX 4096 /* of the file */

struct operator_options {
    struct verb_shared shared;
    char *data;
    char *token_file;
};

static const struct opt_row rows[] = {
    {.flag = "node",
     .short_flag = 'n',
     .env = "TESTMESH_NODE",
     .type = OPT_STRING,
     .metavar = "URL",
     .help = "The node to act on; the default is " DEFAULT_NODE_URL,
     .offset = offsetof(struct operator_options, shared.node)},
    {.flag = "data",
     .short_flag = 'd',
     .env = "TESTMESH_DATA",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "The data folder of the node, which contains its token; by default that of `testmesh "
             "node`",
     .offset = offsetof(struct operator_options, data)},
    {.flag = "operator-token-file",
     .env = "TESTMESH_OPERATOR_TOKEN_FILE",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "The file with the token, instead of operator.token in the data folder",
     .offset = offsetof(struct operator_options, token_file)},
};

static const struct opt_table join_table = {
    .program = "testmesh join",
    .usage = "[options] HOST:PORT",
    .examples = "192.168.1.20:5001 --data my-node\n",
    .about = "Makes the node join the mesh at an address: HOST:PORT, a name, or dns:NAME for all "
             "addresses of a name. The node keeps trying until it stops; to join at every start, "
             "use --join of `testmesh node`.",
    .rows = rows,
    .row_count = countof(rows),
};

static const struct opt_table drain_table = {
    .program = "testmesh drain",
    .usage = "[options]",
    .examples = "--data my-node\n",
    .about = "Makes the node run no more tests. Running modules finish, and other work goes to "
             "other nodes. The node stays in the mesh and serves requests.",
    .rows = rows,
    .row_count = countof(rows),
};

static const struct opt_table leave_table = {
    .program = "testmesh leave",
    .usage = "[options]",
    .examples = "--data my-node\n",
    .about = "Drains the node, makes it leave the mesh and stops it. Waits until the other nodes "
             "have hashed their copies of all its files, and shows the progress. Use it before you "
             "delete a data folder: after a signal, they hash for only five seconds.",
    .rows = rows,
    .row_count = countof(rows),
};

static const struct opt_table retire_table = {
    .program = "testmesh retire",
    .usage = "[options] NODE...",
    .examples = "node-3 --data my-node\n",
    .about = "Tells the mesh that dead or stopped nodes will not return, which ends the warnings "
             "and refusals that they cause. Run it on any other full node. NODE is a name, an "
             "address or an id. A retired node that does return is a member again.",
    .rows = rows,
    .row_count = countof(rows),
};

static const struct opt_table acknowledge_table = {
    .program = "testmesh acknowledge",
    .usage = "[options] LOSS|all",
    .examples = "all --data my-node\n",
    .about = "Accepts that data of the node is lost, and ends the warnings about it. `testmesh "
             "mesh` lists the losses. A lost attempt then no longer counts, so another attempt of "
             "the student takes its place.",
    .rows = rows,
    .row_count = countof(rows),
};

static int keep_first(void *arg, const char *token, struct err *err)
{
    char **kept = arg;
    (void)err;
    if (*kept == NULL)
        *kept = mem_strdup(token);
    return 0;
}

/* A token from the folder of this machine's node is for this machine: whoever names another node
 * must name the file, too. Returns owned. */
static char *read_token(const struct operator_options *self, const struct http_client *http,
                        const struct cli_parts *parts, struct err *err)
{
    const char *data = self->data != NULL ? self->data : parts->data_dir;
    if (self->token_file == NULL && !http_is_loopback(http)) {
        err_set(
            err, ERR_INVALID,
            "%s is another machine: set --operator-token-file to a file with its operator token",
            http_url(http));
        return NULL;
    }
    if (self->token_file == NULL && data == NULL) {
        err_set(err, ERR_INVALID, "set --data to the data folder of the node");
        return NULL;
    }
    owned_mem char *path = self->token_file != NULL ? mem_strdup(self->token_file)
                                                    : mem_printf("%s/operator.token", data);
    owned_buf text = BUF_INIT;
    if (file_read(path, TOKEN_MAX, &text, err) != 0) {
        owned_mem char *why = mem_strdup(err->text);
        err_set(err, ERR_INVALID, "cannot read the operator token: %s\n  hint: %s", why,
                self->token_file != NULL
                    ? "--operator-token-file takes a copy of the node's operator.token"
                    : "name the node's data folder with --data, and run this as the node's user");
        return NULL;
    }
    char *token = NULL;
    if (tokens_each(text.data, text.len, keep_first, &token, err) == 0 && token == NULL)
        err_set(err, ERR_INVALID, "%s: the file has no token", path);
    return token;
}

static int post(const struct operator_options *self, const struct cli_parts *parts,
                const char *path, const char *json)
{
    struct err err = ERR_INIT;
    owned_http *http = http_open(self->shared.node, &err);
    owned_mem char *token = http != NULL ? read_token(self, http, parts, &err) : NULL;
    owned_answer answer = {0};
    struct http_request request = {.method = "POST", .path = path, .json = json, .token = token};
    if (token == NULL || http_expect(http, &request, &answer, &err) != 0)
        return verb_fail(&err);
    return CLI_PASSED;
}

static int post_field(const struct operator_options *self, const struct cli_parts *parts,
                      const char *path, const char *key, const char *value)
{
    owned_buf body = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &body);
    json_out_open_object(&out);
    json_out_key_str(&out, key, value);
    json_out_close_object(&out);
    return post(self, parts, path, buf_str(&body));
}

static int run_join(const void *options, const struct opt_list *operands,
                    const struct cli_parts *parts)
{
    owned_buf shown = BUF_INIT;
    int code = post_field(options, parts, "/join", "address", operands->items[0]);
    text_safe(operands->items[0], 200, &shown);
    if (code == CLI_PASSED)
        printf("the node tries to join %s; `testmesh mesh` shows the members\n", buf_str(&shown));
    return code;
}

static int run_drain(const void *options, const struct opt_list *operands,
                     const struct cli_parts *parts)
{
    (void)operands;
    int code = post(options, parts, "/drain", NULL);
    if (code == CLI_PASSED)
        puts("the node accepts no more work; running modules finish");
    return code;
}

static int run_leave(const void *options, const struct opt_list *operands,
                     const struct cli_parts *parts)
{
    (void)operands;
    const struct operator_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = http_open(self->shared.node, &err);
    owned_mem char *token = http != NULL ? read_token(self, http, parts, &err) : NULL;
    return token != NULL ? leave_follow(http, token) : verb_fail(&err);
}

static int run_retire(const void *options, const struct opt_list *operands,
                      const struct cli_parts *parts)
{
    for (size_t i = 0; i < operands->count; i++) {
        owned_buf shown = BUF_INIT;
        int code = post_field(options, parts, "/retire", "node", operands->items[i]);
        if (code != CLI_PASSED)
            return code;
        text_safe(operands->items[i], 200, &shown);
        printf("retired %s\n", buf_str(&shown));
    }
    return CLI_PASSED;
}

static int run_acknowledge(const void *options, const struct opt_list *operands,
                           const struct cli_parts *parts)
{
    int code = post_field(options, parts, "/acknowledge", "loss", operands->items[0]);
    if (code == CLI_PASSED)
        puts("acknowledged; marks now follow from the remaining data");
    return code;
}

const struct cli_verb acknowledge_verb = {.name = "acknowledge",
                                          .summary = "Accept that a node has lost data",
                                          .table = &acknowledge_table,
                                          .target_size = sizeof(struct operator_options),
                                          .operands_min = 1,
                                          .operands_max = 1,
                                          .run = run_acknowledge};
const struct cli_verb retire_verb = {.name = "retire",
                                     .summary = "Tell the mesh that a node will not return",
                                     .table = &retire_table,
                                     .target_size = sizeof(struct operator_options),
                                     .operands_min = 1,
                                     .operands_max = SIZE_MAX,
                                     .run = run_retire};
const struct cli_verb join_verb = {.name = "join",
                                   .summary = "Make a node join a mesh",
                                   .table = &join_table,
                                   .target_size = sizeof(struct operator_options),
                                   .operands_min = 1,
                                   .operands_max = 1,
                                   .run = run_join};
const struct cli_verb drain_verb = {.name = "drain",
                                    .summary = "Make a node accept no more work",
                                    .table = &drain_table,
                                    .target_size = sizeof(struct operator_options),
                                    .run = run_drain};
const struct cli_verb leave_verb = {.name = "leave",
                                    .summary = "Make a node leave the mesh and stop",
                                    .table = &leave_table,
                                    .target_size = sizeof(struct operator_options),
                                    .run = run_leave};
