/* recipe: how a project is set up and tested, and where each setting comes from. Pure.
 *
 * recipe_init() merges the project's files, the instructor's settings, the request and the plan.
 * The plan is the record of the node that prepared the project first; it binds the other nodes to
 * the same choices. The later stages and the jobs of the tests read only the recipe and the set-up,
 * so a new source of settings changes none of them. */
#ifndef NODE_PREPARE_RECIPE_H
#define NODE_PREPARE_RECIPE_H

#include "node/doc/doc.h"
#include "node/prepare/variables.h"
#include "proto/base/opt.h"
#include "runner/env/describe.h"
#include "runner/job/engine.h"

#define RECIPE_VARIABLES_MAX (2 * DOC_WORDS_MAX)

struct recipe_python {
    bool is_requested; /* by the option `python` */
    /* "3.11" or "3.11.7". NULL selects the node's default; with `is_requested` it means that the
     * node lacks that version. */
    const char *version;
    bool is_wish;      /* only a preference: the default is used if it gets more packages */
    const char *unmet; /* the project's requirement, if no interpreter meets it; or NULL */
    bool is_required;  /* `unmet` fails the project */
};

struct recipe_packages {
    bool needs_all;        /* a package that cannot be installed is a failure */
    const char *leave_out; /* the requirements that the first preparation did without; or NULL */
    const char *versions;  /* the pinned versions of a rerun; or NULL */
    const char *as_of;     /* the date after which releases are ignored; or NULL */
};

/* The installation of the project itself. */
struct recipe_build {
    const struct describe_list *packages; /* for the build backend; NULL: no build */
    const char *backend;
    struct doc_words backend_path;
    bool is_explicit;  /* the project's settings say "install = editable" */
    bool is_declared;  /* the project declares a build, which runs even without `makes` */
    const char *makes; /* in words, why the tests need the build; or NULL */
};

/* The servers, such as PostgreSQL, that run beside the tests. */
struct recipe_services {
    bool is_requested;  /* the request or the instructor names some */
    const char *wanted; /* a JSON array of the services, with the file that names each; or NULL */
    uint32_t usable;    /* a bit for each service in the plan, or without a plan in the mesh */
};

/* NAME=VALUE, without secrets, sorted by source. The last value of a name counts. */
struct recipe_variables {
    enum setting_source sources[RECIPE_VARIABLES_MAX];
    const char *items[RECIPE_VARIABLES_MAX];
    size_t count;
};

/* Shell commands that run before the tests, which see the tree as the last command leaves it. */
struct recipe_setup {
    struct doc_words commands;
    const char *folder; /* the working directory, relative to the tree; NULL: its top */
    bool is_of_tox;     /* the commands are tox's `commands_pre` */
    bool is_of_job;     /* no commands, but the workflow's steps in the project's settings */
};

struct recipe_pytest {
    struct doc_words args;
    const char *directory; /* the folder in which pytest starts; or NULL */
    bool is_command;       /* these settings go beyond those allowed with an instructor's tests */
};

/* A zeroed recipe asks for nothing. */
struct recipe {
    /* Only for the settings that have no member below, and are not for marking (doc_grading). */
    struct setting_value settings[SETTING_COUNT];
    const char *tox; /* the tox environment that the recipe follows; or NULL */
    struct recipe_python python;
    struct recipe_packages packages;
    struct recipe_build build;
    struct recipe_services services;
    struct recipe_variables variables;
    struct recipe_setup setup;
    const char *manage; /* a manage.py whose `collectstatic` the tests need; or NULL */
    struct recipe_pytest pytest;
    /* The variables, paths and arguments from the project's files, as JSON for the sandbox; or
     * NULL. */
    const char *project_settings;
};

/* The things that an earlier preparation binds besides the set-up (setup.h). `tox`, `unanswered`
 * and `is_built` are binding only if `list` is set. */
struct recipe_plan {
    const char *tox;        /* the tox environment; or NULL */
    uint32_t services;      /* without a plan, those of the mesh */
    const char *list;       /* the plan's `requirements`; NULL: any list may be used */
    uint32_t list_kind;     /* as in struct doc_recipe */
    uint64_t set_list;      /* `doc_set.list` of its environment; or 0 */
    const char *leave_out;  /* the requirements that were not installed */
    const char *versions;   /* the installed versions; only a rerun pins them */
    const char *unanswered; /* the keys of failed questions to tools, a line each; or NULL */
    bool is_built;          /* the project itself was built */
};

struct recipe_inputs {
    const struct describe *project;
    const struct doc_req *req; /* has the instructor's settings, too, but not the tests */
    bool has_given_tests;
    struct recipe_plan plan;
};

/* Fills `out` with the settings that a request stores: its options, and the instructor's keys that
 * apply to all projects. Borrows from `req`. */
void recipe_gather(struct setting_sources *out, const struct doc_req *req, bool has_given_tests);

/* Merges the inputs. `self` borrows everything that `inputs` points to, needs no freeing, and must
 * not move. Appends notes on the project's keys and the options that have no effect. */
void recipe_init(struct recipe *self, const struct recipe_inputs *inputs, struct opt_list *notes);

static inline bool recipe_is_undivided(const struct recipe *self)
{
    return self->settings[SETTING_DIST].is_set && self->settings[SETTING_DIST].number == DIST_NO;
}

/* Whether the run is that of plain pytest: one process, whose verdict counts. */
static inline bool recipe_is_as_pytest(const struct recipe *self, const struct doc_options *options)
{
    return options->has_strict_verdicts && recipe_is_undivided(self);
}

/* Sets the arguments and options (`args`, `asked`) of a job that runs pytest. They borrow from the
 * other arguments. */
void recipe_fill_job(const struct recipe *self, const struct doc_options *options,
                     const struct variables *secrets, struct job_spec *spec);

#endif
