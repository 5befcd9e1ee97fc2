/* names: resolves the name of a project or module that a user has typed in a request. Pure.
 *
 * A look-up tries the exact name, then the exact display name, then both without letter case and
 * accents. The first step with a match decides, and an ambiguous name is an error. A successful
 * look-up takes constant time once its tables are built. */
#ifndef NODE_MARKS_NAMES_H
#define NODE_MARKS_NAMES_H

#include "node/score/summary.h"
#include "proto/base/json.h"

enum names_kind { NAMES_PROJECTS, NAMES_MODULES };
enum names_table { NAMES_EXACT, NAMES_SHOWN, NAMES_FOLDED, NAMES_TABLES };

struct names_item {
    const char *name; /* borrowed */
    char *shown;      /* the display name */
};

/* Starts as {.kind = …}. */
struct names {
    enum names_kind kind;
    struct names_item *items;
    size_t count;
    size_t capacity;
    json_t *tables[NAMES_TABLES]; /* each is built by the first look-up that needs it */
};

void names_fini(struct names *self);
#define owned_names __attribute__((cleanup(names_fini))) struct names

/* Adds an item; not after a look-up. Borrows `name`, which must be unique, and copies `shown`. */
void names_add(struct names *self, const char *name, const char *shown);

/* Adds the projects of an evaluation, in their order. */
void names_add_projects(struct names *self, const struct summary *summary);

/* A look-up that returns the item's display name, or its name if a namesake has that too. */
const char *names_label(struct names *self, const struct names_item *item);

/* Sets `at` to the number of the item. Errors: ERR_NOT_FOUND, project-not-found or
 * module-not-found; the text suggests similar names. */
int names_find(struct names *self, const char *wanted, size_t *at, struct err *err) ERR_CHECKED;

/* One look-up in an evaluation. They return NULL with the errors of names_find(). */
const struct summary_project *names_project(const struct summary *summary, const char *wanted,
                                            struct err *err);

/* Finds a project in an evaluation's document, which avoids computing all marks for a summary.
 * `out` borrows from `doc`. */
int names_stored_project(const struct doc *doc, const char *wanted, struct doc_project *out,
                         struct err *err) ERR_CHECKED;

/* Looks in `project`; if that is NULL, returns the first module of that path in any project. */
const struct summary_module *names_module(const struct summary *summary,
                                          const struct summary_project *project, const char *wanted,
                                          struct err *err);

/* Whether the project, or for NULL any project, has yet to list its modules. */
bool names_awaits_modules(const struct summary *summary, const struct summary_project *project);

#endif
