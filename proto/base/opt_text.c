/* What the option table says about itself: help and Markdown. */
#include "proto/base/opt_row.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <string.h>

#define WIDTH_MIN   60
#define HELP_COLUMN 30 /* where the sentences of --help begin */

static const char *metavar_of(const struct opt_row *row)
{
    if (row->metavar != NULL)
        return row->metavar;
    switch (row->type) {
    case OPT_INT:
        return "N";
    case OPT_BYTES:
        return "SIZE";
    case OPT_DURATION:
        return "TIME";
    case OPT_BOOL:
        return "";
    case OPT_CHOICE:
        return "WORD";
    case OPT_STRING:
    case OPT_LIST:
        return "TEXT";
    }
    return "";
}

bool opt_is_on(const struct opt_row *row)
{
    bool on = false;
    return row->type == OPT_BOOL && row->fallback != NULL && opt_read_bool(row->fallback, &on) &&
           on;
}

void opt_show_flag(const struct opt_row *row, struct buf *out)
{
    if (row->short_flag != 0)
        buf_printf(out, "-%c, ", row->short_flag);
    const char *metavar = metavar_of(row);
    bool is_negated = opt_is_on(row) && row->short_flag == 0;
    buf_printf(out, "--%s%s%s%s", is_negated ? "no-" : "", row->flag, *metavar ? " " : "",
               metavar);
}

/* "automatic", "5m", "none": the default in words. */
static void show_default(const struct opt_row *row, struct buf *out)
{
    bool zero = row->fallback != NULL && strcmp(row->fallback, "0") == 0;
    if (zero && row->zero_word != NULL)
        buf_puts(out, row->zero_word);
    else if (row->fallback != NULL)
        buf_puts(out, row->fallback);
    else if (row->type == OPT_BOOL)
        buf_puts(out, "no");
}

static void show_range(const struct opt_row *row, struct buf *out)
{
    if (row->type == OPT_CHOICE) {
        for (const char *c = row->choices; *c != '\0'; c++)
            buf_puts(out, *c == ' ' ? ", " : (char[]){*c, '\0'});
    } else if (row->type == OPT_INT || row->type == OPT_BYTES || row->type == OPT_DURATION) {
        if (row->max == 0 && row->min == 0)
            return;
        opt_show_bounds(row, out);
        bool is_default = row->fallback != NULL && strcmp(row->fallback, "0") == 0;
        if (row->zero_word != NULL && !is_default)
            buf_printf(out, ", 0: %s", row->zero_word);
    } else if (row->type == OPT_LIST) {
        buf_puts(out, "may be repeated");
    }
}

void opt_describe(const struct opt_row *row, struct buf *out)
{
    owned_buf range = BUF_INIT;
    owned_buf fallback = BUF_INIT;
    if (!row->is_explained)
        show_range(row, &range);
    if (!row->is_explained && row->type != OPT_BOOL)
        show_default(row, &fallback);
    buf_puts(out, row->help);
    const char *before = " (";
    if (range.len > 0) {
        buf_printf(out, "%s%s", before, buf_str(&range));
        before = "; ";
    }
    if (fallback.len > 0) {
        buf_printf(out, "%sdefault %s", before, buf_str(&fallback));
        before = "; ";
    }
    if (row->env != NULL) {
        buf_printf(out, "%s$%s", before, row->env);
        before = "; ";
    }
    if (strcmp(before, "; ") == 0)
        buf_puts(out, ")");
}

/* Appends words, breaking lines before `width`; `at` is the column now, lines begin at `indent`. */
static void wrap(const char *text, size_t at, size_t indent, size_t width, struct buf *out)
{
    bool first = true;
    while (*text != '\0') {
        if (*text == '\n') { /* a line of its own, whose spaces stay */
            size_t len = 1 + strspn(text + 1, " ");
            buf_append(out, text, len);
            at = len - 1;
            first = true;
            text += len;
            continue;
        }
        size_t len = strcspn(text, " \n");
        size_t wide = utf8_columns(text, len);
        if (!first && at + 1 + wide > width) {
            buf_printf(out, "\n%*s", (int)indent, "");
            at = indent;
            first = true;
        }
        if (!first)
            buf_putc(out, ' ');
        buf_append(out, text, len);
        at += wide + (first ? 0 : 1);
        first = false;
        text += len + (text[len] == ' ');
    }
    buf_putc(out, '\n');
}

static void help_row(const struct opt_row *row, size_t width, struct buf *out)
{
    owned_buf flag = BUF_INIT;
    owned_buf text = BUF_INIT;
    buf_puts(&flag, row->short_flag != 0 ? "  " : "      ");
    opt_show_flag(row, &flag);
    opt_describe(row, &text);
    buf_puts(out, buf_str(&flag));
    size_t at = utf8_columns(buf_str(&flag), flag.len);
    if (at + 2 > HELP_COLUMN) {
        buf_putc(out, '\n');
        at = 0;
    }
    buf_printf(out, "%*s", (int)(HELP_COLUMN - at), "");
    wrap(buf_str(&text), HELP_COLUMN, HELP_COLUMN, width, out);
}

void opt_show_examples(const struct opt_table *table, struct buf *out)
{
    for (const char *line = table->examples; line != NULL && *line != '\0';) {
        size_t len = strcspn(line, "\n");
        buf_printf(out, "  %s%s%.*s\n", table->program, len > 0 ? " " : "", (int)len, line);
        line += len + (line[len] == '\n');
    }
}

void opt_help(const struct opt_table *table, unsigned width, struct buf *out)
{
    if (width < WIDTH_MIN)
        width = WIDTH_MIN;
    buf_printf(out, "Usage: %s%s%s\n\n", table->program, *table->usage ? " " : "", table->usage);
    wrap(table->about, 0, 0, width, out);
    for (size_t i = 0; i < table->row_count; i++) {
        const struct opt_row *row = &table->rows[i];
        if (row->section != NULL || i == 0)
            buf_printf(out, "\n%s:\n", row->section != NULL ? row->section : "Options");
        help_row(row, width, out);
    }
    buf_printf(out, "%s  -h, --help%*sShow this text\n",
               table->row_count == 0 ? "\nOptions:\n" : "", HELP_COLUMN - 12, "");
    if (table->examples != NULL) /* last: they stay on the screen */
        buf_puts(out, "\nExamples:\n");
    opt_show_examples(table, out);
}

/* A cell's text: `|` would end it. */
static void cell(const char *text, struct buf *out)
{
    for (; *text != '\0'; text++) {
        if (*text == '|')
            buf_putc(out, '\\');
        buf_putc(out, *text);
    }
}

static void code_cell(const char *text, struct buf *out)
{
    if (*text == '\0')
        return;
    buf_putc(out, '`');
    cell(text, out);
    buf_putc(out, '`');
}

static void markdown_row(const struct opt_row *row, struct buf *out)
{
    owned_buf part = BUF_INIT;
    opt_show_flag(row, &part);
    buf_puts(out, "| ");
    code_cell(buf_str(&part), out);
    buf_puts(out, " | ");
    buf_clear(&part);
    if (row->type != OPT_BOOL)
        show_default(row, &part);
    cell(buf_str(&part), out);
    buf_puts(out, " | ");
    code_cell(row->env != NULL ? row->env : "", out);
    buf_puts(out, " | ");
    cell(row->help, out);
    buf_clear(&part);
    show_range(row, &part);
    if (part.len > 0) {
        buf_puts(out, " (");
        cell(buf_str(&part), out);
        buf_puts(out, ")");
    }
    buf_puts(out, " |\n");
}

void opt_markdown(const struct opt_table *table, struct buf *out)
{
    buf_puts(out, "| Option | Default | Environment | Meaning |\n|---|---|---|---|\n");
    for (size_t i = 0; i < table->row_count; i++) {
        const struct opt_row *row = &table->rows[i];
        if (row->section != NULL)
            buf_printf(out, "| **%s** | | | |\n", row->section);
        markdown_row(row, out);
    }
}
