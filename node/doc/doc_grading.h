/* doc_grading: what the instructor's tests say of how they count. Part of a document (doc.h). */
#ifndef NODE_DOC_DOC_GRADING_H
#define NODE_DOC_DOC_GRADING_H

#include "node/doc/doc_function.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct arena;

#define DOC_GIVEN_MAX     4096    /* test modules that are sent along */
#define DOC_GRADING_ROWS  4096    /* of points, and of hidden tests */
#define DOC_POINTS_MAX    1000000 /* of one row: a million thousandths */
#define DOC_WEIGHTS_MAX   65536   /* that a rerun keeps */
#define DOC_SCALE_MAX     1000
#define DOC_SCALE_DEFAULT 20
#define DOC_FORMATS_MAX   32
#define DOC_LISTED_MAX    4096  /* functions that the survey lists */
#define DOC_PLACEMENT_MAX 65536 /* bytes */

/* A module with this in front of its path is the hidden part of the module at the rest of the path.
 * Rows that name the latter name both. */
#define DOC_TWIN ".hidden/"

/* `what` is a test module ("tests/test_calc.py"), a function ("tests/test_calc.py::test_add", or
 * without the module), or a marker ("@slow"). */
struct doc_points {
    const char *what;
    uint32_t milli;    /* points times 1000 */
    bool is_extra;     /* extra credit: no part of the maximum */
    uint32_t line;     /* in testmesh.ini; 0: not known */
    bool is_of_format; /* a format gave it; the rows of testmesh.ini override it (weights.h) */
};

struct doc_hidden {
    const char *what;
    uint32_t line; /* as above, as is the next */
    bool is_of_format;
    bool is_named; /* students see its name, and whether it passed; else only how many there are */
    bool is_until_published; /* it does not apply to the feedback that the instructor exports */
};

/* The number of tests that a function had in the evaluation whose results a rerun keeps. */
struct doc_weight {
    uint32_t module; /* index in `doc_grading.modules` */
    uint64_t id;     /* as in struct doc_function */
    uint32_t tests;
};

/* Controls check the instructor's tests. They are the last projects of a request, in this order,
 * and run like any project, but belong to no student. */
enum doc_control { DOC_CONTROL_EMPTY, DOC_CONTROL_SOLUTION, DOC_CONTROLS };

/* Versions of the rules of marking (docs/operators/upgrading.md). Stored marks never change, so
 * each change of a mark needs a new version. */
enum doc_marking {
    DOC_MARKING_IMITATED,     /* the runners of other graders are imitated */
    DOC_MARKING_REAL_RUNNERS, /* needs DOC_VERSION_RUNNERS */
    DOC_MARKING_NEWEST = DOC_MARKING_REAL_RUNNERS,
};

struct doc_grading {
    const char *const *modules; /* that were sent along, in byte order: they make the mark */
    size_t module_count;        /* 0: none were, and each project's own tests count */
    const char *const *files;   /* Python files that came with them, in byte order */
    size_t file_count;
    bool counts_own;          /* beside them the project's own do, too */
    bool has_settings;        /* pytest's settings came with them */
    uint32_t test_timeout_ms; /* of one test of theirs; 0: none */
    uint32_t scale;           /* marks go from 0 to this; 0: DOC_SCALE_DEFAULT */
    const struct doc_points *points;
    size_t point_count;
    const struct doc_hidden *hidden;
    size_t hidden_count;

    /* The rest is zero in evaluations that are marked by the first rules (weights.h), and needs
     * `doc_req.rules`. */
    uint64_t seed;          /* secret, 1 … ID_EVAL_MAX: the source of the tests' random inputs */
    uint32_t control_count; /* 0 … DOC_CONTROLS */
    bool keeps_own;         /* a project's folder of tests is not replaced */
    const char *settings_path;        /* of testmesh.ini, or NULL */
    const struct doc_weight *weights; /* in order of (module, id) */
    size_t weight_count;
    const char *const *formats; /* the titles of those that the survey found (runner/formats) */
    size_t format_count;
    const char *placement; /* the rules of runner/intake/placement.h; or NULL */
    /* For each module its complete run (doc_runs.h), 1 … module_count, or 0; NULL if none has one.
     * Needs DOC_MARKING_REAL_RUNNERS. */
    const uint32_t *runs;
    enum doc_marking rules;
    bool loads_own_plugins; /* the key own_plugins; needs doc_has_real_runners() */
    bool trusts_tests;      /* doubts_distrust() withholds no marks; needs real runners */

    /* The rest needs DOC_VERSION_LASTING. */
    /* Plans have `replaced`, the solution's functions have `lacks`, and no hook has changed the id
     * of any test. Needs doc_has_real_runners(). */
    bool has_evidence;
    /* "MODULE::NAME" for each function that the survey saw in the source, if any test is hidden. A
     * run may have more functions, or fewer. */
    const char *const *listed;
    size_t listed_count;
};

/* Whether the tests are in a format of course tests. NULL gives false. */
bool doc_has_format(const struct doc_grading *self);

/* Whether the rules are DOC_MARKING_REAL_RUNNERS or later. NULL gives false. */
bool doc_has_real_runners(const struct doc_grading *self);

/* Whether a run ignores hooks that change the ids of tests. It does not under the earlier rules,
 * nor if an earlier release may have stored the weights under changed ids. */
bool doc_keeps_ids(const struct doc_grading *self);

/* Returns the part of the id `test` after "MODULE::", borrowed; NULL if it begins otherwise. */
const char *doc_name_in(const char *module, const char *test);

/* Whether `path` is one of the modules that were sent along. NULL gives false. */
bool doc_is_given(const struct doc_grading *self, const char *path);

/* The index of such a module in `modules`. */
uint32_t doc_given_index(const struct doc_grading *self, const char *path);

/* The length of the name of a Python file in front of a row of points or hidden tests; 0 if it has
 * none. */
size_t doc_file_part(const char *selector);

/* The same, and also of the name of any other module of `self`. */
size_t doc_module_part(const struct doc_grading *self, const char *selector);

/* Whether a row of hidden tests covers `function`, which is a test's id without the module. */
bool doc_names_test(const char *selector, const char *module, const char *function);

/* The same for a function without parameters: whether the row covers it, or one of its cases. */
bool doc_names_function(const struct doc_grading *self, const char *selector, const char *module,
                        const char *function);

/* Whether `what` (`len` bytes) names the module at `path`: "test_calc.py" stands for
 * "tests/test_calc.py", too. */
bool doc_names_module(const char *selector, size_t len, const char *path);

/* Returns the row that hides a test from students, NULL for none; `test` is its whole id. Borrowed.
 * A row that gives only the number hides more than one that gives the name. */
const struct doc_hidden *doc_hidden_by(const struct doc_grading *self, const char *module,
                                       const char *test);

uint32_t doc_scale(const struct doc_grading *self); /* NULL gives the default */

/* For the files that write, read and copy documents. */
struct doc_grading *doc_copy_grading(struct arena *arena, const struct doc_grading *from);

#endif
