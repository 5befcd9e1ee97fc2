/* doc_recipe: the record of how a project was set up for its tests. The node that prepares a
 * project first stores this recipe in the project's plan, so that other nodes set it up in the same
 * way. A rerun carries part of it in its request. */
#ifndef NODE_DOC_DOC_RECIPE_H
#define NODE_DOC_DOC_RECIPE_H

#include "proto/base/hash.h"

#include <stddef.h>
#include <stdint.h>

#define DOC_VERSIONS_MAX   65536     /* bytes of one list of package versions */
#define DOC_KEPT_BYTES_MAX (1 << 20) /* bytes of all such lists in one request */

struct arena;

/* The decisions of a preparation that do not follow from the project's files and the request. Every
 * node that prepares the project must repeat them. Each text has at most DOC_TEXT_MAX bytes. */
struct doc_choices {
    const char *tox;         /* the environment of tox; NULL: the recipe is not from tox */
    const char *tox_failure; /* the note on why a recipe from tox was given up; or NULL */
    const char *as_of;       /* the date of the packages, "2020-08-07"; NULL: today's */
    /* The error with today's packages that made testmesh choose `as_of`. NULL if a user gave the
     * date. */
    const char *todays_error;
    const char
        *python_date; /* the date that has chosen the Python, but not the packages; or NULL */
    /* Preparation queries the project's tools, such as tox. This has the keys of the queries that
     * failed, one on each line, or is NULL. */
    const char *unanswered;
};

/* The recipe in a project's plan. */
struct doc_recipe {
    struct doc_choices choices;
    const char *line; /* a summary for people; or NULL */
    /* The hash of the whole recipe, stored as a testmesh.ini; or zero. Projects that are set up
     * alike share that file. */
    struct hash ini;
    /* The variables of the run that `ini` cannot set, with commas; or NULL. */
    const char *unset;
    /* With the option `mirror`, which reproduces the client's environment: a JSON object that
     * compares the node's wheels with the client's. Otherwise NULL. At most DOC_VERSIONS_MAX
     * bytes. */
    const char *compared;
    /* The build that the project declares has succeeded, so every node must build it. */
    bool is_built;
    /* The name of the cache folder with the data of `migrate`; or zero. It is no blob. */
    struct hash migration;
    /* A stored plan may lack these two; see doc_recipe_is_locked(). */
    uint32_t list;  /* a list_number() (runner/env/describe.h); or 0 */
    bool is_locked; /* a lock file has chosen the versions */
    /* A date could be tried, and no setting has decided on one. */
    bool is_date_open;
};

/* A set-up that a rerun keeps from the earlier evaluation. Projects refer to it by its number. */
struct doc_kept {
    struct doc_choices choices;
    const char *python;   /* "3.11" */
    const char *versions; /* NAME==VERSION on each line; at most DOC_VERSIONS_MAX bytes */
};

/* The first function compares two texts that may be NULL. The second compares all choices. */
bool doc_choice_is_equal(const char *a, const char *b);
bool doc_choices_are_equal(const struct doc_choices *a, const struct doc_choices *b);

/* A plan's `requirements` is the sentence "[FOLDER/: ]SOURCES: EXPLANATION". Only these functions
 * read it; it may be NULL. The first needs it for a stored plan without `list`. The second returns
 * the sentence for display, owned, without an explanation that names the first source again. */
bool doc_recipe_is_locked(const struct doc_recipe *self, const char *sentence);
char *doc_recipe_shorten(const char *sentence);

/* Returns a deep copy of `count` set-ups, in `arena`. */
const struct doc_kept *doc_copy_kept(struct arena *arena, const struct doc_kept *from,
                                     size_t count);

#endif
