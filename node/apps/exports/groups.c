#include "node/apps/exports/groups.h"

#include "node/apps/exports/columns.h"

#include <string.h>

static uint32_t *row_of(struct groups *self, const char *id)
{
    return table_at(&self->rows, columns_id_key(id));
}

static int read_members(struct groups *self, struct err *err)
{
    const struct sheet *sheet = &self->sheet;
    size_t ids = sheet_find_title(sheet, "canvas_user_id");
    self->name = sheet_find_title(sheet, "group_name");
    if (ids == SHEET_NONE || self->name == SHEET_NONE)
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-groups",
                          "the file of groups has no column %s",
                          ids == SHEET_NONE ? "canvas_user_id" : "group_name");
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        const char *id = sheet_text(sheet, r, ids), *name = sheet_text(sheet, r, self->name);
        if (!columns_id_key(id) || !*name)
            continue;
        uint32_t *row = row_of(self, id);
        if (*row != TABLE_NONE && strcmp(sheet_text(sheet, *row, self->name), name) != 0)
            return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-groups",
                              "rows %u and %zu of the file of groups put one student in two groups",
                              *row + 1, r + 1);
        *row = (uint32_t)r;
    }
    return self->rows.count > 0 ? 0
                                : err_refuse(err, ERR_UNPROCESSABLE, "worksheet-groups",
                                             "the file of groups puts no student in a group");
}

int groups_read(struct groups *out, const void *bytes, size_t len, struct err *err)
{
    *out = (struct groups){0};
    struct err cause = ERR_INIT;
    if (sheet_read(&out->sheet, bytes, len, &cause))
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-groups",
                          "the file of groups cannot be read: %s", cause.text);
    int rc = read_members(out, err);
    if (rc)
        groups_fini(out);
    return rc;
}

void groups_fini(struct groups *self)
{
    sheet_fini(&self->sheet);
    table_fini(&self->rows);
}

const char *groups_find(struct groups *self, const char *id)
{
    uint32_t row = *row_of(self, id);
    return row == TABLE_NONE ? "" : sheet_text(&self->sheet, row, self->name);
}
