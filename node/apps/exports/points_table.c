#include "node/apps/exports/points_table.h"

#include "node/apps/exports/csv.h"
#include "node/apps/exports/sheet.h"
#include "node/marks/mark.h"
#include "node/marks/points.h"
#include "node/marks/seen_cell.h"
#include "node/marks/student.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* A criterion may be named "seen" too. */
static const char *get_seen_title(const struct criteria *criteria)
{
    return criteria_named(criteria, "seen") ? "seen by testmesh" : "seen";
}

/* ---- writing --------------------------------------------------------------------------------- */

static void put_titles(const struct summary *summary, struct csv *csv)
{
    const struct criteria *criteria = summary->criteria;
    csv_plain(csv, "project");
    csv_plain(csv, "student");
    if (summary->hand_in.assignment)
        csv_plain(csv, "attempt");
    for (size_t i = 0; i < criteria->count; i++) {
        owned_mem char *comment = mem_printf("%s" CRITERION_COMMENT, criteria->items[i].name);
        csv_text(csv, criteria->items[i].name);
        if (i != criteria->tests)
            csv_text(csv, comment);
    }
    csv_plain(csv, "mark");
    csv_plain(csv, get_seen_title(criteria));
    csv_end_row(csv);
}

static void put_row(const struct gradebook *gradebook, const struct summary_project *project,
                    struct csv *csv)
{
    struct student student;
    owned_buf mark = BUF_INIT;
    owned_buf seen = BUF_INIT;
    seen_cell_begin(gradebook->export_id, &seen);
    student_read(project, &student);
    csv_text(csv, project->name);
    csv_text(csv, student.name);
    if (project->standing.attempt > 0)
        csv_count(csv, project->standing.attempt);
    else if (gradebook->summary->hand_in.assignment)
        csv_plain(csv, "");
    for (size_t i = 0; i < project->criteria->count; i++) {
        owned_buf number = BUF_INIT;
        uint64_t points_e5;
        if (points_get(project, i, &points_e5))
            criteria_put_number(points_e5, &number);
        csv_plain(csv, buf_str(&number));
        if (i == project->criteria->tests)
            continue;
        const char *comment = project->points[i].comment ? project->points[i].comment : "";
        struct seen_place place = {gradebook->subject, project->name,
                                   project->criteria->items[i].id, false};
        csv_text(csv, comment);
        seen_cell_add(place, buf_str(&number), &seen);
        place.is_comment = true;
        seen_cell_add(place, comment, &seen);
    }
    mark_put(project, gradebook->out_of, '.', &mark);
    csv_plain(csv, buf_str(&mark));
    csv_plain(csv, buf_str(&seen));
    csv_end_row(csv);
}

void points_table_write(const struct gradebook *gradebook, struct buf *to)
{
    struct csv csv = {.to = to};
    assert(gradebook->summary->criteria);
    put_titles(gradebook->summary, &csv);
    for (size_t p = 0; p < gradebook->summary->project_count; p++)
        put_row(gradebook, &gradebook->summary->projects[p], &csv);
}

/* ---- the columns ----------------------------------------------------------------------------- */

#define refuse(err, ...) err_refuse(err, ERR_UNPROCESSABLE, "bad-points", __VA_ARGS__)

/* Each is SHEET_NONE if the table lacks it. */
struct layout {
    size_t project, student, attempt, seen;
    size_t points[CRITERIA_MAX], comments[CRITERIA_MAX]; /* by the index of their criterion */
};

static const char *get_cell(const struct sheet *sheet, size_t row, size_t column)
{
    return csv_unguard(sheet_text(sheet, row, column));
}

/* Returns the member of `layout` for a column with this title, or NULL if it is not read. */
static size_t *find_place(struct layout *layout, const struct criteria *criteria, const char *title)
{
    uint64_t id = criterion_id(title);
    for (size_t i = 0; i < criteria->count; i++) {
        owned_mem char *comment = mem_printf("%s" CRITERION_COMMENT, criteria->items[i].name);
        if (i != criteria->tests && id == criteria->items[i].id)
            return &layout->points[i];
        if (i != criteria->tests && id == criterion_id(comment))
            return &layout->comments[i];
    }
    return id == criterion_id("project")                  ? &layout->project
           : id == criterion_id("student")                ? &layout->student
           : id == criterion_id("attempt")                ? &layout->attempt
           : id == criterion_id(get_seen_title(criteria)) ? &layout->seen
                                                          : NULL;
}

static int read_titles(const struct points_table_reader *self, const struct sheet *sheet,
                       struct layout *out, struct err *err)
{
    const struct criteria *criteria = self->criteria;
    owned_buf unread = BUF_INIT;
    out->project = out->student = out->attempt = out->seen = SHEET_NONE;
    for (size_t i = 0; i < CRITERIA_MAX; i++)
        out->points[i] = out->comments[i] = SHEET_NONE;
    bool has_criterion = false, is_first_free = false;
    for (size_t c = 0; c < sheet_columns(sheet); c++) {
        const char *title = get_cell(sheet, sheet->head, c);
        size_t *place = find_place(out, criteria, title);
        if (place && *place != SHEET_NONE)
            return refuse(err, "the table has two columns with the title \"%.80s\"", title);
        if (place)
            *place = c;
        is_first_free |= c == 0 && !place;
        has_criterion |= place && place != &out->project && place != &out->student &&
                         place != &out->attempt && place != &out->seen;
    }
    if (out->project == SHEET_NONE && out->student == SHEET_NONE) {
        out->student = sheet_find_title(sheet, "name");
        out->student = out->student == SHEET_NONE && is_first_free ? 0 : out->student;
    }
    if (!has_criterion || (out->project == SHEET_NONE && out->student == SHEET_NONE))
        return refuse(err, "the table needs a column \"student\" or \"project\", and a column that "
                           "is named after a criterion");
    for (size_t c = 0; c < sheet_columns(sheet); c++) {
        const char *title = get_cell(sheet, sheet->head, c);
        if (*title && c != out->student && !find_place(out, criteria, title))
            buf_printf(&unread, "%s%s",
                       unread.len > 0 ? ", " : "These columns were not read: ", title);
    }
    if (unread.len > 0) {
        buf_putc(&unread, '.');
        opt_list_add(self->notes, unread.data);
    }
    return 0;
}

/* ---- the rows -------------------------------------------------------------------------------- */

/* A spreadsheet drops the leading zeros of a name that is a number. */
static int find_name(struct names *names, const char *wanted, size_t *at, struct err *err)
{
    size_t found = 0;
    int rc = names_find(names, wanted, at, err);
    for (size_t i = 0; rc && wanted[strspn(wanted, "0123456789")] == '\0' && i < names->count; i++)
        if (*wanted &&
            strcmp(names->items[i].name + strspn(names->items[i].name, "0"), wanted) == 0)
            *at = found++ == 0 ? i : *at;
    return found == 1 ? 0 : rc;
}

/* The project decides, because students may share a name. */
static int find_student(struct names *names, const char *project, const char *student, size_t *at,
                        struct err *err)
{
    struct err ignored = ERR_INIT;
    size_t other;
    if (!*project && !*student)
        return refuse(err, "it names no student");
    if (find_name(names, *project ? project : student, at, err))
        return err->code;
    if (*project && *student && strcmp(names->items[*at].shown, student) != 0 &&
        !find_name(names, student, &other, &ignored) && other != *at)
        return refuse(err, "\"%.80s\" is not the project of \"%.80s\"", project, student);
    return 0;
}

static void add_cell(json_t *object, const char *key, const char *text)
{
    if (*text)
        json_object_set_new(object, key, json_string_nocheck(text));
}

/* `has_row` has an item for each student. */
static int read_row(struct points_table_reader *self, const struct sheet *sheet,
                    const struct layout *layout, size_t row, bool *has_row, struct err *err)
{
    json_t *points = json_object(), *comments = json_object();
    owned_json *request = json_pack("{s:o, s:o}", "points", points, "comments", comments);
    for (size_t i = 0; i < self->criteria->count; i++) {
        add_cell(points, self->criteria->items[i].name, get_cell(sheet, row, layout->points[i]));
        add_cell(comments, self->criteria->items[i].name,
                 get_cell(sheet, row, layout->comments[i]));
    }
    add_cell(request, "attempt", get_cell(sheet, row, layout->attempt));
    add_cell(request, "seen", get_cell(sheet, row, layout->seen));
    for (size_t c = sheet_columns(sheet); c < sheet->rows[row].count; c++)
        if (*sheet_text(sheet, row, c))
            return refuse(err, "it has more cells than the table has titles; a decimal comma needs "
                               "quotes, or another separator");
    if (json_object_size(points) + json_object_size(comments) == 0)
        return 0;
    size_t student = 0;
    if (find_student(self->names, get_cell(sheet, row, layout->project),
                     get_cell(sheet, row, layout->student), &student, err))
        return err->code;
    if (has_row[student])
        return refuse(err, "\"%.80s\" has an earlier row too", self->names->items[student].shown);
    has_row[student] = true;
    self->rows++;
    return self->on_row(self->arg, student, request, err);
}

int points_table_read(struct points_table_reader *self, const void *bytes, size_t len,
                      struct err *err)
{
    owned_sheet sheet = {0};
    owned_mem bool *has_row = mem_new_array(self->names->count + 1, sizeof *has_row);
    struct layout layout;
    struct err cause = ERR_INIT;
    if (sheet_read(&sheet, bytes, len, &cause))
        return refuse(err, "the table of points cannot be read: %s", cause.text);
    if (read_titles(self, &sheet, &layout, err))
        return ERR_UNPROCESSABLE;
    for (size_t row = sheet.head + 1; row < sheet.row_count; row++)
        if (read_row(self, &sheet, &layout, row, has_row, &cause))
            return refuse(err, "nothing was changed, because of row %zu: %s", row + 1, cause.text);
    return 0;
}
