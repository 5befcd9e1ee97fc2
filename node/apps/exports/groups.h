/* groups: reads Canvas's CSV export of a group set, so that a worksheet can give a group's mark to
 * all of its members. Pure. */
#ifndef NODE_APPS_EXPORTS_GROUPS_H
#define NODE_APPS_EXPORTS_GROUPS_H

#include "node/apps/exports/sheet.h"
#include "node/marks/table.h"

struct groups {
    struct sheet sheet;
    size_t name;       /* the column of the groups' names */
    struct table rows; /* the row of each Canvas user, by the hash of the id */
};

/* Borrows `bytes`. Errors: ERR_UNPROCESSABLE "worksheet-groups". On failure there is nothing to
 * free. */
int groups_read(struct groups *out, const void *bytes, size_t len, struct err *err) ERR_CHECKED;
void groups_fini(struct groups *self);
#define owned_groups __attribute__((cleanup(groups_fini))) struct groups

/* Returns the name of the group of a Canvas user, "" for none. Borrowed. */
const char *groups_find(struct groups *self, const char *id);

#endif
