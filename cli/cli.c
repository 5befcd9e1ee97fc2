#include "cli/cli.h"

#include "cli/address.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#define HELP_WIDTH_MAX 100

static const struct cli_verb *const verbs[] = {
    &run_verb,     &check_verb,   &assignment_verb,
    &show_verb,    &watch_verb,      &tests_verb,  &logs_verb,     &ls_verb,
    &matrix_verb,  &adjust_verb,
    &export_verb,  &diff_verb,       &rerun_verb,  &repro_verb,    &cancel_verb,
    &rm_verb,      &exec_verb,    &eval_verb,       &stress_verb, &mesh_verb,     &join_verb,
    &drain_verb,   &leave_verb,   &token_verb,
    &inspect_verb,    &doctor_verb, &dev_verb,      &backup_verb,
    &restore_verb, &version_verb, &completion_verb, &manual_verb, &markdown_verb,
};

const struct cli_verb *verb_at(size_t index)
{
    return index < countof(verbs) ? verbs[index] : NULL;
}

size_t verb_width(void)
{
    struct terminal terminal;
    terminal_init(&terminal, stdout);
    return terminal_width(&terminal);
}

unsigned verb_help_width(void)
{
    size_t width = verb_width();
    return width == 0 ? 80 : width < HELP_WIDTH_MAX ? (unsigned)width : HELP_WIDTH_MAX;
}

void verb_print(const struct buf *text)
{
    if (fwrite(buf_str(text), 1, text->len, stdout) != text->len || fflush(stdout) != 0)
        exit(CLI_CLUSTER);
}

void verb_say(const struct buf *text)
{
    struct terminal terminal;
    owned_buf folded = BUF_INIT;
    terminal_init(&terminal, stdout);
    terminal_fold(&terminal, text, &folded);
    verb_print(&folded);
}

void verb_print_json(const json_t *value)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_value(&out, value);
    buf_putc(&text, '\n');
    verb_print(&text);
}

void verb_warn(const json_t *document)
{
    owned_buf lines = BUF_INIT;
    warnings_put(document, false, &lines);
    (void)fputs(buf_str(&lines), stderr);
}

int verb_fail(const struct err *err)
{
    fprintf(stderr, "testmesh: %s\n", err->text);
    if (err->code == ERR_UNAVAILABLE) {
        fprintf(stderr, "  start one with `testmesh node` or `testmesh dev`, or name one with "
                        "--node URL or TESTMESH_NODE\n");
        return CLI_NO_NODE;
    }
    bool ours = err->code == ERR_INVALID || err->code == ERR_NOT_FOUND ||
                err->code == ERR_UNPROCESSABLE || err->code == ERR_TOO_LARGE ||
                err->code == ERR_MEDIA_TYPE || err->code == ERR_UNAUTHORIZED ||
                err->code == ERR_FORBIDDEN || err->code == ERR_CONFLICT || err->code == ERR_METHOD;
    return ours ? CLI_USAGE : CLI_CLUSTER;
}

static void list_verbs(struct buf *out)
{
    buf_puts(out,
             "Usage: testmesh VERB [options] …\n\nRuns the tests of Python projects in sandboxes, "
             "on one node or many, and grades them.\n\nVerbs:\n  node        Run a node\n");
    for (size_t i = 0; i < countof(verbs); i++) {
        if (!verbs[i]->hidden)
            buf_printf(out, "  %-11s %s\n", verbs[i]->name, verbs[i]->summary);
    }
    buf_puts(out, "\n`testmesh help VERB` lists the options of a verb.\n");
}

/* What people type who know it from other tools. */
static const char *other_word(const char *name)
{
    static const char *const words[][2] = {
        {"server", "node"}, {"serve", "node"},   {"start", "node"},   {"daemon", "node"},
        {"list", "ls"},     {"status", "show"},  {"results", "show"}, {"result", "show"},
        {"stop", "cancel"}, {"abort", "cancel"}, {"follow", "watch"}, {"test", "run"},
        {"submit", "run"},  {"nodes", "mesh"},   {"log", "logs"},     {"delete", "rm"},
        {"remove", "rm"},   {"purge", "rm"},
    };
    for (size_t i = 0; i < countof(words); i++)
        if (strcmp(words[i][0], name) == 0)
            return words[i][1];
    return NULL;
}

static int refuse_verb(const char *name)
{
    owned_buf words = BUF_INIT;
    buf_puts(&words, "node");
    for (size_t i = 0; i < countof(verbs); i++)
        buf_printf(&words, " %s", verbs[i]->name);
    size_t len = 0;
    const char *near = other_word(name);
    if (near != NULL)
        len = strlen(near);
    else
        near = opt_nearest(name, buf_str(&words), &len);
    fprintf(stderr, "testmesh: %.60s: unknown verb", name);
    if (near != NULL)
        fprintf(stderr, "; did you mean %.*s?", (int)len, near);
    fprintf(stderr, "\n  `testmesh help` lists them\n");
    return CLI_USAGE;
}

static const struct cli_verb *find_verb(const char *name)
{
    for (size_t i = 0; i < countof(verbs); i++) {
        if (strcmp(verbs[i]->name, name) == 0)
            return verbs[i];
    }
    return NULL;
}

static int check_operands(const struct cli_verb *verb, const struct opt_list *operands)
{
    bool few = operands->count < verb->operands_min;
    if (!few && operands->count <= verb->operands_max)
        return 0;
    if (few)
        fprintf(stderr, "testmesh %s: an argument is missing\n", verb->name);
    else
        fprintf(stderr, "testmesh %s: %.100s: too many arguments\n", verb->name,
                operands->items[verb->operands_max]);
    fprintf(stderr, "  usage: %s %s\n", verb->table->program, verb->table->usage);
    return CLI_USAGE;
}

static void print_help(const struct opt_table *table)
{
    owned_buf text = BUF_INIT;
    opt_help(table, verb_help_width(), &text);
    verb_print(&text);
}

/* Returns the `shared` of a verb's options; NULL if the verb asks no node. */
static struct verb_shared *shared_of(const struct opt_table *table, void *options)
{
    for (size_t i = 0; i < table->row_count; i++)
        if (strcmp(table->rows[i].flag, "node") == 0)
            return (void *)((char *)options + table->rows[i].offset -
                            offsetof(struct verb_shared, node));
    return NULL;
}

static int run_with_node(const struct cli_verb *verb, void *options,
                         const struct opt_list *operands, const struct cli_parts *parts)
{
    struct verb_shared *shared = shared_of(verb->table, options);
    struct err err = ERR_INIT;
    owned_buf nodes = BUF_INIT;
    owned_buf linked = BUF_INIT;
    if (shared == NULL)
        return verb->run(options, operands, parts);
    struct own own = {
        .use = verb->without_node, .data_dir = parts->data_dir, .is_named = shared->node != NULL};
    if (address_read(own.is_named ? shared->node : OWN_DEFAULT_URL, &nodes, &linked, &err) != 0)
        return verb_fail(&err);
    free(shared->node);
    shared->node = mem_strdup(buf_str(&nodes));
    shared->linked = linked.len > 0 ? buf_str(&linked) : NULL;
    shared->own = &own;
    int code = verb->run(options, operands, parts);
    own_close(&own, code);
    return code;
}

static int run_verb_of(const struct cli_verb *verb, int argc, char **argv,
                       const struct cli_parts *parts)
{
    owned_mem void *options = mem_new(verb->target_size);
    struct opt_parsed parsed = {0};
    struct err err = ERR_INIT;
    if (opt_load(verb->table, argc, argv, options, &parsed, &err) != 0) {
        fprintf(stderr, "testmesh %s: %s\n", verb->name, err.text);
        return CLI_USAGE;
    }
    int code = CLI_PASSED;
    if (parsed.help) {
        print_help(verb->table);
    } else {
        code = check_operands(verb, &parsed.operands);
        if (code == 0)
            code = run_with_node(verb, options, &parsed.operands, parts);
    }
    opt_fini(verb->table, options);
    opt_parsed_fini(&parsed);
    return code;
}

int cli_main(int argc, char **argv, const struct cli_parts *parts)
{
    char *help_of[] = {argv[0], argc > 2 ? argv[2] : NULL, "--help", NULL};
    if (argc > 2 && strcmp(argv[1], "help") == 0) { /* `help run` is `run --help` */
        argc = 3;
        argv = help_of;
    }
    const char *name = argc > 1 ? argv[1] : "help";
    if (strcmp(name, "node") == 0 && parts->node != NULL) { /* otherwise it never gets here */
        print_help(parts->node);
        return CLI_PASSED;
    }
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0) {
        owned_buf text = BUF_INIT;
        list_verbs(&text);
        verb_print(&text);
        return argc > 1 ? CLI_PASSED : CLI_USAGE;
    }
    const struct cli_verb *verb = find_verb(strcmp(name, "--version") == 0 ? "version" : name);
    if (verb == NULL)
        return refuse_verb(name);
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int code = run_verb_of(verb, argc - 2, argv + 2, parts);
    curl_global_cleanup();
    return code;
}
