/* recipe: how a project is set up and tested, and where each part comes from. Pure.
 *
 * recipe_init() merges the sources. The later stages and the jobs of the tests follow the recipe,
 * so a new source changes none of them. */
#ifndef NODE_PREPARE_RECIPE_H
#define NODE_PREPARE_RECIPE_H

#include "node/doc/doc.h"
#include "node/prepare/variables.h"
#include "runner/env/describe.h"
#include "runner/job/engine.h"

#define RECIPE_LISTS_MAX     3
#define RECIPE_VARIABLES_MAX (2 * DOC_WORDS_MAX)

/* Of a part with several sources, the last one in this order. */
enum recipe_source {
    RECIPE_DEFAULT,
    RECIPE_PROJECT,    /* its files, as describe.py reads them */
    RECIPE_INSTRUCTOR, /* testmesh.ini of the instructor's tests */
    RECIPE_REQUEST,
    RECIPE_PLAN, /* the choice of the node that prepared the project first */
};

struct recipe_python {
    enum recipe_source source;
    /* "3.11" or "3.11.7". NULL: the node's first; with RECIPE_REQUEST, the node lacks it. */
    const char *version;
    bool is_wish;      /* the default version replaces it if that gets more of the packages */
    const char *unmet; /* the project's requirement, if no interpreter meets it; or NULL */
    bool is_strict;    /* `unmet` fails the project */
};

struct recipe_packages {
    enum recipe_source source; /* each list also names its files */
    const struct describe_list
        *lists[RECIPE_LISTS_MAX]; /* the first that can be installed counts */
    size_t list_count;
    bool has_trial; /* the first list is installed completely or not at all, in any mode */
    bool is_strict; /* this and the next two are as in struct env_request */
    const char *leave_out;
    const char *versions; /* likewise */
    const char *as_of;
};

/* The installation of the project itself. */
struct recipe_build {
    enum recipe_source source;
    const struct describe_list *packages; /* of the backend; NULL: the project is not built */
    const char *backend;
    struct doc_words backend_path;
    bool is_explicit;  /* install = editable */
    bool is_declared;  /* see doc_installs_as_author() */
    const char *makes; /* in words, why the tests need the build; or NULL */
};

struct recipe_services {
    enum recipe_source source;
    const char *wanted; /* JSON of describe_services.py, with the file that names each; or NULL */
    uint32_t usable;    /* the set of the plan, if there is one; else of the mesh */
};

/* NAME=VALUE, without secrets, sorted by source. The last value of a name counts. */
struct recipe_variables {
    enum recipe_source sources[RECIPE_VARIABLES_MAX];
    const char *items[RECIPE_VARIABLES_MAX];
    size_t count;
};

/* Shell commands that run before the tests, which see the tree as the last command leaves it. */
struct recipe_setup {
    enum recipe_source source;
    struct doc_words commands;
    const char *folder; /* where each starts, relative to the tree; NULL: at its top */
    bool is_of_tox;     /* they are its `commands_pre` */
};

struct recipe_pytest {
    enum recipe_source source;
    struct doc_words args;
    const char *directory; /* this and `is_command` are as in struct job_asked */
    bool is_command;
};

/* A zeroed recipe asks for nothing. */
struct recipe {
    const char *tox; /* the environment of tox that it follows; or NULL */
    struct recipe_python python;
    struct recipe_packages packages;
    struct recipe_build build;
    struct recipe_services services;
    struct recipe_variables variables;
    struct recipe_setup setup;
    const char *manage; /* a manage.py whose `collectstatic` the tests need; or NULL */
    struct recipe_pytest pytest;
    /* The variables, paths and arguments of RECIPE_PROJECT, as JSON for payload.py; or NULL. */
    const char *project_settings;
};

/* The choices of an existing plan. Zeroed if there is no plan, or if it names no Python. */
struct recipe_plan {
    const char *tox; /* as in struct recipe; bound together with `list` */
    const char *python;
    uint32_t services;
    const char *list;       /* as recipe_name_list() has it; NULL: the packages are not bound */
    const char *leave_out;  /* as in struct env_request */
    const char *versions;   /* likewise; only a rerun binds them */
    const char *unanswered; /* as in struct answers, or NULL; it binds together with `list` */
    bool is_built;          /* as in struct doc_recipe; likewise */
};

struct recipe_inputs {
    const struct describe *project;
    const struct doc_req *req; /* has the instructor's settings, too */
    struct recipe_plan plan;
};

/* `self` borrows everything that `inputs` points to, and needs no freeing. */
void recipe_init(struct recipe *self, const struct recipe_inputs *inputs);

/* The text of `doc_plan.requirements`: the list's files and why they were chosen. Returns owned. */
char *recipe_name_list(const struct describe_list *list);

/* Sets `args` and `asked` of a job that runs pytest. They borrow from the other arguments. */
void recipe_fill_job(const struct recipe *self, const struct doc_options *options,
                     const struct variables *secrets, struct job_spec *spec);

#endif
