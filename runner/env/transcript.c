/* Splits the output of uv or pip into the installer's lines and the quoted lines of build scripts.
 * A known heading opens a quoted block, and the first line with less indentation ends it. */
#include "runner/env/transcript.h"

#include "proto/base/mem.h"

#include <fnmatch.h>
#include <string.h>

#define PIP_INDENT 4 /* of a block, relative to its heading */

struct reader {
    size_t block_indent; /* the indentation of the open block; 0 if none is open */
    bool is_after_gap;   /* the next line has lost its beginning */
    bool quotes_pip;     /* pip's next block is the output of another pip */
    bool has_error;      /* the reason so far names an error */
};

static bool matches(const char *text, const char *pattern)
{
    return fnmatch(pattern, text, FNM_CASEFOLD) == 0;
}

static bool is_uv_heading(const char *text) { return matches(text, "\\[std???]"); }

static void add_installer_line(struct transcript *self, struct reader *reader, const char *line)
{
    size_t indent = strspn(line, " ");
    const char *text = line + indent;
    reader->block_indent = 0;
    if (is_uv_heading(text))
        reader->block_indent = indent;
    else if (matches(text, "× *"))
        reader->quotes_pip = matches(text, "*install* dependencies*");
    else if (matches(text, "*> \\[* lines of output]") && !reader->quotes_pip)
        reader->block_indent = indent + PIP_INDENT;
    buf_printf(&self->installer, "%s\n", line);
}

static void add_script_line(struct transcript *self, struct reader *reader, const char *text)
{
    if (*text == '\0' || is_uv_heading(text) || matches(text, "\\[end of output]"))
        return;
    buf_printf(&self->scripts, "%s\n", text);
    /* After a compiler's error, setuptools only adds that the command has failed. */
    bool is_error = (matches(text, "*error: *") || matches(text, "*exception: *")) &&
                    !matches(text, "error: command *");
    if (is_error || !reader->has_error) {
        reader->has_error = is_error;
        buf_clear(&self->reason);
        buf_puts(&self->reason, text);
    }
}

void transcript_init(struct transcript *self, const char *output)
{
    owned_mem char *lines = mem_strdup(output);
    struct reader reader = {0};
    *self = (struct transcript){0};
    for (char *rest = lines; rest != NULL && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        size_t indent = strspn(line, " ");
        bool is_gap = matches(line, "\\[... * bytes left out ...]");
        bool has_indent = line[indent] != '\0' && !is_gap && !reader.is_after_gap;
        if (reader.block_indent == 0 || (has_indent && indent < reader.block_indent))
            add_installer_line(self, &reader, line);
        else
            add_script_line(self, &reader, line + indent);
        reader.is_after_gap = is_gap;
    }
    owned_mem char *of_compiler = transcript_find_compiler_error(buf_str(&self->scripts));
    if (of_compiler != NULL) {
        buf_clear(&self->reason);
        buf_puts(&self->reason, of_compiler);
    }
}

void transcript_fini(struct transcript *self)
{
    buf_fini(&self->installer);
    buf_fini(&self->scripts);
    buf_fini(&self->reason);
}

char *transcript_find_compiler_error(const char *output)
{
    owned_mem char *lines = mem_strdup(output);
    for (char *rest = lines; rest != NULL;) {
        const char *line = strsep(&rest, "\r\n");
        if (matches(line, "*:[0-9]*: error: *") || matches(line, "*: fatal error: *") ||
            matches(line, "*ld: cannot find *"))
            return mem_strdup(line + strspn(line, " "));
    }
    return NULL;
}
