/* aged: decides on the one automatic retry of a project whose test modules cannot be imported.
 * After a SyntaxError, the retry uses a newer Python. Otherwise, if the commit is old, it uses the
 * packages as of the commit's date. stage_imports.c supplies the counts of imports, and the
 * preparation starts again whenever the decision changes. Pure.
 *
 *   OPEN ─ most modules cannot be imported ─> TRYING ─ more can be imported ─> KEPT
 *     └─ otherwise ─> TODAY <─ otherwise, or the preparation fails ─┘
 *
 * OPEN means undecided, TRYING that the retry is under way, KEPT that its choice is used, and TODAY
 * that today's packages and the default Python are used. Only imports count: the outcomes of tests
 * never influence the choice. */
#ifndef NODE_PREPARE_AGED_H
#define NODE_PREPARE_AGED_H

#include "node/doc/doc.h"

#define AGED_ERROR_MAX 400 /* bytes */

enum aged_state { AGED_TODAY, AGED_OPEN, AGED_TRYING, AGED_KEPT };

/* The decision for one project. A zeroed struct has decided for today's packages. The `todays_`
 * fields describe the imports before the retry. */
struct aged {
    enum aged_state state;
    char date[DOC_DATE_TEXT]; /* the package date for the retry; empty unless the commit is old */
    uint32_t committed_s;     /* Unix time of the commit; 0 for an archive */
    char python[8];           /* "3.12", if the retry changes the Python and not the date */
    bool chooses_python;      /* a date would also choose the Python version */
    size_t todays_imported;
    char todays_error[AGED_ERROR_MAX];
    char note[2 * AGED_ERROR_MAX]; /* explains the decision to the user; may be empty */
};

/* Counts of test modules. A module that skips itself is neither imported nor failed. */
struct aged_imports {
    size_t modules, imported, failed;
    const char *error;      /* the error of a failed module; only its first line is used */
    bool is_locked;         /* a lock file chose the packages, so the date is only suggested */
    uint64_t newer_pythons; /* bit N: Python 3.N may be tried after a SyntaxError */
};

/* Initialises the decision for a project that no node has prepared yet. The state is OPEN if the
 * request allows a retry. */
void aged_init(struct aged *self, const struct doc_req *req, uint32_t committed_s);

/* Adopts the decision that an earlier preparation has recorded in `choices`. */
void aged_bind(struct aged *self, const struct doc_choices *choices);

/* Returns the package date that the preparation must use now, borrowed; NULL for today. */
const char *aged_date(const struct aged *self);

/* Returns the Python version that the retry has chosen, borrowed; NULL if it has chosen none. */
const char *aged_python(const struct aged *self);

/* Advances the state, which must be OPEN or TRYING, after an attempt to import the modules. Returns
 * true if aged_date() or aged_python() has changed. */
bool aged_take_imports(struct aged *self, const struct aged_imports *imports);

/* Abandons the retry, and puts the first line of `reason` into the note. The state must be
 * TRYING. */
void aged_give_up(struct aged *self, const char *reason);

#endif
