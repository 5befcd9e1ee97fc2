/* doc_recipe: the record of how a project was set up, and the part of it that a rerun repeats.
 * Pure. Only a request with doc_has_recipes() and its plans may have either. */
#ifndef NODE_DOC_DOC_RECIPE_H
#define NODE_DOC_DOC_RECIPE_H

#include "proto/base/hash.h"

#include <stdbool.h>
#include <stddef.h>

#define DOC_DATE_TEXT      sizeof "2020-08-07"
#define DOC_VERSIONS_MAX   65536     /* bytes of one list of versions */
#define DOC_KEPT_BYTES_MAX (1 << 20) /* of all such lists of a request */

struct arena;

/* The choices that the files and the request leave open. They bind every node that prepares the
 * project. Each text has at most DOC_TEXT_MAX bytes. */
struct doc_choices {
    const char *tox;          /* the environment of tox; NULL: the recipe is not from tox */
    const char *tox_failure;  /* the note on why a recipe from tox was given up; or NULL */
    const char *as_of;        /* the date of the packages, "2020-08-07"; NULL: today's */
    const char *todays_error; /* that made testmesh choose the date; NULL: somebody named it */
    const char *unanswered;   /* the keys of the questions that failed, a line each; or NULL */
};

/* A plan's recipe. Projects that are set up alike share the blob. */
struct doc_recipe {
    struct doc_choices choices;
    const char *line; /* a summary for people; or NULL */
    struct hash ini;  /* blob: all of it, as a testmesh.ini; or none */
    /* With the option `mirror`: how the node's wheels compare with the caller's, as the JSON object
     * of runner/env/compare.py; or NULL. At most DOC_VERSIONS_MAX bytes. */
    const char *compared;
    bool is_built; /* a declared build has succeeded; it binds every node. Needs DOC_RULES_BUILDS */
};

/* The set-up of an earlier evaluation, for the projects of a rerun that name it. */
struct doc_kept {
    struct doc_choices choices;
    const char *python;   /* "3.11" */
    const char *versions; /* NAME==VERSION, a line each; at most DOC_VERSIONS_MAX bytes */
};

/* Reads a value of `as_of`: "none", or a day with the year first, such as "2020/8/7", which becomes
 * "2020-08-07". Returns false for other text, and for a day that does not exist. */
bool doc_read_date(const char *text, char out[static DOC_DATE_TEXT]);

/* These compare one text of the choices, which may be NULL, and all of them. */
bool doc_choice_is_equal(const char *a, const char *b);
bool doc_choices_are_equal(const struct doc_choices *a, const struct doc_choices *b);

/* These return copies whose texts are in `arena`. */
const struct doc_kept *doc_copy_kept(struct arena *arena, const struct doc_kept *from,
                                     size_t count);

#endif
