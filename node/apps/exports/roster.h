/* roster: matches the rows of a worksheet, or of an assignment's roster, with projects. Pure.
 *
 * The steps, each for the rows and projects that are left:
 *   1. A project that is named after a group matches all rows of that group.
 *   2. people_match(). Each cell of a worksheet, and each two adjacent cells, are an alias. Among
 *      Moodle's groups, the number of a folder is a group's id unless the folder has the
 *      participant's name too.
 *   3. With Canvas's groups, the only project of a group matches the group's other members.
 * If two rows or two projects fit equally well, neither matches. Nor does a worksheet's row with
 * one author's id and another's name. */
#ifndef NODE_APPS_EXPORTS_ROSTER_H
#define NODE_APPS_EXPORTS_ROSTER_H

#include "node/apps/exports/columns.h"
#include "node/apps/exports/groups.h"
#include "node/score/summary.h"

#define ROSTER_NONE SIZE_MAX

struct roster_row {
    struct person person; /* `name` NULL: the row is no student's */
    const char *group;    /* "" for none */
    const char *project;  /* in an assignment: the project name of the student or group */
};

/* The people of an assignment. The members of a group are adjacent. */
struct roster_class {
    size_t count;
    struct roster_row rows[];
};

/* The author of a project. A Gradescope submission has one for each submitter, and an assignment's
 * group one for each member if the worksheet does not name the group. */
struct roster_author {
    size_t p;
    struct person person;
    bool is_found;
    bool is_ambiguous; /* several rows fit */
    bool is_mistaken;  /* the row with this id has another author's name, and is left alone */
    size_t other_name; /* the row with this id if it has an unrelated name, else ROSTER_NONE */
};

struct roster {
    size_t *project_of; /* for each row: its project, or ROSTER_NONE */
    struct roster_author *authors;
    size_t author_count;
    size_t author_capacity;
    size_t by_group, by_id, by_email, by_name; /* authors that were found in these ways */
    struct arena *arena;
};

/* Matches the rows of a worksheet. `groups` may be NULL. `people` is NULL unless the projects are
 * an assignment's; `out` borrows from it. */
void roster_init(struct roster *out, const struct sheet *sheet, const struct columns *columns,
                 const struct summary *summary, struct groups *groups,
                 const struct roster_class *people);

/* Matches the rows of `people` with the projects of a download. Borrows nothing. */
void roster_init_download(struct roster *out, const struct roster_class *people,
                          const struct summary *summary);

void roster_fini(struct roster *self);

#endif
