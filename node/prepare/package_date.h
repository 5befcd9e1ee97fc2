/* package_date: decides on the automatic retries of a project whose test modules cannot be
 * imported. Each is made at most once, in this order:
 *
 *   1. the first Python, if an older one has replaced it for its wheels and any import fails;
 *   2. a newer Python, after a SyntaxError;
 *   3. the packages as of an old commit's date, if most imports fail.
 *
 * stage_imports.c supplies the counts of imports, and the preparation starts again whenever the
 * decision changes. Pure.
 *
 *   OPEN ─── a retry is left and applies ───> TRYING ─ more can be imported ─> KEPT
 *     └─ otherwise ─> TODAY <─ otherwise, or the preparation fails ─┘
 *
 * OPEN means undecided, TRYING that the retry is under way, KEPT that its choice is used, and TODAY
 * that today's packages and the default Python are used. Only imports count: the outcomes of tests
 * never influence the choice. After a retry with another Python, the state is OPEN again. */
#ifndef NODE_PREPARE_PACKAGE_DATE_H
#define NODE_PREPARE_PACKAGE_DATE_H

#include "node/doc/doc.h"

#define PACKAGE_DATE_ERROR_MAX 400 /* bytes */

enum package_date_state {
    PACKAGE_DATE_TODAY,
    PACKAGE_DATE_OPEN,
    PACKAGE_DATE_TRYING,
    PACKAGE_DATE_KEPT
};

/* The decision for one project. A zeroed struct has decided for today's packages. The `todays_`
 * fields describe the imports before the retry. */
struct package_date {
    enum package_date_state state;
    char date[DOC_DATE_TEXT]; /* the package date for the retry; empty unless the commit is old */
    uint32_t committed_s;     /* Unix time of the commit; 0 for an archive */
    char python[8];           /* "3.12", if the retry changes the Python and not the date */
    bool chooses_python;      /* a date would also choose the Python version */
    bool returns_to_first;    /* `python` is the first choice, which an older one had replaced */
    char kept_python[8];      /* chosen by an earlier retry; or empty */
    bool has_returned, has_tried_newer, has_tried_date; /* the retries that have been made */
    bool has_one_retry; /* the request lacks RULE_SEPARATE_RETRIES */
    size_t todays_imported;
    char todays_error[PACKAGE_DATE_ERROR_MAX];
    char note[2 * PACKAGE_DATE_ERROR_MAX]; /* explains the decision to the user; may be empty */
};

/* Counts of test modules. A module that skips itself is neither imported nor failed. */
struct package_date_imports {
    size_t modules, imported, failed;
    const char *error;        /* the error of a failed module; only its first line is used */
    const char *codes;        /* of `error`, as in struct doc_rec */
    bool has_syntax_error;    /* in any module */
    bool is_locked;           /* a lock file chose the packages, so the date is only suggested */
    unsigned replaced_python; /* an older Python has replaced 3.N for its wheels; or 0 */
    uint64_t newer_pythons;   /* bit N: Python 3.N may be tried after a SyntaxError */
};

/* Initialises the decision for a project that no node has prepared yet. The state is OPEN if the
 * request allows a retry. */
void package_date_init(struct package_date *self, const struct doc_req *req, uint32_t committed_s);

/* Adopts the decision that an earlier preparation has recorded in `choices`. */
void package_date_bind(struct package_date *self, const struct doc_choices *choices);

/* Returns the package date that the preparation must use now, borrowed; NULL for today. */
const char *package_date_current(const struct package_date *self);

/* Returns the Python version that the retry has chosen, borrowed; NULL if it has chosen none. */
const char *package_date_python(const struct package_date *self);

/* Advances the state, which must be OPEN or TRYING, after an attempt to import the modules. Returns
 * true if the preparation must start again. */
bool package_date_take_imports(struct package_date *self,
                               const struct package_date_imports *imports);

/* Abandons the retry, and puts the first line of `reason` into the note. The state must be
 * TRYING. */
void package_date_give_up(struct package_date *self, const char *reason);

#endif
