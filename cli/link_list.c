/* Extracts repository links from a list or a spreadsheet's table. The column separator is guessed
 * once for the whole file. Each line is then split into cells and words, of which exactly one must
 * be a link. */
#include "cli/link_list.h"

#include "cli/link.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"

#include <ctype.h>
#include <string.h>

static const char whitespace[] = " \t";

/* Returns whether the line is only a link to a branch, such as "https://host/owner/name/tree/a,b",
 * with an optional comment. */
static bool is_branch_url(const char *line)
{
    size_t len = strcspn(line, " \t\n");
    const char *rest = line + len + strspn(line + len, whitespace);
    return strncasecmp(line, "http", 4) == 0 && memmem(line, len, "/tree/", 6) &&
           (*rest == '#' || *rest == '\n' || *rest == '\0');
}

/* Returns whether `separator` divides the columns of `text`. It may also be part of a branch name.
 * So every line with a link must contain it, and some line must be more than a link to a branch. */
static bool is_column_separator(const char *text, char separator)
{
    bool is_table = false;
    for (size_t len; *text; text += len + (text[len] == '\n')) {
        text += strspn(text, whitespace);
        len = strcspn(text, "\n");
        if (len == 0 || text[0] == '#')
            continue;
        if (memchr(text, '/', len) && !memchr(text, separator, len))
            return false;
        is_table |= !is_branch_url(text);
    }
    return is_table;
}

/* Returns the length of the line's first cell. A separator in quotes does not end the cell. */
static size_t cell_length(const char *line, char separator)
{
    bool is_quoted = false;
    size_t len = 0;
    for (; line[len] && (is_quoted || (line[len] != '\t' && line[len] != separator)); len++)
        is_quoted ^= line[len] == '"';
    return len;
}

/* Returns an owned copy of a word without trailing commas or semicolons, quotes and <…>. */
static char *strip_punctuation(const char *word, size_t len)
{
    while (len > 0 && strchr(",;", word[len - 1]))
        len--;
    saved_unquote(&word, &len);
    if (len > 1 && word[0] == '<' && word[len - 1] == '>') {
        word++;
        len -= 2;
    }
    return mem_strndup(word, len);
}

/* The findings in one line. `has_surplus` means a second link, or text after the link in its
 * cell. */
struct line_scan {
    char *link; /* owned; NULL: none */
    bool has_surplus;
    bool has_comment;
    bool has_text; /* the line has letters or digits, not only punctuation */
    bool has_path; /* a word that may have been meant as a link */
};

static void read_word(struct line_scan *self, const char *text, size_t len, bool *is_after_link)
{
    owned_mem char *word = strip_punctuation(text, len);
    for (const char *at = word; *at; at++)
        self->has_text |= isalnum((unsigned char)*at) || (unsigned char)*at >= 0x80;
    self->has_path |= strchr(word, '/') && strpbrk(word, ".:");
    if (link_is_repository(word)) {
        self->has_surplus |= self->link != NULL;
        free(self->link);
        self->link = mem_strdup(word);
        *is_after_link = true;
    } else {
        self->has_surplus |= *is_after_link && word[0];
    }
}

static void read_cell(struct line_scan *self, const char *cell, size_t len)
{
    bool is_after_link = false; /* a link with a space is refused, not silently cut short */
    saved_unquote(&cell, &len);
    while (len > 0 && !self->has_comment) {
        size_t word = 0;
        while (word < len && !strchr(whitespace, cell[word]))
            word++;
        self->has_comment = self->link && cell[0] == '#';
        if (word > 0 && !self->has_comment)
            read_word(self, cell, word, &is_after_link);
        word += word < len;
        cell += word;
        len -= word;
    }
}

static void read_line(struct line_scan *self, const char *line, char separator)
{
    while (*line && !self->has_comment) {
        size_t len = cell_length(line, separator);
        read_cell(self, line, len);
        line += len + (line[len] != '\0');
    }
}

static int process_line(const char *line, char separator, bool *may_be_title, link_list_fn *fn,
                        void *arg, struct err *err)
{
    struct line_scan line_scan = {0};
    int rc = 0;
    if (line[strspn(line, whitespace)] == '#' || strncasecmp(line, "sep=", 4) == 0)
        return 0; /* a comment, or Excel's declaration of the separator */
    read_line(&line_scan, line, separator);
    if (line_scan.has_surplus)
        rc = err_set(err, ERR_INVALID, "one URL a line");
    else if (line_scan.link)
        rc = fn(arg, line_scan.link, err);
    else if (line_scan.has_text && (!*may_be_title || line_scan.has_path))
        rc = err_set(err, ERR_INVALID, "not the URL of a repository (https://…)");
    *may_be_title &= !line_scan.has_text;
    free(line_scan.link);
    return rc;
}

int link_list_read(const char *name, const void *bytes, size_t len, link_list_fn *fn, void *arg,
                   struct err *err)
{
    owned_buf text = BUF_INIT;
    saved_text(bytes, len, &text);
    const char *all = buf_str(&text);
    char separator = is_column_separator(all, ';')   ? ';'
                     : is_column_separator(all, ',') ? ','
                                                     : '\t';
    bool may_be_title = true;
    unsigned number = 0;
    for (char *next = text.data; next;) {
        const char *line = strsep(&next, "\n");
        number++;
        int rc = process_line(line, separator, &may_be_title, fn, arg, err);
        if (rc)
            return err_wrap(err, "%.300s:%u", name, number);
    }
    return 0;
}
