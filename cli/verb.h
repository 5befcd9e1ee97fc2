/* verb: what the files of the verbs share. */
#ifndef CLI_VERB_H
#define CLI_VERB_H

#include "cli/cli.h"
#include "cli/http.h"
#include "cli/temporary_node.h"
#include "proto/base/json.h"

#include <stdbool.h>

struct cli_verb {
    const char *name;
    const char *summary; /* one line for the list of verbs */
    const struct opt_table *table;
    size_t target_size; /* of the struct that the table fills */
    size_t operands_min, operands_max;
    int (*run)(const void *options, const struct opt_list *operands, const struct cli_parts *parts);
    /* Appends the help of one subcommand, or nothing if it does not exist. May be NULL. */
    void (*put_subcommand_help)(const char *name, struct buf *out);
    enum temporary_node_use without_node;
    bool hidden;
};

/* The verbs, one file each; help.c has the list. */
extern const struct cli_verb run_verb, rerun_verb, repro_verb, show_verb, ls_verb, watch_verb,
    tests_verb, logs_verb, cancel_verb, rm_verb, exec_verb, eval_verb, stress_verb, mesh_verb,
    join_verb, drain_verb, leave_verb, inspect_verb, doctor_verb, dev_verb, matrix_verb,
    export_verb, diff_verb, version_verb, completion_verb, manual_verb, markdown_verb, backup_verb,
    restore_verb, verify_verb, check_verb, token_verb, adjust_verb, assignment_verb,
    retire_verb, stats_verb, acknowledge_verb, criteria_verb;

/* The verbs in order of help; NULL behind the last. */
const struct cli_verb *verb_at(size_t index);

/* Options that several verbs have: each has the name, letter and bounds of its row here, and says
 * with `help_` only what it does with it. They fill the member `shared` of the verb's struct. */
struct verb_shared {
    char *node; /* URL */
    bool json;
    bool csv;
    uint64_t timeout_ms;
    /* No options: cli.c sets them for a verb with VERB_NODE_ROW. Borrowed. */
    struct temporary_node *own;
    const char *linked; /* the id in a link that was given as the node; NULL: none */
};

#define VERB_NODE_ROW(type_)                                                                       \
    {                                                                                              \
        .flag = "node", .short_flag = 'n', .env = "TESTMESH_NODE", .type = OPT_STRING,             \
        .metavar = "URL[,URL…]",                                                                   \
        .help = "Any node of the mesh. A token comes from $TESTMESH_TOKEN. If a node does not "    \
                "answer, the next is tried; the default is " DEFAULT_NODE_URL,                      \
        .offset = offsetof(type_, shared.node)                                                     \
    }

#define VERB_JSON_ROW(type_, help_)                                                                \
    {                                                                                              \
        .flag = "json", .short_flag = 'j', .type = OPT_BOOL, .help = (help_),                      \
        .offset = offsetof(type_, shared.json)                                                     \
    }

#define VERB_CSV_ROW(type_, help_)                                                                 \
    {                                                                                              \
        .flag = "csv", .type = OPT_BOOL, .help = (help_), .offset = offsetof(type_, shared.csv)    \
    }

#define VERB_TIMEOUT_ROW(type_, help_)                                                             \
    {                                                                                              \
        .flag = "timeout", .short_flag = 't', .type = OPT_DURATION, .fallback = "0",               \
        .zero_word = "no limit", .max = INT64_C(7) * 86400000, .help = (help_),                    \
        .offset = offsetof(type_, shared.timeout_ms)                                               \
    }

/* Prepares for requests to the node of --node, or to one that is started as `without_node` allows.
 * Returns an owned client, or NULL with an error of temporary_node_open(). */
static inline struct http_client *verb_connect(const struct verb_shared *shared, struct err *err)
{
    return temporary_node_open(shared->own, shared->node, err);
}

/* Prints "testmesh: …" with the error's text to standard error, and returns the exit code that
 * fits it: CLI_NO_NODE, CLI_USAGE, CLI_CLUSTER, … */
int verb_fail(const struct err *err);

/* Columns of the screen at standard output; 0: there is none. */
size_t verb_width(void);

/* Columns that a help text may take. */
unsigned verb_help_width(void);

/* Writes `text` to standard output; an error there (a closed pipe) ends the program. */
void verb_print(const struct buf *text);
void verb_print_json(const json_t *value);

/* As verb_print(), for a project's text: a terminal gets nothing that it would obey. */
void verb_print_safe(const struct buf *text);

/* As verb_print(), for text that people read: on a screen, long lines are folded. */
void verb_say(const struct buf *text);

/* Writes a document's warnings to standard error, for commands whose standard output is data. */
void verb_warn(const json_t *document);

#endif
