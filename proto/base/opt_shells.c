/* Generates completion scripts for bash, zsh and fish from the same option tables that parse the
 * command line. Each table describes one command. A flag that is on by default is offered as
 * --no-FLAG. */
#include "proto/base/opt_row.h"

#include "proto/base/mem.h"

#include <string.h>

static const char *command_name(const struct opt_table *table)
{
    const char *space = strrchr(table->program, ' ');
    return space != NULL ? space + 1 : table->program;
}

/* Appends `text` up to `end` (NULL for all of it), without a final full stop, for use within single
 * quotes. The characters in `escaped` get a backslash. */
static void put_escaped(const char *text, const char *end, const char *escaped, struct buf *out)
{
    for (; *text != '\0' && text != end && strcmp(text, ".") != 0; text++) {
        if (*text == '\'')
            buf_puts(out, "'\\'");
        else if (strchr(escaped, *text) != NULL)
            buf_putc(out, '\\');
        buf_putc(out, *text);
    }
}

static void put_help(const struct opt_row *row, const char *escaped, struct buf *out)
{
    put_escaped(row->help, strstr(row->help, ". "), escaped, out);
}

/* Appends a command's description up to its first full stop or colon. */
static void put_about(const struct opt_table *table, const char *escaped, struct buf *out)
{
    const char *end = table->about;
    while (*end != '\0' && !((*end == '.' || *end == ':') && (end[1] == ' ' || end[1] == '\n')))
        end++;
    put_escaped(table->about, end, escaped, out);
}

/* ---- bash ------------------------------------------------------------------------------------ */

void opt_bash(const struct opt_program *program, struct buf *out)
{
    const char *name = program->name;
    buf_printf(out,
               "# bash completion for %s\n_%s() {\n"
               "    local word=${COMP_WORDS[COMP_CWORD]} words=\n"
               "    if [ \"$COMP_CWORD\" -eq 1 ]; then\n        words=\"",
               name, name);
    for (size_t i = 0; i < program->table_count; i++)
        buf_printf(out, "%s%s", i > 0 ? " " : "", command_name(program->tables[i]));
    buf_puts(out, "\"\n    elif [[ $word == -* ]]; then\n        case ${COMP_WORDS[1]} in\n");
    for (size_t i = 0; i < program->table_count; i++) {
        const struct opt_table *table = program->tables[i];
        buf_printf(out, "        %s) words=\"", command_name(table));
        for (size_t j = 0; j < table->row_count; j++)
            buf_printf(out, "--%s%s ", opt_is_on(&table->rows[j]) ? "no-" : "",
                       table->rows[j].flag);
        buf_puts(out, "--help\" ;;\n");
    }
    buf_printf(out,
               "        esac\n    fi\n    if [ -n \"$words\" ]; then\n"
               "        mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$word\")\n    else\n"
               "        mapfile -t COMPREPLY < <(compgen -f -- \"$word\")\n    fi\n}\n"
               "complete -o filenames -F _%s %s\n",
               name, name);
}

/* ---- zsh ------------------------------------------------------------------------------------- */

/* Appends an option such as '*'{-n,--node}'[Any node of the mesh]:value:_files'. The star lets it
 * be repeated, as list options are. */
static void put_zsh_option(const struct opt_row *row, struct buf *out)
{
    const char *no = opt_is_on(row) ? "no-" : "";
    if (row->short_flag != 0 && !opt_is_on(row))
        buf_printf(out, " \\\n            '*'{-%c,--%s}'[", row->short_flag, row->flag);
    else
        buf_printf(out, " \\\n            '*--%s%s[", no, row->flag);
    put_help(row, "[]:\\", out);
    buf_putc(out, ']');
    if (row->type == OPT_CHOICE)
        buf_printf(out, ":value:(%s)", row->choices);
    else if (row->type != OPT_BOOL)
        buf_puts(out, ":value:_files");
    buf_putc(out, '\'');
}

void opt_zsh(const struct opt_program *program, struct buf *out)
{
    const char *name = program->name;
    buf_printf(out, "#compdef %s\n_%s() {\n    local -a names=(\n", name, name);
    for (size_t i = 0; i < program->table_count; i++) {
        buf_printf(out, "        '%s:", command_name(program->tables[i]));
        put_about(program->tables[i], ":\\", out);
        buf_puts(out, "'\n");
    }
    buf_puts(out, "    )\n    if (( CURRENT == 2 )); then\n        _describe command names\n"
                  "        return\n    fi\n    shift words\n    (( CURRENT-- ))\n"
                  "    case $words[1] in\n");
    for (size_t i = 0; i < program->table_count; i++) {
        const struct opt_table *table = program->tables[i];
        buf_printf(out, "    %s)\n        _arguments", command_name(table));
        for (size_t j = 0; j < table->row_count; j++)
            put_zsh_option(&table->rows[j], out);
        buf_puts(out,
                 " \\\n            '(-h --help)'{-h,--help}'[Show the options]' '*:file:_files'\n"
                 "        ;;\n");
    }
    buf_printf(out,
               "    esac\n}\n# In a file of fpath this is the function's body; else it is read.\n"
               "if [ \"$funcstack[1]\" = \"_%s\" ]; then\n    _%s \"$@\"\nelse\n"
               "    compdef _%s %s\nfi\n",
               name, name, name, name);
}

/* ---- fish ------------------------------------------------------------------------------------ */

static void put_fish_option(const char *name, const char *command, const struct opt_row *row,
                            struct buf *out)
{
    buf_printf(out, "complete -c %s -n '__fish_seen_subcommand_from %s' -l %s%s", name, command,
               opt_is_on(row) ? "no-" : "", row->flag);
    if (row->short_flag != 0 && !opt_is_on(row))
        buf_printf(out, " -s %c", row->short_flag);
    if (row->type == OPT_CHOICE)
        buf_printf(out, " -x -a '%s'", row->choices);
    else if (row->type != OPT_BOOL)
        buf_puts(out, " -r");
    buf_puts(out, " -d '");
    put_help(row, "\\", out);
    buf_puts(out, "'\n");
}

void opt_fish(const struct opt_program *program, struct buf *out)
{
    buf_printf(out, "# fish completion for %s\n", program->name);
    for (size_t i = 0; i < program->table_count; i++) {
        const struct opt_table *table = program->tables[i];
        buf_printf(out, "complete -c %s -f -n __fish_use_subcommand -a %s -d '", program->name,
                   command_name(table));
        put_about(table, "\\", out);
        buf_puts(out, "'\n");
        for (size_t j = 0; j < table->row_count; j++)
            put_fish_option(program->name, command_name(table), &table->rows[j], out);
    }
}
