/* Generates the manual page, in roff, from the same option tables that parse the command line. */
#include "proto/base/opt_row.h"

#include "proto/base/mem.h"

#include <string.h>

/* Appends text escaped for roff, which takes a leading full stop or quote for a request, and
 * typesets a bare hyphen as a dash that cannot be pasted into a shell. */
static void put_escaped(const char *text, struct buf *out)
{
    if (*text == '.' || *text == '\'')
        buf_puts(out, "\\&");
    for (; *text != '\0'; text++) {
        if (*text == '\\')
            buf_puts(out, "\\e");
        else if (*text == '-')
            buf_puts(out, "\\-");
        else
            buf_putc(out, *text);
    }
}

static void put_option(const struct opt_row *row, struct buf *out)
{
    owned_buf flag = BUF_INIT;
    owned_buf description = BUF_INIT;
    opt_show_flag(row, &flag);
    opt_describe(row, &description);
    buf_puts(out, ".TP\n.B ");
    put_escaped(buf_str(&flag), out);
    buf_putc(out, '\n');
    put_escaped(buf_str(&description), out);
    buf_putc(out, '\n');
}

static void put_command(const struct opt_table *table, struct buf *out)
{
    buf_puts(out, ".SS ");
    put_escaped(table->program, out);
    buf_putc(out, ' ');
    put_escaped(table->usage, out);
    buf_putc(out, '\n');
    put_escaped(table->about, out);
    buf_putc(out, '\n');
    for (size_t i = 0; i < table->row_count; i++) {
        if (table->rows[i].section != NULL)
            buf_printf(out, ".PP\n%s:\n", table->rows[i].section);
        put_option(&table->rows[i], out);
    }
    owned_buf examples = BUF_INIT;
    opt_show_examples(table, &examples);
    if (examples.len == 0)
        return;
    buf_puts(out, ".PP\nExamples:\n.nf\n");
    put_escaped(buf_str(&examples), out);
    buf_puts(out, ".fi\n");
}

void opt_manual(const struct opt_program *program, const char *version, struct buf *out)
{
    buf_printf(out, ".TH %s 1 \"\" \"%s %s\" \"User Commands\"\n.SH NAME\n%s \\- ", program->name,
               program->name, version, program->name);
    put_escaped(program->about, out);
    buf_printf(out, "\n.SH SYNOPSIS\n.B %s\nCOMMAND [options] ...\n.SH COMMANDS\n", program->name);
    for (size_t i = 0; i < program->table_count; i++)
        put_command(program->tables[i], out);
}
