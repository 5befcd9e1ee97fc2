/* pairing: finds the students of an assignment in a platform's download, by the rules that fill in
 * a worksheet (node/apps/exports/roster.h). Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_PAIRING_H
#define NODE_APPS_ASSIGNMENTS_PAIRING_H

#include "node/apps/assignments/assignment.h"
#include "node/apps/exports/roster.h"

struct pairing {
    const struct assignee *student; /* NULL: no student fits the project, or several do */
    size_t project;
    bool has_other_name; /* the id is a student's, but the name is unrelated */
    bool is_ambiguous;   /* several students fit, and the project has no id to tell it from them */
};

/* Returns a copy of the assignment's people, in its order. One free() releases it. */
struct roster_class *pairing_class(const struct assignment *assignment);

/* Returns an owned list with at least one item for each project, and no item twice. Several
 * students may have one project, and the members of a group several. */
struct pairing *pairing_find(const struct assignment *assignment,
                             const struct doc_project *projects, size_t project_count,
                             size_t *count);

#endif
