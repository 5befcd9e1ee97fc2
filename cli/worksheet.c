#include "cli/worksheet.h"

#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAME_SHOWN 300

void worksheet_add_query(struct buf *path, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(path, "%c%s=", strchr(buf_str(path), '?') != NULL ? '&' : '?', name);
    http_escape(value, "", path);
}

int worksheet_write(const char *file, const struct buf *body, struct err *err)
{
    struct stat old;
    if (file == NULL || strcmp(file, "-") == 0) {
        verb_print(body);
        return 0;
    }
    mode_t mode = stat(file, &old) == 0 ? old.st_mode & 0777 : 0600;
    int rc = file_replace(file, buf_str(body), body->len, mode, err);
    if (rc == 0)
        fprintf(stderr, "wrote %s\n", file);
    return rc;
}

static void tell_names(const json_t *report, const char *key, const char *what)
{
    const json_t *names = json_object_get(report, key);
    size_t i;
    json_t *name;
    owned_buf line = BUF_INIT;
    json_array_foreach(names, i, name)
    {
        buf_puts(&line, i > 0 ? "; " : "");
        text_safe(json_is_string(name) ? json_string_value(name) : "", NAME_SHOWN, &line);
    }
    if (line.len > 0)
        fprintf(stderr, "  %s: %s\n", what, buf_str(&line));
}

/* Who was left out is what an instructor has to know. */
static void tell_report(const struct buf *body)
{
    owned_json *report = json_in_parse(buf_str(body), body->len, NULL);
    owned_buf line = BUF_INIT;
    const char *comments = json_in_str(report, "comments", NULL);
    int64_t kept = json_in_int(report, "kept_comments", 0);
    text_safe(json_in_str(report, "column", ""), NAME_SHOWN, &line);
    if (comments != NULL) {
        buf_puts(&line, "\" and \"");
        text_safe(comments, NAME_SHOWN, &line);
    }
    fprintf(stderr, "  filled in for %lld: \"%s\"\n", (long long)json_in_int(report, "filled", 0),
            buf_str(&line));
    if (kept > 0)
        fprintf(stderr, "  existing comments that were kept: %lld\n", (long long)kept);
    tell_names(report, "without_row", "not in the worksheet, or ambiguous");
    tell_names(report, "without_mark", "without a mark");
    tell_names(report, "without_project", "without a project");
}

static int send(struct http_client *http, const char *id, const struct worksheet_options *self,
                const char *is_report, struct http_answer *answer, struct err *err)
{
    owned_buf path = BUF_INIT;
    const struct http_part parts[] = {
        {.name = "worksheet", .path = self->file, .file_name = "worksheet.csv"}, {0}};
    buf_printf(&path, "/evaluation/%s/worksheet", id);
    worksheet_add_query(&path, "out_of", self->out_of);
    worksheet_add_query(&path, "column", self->column);
    worksheet_add_query(&path, "report", is_report);
    const struct http_request request = {.method = "POST", .path = buf_str(&path), .parts = parts};
    return http_expect(http, &request, answer, err);
}

int worksheet_into(struct http_client *http, const char *id, const struct worksheet_options *self,
                   struct err *err)
{
    owned_answer report = {0};
    owned_answer table = {0};
    if (access(self->file, R_OK) != 0)
        return err_set(err, ERR_INVALID, "%s: %m", self->file);
    int rc = send(http, id, self, "1", &report, err);
    if (rc == 0)
        rc = send(http, id, self, NULL, &table, err);
    if (rc == 0)
        rc = worksheet_write(self->output != NULL ? self->output : self->file, &table.body, err);
    if (rc == 0)
        tell_report(&report.body);
    return rc;
}
