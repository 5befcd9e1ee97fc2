/* aged: decides on the one automatic retry of a project: with a newer Python after a SyntaxError,
 * or else with the packages of its time if the commit is old. Pure.
 *
 *   OPEN ─ most modules cannot be imported ─> TRYING ─ more can be imported ─> KEPT
 *     └─ otherwise ─> TODAY <─ otherwise, or the preparation fails ─┘
 *
 * Only imports count. The outcomes of tests never choose a recipe. */
#ifndef NODE_PREPARE_AGED_H
#define NODE_PREPARE_AGED_H

#include "node/doc/doc.h"

#define AGED_ERROR_MAX 400 /* bytes */

enum aged_state { AGED_TODAY, AGED_OPEN, AGED_TRYING, AGED_KEPT };

/* Zeroed, it has decided for today's packages. */
struct aged {
    enum aged_state state;
    char date[DOC_DATE_TEXT]; /* empty unless the commit is old */
    uint32_t committed_s;     /* 0 for an archive */
    char python[8];           /* "3.12", if the retry changes the Python and not the date */
    bool chooses_python;      /* as_of_chooses_python() */
    size_t todays_imported;
    char todays_error[AGED_ERROR_MAX];
    char note[2 * AGED_ERROR_MAX]; /* about the decision; may be empty */
};

/* Counts of test modules. A module that skips itself is neither imported nor failed. */
struct aged_imports {
    size_t modules, imported, failed;
    const char *error;      /* of a failed one; only the first line is used */
    bool is_locked;         /* a lock file chose the packages, so the date is only suggested */
    uint64_t newer_pythons; /* bit N: Python 3.N may be tried after a SyntaxError */
};

/* For a project without a plan. The state is OPEN if the request allows a retry. */
void aged_init(struct aged *self, const struct doc_req *req, uint32_t committed_s);

/* Takes over the decision of another preparation. */
void aged_bind(struct aged *self, const struct doc_choices *choices);

/* The date that the preparation has to use now, borrowed; or NULL. */
const char *aged_date(const struct aged *self);

/* The same for the minor version of Python. */
const char *aged_python(const struct aged *self);

/* In the states OPEN and TRYING. Returns true if aged_date() or aged_python() has changed. */
bool aged_take_imports(struct aged *self, const struct aged_imports *imports);

/* In the state TRYING: returns to the first recipe. */
void aged_give_up(struct aged *self, const char *reason);

#endif
