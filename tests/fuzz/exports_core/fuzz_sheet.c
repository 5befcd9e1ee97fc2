/* A table from any bytes: without changes it is written as it came, and a changed cell leaves every
 * other one as it was. */
#include "node/apps/exports/worksheet.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Each project is filled in or named in a note, and protected cells stay. */
static void check_fill(const struct sheet *sheet, const struct columns *columns)
{
    struct summary_project projects[] = {
        {.name = "Ana Silva", .source = "Ana Silva_41234_assignsubmission_file"},
        {.name = "ruicosta", .source = "c.zip"},
        {.name = "Group", .source = "Group_assignsubmission_file"}};
    const struct summary summary = {.projects = projects, .project_count = 3, .scale = 20};
    struct sheet copy = {0};
    struct err err = ERR_INIT;
    struct worksheet_report report;
    owned_buf out = BUF_INIT;
    for (size_t i = 0; i < 3; i++) {
        projects[i].phase = SUMMARY_FINISHED;
        projects[i].has_nota = true;
        projects[i].marks = (struct summary_marks){.nota_e5 = 1234567, .scale = 20};
    }
    if (sheet_read(&copy, sheet->bytes, sheet->len, &err))
        abort();
    owned_groups groups = {0}; /* one table may have the columns of both files */
    bool has_groups = groups_read(&groups, sheet->bytes, sheet->len, &err) == 0;
    const struct worksheet_spec spec = {
        .gradebook = {.summary = &summary},
        .groups = has_groups && columns->platform == PLATFORM_CANVAS ? &groups : NULL,
        .keeps_marks = sheet->len % 2};
    worksheet_fill(&copy, columns, &spec, &report);
    assert(report.note_count + report.filled >= 3 || spec.keeps_marks);
    assert(report.filled < copy.row_count);
    for (size_t i = 0; i < copy.change_count; i++) {
        const char *cell = sheet_text(&copy, copy.changes[i].row, columns->mark);
        assert(!columns_is_excused(cell) && (!spec.keeps_marks || columns_is_unmarked(cell)));
    }
    worksheet_put(&copy, columns, &report, &out);
    worksheet_report_fini(&report);
    sheet_fini(&copy);
}

static void check_change(const uint8_t *data, size_t size, struct sheet *sheet)
{
    struct err err = ERR_INIT;
    owned_buf out = BUF_INIT;
    owned_sheet again = {0};
    size_t row = sheet->row_count - 1, column = size % sheet->rows[row].count;
    (void)data;
    sheet_set(sheet, row, column, "12.5");
    sheet_write(sheet, &out);
    if (sheet_read(&again, out.data, out.len, &err) || again.separator != sheet->separator)
        return; /* a few bytes that are no table may look like another one now */
    assert(again.row_count == sheet->row_count);
    for (size_t r = 0; r < sheet->row_count; r++)
        for (size_t c = 0; c < sheet->rows[r].count; c++)
            assert(strcmp(sheet_text(&again, r, c),
                          r == row && c == column ? "12.5" : sheet_text(sheet, r, c)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    owned_sheet sheet = {0};
    owned_buf copy = BUF_INIT;
    struct columns columns;
    if (sheet_read(&sheet, data, size, &err)) {
        assert(err.reason && err.text[0]);
        return 0;
    }
    sheet_write(&sheet, &copy);
    assert(copy.len == size && memcmp(copy.data, data, size) == 0);
    if (columns_find(&columns, &sheet, size % 3 == 0 ? "a" : NULL, &err) == 0) {
        assert(columns.mark < sheet_columns(&sheet));
        check_fill(&sheet, &columns);
    }
    check_change(data, size, &sheet);
    return 0;
}
