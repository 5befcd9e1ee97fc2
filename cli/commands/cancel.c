#include "cli/client.h"
#include "cli/verb.h"
#include "cli/resolve.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"

#include <stdio.h>

struct cancel_options {
    struct verb_shared shared;
};

static const struct opt_row rows[] = {VERB_NODE_ROW(struct cancel_options)};

static const struct opt_table table = {
    .program = "testmesh cancel",
    .usage = "[options] ID | NAME",
    .examples = "week-3\n",
    .about = "Stops an evaluation or a stress test. Existing results are kept.",
    .rows = rows,
    .row_count = countof(rows),
};

/* A number is a whole id: a search has one, too, and no name. */
static char *find(struct http_client *http, const struct verb_shared *shared, const char *text,
                  struct err *err)
{
    uint64_t number;
    return id_eval_parse(text, &number) ? mem_strdup(text)
                                        : resolve_evaluation(http, shared, text, err);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct cancel_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = http != NULL ? find(http, &self->shared, operands->items[0], &err) : NULL;
    if (id == NULL)
        return verb_fail(&err);
    const char *kind = client_delete(http, id, false, &err);
    if (kind == NULL)
        return verb_fail(&err);
    printf("%s %s is being stopped\n", kind, id);
    return CLI_PASSED;
}

const struct cli_verb cancel_verb = {.name = "cancel",
                                     .summary = "Stop an evaluation or a stress test",
                                     .table = &table,
                                     .target_size = sizeof(struct cancel_options),
                                     .operands_min = 1,
                                     .operands_max = 1,
                                     .without_node = TEMPORARY_NODE_READS,
                                     .run = run};
