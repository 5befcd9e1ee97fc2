#include "cli/cli.h"

#include "cli/address.h"
#include "cli/help.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "proto/base/mem.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HELP_WIDTH_MAX 100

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

void verb_print_safe(const struct buf *text)
{
    if (!isatty(STDOUT_FILENO)) {
        verb_print(text);
        return;
    }
    owned_buf safe = BUF_INIT;
    text_safe_lines(buf_str(text), text->len, &safe);
    verb_print(&safe);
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

static void say_error(const struct buf *lines)
{
    struct terminal terminal;
    terminal_init(&terminal, stderr);
    terminal_print(&terminal, lines);
}

int verb_fail(const struct err *err)
{
    owned_buf lines = BUF_INIT;
    buf_printf(&lines, "testmesh: %s\n", err->text);
    if (err->code == ERR_UNAVAILABLE)
        buf_puts(&lines,
                 "  start one with `testmesh node`, or name one with --node or TESTMESH_NODE\n");
    say_error(&lines);
    if (err->code == ERR_UNAVAILABLE)
        return CLI_NO_NODE;
    bool ours = err->code == ERR_INVALID || err->code == ERR_NOT_FOUND ||
                err->code == ERR_UNPROCESSABLE || err->code == ERR_TOO_LARGE ||
                err->code == ERR_MEDIA_TYPE || err->code == ERR_UNAUTHORIZED ||
                err->code == ERR_FORBIDDEN || err->code == ERR_CONFLICT || err->code == ERR_METHOD;
    return ours ? CLI_USAGE : CLI_CLUSTER;
}

static int refuse_verb(const char *name)
{
    owned_buf lines = BUF_INIT;
    help_put_unknown(name, &lines);
    say_error(&lines);
    return CLI_USAGE;
}

static int check_operands(const struct cli_verb *verb, const struct opt_list *operands)
{
    owned_buf lines = BUF_INIT;
    bool few = operands->count < verb->operands_min;
    if (!few && operands->count <= verb->operands_max)
        return 0;
    buf_printf(&lines, "testmesh %s: ", verb->name);
    if (few)
        help_put_missing(verb->table->usage, operands->count, verb->operands_min, &lines);
    else
        buf_printf(&lines, "%.100s: too many arguments", operands->items[verb->operands_max]);
    buf_printf(&lines, "\n  usage: %s %s\n  `testmesh help %s` has examples\n",
               verb->table->program, verb->table->usage, verb->name);
    say_error(&lines);
    return CLI_USAGE;
}

static void print_help(const struct opt_table *table)
{
    owned_buf text = BUF_INIT;
    opt_help(table, verb_help_width(), &text);
    verb_print(&text);
}

static bool is_one_of(const char *word, const char *a, const char *b)
{
    return strcmp(word, a) == 0 || strcmp(word, b) == 0;
}

/* Prints the help of the subcommand that the other arguments name, or else that of the verb. */
static void print_verb_help(const struct cli_verb *verb, int argc, char **argv, void *options)
{
    owned_mem char **others = mem_new_array((size_t)argc, sizeof *others);
    struct opt_input input = {.argv = others};
    struct opt_parsed parsed = {0};
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    for (int i = 0; i < argc; i++)
        if (!is_one_of(argv[i], "--help", "-h"))
            others[input.argc++] = argv[i];
    if (verb->put_subcommand_help != NULL &&
        opt_parse(verb->table, &input, options, &parsed, &err) == 0 && parsed.operands.count > 0)
        verb->put_subcommand_help(parsed.operands.items[0], &text);
    opt_parsed_fini(&parsed);
    if (text.len > 0)
        verb_print(&text);
    else
        print_help(verb->table);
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
    struct temporary_node own = {
        .use = verb->without_node, .data_dir = parts->data_dir, .is_named = shared->node != NULL};
    if (address_read(own.is_named ? shared->node : DEFAULT_NODE_URL, &nodes, &linked, &err) != 0)
        return verb_fail(&err);
    free(shared->node);
    shared->node = mem_strdup(buf_str(&nodes));
    shared->linked = linked.len > 0 ? buf_str(&linked) : NULL;
    shared->own = &own;
    int code = verb->run(options, operands, parts);
    temporary_node_close(&own, code);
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
        print_verb_help(verb, argc, argv, options);
    } else {
        code = check_operands(verb, &parsed.operands);
        if (code == 0)
            code = run_with_node(verb, options, &parsed.operands, parts);
    }
    opt_fini(verb->table, options);
    opt_parsed_fini(&parsed);
    return code;
}

/* Options may stand before the command, as in `testmesh --node URL ls`. */
static void move_verb_first(int argc, char **argv)
{
    for (int i = 2; i < argc && argv[1][0] == '-'; i++) {
        char *word = argv[i];
        if (help_find(word) == NULL || is_one_of(argv[i - 1], "--node", "-n"))
            continue;
        memmove(argv + 2, argv + 1, (size_t)(i - 1) * sizeof *argv);
        argv[1] = word;
    }
}

static int print_list(void)
{
    owned_buf text = BUF_INIT;
    help_put_list(&text);
    verb_print(&text);
    return CLI_PASSED;
}

/* main() starts a node only if `node` is the first word. */
static int help_node(int argc, char **argv, const struct cli_parts *parts)
{
    if (parts->node != NULL && argc >= 3 && is_one_of(argv[2], "--help", "-h")) {
        print_help(parts->node);
        return CLI_PASSED;
    }
    fputs("testmesh: write the options of a node behind `testmesh node`\n", stderr);
    return CLI_USAGE;
}

int cli_main(int argc, char **argv, const struct cli_parts *parts)
{
    if (argc < 2) {
        print_list();
        return CLI_USAGE;
    }
    if (argc > 2 && strcmp(argv[1], "help") == 0) { /* `help run` is `run --help` */
        argv[1] = argv[2];
        argv[2] = "--help";
    }
    move_verb_first(argc, argv);
    const char *name = argv[1];
    if (strcmp(name, "help") == 0 || is_one_of(name, "--help", "-h"))
        return print_list();
    bool asks_version = strcmp(name, "--version") == 0 || is_one_of(name, "-v", "-V");
    const struct cli_verb *verb = asks_version ? &version_verb : help_find(name);
    if (verb == &node_verb)
        return help_node(argc, argv, parts);
    if (verb == NULL && name[0] == '-') {
        fputs("testmesh: the command is missing\n  `testmesh help` lists the commands\n", stderr);
        return CLI_USAGE;
    }
    if (verb == NULL)
        return refuse_verb(name);
    curl_global_init(CURL_GLOBAL_DEFAULT);
    int code = run_verb_of(verb, argc - 2, argv + 2, parts);
    curl_global_cleanup();
    return code;
}
