/* worksheet: fills marks and comments into a course's own grading worksheet, and reports every
 * student who needs the instructor's attention. Pure. */
#ifndef NODE_APPS_EXPORTS_WORKSHEET_H
#define NODE_APPS_EXPORTS_WORKSHEET_H

#include "node/apps/exports/columns.h"
#include "node/apps/exports/gradebook.h"
#include "node/apps/exports/roster.h"
#include "node/marks/gaps.h"

struct worksheet_spec {
    struct gradebook gradebook; /* `out_of` 0: the worksheet's maximum, else the evaluation's */
    struct groups *groups;      /* only with Canvas's gradebook; or NULL */
    const struct roster_class *people; /* of an assignment; else NULL */
    struct gaps gaps;                  /* reasons why this node's marks may be incomplete */
    bool keeps_marks;                  /* fills only empty cells */
};

enum worksheet_kind {
    WORKSHEET_CHANGED,    /* `cell` was replaced by `mark` */
    WORKSHEET_KEPT,       /* `cell` differs from `mark` and stays, because of `keeps_marks` */
    WORKSHEET_EXCUSED,    /* `cell` stays */
    WORKSHEET_LOCKED,     /* `cell` stays */
    WORKSHEET_CAPPED,     /* `cell` is the maximum, written in place of `mark` */
    WORKSHEET_NO_ROW,     /* no row fits the student, or several do */
    WORKSHEET_NO_MARK,    /* the project has no mark; its rows stay */
    WORKSHEET_NO_PROJECT, /* a student of the worksheet has no project */
    WORKSHEET_WARNING,    /* `text` is a sentence */
};

struct worksheet_note {
    enum worksheet_kind kind;
    char *text; /* the student's name */
    char *cell; /* `cell` and `mark` are "" if the kind does not use them */
    char *mark;
};

struct worksheet_report {
    size_t filled;   /* rows that have the evaluation's mark now */
    bool *is_filled; /* for each row: whether it is one of those */
    size_t dated;    /* Moodle's changed rows, which override the grades that were typed there */
    size_t kept_comments; /* comments that stay, because testmesh did not write them */
    uint32_t out_of;      /* the maximum that was used, in hundredths */
    struct worksheet_note *notes;
    size_t note_count;
    size_t note_capacity;
};

/* Notes marks and comments for sheet_write(). An existing comment stays unless testmesh wrote it.
 * The caller frees `out` with worksheet_report_fini(). */
void worksheet_fill(struct sheet *sheet, const struct columns *columns,
                    const struct worksheet_spec *spec, struct worksheet_report *out);
void worksheet_report_fini(struct worksheet_report *self);

/* Appends the filled worksheet. Canvas imports every cell, even an empty or outdated one, so its
 * file has only the students' columns, that of the marks, and the filled rows. */
void worksheet_put(struct sheet *sheet, const struct columns *columns,
                   const struct worksheet_report *report, struct buf *to);

#endif
