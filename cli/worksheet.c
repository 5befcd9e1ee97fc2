/* Fills in a learning platform's table of students and marks. The node does the matching, and gets
 * the worksheet twice: first for a report on the changes, then for the filled table. Nothing is
 * written if the report shows that no mark would be filled in. */
#include "cli/worksheet.h"

#include "cli/client.h"
#include "cli/points.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/warnings.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define NAME_SHOWN      300
#define WARNING_SHOWN   2000
#define INPUT_BYTES_MAX ((size_t)16 << 20) /* the node has a lower limit, and states it */

void worksheet_add_query(struct buf *path, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(path, "%c%s=", strchr(buf_str(path), '?') != NULL ? '&' : '?', name);
    percent_encode(value, "", path);
}

int worksheet_save(const char *file, const struct buf *body, mode_t mode, struct err *err)
{
    struct stat old;
    if (lstat(file, &old) != 0 || S_ISREG(old.st_mode))
        return file_replace(file, buf_str(body), body->len, mode, err);
    owned_fd int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    return fd < 0 ? err_set(err, ERR_IO, "open %s: %m", file)
                  : file_write_all(fd, buf_str(body), body->len, err);
}

int worksheet_write(const char *file, const struct buf *body, struct err *err)
{
    struct stat old;
    if (file == NULL || strcmp(file, "-") == 0) {
        verb_print(body);
        return 0;
    }
    mode_t mode = stat(file, &old) == 0 ? old.st_mode & 0777 : 0600;
    int rc = worksheet_save(file, body, mode, err);
    if (rc == 0)
        fprintf(stderr, "wrote %s\n", file);
    return rc;
}

/* ---- the report ------------------------------------------------------------------------------ */

static void put_names(const json_t *report, const char *key, const char *title, struct buf *out)
{
    const json_t *names = json_object_get(report, key);
    size_t i;
    json_t *name;
    if (json_array_size(names) == 0)
        return;
    buf_printf(out, "  %s: ", title);
    json_array_foreach(names, i, name)
    {
        buf_puts(out, i > 0 ? "; " : "");
        text_safe(json_is_string(name) ? json_string_value(name) : "", NAME_SHOWN, out);
    }
    buf_putc(out, '\n');
}

/* Appends a line for each student in the report's list `key`: the title, the name, the worksheet's
 * old cell, `between` and the computed mark. */
static void put_marks(const json_t *report, const char *key, const char *title, const char *between,
                      struct buf *out)
{
    size_t i;
    json_t *item;
    json_array_foreach(json_object_get(report, key), i, item)
    {
        const char *cell = json_in_str(item, "cell", "");
        buf_printf(out, "  %s: ", title);
        text_safe(json_in_str(item, "student", ""), NAME_SHOWN, out);
        buf_puts(out, ": ");
        text_safe(*cell != '\0' ? cell : "no mark", NAME_SHOWN, out);
        buf_puts(out, between);
        text_safe(json_in_str(item, "mark", ""), NAME_SHOWN, out);
        buf_putc(out, '\n');
    }
}

static void put_out_of(const json_t *report, const char *before, struct buf *out)
{
    double out_of = json_in_real(report, "out_of", 0);
    if (out_of > 0)
        buf_printf(out, "%s%.10g", before, out_of);
}

static void print_report(const json_t *report, const json_t *document)
{
    const char *computed = points_have_criteria(document) ? "; the total is " : "; the tests give ";
    owned_buf text = BUF_INIT;
    const char *comments = json_in_str(report, "comments", NULL);
    int64_t kept = json_in_int(report, "kept_comments", 0);
    buf_printf(&text, "  filled in for %lld: \"", (long long)json_in_int(report, "filled", 0));
    text_safe(json_in_str(report, "column", ""), NAME_SHOWN, &text);
    if (comments != NULL) {
        buf_puts(&text, "\" and \"");
        text_safe(comments, NAME_SHOWN, &text);
    }
    buf_putc(&text, '"');
    put_out_of(report, ", out of ", &text);
    buf_putc(&text, '\n');
    put_marks(report, "changed", "changed", " -> ", &text);
    put_marks(report, "kept", "kept", computed, &text);
    put_marks(report, "excused", "kept, excused", computed, &text);
    put_marks(report, "locked", "kept, locked", computed, &text);
    put_marks(report, "capped", "capped at the maximum", "; extra credit gives ", &text);
    if (kept > 0)
        buf_printf(&text, "  existing comments that were kept: %lld\n", (long long)kept);
    if (json_in_int(report, "dated", 0) > 0)
        buf_puts(&text, "  the changed rows override grades that were typed in Moodle\n");
    put_names(report, "without_row", "not in the worksheet, or ambiguous", &text);
    put_names(report, "without_mark", "without a mark", &text);
    put_names(report, "without_project", "without a project", &text);
    fputs(buf_str(&text), stderr);
}

static void print_warnings(const json_t *report, const json_t *document)
{
    size_t i;
    json_t *warning;
    json_array_foreach(json_object_get(report, "warnings"), i, warning)
    {
        owned_buf line = BUF_INIT;
        text_safe(json_is_string(warning) ? json_string_value(warning) : "", WARNING_SHOWN, &line);
        if (!warnings_include(document, NULL, buf_str(&line)))
            fprintf(stderr, "warning: %s\n", buf_str(&line));
    }
}

/* ---- the worksheet --------------------------------------------------------------------------- */

/* The files are read once, so that the report, the result and the copy are of the same bytes. */
struct inputs {
    const char *id; /* the evaluation's id */
    struct buf table;
    struct buf groups;
};

static int post_worksheet(struct http_client *http, const struct worksheet_options *self,
                          const struct inputs *inputs, const char *is_report,
                          struct http_answer *answer, struct err *err)
{
    owned_buf path = BUF_INIT;
    const struct http_part parts[] = {{.name = "worksheet",
                                       .file_name = "worksheet.csv",
                                       .text = buf_str(&inputs->table),
                                       .text_len = inputs->table.len},
                                      {.name = self->groups != NULL ? "groups" : NULL,
                                       .file_name = "groups.csv",
                                       .text = buf_str(&inputs->groups),
                                       .text_len = inputs->groups.len},
                                      {0}};
    buf_printf(&path, "/evaluation/%s/worksheet", inputs->id);
    worksheet_add_query(&path, "out_of", self->out_of);
    worksheet_add_query(&path, "column", self->column);
    worksheet_add_query(&path, "keep_marks", self->keeps_marks ? "1" : NULL);
    worksheet_add_query(&path, "force", self->is_forced ? "1" : NULL);
    worksheet_add_query(&path, "report", is_report);
    const struct http_request request = {.method = "POST", .path = buf_str(&path), .parts = parts};
    int rc = http_expect(http, &request, answer, err);
    client_note_missing(answer);
    return rc;
}

/* Writes FILE.bak, or FILE.bak2 and so on: an earlier copy is never replaced. */
static int write_backup(const char *file, const struct buf *bytes, struct err *err)
{
    owned_buf copy = BUF_INIT;
    buf_printf(&copy, "%s.bak", file);
    for (unsigned n = 2; file_exists(buf_str(&copy)); n++) {
        buf_clear(&copy);
        buf_printf(&copy, "%s.bak%u", file, n);
    }
    int rc = file_replace(buf_str(&copy), buf_str(bytes), bytes->len, 0600, err);
    if (rc == 0)
        fprintf(stderr, "kept a copy in %s\n", buf_str(&copy));
    return rc;
}

static int save_worksheet(const struct worksheet_options *self, const struct buf *before,
                          const struct buf *after, struct err *err)
{
    if (self->output != NULL)
        return worksheet_write(self->output, after, err);
    if (before->len == after->len && memcmp(buf_str(before), buf_str(after), after->len) == 0) {
        fprintf(stderr, "%s is up to date\n", self->file);
        return 0;
    }
    int rc = write_backup(self->file, before, err);
    return rc != 0 ? rc : worksheet_write(self->file, after, err);
}

static int fill_worksheet(struct http_client *http, const struct worksheet_options *self,
                          const struct inputs *inputs, struct buf *out_of, struct err *err)
{
    owned_answer answer = {0};
    owned_answer table = {0};
    if (post_worksheet(http, self, inputs, "1", &answer, err) != 0)
        return err->code;
    owned_json *report = json_in_parse(buf_str(&answer.body), answer.body.len, err);
    if (report == NULL)
        return err->code;
    if (json_in_bool(report, "partial", false) && self->output == NULL)
        return err_set(err, ERR_INVALID,
                       "the file for Canvas has only this assignment and the students with a mark, "
                       "so it cannot replace your gradebook; name a new CSV file with -o");
    print_warnings(report, self->document);
    if (json_in_int(report, "filled", 0) == 0) {
        print_report(report, self->document);
        return err_set(err, ERR_UNPROCESSABLE, "no mark was filled in, so nothing was written");
    }
    if (post_worksheet(http, self, inputs, NULL, &table, err) != 0 ||
        save_worksheet(self, &inputs->table, &table.body, err) != 0)
        return err->code;
    print_report(report, self->document);
    put_out_of(report, "", out_of);
    return 0;
}

static int read_input(const char *flag, const char *file, struct buf *out, struct err *err)
{
    if (file == NULL || file_read(file, INPUT_BYTES_MAX, out, err) == 0)
        return 0;
    err->code = ERR_INVALID;
    return err_wrap(err, "%s", flag);
}

int worksheet_fill_in(struct http_client *http, const char *id,
                      const struct worksheet_options *self, struct buf *out_of, struct err *err)
{
    struct inputs inputs = {.id = id};
    if (!file_exists(self->file))
        return err_set(err, ERR_INVALID,
                       "--into: %.300s does not exist. It must be a worksheet from your platform; "
                       "-o writes a new file",
                       self->file);
    int rc = read_input("--into", self->file, &inputs.table, err);
    if (rc == 0)
        rc = read_input("--groups", self->groups, &inputs.groups, err);
    if (rc == 0)
        rc = fill_worksheet(http, self, &inputs, out_of, err);
    buf_fini(&inputs.table);
    buf_fini(&inputs.groups);
    return rc;
}
