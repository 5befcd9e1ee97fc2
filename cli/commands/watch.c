#include "cli/client.h"
#include "cli/follow.h"
#include "cli/verb.h"
#include "cli/resolve.h"
#include "proto/base/mem.h"

struct watch_options {
    struct verb_shared shared;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct watch_options),
    VERB_TIMEOUT_ROW(struct watch_options,
                     "Stop waiting after this time; the evaluation continues"),
    VERB_JSON_ROW(struct watch_options, "Print the result as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh watch",
    .usage = "[options] [ID | NAME]",
    .examples = "\n"
                "week-3 --timeout 5m\n",
    .about = "Follows an evaluation, or the latest, until it ends, and shows the marks. Exit codes "
             "are those of `run`.",
    .rows = rows,
    .row_count = countof(rows),
};

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct watch_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id = resolve_evaluation(http, &self->shared, opt_list_at(operands, 0), &err);
    if (id == NULL)
        return verb_fail(&err);
    struct follow_options follow = {.own = self->shared.own,
                                    .id = id,
                                    .timeout_ms = self->shared.timeout_ms,
                                    .fail_under = -1,
                                    .json = self->shared.json};
    return follow_evaluation(http, &follow);
}

const struct cli_verb watch_verb = {.name = "watch",
                                    .summary = "Follow an evaluation until it ends",
                                    .table = &table,
                                    .target_size = sizeof(struct watch_options),
                                    .operands_max = 1,
                                    .without_node = TEMPORARY_NODE_RESUMES,
                                    .run = run};
