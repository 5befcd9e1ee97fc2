/* changes: which pieces of an evaluation's document are new since it was looked at last. Pure.
 *
 * A picture holds a number for each project and module: equal numbers, equal text. The pieces have
 * the order of the document: project 0 with its modules, project 1 … */
#ifndef NODE_REPORT_CHANGES_H
#define NODE_REPORT_CHANGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct changes_module {
    uint64_t name; /* which it is */
    uint64_t text; /* all else that is said of it */
};

struct changes_project {
    uint64_t text;
    size_t module_count;
};

struct changes_fingerprint {
    struct changes_project *projects;
    size_t project_count;
    struct changes_module *modules; /* of all projects, one after the other */
    size_t module_count;
    uint64_t rest; /* what is said once, and seldom changes */
};

/* What is new; as long as the picture's arrays. */
struct changes {
    bool *projects;
    bool *modules;
    bool rest;
};

/* Both zeroed and without arrays, or of changes_reserve(). */
void changes_fingerprint_fini(struct changes_fingerprint *self);
void changes_fini(struct changes *self);

/* Makes the arrays, zeroed. */
void changes_reserve(struct changes_fingerprint *self, size_t projects, size_t modules);

/* Compares, and fills `out` (changes_fini). Returns false if something that was there is gone or is
 * another now: no list of what is new can tell that, so the whole must be shown. */
bool changes_find(const struct changes_fingerprint *before, const struct changes_fingerprint *now,
                  struct changes *out);

#endif
