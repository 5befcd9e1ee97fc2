/* The command `testmesh rm`, which permanently deletes evaluations and stress tests from all
 * nodes. */
#include "cli/client.h"
#include "cli/verb.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"

#include <stdio.h>

#define OPERANDS_MAX 1000

struct rm_options {
    struct verb_shared shared;
};

static const struct opt_row rows[] = {VERB_NODE_ROW(struct rm_options)};

static const struct opt_table table = {
    .program = "testmesh rm",
    .usage = "[options] ID…",
    .examples = "5746267231806955\n",
    .about = "Permanently deletes evaluations and stress tests with their results, sources and "
             "outputs on all nodes, including nodes that are down now. Running ones are "
             "stopped first.",
    .rows = rows,
    .row_count = countof(rows),
};

/* Accepts only an id. Deletion cannot be undone, so names are not looked up. */
static int check_id(const char *text, struct err *err)
{
    uint64_t id;
    if (id_eval_parse(text, &id))
        return 0;
    return err_set(err, ERR_INVALID, "\"%.60s\" is not an id; `testmesh ls` lists the ids", text);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct rm_options *self = options;
    struct err err = ERR_INIT;
    for (size_t i = 0; i < operands->count; i++)
        if (check_id(operands->items[i], &err))
            return verb_fail(&err);
    owned_http *http = verb_connect(&self->shared, &err);
    if (http == NULL)
        return verb_fail(&err);
    int code = CLI_PASSED;
    for (size_t i = 0; i < operands->count; i++) {
        if (client_delete(http, operands->items[i], true, &err) != NULL)
            printf("deleted %s\n", operands->items[i]);
        else
            code = verb_fail(&err);
    }
    return code;
}

const struct cli_verb rm_verb = {.name = "rm",
                                 .summary = "Delete evaluations from all nodes",
                                 .table = &table,
                                 .target_size = sizeof(struct rm_options),
                                 .operands_min = 1,
                                 .operands_max = OPERANDS_MAX,
                                 .without_node = TEMPORARY_NODE_READS,
                                 .run = run};
