/* doc_grading: the instructor's tests of a request, and the rules by which they count. node/submit
 * fills this in from the uploaded tests and their testmesh.ini. Running, marking and reporting then
 * read it from the document.
 *
 * "Given" modules are the instructor's, as opposed to a project's own tests. A "format" is a
 * supported layout of another grader's tests. The "survey" reads the uploaded tests, without
 * running them, to detect formats. */
#ifndef NODE_DOC_DOC_GRADING_H
#define NODE_DOC_DOC_GRADING_H

#include "node/doc/doc_function.h"
#include "node/doc/rules.h"
#include "proto/base/setting.h"

#include <stddef.h>
#include <stdint.h>

struct arena;

#define DOC_GIVEN_MAX       4096    /* the instructor's test modules, and likewise Python files */
#define DOC_GRADING_ROWS    4096    /* rules for points, and likewise rules that hide tests */
#define DOC_POINTS_MAX      1000000 /* thousandths of a point, in one rule */
#define DOC_WEIGHTS_MAX     65536   /* weights that a rerun inherits */
#define DOC_SCALE_MAX       1000
#define DOC_SCALE_DEFAULT   20
#define DOC_GIVEN_FILES_MAX 1000 /* Python files of new tests; each job gets their paths */
#define DOC_FORMATS_MAX     32
#define DOC_LISTED_MAX      4096  /* functions that the survey lists */
#define DOC_PLACEMENT_MAX   65536 /* bytes */

/* The module ".hidden/PATH" is the hidden part of the module PATH. A rule that selects PATH applies
 * to both. */
#define DOC_HIDDEN_PREFIX ".hidden/"

/* A rule that assigns points. `what` is its selector: a module ("tests/test_calc.py"), a function
 * ("tests/test_calc.py::test_add", or without the module), or a marker ("@slow"). */
struct doc_points {
    const char *what;
    uint32_t milli;    /* points times 1000 */
    bool is_extra;     /* extra credit, which does not add to the maximum */
    uint32_t line;     /* the rule's line in testmesh.ini, or 0 if unknown */
    bool is_of_format; /* the rule comes from a format, so testmesh.ini overrides it */
};

/* A rule that hides tests from students. It selects them as struct doc_points does. */
struct doc_hidden {
    const char *what;
    uint32_t line;
    bool is_of_format;
    bool is_named; /* students see the tests' names and outcomes, and not only their number */
    bool is_until_published; /* the rule does not apply to feedback that the instructor exports */
};

/* The number of tests that a function had in the evaluation whose results a rerun keeps. */
struct doc_weight {
    uint32_t module; /* index in `doc_grading.modules` */
    uint64_t id;     /* the hash of the function's name, as in struct doc_function */
    uint32_t tests;
};

/* Controls check the instructor's tests by running them on an empty project and on the model
 * solution. They are the last projects of a request, in this order, and belong to no student. */
enum doc_control { DOC_CONTROL_EMPTY, DOC_CONTROL_SOLUTION, DOC_CONTROLS };

struct doc_grading {
    const char *const *modules; /* the paths of the given modules, in byte order */
    size_t module_count;        /* if 0, each project's own tests make its mark */
    const char *const *files;   /* the Python files uploaded with the tests, in byte order */
    size_t file_count;
    bool counts_own;          /* a project's own tests count in addition to the given ones */
    bool has_settings;        /* the upload includes settings for pytest */
    uint32_t test_timeout_ms; /* the time limit of one given test, or 0 for none */
    uint32_t scale;           /* the highest mark, or 0 for DOC_SCALE_DEFAULT */
    const struct doc_points *points;
    size_t point_count;
    const struct doc_hidden *hidden;
    size_t hidden_count;
    struct grading_switches switches; /* say how marks are computed (rules.h) */

    uint32_t control_count;           /* 0 … DOC_CONTROLS */
    bool keeps_own;                   /* a project's folder of tests is not replaced */
    const char *settings_path;        /* the path of testmesh.ini, or NULL */
    const struct doc_weight *weights; /* in order of (module, id) */
    size_t weight_count;
    const char *const *formats; /* the titles of the formats that the survey found */
    size_t format_count;
    /* Where a project's files go when the tests are laid over it, as "key=value" lines for
     * runner/intake/given/placement.h; or NULL. */
    const char *placement;
    /* For each module, the number of its complete run (1 … module_count), or 0. The modules of a
     * complete run share one process. NULL if there are no such runs. */
    const uint32_t *runs;
    /* The students' conftest.py and plugins are loaded for the given tests. */
    bool loads_own_plugins;
    /* Marks are not withheld when the tests themselves look broken. */
    bool trusts_tests;
    /* "MODULE::NAME" for each function that the survey saw in the source, if any test is hidden. A
     * run may have more functions, or fewer. */
    const char *const *listed;
    size_t listed_count;
    /* The instructor's files are placed below this folder of each project, and the tests start
     * there; or NULL. The paths in this struct do not include it. */
    const char *folder;
    /* "MODULE::FILE" for each file of the instructor's that a module imports or names, and that may
     * be a starter file. */
    const char *const *uses;
    size_t use_count;
    /* `test_timeout_ms` comes from an option or from testmesh.ini, and is neither the default nor a
     * format's. */
    bool is_timeout_chosen;
    /* A run of an attempt gives no mark, because the tests have `marking_rules` 0. Other attempts
     * have their marks from imitated graders, and with the students' conftest.py. */
    bool is_unmarked;
};

/* Says whether the survey found a format. Returns false if `self` is NULL. */
bool doc_has_format(const struct doc_grading *self);

/* Returns the part of the id `test` after "MODULE::", borrowed; NULL if it begins otherwise. */
const char *doc_test_name(const char *module, const char *test);

/* Says whether `path` is a given module. Returns false if `self` is NULL. */
bool doc_is_given(const struct doc_grading *self, const char *path);

/* Returns the index in `modules` of `path`, which must be a given module. */
uint32_t doc_given_index(const struct doc_grading *self, const char *path);

/* Returns the length of the path of a ".py" file that a selector begins with, or 0 if it has
 * none. */
size_t doc_selector_file_len(const char *selector);

/* Like doc_selector_file_len(), but also recognizes a format's modules, which need not end in
 * ".py". */
size_t doc_selector_module_len(const struct doc_grading *self, const char *selector);

/* Says whether a selector covers a test of `module`. `function` is its id without "MODULE::". */
bool doc_selects_test(const char *selector, const char *module, const char *function);

/* Says whether a selector covers a function, or one of its cases. `function` has no parameters. */
bool doc_selects_function(const struct doc_grading *self, const char *selector, const char *module,
                          const char *function);

/* Says whether the first `len` bytes of a selector name the module at `path`. Leading folders may
 * be left out: "test_calc.py" also names "tests/test_calc.py". */
bool doc_selects_module(const char *selector, size_t len, const char *path);

/* Returns the rule that hides a test from students, borrowed from `self`, or NULL. `test` is the
 * whole id. If several rules apply, one that also hides the name wins. `self` may be NULL. */
const struct doc_hidden *doc_find_hiding_rule(const struct doc_grading *self, const char *module,
                                              const char *test);

/* Returns the highest possible mark, which is DOC_SCALE_DEFAULT if `self` is NULL or sets none. */
uint32_t doc_scale(const struct doc_grading *self);

static inline enum setting_own_tests doc_own_tests_setting(const struct doc_grading *self)
{
    return self->counts_own ? OWN_TESTS_COUNT : self->keeps_own ? OWN_TESTS_KEEP : OWN_TESTS_SKIP;
}

#endif
