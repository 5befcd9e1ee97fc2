/* spelling: finds the file names that a project's code spells in decomposed Unicode (NFD), with
 * accents as separate characters.
 *
 * macOS treats both forms as one name, but Linux does not, and projects are stored with composed
 * names. So project.c adds a link from the decomposed name, if a Python file contains it. Links for
 * all names would show each file twice in a listing. Python files and their folders get no link,
 * because Python composes the names that it imports. */
#ifndef INTAKE_SPELLING_H
#define INTAKE_SPELLING_H

#include "runner/intake/archive/inflate.h"
#include "runner/intake/layout/layout.h"

struct spelling {
    char *path; /* the link's path in the project, with its last segment decomposed */
    char *name; /* the link's target: that segment, composed */
    bool is_used;
};

struct spelling_list {
    struct spelling *items; /* in tree order */
    size_t count;
    size_t capacity;
    size_t next; /* a cursor for the caller's use */
};

/* Fills `self` with the links that the project needs. Errors: those of reading entries
 * (inflate.h). */
int spelling_find(struct spelling_list *self, const struct layout_project *project,
                  const struct archive *archive, struct inflate_sources from,
                  struct err *err) ERR_CHECKED;
void spelling_fini(struct spelling_list *self);

#endif
