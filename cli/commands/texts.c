/* Texts that are made from the option tables: shell completion, the manual page, docs/reference/options.md.
 */
#include "cli/help.h"
#include "proto/base/mem.h"

#include <string.h>

struct texts_options {
    char unused;
};

#define TABLES_MAX 64

/* Fills `tables` with those of all verbs that people type. */
static struct opt_program describe(const struct cli_parts *parts, const struct opt_table **tables)
{
    size_t count = 0;
    for (size_t i = 0; verb_at(i) != NULL && count < TABLES_MAX; i++) {
        const struct opt_table *table = verb_at(i) == &node_verb ? parts->node : verb_at(i)->table;
        if (table != NULL && !verb_at(i)->hidden)
            tables[count++] = table;
    }
    return (struct opt_program){.name = "testmesh",
                                .about = "run the tests of Python projects on one machine or many",
                                .tables = tables,
                                .table_count = count};
}

static const struct opt_table completion_table = {
    .program = "testmesh completion",
    .usage = "[bash | zsh | fish]",
    .examples = "zsh\n",
    .about = "Prints a completion script, for bash by default: eval \"$(testmesh completion)\"",
};

static int run_completion(const void *options, const struct opt_list *operands,
                          const struct cli_parts *parts)
{
    static const struct {
        const char *shell;
        void (*put)(const struct opt_program *program, struct buf *out);
    } scripts[] = {{"bash", opt_bash}, {"zsh", opt_zsh}, {"fish", opt_fish}};
    (void)options;
    const char *shell = opt_list_at(operands, 0);
    const struct opt_table *tables[TABLES_MAX];
    const struct opt_program program = describe(parts, tables);
    owned_buf out = BUF_INIT;
    for (size_t i = 0; i < countof(scripts); i++) {
        if (strcmp(shell != NULL ? shell : "bash", scripts[i].shell) == 0)
            scripts[i].put(&program, &out);
    }
    if (out.len == 0) {
        struct err err = ERR_INIT;
        err_set(&err, ERR_INVALID, "%.40s: unknown shell; known are bash, zsh and fish", shell);
        return verb_fail(&err);
    }
    verb_print(&out);
    return CLI_PASSED;
}

const struct cli_verb completion_verb = {.name = "completion",
                                         .summary = "Print a completion script for a shell",
                                         .table = &completion_table,
                                         .target_size = sizeof(struct texts_options),
                                         .operands_max = 1,
                                         .run = run_completion};

static const struct opt_table manual_table = {
    .program = "testmesh manual",
    .usage = "",
    .about = "Prints the manual page of this program.",
};

static int run_manual(const void *options, const struct opt_list *operands,
                      const struct cli_parts *parts)
{
    (void)options;
    (void)operands;
    const struct opt_table *tables[TABLES_MAX];
    const struct opt_program program = describe(parts, tables);
    owned_buf out = BUF_INIT;
    opt_manual(&program, TESTMESH_VERSION, &out);
    verb_print(&out);
    return CLI_PASSED;
}

const struct cli_verb manual_verb = {.name = "manual",
                                     .summary = "Print the manual page",
                                     .table = &manual_table,
                                     .target_size = sizeof(struct texts_options),
                                     .run = run_manual,
                                     .hidden = true};

static const struct opt_table markdown_table = {
    .program = "testmesh options-markdown",
    .usage = "",
    .about = "Prints the options of `testmesh node` as Markdown, for docs/reference/options.md.",
};

static int run_markdown(const void *options, const struct opt_list *operands,
                        const struct cli_parts *parts)
{
    (void)options;
    (void)operands;
    owned_buf out = BUF_INIT;
    if (parts->node != NULL)
        opt_markdown(parts->node, &out);
    verb_print(&out);
    return CLI_PASSED;
}

const struct cli_verb markdown_verb = {.name = "options-markdown",
                                       .summary = "Print the node's options as Markdown",
                                       .table = &markdown_table,
                                       .target_size = sizeof(struct texts_options),
                                       .run = run_markdown,
                                       .hidden = true};
