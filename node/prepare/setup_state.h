/* setup_state: the trials of the search for a set-up (setup.h), which its fallbacks read. */
#ifndef NODE_PREPARE_SETUP_STATE_H
#define NODE_PREPARE_SETUP_STATE_H

#include "node/doc/doc.h"
#include "runner/env/describe.h"

/* Zeroed, it takes the project as describe.py finds it. */
struct setup {
    const char *python;      /* "3.12" or "3.12.1", in place of the described version; or NULL */
    bool is_python_fixed;    /* neither wheels nor missing packages replace `python` */
    unsigned unfit_python;   /* if the project only prefers 3.N, it gets the default; or 0 */
    const char *date;        /* of the packages, unless a user has named one; or NULL */
    bool is_date_for_python; /* the date chooses only the Python, and the packages are today's */
    enum list_kind list;     /* the longest list to install */
    bool is_without_tox;
    const char *lost_pins; /* inherited versions to do without, with commas; or NULL */
    bool keeps_omissions;  /* of an inherited set, so that the installer names a lost pin */

    /* The reasons for these choices; each may be NULL. */
    const char *python_note, *todays_error, *tox_note;
};

/* Counts of test modules. A module that skips itself is neither imported nor failed. */
struct setup_imports {
    bool is_counted;
    size_t modules, imported, failed;
    const char *error;          /* the first line of the most frequent one; or "" */
    bool is_syntax_error;       /* `error` is one */
    bool has_syntax_error;      /* in any module */
    unsigned parsing_python;    /* the oldest newer 3.N that accepts the failing files; or 0 */
    bool may_need_older_python; /* by `error`, even with the same packages */
};

enum setup_failure {
    SETUP_NO_FAILURE,
    SETUP_REFUSED,      /* the node does not allow a line of the list */
    SETUP_UNINSTALLED,  /* the installer has failed */
    SETUP_LACKS_WHEELS, /* and another Python has them */
    SETUP_LOST_PIN,     /* the index lacks an inherited version, which is the `error` */
    SETUP_LACKS_MORE,   /* than the inherited set did */
    SETUP_TOX_COMMAND,
    SETUP_OTHER_STEP,
    SETUP_NO_DATES, /* the installer or the index cannot choose by date */
    SETUP_MESH_FAULT,
};

/* The things that happened in a trial. Texts are NULL until their stage has run. */
struct setup_report {
    const char *tox, *tox_commands; /* the environment, if any, and "`COMMAND`, " for each */
    bool is_locked, is_date_open, is_python_declared; /* as in struct describe */
    bool has_answers;                                 /* of tools, which hold for one Python */
    const char *described_python;
    const char *default_python; /* only if it may replace the described one */
    uint64_t newer_pythons;     /* bit N: Python 3.N may cure a SyntaxError */

    enum list_kind list, shorter_list;
    const char *source, *shorter_source; /* their files, for notes */
    bool lacks_source;                   /* the list names a source that no node can use */
    bool is_borrowed;  /* it is from above a linked folder, which has a LIST_OWN */
    uint64_t set_list; /* as in struct doc_set; 0 if no sets apply */
    bool is_installed;
    size_t left_out_count;
    size_t shortfall; /* packages that this node could not find or build, and another node might */

    struct setup_imports imports;

    enum setup_failure failure;
    const char *error; /* with SETUP_LACKS_WHEELS, as ENV_OTHER_PYTHON has it */
};

/* Says whether the list could not be installed, by the project's fault. */
static inline bool setup_has_failed_list(const struct setup_report *report)
{
    return report->failure == SETUP_REFUSED || report->failure == SETUP_UNINSTALLED;
}

struct setup_trial {
    struct setup setup;
    struct setup_report report;      /* the stages write it */
    const struct fallback *fallback; /* NULL in the first trial, as are the next two */
    struct setup_trial *base;
    struct setup_trial *earlier; /* in time */
    const char *rejection;       /* the error for which a retry was given up; or NULL */
};

struct setup_facts {
    bool needs_all;               /* a package that cannot be installed is a failure */
    bool may_retry;               /* failed imports may change the set-up */
    bool chooses_python;          /* a date would also choose the Python */
    bool has_date_code;           /* the advice on a date is stored with its code */
    bool keeps_tox;               /* an earlier preparation has decided on tox */
    bool keeps_list;              /* and on the list, so there is only one candidate */
    char date[SETTING_DATE_TEXT]; /* of the commit, if that is old; else empty */
};

struct setup_search {
    struct arena *arena; /* borrowed */
    struct setup_facts facts;
    struct setup_trial *current, *latest;
};

enum setup_move {
    SETUP_ACCEPT,       /* go on with the next stage */
    SETUP_TRY_PACKAGES, /* `current` has changed: install its packages */
    SETUP_TRY_ANEW,     /* `current` has changed: begin with the first stage */
    SETUP_FAIL,
};

/* Says whether the packages of the commit's date are in use, or did not help. */
static inline bool setup_has_tried_date(const struct setup_search *self)
{
    return self->latest->setup.date != NULL && !self->current->setup.is_date_for_python;
}

#endif
