/* describe: what describe.py says about a project, in C.
 *
 * describe.py reads a project's tree without running any of its code and prints one JSON object
 * (its own head has the shape). It is embedded below as a zip of Python modules, the library that
 * reads requirements among them: `python -I FILE ROOT` runs it. It runs in the jail like anything
 * that reads strangers' files with a large parser. Pure. */
#ifndef ENV_DESCRIBE_H
#define ENV_DESCRIBE_H

#include "proto/base/err.h"
#include "proto/base/json.h"
#include "proto/base/message.h"
#include "proto/base/repair.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DESCRIBE_MAX_BYTES (16 * 1024 * 1024) /* of its output */

extern const unsigned char describe_zip[];
extern const size_t describe_zip_len;

enum describe_row_kind {
    DESCRIBE_ROW_WRONG,
    DESCRIBE_ROW_SYNTAX,
    DESCRIBE_ROW_SOURCE,
    DESCRIBE_ROW_URL,
    DESCRIBE_ROW_INDEX,
    DESCRIBE_ROW_SPARE,
    DESCRIBE_ROW_OFFER,
};

/* A line that is no plain requirement, for list_policy.h to decide on. */
struct describe_row {
    enum describe_row_kind kind;
    const char *reason; /* static: "requirement-option", … */
    char *place;        /* "requirements.txt line 3" */
    char *words;        /* why it would be refused */
    char *value;        /* an index's URL, a requirement in plain form, or both; may be "" */
    char *hashes;       /* of a lock's index: constraints that only its files meet; may be "" */
    char *name;         /* of the package from a source or URL; may be "" */
};

/* A project's alternative lists of packages, the longest first. */
enum list_kind {
    LIST_NONE,
    LIST_PINNED,   /* a student's LIST_FULL, and the pins in it that count (given_pins.h) */
    LIST_WHOLE,    /* and all of the lists that its workflow installs */
    LIST_NAMED,    /* and the packages in its workflow's commands */
    LIST_OF_JOB,   /* and the lists and groups of its workflow */
    LIST_EXTENDED, /* and the extras of its workflow */
    LIST_GROUPED,  /* and all its groups for tests */
    LIST_FULL,     /* and what else the project says */
    LIST_BASIC,    /* what counts in any case */
    LIST_OWN,      /* what a linked folder gets without the lists above it */
    LIST_KINDS
};

/* Returns the number that plans store. It follows the order in which the lists were introduced. */
static inline uint32_t list_number(enum list_kind kind)
{
    static const uint32_t numbers[LIST_KINDS] = {
        [LIST_OF_JOB] = 1, [LIST_EXTENDED] = 2, [LIST_GROUPED] = 3, [LIST_FULL] = 4,
        [LIST_BASIC] = 5,  [LIST_OWN] = 6,      [LIST_NAMED] = 7,   [LIST_PINNED] = 8, [LIST_WHOLE] = 9};
    return numbers[kind];
}

/* Says whether such a list is passed over if it fails, in any mode. Apart from LIST_PINNED, whose
 * pins may be dropped one by one, it is installed completely or not at all. */
static inline bool list_is_optional(enum list_kind kind) { return kind < LIST_FULL; }

/* A list of what is needed. */
struct describe_list {
    char *requirements; /* text for requirements_check(); empty where nothing is asked for */
    char *constraints;  /* the same form, empty mostly; narrows versions and adds nothing */
    char *overrides;    /* this and `is_resolved` are as in struct env_request */
    bool is_resolved;
    bool is_given;         /* all its lines are the instructor's */
    bool extends_given;    /* it counts only as given_set.h joins it with LIST_BASIC */
    bool is_guessed;       /* then all that it adds was picked from a student's replaced file */
    char *supplies;        /* then lines "PACKAGE MODULE…": it is wanted only for these modules */
    /* Of LIST_PINNED: the modules that the student's code and the instructor's tests import */
    char *imports, *given_imports;
    char *declared;        /* as in struct env_request; may be "" */
    bool checks_hashes;    /* a package of a lock's index must have its hash, in any mode */
    bool has_torch_builds; /* it has versions such as 2.5.1+cpu, which may lose that label */
    char *mirror;       /* likewise; or NULL */
    char *source;       /* "requirements.txt", "pyproject.toml [dependency-groups] test", "none" */
    char *why;          /* one sentence for the report */
    struct describe_row *rows;
    size_t row_count;
};

/* The project's set-up commands (describe_setup.py). */
struct describe_setup {
    char **commands;
    size_t count;
    char *folder; /* relative to the tree; or NULL */
    bool is_of_tox;
    bool is_of_job; /* no commands, but the steps of a workflow, which `run` has */
};

/* A question to a tool of the project (runner/describe/describe_questions.py). */
struct describe_question {
    char *key;      /* letters, digits and "-"; NULL: there is no question, and all is zeroed */
    char *json;     /* all of it, for ask.py */
    char *purpose;  /* "the project's version" */
    bool is_for_uv; /* the node's own uv can replace the packages */
    struct describe_list packages;
};

/* Strings are never NULL unless said so. */
struct describe {
    char *name;                /* the distribution's own name, normalised, or NULL */
    struct describe_list lists[LIST_KINDS]; /* zeroed if absent; LIST_BASIC never is */
    uint64_t workflow_pythons; /* bit N: its workflow tests Python 3.N */
    char *facts;           /* lines for the recipe; or NULL */
    char *run;             /* JSON for payload.py: what a run of the tests needs besides; or NULL */
    char *services;        /* JSON: the list of describe_services.py; or NULL */
    json_t *settings;      /* testmesh.ini, as describe_recipe.py quotes it; or NULL */
    char *requires_python; /* its words, or NULL */
    char *python;          /* the first of the versions that it was told of and takes, or NULL */
    char **other_pythons;  /* that may replace `python` for their wheels, best first */
    size_t other_python_count;
    bool is_python_wish;   /* another one may do: `python` is of the tools that the project uses */
    bool is_python_declared; /* a pin or its workflow names `python` */
    bool is_python_unmet;    /* `requires_python` allows only newer versions than `python` */
    char *pytest_config;   /* the file that pytest takes its settings from, or NULL */
    bool editable;         /* testmesh.ini: install = editable */
    char as_of[sizeof "2020-08-07"]; /* the date of the packages; "" for today's */
    bool may_need_newer;   /* it names no Python, and a file has a syntax error */
    bool is_date_open;     /* no setting has decided on the date */
    bool is_locked;        /* a lock file decides the versions */
    struct describe_list build; /* what its build needs */
    char *build_backend;        /* PEP 517: "module" or "module:object" */
    char **build_path;          /* folders in the tree that hold the backend */
    size_t build_path_count;
    bool is_build_declared; /* it is built even without `build_makes` */
    bool build_makes_only_version; /* tests that pass without the build do not need it */
    char *build_makes; /* in words, what its tests need and only its build makes; or NULL */
    char *manage;      /* a manage.py whose `collectstatic` its tests need; or NULL */
    char *tox;         /* the environment of tox that the description follows; or NULL */
    struct describe_setup setup;
    char *migration; /* JSON from describe_setup.py; or NULL */
    char **candidates; /* static test modules, relative, byte order */
    size_t candidate_count;
    char **test_files; /* that have tests by their text, whether or not pytest collects them */
    size_t test_file_count;
    bool is_simple;        /* pytest would find them and nothing else */
    uint64_t python_bytes; /* of its sources */
    char *near;    /* if no tests are found: why, and files that nearly match; or NULL */
    char *refusal; /* why the request cannot be met, such as an unknown extra; or NULL */
    bool is_unsuitable; /* `refusal` is about compiled code that this node cannot load */
    enum repair_kind repair; /* the gravest so far; later stages may raise it */
    char *repair_text;       /* as in struct repaired */
    char **notes;  /* for the user */
    enum message *note_messages; /* of each note */
    size_t note_count;
    struct describe_question question; /* the first open one; the rest is provisional until then */
};

#define DESCRIBE_INIT                                                                              \
    {                                                                                              \
        0                                                                                          \
    }

/* Reads describe.py's output into `self`. Nothing in it is trusted: sizes are bounded, candidates
 * that are no relative path inside the project are left out. Errors: ERR_INVALID. */
int describe_decode(struct describe *self, const char *json, size_t len,
                    struct err *err) ERR_CHECKED;

/* Returns the longest of the project's lists that is not longer than `kind`; or LIST_NONE. */
enum list_kind describe_find_list(const struct describe *self, enum list_kind kind);

/* Returns the files of a list for display, borrowed; NULL if it has none. */
const char *describe_name_source(const struct describe_list *list);

void describe_fini(struct describe *self);

#define owned_describe __attribute__((cleanup(describe_fini))) struct describe

#endif
