/* columns: the meaning of the columns and cells of a course's worksheet. Pure.
 *
 * Moodle's worksheet is recognised by its form, in any language: a column of numbers that all have
 * the same words in front, a column with the same maximum in its rows and the marks before it, and
 * the comments after the last dates. The gradebooks of Canvas, Blackboard and Brightspace have a
 * column for each assignment, recognised by the end of its title. Any other table has one column
 * with a title such as "Grade", or the user names the column. */
#ifndef NODE_APPS_EXPORTS_COLUMNS_H
#define NODE_APPS_EXPORTS_COLUMNS_H

#include "node/apps/exports/sheet.h"
#include "node/doc/arena.h"
#include "proto/base/people.h"
#include "runner/intake/layout/layout_platform.h"

/* Each column but `mark` may be SHEET_NONE. */
struct columns {
    enum platform platform; /* that exported the table */
    size_t id;   /* Moodle and Canvas: the ids that are in the names of their downloads */
    size_t name; /* the student's full name, or the family name if there is a `first_name` */
    size_t first_name;
    size_t email;
    size_t number; /* the student number */
    size_t group;  /* recognised by its title */
    size_t mark;
    size_t maximum;  /* some of its cells may differ from `out_of` */
    size_t unlocked; /* Moodle's "Grade can be changed", if it has this title */
    size_t modified; /* Moodle's "Last modified (grade)" */
    size_t comments;
    size_t section;  /* the last of the students' columns, in a file that Canvas exported */
    uint32_t out_of; /* the maximum mark in hundredths; 0: the table does not say */
    char point;      /* the decimal separator */
    bool may_be_own; /* it has a platform's form, but an instructor may have made it */
};

/* Finds the columns. `wanted`: the title of the marks' column, or whole words of it; with NULL the
 * column is chosen only if no other one could take marks. Errors: ERR_UNPROCESSABLE
 * "worksheet-column" with the titles to choose from, "worksheet-scale" for a Moodle scale. */
int columns_find(struct columns *out, const struct sheet *sheet, const char *wanted,
                 struct err *err) ERR_CHECKED;

/* Like columns_find(), for a table that need not take marks; `mark` may be SHEET_NONE. Errors:
 * ERR_UNPROCESSABLE "worksheet-scale". */
int columns_find_students(struct columns *out, const struct sheet *sheet,
                          struct err *err) ERR_CHECKED;

/* Returns the first column with one of `titles`, which each end with '|', or SHEET_NONE. The case
 * of ASCII is ignored. */
size_t columns_titled(const struct sheet *sheet, const char *titles);

/* Whether a row is a student's. Other rows hold maximum marks or sums, or are empty. */
bool columns_is_student(const struct columns *self, const struct sheet *sheet, size_t row);

/* Whether Moodle says that the mark in this row cannot be changed. */
bool columns_is_locked(const struct columns *self, const struct sheet *sheet, size_t row);

/* Appends the name of the student of a row, else the row's first text. */
void columns_put_name(const struct columns *self, const struct sheet *sheet, size_t row,
                      struct buf *to);

/* Returns the student of a row, without aliases. The texts belong to `sheet` or `arena`, and only
 * `platform` can be NULL. */
struct person columns_person(const struct columns *self, const struct sheet *sheet, size_t row,
                             struct arena *arena);

/* Whether a cell is one e-mail address. */
bool columns_is_email(const char *text);

/* Returns a hash of the id at the end of a text, 0 for none. "Participant 41234", "41234" and a
 * spreadsheet's "41234.0" have the same one. */
uint64_t columns_id_key(const char *text);

/* Say whether a mark's cell has no mark yet, and whether it excuses the student. */
bool columns_is_unmarked(const char *text);
bool columns_is_excused(const char *text);

/* Reads a mark such as "0", "12.5" or "12,50" as hundredths. Returns false for other text. */
bool columns_read_mark(const char *text, uint32_t *hundredths);

#endif
