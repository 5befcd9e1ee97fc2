/* recipe_text: a recipe for people, as one line and as a testmesh.ini. Pure.
 *
 * The file replaces the project's own, and makes the same files run alike. So it fixes each choice
 * and each version. The parts that follow from the project's files are comments: to name the
 * packages would turn off tox, the build and the project's indexes. */
#ifndef NODE_PREPARE_RECIPE_TEXT_H
#define NODE_PREPARE_RECIPE_TEXT_H

#include "node/prepare/recipe.h"

/* One prepared project. All of it is borrowed. */
struct recipe_text {
    const struct recipe *recipe;
    const struct describe *project;
    const struct doc_req *req;
    const struct doc_plan *plan; /* has its Python, list, services and choices */
    const char *versions;        /* NAME==VERSION, a line each; may be "" */
};

/* Appends the line. Students may see it, so it quotes no command and no variable. */
void recipe_put_line(const struct recipe_text *self, struct buf *out);

/* Appends the file. It has only the names of the request's secret variables. */
void recipe_put_ini(const struct recipe_text *self, struct buf *out);

#endif
