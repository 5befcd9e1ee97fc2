/* recipe_text: shows users how a project was set up (its recipe), as a one-line summary and as a
 * testmesh.ini. Pure.
 *
 * A user can replace the project's own testmesh.ini with that file to repeat the run, so it pins
 * each choice and each version. Settings that follow from the project's files appear only as
 * comments: naming the packages would turn off tox, the build and the project's indexes. */
#ifndef NODE_PREPARE_RECIPE_TEXT_H
#define NODE_PREPARE_RECIPE_TEXT_H

#include "node/prepare/recipe.h"

/* One prepared project. All of it is borrowed. */
struct recipe_text {
    const struct recipe *recipe;
    const struct describe *project;
    const char *source; /* the files that list the installed packages; or NULL */
    const struct doc_req *req;
    const struct doc_plan *plan; /* records the Python, services and choices */
    const char *versions;        /* NAME==VERSION, a line each; may be "" */
};

/* Appends the summary. Students may see it, so it quotes no command and no variable. */
void recipe_put_line(const struct recipe_text *self, struct buf *out);

/* Appends the testmesh.ini. Secret variables appear by name only. Appends the names of the
 * variables that the file cannot set to `unset`, with commas. */
void recipe_put_ini(const struct recipe_text *self, struct buf *out, struct buf *unset);

#endif
