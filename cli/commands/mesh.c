/* mesh: who is there, as one node sees it, and what is wrong with that. */
#include "cli/client.h"
#include "cli/tabular.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define PATH_SHOWN  200
#define FIELD_SHOWN 300
#define ADVICE_SHOWN 8000
#define NEARLY_FULL 0.8 /* of the most documents; as the alert TestmeshHistoryLong */
#define CLOCK_OFF_S 2 /* well above the error of the measurement */

struct mesh_options {
    struct verb_shared shared;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct mesh_options),
    VERB_JSON_ROW(struct mesh_options, "Print the nodes and the warnings as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh mesh",
    .usage = "[options]",
    .examples = "--node https://grader.example.edu\n",
    .about = "Shows the mesh as one node sees it: the nodes, their slots, their queues, and how "
             "many modules each has run. Warns of problems that separate the nodes.",
    .rows = rows,
    .row_count = countof(rows),
};

/* ---- warnings -------------------------------------------------------------------------------- */

/* Packets that were refused, by the reasons that an operator can do something about. */
static const struct {
    const char *counters[3]; /* of "net"; added up */
    const char *words;
} refusals[] = {
    {{"datagrams_keyless", "datagrams_forged", "links_forged"},
     "have another key or come from another mesh: compare --key-file and --cluster"},
    {{"links_mismatched", NULL, NULL},
     "belong to another node, another mesh or another version of the protocol"},
    {{"datagrams_foreign", "links_foreign", NULL},
     "need a --key-file on this node: without one, it has no peers if it has tokens, and otherwise "
     "only peers on its own machine"},
};

static const char *name_of(const json_t *node)
{
    const char *name = json_in_str(node, "name", "");
    return *name ? name : json_in_str(node, "address", "?");
}

static bool is_worker(const json_t *node)
{
    return strcmp(json_in_str(node, "role", ""), "worker") == 0;
}

static bool is_gone(const json_t *node)
{
    const char *state = json_in_str(node, "state", "");
    return strcmp(state, "dead") == 0 || strcmp(state, "left") == 0;
}

static void warn(json_t *warnings, const char *who, const char *what)
{
    owned_buf line = BUF_INIT;
    text_safe(who, FIELD_SHOWN, &line);
    buf_puts(&line, what);
    json_array_append_new(warnings, json_string(buf_str(&line)));
}

static void warn_of_node(json_t *warnings, const json_t *node)
{
    const char *state = json_in_str(node, "state", "");
    bool is_there = strcmp(state, "alive") == 0 || strcmp(state, "draining") == 0 ||
                    strcmp(state, "full") == 0 || strcmp(state, "sick") == 0;
    if (strcmp(state, "sick") == 0)
        warn(warnings, name_of(node),
             " has failed its self-check, and runs no tests until it has rebuilt its files: if that "
             "lasts, see its log");
    if (strcmp(state, "incompatible") == 0)
        warn(warnings, name_of(node),
             " uses another version of the protocol: upgrade all nodes to the same release");
    if (strcmp(state, "repairing") == 0)
        warn(warnings, name_of(node),
             " is repairing its store: it copies lost records from other nodes");
    if (strcmp(state, "catching-up") == 0)
        warn(warnings, name_of(node),
             " serves no results until it has caught up with the other nodes: if that lasts, check "
             "--join, or start it with --allow-single");
    if (json_in_bool(node, "one_copy", false))
        warn(warnings, name_of(node),
             " keeps only one copy of new work, because all other nodes have been stopped");
    if (strcmp(state, "stale") == 0 || json_in_bool(node, "may_be_stale", false))
        warn(warnings, name_of(node),
             " could not compare its data with all other nodes: its results may be missing or out "
             "of date");
    if (strcmp(state, "full") == 0)
        warn(warnings, name_of(node),
             " has a full disk: it accepts no work until space is freed; disk_advice in its log says "
             "what to delete");
    if (is_there && json_is_false(json_object_get(node, "reachable")))
        warn(warnings, name_of(node),
             " is alive, but the link to it from this node is broken: allow TCP and UDP between "
             "the two, in both directions");
    if (is_there && json_is_false(json_object_get(node, "agrees")))
        warn(warnings, name_of(node),
             " sees different members than this node: if that lasts, some nodes cannot reach each "
             "other");
}

static void warn_of_setup(json_t *warnings, const json_t *node)
{
    const json_t *differs = json_object_get(node, "differs");
    owned_buf advice = BUF_INIT;
    for (size_t i = 0; i < json_array_size(differs); i++) {
        const char *setting = json_string_value(json_array_get(differs, i));
        if (setting != NULL && strcmp(setting, "hosts") == 0)
            warn(warnings, name_of(node),
                 " has other host names than this node, so some requests may get 421: give all full "
                 "nodes the same --host");
        if (setting != NULL && strcmp(setting, "tokens") == 0)
            warn(warnings, name_of(node),
                 " has other tokens than this node, so some requests may get 401: copy the token "
                 "file to all full nodes, and restart them");
    }
    text_safe(json_in_str(node, "advice", ""), ADVICE_SHOWN, &advice);
    if (advice.len > 0)
        warn(warnings, "", buf_str(&advice));
}

static void warn_of_clock(json_t *warnings, const json_t *node)
{
    double ahead_s = json_in_real(node, "clock_ahead_s", 0);
    double off_s = ahead_s < 0 ? -ahead_s : ahead_s;
    owned_mem char *text = mem_printf(
        " has a clock that is %.0f s %s this node's: synchronise the clocks, because deadlines "
        "depend on them",
        off_s, ahead_s < 0 ? "behind" : "ahead of");
    if (off_s >= CLOCK_OFF_S) /* names need not be unique */
        warn(warnings, json_in_str(node, "address", "?"), text);
}

static void warn_of_copies(json_t *warnings, const json_t *node)
{
    const json_t *scarce = json_object_get(node, "underreplicated");
    const json_t *ids = json_object_get(scarce, "evaluations");
    int64_t count = json_in_int(scarce, "count", 0);
    owned_buf text = BUF_INIT;
    if (count <= 0)
        return;
    buf_printf(&text, " has files of %" PRId64 " upload%s with too few copies:", count,
               count == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        buf_putc(&text, ' ');
        text_safe(id != NULL ? id : "?", FIELD_SHOWN, &text);
    }
    buf_puts(&text, (uint64_t)count > json_array_size(ids) ? " …" : "");
    warn(warnings, name_of(node), buf_str(&text));
}

static void warn_of_history(json_t *warnings, const json_t *node)
{
    int64_t count = json_in_int(node, "documents", 0), max = json_in_int(node, "documents_max", 0);
    owned_mem char *text =
        mem_printf(" stores %" PRId64 " evaluations, deleted ones included: beyond %" PRId64
                   ", nodes may not catch up, so start a new mesh for new work",
                   count, max);
    if (max > 0 && (double)count >= NEARLY_FULL * (double)max)
        warn(warnings, name_of(node), text);
}

static void put_loss(const json_t *loss, struct buf *out)
{
    static const struct {
        const char *lead, *key;
    } parts[] = {{" has loss ", "id"},
                 {": ", "kind"},
                 {" in ", "file"},
                 {", of evaluation ", "evaluation"},
                 {", of assignment ", "assignment"},
                 {", found ", "found_at"}};
    for (size_t i = 0; i < countof(parts); i++) {
        const char *value = json_in_str(loss, parts[i].key, "");
        buf_puts(out, *value ? parts[i].lead : "");
        text_safe(value, PATH_SHOWN, out);
    }
}

static void warn_of_losses(json_t *warnings, const json_t *node)
{
    const json_t *losses = json_object_get(node, "losses");
    const json_t *items = json_object_get(losses, "items");
    int64_t count = json_in_int(losses, "count", 0);
    owned_buf text = BUF_INIT;
    if (count <= 0)
        return;
    buf_printf(&text, " has %" PRId64 " loss%s of stored data: %s", count, count == 1 ? "" : "es",
               json_array_size(items) > 0 ? "restore a backup, or use `testmesh acknowledge`"
                                          : "ask that node with --node for the list");
    warn(warnings, name_of(node), buf_str(&text));
    for (size_t i = 0; i < json_array_size(items); i++) {
        owned_buf line = BUF_INIT;
        put_loss(json_array_get(items, i), &line);
        warn(warnings, name_of(node), buf_str(&line));
    }
}

static void warn_of_conflicts(json_t *warnings, const json_t *node)
{
    const json_t *ids = json_object_get(node, "conflicts");
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));
        owned_buf text = BUF_INIT;
        buf_puts(&text, "the nodes have two requests under the id ");
        text_safe(id != NULL ? id : "?", FIELD_SHOWN, &text);
        buf_puts(&text, ", and may show different results: send the work again, and delete this "
                        "evaluation with `testmesh rm`");
        warn(warnings, "", buf_str(&text));
    }
}

static void warn_of_refusals(json_t *warnings, const json_t *counters)
{
    const json_t *net = json_object_get(counters, "net");
    for (size_t i = 0; i < countof(refusals); i++) {
        int64_t count = 0;
        for (size_t j = 0; j < countof(refusals[i].counters) && refusals[i].counters[j]; j++)
            count += json_in_int(net, refusals[i].counters[j], 0);
        owned_mem char *text =
            mem_printf("%" PRId64 " refused packets or links %s", count, refusals[i].words);
        if (count > 0)
            warn(warnings, "", text);
    }
    int64_t degraded = json_in_int(json_object_get(counters, "own"), "degraded", 0);
    owned_mem char *text = mem_printf(
        "%" PRId64 " results were settled without a majority of their replicas", degraded);
    if (degraded > 0)
        warn(warnings, "", text);
}

static bool has_slots(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (!is_gone(node) && json_in_int(json_object_get(node, "load"), "slots", 1) > 0)
            return true;
    }
    return false;
}

/* Returns owned. */
static json_t *find_warnings(const json_t *nodes)
{
    json_t *warnings = json_array();
    size_t i;
    json_t *node;
    json_array_foreach(nodes, i, node)
    {
        warn_of_node(warnings, node);
        warn_of_setup(warnings, node);
        warn_of_clock(warnings, node);
        warn_of_copies(warnings, node);
        warn_of_history(warnings, node);
        warn_of_losses(warnings, node);
        warn_of_conflicts(warnings, node);
        if (json_object_get(node, "counters"))
            warn_of_refusals(warnings, json_object_get(node, "counters"));
    }
    if (!has_slots(nodes))
        warn(warnings, "", "no node has a slot: evaluations wait until a worker joins");
    return warnings;
}

/* ---- the table ------------------------------------------------------------------------------- */

static enum text_style style_of(const char *state)
{
    if (strcmp(state, "alive") == 0)
        return TEXT_GOOD;
    if (strcmp(state, "dead") == 0 || strcmp(state, "incompatible") == 0)
        return TEXT_BAD;
    return strcmp(state, "left") == 0 ? TEXT_DIM : TEXT_ODD;
}

static void put_words(const char *before, const json_t *words, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));
        buf_puts(out, i == 0 ? before : " ");
        text_safe(word != NULL ? word : "?", FIELD_SHOWN, out);
    }
}

static void put_tools(const json_t *tools, struct buf *out)
{
    if (tools == NULL)
        return;
    char tier = *json_in_str(tools, "tier", "");
    text_safe(json_in_str(tools, "architecture", "?"), FIELD_SHOWN, out);
    buf_printf(out, ", %s sandbox", tier == 'A' ? "full" : tier == 'B' ? "reduced" : "no");
    put_words(", Python ", json_object_get(tools, "pythons"), out);
    put_words(", ", json_object_get(tools, "compilers"), out);
    put_words(", ", json_object_get(tools, "services"), out);
}

static void add_node(struct tabular *list, const json_t *node)
{
    const json_t *load = is_gone(node) ? NULL : json_object_get(node, "load");
    const char *state = json_in_str(node, "state", "?");
    owned_buf tools = BUF_INIT;
    tabular_add(list, TEXT_PLAIN, "%s", json_in_str(node, "address", "?"));
    tabular_add(list, TEXT_PLAIN, "%s", json_in_str(node, "name", ""));
    tabular_add(list, style_of(state), "%s", state);
    tabular_add_count(list, json_object_get(load, "slots"));
    tabular_add_count(list, json_object_get(load, "free"));
    tabular_add_count(list, json_object_get(load, "waiting"));
    tabular_add_count(list, json_object_get(node, "rtt_ms"));
    tabular_add_count(list, json_object_get(node, "modules"));
    put_tools(json_object_get(node, "tools"), &tools);
    tabular_add(list, TEXT_PLAIN, "%s%s%s", is_worker(node) ? "worker" : "",
              is_worker(node) && tools.len > 0 ? ", " : "", buf_str(&tools));
}

static void put_table(const json_t *nodes, const json_t *warnings, struct buf *out)
{
    static const struct tabular_column columns[] = {
        {.title = "address", .min_width = 22},
        {.title = "name", .kind = TABULAR_NAME, .min_width = 16},
        {.title = "state", .min_width = 12},
        {.title = "slots", .kind = TABULAR_NUMBER},
        {.title = "free", .kind = TABULAR_NUMBER},
        {.title = "waiting", .kind = TABULAR_NUMBER, .drop_rank = 3},
        {.title = "rtt ms", .kind = TABULAR_NUMBER, .drop_rank = 1},
        {.title = "modules", .kind = TABULAR_NUMBER, .drop_rank = 2},
        {.title = "tools", .kind = TABULAR_NOTE},
    };
    owned_tabular list = {.columns = columns, .column_count = countof(columns)};
    struct terminal terminal;
    size_t i;
    json_t *row;
    terminal_init(&terminal, stdout);
    json_array_foreach(nodes, i, row) add_node(&list, row);
    tabular_put(&list, terminal_width(&terminal), terminal.colour, out);
    json_array_foreach(warnings, i, row)
    {
        text_styled(TEXT_ODD, "warning: ", terminal.colour, out);
        buf_printf(out, "%s\n", json_string_value(row));
    }
}

/* ---- asking ---------------------------------------------------------------------------------- */

/* How many modules each of those that are there has run, from /stats. */
static void add_modules(json_t *nodes, const json_t *stats)
{
    size_t i, j;
    json_t *node, *row;
    json_array_foreach(nodes, i, node)
    {
        json_array_foreach(json_object_get(stats, "nodes"), j, row)
        {
            if (strcmp(json_in_str(row, "address", ""), json_in_str(node, "address", "?")) == 0 &&
                !is_gone(node))
                json_object_set(node, "modules", json_object_get(row, "modules"));
        }
    }
}

/* Only the node that was asked can be in this state, in which it refuses /stats. */
static bool is_catching_up(const json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (strcmp(json_in_str(json_array_get(nodes, i), "state", ""), "catching-up") == 0)
            return true;
    return false;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)operands;
    (void)parts;
    const struct mesh_options *self = options;
    struct err err = ERR_INIT;
    owned_http *http = http_open(self->shared.node, &err);
    if (http == NULL)
        return verb_fail(&err);
    owned_json *told = client_get_json(http, "/nodes", &err);
    if (told == NULL)
        return verb_fail(&err);
    json_t *nodes = json_object_get(told, "nodes");
    owned_json *stats =
        is_catching_up(nodes) ? json_object() : client_get_json(http, "/stats?ids=0", &err);
    if (stats == NULL)
        return verb_fail(&err);
    owned_json *warnings = find_warnings(nodes);
    add_modules(nodes, stats);
    if (self->shared.json) {
        json_object_set(told, "warnings", warnings);
        verb_print_json(told);
        return CLI_PASSED;
    }
    owned_buf out = BUF_INIT;
    put_table(nodes, warnings, &out);
    verb_say(&out);
    return CLI_PASSED;
}

const struct cli_verb mesh_verb = {.name = "mesh",
                                   .summary =
                                       "Show the nodes of the mesh, and problems between them",
                                   .table = &table,
                                   .target_size = sizeof(struct mesh_options),
                                   .run = run};
