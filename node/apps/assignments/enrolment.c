/* Parses a roster. The file is read as a table if it has a titled column of names or comes from a
 * known course platform, and otherwise as a list with one student on each line. Since that involves
 * guesses, `reading` tells the instructor how the file was understood. */
#include "node/apps/assignments/enrolment.h"

#include "node/apps/exports/columns.h"
#include "node/apps/exports/titles.h"
#include "node/doc/arena.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/utf8.h"
#include "runner/intake/layout/fold.h"

#include <ctype.h>
#include <string.h>

#define TEXT_SHOWN 40 /* bytes */

static int refuse_roster(struct err *err, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-roster", "%s", why);
}

void enrolment_fini(struct enrolment *self)
{
    free(self->rows);
    buf_fini(&self->reading);
    arena_free(self->arena);
    *self = (struct enrolment){0};
}

static const char *copy_text(struct enrolment *self, const char *text)
{
    owned_mem char *line = mem_strdup(text ? text : "");
    for (char *at = line; *at; at++)
        *at = iscntrl((unsigned char)*at) ? ' ' : *at;
    return arena_text(self->arena, line, STUDENT_FACT_MAX);
}

void enrolment_add(struct enrolment *self, const struct enrolled *row)
{
    self->arena = self->arena ? self->arena : arena_new(4096);
    array_append(
        self->rows, self->count, self->capacity,
        (struct enrolled){.person = {.name = copy_text(self, row->person.name),
                                     .email = copy_text(self, row->person.email),
                                     .id = copy_text(self, row->person.id),
                                     .platform = row->person.platform
                                                     ? copy_text(self, row->person.platform)
                                                     : NULL,
                                     .number = copy_text(self, row->person.number)},
                          .group = copy_text(self, row->group),
                          .no_group = copy_text(self, row->no_group),
                          .former_name = copy_text(self, row->former_name),
                          .former_email = copy_text(self, row->former_email)});
}

static uint64_t derive_id(const char *kind, const char *text)
{
    char folded[4 * STUDENT_FACT_MAX];
    owned_mem char *key = mem_printf("%s %s", kind, text);
    fold_path(key, folded, sizeof folded);
    return hash_u64(folded, strlen(folded)) % ID_EVAL_MAX + 1;
}

uint64_t enrolled_id(const struct person *person)
{
    if (person->platform && *person->id)
        return derive_id(person->platform, person->id);
    return derive_id("person", *person->email ? person->email : person->name);
}

uint64_t enrolled_group_id(const char *name) { return derive_id("group", name); }

/* ---- tables ---------------------------------------------------------------------------------- */

/* Returns false for an empty cell, and for mere punctuation such as "---" in a pasted table. */
static bool is_name(const char *text)
{
    while (ispunct((unsigned char)*text) || isspace((unsigned char)*text))
        text++;
    return *text != '\0';
}

static const char *first_email(const struct sheet *sheet, size_t row)
{
    for (size_t c = 0; c < sheet->rows[row].count; c++)
        if (columns_is_email(sheet_text(sheet, row, c)))
            return sheet_text(sheet, row, c);
    return "";
}

/* The columns of the name in release 3fc932f7. Without them, it took a whole line for the name. */
static struct columns former_columns(const struct sheet *sheet)
{
    size_t name = columns_titled(sheet, "Full name|Name|Last Name|LastName|Surname|");
    return (struct columns){.name = name != SHEET_NONE ? name : sheet_find_title(sheet, "Student"),
                            .first_name = columns_titled(sheet, "First Name|FirstName|")};
}

static void describe_columns(const struct sheet *sheet, const struct columns *columns,
                             struct buf *to)
{
    const struct {
        const char *meaning;
        size_t column;
    } used[] = {{"first name", columns->first_name},
                {columns->first_name == SHEET_NONE ? "name" : "last name", columns->name},
                {"e-mail address", columns->email},
                {"student number", columns->number},
                {"platform id", columns->platform ? columns->id : SHEET_NONE},
                {"group", columns->group}};
    size_t count = 0;
    buf_puts(to, columns->name == SHEET_NONE ? "Columns: the first (name)" : "Columns:");
    count += columns->name == SHEET_NONE;
    for (size_t i = 0; i < countof(used); i++) {
        if (used[i].column == SHEET_NONE)
            continue;
        const char *title = sheet_text(sheet, sheet->head, used[i].column);
        buf_puts(to, count++ > 0 ? ", \"" : " \"");
        utf8_repair(title, strlen(title), TEXT_SHOWN, to);
        buf_printf(to, "\" (%s)", used[i].meaning);
    }
    buf_puts(to, count < sheet_columns(sheet) ? "; the others are ignored." : ".");
}

/* Whether a row has sums, or the titles again. */
static bool is_extra_row(const struct sheet *sheet, const struct columns *columns, size_t row)
{
    const char *name = sheet_text(sheet, row, columns->name);
    return columns->id == SHEET_NONE && !*first_email(sheet, row) &&
           (title_is_total(sheet_text(sheet, row, 0)) ||
            (*name && strcmp(name, sheet_text(sheet, sheet->head, columns->name)) == 0));
}

/* Counts the rows that have the same flaw. */
struct flawed {
    size_t count;
    const char *first; /* the name in the first of these rows */
};

static void count_flaw(struct flawed *self, const char *name)
{
    self->first = self->count++ > 0 ? self->first : name;
}

static void describe_flaw(const struct flawed *self, const char *flaw, struct buf *to)
{
    if (self->count == 0)
        return;
    buf_printf(to, " %s: \"", flaw);
    utf8_repair(self->first, strlen(self->first), TEXT_SHOWN, to);
    buf_putc(to, '"');
    if (self->count > 1)
        buf_printf(to, " and %zu more", self->count - 1);
    buf_putc(to, '.');
}

static void read_table(struct enrolment *self, const struct sheet *sheet,
                       const struct columns *columns)
{
    const struct columns former = former_columns(sheet);
    struct arena *scratch = arena_new(4096);
    struct flawed skipped = {0}, nameless = {0}, unreadable = {0};
    self->has_group_column = columns->group != SHEET_NONE;
    self->is_moodle = columns->platform == PLATFORM_MOODLE;
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        owned_buf name = BUF_INIT;
        const char *group = sheet_text(sheet, r, columns->group);
        struct enrolled row = {.person = columns_person(columns, sheet, r, scratch),
                               .former_email = first_email(sheet, r)};
        if (!is_name(row.person.name))
            continue;
        if (!columns_is_student(columns, sheet, r) || is_extra_row(sheet, columns, r)) {
            count_flaw(&skipped, row.person.name);
            continue;
        }
        if (!*sheet_text(sheet, r, columns->name))
            count_flaw(&nameless, row.person.name);
        if ((!*row.person.number && is_name(sheet_text(sheet, r, columns->number))) ||
            (!*row.person.email && is_name(sheet_text(sheet, r, columns->email))))
            count_flaw(&unreadable, row.person.name);
        if (former.name != SHEET_NONE || columns->platform != PLATFORM_NONE)
            columns_put_name(&former, sheet, r, &name);
        else
            buf_printf(&name, "%s,%s", sheet_text(sheet, r, 0), sheet_text(sheet, r, 1));
        row.former_name = buf_str(&name);
        *(*group && title_is_no_group(group) ? &row.no_group : &row.group) = group;
        enrolment_add(self, &row);
    }
    describe_columns(sheet, columns, &self->reading);
    describe_flaw(&skipped, "Skipped", &self->reading);
    describe_flaw(&nameless, "Named after another cell, because the name is empty", &self->reading);
    describe_flaw(&unreadable, "With an unreadable address or number", &self->reading);
    arena_free(scratch);
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* Returns an owned copy without the surrounding separators and quotes. */
static char *trim_cell(const char *text, size_t len)
{
    while (len > 0 && strchr(" \t,;<>", text[len - 1]))
        len--;
    for (; len > 0 && strchr(" \t,;<>", *text); len--)
        text++;
    saved_unquote(&text, &len);
    return mem_strndup(text, len);
}

/* "SID" is a title, and "Sid" a name. */
static bool is_title(const char *text, size_t len)
{
    owned_mem char *title = mem_strndup(text, len);
    enum title meaning = title_read(title);
    return meaning <= TITLE_EMAIL || (meaning == TITLE_STUDENT_NUMBER && !strstr(title, "Sid"));
}

/* Whether a text is several cells. The comma of "Silva, Ana" has a space after it. */
static bool has_cells(const char *name)
{
    const char *comma = strchr(name, ','), *gap = strstr(name, "  ");
    if (strpbrk(name, ";\t|") || (gap && is_title(name, (size_t)(gap - name))))
        return true;
    return comma && (comma[1] != ' ' || strchr(comma + 1, ',') || strpbrk(name, "0123456789\"") ||
                     is_title(name, (size_t)(comma - name)) || is_title(comma, strlen(comma)));
}

/* "Ana Silva", "Silva, Ana", "Ana Silva <ana@example.org>", "ana@example.org;Ana Silva". */
static int read_line(struct enrolment *self, const char *line, size_t number, struct err *err)
{
    const char *at = strchr(line, '@'), *start = at ? at : line + strlen(line);
    while (at && start > line && !strchr(" \t,;<", start[-1]))
        start--;
    const char *end = start + strcspn(start, " \t,;>");
    owned_mem char *email = trim_cell(start, (size_t)(end - start));
    owned_mem char *before = trim_cell(line, (size_t)(start - line));
    owned_mem char *after = trim_cell(end, strlen(end));
    const char *name = *before ? before : *after ? after : email;
    if (at != strrchr(line, '@') && strcmp(name, email) != 0)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-roster",
                          "line %zu of the roster has several e-mail addresses; put each student "
                          "on a separate line, or give a column the title \"Name\"",
                          number);
    if ((*before && *after) || has_cells(name))
        return err_refuse(
            err, ERR_UNPROCESSABLE, "bad-roster",
            "line %zu of the roster has several columns, but no column has the title \"Name\"",
            number);
    if (self->count == 0 && is_title(name, strlen(name)))
        return 0;
    if (is_name(name))
        enrolment_add(self, &(struct enrolled){.person = {.name = name, .email = email}});
    return 0;
}

static int read_list(struct enrolment *self, const void *bytes, size_t len, struct err *err)
{
    owned_buf text = BUF_INIT;
    size_t bad_line = saved_text(bytes, len, &text);
    if (bad_line && !sheet_is_workbook(bytes, len))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-roster", SHEET_NOT_UTF8, bad_line);
    for (const char *at = buf_str(&text); *at; at++)
        if (iscntrl((unsigned char)*at) && !isspace((unsigned char)*at))
            return refuse_roster(err, "the roster is no text; save it as CSV");
    size_t number = 0;
    for (char *rest = text.data; rest;)
        if (read_line(self, strsep(&rest, "\n"), ++number, err))
            return err->code;
    if (self->count > 0)
        buf_printf(&self->reading,
                   "It is a list with one student on each line; the first is \"%s\".",
                   self->rows[0].person.name);
    return 0;
}

/* Says whether the column's first cell differs from the next. In a table without titles, "Student"
 * may be the role in every row, and must not be taken for a title. */
static bool is_titled(const struct sheet *sheet, size_t column)
{
    return column != SHEET_NONE && (sheet->head + 1 == sheet->row_count ||
                                    strcmp(sheet_text(sheet, sheet->head, column),
                                           sheet_text(sheet, sheet->head + 1, column)) != 0);
}

static int read_table_or_list(struct enrolment *self, const void *bytes, size_t len,
                              struct err *err)
{
    owned_sheet sheet = {0};
    struct columns columns;
    if (sheet_read(&sheet, bytes, len, err))
        return err->code == ERR_TOO_LARGE ? err->code : read_list(self, bytes, len, err);
    /* The titles may have a row of headings above them. */
    size_t end = sheet.head + 2 < sheet.row_count ? sheet.head + 2 : sheet.head + 1;
    for (; sheet.head < end && !*first_email(&sheet, sheet.head); sheet.head++) {
        if (columns_find_students(&columns, &sheet, err))
            return err->code;
        if (is_titled(&sheet, columns.name) || columns.platform != PLATFORM_NONE) {
            read_table(self, &sheet, &columns);
            return 0;
        }
    }
    return read_list(self, bytes, len, err);
}

int enrolment_read(struct enrolment *self, const void *bytes, size_t len, struct err *err)
{
    struct err why = ERR_INIT;
    if (read_table_or_list(self, bytes, len, &why))
        return (*err = why).code;
    return self->count > 0 ? 0 : refuse_roster(err, "the roster names no student");
}
