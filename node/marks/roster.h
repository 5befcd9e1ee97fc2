/* roster: matches the rows of a worksheet with projects. Pure; time and memory are linear.
 *
 * The rounds, each for the rows and projects that are left:
 *   1. A project that is named after a group matches all rows of that group.
 *   2. The platform's id. In a Moodle worksheet with groups, the number of a folder is a group's id
 *      unless the folder has the participant's name too.
 *   3. For projects without an id of the worksheet's platform: a cell of one word as it is (a
 * login, an e-mail address, a student number), then the words of a cell or of two adjacent cells in
 *      any order, case and accents, then their letters.
 *   4. With Canvas's groups, the only project of a group matches the group's other members.
 * If two rows or two projects fit equally well, neither matches. */
#ifndef NODE_MARKS_ROSTER_H
#define NODE_MARKS_ROSTER_H

#include "node/marks/columns.h"
#include "node/marks/groups.h"
#include "node/score/summary.h"

#define ROSTER_NONE SIZE_MAX

/* The author of a project. A Gradescope submission has one for each submitter. */
struct roster_author {
    size_t p;
    char *name; /* the display name */
    char *id;   /* on the worksheet's platform; "" for none */
    bool is_found;
    size_t other_name; /* the row with this id if it has an unrelated name, else ROSTER_NONE */
};

struct roster {
    size_t *project_of; /* for each row of the sheet: its project, or ROSTER_NONE */
    struct roster_author *authors;
    size_t author_count;
    size_t author_capacity;
    size_t by_group, by_id, by_name; /* authors that were found in these ways */
};

/* `groups` may be NULL. Borrows nothing. */
void roster_init(struct roster *out, const struct sheet *sheet, const struct columns *columns,
                 const struct summary *summary, struct groups *groups);
void roster_fini(struct roster *self);

#endif
