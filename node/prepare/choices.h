/* choices: the decisions that a preparation keeps when it starts again with another recipe (way to
 * set up the project): an earlier package date, another Python, or doing without tox. Pure.
 *
 * A stage that changes the choices returns STAGE_REVISED, which restarts the preparation. The first
 * node to prepare a project records its choices in the project's plan. All other nodes take them
 * from there and never change them. */
#ifndef NODE_PREPARE_CHOICES_H
#define NODE_PREPARE_CHOICES_H

#include "node/prepare/order.h"
#include "node/prepare/package_date.h"
#include "node/prepare/recipe.h"

/* A zeroed struct selects the recipe that is tried first. */
struct choices {
    bool is_bound; /* the choices come from an earlier preparation and must not change */
    struct package_date aged;
    /* The minor version of a Python that the project prefers, but that was replaced by the default
     * because packages were missing for it; or 0. */
    unsigned unfit_python;
    /* The version that replaces the first choice, because more of the packages have wheels for it;
     * or empty. The retry of `aged` overrides it. */
    char fitting_python[DOC_NAME_MAX];
    char fitting_note[DOC_TEXT_MAX];
    bool is_without_tox;
    char tox_note[DOC_TEXT_MAX]; /* why tox's recipe was given up; may be empty */
};

/* A failure that is about to end a preparation. `row` is the stage that has failed. */
struct choices_failure {
    enum order_row row;
    enum blame blame;
    const char *message;
    const struct recipe *recipe;
};

/* Adopts the choices of an earlier preparation, and copies their texts. */
void choices_bind(struct choices *self, const struct doc_choices *made);

/* Returns `fitting_python` if it applies now, borrowed; else NULL. */
const char *choices_fitting_python(const struct choices *self);

/* Looks for a fallback after a failure. Returns true, and changes `self`, if the preparation should
 * start again with another recipe. */
bool choices_fall_back(struct choices *self, const struct choices_failure *failure);

#endif
