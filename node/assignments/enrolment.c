#include "node/assignments/enrolment.h"

#include "node/doc/arena.h"
#include "node/marks/columns.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "runner/intake/fold.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static int bad(struct err *err, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-roster", "%s", why);
}

void enrolment_fini(struct enrolment *self)
{
    free(self->rows);
    arena_free(self->arena);
    *self = (struct enrolment){0};
}

static const char *keep(struct enrolment *self, const char *text)
{
    owned_mem char *line = mem_strdup(text);
    for (char *at = line; *at; at++)
        *at = iscntrl((unsigned char)*at) ? ' ' : *at;
    return arena_text(self->arena, line, STUDENT_FACT_MAX);
}

void enrolment_add(struct enrolment *self, const struct enrolled *row)
{
    self->arena = self->arena ? self->arena : arena_new(4096);
    self->rows = mem_grow(self->rows, &self->capacity, self->count + 1, sizeof *self->rows);
    self->rows[self->count++] =
        (struct enrolled){.person = {.name = keep(self, row->person.name),
                                     .email = keep(self, row->person.email),
                                     .id = keep(self, row->person.id)},
                          .platform = row->platform ? keep(self, row->platform) : NULL,
                          .group = keep(self, row->group)};
}

uint64_t enrolled_id(const struct enrolled *row, bool has_groups)
{
    char folded[4 * STUDENT_FACT_MAX];
    const struct person *person = &row->person;
    owned_mem char *key = NULL;
    if (has_groups && *row->group)
        key = mem_printf("group %s", row->group);
    else if (row->platform && *person->id)
        key = mem_printf("%s %s", row->platform, person->id);
    else
        key = mem_printf("person %s", *person->email ? person->email : person->name);
    fold_path(key, folded, sizeof folded);
    return hash_u64(folded, strlen(folded)) % ID_EVAL_MAX + 1;
}

/* ---- tables ---------------------------------------------------------------------------------- */

static bool is_email(const char *text)
{
    const char *at = strchr(text, '@');
    return at && at > text && at[1] && !strpbrk(text, " \r\n");
}

/* False for an empty cell, and for the rules and fences of a pasted table. */
static bool is_name(const char *text)
{
    while (ispunct((unsigned char)*text) || isspace((unsigned char)*text))
        text++;
    return *text != '\0';
}

static const char *find_email(const struct sheet *sheet, const struct columns *columns, size_t row)
{
    for (size_t c = 0; c < sheet->rows[row].count; c++)
        if (c != columns->comments && is_email(sheet_text(sheet, row, c)))
            return sheet_text(sheet, row, c);
    return "";
}

/* "41234" of "Participant 41234", or of a spreadsheet's "41234.0". Returns owned. */
static char *find_id(const char *cell)
{
    const char *digits = cell + strcspn(cell, "0123456789");
    return mem_strndup(digits, strspn(digits, "0123456789"));
}

static void read_table(struct enrolment *self, const struct sheet *sheet,
                       const struct columns *columns)
{
    bool has_ids = columns->platform != PLATFORM_NONE && columns->id != SHEET_NONE;
    self->has_group_column = columns->group != SHEET_NONE;
    self->is_moodle = columns->platform == PLATFORM_MOODLE;
    for (size_t r = 0; r < sheet->row_count; r++) {
        if (!columns_is_student(columns, sheet, r))
            continue;
        owned_buf name = BUF_INIT;
        owned_mem char *id = find_id(has_ids ? sheet_text(sheet, r, columns->id) : "");
        const char *group = sheet_text(sheet, r, columns->group);
        columns_put_name(columns, sheet, r, &name);
        if (!is_name(buf_str(&name)))
            continue;
        if (self->is_moodle && strcmp(group, "Default group") == 0) /* of those without one */
            group = "";
        enrolment_add(
            self, &(struct enrolled){.person = {buf_str(&name), find_email(sheet, columns, r), id},
                                     .platform = has_ids ? platform_key(columns->platform) : NULL,
                                     .group = group});
    }
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* Returns owned: without the separators and quotes around it. */
static char *trimmed(const char *text, size_t len)
{
    while (len > 0 && strchr(" \t,;<>", text[len - 1]))
        len--;
    for (; len > 0 && strchr(" \t,;<>", *text); len--)
        text++;
    saved_unquote(&text, &len);
    return mem_strndup(text, len);
}

static bool is_title(const char *name)
{
    static const char *const titles[] = {"name",     "names", "full name", "student",
                                         "students", "email", "e-mail"};
    for (size_t i = 0; i < countof(titles); i++)
        if (strcasecmp(name, titles[i]) == 0)
            return true;
    return false;
}

/* "Ana Silva", "Silva, Ana", "Ana Silva <ana@example.org>", "ana@example.org;Ana Silva". */
static int read_line(struct enrolment *self, const char *line, struct err *err)
{
    const char *at = strchr(line, '@'), *start = at ? at : line + strlen(line);
    while (at && start > line && !strchr(" \t,;<", start[-1]))
        start--;
    const char *end = start + strcspn(start, " \t,;>");
    owned_mem char *email = trimmed(start, (size_t)(end - start));
    owned_mem char *before = trimmed(line, (size_t)(start - line));
    owned_mem char *after = trimmed(end, strlen(end));
    const char *name = *before ? before : *after ? after : email;
    owned_mem char *first = trimmed(name, strcspn(name, ","));
    bool has_title = self->count == 0 && is_title(first);
    if ((*before && *after) || (has_title && strchr(name, ',')) || strpbrk(name, ";\t") ||
        strchr(name, ',') != strrchr(name, ','))
        return bad(err, "the roster has several columns, but none with the title \"Name\"");
    if (is_name(name) && !has_title)
        enrolment_add(self, &(struct enrolled){.person = {name, email, ""}, .group = ""});
    return 0;
}

static int read_list(struct enrolment *self, const void *bytes, size_t len, struct err *err)
{
    owned_buf text = BUF_INIT;
    saved_text(bytes, len, &text);
    for (const char *at = buf_str(&text); *at; at++)
        if (iscntrl((unsigned char)*at) && !isspace((unsigned char)*at))
            return bad(err, "the roster is no text; save it as CSV");
    for (char *rest = text.data; rest;)
        if (read_line(self, strsep(&rest, "\n"), err))
            return err->code;
    return 0;
}

static int read_any(struct enrolment *self, const void *bytes, size_t len, struct err *err)
{
    owned_sheet sheet = {0};
    struct columns columns;
    if (sheet_read(&sheet, bytes, len, err))
        return err->code == ERR_TOO_LARGE ? err->code : read_list(self, bytes, len, err);
    if (columns_find_students(&columns, &sheet, err))
        return err->code;
    if (columns.name == SHEET_NONE)
        columns.name = sheet_find_title(&sheet, "Student");
    if (columns.name == SHEET_NONE && columns.platform == PLATFORM_NONE)
        return read_list(self, bytes, len, err);
    read_table(self, &sheet, &columns);
    return 0;
}

int enrolment_read(struct enrolment *self, const void *bytes, size_t len, struct err *err)
{
    struct err why = ERR_INIT;
    if (read_any(self, bytes, len, &why))
        return (*err = why).code;
    return self->count > 0 ? 0 : bad(err, "the roster names no student");
}
