/* points: the points and comments that the staff give to a project for its criteria (criteria.h).
 * The review stores one fact for each project and criterion, so two people who mark different
 * criteria at once lose nothing, and a removed criterion keeps its points. Values named `_e5` are
 * in 1/100,000 of a point. Pure. */
#ifndef NODE_MARKS_POINTS_H
#define NODE_MARKS_POINTS_H

#include "node/marks/criteria.h"
#include "node/score/summary.h"

/* The two values of a criterion. */
enum points_field { POINTS_NUMBER, POINTS_COMMENT, POINTS_FIELDS };

/* For one criterion. All zero if nothing was ever stored, as for "tests". */
struct points {
    bool is_given;
    uint32_t e5;
    uint64_t attempt_ms; /* the marked attempt's time, or in a class `files_id`; 0 for none */
    uint64_t at_ms;      /* the wall time of the last change */
    char *comment;       /* owned, or NULL; students read it */
    char *by;            /* owned; NULL for an anonymous request */
    /* By points_field: the table that the value came from; 0 if not from a table. */
    uint64_t sources[POINTS_FIELDS];
};

/* Returns an owned array with an item for each criterion. Free it with points_free(). */
struct points *points_find(const struct doc *review, const struct criteria *criteria,
                           const char *project);
void points_free(struct points *all, const struct criteria *criteria); /* NULL is fine */

/* Says whether the review, which may be NULL, has points or a comment for the project. A NULL
 * `project` stands for any. */
bool points_exist(const struct doc *review, const char *project);

/* ---- a project with criteria ----------------------------------------------------------------- */

enum points_flaw {
    POINTS_EMPTY,         /* so the mark is incomplete */
    POINTS_OTHER_ATTEMPT, /* given for another attempt, or in a class for other files */
    POINTS_ABOVE_MAXIMUM, /* which was lowered afterwards */
};

/* Says whether any criterion of the project has this flaw; false without criteria. Appends their
 * names, with commas, unless `names` is NULL. */
bool points_have_flaw(const struct summary_project *project, enum points_flaw flaw,
                      struct buf *names);

/* Appends the warning about a flaw other than POINTS_EMPTY, which continues "NAME: ". Returns
 * false, and appends nothing, if the project lacks the flaw or has an adjustment. */
bool points_put_warning(const struct summary_project *project, enum points_flaw flaw,
                        struct buf *to);

/* Appends the warning that `count` marks are incomplete. */
void points_put_incomplete(size_t count, struct buf *to);

/* Gets the points of the criterion with this index. Those of "tests" follow from the automatic mark
 * before lateness. Returns false if there are none. */
bool points_get(const struct summary_project *project, size_t index, uint64_t *out_e5);

/* Writes the field "criteria" of an open object: each criterion with the project's points. */
void points_put(const struct summary_project *project, bool is_student, struct json_out *out);

/* ---- changing points ------------------------------------------------------------------------- */

enum points_outcome {
    POINTS_APPLIED,  /* the sent value replaces the stored one */
    POINTS_SKIPPED,  /* the cell of a table was not edited, so the stored value stays */
    POINTS_CONFLICT, /* the author has not seen the stored value */
};

/* Whose points are changed. */
struct points_student {
    const char *project, *name; /* borrowed, also by the differences */
    uint64_t attempt_ms;
};

/* A sent value that is not the stored one. */
struct points_difference {
    enum points_outcome outcome;
    struct points_student student;
    const struct criterion *criterion;
    enum points_field field;
    char *stored, *sent; /* owned; "" for no value */
};

struct points_edit {
    const struct doc *review; /* or NULL */
    uint64_t subject;         /* of the review */
    const struct criteria *criteria;
    const char *by; /* or NULL */
    uint64_t now_ms;
    bool is_table; /* values that are stored already keep their author, time and attempt */
    /* Output, which starts as zeros. The caller must store nothing if there are conflicts. */
    struct points_difference *differences;
    size_t count, capacity, conflicts;
};

void points_edit_fini(struct points_edit *self);

/* Adds the facts for a request, {"points": {"style": 3}, "comments": {"style": "…"}}, in which null
 * or "" clears a value. Its optional field "seen" has the values that the author saw: an object of
 * the same form, or for a table the row's cell (seen_cell.h). Errors: ERR_UNPROCESSABLE bad-points;
 * `out` may then have some facts. */
int points_change(struct points_edit *edit, struct points_student student, const json_t *request,
                  struct review_change *out, struct err *err) ERR_CHECKED;

/* Writes the differences with this outcome as the field `key` of an open object. */
void points_put_differences(const struct points_edit *edit, enum points_outcome outcome,
                            const char *key, struct json_out *out);

/* Appends a conflict in words, without a full stop. */
void points_put_conflict(const struct points_difference *conflict, struct buf *to);

#endif
