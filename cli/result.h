/* result: parses the JSON of an evaluation (GET /evaluation/<id>) into the structs from which the
 * client prints reports and derives its exit code. A module is one file of tests, and "nota" is the
 * API's name for the automatic mark. Does no I/O. */
#ifndef CLI_RESULT_H
#define CLI_RESULT_H

#include "proto/base/err.h"
#include "proto/base/json.h"
#include "proto/base/message.h"

#include <stddef.h>
#include <stdint.h>

enum result_state { RESULT_PENDING, RESULT_RUNNING, RESULT_DONE };

struct result_counts {
    uint64_t passed, failed, errors, skipped, xfailed;
};

struct result_module {
    size_t project; /* an index into `result.projects` */
    char *path;
    enum result_state state;
    char *outcome; /* "" until done */
    char *blame;   /* the cause of a failure: "tests", "project" or "cluster"; "" if not stated */
    char *message; /* explains the outcome; may be "" */
    struct result_counts counts;
    double time_s;
};

/* The progress of cloning a project's repository. */
struct result_fetch {
    char *phase; /* "waiting", "receiving", "done", …; NULL: nothing is known of a fetch */
    uint64_t received_bytes, objects, tries;
};

struct result_project {
    char *name;
    const char *label;     /* the unique name to display; owned by the result */
    bool is_late;          /* the learning platform flagged the submission as late */
    uint64_t failed_skips; /* skipped tests of the instructor's that count as failed */
    bool has_nota;         /* false after a fault of the mesh, or if it is withheld or concealed */
    bool is_concealed;     /* the viewer is a student who may not see all results, or the mark */
    double nota;           /* from 0 to the scale; above it with extra credit */
    bool is_adjusted;      /* the staff has set `mark` by hand, which replaces `nota` */
    bool has_criteria;     /* their total replaces `nota`, even while it is incomplete */
    double mark;           /* the adjusted mark or the total; below 0: neither */
    bool is_unsupported;   /* it is ungraded because the mesh cannot install something */
    bool is_ungraded;      /* the instructor's tests could not grade it, so it has no mark */
    bool has_no_tests;     /* by its verdict */
    double points, earned; /* for tests in another grader's format; otherwise 0 */
    double time_s;
    char *note;                  /* the node's main message about the project, or "" */
    const char *repair;          /* why it was not set up as declared, or NULL; in `json` */
    char **notes;                /* further observations, for example on its requirements */
    enum message *note_messages; /* of each note */
    size_t note_count;
    char **faults; /* errors that belong to no test: a line, then details */
    size_t fault_count;
    double coverage; /* percent; below 0: not measured */
    struct result_fetch fetch;
    struct result_counts counts;
    size_t modules, modules_done;
};

/* A file or folder of the upload, with the node's remark on it. */
struct result_row {
    char *path; /* "" in a final row that counts the unlisted rows */
    char *why;
};

struct result_rows {
    struct result_row *items;
    size_t count;
};

#define RESULT_SCALE     20 /* the default maximum mark */
#define RESULT_SCALE_MAX 1000000

struct result {
    char *id;
    char *status;
    bool final; /* done, cancelled or failed: nothing changes any more */
    bool incomplete;
    json_t *json;            /* the parsed response, which also has the warnings */
    json_t *labels;          /* maps project names to the names to display */
    const char *withheld;    /* why nobody has a mark, or NULL; part of `json` */
    const char *wait;        /* a line that says why nothing runs, or NULL; part of `json` */
    const char *wait_code;   /* its code (messages.tbl), or ""; part of `json` */
    const char *step;        /* of a preparation, such as "installing", or NULL; part of `json` */
    const char *preparation; /* a line that says more than `step`, or NULL; part of `json` */
    bool is_slow;            /* `preparation` tells of a slow step or import */
    bool has_criteria;       /* also unseen ones; `nota` and its mean are then only the tests' */
    bool has_mean_nota;
    double nota; /* the mark of all tests together, ignoring their points */
    double mean_nota, percent_passed, eval_time_s;
    double scale;                          /* the maximum mark */
    uint64_t executed, executing, pending; /* numbers of modules */
    struct result_counts counts;
    struct result_project *projects; /* by name, in byte order */
    size_t project_count;
    struct result_module *modules; /* by project, then in the node's order */
    size_t module_count;
    struct result_rows ignored; /* files that the node left out of the upload */
    struct result_rows remarks; /* how the node interpreted the other files */
};

#define RESULT_PROJECTS_MAX 100000
#define RESULT_MODULES_MAX  1000000

/* Parses a response body into `out`, which must be zeroed. On failure there is nothing to free.
 * Errors: ERR_CORRUPT, which names the field that is missing or has the wrong type. */
int result_read_answer(struct result *out, const char *json, size_t len,
                       struct err *err) ERR_CHECKED;

/* Like result_read_answer(), for parsed JSON. Keeps a reference to `root`. */
int result_read(struct result *out, const json_t *root, struct err *err) ERR_CHECKED;

void result_fini(struct result *self);

/* Returns the exit code (enum cli_exit) of a command that waited for this evaluation. `fail_under`
 * is the lowest percentage of passed tests that counts as success; if it is negative, all must
 * pass. */
int result_exit_code(const struct result *self, double fail_under);

/* Returns the project with this name, borrowed, or NULL. Takes logarithmic time. */
const struct result_project *result_find(const struct result *self, const char *name);

/* Returns the mark that counts, borrowed, or NULL if there is none. */
const double *result_find_mark(const struct result_project *project);

/* Returns the JSON of a lone project's module, borrowed. Returns NULL if there is no such module,
 * or more than one project. */
const json_t *result_find_module(const struct result *self, const char *path);

/* Returns whether the evaluation has one project, which runs its own tests. */
bool result_is_lone_suite(const struct result *self);

/* Returns whether an evaluation with this status has ended. */
bool result_is_final(const char *status);

/* Returns whether the clone is still waiting or in progress. */
bool result_is_fetching(const struct result_fetch *self);

#define owned_result __attribute__((cleanup(result_fini))) struct result

/* Returns the message of a note in the JSON object of a project. */
enum message result_identify_note(const json_t *project, size_t index);

#endif
