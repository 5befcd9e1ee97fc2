/* choices: the decisions that a preparation keeps when it starts again with another recipe. Pure.
 *
 * A stage that changes them returns STAGE_REVISED (order.h). A project that has a plan takes them
 * from the plan, and never changes them. */
#ifndef NODE_PREPARE_CHOICES_H
#define NODE_PREPARE_CHOICES_H

#include "node/prepare/aged.h"
#include "node/prepare/order.h"
#include "node/prepare/recipe.h"

/* Zeroed, they give the first recipe. */
struct choices {
    bool is_bound; /* they must not change */
    struct aged aged;
    unsigned unfit_python; /* a wished minor version that has lost to the default; or 0 */
    bool is_without_tox;
    char tox_note[DOC_TEXT_MAX]; /* why tox's recipe was given up; may be empty */
};

/* A failure that is about to end a preparation. */
struct choices_failure {
    enum order_row row;
    enum blame blame;
    const char *message;
    const struct recipe *recipe;
};

/* Takes the choices of an earlier preparation. Copies their texts. */
void choices_bind(struct choices *self, const struct doc_choices *made);

/* Returns true, and changes `self`, if another recipe is to be tried. */
bool choices_fall_back(struct choices *self, const struct choices_failure *failure);

#endif
